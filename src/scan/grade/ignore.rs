//! Applies the list `scan.ignore` of `.covenant.yaml`.

use crate::scan::{Declaration, Declarations, Finding, ScanReason, SecretName, without_hash};

/// A finding that a repository accepts for some Secrets.
pub(crate) struct Ignore {
    /// The finding to ignore.
    pub(crate) reason: ScanReason,
    /// The Secrets for which it is ignored.
    pub(crate) secrets: Declaration,
}

/// The whole list.
pub(crate) struct Ignores {
    reasons: Vec<ScanReason>,
    secrets: Declarations,
}

impl Ignores {
    pub(crate) fn new<'a>(entries: impl Iterator<Item = &'a Ignore> + Clone) -> Self {
        let reasons = entries.clone().map(|entry| entry.reason).collect();
        Self { reasons, secrets: entries.map(|entry| entry.secrets.clone()).collect() }
    }

    /// The positions of the entries that accept `finding`.
    pub(crate) fn accepting(&self, finding: &Finding) -> Vec<usize> {
        let Some(secret) = &finding.secret else { return Vec::new() };
        // People know a generated Secret by the name that they gave its generator.
        let unhashed = without_hash(&secret.name).map(|name| SecretName::new(&secret.namespace, name));
        let covering = unhashed.iter().chain([secret]).flat_map(|name| self.secrets.covering(name));
        covering
            .map(|(position, _)| position)
            .filter(|it| self.reasons.get(*it) == Some(&finding.reason))
            .collect()
    }
}
