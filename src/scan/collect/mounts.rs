//! Cuts a pod template down to the volumes that concern one Secret, so that a question about each Secret need not read them all.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::Facts;
use super::user::User;
use crate::rules::facts::{Container, PodTemplate, WorkloadFacts, components};
use crate::rules::secret_contract::state::mount_errors;

/// An index of the volumes and mounts of a pod template.
pub(crate) struct Mounts<'a> {
    pod: &'a PodTemplate,
    /// `pod` without volumes and mounts.
    bare: PodTemplate,
    /// The names of the volumes that have each Secret.
    volumes_of_secret: HashMap<&'a str, Vec<&'a str>>,
    /// The positions of the volumes, by name.
    volumes: HashMap<&'a str, Vec<usize>>,
    /// Init containers come first.
    containers: Vec<OfContainer<'a>>,
}

/// The positions of a container's mounts.
struct OfContainer<'a> {
    container: &'a Container,
    by_volume: HashMap<&'a str, Vec<usize>>,
    by_path: BTreeMap<Vec<&'a str>, Vec<usize>>,
}

impl<'a> Mounts<'a> {
    pub(crate) fn new(pod: &'a PodTemplate) -> Self {
        let mut volumes_of_secret = HashMap::<_, Vec<_>>::new();
        let mut volumes = HashMap::<_, Vec<_>>::new();
        for (position, volume) in pod.volumes.iter().enumerate() {
            volumes.entry(volume.name.as_str()).or_default().push(position);
            for source in volume.source.secrets() {
                volumes_of_secret.entry(source.name.as_str()).or_default().push(volume.name.as_str());
            }
        }

        let mut bare = pod.clone();
        bare.volumes.clear();
        for container in bare.init_containers.iter_mut().chain(&mut bare.containers) {
            container.volume_mounts.clear();
        }

        let containers = pod.init_containers.iter().chain(&pod.containers).map(OfContainer::new).collect();
        Self { pod, bare, volumes_of_secret, volumes, containers }
    }

    /// The pod template with only the volumes of `secret`, and those that are mounted inside them and so may hide a file.
    pub(crate) fn pod_for(&self, secret: &str) -> PodTemplate {
        let own = self.volumes_of_secret.get(secret).map_or_default(Vec::as_slice);
        let mut names = own.to_vec();

        let mut pod = self.bare.clone();
        for (container, index) in
            pod.init_containers.iter_mut().chain(&mut pod.containers).zip(&self.containers)
        {
            for mount in index.within(own).into_iter().filter_map(|it| index.container.volume_mounts.get(it))
            {
                names.push(&mount.name);
                container.volume_mounts.push(mount.clone());
            }
        }

        let positions: BTreeSet<_> =
            names.iter().filter_map(|name| self.volumes.get(name)).flatten().collect();
        pod.volumes = positions.into_iter().filter_map(|it| self.pod.volumes.get(*it)).cloned().collect();
        pod
    }
}

impl<'a> OfContainer<'a> {
    fn new(container: &'a Container) -> Self {
        let mut index = Self { container, by_volume: HashMap::new(), by_path: BTreeMap::new() };
        for (position, mount) in container.volume_mounts.iter().enumerate() {
            index.by_volume.entry(&mount.name).or_default().push(position);
            if let Some(path) = components(&mount.mount_path) {
                index.by_path.entry(path).or_default().push(position);
            }
        }
        index
    }

    /// The positions of the mounts of `volumes`, and of the mounts at or below their paths.
    fn within(&self, volumes: &[&str]) -> BTreeSet<usize> {
        let mut positions: BTreeSet<_> =
            volumes.iter().filter_map(|name| self.by_volume.get(*name)).flatten().copied().collect();

        let mounts = positions.iter().filter_map(|it| self.container.volume_mounts.get(*it));
        let paths: BTreeSet<_> = mounts.filter_map(|mount| components(&mount.mount_path)).collect();
        for path in paths {
            let below = self.by_path.range(path.clone()..).take_while(|(other, _)| other.starts_with(&path));
            positions.extend(below.flat_map(|(_, positions)| positions));
        }
        positions
    }
}

/// The mounts of each workload whose containers can start, by the workload's id.
pub(crate) struct Workloads<'a>(HashMap<usize, Mounts<'a>>);

impl<'a> Workloads<'a> {
    pub(crate) fn new(facts: &'a Facts) -> Self {
        let pods = facts.users.iter().filter_map(|user| Some((user.object.id, &user.workload.as_ref()?.pod)));
        Self(
            pods.filter(|(_, pod)| mount_errors(pod).is_empty())
                .map(|(id, pod)| (id, Mounts::new(pod)))
                .collect(),
        )
    }

    /// As much of the workload of `user` as a contract for `secret` depends on. A mount that fails concerns every contract.
    pub(crate) fn for_secret(&self, user: &User, secret: &str) -> Option<WorkloadFacts> {
        let workload = user.workload.as_ref()?;
        let pod = self.0.get(&user.object.id).map_or_else(|| workload.pod.clone(), |it| it.pod_for(secret));
        Some(WorkloadFacts { terminating: workload.terminating, pod, ..WorkloadFacts::default() })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_secret_keeps_its_own_volumes_and_those_mounted_inside() {
        let paths =
            [("around", "/etc"), ("inside", "/etc/db/./key"), ("db", "/etc/db"), ("beside", "/etc/db2")];
        let mounts = paths.map(|(name, path)| json!({"name": name, "mountPath": path}));
        let mut volumes =
            paths.map(|(name, _)| json!({"name": name, "secret": {"secretName": name}})).to_vec();
        volumes.push(json!({"name": "idle", "projected": {"sources": [{"secret": {"name": "db"}}]}}));
        let spec = json!({"containers": [{"volumeMounts": mounts}], "volumes": volumes});
        let whole = WorkloadFacts::of_object(&json!({"kind": "Pod", "spec": spec})).pod;

        let pod = Mounts::new(&whole).pod_for("db");

        let mounted: Vec<_> = pod.containers[0].volume_mounts.iter().map(|it| &it.name).collect();
        assert_eq!(mounted, ["inside", "db"]);
        assert_eq!(pod.volumes.iter().map(|it| &it.name).collect::<Vec<_>>(), ["inside", "db", "idle"]);
    }
}
