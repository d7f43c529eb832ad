//! What makes Secrets, and which keys they will have.

mod annotations;
mod presumed;
mod table;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde_json::Value;

pub(super) use self::annotations::of_annotations;
pub(super) use self::presumed::Presumptions;
pub(crate) use self::table::has_row;
pub use self::table::{sealed_keys, tls_secrets};
use super::references::Mentions;
use super::{Identity, ObjectRef, SecretName, word_at};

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
    /// Keys that it has, where `keys` is not known. Any other key may exist too.
    pub listed_keys: BTreeSet<String>,
    /// Its namespace, if that is written in the object. Otherwise it is the object's.
    pub namespace: Option<String>,
    /// What the object does to it.
    pub role: Role,
    /// The issuer of a Certificate. A ClusterIssuer has an empty namespace.
    pub issuer: Option<SecretName>,
}

/// What a maker does to its Secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// It creates the Secret, or adds its keys to one that exists.
    #[default]
    Creates,
    /// It creates the Secret, and does not share it with a second owner or a plain Secret.
    Owns,
    /// It writes keys, but only if something else has created the Secret.
    Merges,
    /// It creates the Secret while a Pod mounts the object.
    WhileMounted,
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
        Self::with_outputs(object, reference, Mentions::of_object(object, reference).outputs)
    }

    /// The Secrets of the object's row in the table, and the `outputs` that its fields name.
    pub(super) fn with_outputs(object: &Value, reference: &ObjectRef, outputs: Vec<Self>) -> Vec<Self> {
        let mut makers = table::read(object, reference);
        makers.retain(|maker| !maker.secret.is_empty());
        let mut by_target: BTreeMap<SecretName, Self> = BTreeMap::new();
        for output in outputs {
            let listed = output.listed_keys.clone();
            by_target.entry(output.slot()).or_insert(output).listed_keys.extend(listed);
        }
        by_target.retain(|target, _| {
            target.namespace != reference.namespace || makers.iter().all(|maker| maker.secret != target.name)
        });
        makers.extend(by_target.into_values());
        let written = word_at(object, "/metadata/namespace");
        for maker in &mut makers {
            maker.object = reference.clone();
            if maker.namespace.as_ref().is_none_or(|namespace| *namespace == reference.namespace) {
                maker.namespace = written.map(str::to_owned);
            }
        }
        makers
    }

    /// The same Secret in `namespace`, which may be [`SecretName::ANY_NAMESPACE`].
    pub(super) fn in_namespace(self, namespace: &str) -> Self {
        if namespace == SecretName::ANY_NAMESPACE {
            Self { reach: Reach::Cluster, ..self }
        } else {
            Self { namespace: Some(namespace.to_owned()), ..self }
        }
    }

    /// Namespace and name of the Secret, or of the original of a copy.
    pub fn target(&self) -> SecretName {
        SecretName::new(self.target_namespace(), &self.secret)
    }

    fn target_namespace(&self) -> &str {
        self.namespace.as_ref().unwrap_or(&self.object.namespace)
    }

    fn makes(&self, namespace: &str, name: &str) -> bool {
        let is_here = self.target_namespace() == namespace;
        match self.reach {
            _ if namespace == SecretName::ANY_NAMESPACE => self.secret == name,
            Reach::Namespace => is_here && self.secret == name,
            Reach::Pattern => is_here && matches(&self.secret, name),
            Reach::OtherNamespaces => !is_here && self.secret == name,
            Reach::Cluster => self.secret == name,
        }
    }

    /// Namespace and name under which it is indexed; empty for a part that varies.
    pub(super) fn slot(&self) -> SecretName {
        match self.reach {
            Reach::Namespace => self.target(),
            Reach::Pattern => SecretName::new(self.target_namespace(), ""),
            Reach::OtherNamespaces | Reach::Cluster => SecretName::new("", &self.secret),
        }
    }
}

/// A Secret of which only the name is known.
pub(super) fn named(secret: &str) -> Maker {
    Maker { secret: secret.to_owned(), ..Maker::default() }
}

/// The Secrets of an object within another. A chart may change it, so no list of keys is complete.
pub(super) fn of_embedded(object: &Value, reference: &ObjectRef) -> impl Iterator<Item = Maker> + use<> {
    let makers = table::read(object, reference).into_iter();
    makers.filter(|maker| maker.role != Role::Merges).map(|maker| Maker {
        reach: maker.reach,
        listed_keys: maker.keys.unwrap_or(maker.listed_keys),
        ..named(&maker.secret)
    })
}

/// The makers of an input. Of several definitions of one object the last counts.
#[derive(Debug, Default)]
pub struct Makers {
    definitions: BTreeMap<Identity, Vec<Maker>>,
    /// The objects that have, or had, a maker in each slot.
    slots: HashMap<SecretName, BTreeSet<Identity>>,
    /// The slots of each name.
    by_name: HashMap<String, BTreeSet<SecretName>>,
}

impl Makers {
    /// Adds the makers of one object, and returns those of its earlier definition.
    pub fn insert(&mut self, object: &ObjectRef, makers: Vec<Maker>) -> Vec<Maker> {
        let identity = object.identity();
        for maker in &makers {
            let slot = maker.slot();
            self.by_name.entry(slot.name.clone()).or_default().insert(slot.clone());
            self.slots.entry(slot).or_default().insert(identity.clone());
        }
        let earlier = if makers.is_empty() {
            self.definitions.remove(&identity)
        } else {
            self.definitions.insert(identity, makers)
        };
        earlier.unwrap_or_default()
    }

    /// All makers of one Secret. With [`SecretName::ANY_NAMESPACE`], those of every Secret of that name.
    pub fn of_secret(&self, namespace: &str, name: &str) -> Vec<&Maker> {
        let slots: Vec<_> = if namespace == SecretName::ANY_NAMESPACE {
            self.slots_named(name).cloned().collect()
        } else {
            [(namespace, name), (namespace, ""), ("", name)]
                .map(|(it, name)| SecretName::new(it, name))
                .into()
        };
        let objects: BTreeSet<&Identity> =
            slots.iter().filter_map(|it| self.slots.get(it)).flatten().collect();
        let makers = objects.into_iter().filter_map(|object| self.definitions.get(object)).flatten();
        makers.filter(|maker| maker.makes(namespace, name)).collect()
    }

    /// The slots that have, or had, a maker of this name.
    pub(super) fn slots_named(&self, name: &str) -> impl Iterator<Item = &SecretName> {
        self.by_name.get(name).into_iter().flatten()
    }

    /// The Secrets that one object makes.
    pub(super) fn of_object(&self, object: &ObjectRef) -> &[Maker] {
        self.definitions.get(&object.identity()).map_or(&[], Vec::as_slice)
    }

    /// All makers, by kind, namespace and name.
    pub fn iter(&self) -> impl Iterator<Item = &Maker> {
        self.definitions.values().flatten()
    }
}

/// Splits the makers of one Secret into those whose keys it gets, and those that another maker overrules.
///
/// An ExternalSecret that owns its Secret replaces the data of a plain one. A SealedSecret refuses to touch a plain one.
pub(super) fn overrule(makers: Vec<&Maker>) -> (Vec<&Maker>, Vec<&Maker>) {
    let is_plain = |maker: &Maker| maker.object.kind == "Secret" && maker.reach == Reach::Namespace;
    let is_owner = |maker: &Maker, kind| maker.role == Role::Owns && maker.object.kind == kind;
    if makers.iter().any(|maker| is_owner(maker, "ExternalSecret")) {
        makers.into_iter().partition(|maker| !is_plain(maker))
    } else if makers.iter().any(|maker| is_plain(maker) && maker.keys.is_some()) {
        makers.into_iter().partition(|maker| !is_owner(maker, "SealedSecret"))
    } else {
        (makers, Vec::new())
    }
}

/// Whether one of these makers creates the Secret.
pub(super) fn any_creates(makers: &[&Maker]) -> bool {
    makers.iter().any(|maker| maker.role != Role::Merges)
}

/// The keys that several makers give one Secret; none if no maker creates it, or if the keys of one are not known.
pub fn combined_keys(makers: &[&Maker]) -> Option<BTreeSet<String>> {
    let (makers, _) = overrule(makers.to_vec());
    let sets: Vec<_> = makers.iter().map(|maker| maker.keys.as_ref()).collect::<Option<_>>()?;
    any_creates(&makers).then(|| sets.into_iter().flatten().cloned().collect())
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
