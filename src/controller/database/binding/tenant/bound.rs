//! Plans the next step for a bound Tenant, whose `status.databaseRef` is set. Checks that the Database still refers to the
//! Tenant, and delivers the Secret.
//!
//! The controller does not correct a wrong `status.databaseRef`; the Tenant must be deleted instead. The exception is a
//! status from a backup, which the module `restored` discards.

use std::ops::ControlFlow::Break;

use super::bind::stop_if_instance_is_untrusted;
use super::{Planner, differences, restored, status};
use crate::api::conditions::TenantReason;
use crate::api::phases::TenantPhase;
use crate::controller::database::binding::step::Decided;
use crate::controller::database::binding::texts;
use crate::objects::Database;

/// Plans the next step for a Tenant whose `status.databaseRef` names the Database `recorded`. The binding is valid only if
/// that Database, and no other, names the Tenant in `spec.tenantRef`.
pub(super) fn plan(planner: &Planner<'_>, recorded: &str) -> Decided {
    let on_record = planner.assigned_databases.iter().find(|database| planner.tenant.records(database));
    match (on_record, planner.assigned_databases.as_slice()) {
        (Some(database), [_]) => plan_mutual_binding(planner, database),
        // Both were restored from a backup, and an administrator has already returned the Database to this Tenant. The
        // Tenant's status still has the Database's former UID.
        (None, [database]) if database.is_being_handed_back() && database.metadata.name == recorded => {
            Break(restored::plan(planner))
        }
        // Another Database names this Tenant in `spec.tenantRef`, so report Conflict instead of DatabaseLost.
        (None, [_, ..]) => Break(planner.report_reference_conflict(planner.phase_when_bound())),
        // No Database has the UID in `status.databaseRef`. UIDs are never reused, so the loss is permanent.
        (None, []) if planner.find_recorded_database().is_none() => Break(planner.report_not_ready(
            TenantPhase::Lost,
            TenantReason::DatabaseLost,
            texts::lost(recorded),
        )),
        // Several Databases name this Tenant, or the recorded one exists but no longer names it.
        _ => Break(planner.report_reference_conflict(Some(TenantPhase::Bound))),
    }
}

/// Plans for a Tenant and a Database that name each other. If another Database has reserved the database or role name, the
/// Tenant reports a Conflict but keeps its Secret.
fn plan_mutual_binding(planner: &Planner<'_>, database: &Database) -> Decided {
    let name = &database.metadata.name;
    let fields = differences(planner.tenant, database);
    if !fields.is_empty() {
        // The Tenant's spec now asks for another database. Admission allows that edit if someone has cleared `status.phase`.
        // Keep the Tenant linked to its current Database, but report Pending so that the team can revert the edit.
        return Break(planner.report_not_ready(
            TenantPhase::Pending,
            TenantReason::Conflict,
            texts::differs(name, &fields),
        ));
    }
    if database.metadata.is_deleting {
        let message = texts::database_deleting(database);
        return Break(planner.report_not_ready(TenantPhase::Bound, TenantReason::DatabaseDeleting, message));
    }

    planner.ensure_finalizer()?;
    stop_if_instance_is_untrusted(planner, database, TenantPhase::Bound)?;
    // Report a Conflict if another Database has reserved the database or role name. A missing Lease needs no action here,
    // because the Database's reconcile creates it again.
    if let Some(claim) = planner.taken_claim() {
        let message = texts::claim_lost_when_bound(claim, database);
        return Break(planner.report_not_ready(TenantPhase::Bound, TenantReason::Conflict, message));
    }
    Break(status::deliver_and_report(planner, database))
}
