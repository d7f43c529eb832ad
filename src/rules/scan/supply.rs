//! Determines which objects will actually write a Secret, and which keys it will then have.
//!
//! A *maker* is an object that creates a Secret or merges keys into it, such as an ExternalSecret. An `Estate` is the set of
//! objects being scanned. It can *borrow* makers from other parts of the repository (see `roots`).

use std::collections::{BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::Value;

use super::makers::{Maker, Role, any_creates, overrule};
use super::unknown::{is_unknown, may_be};
use super::users::has_condition;
use super::{Declaration, Estate, ObjectRef, SecretName};

/// The objects in other parts of the repository that create a Secret or merge keys into it.
#[derive(Debug)]
pub(super) struct Borrowed {
    pub(super) makers: Vec<Maker>,
    /// All keys that `makers` provide, or `None` if the keys of any of them are unknown.
    pub(super) keys: Option<BTreeSet<String>>,
    /// Whether the user is also deployed to an environment that gets none of `makers`.
    pub(super) is_partial: bool,
}

/// The objects that write a Secret if a name or a namespace that is unknown turns out to be the right one.
#[derive(Debug, Default)]
pub(super) struct Possible {
    /// The first of them that would create the Secret.
    creator: Option<ObjectRef>,
    keys: BTreeSet<String>,
    /// Whether any of them does not list its keys.
    has_unlisted_keys: bool,
}

impl Possible {
    pub(super) fn add(&mut self, maker: &Maker) {
        if self.creator.is_none() && maker.role != Role::Merges {
            self.creator = Some(maker.object.clone());
        }
        self.has_unlisted_keys |= maker.keys.is_none();
        for key in maker.keys.iter().flatten() {
            if !self.keys.contains(key) {
                self.keys.insert(key.clone());
            }
        }
    }

    pub(super) fn may_write(&self, key: &str) -> bool {
        self.has_unlisted_keys || self.keys.iter().any(|written| may_be(written, key))
    }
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
        self.presumed_maker(secret).is_some()
    }

    pub(super) fn presumed_maker(&self, secret: &SecretName) -> Option<&ObjectRef> {
        self.presumptions.of_secret(secret).or_else(|| self.possible.get(secret)?.creator.as_ref())
    }

    /// Whether every text is taken as it is written. That holds for a cluster, and for input that is declared complete.
    pub(super) const fn is_literal(&self) -> bool {
        self.settings.is_complete || self.settings.is_cluster
    }

    /// Whether a placeholder makes it unknown which Secret this is.
    pub(super) fn is_unknown(&self, secret: &SecretName) -> bool {
        !self.is_literal() && secret.is_unknown()
    }

    pub(super) fn is_unknown_text(&self, text: &str) -> bool {
        !self.is_literal() && is_unknown(text)
    }

    /// The names, namespaces and keys of Secrets that hold a placeholder.
    pub(super) fn placeholders(&self) -> BTreeSet<String> {
        let mut texts = Vec::new();
        for maker in self.makers.iter() {
            texts.extend(
                [&maker.secret].into_iter().chain(&maker.namespace).chain(maker.keys.iter().flatten()),
            );
        }
        for used in self.uses() {
            texts.extend([&used.secret.namespace, &used.secret.name].into_iter().chain(&used.key));
        }
        texts.extend(self.unnamed_references.iter().map(|secret| &secret.name));
        texts.into_iter().filter(|text| is_unknown(text)).cloned().collect()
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
        maker.issuer.as_ref().is_some_and(|issuer| self.issuers.get(issuer) == Some(&true))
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
