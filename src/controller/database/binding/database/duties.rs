//! Puts a Database's duties before its state, so that no state can hide a request.
//!
//! The planners of the states call the backend only to provision or to drop. In all other states, this module calls it to
//! end access. It also writes each answered and each blocked request into the status, whichever planner wrote the rest.

use std::borrow::Cow;

use jiff::Timestamp;

use super::{Planner, access, grants, plan_by_state};
use crate::api::conditions::{PasswordChangeReason, READY, RotationReason};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::controller::database::binding::context::Context;
use crate::controller::database::binding::graph::Graph;
use crate::controller::database::binding::step::{Act, Operation, Status, Step, StepName};
use crate::controller::database::binding::{pending, requests, texts};
use crate::controller::database::duties::{self, Cause, ClusterView, Duties, Duty, Scope, Server, State};
use crate::controller::database::server::Exposure;
use crate::objects::{Database, REVOKED};

/// Plans the next step for a Database.
///
/// `plan_by_state` plans binding, provisioning and deletion. This function adds the *duties*, the work on the server that is
/// owed in every state, such as a revocation. A duty that can run takes precedence over a write, and a blocked one is noted
/// in the status.
pub(crate) fn plan(
    database: &Database,
    graph: &Graph,
    context: &Context,
    server: Server<'_>,
    exposure: Option<&Exposure>,
    now: Timestamp,
) -> Step {
    // First save new `rotate` and `revoke` requests in the status.
    if let Some(step) = requests::record_on_database(database) {
        return step;
    }
    if let Some(step) = access::record_earlier_refusal(database, context) {
        return step;
    }

    let planner = Planner { database, graph, context, server, exposure, duties: &Duties::default(), now };
    let cluster = ClusterView::new(database, graph.bound_tenant(database), Scope::Access, now);
    // If the Instance is missing or was replaced, treat the server as unusable, so that no duty runs on the wrong one.
    let needs_server = cluster.asks_for(Duty::SetPassword) || cluster.needs_checks();
    let untrusted = if needs_server { planner.instance().err() } else { None };
    let server = untrusted.as_ref().map_or(server, |blocker| Server::Unusable(&blocker.message));
    let duties = duties::list(&cluster, server);

    let mut prepared = prepare_for_planning(database, &duties);
    let planner = Planner { duties: &duties, ..planner };
    grants::update_status(&planner, &mut prepared);
    let step = plan_by_state(&Planner { database: &prepared, ..planner });

    // A step that calls the backend needs nothing added, because the backend lists the duties itself.
    if matches!(step, Step::Act(_)) {
        return step;
    }

    // A duty runs before the planned write, which may be refused. A periodic check runs only if there is nothing to write,
    // or a write has already failed in this reconcile.
    let is_stalled = step.as_write().is_none() || context.tried.is_some();
    let is_check_due = matches!(server, Server::Due) && cluster.needs_checks() && is_stalled;
    if duties.next().is_some() || is_check_due {
        // This scope allows neither provisioning nor a drop.
        return Step::Act(Act::Fulfil(Scope::Access));
    }

    // The last check says nothing about a request that came after it, or about a server that is not trusted.
    let has_closed_logins = matches!(server, Server::Checked(_)) && context.has_closed_logins();
    let notes = blocked_password_changes(&cluster, &duties, has_closed_logins);
    access::add_to_step(&planner, add_notes_to_step(step, database, &prepared.status, &notes, now))
}

/// Returns the Database with its status prepared for `plan_by_state`. The `rotate` and `revoke` requests that the backend
/// has completed (`duties.answered`) are marked as done, and the password gets its time. The note about blocked requests is
/// removed; the caller adds it again if it still applies.
fn prepare_for_planning<'a>(database: &'a Database, duties: &Duties) -> Cow<'a, Database> {
    let mut prepared = Cow::Borrowed(database);
    if pending::is_reported(&database.status.conditions) {
        pending::remove(&mut prepared.to_mut().status.conditions);
    }

    let has_ready_message = database.message().is_some();
    let password_time = duties.password_time.for_status(database.status.password_time.as_deref());
    if has_ready_message && password_time != database.status.password_time {
        prepared.to_mut().status.password_time = password_time;
    }

    if has_ready_message && let Some(answered) = &duties.answered {
        let pending = database.pending_requests();
        if pending.rotate.is_some() && pending.rotate == answered.rotate {
            prepared.to_mut().status.rotation = pending.rotate;
        }
        if pending.revoke.is_some() && pending.revoke == answered.revoke {
            let status = &mut prepared.to_mut().status;
            status.revocation = pending.revoke;
            // If an earlier Tenant was deleted, record that the password that its team knew no longer works.
            if database.awaits_revocation() && (status.release.is_some() || status.last_release.is_some()) {
                status.former_password = Some(REVOKED.to_owned());
            }
        }

        // This flag reminds Covenant to enable a role that it disabled during a password change. `answered` is only set
        // when no such change is under way, so the reminder can go.
        if database.status.login_was_open {
            prepared.to_mut().status.login_was_open = false;
        }
    }
    prepared
}

/// A password change that cannot go on.
struct BlockedChange<'a> {
    reason: PasswordChangeReason,
    cause: &'a str,
    /// Whether it has disabled the roles and ended their sessions.
    has_closed_logins: bool,
}

/// Lists the password changes that are blocked, each with its cause, for the Ready message: a revocation or else a new
/// password, and disabling the old role after a rotation.
fn blocked_password_changes<'a>(
    cluster: &ClusterView<'_>,
    duties: &'a Duties,
    has_closed_logins: bool,
) -> Vec<BlockedChange<'a>> {
    let is_blocked = |duty| cluster.asks_for(duty) && !duties.is_done(duty);
    let blocked = |reason, duty| BlockedChange {
        reason,
        cause: duties.cause(duty).map_or("", Cause::message),
        has_closed_logins,
    };
    let mut notes = Vec::new();
    if is_blocked(Duty::Revoke) {
        notes.push(blocked(PasswordChangeReason::RevocationPending, Duty::Revoke));
    } else if is_blocked(Duty::SetPassword) {
        notes.push(blocked(PasswordChangeReason::NewPasswordPending, Duty::SetPassword));
    }

    // `Retire` disables the old role after a rotation. Waiting for that is normal, and the Tenant's condition
    // RotationComplete reports it. So add a note only if the rotation is blocked.
    if let State::Blocked(Cause::Waiting(waiting)) = duties.state(Duty::Retire)
        && waiting.reason == RotationReason::RotationBlocked
    {
        let reason = PasswordChangeReason::RetirementPending;
        notes.push(BlockedChange { reason, cause: &waiting.message, has_closed_logins: false });
    }
    notes
}

/// Makes sure that `notes` about blocked password changes reach the Database's status.
///
/// If `step` writes the status, the notes are added to that write. Otherwise, a write of `prepared` (the up-to-date status
/// without notes) with the notes replaces `step`, unless it would change nothing. Removing the finalizer is never delayed.
fn add_notes_to_step(
    mut step: Step,
    stored: &Database,
    prepared: &PostgreSQLDatabaseStatus,
    notes: &[BlockedChange<'_>],
    now: Timestamp,
) -> Step {
    if notes.is_empty() && *prepared == stored.status {
        return step;
    }

    if let Step::Write(write) = &mut step {
        if write.name == StepName::RemoveDatabaseFinalizer {
            return step;
        }
        if let Operation::ReplaceStatus { status: Status::Database(status), .. } = &mut write.operation {
            add_notes_to_status(status, stored, notes, now);
            let is_stored = stored.write_status(write.name, (**status).clone()) == Step::Idle;
            return if is_stored { Step::Idle } else { step };
        }
    }

    let mut status = prepared.clone();
    add_notes_to_status(&mut status, stored, notes, now);
    match stored.write_status(StepName::ReportStatus, status) {
        Step::Idle => step,
        write => write,
    }
}

/// Joins `notes` into one, appends it to the Ready message of `status`, and records it as the condition
/// PasswordChangePending. Does nothing if `status` has no Ready condition.
fn add_notes_to_status(
    status: &mut PostgreSQLDatabaseStatus,
    stored: &Database,
    notes: &[BlockedChange<'_>],
    now: Timestamp,
) {
    let Some(ready) = status.conditions.iter_mut().find(|condition| condition.type_ == READY) else {
        return;
    };
    // The Ready message is passed so that the notes neither repeat its cause nor exceed its size limit.
    let worded = notes
        .iter()
        .map(|note| texts::blocked_duty(note.reason, note.cause, &ready.message, note.has_closed_logins));
    if let Some(joined) = worded.reduce(|first, next| first.and(&next, &ready.message)) {
        joined.append_to(&mut ready.message);
        joined.record(&mut status.conditions, &stored.status.conditions, stored.metadata.generation, now);
    }
}
