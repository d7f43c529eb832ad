//! Which makers of an estate take effect, and which keys they promise together.

use std::collections::{BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::Value;

use super::makers::{Maker, Role, any_creates, overrule};
use super::users::has_condition;
use super::{Declaration, Estate, ObjectRef, SecretName};

/// What other roots of a repository make, for a Secret that its own root does not.
#[derive(Debug)]
pub(super) struct Borrowed {
    pub(super) makers: Vec<Maker>,
    /// The union of their keys, if all are known.
    pub(super) keys: Option<BTreeSet<String>>,
}

impl Estate {
    /// The makers that write a Secret, borrowed ones included, and those that name it and will not write it.
    pub(super) fn makers_of(&self, secret: &SecretName) -> (Vec<&Maker>, Vec<&Maker>) {
        let (mut makers, ineffective) = self.split_makers(secret);
        makers.extend(self.borrowed.get(secret).into_iter().flat_map(|borrowed| &borrowed.makers));
        (makers, ineffective)
    }

    fn split_makers(&self, secret: &SecretName) -> (Vec<&Maker>, Vec<&Maker>) {
        let is_active = |maker: &&Maker| {
            let class = || SecretName::new(&maker.object.namespace, &maker.object.name);
            maker.role != Role::WhileMounted || self.mounted_classes.contains(&class())
        };
        let (active, mut ineffective): (Vec<_>, Vec<_>) =
            self.makers.of_secret(&secret.namespace, &secret.name).into_iter().partition(is_active);
        // Secrets of several namespaces do not compete.
        let (makers, overruled) = if secret.is_anywhere() { (active, Vec::new()) } else { overrule(active) };
        ineffective.extend(overruled);
        (makers, ineffective)
    }

    /// The makers of a Secret in this estate; none unless one of them creates it.
    pub(super) fn own_makers(&self, secret: &SecretName) -> Vec<&Maker> {
        let (makers, _) = self.split_makers(secret);
        if any_creates(&makers) { makers } else { Vec::new() }
    }

    /// The keys that the makers in this estate give a Secret, if all are known.
    pub(super) fn own_keys(&self, secret: &SecretName) -> Option<BTreeSet<String>> {
        let sets: Vec<_> =
            self.own_makers(secret).into_iter().map(|it| self.keys_of(it)).collect::<Option<_>>()?;
        (!sets.is_empty()).then(|| sets.into_iter().flatten().collect())
    }

    /// Whether an object of this estate probably makes a Secret.
    pub(super) fn is_presumed(&self, secret: &SecretName) -> bool {
        self.presumptions.of_secret(secret).is_some()
    }

    /// Every key of one maker, if all are known.
    pub(super) fn keys_of(&self, maker: &Maker) -> Option<BTreeSet<String>> {
        let mut keys = maker.keys.clone()?;
        if self.has_acme_issuer(maker) {
            keys.remove("ca.crt");
        }
        Some(keys)
    }

    /// Whether a maker is a Certificate from an ACME issuer, which does not return its CA.
    pub(super) fn has_acme_issuer(&self, maker: &Maker) -> bool {
        maker.issuer.as_ref().is_some_and(|issuer| self.acme_issuers.contains(issuer))
    }

    /// The keys that makers and declarations give a Secret together; none if nothing creates it, or one does not list its keys.
    pub(super) fn promised_keys(&self, secret: &SecretName) -> Option<BTreeSet<String>> {
        let (own, _) = self.split_makers(secret);
        let (all, _) = self.makers_of(secret);
        let declared: Vec<_> = self.declarations(secret, &all).map(|it| it.keys.clone()).collect();
        if declared.is_empty() && !any_creates(&all) {
            return None;
        }
        let borrowed = self.borrowed.get(secret).map(|borrowed| borrowed.keys.clone());
        let sets = own.into_iter().map(|maker| self.keys_of(maker)).chain(borrowed).chain(declared);
        Some(sets.collect::<Option<Vec<_>>>()?.into_iter().flatten().collect())
    }

    /// The declarations that apply to a Secret with these makers. One without keys yields to them: a wide pattern would
    /// hide their errors.
    pub(super) fn declarations(
        &self,
        secret: &SecretName,
        makers: &[&Maker],
    ) -> impl Iterator<Item = &Declaration> {
        let applies = |it: &&Declaration| it.covers(secret) && (it.keys.is_some() || !any_creates(makers));
        self.settings.made_elsewhere.iter().filter(applies)
    }

    /// Compares an object of the cluster with the input's version of it. If it has failed and the input does not change it,
    /// applying the input will not make its Secret.
    pub(crate) fn add_stored_maker(&mut self, object: &Value, reference: &ObjectRef) {
        let has_failed = has_condition(object, &["Ready", "Synced"], "False");
        let given = self.makers.of_object(reference);
        let Some((first, spec)) = given.first().zip(self.specs.get(&reference.identity())) else { return };
        // The API server adds defaults, so the stored spec may have more fields.
        let is_same = || {
            let stored = Maker::of_object(object, reference);
            spec.is_subset(&fingerprints(object))
                && given.iter().map(|it| &it.keys).eq(stored.iter().map(|it| &it.keys))
        };
        if has_failed && is_same() {
            self.failed.insert(first.object.id);
        }
    }

    /// Whether there are makers, and the cluster reports that all of them have failed.
    pub(super) fn have_failed(&self, makers: &[&Maker]) -> bool {
        !makers.is_empty() && makers.iter().all(|maker| self.failed.contains(&maker.object.id))
    }
}

/// A hash of each scalar and of each list's length in the object's `spec`, with its path.
pub(super) fn fingerprints(object: &Value) -> HashSet<u64> {
    let mut fingerprints = HashSet::new();
    let mut pending = Vec::from_iter(object.get("spec").map(|spec| (DefaultHasher::new(), spec)));
    while let Some((mut path, value)) = pending.pop() {
        let below = |step: &str| {
            let mut path = path.clone();
            step.hash(&mut path);
            path
        };
        match value {
            Value::Null => continue,
            Value::Object(fields) => {
                pending.extend(fields.iter().map(|(name, value)| (below(name), value)));
                continue;
            }
            Value::Array(items) => {
                pending.extend(items.iter().enumerate().map(|(at, item)| (below(&at.to_string()), item)));
                items.len().hash(&mut path);
            }
            scalar => scalar.hash(&mut path),
        }
        fingerprints.insert(path.finish());
    }
    fingerprints
}
