//! Applies the list `scan.ignore` of `.covenant.yaml` to the findings.

use crate::cli::config::{Ignore, Listed};
use crate::cli::gaps::unused_setting;
use crate::cli::report::Entry;
use crate::rules::scan::{Finding, SecretName, without_hash};

/// The entries of `scan.ignore`, and which of them have matched a finding.
pub struct IgnoreList<'a> {
    entries: Vec<(&'a Listed<Ignore>, bool)>,
}

impl<'a> IgnoreList<'a> {
    pub fn new(entries: &'a [Listed<Ignore>]) -> Self {
        Self { entries: entries.iter().map(|entry| (entry, false)).collect() }
    }

    /// Removes the ignored findings from `findings`, and returns them.
    pub fn extract(&mut self, findings: &mut Vec<Finding>) -> Vec<Finding> {
        findings.extract_if(.., |finding| self.matches(finding)).collect()
    }

    /// Returns a note for each entry that has matched no finding.
    pub fn unused(&self) -> impl Iterator<Item = Entry> {
        let unused = self.entries.iter().filter(|(_, is_used)| !is_used);
        unused.map(|(entry, _)| unused_setting("ignore", &entry.text, Some(&entry.place)))
    }

    fn matches(&mut self, finding: &Finding) -> bool {
        let Some(secret) = &finding.secret else { return false };
        // People know a generated Secret by the name that they gave its generator.
        let unhashed = without_hash(&secret.name).map(|name| SecretName::new(&secret.namespace, name));
        let mut is_ignored = false;
        for (entry, is_used) in &mut self.entries {
            if entry.value.reason == finding.reason
                && unhashed.iter().chain([secret]).any(|name| entry.value.secrets.covers(name))
            {
                *is_used = true;
                is_ignored = true;
            }
        }
        is_ignored
    }
}
