//! Corrects the warning that a deleted Tenant's data will be dropped, by reading its Database.
//!
//! While the controller is down, the Tenant's status shows neither a new policy of its Database nor the annotation `abandon`.

use serde_json::Value;

use super::advice::{self, Problem};
use super::details::are_bound;
use super::subject::Subject;
use crate::api::conditions::DatabaseCondition;
use crate::api::stored_phrases::DROP_PENDING;
use crate::api::{Kind, names};
use crate::cli::json::{annotation, conditions, text_at};
use crate::cli::server::Server;
use crate::rules::facts::ReadFailure;

const UNCONFIRMED_POLICY: &str = "the Database cannot be read, so the reclaim policy may be outdated; if it has become Delete, \
    this deletion drops the data. If you need the data, ask the platform team to check the policy before the controller goes on";

/// Adds missing warnings and removes outdated ones. A warning stays if the user may not read the Database.
pub(super) fn correct(server: &Server, subjects: &mut [Subject]) {
    for tenant in subjects.iter_mut().filter(|subject| subject.kind == Kind::PostgreSQLTenant) {
        let report = &mut tenant.report;
        if report.problems.iter().any(warns_of_drop) {
            if let Ok(Some(database)) = bound_database(server, &tenant.object)
                && is_abandoned_in_time(&database)
            {
                report.problems.retain_mut(withdraw);
            }
        } else if (report.is_outdated || report.reason.is_none())
            && let Some(warning) = advice::pending_drop(&tenant.object)
        {
            match bound_database(server, &tenant.object) {
                Ok(Some(database)) if advice::database_may_drop(&database) => {
                    report.problems.insert(0, warning)
                }
                Ok(_) => {}
                Err(_) => report
                    .problems
                    .insert(0, Problem { faults: vec![UNCONFIRMED_POLICY.to_owned()], ..warning }),
            }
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

/// Reads the Database that is bound to the Tenant.
fn bound_database(server: &Server, tenant: &Value) -> Result<Option<Value>, ReadFailure> {
    let name = text_at(tenant, "/status/databaseRef/name");
    if name.is_empty() {
        return Ok(None);
    }
    let database = server.get(Kind::PostgreSQLDatabase, None, name)?;
    Ok(database.filter(|database| are_bound(tenant, database)))
}

/// Whether the Database has the annotation `abandon`, and its drop has not begun.
fn is_abandoned_in_time(database: &Value) -> bool {
    let has_started =
        conditions(database).iter().any(|it| it.type_ == DatabaseCondition::DropStarted.as_str());
    annotation(database, names::ABANDON_ANNOTATION).is_some() && !has_started
}
