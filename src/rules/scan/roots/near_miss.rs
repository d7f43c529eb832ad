//! Warns about likely typos in a change where no maker can tell: a new name or key that is one edit away from one that the
//! namespace had in the base revision and still has.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use strsim::osa_distance;

use super::{Root, Roots, unmade};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::references::Grade;
use crate::rules::scan::unknown::is_unknown;
use crate::rules::scan::{Finding, Row, ScanReason, SecretName, Use};

/// Words that name an environment. Names that differ only in such a word are different on purpose.
#[rustfmt::skip]
const ENVIRONMENTS: [&str; 18] = [
    "dev", "test", "tst", "int", "sit", "uat", "aat", "acc", "stage", "stag", "stg", "pre", "prep", "prod", "prd", "pro",
    "sbx", "sbox",
];

/// The Secrets that a revision makes or uses, each with the keys that it takes from them. Never print these names: the scan
/// may have mistaken a password for one.
#[derive(Debug, Default)]
pub(super) struct Vocabulary(HashMap<SecretName, HashSet<String>>);

impl Vocabulary {
    pub fn new(roots: &Roots) -> Self {
        let mut secrets = HashMap::<_, HashSet<_>>::new();
        for root in roots.iter() {
            for maker in root.estate.makers.iter() {
                secrets.entry(root.unhashed(&maker.target())).or_default();
            }
            for used in root.estate.uses() {
                secrets.entry(root.unhashed(&used.secret)).or_default().extend(used.key.clone());
            }
        }
        Self(secrets)
    }
}

/// Texts that both revisions have, each with the current roots that have it.
type Established<'a> = BTreeMap<&'a str, Vec<&'a Root>>;

/// Compares the new names and keys of a change with the established ones.
pub(super) struct NearMisses<'a> {
    base: &'a Vocabulary,
    roots: &'a Roots,
    /// The names of Secrets, by namespace.
    names: HashMap<&'a str, Established<'a>>,
    /// The keys that are taken from each Secret.
    keys: HashMap<&'a SecretName, Established<'a>>,
}

impl<'a> NearMisses<'a> {
    pub fn new(base: &'a Vocabulary, roots: &'a Roots) -> Self {
        let mut names = HashMap::<_, Established<'_>>::new();
        let mut keys = HashMap::<_, Established<'_>>::new();
        for root in roots.iter() {
            let made = root.estate.makers.iter().map(|maker| (maker.target(), None));
            let uses = root.estate.uses().filter(|used| used.origin.grade <= Grade::MaybeIdle);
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
        Self { base, roots, names, keys }
    }

    /// Checks the name of a Secret that nothing creates.
    pub fn of_name(&self, root: &Root, row: &Row<'_>) -> Option<Finding> {
        let meant = quote_bounded(self.meant_name(root, row.secret)?);
        let remedy = format!("the name is new, and the namespace already has {meant}: is that meant?");
        unmade(row, ScanReason::SimilarSecret, "nothing makes", &remedy)
    }

    /// Checks the fields that count as references only if they name a known Secret. Such a field may hold a password, so
    /// the message quotes neither its text nor the name that is one edit away from it.
    pub fn of_weak_references(&self, root: &Root) -> Vec<Finding> {
        let estate = &root.estate;
        let is_near_miss = |used: &&Use| {
            used.origin.grade >= Grade::Weak
                && !used.optional
                && self.meant_name(root, &used.secret).is_some()
                && estate.makers_of(&used.secret).0.is_empty()
                && estate.declarations(&used.secret, &[]).next().is_none()
                && !estate.config_maps.contains(&used.secret)
                && !estate.is_presumed(&used.secret)
                && !self.roots.may_hide_names(root)
        };
        let mut findings = Vec::new();
        for user in estate.users.values() {
            let secrets: BTreeSet<_> =
                user.uses.iter().filter(is_near_miss).map(|used| &used.secret).collect();
            for secret in secrets {
                let summary = format!(
                    "a new text in {} names no Secret, but is one edit away from the name of a Secret in the namespace",
                    user.object
                );
                let remedy = "if the field names a Secret, check its spelling";
                let finding = Finding::error(ScanReason::SimilarSecret, &user.object, summary, remedy);
                findings.push(finding.with_severity(Severity::Warning).about(secret, None));
            }
        }
        findings
    }

    /// Checks the keys that are taken from a Secret whose keys are not known.
    pub fn of_keys(&self, root: &Root, row: &Row<'_>) -> Vec<Finding> {
        let secret = root.unhashed(row.secret);
        let (Some(before), Some(established)) = (self.base.0.get(&secret), self.keys.get(&secret)) else {
            return Vec::new();
        };
        let mut findings = Vec::new();
        for (user, uses) in row.users.iter().filter(|_| row.keys.is_none() && !secret.is_unknown()) {
            let taken = uses.iter().filter(|used| !used.optional).filter_map(|used| used.key.as_deref());
            let new: BTreeSet<_> = taken.filter(|key| !before.contains(*key) && !row.lists(key)).collect();
            for (key, meant) in new.into_iter().filter_map(|key| Some((key, meant(root, key, established)?)))
            {
                let summary = format!(
                    "{} takes the new key {} of {}, whose keys are not known",
                    user.object,
                    quote_bounded(key),
                    row.secret
                );
                let remedy =
                    format!("the key {} is already taken from it: is that meant?", quote_bounded(meant));
                let finding = Finding::error(ScanReason::KeyNotMade, &user.object, summary, &remedy);
                findings.push(finding.with_severity(Severity::Warning).about(row.secret, Some(key)));
            }
        }
        findings
    }

    fn meant_name(&self, root: &Root, secret: &SecretName) -> Option<&'a str> {
        if self.base.0.contains_key(secret) || secret.is_unknown() {
            return None;
        }
        meant(root, &secret.name, self.names.get(secret.namespace.as_str())?)
    }
}

/// The established text that `written` may be a typo of. It must occur in the environment of `root`.
fn meant<'a>(root: &Root, written: &str, established: &Established<'a>) -> Option<&'a str> {
    let is_in_reach = |holder: &&Root| std::ptr::eq(root, *holder) || root.borrows_from(holder);
    let mut similar = established.iter().filter(|(text, _)| is_typo(written, text));
    similar.find(|(_, holders)| holders.iter().any(is_in_reach)).map(|(text, _)| *text)
}

/// Whether two texts are one edit apart, and not in a way that people use to tell two things apart.
fn is_typo(written: &str, meant: &str) -> bool {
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
