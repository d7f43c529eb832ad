//! Finds the Secret that a wrong name was meant to be, without comparing every name with every other.

use std::collections::HashMap;

use super::SecretName;
use crate::rules::suggestion::nearest;

/// How many names are compared that differ in the same word. Beyond that, a similarity says nothing.
const COMPARED: usize = 32;

/// Names with more words are not compared.
const WORDS: usize = 12;

/// Secrets that nothing uses.
#[derive(Default)]
pub(super) struct Unused<'a> {
    /// By namespace and each of their variants.
    by_variant: HashMap<(&'a str, String), Vec<&'a SecretName>>,
    by_name: HashMap<&'a str, &'a SecretName>,
}

impl<'a> Unused<'a> {
    pub(super) fn insert(&mut self, secret: &'a SecretName) {
        self.by_name.entry(&secret.name).or_insert(secret);
        for (variant, _) in variants(&secret.name) {
            self.by_variant.entry((&secret.namespace, variant)).or_default().push(secret);
        }
    }

    /// Those of the same namespace whose name has a typing error, or shares two words and differs in one; then the one of
    /// the same name in another namespace.
    pub(super) fn similar(&self, secret: &'a SecretName) -> Vec<&'a SecretName> {
        let mut found = Vec::new();
        for (variant, shared) in variants(&secret.name) {
            let others = self.by_variant.get(&(secret.namespace.as_str(), variant));
            for other in others.into_iter().flatten().take(COMPARED) {
                let is_mistyped = secret.name.len() > 4
                    && nearest(&secret.name, std::iter::once(other.name.as_str())).is_some();
                if is_mistyped || shared >= 2 {
                    found.push((!is_mistyped, *other));
                }
            }
        }
        found.sort_unstable();
        let elsewhere = self.by_name.get(secret.name.as_str()).copied();
        found.into_iter().map(|(_, other)| other).chain(elsewhere).collect()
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
