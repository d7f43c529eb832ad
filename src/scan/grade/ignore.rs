//! Applies the list `scan.ignore` of `.covenant.yaml`.

use crate::scan::{Declaration, Finding, ScanReason, SecretName, without_hash};

/// A finding that a repository accepts for some Secrets.
pub(crate) struct Ignore {
    /// The finding to ignore.
    pub(crate) reason: ScanReason,
    /// The Secrets for which it is ignored.
    pub(crate) secrets: Declaration,
}

impl Ignore {
    /// Whether this entry accepts `finding`.
    pub(crate) fn matches(&self, finding: &Finding) -> bool {
        if finding.reason != self.reason {
            return false;
        }
        let Some(secret) = &finding.secret else { return false };
        // People know a generated Secret by the name that they gave its generator.
        let unhashed = without_hash(&secret.name).map(|name| SecretName::new(&secret.namespace, name));
        unhashed.iter().chain([secret]).any(|name| self.secrets.covers(name))
    }
}
