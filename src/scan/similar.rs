//! Suggests which existing Secret was intended when a reference names a missing one. Candidates are indexed by features of
//! their names and keys, to avoid comparing every pair of names.

use std::collections::{BTreeSet, HashMap, HashSet};

use strsim::{levenshtein, osa_distance};

use super::SecretName;
use super::unknown::is_unknown;
use crate::rules::suggestion::nearest;

/// The maximum number of candidates kept per index entry. A feature that more Secrets share is too common to be a hint.
const COMPARED: usize = 32;

/// Names with more words than this are not compared word by word.
const WORDS: usize = 12;

/// Key names that are too common to identify a particular Secret.
#[rustfmt::skip]
const COMMON_KEYS: [&str; 12] = [
    "tls.crt", "tls.key", "ca.crt", "token", "password", "username", "user", "key", "api-key", "api-token", "credentials",
    "values.yaml",
];

/// Words that name an environment. Names that differ only in such a word are different on purpose.
#[rustfmt::skip]
const ENVIRONMENTS: [&str; 18] = [
    "dev", "test", "tst", "int", "sit", "uat", "aat", "acc", "stage", "stag", "stg", "pre", "prep", "prod", "prd", "pro",
    "sbx", "sbox",
];

/// A Secret that exists or will be created, and so can be suggested in place of a missing one.
#[derive(Default)]
pub(super) struct Candidate<'a> {
    /// The keys that other objects read from this Secret. `None` if no object references the Secret.
    pub(super) taken: Option<BTreeSet<&'a str>>,
    /// The keys that the Secret is known to have. The set may be incomplete.
    pub(super) keys: BTreeSet<String>,
    /// Whether an operator creates this Secret as a side effect. If so, it is suggested only for a one-letter typo. Other
    /// similar names are usually deliberate: people name their own Secrets after the operator's.
    pub(super) is_byproduct: bool,
    /// Whether the Secret's namespace is set explicitly rather than defaulted.
    pub(super) has_namespace: bool,
}

/// An index key: a property that a missing Secret may share with a candidate in the same namespace.
#[derive(Hash, PartialEq, Eq)]
enum Feature<'a> {
    /// The Secret's name without separators, and with at most one word removed. See [`variants`].
    Variant(String),
    /// A prefix or suffix of the Secret's name, cut at a hyphen.
    Part(&'a str),
    /// The Secret's name without kustomize's hash suffix.
    Unhashed(&'a str),
    Key(String),
}

/// An index of the Secrets that can be suggested in place of missing ones.
#[derive(Default)]
pub(super) struct Candidates<'a> {
    /// The namespaces in which a Secret is missing.
    namespaces: HashSet<&'a str>,
    names: HashSet<&'a str>,
    all: HashMap<&'a SecretName, Candidate<'a>>,
    by_feature: HashMap<(&'a str, Feature<'a>), Vec<&'a SecretName>>,
    /// The unused candidates that have an explicit namespace, by name. Used to detect a reference to the wrong namespace.
    by_name: HashMap<&'a str, Vec<&'a SecretName>>,
}

impl<'a> Candidates<'a> {
    /// Creates an empty index for finding replacements for the `missing` Secrets.
    pub(super) fn for_secrets(missing: impl Iterator<Item = &'a SecretName>) -> Self {
        let (namespaces, names) = missing.map(|it| (it.namespace.as_str(), it.name.as_str())).unzip();
        Self { namespaces, names, ..Self::default() }
    }

    /// Whether `secret` is worth indexing, because it shares its namespace or name with a missing Secret.
    pub(super) fn concerns(&self, secret: &SecretName) -> bool {
        self.namespaces.contains(secret.namespace.as_str()) || self.names.contains(secret.name.as_str())
    }

    pub(super) fn insert(&mut self, secret: &'a SecretName, candidate: Candidate<'a>) {
        let is_unused = candidate.taken.is_none();
        if candidate.is_byproduct && !is_unused {
            return;
        }

        let name = as_written(&secret.name);
        let mut features: Vec<_> = variants(name).into_iter().map(|(it, _)| Feature::Variant(it)).collect();
        features.extend(without_hash(&secret.name).map(Feature::Unhashed));
        if is_unused && !candidate.is_byproduct {
            features.extend(parts(name).filter(|part| self.names.contains(part)).map(Feature::Part));
            features.extend(candidate.keys.iter().cloned().map(Feature::Key));
            if candidate.has_namespace {
                let same = self.by_name.entry(&secret.name).or_default();
                if same.len() < COMPARED {
                    same.push(secret);
                }
            }
        }

        for feature in features {
            let same = self.by_feature.entry((&secret.namespace, feature)).or_default();
            if same.len() < COMPARED {
                same.push(secret);
            }
        }
        self.all.insert(secret, candidate);
    }

    /// Returns the Secrets to suggest for the missing `secret`, best match first. `keys` are the keys that objects expect
    /// `secret` to have.
    pub(super) fn similar(
        &self,
        secret: &SecretName,
        keys: &BTreeSet<&str>,
        has_namespace: bool,
    ) -> Vec<SecretName> {
        let name = secret.name.as_str();
        let mut found: Vec<_> = self.with(secret, Feature::Unhashed(name)).collect();
        found.extend(self.alike(secret, keys));
        if has_namespace && let Some(same_name) = self.by_name.get(name) {
            found.extend(same_name.iter().copied().cloned());
        }
        found.extend(self.with(secret, Feature::Part(name)));

        let is_unused =
            |other: &SecretName| self.all.get(other).is_some_and(|it| it.taken.is_none() && !it.is_byproduct);
        for part in parts(name) {
            let generated = self.with(secret, Feature::Unhashed(part));
            found.extend(generated.chain([SecretName::new(&secret.namespace, part)]).filter(is_unused));
        }
        if let Some(key) = keys.iter().find(|key| !COMMON_KEYS.contains(&key.to_lowercase().as_str())) {
            found.extend(self.with(secret, Feature::Key((*key).to_owned())));
        }
        found
    }

    /// Returns the Secrets whose name is similar to that of the missing `secret`.
    ///
    /// An unused Secret can match if the names differ by a typo, or share two words. A Secret that is in use must meet a
    /// stricter test: the names share three words, and the keys read from it are exactly `keys`.
    fn alike(&self, secret: &SecretName, keys: &BTreeSet<&str>) -> impl Iterator<Item = SecretName> + use<> {
        let mut found = Vec::new();
        for (variant, shared) in variants(&secret.name) {
            for other in self.with(secret, Feature::Variant(variant)) {
                let Some(candidate) = self.all.get(&other) else { continue };
                let name = as_written(&other.name);
                if candidate.is_byproduct && osa_distance(&secret.name, name) > 1 {
                    continue;
                }

                let is_mistyped = is_mistyped(&secret.name, name);
                let is_alike = match &candidate.taken {
                    Some(taken) => shared >= 3 && !keys.is_empty() && taken == keys,
                    None => is_mistyped || (shared >= 2 && share_words(&secret.name, name)),
                };
                if is_alike {
                    found.push((candidate.taken.is_some(), !is_mistyped, other));
                }
            }
        }

        found.sort_unstable();
        found.into_iter().map(|(.., other)| other)
    }

    /// Returns the candidates in the namespace of `secret` that are indexed under `feature`.
    fn with(&self, secret: &SecretName, feature: Feature<'_>) -> std::vec::IntoIter<SecretName> {
        let others = self.by_feature.get(&(secret.namespace.as_str(), feature));
        others.into_iter().flatten().map(|other| (*other).clone()).collect::<Vec<_>>().into_iter()
    }

    pub(super) fn is_used(&self, secret: &SecretName) -> bool {
        self.all.get(secret).is_some_and(|candidate| candidate.taken.is_some())
    }
}

/// Whether two names have enough in common to be confused: one has all words of the other, or they share two words that are
/// adjacent, or are the first and the last. `shop-db` and `shop-mail` do not, nor do `sso-client-web` and `shop-sso-web`.
/// "secret" does not count as a word.
fn share_words(name: &str, other: &str) -> bool {
    let [words, others] = [name, other].map(|name| {
        name.split(['-', '.', '_']).filter(|word| !matches!(*word, "secret" | "secrets")).collect::<Vec<_>>()
    });
    let is_within = |part: &[&str], whole: &[&str]| part.iter().all(|word| whole.contains(word));
    let share_pair = words.windows(2).any(|pair| others.windows(2).any(|other| other == pair));
    let share_ends = words.first() == others.first() && words.last() == others.last();
    is_within(&words, &others) || is_within(&others, &words) || share_pair || share_ends
}

/// Splits a name at each hyphen, and returns the prefixes and suffixes: `a-b-c` gives `a`, `b-c`, `a-b` and `c`.
fn parts(name: &str) -> impl Iterator<Item = &str> {
    let cuts = name.match_indices('-').take(WORDS);
    cuts.flat_map(|(at, _)| [name.get(..at), name.get(at + 1..)]).flatten()
}

/// Strips the content hash that kustomize appends to generated names. Returns `None` if the name has no such suffix.
pub(crate) fn without_hash(name: &str) -> Option<&str> {
    let (stem, hash) = name.rsplit_once('-')?;
    (hash.len() == 10 && hash.chars().all(|letter| "2456789bcdfghkmt".contains(letter))).then_some(stem)
}

/// The name by which manifests refer to a Secret: that of a generated Secret is written without the hash.
fn as_written(name: &str) -> &str {
    without_hash(name).unwrap_or(name)
}

/// Whether `name` looks like a typo of `meant`. Any two short names are only a few edits apart, so for names of up to four
/// bytes, only a swap of two letters counts as a typo.
fn is_mistyped(name: &str, meant: &str) -> bool {
    if name.len() > 4 {
        nearest(name, std::iter::once(meant)).is_some()
    } else {
        osa_distance(name, meant) == 1 && levenshtein(name, meant) == 2
    }
}

/// Returns the name in lower case without separators, once in full and once with each word removed. Each variant is paired
/// with its number of words: `a-b` gives `("b", 1)`, `("a", 1)` and `("ab", 2)`.
fn variants(name: &str) -> Vec<(String, usize)> {
    let words: Vec<&str> = name.split(['-', '.', '_']).collect();
    let without = |left_out: usize| {
        let kept = words.iter().enumerate().filter(|(index, _)| *index != left_out);
        (kept.clone().map(|(_, word)| word.to_lowercase()).collect(), kept.count())
    };
    if words.len() > WORDS { Vec::new() } else { (0..=words.len()).map(without).collect() }
}

/// Whether two texts are one edit apart, and not in a way that people use to tell two things apart.
pub(super) fn is_typo(written: &str, meant: &str) -> bool {
    let letters = |text: &str| text.replace(|letter: char| letter.is_ascii_digit(), "");
    if written.len().abs_diff(meant.len()) > 1 || is_unknown(written) || is_unknown(meant) {
        return false;
    }
    if osa_distance(written, meant) != 1 || letters(written) == letters(meant) {
        return false;
    }
    // Words of one or two letters are labels, as in `db-a` and `db-b`, or `db-ro` and `db-rw`.
    let is_label = |word: &str| word.len() <= 2 || ENVIRONMENTS.contains(&word.to_lowercase().as_str());
    let [words, others] = [written, meant].map(|text| text.split(['-', '.', '_']));
    let mut differing = words.zip(others).filter(|(word, other)| word != other);
    !differing.next().is_some_and(|(word, other)| is_label(word) && is_label(other))
}

#[cfg(test)]
mod tests {
    use super::is_typo;

    #[test]
    fn numbers_labels_and_environments_are_no_typos() {
        for written in ["shop-databse", "shop-databsae", "shop-databases", "shop_database", "shopdatabase"] {
            assert!(is_typo(written, "shop-database"), "{written}");
        }
        for (written, other) in [
            ("shop-databs", "shop-database"),
            ("shop-db2", "shop-db"),
            ("shard-12", "shard-13"),
            ("db-ro", "db-rw"),
            ("db-prd", "db-prod"),
            ("DB_UAT_URL", "DB_AAT_URL"),
            ("mail-$a", "mail-$ab"),
        ] {
            assert!(!is_typo(written, other), "{written}");
        }
    }
}
