//! The objects that a root defines, as far as they tell it from the other roots of its cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::scan::unknown::is_unknown;
use crate::scan::{Identity, ObjectRef};

/// The kinds of which different applications in one cluster often define the same object. A variant has no kind.
#[rustfmt::skip]
const COMMON_KINDS: [&str; 8] = [
    "", "ClusterRole", "ClusterRoleBinding", "ConfigMap", "CustomResourceDefinition", "Role", "RoleBinding", "ServiceAccount",
];

const DECISIVE_KINDS: [&str; 7] =
    ["Certificate", "CronJob", "DaemonSet", "Deployment", "Job", "Pod", "StatefulSet"];

#[derive(Clone, Debug, Default)]
pub(crate) struct Inventory {
    pub(super) objects: BTreeSet<Identity>,
    /// The files that the distinctive objects come from.
    sources: BTreeSet<Arc<str>>,
}

impl Inventory {
    /// Adds an object that comes from `file`. `hashed_names` strips kustomize's hash suffix, which differs between overlays.
    pub(crate) fn insert(
        &mut self,
        mut object: ObjectRef,
        file: Option<Arc<str>>,
        hashed_names: &BTreeMap<String, String>,
    ) {
        // Sharing a Namespace or one of Flux's sources is common within one cluster.
        let is_shared = object.kind == "Namespace" || object.group() == "source.toolkit.fluxcd.io";
        if is_shared || object.kind.is_empty() || object.name.is_empty() || is_unknown(&object.name) {
            return;
        }

        if let Some(name) = hashed_names.get(&object.name) {
            object.name.clone_from(name);
        }
        let identity = object.identity();
        self.sources.extend(file.filter(|_| is_distinctive(&identity)));
        self.objects.insert(identity);
    }

    /// Records that the root is one of several versions of `source`, such as a chart. Those are alternatives, whatever they hold.
    pub(crate) fn insert_variant_of(&mut self, source: &str) {
        self.objects.insert(ObjectRef { name: source.to_owned(), ..ObjectRef::default() }.identity());
    }

    /// Whether the root defines `object`, whose name must have no hash suffix.
    pub(crate) fn contains(&self, object: &ObjectRef) -> bool {
        self.objects.contains(&object.identity())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.objects.is_empty()
    }

    /// The number of objects that both roots define.
    pub(crate) fn shared_with(&self, other: &Self) -> usize {
        self.objects.intersection(&other.objects).count()
    }

    /// Whether at least half of the smaller root's objects are in the other too, as with two overlays of one application.
    pub(crate) fn resembles(&self, other: &Self) -> bool {
        2 * self.shared_with(other) >= self.objects.len().min(other.objects.len())
    }

    /// Whether one distinctive object is in all of `roots`.
    pub(crate) fn are_all_rivals<'a>(roots: impl Iterator<Item = &'a Self> + Clone) -> bool {
        let mut objects = roots.clone().take(1).flat_map(Self::distinctive_objects);
        objects.any(|object| roots.clone().all(|root| root.objects.contains(object)))
    }

    pub(super) fn objects(&self) -> impl Iterator<Item = &Identity> {
        self.objects.iter()
    }

    pub(super) fn distinctive_objects(&self) -> impl Iterator<Item = &Identity> {
        self.objects.iter().filter(|object| is_distinctive(object))
    }

    pub(super) fn decisive_objects(&self) -> impl Iterator<Item = &Identity> {
        self.objects.iter().filter(|object| is_decisive(object))
    }

    pub(super) fn sources(&self) -> impl Iterator<Item = &Arc<str>> {
        self.sources.iter()
    }

    /// Whether, on average, more than half of a root's distinctive objects are in the other too.
    pub(super) fn is_mostly(&self, other: &Self) -> bool {
        let shared =
            self.objects.intersection(&other.objects).filter(|object| is_distinctive(object)).count();
        4 * shared > self.distinctive_objects().count() + other.distinctive_objects().count()
    }
}

/// Whether a result can depend on which of two definitions of the object is applied last.
pub(super) fn is_decisive([_, kind, ..]: &Identity) -> bool {
    kind.contains("Secret") || kind.starts_with("PostgreSQL") || DECISIVE_KINDS.contains(&kind.as_str())
}

fn is_distinctive([_, kind, ..]: &Identity) -> bool {
    !COMMON_KINDS.contains(&kind.as_str())
}
