//! Determines which objects will actually write a Secret, and which keys it will then have.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::Facts;
use crate::rules::facts::Prediction;
use crate::scan::makers::{Maker, Role, any_creates, combine, lasting, overrule};
use crate::scan::unknown::is_unknown;
use crate::scan::{Declaration, ObjectRef, SecretName};

impl Facts {
    /// Returns two lists: the objects that write `secret`, including those from other parts of the repository, and the
    /// objects that target it but will have no effect.
    pub(crate) fn makers_of(&self, secret: &SecretName) -> (Vec<&Maker>, Vec<&Maker>) {
        let (mut makers, ineffective) = self.split_makers(secret);
        if let Some(supplied) = self.links.supplied.get(secret) {
            makers.extend(supplied.makers.iter().map(Rc::as_ref));
        }
        (makers, ineffective)
    }

    fn split_makers(&self, secret: &SecretName) -> (Vec<&Maker>, Vec<&Maker>) {
        let is_active = |maker: &&Maker| {
            let class = || SecretName::new(&maker.object.namespace, &maker.object.name);
            maker.role != Role::WhileMounted || self.context.mounted_classes.contains(&class())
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
    pub(crate) fn own_makers(&self, secret: &SecretName) -> Vec<&Maker> {
        let (makers, _) = self.split_makers(secret);
        if any_creates(&makers) { makers } else { Vec::new() }
    }

    /// Whether the scan has a guess at which object creates `secret`.
    pub(crate) fn is_presumed(&self, secret: &SecretName) -> bool {
        self.presumed_maker(secret).is_some()
    }

    pub(crate) fn presumed_maker(&self, secret: &SecretName) -> Option<&ObjectRef> {
        self.presumptions.of_secret(secret).or_else(|| self.possible_creator(secret))
    }

    /// An object that creates `secret` if a name or a namespace that is unknown turns out to be the right one.
    pub(crate) fn possible_creator(&self, secret: &SecretName) -> Option<&ObjectRef> {
        self.links.possible.get(secret)?.creator.as_ref()
    }

    /// Whether every text is taken as it is written. That holds for a cluster, and for input that is declared complete.
    pub(crate) const fn is_literal(&self) -> bool {
        self.settings.is_complete || self.settings.is_cluster
    }

    /// Whether a placeholder makes it unknown which Secret this is.
    pub(crate) fn is_unknown(&self, secret: &SecretName) -> bool {
        !self.is_literal() && secret.is_unknown()
    }

    pub(crate) fn is_unknown_text(&self, text: &str) -> bool {
        !self.is_literal() && is_unknown(text)
    }

    /// The names, namespaces and keys of Secrets that hold a placeholder.
    pub(crate) fn placeholders(&self) -> BTreeSet<String> {
        let mut texts = Vec::new();
        for maker in self.makers.iter() {
            texts.extend(
                [&maker.secret].into_iter().chain(&maker.namespace).chain(maker.keys.iter().flatten()),
            );
        }
        for used in self.users.uses() {
            texts.extend([&used.secret.namespace, &used.secret.name].into_iter().chain(&used.key));
        }
        texts.extend(self.users.unnamed_references.iter().map(|secret| &secret.name));
        texts.into_iter().filter(|text| is_unknown(text)).cloned().collect()
    }

    /// What `makers`, which are in this root, write together.
    pub(crate) fn predict(&self, makers: &[&Maker]) -> Prediction {
        combine(makers, |issuer| self.context.issuers.get(issuer).copied())
    }

    /// The keys that this root's makers of `secret` list, but that nothing is certain to write.
    pub(super) fn uncertain_keys(&self, secret: &SecretName) -> BTreeSet<String> {
        let (own, _) = self.split_makers(secret);
        let declared = self.listed_keys(secret, &[]);
        let mut keys = self.predict(&own).optional_keys;
        keys.retain(|key| !declared.contains(key.as_str()));
        keys
    }

    /// The keys that `secret` will have, from all objects that write it and from `--made-elsewhere`. `None` if nothing
    /// creates the Secret, or if any source does not list its keys.
    pub(crate) fn expected_keys(&self, secret: &SecretName) -> Option<BTreeSet<String>> {
        let (own, _) = self.split_makers(secret);
        let (all, _) = self.makers_of(secret);
        let declared: Vec<_> = self.declarations(secret, &all).map(|it| it.keys.clone()).collect();
        if declared.is_empty() && !any_creates(&all) {
            return None;
        }
        let supplied = self.links.supplied.get(secret).map(|supplied| supplied.keys.clone());
        let sets = [self.predict(&own).exact_keys().cloned()].into_iter().chain(supplied).chain(declared);
        Some(sets.collect::<Option<Vec<_>>>()?.into_iter().flatten().collect())
    }

    /// Whether `--made-elsewhere` names `secret`, whatever else makes it.
    pub(crate) fn is_declared(&self, secret: &SecretName) -> bool {
        self.all_declarations(secret).next().is_some()
    }

    /// The keys that `makers` and `--made-elsewhere` list for `secret`. It may have others too.
    pub(crate) fn listed_keys<'a>(&'a self, secret: &SecretName, makers: &[&'a Maker]) -> BTreeSet<&'a str> {
        let made = lasting(makers).into_iter().flat_map(Maker::known_keys);
        let declared = self.all_declarations(secret);
        made.chain(declared.flat_map(|it| it.keys.iter().flatten())).map(String::as_str).collect()
    }

    /// The `--made-elsewhere` declarations that apply to `secret`.
    ///
    /// A declaration without keys is ignored if one of `makers` creates the Secret. Otherwise a broad pattern such as `*`
    /// would make the Secret's keys unknown, and missing keys would go unreported. Declared keys are ignored if one of
    /// `makers` would remove them.
    pub(crate) fn declarations(
        &self,
        secret: &SecretName,
        makers: &[&Maker],
    ) -> impl Iterator<Item = &Declaration> {
        let applies = |it: &&Declaration| {
            let adds_keys = it.keys.is_some() && !makers.iter().any(|maker| maker.decides_all_keys());
            adds_keys || !any_creates(makers)
        };
        self.all_declarations(secret).filter(applies)
    }

    fn all_declarations<'a>(
        &'a self,
        secret: &SecretName,
    ) -> impl Iterator<Item = &'a Declaration> + use<'a> {
        self.settings.made_elsewhere.covering(secret).into_iter().map(|(_, declaration)| declaration)
    }
}
