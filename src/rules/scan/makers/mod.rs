//! What makes Secrets, and which keys they will have.

mod table;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

pub use self::table::{sealed_keys, tls_secrets};
use super::{Identity, ObjectRef};

/// One Secret that an object makes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Maker {
    /// The object.
    pub object: ObjectRef,
    /// The name of the Secret. Unless the `reach` is [`Reach::Pattern`], `*` is a character like any other.
    pub secret: String,
    /// Where the Secret appears.
    pub reach: Reach,
    /// Every key that it may have; none where the object does not tell.
    pub keys: Option<BTreeSet<String>>,
    /// Its type; none where the object does not tell.
    pub type_: Option<String>,
    /// Whether the object has another purpose, so that it is normal that nothing uses the Secret.
    pub is_byproduct: bool,
}

/// Where a maker's Secret appears.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reach {
    /// In the object's namespace.
    #[default]
    Namespace,
    /// In the object's namespace, under a name of which only a pattern is known.
    Pattern,
    /// In other namespaces, as a copy.
    OtherNamespaces,
    /// In any namespace.
    Cluster,
}

impl Maker {
    /// The Secrets that `object` makes.
    pub fn of_object(object: &Value, reference: &ObjectRef) -> Vec<Self> {
        let mut makers = table::read(object, reference);
        makers.retain(|maker| !maker.secret.is_empty());
        for maker in &mut makers {
            maker.object = reference.clone();
        }
        makers
    }

    fn makes(&self, namespace: &str, name: &str) -> bool {
        let is_here = self.object.namespace == namespace;
        match self.reach {
            Reach::Namespace => is_here && self.secret == name,
            Reach::Pattern => is_here && matches(&self.secret, name),
            Reach::OtherNamespaces => !is_here && self.secret == name,
            Reach::Cluster => self.secret == name,
        }
    }

    /// Namespace and name under which it is indexed; empty for a part that varies.
    fn slot(&self) -> (String, String) {
        match self.reach {
            Reach::Namespace => (self.object.namespace.clone(), self.secret.clone()),
            Reach::Pattern => (self.object.namespace.clone(), String::new()),
            Reach::OtherNamespaces | Reach::Cluster => (String::new(), self.secret.clone()),
        }
    }
}

/// The makers of an input. Of several definitions of one object the last counts.
#[derive(Debug, Default)]
pub struct Makers {
    definitions: BTreeMap<Identity, Vec<Maker>>,
    /// The objects that have, or had, a maker in each slot.
    slots: BTreeMap<(String, String), BTreeSet<Identity>>,
}

impl Makers {
    /// Adds the makers of one object, and returns those of its earlier definition.
    pub fn insert(&mut self, object: &ObjectRef, makers: Vec<Maker>) -> Vec<Maker> {
        let identity = object.identity();
        for maker in &makers {
            self.slots.entry(maker.slot()).or_default().insert(identity.clone());
        }
        let earlier = if makers.is_empty() {
            self.definitions.remove(&identity)
        } else {
            self.definitions.insert(identity, makers)
        };
        earlier.unwrap_or_default()
    }

    /// All makers of one Secret.
    pub fn of_secret(&self, namespace: &str, name: &str) -> Vec<&Maker> {
        let slots = [(namespace, name), (namespace, ""), ("", name)];
        let slots = slots.map(|(namespace, name)| self.slots.get(&(namespace.to_owned(), name.to_owned())));
        let objects: BTreeSet<&Identity> = slots.into_iter().flatten().flatten().collect();
        let makers = objects.into_iter().filter_map(|object| self.definitions.get(object)).flatten();
        makers.filter(|maker| maker.makes(namespace, name)).collect()
    }

    /// All makers, by kind, namespace and name.
    pub fn iter(&self) -> impl Iterator<Item = &Maker> {
        self.definitions.values().flatten()
    }
}

/// The keys that several makers of one Secret add up to; none without a maker, or if the keys of one are not known.
pub fn combined_keys(makers: &[&Maker]) -> Option<BTreeSet<String>> {
    let sets: Vec<_> = makers.iter().map(|maker| maker.keys.as_ref()).collect::<Option<_>>()?;
    (!sets.is_empty()).then(|| sets.into_iter().flatten().cloned().collect())
}

/// Whether `name` matches a `pattern` in which `*` stands for any text.
pub fn matches(pattern: &str, name: &str) -> bool {
    let mut parts = pattern.split('*');
    let Some(rest) = parts.next().and_then(|first| name.strip_prefix(first)) else { return false };
    let Some(last) = parts.next_back() else { return rest.is_empty() };
    let rest = parts.try_fold(rest, |rest, part| rest.split_once(part).map(|(_, after)| after));
    rest.is_some_and(|rest| rest.ends_with(last))
}

#[cfg(test)]
mod tests;
