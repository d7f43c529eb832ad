//! `MakerFailing`: a Secret exists, but its maker can no longer write it.

use super::Scope;
use crate::rules::scan::makers::Reach;
use crate::rules::scan::{Finding, Presence, ScanReason};

pub(super) fn check(&Scope { facts, rows, .. }: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for row in rows.iter().filter(|row| row.presence == Presence::Stored) {
        // An object that writes to many namespaces may fail in another one.
        let makers = row.makers.iter().filter(|maker| maker.reach == Reach::Namespace);
        for maker in makers.map(|maker| &maker.object).filter(|it| !facts.cluster.failures.is_in_progress(it))
        {
            // A manifest that changes the maker may be the repair.
            let is_unchanged = facts.settings.is_cluster || facts.cluster.failed_makers.contains(&maker.id);
            if !is_unchanged {
                continue;
            }
            let Some(cause) = facts.cluster.failures.cause(maker) else { continue };
            let summary = format!("{maker} reports a failure, so {} is no longer refreshed", row.secret);
            let finding = Finding::warning(ScanReason::MakerFailing, maker, summary, &cause);
            findings.push(finding.about(row.secret, None));
        }
    }
    findings
}
