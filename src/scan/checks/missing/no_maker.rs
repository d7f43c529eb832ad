//! Gives advice for a missing Secret that has no better explanation.

use super::{Case, Explanation};
use crate::scan::Presence;
use crate::scan::collect::Facts;
use crate::scan::makers::{Maker, Role};

#[expect(clippy::unnecessary_wraps, reason = "all explanations have this signature")]
pub(super) fn advice(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    if let Some(maker) = row.makers.first().or(row.ineffective.first()) {
        return Some(Explanation::advice(why_not_made(scope.facts, maker)).related_to(&maker.object));
    }
    Some(Explanation::advice(match row.presumed {
        Some(presumed) => format!("if {presumed} makes the Secret, declare the Secret with --made-elsewhere"),
        None if row.presence == Presence::Absent => "create the Secret, or correct the name".to_owned(),
        None => "add a manifest that makes the Secret, correct the name, or declare the Secret with --made-elsewhere".to_owned(),
    }))
}

/// Says why the Secret of `maker` does not exist.
pub(super) fn why_not_made(facts: &Facts, maker: &Maker) -> String {
    let object = &maker.object;
    if facts.cluster.failures.is_unhandled(object) {
        return format!(
            "{object} should make it, but has no status in the cluster: is cert-manager running?"
        );
    }
    if let Some(cause) = facts.cluster.failures.cause(object) {
        if facts.settings.is_cluster {
            return format!("{object} should make it, but reports a failure: {cause}");
        }
        if facts.cluster.failed_makers.contains(&object.id) {
            return format!(
                "{object} has failed in the cluster, and the scanned manifests do not change it: {cause}"
            );
        }
    }

    match maker.role {
        Role::Merges => {
            format!("{object} only writes into a Secret that exists; configure it to create the Secret")
        }
        Role::WhileMounted => {
            format!(
                "{object} makes it only while a Pod mounts that SecretProviderClass; mount the class as a volume"
            )
        }
        Role::Creates | Role::Owns => {
            format!("{object} should make it; check that object's status to see why it has not")
        }
    }
}
