//! Keeps the facts about access up to date in a Database's status, whichever planner writes the rest.

use super::{Planner, exposure};
use crate::api::conditions::{DatabaseCondition, DatabaseReason};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_database::access::{AccessKind, AccessList};
use crate::controller::database::binding::access::{AccessConditions, Comparison};
use crate::controller::database::binding::claims::ClaimKind;
use crate::controller::database::binding::context::Context;
use crate::controller::database::binding::index::Link;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Operation, Status, Step, StepName};
use crate::objects::Database;
use crate::rules::reported;

/// Plans the write of `status.duplicateOf` for an import that a controller before 0.2.0 has refused. It must precede the first
/// check, which would accept the import if the other Database's Instance cannot be used.
pub(super) fn record_earlier_refusal(database: &Database, context: &Context) -> Option<Step> {
    let is_unrecorded =
        database.status.duplicate_of.is_none() && *context.comparison() == Comparison::NotMade;
    if !is_unrecorded || !database.is_new_import() || database.metadata.is_deleting {
        return None;
    }
    let duplicate_of = Some(reported::convert(&database.status.conditions).duplicate_of?.to_owned());
    let status = PostgreSQLDatabaseStatus { duplicate_of, ..database.status.clone() };
    Some(database.write_status(StepName::ReportStatus, status))
}

/// The Ready condition of a bound import that has turned out to be a duplicate. Its Tenant keeps its Secret.
pub(super) fn duplicate_in_use(planner: &Planner<'_>) -> Option<Ready<DatabaseReason>> {
    let message = "The PostgreSQLDatabase in status.duplicateOf has the same database or role through another Instance of \
        this server, so two teams may share data. The Tenant keeps its access. Ask a resource administrator to delete the \
        PostgreSQLDatabase that is not needed, after setting its reclaimPolicy to Retain and deleting its Tenant.";
    matches!(planner.context.comparison(), Comparison::DuplicateOf(_))
        .then(|| Ready::no(DatabaseReason::Conflict, message))
}

/// Adds the facts to `step` if it writes the status. They get a write of their own only if nothing else is to be done, so they
/// delay no work.
pub(super) fn add_to_step(planner: &Planner<'_>, mut step: Step) -> Step {
    let database = planner.database;
    match &mut step {
        Step::Write(write) => {
            if let Operation::ReplaceStatus { status: Status::Database(status), .. } = &mut write.operation {
                add_to_status(planner, status);
            }
            step
        }
        Step::Idle | Step::Wait if database.status.phase.is_some() => {
            let mut status = database.status.clone();
            add_to_status(planner, &mut status);
            match database.write_status(StepName::ReportStatus, status) {
                Step::Idle => step,
                write => write,
            }
        }
        _ => step,
    }
}

fn add_to_status(planner: &Planner<'_>, status: &mut PostgreSQLDatabaseStatus) {
    match planner.context.comparison() {
        Comparison::NotMade => {}
        Comparison::NoDuplicate => status.duplicate_of = None,
        Comparison::DuplicateOf(name) => status.duplicate_of = Some(name.clone()),
    }

    status.access = access_list(planner, &Database { status: status.clone(), ..planner.database.clone() });

    let is_released = status.phase.as_deref() == Some(DatabasePhase::Released.as_str());
    let generation = planner.database.metadata.generation;
    let mut conditions =
        AccessConditions { conditions: &mut status.conditions, generation, now: planner.now };
    conditions.set_awaiting_logins(planner.context);
    conditions.set(DatabaseCondition::LoginMaySurvive, exposure::missed_logins(planner));
    conditions.set(DatabaseCondition::OtherRolesCanConnect, exposure::other_access(planner, is_released));
}

/// The list of the last check, with its Tenants. `database` has the status that is about to be written. A list that no check
/// keeps up to date is withdrawn, because it has no time that would show its age.
fn access_list(planner: &Planner<'_>, database: &Database) -> Option<AccessList> {
    let Planner { graph, context, .. } = *planner;
    let is_unchecked = database.metadata.is_deleting
        || (database.is_import() && database.status.release.is_some())
        || matches!(database.reason(), Some(DatabaseReason::InvalidSpec | DatabaseReason::Conflict))
        || planner.instance().is_err();
    let mut list = match (&context.observation, &context.access) {
        _ if is_unchecked => return None,
        (Observation::Unreachable { .. }, _) => return None,
        (Observation::NotYet, _) | (_, None) => database.status.access.clone()?,
        (_, Some(facts)) => facts.list.clone()?,
    };

    let holder =
        |database: &Database| database.password_holders(graph.bound_tenant(database)).into_iter().next();
    for entry in &mut list.roles {
        entry.tenant = match (AccessKind::from_word(&entry.kind), &entry.role) {
            (Some(AccessKind::Login | AccessKind::FormerLogin), _) => holder(database),
            (_, Some(role)) => {
                let mut named = graph.databases_by(Link::claim(&database.instance, ClaimKind::Role, role));
                named.find(|owner| owner.status.identity.is_some()).and_then(holder)
            }
            _ => None,
        };
    }
    Some(list)
}
