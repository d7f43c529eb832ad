//! Collects the *users* of Secrets: the objects that reference them. Pod templates and TLS sections are interpreted here, as
//! Kubernetes does. The `references` module finds references in all other fields.

use std::collections::{BTreeSet, HashMap, HashSet};

use serde_json::Value;

use crate::format::is_dns_subdomain;
use crate::rules::facts::{InjectionRequest, Part, PodTemplate, Taken, Via, WorkloadFacts};
use crate::rules::finding::Severity;
use crate::scan::makers::tls_secrets;
use crate::scan::pointer::pod_spec;
use crate::scan::references::{Confidence, Reference};
use crate::scan::{ObjectRef, SecretName, items_at, steps, word_at};

/// A Kubernetes object that references Secrets, such as a Deployment or an Ingress.
#[derive(Clone, Debug)]
pub(crate) struct User {
    /// The object's kind, namespace and name.
    pub(crate) object: ObjectRef,
    /// The object's references to Secrets.
    pub(crate) uses: Vec<Use>,
    /// Whether the object's status reports running Pods. For a custom resource without a pod template, whether it is Ready.
    pub(crate) is_running: bool,
    /// The object's pod template, if it has one.
    pub(crate) workload: Option<WorkloadFacts>,
    /// The label and annotation with which the pod template opts in to variable injection.
    pub(crate) injection: InjectionRequest,
    /// Whether the object sets `metadata.namespace` explicitly.
    pub(crate) has_namespace: bool,
}

/// One reference to a Secret, or to one of its keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Use {
    /// The referenced Secret's namespace and name.
    pub(crate) secret: SecretName,
    /// The referenced key, or `None` if the reference is to the whole Secret.
    pub(crate) key: Option<String>,
    /// How the Secret is consumed, for example as a variable or a volume.
    pub(crate) way: Way,
    /// Whether the referencing object still works if the Secret or key is missing.
    pub(crate) optional: bool,
    /// The name of the container that receives the value, if any.
    pub(crate) container: Option<String>,
    pub(crate) origin: Origin,
}

/// Where in an object a Secret reference was found, and how certain it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Origin {
    pub(crate) confidence: Confidence,
    pub(crate) assumes_namespace: bool,
    /// Whether the reference is in a volume that is mounted with a `subPath`.
    pub(crate) has_sub_path: bool,
    /// The file that a `subPath` takes from a projected volume. This Secret or another source has to provide it.
    pub(super) projected_file: Option<Box<str>>,
    /// JSON pointers to the fields that hold the Secret's name (`name`) and key (`key`). Empty if the manifest has no such
    /// field, for example for an injected variable.
    pub(super) name: Box<str>,
    key: Box<str>,
}

impl Use {
    /// A reference to the whole Secret.
    fn whole(secret: SecretName, way: Way, optional: bool) -> Self {
        Self { secret, key: None, way, optional, container: None, origin: Origin::default() }
    }

    /// The severity to report if this reference is broken: an error if the object certainly needs the Secret, otherwise a
    /// warning.
    pub(crate) fn severity(&self) -> Severity {
        if self.origin.confidence == Confidence::Sure { Severity::Error } else { Severity::Warning }
    }

    /// The path segments of the manifest field that holds the Secret's name, if there is such a field.
    pub(crate) fn name_path(&self) -> Option<impl Iterator<Item = String>> {
        steps(&self.origin.name)
    }

    /// The path segments of the manifest field that holds the key's name, if there is such a field.
    pub(crate) fn key_path(&self) -> Option<impl Iterator<Item = String>> {
        steps(&self.origin.key)
    }
}

/// How an object consumes a Secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Way {
    /// As environment variables, through `env` or `envFrom`.
    Variable,
    /// As files in a volume.
    Volume,
    /// Through a `subPath` mount of a volume without `items`. If the key is missing, the Pod still starts, but finds a
    /// directory in place of the file.
    SubPath,
    /// As registry credentials, such as in `imagePullSecrets`.
    ImagePull,
    /// As the TLS certificate of an Ingress or a Gateway.
    Tls,
    /// Through any other field, such as in a custom resource or in Helm values.
    Field,
}

impl User {
    /// Collects the Secret references of a workload, Ingress, Gateway or ListenerSet. Returns `None` for other objects.
    pub(crate) fn of_object(object: &Value, reference: &ObjectRef) -> Option<Self> {
        Self::with_injection(object, reference, |_| ())
    }

    /// Like [`Self::of_object`], but first lets `inject` add environment variables to the pod template.
    pub(crate) fn with_injection(
        object: &Value,
        reference: &ObjectRef,
        inject: impl FnOnce(&mut PodTemplate),
    ) -> Option<Self> {
        let (uses, workload) = match (reference.group(), reference.kind.as_str()) {
            ("networking.k8s.io", "Ingress") | ("gateway.networking.k8s.io", "Gateway" | "ListenerSet") => {
                (of_tls(object, &reference.namespace), None)
            }
            (_, kind) => {
                pod_spec(object, kind)?.get("containers")?.as_array()?;
                let mut workload = WorkloadFacts::of_object(object);
                inject(&mut workload.pod);
                (of_pod(&workload.pod, &reference.namespace), Some(workload))
            }
        };

        let count = |pointer| object.pointer(pointer).and_then(Value::as_u64).unwrap_or_default();
        let is_running = count("/status/readyReplicas") + count("/status/numberReady") > 0
            || word_at(object, "/status/phase") == Some("Running");
        let injection = workload.as_ref().map_or_default(|workload| workload.pod.injection.clone());
        Some(Self { uses, is_running, workload, injection, ..Self::without_uses(object, reference) })
    }

    /// Creates a `User` that has no Secret references yet.
    pub(crate) fn without_uses(object: &Value, reference: &ObjectRef) -> Self {
        Self {
            object: reference.clone(),
            uses: Vec::new(),
            is_running: has_condition(object, &["Ready"], "True"),
            workload: None,
            injection: InjectionRequest::default(),
            has_namespace: word_at(object, "/metadata/namespace").is_some(),
        }
    }

    /// Adds the `references` found by searching all fields of the object. Some were already collected from the pod template
    /// or the TLS section. Those are not added twice; the existing entry just gets their field path.
    pub(super) fn add_references(&mut self, references: Vec<Reference>) {
        let section = match self.workload {
            Some(_) => format!("/{}/", WorkloadFacts::pod_spec_path(&self.object.kind).join("/")),
            None => "/spec/".to_owned(),
        };
        let known: HashSet<&SecretName> = self.uses.iter().map(|used| &used.secret).collect();
        let (known, new): (Vec<_>, Vec<_>) = references
            .into_iter()
            .partition(|it| it.path.starts_with(&section) && known.contains(&it.secret));

        let mut paths: HashMap<(&SecretName, Option<&str>), &str> = HashMap::new();
        // If a Secret is referenced several times, prefer a non-optional reference as the place where findings are reported.
        for it in known.iter().filter(|it| !it.is_optional).chain(&known) {
            paths.entry((&it.secret, None)).or_insert(&it.path);
            for (key, path) in &it.keys {
                paths.entry((&it.secret, Some(key))).or_insert(path);
            }
        }

        for used in &mut self.uses {
            let path = |key| paths.get(&(&used.secret, key)).map(|path| Box::from(*path));
            let name = path(None);
            let key = used.key.as_deref().and_then(|key| path(Some(key)));
            used.origin.name = name.unwrap_or_default();
            used.origin.key = key.unwrap_or_default();
        }

        for it in new.into_iter().filter(|it| is_dns_subdomain(&it.secret.name)) {
            let way = if it.is_for_kubelet { Way::ImagePull } else { Way::Field };
            let origin = Origin {
                confidence: it.confidence,
                assumes_namespace: it.assumes_namespace,
                name: it.path.into(),
                ..Origin::default()
            };
            let whole = Use { origin, ..Use::whole(it.secret, way, it.is_optional) };

            let with_key = |(key, path): &(String, String)| Use {
                key: Some(key.clone()),
                origin: Origin { key: path.as_str().into(), ..whole.origin.clone() },
                ..whole.clone()
            };
            self.uses.extend(it.keys.iter().map(with_key));
            if it.keys.is_empty() {
                self.uses.push(whole);
            }
        }
    }
}

/// Whether an object will never start a container again: it has finished, is being deleted, or is an old ReplicaSet scaled
/// to zero.
pub(crate) fn is_finished(object: &Value, kind: &str) -> bool {
    // The status fields in which Tekton, Argo Workflows and Velero record the end of a run.
    const ENDED: [&str; 3] = ["/status/completionTime", "/status/finishedAt", "/status/completionTimestamp"];
    word_at(object, "/metadata/deletionTimestamp").is_some()
        || match kind {
            "Pod" => matches!(word_at(object, "/status/phase"), Some("Succeeded" | "Failed")),
            "Job" => has_condition(object, &["Complete", "Failed"], "True"),
            "ReplicaSet" => {
                controller(object).is_some() && object.pointer("/spec/replicas") == Some(&0.into())
            }
            _ => ENDED.iter().any(|pointer| word_at(object, pointer).is_some()),
        }
}

/// Whether the object has a condition whose type is in `types` and whose status is `status`.
pub(crate) fn has_condition(object: &Value, types: &[&str], status: &str) -> bool {
    items_at(object, "/status/conditions").any(|condition| {
        word_at(condition, "/type").is_some_and(|it| types.contains(&it))
            && word_at(condition, "/status") == Some(status)
    })
}

/// The UID in the object's owner reference that has `controller: true`.
pub(crate) fn controller(object: &Value) -> Option<&str> {
    let mut owners = items_at(object, "/metadata/ownerReferences");
    word_at(owners.find(|owner| owner.get("controller") == Some(&Value::Bool(true)))?, "/uid")
}

/// Deduplicates Secret references between a workload and its ReplicaSets, Jobs and Pods. Owners must be added first.
///
/// An owned object may have an extra reference, for example from a webhook. That reference is kept on the first object that
/// has it.
#[derive(Debug, Default)]
pub(crate) struct Owners {
    /// Maps the UID of an owned object to the UID of its topmost owner.
    roots: HashMap<String, String>,
    seen: HashMap<String, BTreeSet<(String, Option<String>)>>,
}

impl Owners {
    /// Removes from `user` the references already seen on its owner or its siblings. Returns whether `user` still needs to
    /// be checked.
    pub(crate) fn deduplicate(&mut self, object: &Value, user: &mut User) -> bool {
        if user.workload.is_none() {
            return true;
        }
        let Some(uid) = word_at(object, "/metadata/uid") else { return true };

        let reference = |used: &Use| (used.secret.name.clone(), used.key.clone());
        let required = |user: &User| user.uses.iter().filter(|it| !it.optional).map(reference).collect();
        let Some(owner) = controller(object) else {
            self.seen.insert(uid.to_owned(), required(user));
            return true;
        };

        let root = self.roots.get(owner).map_or(owner, String::as_str).to_owned();
        if user.object.kind != "Pod" {
            self.roots.insert(uid.to_owned(), root.clone());
        }

        // Pods, ReplicaSets and Jobs copy their owner's pod template, so drop their duplicate references. Other owned
        // objects, such as an operator's Deployments, keep all their references.
        let is_copy = matches!(user.object.kind.as_str(), "Pod" | "ReplicaSet" | "Job");
        let is_first = !self.seen.contains_key(&root);
        let seen = self.seen.entry(root).or_default();
        if is_copy && !is_first {
            user.uses.retain(|used| !used.optional && !seen.contains(&reference(used)));
        }
        seen.extend::<BTreeSet<_>>(required(user));
        !is_copy || is_first || !user.uses.is_empty()
    }
}

fn of_tls(object: &Value, own: &str) -> Vec<Use> {
    let uses = tls_secrets(object).flat_map(|(namespace, name)| {
        ["tls.crt", "tls.key"].map(|key| Use {
            key: Some(key.to_owned()),
            ..Use::whole(SecretName::new(namespace.unwrap_or(own), name), Way::Tls, false)
        })
    });
    uses.collect()
}

fn of_pod(pod: &PodTemplate, namespace: &str) -> Vec<Use> {
    let whole = |name: &str, way, optional| Use::whole(SecretName::new(namespace, name), way, optional);

    let mut uses = Vec::new();
    let mut mounted = BTreeSet::new();

    for (container, taken) in pod.taken() {
        mounted.extend(container.volume_mounts.iter().map(|mount| mount.name.as_str()));
        for Taken { secret, part, via, optional } in taken {
            let way = if via == Via::Variable { Way::Variable } else { Way::Volume };
            let container = if matches!(part, Part::Hidden(_)) { None } else { Some(container.name.clone()) };
            let mut origin = Origin { has_sub_path: via == Via::SubPath, ..Origin::default() };
            let (key, way) = match part {
                Part::All => (None, way),
                Part::File { key, is_certain: false } => {
                    origin.projected_file = Some(key.into());
                    (None, way)
                }
                Part::Key(key) | Part::Hidden(key) => (Some(key.to_owned()), way),
                Part::File { key, is_certain: true } => (Some(key), Way::SubPath),
            };
            uses.push(Use { key, container, origin, ..whole(secret, way, optional) });
        }
    }

    // The kubelet skips a volume that no container mounts, so its Secrets are recorded as optional.
    for volume in pod.volumes.iter().filter(|volume| !mounted.contains(volume.name.as_str())) {
        uses.extend(volume.source.secrets().map(|source| whole(&source.name, Way::Volume, true)));
    }
    uses.extend(pod.image_pull_secrets.iter().map(|name| whole(name, Way::ImagePull, false)));
    uses.retain(|used| !used.secret.name.is_empty());
    uses
}
