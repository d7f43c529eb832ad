//! Finds problems that only a cluster shows, in Secrets that exist and have every referenced key.

mod database_password;
mod failures;
mod hosts;
mod pulls;
mod value_changes;

use serde_json::Value;

pub(crate) use self::database_password::{CHANGE_PASSWORD_FIRST, DatabasePasswords};
pub(crate) use self::failures::Failures;
use self::hosts::ServedHosts;
use self::pulls::FailedPulls;
pub(super) use self::pulls::Registry;
pub(crate) use self::value_changes::{CHECK_FOR_RANDOM_VALUES, changed_keys};
use super::{Content, Estate, Finding, ObjectRef, Row, SecretName};
use crate::rules::facts::Lookup;

/// What the rules of this module need to know about the cluster's objects.
#[derive(Debug, Default)]
pub(super) struct Live {
    pub(super) failures: Failures,
    pub(super) database_passwords: DatabasePasswords,
    hosts: ServedHosts,
    pulls: FailedPulls,
    value_changes: Vec<Finding>,
}

impl Estate {
    /// Records what an object from the cluster reports in its status, and how it depends on the values of its Secrets.
    pub(crate) fn add_live(&mut self, object: &Value, reference: &ObjectRef) {
        self.live.failures.add(object, reference);
        self.live.database_passwords.add(object, reference);
        // Manifests that are scanned with the cluster may change the hosts, the images and the Secrets.
        if self.settings.is_cluster {
            self.live.hosts.add(object, reference);
            self.live.pulls.add(object, reference);
        }
    }

    pub(super) fn live_findings(&self, rows: &[Row<'_>]) -> Vec<Finding> {
        let mut findings = self.failing_makers(rows);
        findings.extend(self.uncovered_hosts());
        findings.extend(self.pulls_without_login());
        findings.extend(self.live.value_changes.iter().cloned());
        findings
    }

    fn stored_content(&self, secret: &SecretName) -> Option<&Content> {
        match self.stored.get(secret)? {
            Lookup::Found(content) => Some(content),
            _ => None,
        }
    }
}
