//! Determines which objects will actually write a Secret, and which keys it will then have.
//!
//! A *maker* is an object that creates a Secret or merges keys into it, such as an ExternalSecret. An `Estate` is the set of
//! objects being scanned. It can *borrow* makers from other parts of the repository (see `roots`).

use std::collections::{BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::Value;

use super::makers::{Maker, Role, any_creates, overrule};
use super::users::has_condition;
use super::{Declaration, Estate, ObjectRef, SecretName};

/// The objects in other parts of the repository that create a Secret or merge keys into it.
#[derive(Debug)]
pub(super) struct Borrowed {
    pub(super) makers: Vec<Maker>,
    /// All keys that `makers` provide, or `None` if the keys of any of them are unknown.
    pub(super) keys: Option<BTreeSet<String>>,
}

impl Estate {
    /// Returns two lists: the objects that write `secret`, including those from other parts of the repository, and the
    /// objects that target it but will have no effect.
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
        // When several objects write one Secret, `overrule` decides which of them take effect. Skip that if the namespace is
        // unknown: the objects may write separate Secrets in different namespaces.
        let (makers, overruled) = if secret.is_anywhere() { (active, Vec::new()) } else { overrule(active) };
        ineffective.extend(overruled);
        (makers, ineffective)
    }

    /// The objects in this set of manifests that write `secret`. Returns an empty list unless at least one of them creates
    /// the Secret; merging keys into it is not enough.
    pub(super) fn own_makers(&self, secret: &SecretName) -> Vec<&Maker> {
        let (makers, _) = self.split_makers(secret);
        if any_creates(&makers) { makers } else { Vec::new() }
    }

    /// The keys that the objects from `own_makers` put into `secret`. `None` if there are no such objects, or their keys are
    /// unknown.
    pub(super) fn own_keys(&self, secret: &SecretName) -> Option<BTreeSet<String>> {
        let sets: Vec<_> =
            self.own_makers(secret).into_iter().map(|it| self.keys_of(it)).collect::<Option<_>>()?;
        (!sets.is_empty()).then(|| sets.into_iter().flatten().collect())
    }

    /// Whether the scan has a guess at which object creates `secret`.
    pub(super) fn is_presumed(&self, secret: &SecretName) -> bool {
        self.presumptions.of_secret(secret).is_some()
    }

    /// The keys that `maker` writes to its Secret, or `None` if the complete list is unknown.
    pub(super) fn keys_of(&self, maker: &Maker) -> Option<BTreeSet<String>> {
        let mut keys = maker.keys.clone()?;
        if self.has_acme_issuer(maker) {
            keys.remove("ca.crt");
        }
        Some(keys)
    }

    /// Whether `maker` is a cert-manager Certificate with an ACME issuer. Such a Secret has no `ca.crt`.
    pub(super) fn has_acme_issuer(&self, maker: &Maker) -> bool {
        maker.issuer.as_ref().is_some_and(|issuer| self.acme_issuers.contains(issuer))
    }

    /// The keys that `secret` will have, from all objects that write it and from `--made-elsewhere`. `None` if nothing
    /// creates the Secret, or if any source does not list its keys.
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

    /// The `--made-elsewhere` declarations that apply to `secret`.
    ///
    /// A declaration without keys is ignored if one of `makers` creates the Secret. Otherwise a broad pattern such as `*`
    /// would make the Secret's keys unknown, and missing keys would go unreported.
    pub(super) fn declarations(
        &self,
        secret: &SecretName,
        makers: &[&Maker],
    ) -> impl Iterator<Item = &Declaration> {
        let applies = |it: &&Declaration| it.covers(secret) && (it.keys.is_some() || !any_creates(makers));
        self.settings.made_elsewhere.iter().filter(applies)
    }

    /// Records that an object such as an ExternalSecret is failing in the cluster. `object` is the cluster's copy. The
    /// failure is recorded only if the scanned manifest has the same spec, because a changed spec might fix it.
    pub(crate) fn add_stored_maker(&mut self, object: &Value, reference: &ObjectRef) {
        let has_failed = has_condition(object, &["Ready", "Synced"], "False");
        let given = self.makers.of_object(reference);
        let Some((first, spec)) = given.first().zip(self.specs.get(&reference.identity())) else { return };
        // The cluster's copy of the spec may have extra fields, because the API server adds defaults. So only check that it
        // contains the manifest's spec.
        let is_same = || {
            let stored = Maker::of_object(object, reference);
            spec.is_subset(&fingerprints(object))
                && given.iter().map(|it| &it.keys).eq(stored.iter().map(|it| &it.keys))
        };
        if has_failed && is_same() {
            self.failed.insert(first.object.id);
        }
    }

    /// Whether `makers` is not empty, and the cluster reports each of these objects as failed.
    pub(super) fn have_failed(&self, makers: &[&Maker]) -> bool {
        !makers.is_empty() && makers.iter().all(|maker| self.failed.contains(&maker.object.id))
    }
}

/// Hashes each scalar and each list length in the object's `spec`, together with its field path. The resulting sets are used
/// to test whether one spec is contained in another.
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
