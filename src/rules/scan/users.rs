//! What uses Secrets. Pod templates and TLS sections are read as Kubernetes reads them; `references` finds all other uses.

use std::collections::{BTreeSet, HashMap, HashSet};

use serde_json::Value;

use super::makers::tls_secrets;
use super::references::{Grade, Reference};
use super::{ObjectRef, SecretName, items_at, word_at};
use crate::format::dns_subdomain;
use crate::rules::facts::{InjectionRequest, Part, PodTemplate, Taken, Via, WorkloadFacts};
use crate::rules::finding::Severity;

/// An object that uses Secrets.
#[derive(Clone, Debug)]
pub struct User {
    /// The object.
    pub object: ObjectRef,
    /// Its references to Secrets.
    pub uses: Vec<Use>,
    /// Whether its status reports running Pods or, without a pod template, that it is ready.
    pub is_running: bool,
    /// Its pod template, if it has one.
    pub workload: Option<WorkloadFacts>,
    /// What its pod template asks of injection.
    pub injection: InjectionRequest,
    /// Whether its namespace is written, and not just the default.
    pub(super) has_namespace: bool,
}

/// One reference to a Secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Use {
    /// The Secret.
    pub secret: SecretName,
    /// The key; none where the whole Secret is taken.
    pub key: Option<String>,
    /// How it is taken.
    pub way: Way,
    /// Whether the user works without it.
    pub optional: bool,
    /// The container that receives it, if one does.
    pub container: Option<String>,
    pub(super) origin: Origin,
}

/// The field in which a reference was found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Origin {
    pub(super) grade: Grade,
    pub(super) assumes_namespace: bool,
    /// JSON pointers to the name and to the key; empty for what is not written, such as an injected variable.
    name: Box<str>,
    key: Box<str>,
}

impl Use {
    /// The severity of a finding about it: a warning, unless the object is known to need what the field names.
    pub fn severity(&self) -> Severity {
        if self.origin.grade == Grade::Sure { Severity::Error } else { Severity::Warning }
    }

    /// The path of the field that names the Secret, if one does.
    pub fn name_path(&self) -> Option<impl Iterator<Item = String>> {
        steps(&self.origin.name)
    }

    /// The path of the field that names the key, if one does.
    pub fn key_path(&self) -> Option<impl Iterator<Item = String>> {
        steps(&self.origin.key)
    }
}

fn steps(pointer: &str) -> Option<impl Iterator<Item = String>> {
    Some(pointer.strip_prefix('/')?.split('/').map(|step| step.replace("~1", "/").replace("~0", "~")))
}

/// How a Secret is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    /// `env` or `envFrom`.
    Variable,
    /// A volume.
    Volume,
    /// A `subPath` of a volume without `items`. The Pod starts without the key, with a folder in place of the file.
    SubPath,
    /// `imagePullSecrets`.
    ImagePull,
    /// The certificate of an Ingress or a Gateway.
    Tls,
    /// Any other field, of a custom resource or of Helm values.
    Field,
}

impl User {
    /// The object as a user; none for an object without a pod template or a TLS section.
    pub fn of_object(object: &Value, reference: &ObjectRef) -> Option<Self> {
        Self::with_injection(object, reference, |_| ())
    }

    /// The same, with the variables that `inject` adds to its pod template.
    pub(super) fn with_injection(
        object: &Value,
        reference: &ObjectRef,
        inject: impl FnOnce(&mut PodTemplate),
    ) -> Option<Self> {
        let (uses, workload) = match (reference.group(), reference.kind.as_str()) {
            ("networking.k8s.io", "Ingress") | ("gateway.networking.k8s.io", "Gateway" | "ListenerSet") => {
                (of_tls(object, &reference.namespace), None)
            }
            (_, kind) => {
                let path = WorkloadFacts::pod_spec_path(kind);
                path.iter()
                    .try_fold(object, |parent, name| parent.get(name))?
                    .get("containers")?
                    .as_array()?;
                let mut workload = WorkloadFacts::of_object(object);
                inject(&mut workload.pod);
                (of_pod(&workload.pod, &reference.namespace), Some(workload))
            }
        };
        let count = |pointer| object.pointer(pointer).and_then(Value::as_u64).unwrap_or_default();
        let is_running = count("/status/readyReplicas") + count("/status/numberReady") > 0
            || word_at(object, "/status/phase") == Some("Running");
        let injection = workload.as_ref().map(|workload| workload.pod.injection.clone()).unwrap_or_default();
        Some(Self { uses, is_running, workload, injection, ..Self::without_uses(object, reference) })
    }

    /// An object that has no pod template and no TLS section.
    pub(super) fn without_uses(object: &Value, reference: &ObjectRef) -> Self {
        Self {
            object: reference.clone(),
            uses: Vec::new(),
            is_running: has_condition(object, &["Ready"], "True"),
            workload: None,
            injection: InjectionRequest::default(),
            has_namespace: word_at(object, "/metadata/namespace").is_some(),
        }
    }

    /// Adds what the grammar has found. A match in the pod template or the TLS section only locates a use that is known.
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
        // An optional reference is not what a finding is about.
        for it in known.iter().filter(|it| !it.is_optional).chain(&known) {
            paths.entry((&it.secret, None)).or_insert(&it.path);
            for (key, path) in &it.keys {
                paths.entry((&it.secret, Some(key))).or_insert(path);
            }
        }
        for used in &mut self.uses {
            let path = |key| paths.get(&(&used.secret, key)).map(|path| Box::from(*path));
            let (name, key) = (path(None), used.key.as_deref().and_then(|key| path(Some(key))));
            (used.origin.name, used.origin.key) = (name.unwrap_or_default(), key.unwrap_or_default());
        }
        for it in new.into_iter().filter(|it| dns_subdomain(&it.secret.name).is_empty()) {
            let whole = Use {
                secret: it.secret,
                key: None,
                way: if it.is_for_kubelet { Way::ImagePull } else { Way::Field },
                optional: it.is_optional,
                container: None,
                origin: Origin {
                    grade: it.grade,
                    assumes_namespace: it.assumes_namespace,
                    name: it.path.into(),
                    key: Box::default(),
                },
            };
            let with_key = |(key, path): &(String, String)| Use {
                key: Some(key.clone()),
                origin: Origin { key: path.as_str().into(), ..whole.origin.clone() },
                ..whole.clone()
            };
            self.uses.extend(it.keys.iter().map(with_key));
            self.uses.extend(it.keys.is_empty().then_some(whole));
        }
    }
}

/// Whether an object will never start a container again: it has finished, is being deleted, or is a retired ReplicaSet.
pub(super) fn is_finished(object: &Value, kind: &str) -> bool {
    // Runs of Tekton, Argo Workflows and Velero.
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

/// Whether the object has a condition of one of these types with this status.
pub(super) fn has_condition(object: &Value, types: &[&str], status: &str) -> bool {
    items_at(object, "/status/conditions").any(|condition| {
        word_at(condition, "/type").is_some_and(|it| types.contains(&it))
            && word_at(condition, "/status") == Some(status)
    })
}

/// The UID of the object's controller.
pub(super) fn controller(object: &Value) -> Option<&str> {
    let mut owners = items_at(object, "/metadata/ownerReferences");
    word_at(owners.find(|owner| owner.get("controller") == Some(&Value::Bool(true)))?, "/uid")
}

/// Keeps a workload's ReplicaSets, Jobs and Pods from repeating its references. What only they have, because they are older
/// or a webhook has added it, stays with the first of them. Owners must come first.
#[derive(Debug, Default)]
pub(super) struct Owners {
    /// The UID of the topmost owner, by the UID of an owned object.
    roots: HashMap<String, String>,
    seen: HashMap<String, BTreeSet<(String, Option<String>)>>,
}

impl Owners {
    /// Removes the references that the user's owner or siblings have. Returns whether the user still needs to be checked.
    pub(super) fn deduplicate(&mut self, object: &Value, user: &mut User) -> bool {
        let Some(uid) = word_at(object, "/metadata/uid").filter(|_| user.workload.is_some()) else {
            return true;
        };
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
        // An operator's workloads are siblings, but no copies of each other.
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
            secret: SecretName::new(namespace.unwrap_or(own), name),
            key: Some(key.to_owned()),
            way: Way::Tls,
            optional: false,
            container: None,
            origin: Origin::default(),
        })
    });
    uses.collect()
}

fn of_pod(pod: &PodTemplate, namespace: &str) -> Vec<Use> {
    let whole = |name: &str, way, optional| Use {
        secret: SecretName::new(namespace, name),
        key: None,
        way,
        optional,
        container: None,
        origin: Origin::default(),
    };
    let (mut uses, mut mounted) = (Vec::new(), BTreeSet::new());
    for (container, taken) in pod.taken() {
        mounted.extend(container.volume_mounts.iter().map(|mount| mount.name.as_str()));
        for Taken { secret, part, via, optional } in taken {
            let way = if via == Via::Variable { Way::Variable } else { Way::Volume };
            let container = (!matches!(part, Part::Hidden(_))).then(|| container.name.clone());
            let (key, way) = match part {
                Part::All | Part::File { is_certain: false, .. } => (None, way),
                Part::Key(key) | Part::Hidden(key) => (Some(key.to_owned()), way),
                Part::File { key, is_certain: true } => (Some(key), Way::SubPath),
            };
            uses.push(Use { key, container, ..whole(secret, way, optional) });
        }
    }
    // The kubelet does not make a volume that no container mounts.
    for volume in pod.volumes.iter().filter(|volume| !mounted.contains(volume.name.as_str())) {
        uses.extend(volume.source.secrets().map(|source| whole(&source.name, Way::Volume, true)));
    }
    uses.extend(pod.image_pull_secrets.iter().map(|name| whole(name, Way::ImagePull, false)));
    uses.retain(|used| !used.secret.name.is_empty());
    uses
}
