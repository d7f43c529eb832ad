//! Records in a Database's status that it has grants, so that their ending outlasts its Tenant and an outage of the server.

use std::borrow::Cow;

use super::Planner;
use crate::api::conditions::{Condition, ConditionStatus, DatabaseCondition};
use crate::api::postgresql_tenant::grants::GrantReason;
use crate::controller::database::duties::Duty;
use crate::objects::Database;
use crate::rules::conditions::{Wanted, merged};

const ENDING: &str = DatabaseCondition::GrantsEnding.as_str();

/// Brings `status.hasGrants`, `status.guestRoles` and the condition GrantsEnding of `database` up to date. Only a check of the
/// server changes the two fields.
pub(super) fn update_status(planner: &Planner<'_>, database: &mut Cow<'_, Database>) {
    // `identity` is set once the database has been verified. Guest roles are other Tenants' roles that may have access.
    if database.status.identity.is_some()
        && let Some(report) = &planner.duties.grants
    {
        let status = &mut database.to_mut().status;
        status.has_grants = report.has_grants;
        status.guest_roles =
            if report.has_grants { report.list.recorded.iter().cloned().collect() } else { Vec::new() };
    }

    let wanted = grants_ending_condition(planner);
    if wanted.as_ref() != database.status.conditions.iter().find(|stored| stored.type_ == ENDING) {
        let conditions = &mut database.to_mut().status.conditions;
        conditions.retain(|stored| stored.type_ != ENDING);
        conditions.extend(wanted);
    }
}

/// The condition GrantsEnding, which says why a grant from or to this database could not be revoked yet. `None` if no such
/// revocation is blocked, or if the report is left to the Database's Tenant.
fn grants_ending_condition(planner: &Planner<'_>) -> Option<Condition> {
    let Planner { database, duties, .. } = *planner;
    let cause = duties.cause(Duty::EndGrants)?;
    let problem_with_a_grant = duties.obstacle(Duty::EndGrants);
    let reason = match problem_with_a_grant {
        Some(problem) => problem.reason,
        // The cause is not a grant but, for example, an outage. If the Database has a Tenant, leave the report to that
        // Tenant's status, which says whether any grant has to end.
        None if planner.graph.bound_tenant(database).is_some() => return None,
        None => GrantReason::GrantPending,
    };

    let message = format!(
        "This team may still have access to another tenant's database, or other tenants to this one. {}",
        cause.message()
    );
    let wanted = Wanted { type_: ENDING, status: ConditionStatus::True, reason: reason.as_str(), message };
    // `merged` fills in the transition time, and returns the wanted condition first.
    merged(&database.status.conditions, [wanted], database.metadata.generation, planner.now)
        .into_iter()
        .next()
}
