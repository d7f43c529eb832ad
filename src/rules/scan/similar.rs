//! Finds the Secret that a wrong name was meant to be, without comparing every name with every other.

use std::collections::{BTreeSet, HashMap, HashSet};

use strsim::{levenshtein, osa_distance};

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
    /// Those for which it is normal that nothing uses them.
    byproducts: HashSet<&'a SecretName>,
}

impl<'a> Candidates<'a> {
    pub(super) fn insert(&mut self, secret: &'a SecretName, taken: Option<BTreeSet<&'a str>>) {
        if let Some(keys) = taken {
            self.used.insert(secret, keys);
        } else {
            self.by_name.entry(&secret.name).or_insert(secret);
        }
        self.index(secret);
    }

    /// Adds an unused Secret that an operator makes unasked. Only a single typing error points to it, because people name
    /// their own Secrets for that operator after the same pattern.
    pub(super) fn insert_byproduct(&mut self, secret: &'a SecretName) {
        self.byproducts.insert(secret);
        self.index(secret);
    }

    fn index(&mut self, secret: &'a SecretName) {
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
                if self.byproducts.contains(other) && osa_distance(&secret.name, &other.name) > 1 {
                    continue;
                }
                let is_mistyped = is_mistyped(&secret.name, &other.name);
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
