//! `ValueChanges`: applying a Secret's manifest would change values in the cluster.

use super::Scope;
use crate::rules::scan::collect::cluster::{CHECK_FOR_RANDOM_VALUES, ValueChange};
use crate::rules::scan::{Finding, ScanReason, SecretName};
use crate::rules::text::listed;

/// The maximum number of keys listed in one message.
const MAX_LISTED: usize = 6;

const DATABASE_KEEPS_PASSWORD: &str = "a database container reads its initial password from this Secret, and keeps the \
    old one in its volume, so its clients could not log in after a restart. Keep the old value, or set the new \
    password in the database too";

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    let cluster = &scope.facts.cluster;
    let note = |ValueChange { manifest, keys }: &ValueChange| {
        let secret = SecretName::new(&manifest.namespace, &manifest.name);
        let is_password = keys.iter().any(|key| cluster.database_passwords.has_key(&secret, key));
        let remedy = if is_password { DATABASE_KEEPS_PASSWORD } else { CHECK_FOR_RANDOM_VALUES };
        let mut keys = keys.iter().map(String::as_str);
        let summary = format!("the value of {} would change in {secret}", listed(keys.clone(), MAX_LISTED));
        Finding::note(ScanReason::ValueChanges, manifest, summary, remedy).about(&secret, keys.next())
    };
    cluster.value_changes.iter().map(note).collect()
}
