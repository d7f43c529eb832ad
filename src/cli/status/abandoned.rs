//! Takes back the warning that a deleted Tenant's data will be dropped, if an administrator has stopped that drop.
//!
//! The Tenant's status does not show the annotation `abandon` of its Database while the controller is down.

use serde_json::Value;

use super::advice::Problem;
use super::details::are_bound;
use super::subject::Subject;
use crate::api::conditions::DatabaseCondition;
use crate::api::stored_phrases::DROP_PENDING;
use crate::api::{Kind, names};
use crate::cli::json::{annotation, conditions, text_at};
use crate::cli::server::Server;

/// Removes the warning from the reports of such Tenants. It stays if the user may not read the Database.
pub(super) fn withdraw_warnings(server: &Server, subjects: &mut [Subject]) {
    for tenant in subjects.iter_mut().filter(|subject| subject.kind == Kind::PostgreSQLTenant) {
        let problems = &mut tenant.report.problems;
        if problems.iter().any(warns_of_drop) && is_abandoned_in_time(server, &tenant.object) {
            problems.retain_mut(withdraw);
        }
    }
}

fn warns_of_drop(problem: &Problem) -> bool {
    problem.faults.iter().any(|fault| fault.starts_with(DROP_PENDING))
}

/// Removes the warning from `problem`, and returns whether anything is left to report.
fn withdraw(problem: &mut Problem) -> bool {
    if !warns_of_drop(problem) {
        return true;
    }
    for fault in &mut problem.faults {
        *fault = fault.trim_start_matches(DROP_PENDING).trim_start().to_owned();
    }
    problem.faults.retain(|fault| !fault.is_empty());
    // The remedy was to stop the drop.
    problem.remedy = None;
    !problem.faults.is_empty()
}

/// Whether the Tenant's Database has the annotation `abandon`, and its drop has not begun.
fn is_abandoned_in_time(server: &Server, tenant: &Value) -> bool {
    let name = text_at(tenant, "/status/databaseRef/name");
    if name.is_empty() {
        return false;
    }
    let Ok(Some(database)) = server.get(Kind::PostgreSQLDatabase, None, name) else { return false };
    let has_started =
        conditions(&database).iter().any(|it| it.type_ == DatabaseCondition::DropStarted.as_str());
    are_bound(tenant, &database) && annotation(&database, names::ABANDON_ANNOTATION).is_some() && !has_started
}
