//! Finds the names and keys of Secrets that both revisions have. A new one that is one edit away from them may be a typo.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use crate::scan::SecretName;
use crate::scan::references::Confidence;
use crate::scan::roots::{Root, Roots};
use crate::scan::similar::is_typo;

/// The Secrets that a revision makes or uses, each with the keys that it takes from them. Never print these names: the scan
/// may have mistaken a password for one.
#[derive(Debug, Default)]
pub(crate) struct Vocabulary(HashMap<SecretName, HashSet<String>>);

impl Vocabulary {
    pub(crate) fn new(roots: &Roots) -> Self {
        let mut secrets = HashMap::<_, HashSet<_>>::new();
        for root in roots.iter() {
            for maker in root.facts().makers.iter() {
                secrets.entry(root.unhashed(&maker.target())).or_default();
            }
            for used in root.facts().users.uses() {
                secrets.entry(root.unhashed(&used.secret)).or_default().extend(used.key.clone());
            }
        }
        Self(secrets)
    }
}

/// Texts that both revisions have, each with the current roots that have it.
type Established<'a> = BTreeMap<&'a str, Vec<&'a Root>>;

/// Compares the new names and keys of a change with the established ones.
pub(crate) struct Spellings<'a> {
    base: &'a Vocabulary,
    /// The names of Secrets, by namespace.
    names: HashMap<&'a str, Established<'a>>,
    /// The keys that are taken from each Secret.
    keys: HashMap<&'a SecretName, Established<'a>>,
}

impl<'a> Spellings<'a> {
    pub(crate) fn new(base: &'a Vocabulary, roots: &'a Roots) -> Self {
        let mut names = HashMap::<_, Established<'_>>::new();
        let mut keys = HashMap::<_, Established<'_>>::new();
        for root in roots.iter() {
            let made = root.facts().makers.iter().map(|maker| (maker.target(), None));
            let uses =
                root.facts().users.uses().filter(|used| used.origin.confidence <= Confidence::MaybeUnused);
            let mentioned: BTreeSet<_> =
                made.chain(uses.map(|used| (used.secret.clone(), used.key.as_deref()))).collect();

            for (secret, key) in mentioned {
                let Some((secret, taken)) = base.0.get_key_value(&root.unhashed(&secret)) else { continue };
                names
                    .entry(secret.namespace.as_str())
                    .or_default()
                    .entry(&secret.name)
                    .or_default()
                    .push(root);
                if let Some(key) = key.filter(|key| taken.contains(*key)) {
                    keys.entry(secret).or_default().entry(key).or_default().push(root);
                }
            }
        }

        Self { base, names, keys }
    }

    /// If the name of `secret` is new, the established name that it may be a typo of.
    pub(crate) fn meant_name(&self, root: &Root, secret: &SecretName) -> Option<&'a str> {
        if self.base.0.contains_key(secret) || secret.is_unknown() {
            return None;
        }
        meant(root, &secret.name, self.names.get(secret.namespace.as_str())?)
    }

    /// Whether the base revision had `secret`, but nothing took `key` from it.
    pub(crate) fn is_new_key(&self, secret: &SecretName, key: &str) -> bool {
        self.base.0.get(secret).is_some_and(|taken| !taken.contains(key)) && !secret.is_unknown()
    }

    /// If nothing took `key` from `secret` before, the established key that it may be a typo of.
    pub(crate) fn meant_key(&self, root: &Root, secret: &SecretName, key: &str) -> Option<&'a str> {
        if !self.is_new_key(secret, key) {
            return None;
        }
        meant(root, key, self.keys.get(secret)?)
    }
}

/// The established text that `written` may be a typo of. It must occur in the environment of `root`.
fn meant<'a>(root: &Root, written: &str, established: &Established<'a>) -> Option<&'a str> {
    let is_in_reach = |holder: &&Root| root.sees(holder);
    let mut similar = established.iter().filter(|(text, _)| is_typo(written, text));
    similar.find(|(_, holders)| holders.iter().any(is_in_reach)).map(|(text, _)| *text)
}
