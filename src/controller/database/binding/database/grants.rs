//! Records in a Database's status that it has grants, so that their ending outlasts its Tenant and an outage of the server.

use std::borrow::Cow;

use super::Planner;
use crate::api::conditions::{Condition, ConditionStatus, DatabaseCondition, DatabaseReason};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_tenant::grants::GrantReason;
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{EventReason, Step, StepName};
use crate::controller::database::binding::texts;
use crate::controller::database::duties::{Duties, Duty};
use crate::controller::database::objects::Database;
use crate::rules::conditions::{Wanted, merged};

const ENDING: &str = DatabaseCondition::GrantsEnding.as_str();

/// Brings `status.hasGrants`, `status.guestRoles` and the condition GrantsEnding of `database` up to date. Only a check of the
/// server changes the two fields.
pub(super) fn record(planner: &Planner<'_>, duties: &Duties, database: &mut Cow<'_, Database>) {
    if let Some(report) = duties.grants.as_ref().filter(|_| database.status.identity.is_some()) {
        let roles: Vec<String> = report.list.recorded.iter().filter(|_| report.has_grants).cloned().collect();
        let status = &mut database.to_mut().status;
        (status.has_grants, status.guest_roles) = (report.has_grants, roles);
    }
    let wanted = ending(planner, duties);
    if wanted.as_ref() != database.status.conditions.iter().find(|stored| stored.type_ == ENDING) {
        let conditions = &mut database.to_mut().status.conditions;
        conditions.retain(|stored| stored.type_ != ENDING);
        conditions.extend(wanted);
    }
}

fn ending(planner: &Planner<'_>, duties: &Duties) -> Option<Condition> {
    let (database, cause) = (planner.database, duties.cause(Duty::EndGrants)?);
    let reason = match duties.obstacle(Duty::EndGrants) {
        Some(obstacle) => obstacle.reason,
        // The server cannot be asked. The owner's status says whether a grant has to end.
        None if planner.graph.bound_tenant(database).is_some() => return None,
        None => GrantReason::GrantPending,
    };
    let message = format!("A guest may still have its access. {}", cause.message());
    let wanted = Wanted { type_: ENDING, status: ConditionStatus::True, reason: reason.as_str(), message };
    merged(&database.status.conditions, [wanted], database.metadata.generation, planner.now)
        .into_iter()
        .next()
}

/// Keeps the finalizer until the grants have ended, because nothing would end them afterwards.
pub(super) fn after_ending(planner: &Planner<'_>, duties: &Duties, step: Step) -> Step {
    let (database, context) = (planner.database, planner.context);
    let Some(write) = step.as_write().filter(|write| write.name == StepName::RemoveDatabaseFinalizer) else {
        return step;
    };
    if duties.is_done(Duty::EndGrants) || matches!(context.observation, Observation::Dropped { .. }) {
        return step;
    }
    if !database.is_abandoned && context.crds != Crds::Deleted {
        let ready = Ready::no(DatabaseReason::DeletionBlocked, texts::deletion_waits_for_grants(database));
        return planner.stay(DatabasePhase::Deleting, ready);
    }
    let kept = write.event.as_ref().map(|event| format!("{} ", event.message)).unwrap_or_default();
    step.with_event(EventReason::DatabaseRetained, format!("{kept}{}", texts::GRANTS_GIVEN_UP))
}
