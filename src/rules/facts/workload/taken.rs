//! Lists each container's references to Secrets. `covenant scan`, workload restarts and password rotation share this code,
//! so they agree on which containers use a Secret.

use std::collections::HashMap;

use super::{
    Container, EnvFromSource, EnvSource, PodTemplate, SecretSource, VolumeMount, VolumeSource, components,
};

/// One reference of a container to a Secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Taken<'a> {
    /// The name of the Secret.
    pub(crate) secret: &'a str,
    pub(crate) part: Part<'a>,
    pub(crate) via: Via,
    /// Whether the Pod can start if the Secret or the key is missing.
    pub(crate) optional: bool,
}

/// Which part of a Secret a container uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Part<'a> {
    /// The whole Secret. Also used if the keys are not known until the container starts.
    All,
    /// A single key, named by a `secretKeyRef` or in a volume's `items`.
    Key(&'a str),
    /// A key that must exist although this container cannot see it. The volume lists the key in `items`, but the container's
    /// `subPath` mounts a different part of the volume.
    Hidden(&'a str),
    /// A single key that is mounted with `subPath`. The volume has no `items`, so the `subPath` is the key's name.
    File {
        key: String,
        /// Whether the file must come from this Secret. False in a projected volume, where another source may provide it.
        is_certain: bool,
    },
}

/// How a Secret's data reaches a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Via {
    /// `env` or `envFrom`.
    Variable,
    /// A mount of a whole volume. The kubelet refreshes its files.
    Mount,
    /// A mount with `subPath` or `subPathExpr`. Its files stay as they were when the container started.
    SubPath,
}

impl Taken<'_> {
    /// Whether the container sees content of `secret` through this reference.
    pub(crate) fn shows(&self, secret: &str) -> bool {
        self.secret == secret && !matches!(self.part, Part::Hidden(_))
    }
}

impl PodTemplate {
    /// Each container with its references to Secrets, init containers first.
    pub(crate) fn taken(&self) -> impl Iterator<Item = (&Container, Vec<Taken<'_>>)> {
        let volumes: HashMap<&str, &VolumeSource> =
            self.volumes.iter().rev().map(|volume| (volume.name.as_str(), &volume.source)).collect();
        self.init_containers.iter().chain(&self.containers).map(move |container| {
            let mounts = container.volume_mounts.iter();
            let mounts = mounts.filter_map(|mount| Some((mount, *volumes.get(mount.name.as_str())?)));
            let files = mounts.flat_map(|(mount, volume)| files(mount, volume));
            (container, variables(container).chain(files).collect())
        })
    }
}

fn variables(container: &Container) -> impl Iterator<Item = Taken<'_>> {
    let whole = container.env_from.iter().filter_map(|from| match &from.source {
        EnvFromSource::Secret(secret) => Some((secret, Part::All, from.optional)),
        EnvFromSource::ConfigMap(_) => None,
    });
    let keys = container.env.iter().filter_map(|variable| match &variable.source {
        EnvSource::SecretKey { name, key, optional } => Some((name, Part::Key(key), *optional)),
        EnvSource::Other { .. } => None,
    });
    whole.chain(keys).map(|(secret, part, optional)| Taken { secret, part, via: Via::Variable, optional })
}

fn files<'a>(mount: &VolumeMount, volume: &'a VolumeSource) -> Vec<Taken<'a>> {
    let via = if mount.has_sub_path() { Via::SubPath } else { Via::Mount };
    // A `subPathExpr` with variables could select any file, so treat it like a mount of the whole volume.
    let sub_path = mount.literal_sub_path().unwrap_or_default();
    let shown = components(&sub_path).unwrap_or_default();
    let is_shown = |path| shown.is_empty() || components(path).is_some_and(|path| path.starts_with(&shown));

    let mut taken = Vec::new();
    for SecretSource { name, items, optional, .. } in volume.secrets() {
        let mut add = |part| taken.push(Taken { secret: name, part, via, optional: *optional });
        match (items.as_slice(), shown.as_slice()) {
            // `..data` is the kubelet's link to the folder with all files.
            ([], [key] | ["..data", key]) if *key != "..data" => {
                let is_certain = matches!(volume, VolumeSource::Secret(_));
                add(Part::File { key: (*key).to_owned(), is_certain });
            }
            ([], _) => add(Part::All),
            (items, _) => {
                for item in items {
                    add(if is_shown(&item.path) { Part::Key(&item.key) } else { Part::Hidden(&item.key) });
                }
            }
        }
    }
    taken
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::rules::facts::WorkloadFacts;

    fn assert_parts(mut mount: Value, mut volume: Value, expected: &[Part<'_>]) {
        mount["name"] = json!("v");
        volume["name"] = json!("v");
        let spec = json!({"containers": [{"volumeMounts": [mount]}], "volumes": [volume]});
        let pod = WorkloadFacts::of_object(&json!({"kind": "Pod", "spec": spec})).pod;
        let parts: Vec<_> = pod.taken().flat_map(|(_, taken)| taken).map(|taken| taken.part).collect();
        assert_eq!(parts, expected, "{spec}");
    }

    #[test]
    fn a_sub_path_selects_one_key_of_a_whole_secret() {
        let file = |is_certain| Part::File { key: "password".to_owned(), is_certain };
        for (mount, expected) in [
            (json!({}), Part::All),
            (json!({"subPath": "."}), Part::All),
            (json!({"subPath": "..data"}), Part::All),
            (json!({"subPathExpr": "$(KEY)"}), Part::All),
            (json!({"subPath": "password"}), file(true)),
            (json!({"subPath": "./password"}), file(true)),
            (json!({"subPath": "..data/password"}), file(true)),
            (json!({"subPathExpr": "password"}), file(true)),
        ] {
            assert_parts(mount, json!({"secret": {"secretName": "db"}}), &[expected]);
        }

        let projected = json!({"projected": {"sources": [{"secret": {"name": "db"}}, {"configMap": {}}]}});
        assert_parts(json!({"subPath": "password"}), projected, &[file(false)]);
    }

    #[test]
    fn a_sub_path_hides_the_items_outside_it() {
        let items =
            json!([{"key": "username", "path": "db-user"}, {"key": "password", "path": "db/password"}]);
        for (mount, expected) in [
            (json!({}), [Part::Key("username"), Part::Key("password")]),
            (json!({"subPath": "db"}), [Part::Hidden("username"), Part::Key("password")]),
            (json!({"subPath": "db/"}), [Part::Hidden("username"), Part::Key("password")]),
            (json!({"subPathExpr": "db-user"}), [Part::Key("username"), Part::Hidden("password")]),
        ] {
            assert_parts(mount, json!({"secret": {"secretName": "db", "items": items}}), &expected);
        }
    }
}
