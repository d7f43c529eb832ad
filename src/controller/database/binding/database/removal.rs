//! Removes a deleted Database's finalizer, unless a revocation or the end of a grant is still owed. Nothing would carry
//! them out afterwards.

use super::Planner;
use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::api::phases::DatabasePhase;
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{EventReason, Step, StepName, remove_finalizer};
use crate::controller::database::binding::texts;
use crate::controller::database::duties::{ClusterView, Duty, Scope, Server, Spared};

/// `kept` says what stays on the server. The Event repeats it, and adds each duty that was given up.
pub(super) fn plan(planner: &Planner<'_>, kept: Option<String>) -> Step {
    match blocker(planner) {
        Some(message) => {
            planner.stay(DatabasePhase::Deleting, Ready::no(DatabaseReason::DeletionBlocked, message))
        }
        None => remove(planner, EventReason::DatabaseRetained, kept),
    }
}

/// Ends a deletion with the policy Delete as one with Retain. Waiting instead would drop the data as soon as the other
/// Database is deleted, even with Retain.
pub(super) fn plan_spared(planner: &Planner<'_>, spared: &Spared) -> Step {
    let Planner { database, duties, .. } = *planner;
    let report = |reason, message| planner.stay(DatabasePhase::Deleting, Ready::no(reason, message));
    if let Some(blocker) = blocker(planner) {
        return report(DatabaseReason::ConflictOnDelete, texts::spared_for_now(spared, &blocker));
    }
    // The status has warned the team of the drop, and a foreign finalizer may keep it in view. So correct it first.
    let message = texts::spared(database, spared, duties.is_data_gone);
    let event = texts::spared_event(&message, spared);
    match report(DatabaseReason::Conflict, message) {
        Step::Idle => remove(planner, EventReason::Conflict, Some(event)),
        write => write,
    }
}

/// The message for a deletion that must wait.
fn blocker(planner: &Planner<'_>) -> Option<String> {
    let database = planner.database;
    if database.is_abandoned || planner.context.crds == Crds::Deleted {
        return None;
    }
    if owes_revocation(planner) && server_answers(planner) {
        return Some(texts::deletion_waits_for_revocation(database));
    }
    has_grants_left(planner).then(|| texts::deletion_waits_for_grants(database))
}

fn remove(planner: &Planner<'_>, reason: EventReason, mut kept: Option<String>) -> Step {
    let Planner { database, duties, .. } = *planner;
    if owes_revocation(planner) {
        let has_closed_logins = duties.is_done(Duty::Revoke) && database.status.identity.is_some();
        kept = Some(texts::revocation_given_up(kept.as_deref(), has_closed_logins));
    } else if may_be_locking_out(planner) {
        kept = Some(texts::lock_out_given_up(kept.as_deref()));
    }
    if has_grants_left(planner) {
        kept = Some(texts::grants_given_up(kept.as_deref()));
    }
    let step =
        remove_finalizer(StepName::RemoveDatabaseFinalizer, &database.metadata, names::DATABASE_FINALIZER);
    match kept {
        Some(message) => step.with_event(reason, message),
        None => step,
    }
}

const fn is_dropped(planner: &Planner<'_>) -> bool {
    matches!(planner.context.observation, Observation::Dropped { .. })
}

fn has_grants_left(planner: &Planner<'_>) -> bool {
    !is_dropped(planner) && !planner.duties.is_done(Duty::EndGrants)
}

fn owes_revocation(planner: &Planner<'_>) -> bool {
    let Planner { database, graph, duties, now, .. } = *planner;
    let cluster = ClusterView::new(database, graph.bound_tenant(database), Scope::Access, now);
    cluster.asks_for(Duty::Revoke)
        && !is_dropped(planner)
        && !(duties.is_done(Duty::Revoke) && duties.is_done(Duty::SetPassword))
        && database.has_provisioning_record()
        && !database.is_import()
}

/// Whether a re-opening, or `rotate` without a Tenant, may be half done. Each disables the owner until its new password is set.
/// Unlike a revocation, neither delays the deletion.
fn may_be_locking_out(planner: &Planner<'_>) -> bool {
    let Planner { database, duties, now, .. } = *planner;
    if database.is_import()
        || database.status.identity.is_none()
        || database.has_started_drop()
        || is_dropped(planner)
    {
        return false;
    }
    let is_reopening = database.tenant_ref.is_none()
        && database.status.twin_role.is_some()
        && database.phase() != Some(DatabasePhase::Available);
    let is_rotating = ClusterView::new(database, None, Scope::Access, now).asks_for(Duty::SetPassword)
        && !duties.is_done(Duty::SetPassword);
    is_reopening || is_rotating
}

fn server_answers(planner: &Planner<'_>) -> bool {
    let is_down = matches!(
        (planner.server, &planner.context.observation),
        (Server::Unusable(_), Observation::Unreachable { .. })
    );
    let instance = planner.graph.instance(&planner.database.instance);
    !is_down && instance.is_some_and(|instance| instance.fault.is_none() && !instance.is_another_server())
}
