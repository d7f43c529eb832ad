//! Finds the Secret that a wrong name was meant to be, without comparing every name with every other.

use std::collections::{BTreeSet, HashMap};

use super::SecretName;
use crate::rules::suggestion::nearest;

/// How many names are compared that differ in the same word. Beyond that, a similarity says nothing.
const COMPARED: usize = 32;

/// Names with more words are not compared.
const WORDS: usize = 12;

/// The Secrets that exist or are made.
#[derive(Default)]
pub(super) struct Candidates<'a> {
    /// By namespace and each of their variants.
    by_variant: HashMap<(&'a str, String), Vec<&'a SecretName>>,
    /// Those that nothing uses, by name.
    by_name: HashMap<&'a str, &'a SecretName>,
    /// Those that are used, with the keys that are taken.
    used: HashMap<&'a SecretName, BTreeSet<&'a str>>,
}

impl<'a> Candidates<'a> {
    pub(super) fn insert(&mut self, secret: &'a SecretName, taken: Option<BTreeSet<&'a str>>) {
        if let Some(keys) = taken {
            self.used.insert(secret, keys);
        } else {
            self.by_name.entry(&secret.name).or_insert(secret);
        }
        for (variant, _) in variants(&secret.name) {
            self.by_variant.entry((&secret.namespace, variant)).or_default().push(secret);
        }
    }

    /// Those of the same namespace whose name has a typing error, or shares two words and differs in one; then the one of
    /// the same name in another namespace. One that is used needs more evidence: three shared words, and users that take
    /// the same `keys`.
    pub(super) fn similar(&self, secret: &'a SecretName, keys: &BTreeSet<&str>) -> Vec<&'a SecretName> {
        let mut found = Vec::new();
        for (variant, shared) in variants(&secret.name) {
            let others = self.by_variant.get(&(secret.namespace.as_str(), variant));
            for other in others.into_iter().flatten().take(COMPARED) {
                let is_mistyped = secret.name.len() > 4
                    && nearest(&secret.name, std::iter::once(other.name.as_str())).is_some();
                let taken = self.used.get(other);
                let has_same_keys = |taken: &BTreeSet<&str>| !keys.is_empty() && taken == keys;
                if taken.map_or(is_mistyped || shared >= 2, |taken| shared >= 3 && has_same_keys(taken)) {
                    found.push(((taken.is_some(), !is_mistyped), *other));
                }
            }
        }
        found.sort_unstable();
        let elsewhere = self.by_name.get(secret.name.as_str()).copied();
        found.into_iter().map(|(_, other)| other).chain(elsewhere).collect()
    }

    pub(super) fn is_used(&self, secret: &SecretName) -> bool {
        self.used.contains_key(secret)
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
