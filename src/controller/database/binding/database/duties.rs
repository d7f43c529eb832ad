//! Puts a Database's duties before its state, so that no state can hide a request.
//!
//! The planners of the states call the backend only to provision or to drop. In all other states, this module calls it to
//! end access. It also writes each answered and each blocked request into the status, whichever planner wrote the rest.

use std::borrow::Cow;

use jiff::Timestamp;

use super::{Planner, grants, plan_by_state};
use crate::api::conditions::{PasswordChangeReason, READY, RotationReason};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::controller::database::binding::context::Context;
use crate::controller::database::binding::graph::Graph;
use crate::controller::database::binding::step::{Act, Operation, Status, Step, StepName};
use crate::controller::database::binding::{pending, requests, texts};
use crate::controller::database::duties::{
    self, Cause, ClusterView, DropCause, Duties, Duty, Scope, Server, State,
};
use crate::controller::database::objects::{Database, REVOKED};
use crate::controller::database::server::Exposure;

/// The next step for a Database, and what the backend may do if that step calls it.
pub(crate) fn plan(
    database: &Database,
    graph: &Graph,
    context: &Context,
    server: Server<'_>,
    exposure: Option<&Exposure>,
    now: Timestamp,
) -> (Step, Scope) {
    if let Some(step) = requests::record_on_database(database) {
        return (step, Scope::Access);
    }
    let planner = Planner { database, graph, context, server, exposure, duties: &Duties::default(), now };
    let cluster = ClusterView::new(database, graph.bound_tenant(database), Scope::Access, now);
    let is_concerned = cluster.asks_for(Duty::SetPassword) || cluster.needs_checks();
    let untrusted = if is_concerned { planner.instance().err() } else { None };
    let server = untrusted.as_ref().map_or(server, |blocker| Server::Unusable(&blocker.message));
    let duties = duties::list(&cluster, server);

    let mut plain = without_notes(database, &duties);
    let planner = Planner { duties: &duties, ..planner };
    grants::record(&planner, &mut plain);
    let planner = Planner { database: &plain, ..planner };
    let step = plan_by_state(&planner);
    match step {
        Step::Act(Act::Drop) => return (step, Scope::Drop(DropCause::Deletion)),
        Step::Act(_) => return (step, Scope::Provision),
        Step::Idle | Step::Wait | Step::Write(_) => {}
    }
    // A request comes before the state's next write, which may be refused. A routine check waits for that write.
    let is_stalled = step.as_write().is_none() || context.tried.is_some();
    let is_check_due = matches!(server, Server::Due) && cluster.needs_checks() && is_stalled;
    if duties.next().is_some() || is_check_due {
        return (Step::Act(Act::Provision), Scope::Access);
    }
    (with_notes(step, database, &plain.status, &notes(&cluster, &duties), now), Scope::Access)
}

/// The Database as the planners of the states see it: with the answered requests in its status, and without the notes about
/// blocked ones.
fn without_notes<'a>(database: &'a Database, duties: &Duties) -> Cow<'a, Database> {
    let mut plain = Cow::Borrowed(database);
    if pending::find(&database.status.conditions).is_some() {
        pending::remove(&mut plain.to_mut().status.conditions);
    }
    if database.message().is_some()
        && let Some(answered) = &duties.answered
    {
        let pending = database.pending_requests();
        if pending.rotate.is_some() && pending.rotate == answered.rotate {
            plain.to_mut().status.rotation = pending.rotate;
        }
        if pending.revoke.is_some() && pending.revoke == answered.revoke {
            let status = &mut plain.to_mut().status;
            status.revocation = pending.revoke;
            if database.awaits_revocation() && (status.release.is_some() || status.last_release.is_some()) {
                status.former_password = Some(REVOKED.to_owned());
            }
        }
        if database.status.login_was_open {
            plain.to_mut().status.login_was_open = false;
        }
    }
    plain
}

/// The blocked duties that the Ready message must name, with their causes.
fn notes<'a>(cluster: &ClusterView<'_>, duties: &'a Duties) -> Vec<(PasswordChangeReason, &'a str)> {
    let is_blocked = |duty| cluster.asks_for(duty) && !duties.is_done(duty);
    let cause = |duty| duties.cause(duty).map_or("", Cause::message);
    let mut notes = Vec::new();
    if is_blocked(Duty::Revoke) {
        notes.push((PasswordChangeReason::RevocationPending, cause(Duty::Revoke)));
    } else if is_blocked(Duty::SetPassword) {
        notes.push((PasswordChangeReason::NewPasswordPending, cause(Duty::SetPassword)));
    }
    // The Tenant's RotationComplete reports an ordinary wait.
    if let State::Blocked(Cause::Waiting(waiting)) = duties.state(Duty::Retire)
        && waiting.reason == RotationReason::RotationBlocked
    {
        notes.push((PasswordChangeReason::RetirementPending, waiting.message.as_str()));
    }
    notes
}

/// Adds `notes` to the status that `step` writes. If it writes none, first brings the stored status up to date from `plain`.
fn with_notes(
    mut step: Step,
    stored: &Database,
    plain: &PostgreSQLDatabaseStatus,
    notes: &[(PasswordChangeReason, &str)],
    now: Timestamp,
) -> Step {
    let add = |status: &mut PostgreSQLDatabaseStatus| {
        let Some(ready) = status.conditions.iter_mut().find(|condition| condition.type_ == READY) else {
            return;
        };
        let changes = notes.iter().map(|(reason, cause)| texts::blocked_duty(*reason, cause, &ready.message));
        if let Some(change) = changes.reduce(|first, next| first.and(&next, &ready.message)) {
            change.append_to(&mut ready.message);
            change.record(&mut status.conditions, &stored.status.conditions, stored.metadata.generation, now);
        }
    };
    if notes.is_empty() && *plain == stored.status {
        return step;
    }
    if let Step::Write(write) = &mut step {
        if write.name == StepName::RemoveDatabaseFinalizer {
            return step;
        }
        if let Operation::ReplaceStatus { status: Status::Database(status), .. } = &mut write.operation {
            add(status);
            return if **status == stored.status { Step::Idle } else { step };
        }
    }
    let mut status = plain.clone();
    add(&mut status);
    match stored.write_status(StepName::ReportStatus, status) {
        Step::Idle => step,
        write => write,
    }
}
