//! `MakerFailing`: a Secret exists, but its maker can no longer write it, or is a Tenant that is not Ready.

use super::Scope;
use crate::format::shell::quote;
use crate::scan::collect::row::row_of;
use crate::scan::makers::Reach;
use crate::scan::{Finding, Presence, ScanReason};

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

/// Reports the Tenants that are not Ready, if their Secret is in use. The login may still work, as it does while an extension
/// is missing, so the message leaves the consequences to `covenant status`.
pub(super) fn unready_tenants(&Scope { facts, rows, .. }: &Scope<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (name, reason) in &facts.tenants.unready {
        let Some(stored) = facts.tenants.stored.get(name) else { continue };
        let Some(row) = row_of(rows, &stored.target()) else { continue };
        // The role `view` may read the Tenant, but not its Secret.
        if !matches!(row.presence, Presence::Stored | Presence::Unread) {
            continue;
        }

        // A manifest that changes the Tenant may be the repair.
        let tenant = facts.makers.of_object(&stored.object).first().map_or(&stored.object, |it| &it.object);
        let is_manifest = tenant.id != stored.object.id;
        if is_manifest && !facts.cluster.failed_makers.contains(&tenant.id) {
            continue;
        }

        let reason = reason.map_or_default(|reason| format!(" ({})", reason.as_str()));
        let summary = format!("{tenant} is not Ready{reason}, and its {} is in use", row.secret);
        let remedy = format!(
            "see why, and what to do: covenant status {} --namespace {}",
            quote(&format!("pgt/{}", name.name)),
            quote(&name.namespace)
        );
        let finding = Finding::warning(ScanReason::MakerFailing, tenant, summary, &remedy);
        findings.push(finding.about(row.secret, None));
    }
    findings
}
