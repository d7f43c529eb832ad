//! Finds the Secret that a wrong name was meant to be, without comparing every name with every other.

use std::collections::{BTreeSet, HashMap, HashSet};

use strsim::{levenshtein, osa_distance};

use super::SecretName;
use crate::rules::suggestion::nearest;

/// How many names are compared that differ in the same word. Beyond that, a similarity says nothing.
const COMPARED: usize = 32;

/// Names with more words are not compared.
const WORDS: usize = 12;

/// Keys that so many Secrets have that they do not point to one.
#[rustfmt::skip]
const COMMON_KEYS: [&str; 12] = [
    "tls.crt", "tls.key", "ca.crt", "token", "password", "username", "user", "key", "api-key", "api-token", "credentials",
    "values.yaml",
];

/// A Secret that exists or is made.
#[derive(Default)]
pub(super) struct Candidate<'a> {
    /// The keys that its users take; none if nothing uses it.
    pub(super) taken: Option<BTreeSet<&'a str>>,
    /// Its keys, as far as its makers list them.
    pub(super) keys: BTreeSet<String>,
    /// Whether an operator makes it unasked. Only a single typing error points to such a Secret, because people name their own
    /// Secrets for that operator after the same pattern.
    pub(super) is_byproduct: bool,
    /// Whether its namespace is written, and not just the default.
    pub(super) has_namespace: bool,
}

/// What a missing Secret and a candidate in its namespace may have in common.
#[derive(Hash, PartialEq, Eq)]
enum Feature<'a> {
    /// One of the [`variants`] of its name.
    Variant(String),
    /// The first or the last words of its name.
    Part(&'a str),
    /// Its name without the hash that kustomize has appended.
    Unhashed(&'a str),
    Key(String),
}

/// The Secrets that a missing one may have been meant to be.
#[derive(Default)]
pub(super) struct Candidates<'a> {
    /// The namespaces and the names of the missing Secrets.
    namespaces: HashSet<&'a str>,
    names: HashSet<&'a str>,
    all: HashMap<&'a SecretName, Candidate<'a>>,
    by_feature: HashMap<(&'a str, Feature<'a>), Vec<&'a SecretName>>,
    /// Those that nothing uses and whose namespace is written, by name.
    by_name: HashMap<&'a str, &'a SecretName>,
}

impl<'a> Candidates<'a> {
    /// No candidates yet, for these missing Secrets.
    pub(super) fn for_secrets(missing: impl Iterator<Item = &'a SecretName>) -> Self {
        let (namespaces, names) = missing.map(|it| (it.namespace.as_str(), it.name.as_str())).unzip();
        Self { namespaces, names, ..Self::default() }
    }

    /// Whether a Secret can be a candidate for one of the missing ones.
    pub(super) fn concerns(&self, secret: &SecretName) -> bool {
        self.namespaces.contains(secret.namespace.as_str()) || self.names.contains(secret.name.as_str())
    }

    pub(super) fn insert(&mut self, secret: &'a SecretName, candidate: Candidate<'a>) {
        let is_unused = candidate.taken.is_none();
        if candidate.is_byproduct && !is_unused {
            return;
        }
        let mut features: Vec<_> =
            variants(&secret.name).into_iter().map(|(it, _)| Feature::Variant(it)).collect();
        features.extend(without_hash(&secret.name).map(Feature::Unhashed));
        if is_unused && !candidate.is_byproduct {
            features.extend(parts(&secret.name).filter(|part| self.names.contains(part)).map(Feature::Part));
            features.extend(candidate.keys.iter().cloned().map(Feature::Key));
            if candidate.has_namespace {
                self.by_name.entry(&secret.name).or_insert(secret);
            }
        }
        for feature in features {
            let same = self.by_feature.entry((&secret.namespace, feature)).or_default();
            same.extend((same.len() < COMPARED).then_some(secret));
        }
        self.all.insert(secret, candidate);
    }

    /// The candidates for a Secret of which `keys` are taken, the strongest evidence first.
    pub(super) fn similar(
        &self,
        secret: &SecretName,
        keys: &BTreeSet<&str>,
        has_namespace: bool,
    ) -> Vec<SecretName> {
        let name = secret.name.as_str();
        let mut found: Vec<_> = self.with(secret, Feature::Unhashed(name)).collect();
        found.extend(self.alike(secret, keys));
        found.extend(self.by_name.get(name).filter(|_| has_namespace).map(|it| (*it).clone()));
        found.extend(self.with(secret, Feature::Part(name)));
        let is_spare =
            |other: &SecretName| self.all.get(other).is_some_and(|it| it.taken.is_none() && !it.is_byproduct);
        found.extend(parts(name).map(|part| SecretName::new(&secret.namespace, part)).filter(is_spare));
        if let Some(key) = keys.iter().find(|key| !COMMON_KEYS.contains(&key.to_lowercase().as_str())) {
            found.extend(self.with(secret, Feature::Key((*key).to_owned())));
        }
        found
    }

    /// Those whose name has a typing error, or shares two words and differs in one. One that is used needs more evidence:
    /// three shared words, and users that take the same `keys`.
    fn alike(&self, secret: &SecretName, keys: &BTreeSet<&str>) -> impl Iterator<Item = SecretName> + use<> {
        let mut found = Vec::new();
        for (variant, shared) in variants(&secret.name) {
            for other in self.with(secret, Feature::Variant(variant)) {
                let Some(candidate) = self.all.get(&other) else { continue };
                let is_mistyped = is_mistyped(&secret.name, &other.name);
                let is_alike = match &candidate.taken {
                    _ if candidate.is_byproduct && osa_distance(&secret.name, &other.name) > 1 => false,
                    Some(taken) => shared >= 3 && !keys.is_empty() && taken == keys,
                    None => is_mistyped || (shared >= 2 && !share_one_word(&secret.name, &other.name)),
                };
                found.extend(is_alike.then(|| (candidate.taken.is_some(), !is_mistyped, other)));
            }
        }
        found.sort_unstable();
        found.into_iter().map(|(.., other)| other)
    }

    /// Those in the namespace of `secret` that have a feature.
    fn with(&self, secret: &SecretName, feature: Feature<'_>) -> std::vec::IntoIter<SecretName> {
        let others = self.by_feature.get(&(secret.namespace.as_str(), feature));
        others.into_iter().flatten().map(|other| (*other).clone()).collect::<Vec<_>>().into_iter()
    }

    pub(super) fn is_used(&self, secret: &SecretName) -> bool {
        self.all.get(secret).is_some_and(|candidate| candidate.taken.is_some())
    }
}

/// Whether each name has a word of its own, and they share only one besides "secret".
fn share_one_word(name: &str, other: &str) -> bool {
    let [words, others] = [name, other].map(|name| {
        name.split(['-', '.', '_'])
            .filter(|word| !matches!(*word, "secret" | "secrets"))
            .collect::<HashSet<_>>()
    });
    words.intersection(&others).count() < 2 && !words.is_subset(&others) && !others.is_subset(&words)
}

/// The first words and the last words of a name.
fn parts(name: &str) -> impl Iterator<Item = &str> {
    let cuts = name.match_indices('-').take(WORDS);
    cuts.flat_map(|(at, _)| [name.get(..at), name.get(at + 1..)]).flatten()
}

/// The name that kustomize has made this one from, by appending a hash of the content.
pub(crate) fn without_hash(name: &str) -> Option<&str> {
    let (stem, hash) = name.rsplit_once('-')?;
    (hash.len() == 10 && hash.chars().all(|letter| "2456789bcdfghkmt".contains(letter))).then_some(stem)
}

/// Short names are all near each other, so among them only two swapped letters count.
fn is_mistyped(name: &str, meant: &str) -> bool {
    if name.len() > 4 {
        nearest(name, std::iter::once(meant)).is_some()
    } else {
        osa_distance(name, meant) == 1 && levenshtein(name, meant) == 2
    }
}

/// The name without its separators, whole and without each one of its words; each with the number of words left.
fn variants(name: &str) -> Vec<(String, usize)> {
    let words: Vec<&str> = name.split(['-', '.', '_']).collect();
    let without = |left_out: usize| {
        let kept = words.iter().enumerate().filter(|(index, _)| *index != left_out);
        (kept.clone().map(|(_, word)| word.to_lowercase()).collect(), kept.count())
    };
    if words.len() > WORDS { Vec::new() } else { (0..=words.len()).map(without).collect() }
}
