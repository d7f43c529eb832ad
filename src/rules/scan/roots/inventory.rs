//! Detects roots that cannot be applied to the same cluster. A root is a set of manifests that is applied as one unit.
//!
//! Two roots are *alternatives* if they define the same object, as the staging and production overlays of one base do.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use crate::rules::hash_of;
use crate::rules::scan::ObjectRef;
use crate::rules::scan::unknown::is_unknown;

/// The objects that one set of manifests, such as an overlay, defines. Each object is stored as a hash of its group, kind,
/// namespace and name.
#[derive(Clone, Debug, Default)]
pub struct Inventory(HashSet<u64>);

impl Inventory {
    /// Adds an object, with `namespace` as its default namespace. `hashed_names` is used to strip kustomize's hash suffix
    /// from generated names, because the suffix differs between overlays.
    pub fn insert(&mut self, object: &Value, namespace: &str, hashed_names: &BTreeMap<String, String>) {
        let mut reference = ObjectRef::new(object, namespace, 0);
        // Skip Namespace objects. Two sets of manifests that share an object are assumed to be for different clusters. But
        // sharing a Namespace is common within one cluster.
        let is_named = object.pointer("/metadata/name").is_some() && !is_unknown(&reference.name);
        if is_named && !matches!(reference.kind.as_str(), "" | "Namespace") {
            if let Some(name) = hashed_names.get(&reference.name) {
                reference.name.clone_from(name);
            }
            self.0.insert(digest(&reference));
        }
    }

    /// Records that the manifests are one of several renders of `chart`. Such renders are alternatives, whatever they hold.
    pub fn insert_variant_of(&mut self, chart: &str) {
        self.0.insert(digest(&ObjectRef { name: chart.to_owned(), ..ObjectRef::default() }));
    }

    /// Whether the manifests define `object`, whose name must have no hash suffix.
    pub fn contains(&self, object: &ObjectRef) -> bool {
        self.0.contains(&digest(object))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the two sets of manifests are for different clusters, like staging and production. The scan assumes so if
    /// both define the same object.
    pub fn is_alternative_to(&self, other: &Self) -> bool {
        !self.0.is_disjoint(&other.0)
    }

    /// The number of objects that both sets of manifests define.
    pub fn shared_with(&self, other: &Self) -> usize {
        self.0.intersection(&other.0).count()
    }

    /// Whether at least half of the smaller set's objects are in the other too, as with two overlays of one application.
    pub fn resembles(&self, other: &Self) -> bool {
        2 * self.shared_with(other) >= self.0.len().min(other.0.len())
    }

    /// Returns one flag per root. The flag is true if another root defines any of the same objects.
    pub fn have_alternatives<'a>(roots: impl Iterator<Item = &'a Self> + Clone) -> Vec<bool> {
        let mut holders: HashMap<u64, usize> = HashMap::new();
        for object in roots.clone().flat_map(|root| &root.0) {
            *holders.entry(*object).or_default() += 1;
        }
        roots.map(|root| root.0.iter().any(|object| holders.get(object) > Some(&1))).collect()
    }
}

fn digest(object: &ObjectRef) -> u64 {
    hash_of([object.group(), &object.kind, &object.namespace, &object.name])
}
