//! Which roots are alternatives: those that hold the same object, such as two overlays of one base.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::Value;

use crate::rules::scan::ObjectRef;

/// The objects of a root, each as a hash of its group, kind, namespace and name.
#[derive(Clone, Debug, Default)]
pub struct Holdings(HashSet<u64>);

impl Holdings {
    /// Adds an object, which is in `namespace` unless it names another. `hashed_names` has the names of generated objects
    /// without their hash, which differs between overlays.
    pub fn insert(&mut self, object: &Value, namespace: &str, hashed_names: &BTreeMap<String, String>) {
        let reference = ObjectRef::new(object, namespace, 0);
        // The roots of one cluster often each bring their Namespace.
        if object.pointer("/metadata/name").is_some() && !matches!(reference.kind.as_str(), "" | "Namespace")
        {
            let name = hashed_names.get(&reference.name).unwrap_or(&reference.name);
            let mut hasher = DefaultHasher::new();
            [reference.group(), &reference.kind, &reference.namespace, name].hash(&mut hasher);
            self.0.insert(hasher.finish());
        }
    }

    /// Whether both roots hold one object, so that no cluster has both.
    pub fn is_alternative_to(&self, other: &Self) -> bool {
        !self.0.is_disjoint(&other.0)
    }

    /// How many objects both hold.
    pub(super) fn shared_with(&self, other: &Self) -> usize {
        self.0.intersection(&other.0).count()
    }

    /// For each of the roots, whether it is an alternative to another.
    pub fn have_alternatives<'a>(roots: impl Iterator<Item = &'a Self> + Clone) -> Vec<bool> {
        let mut holders: HashMap<u64, usize> = HashMap::new();
        for object in roots.clone().flat_map(|root| &root.0) {
            *holders.entry(*object).or_default() += 1;
        }
        roots.map(|root| root.0.iter().any(|object| holders.get(object) > Some(&1))).collect()
    }
}
