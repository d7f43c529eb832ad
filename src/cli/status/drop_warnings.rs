//! Corrects the warning that a deleted Tenant's data will be dropped, by reading the other side of the binding.
//!
//! While the controller is down, a Tenant's status shows neither a new policy of its Database nor the annotation `abandon`, and
//! a Database's status does not show that its Tenant is being deleted.

use std::cell::LazyCell;

use serde_json::Value;

use super::advice::{self, MAY_BE_DROPPED, Problem, UNCONFIRMED_POLICY};
use super::subject::Subject;
use crate::api::Kind;
use crate::api::conditions::{ConditionStatus, DatabaseCondition};
use crate::api::stored_phrases::{DROP_PENDING, after_drop_warning, has_drop_warning};
use crate::cli::json::{conditions, is_deleting, uid};
use crate::cli::server::Server;
use crate::cli::view::{DatabaseView, TenantView};
use crate::rules::facts::ReadFailure;

/// Adds missing warnings and removes outdated ones.
pub(super) fn correct(server: &Server, subjects: &mut [Subject]) {
    // One list serves all Databases. It is read only if one of them can be dropped.
    let tenants = LazyCell::new(|| server.list(Kind::PostgreSQLTenant, None).ok());
    for subject in subjects {
        match subject.kind {
            Kind::PostgreSQLTenant => correct_tenant(server, subject),
            Kind::PostgreSQLDatabase
                if !has_warning(subject) && advice::database_may_drop(&subject.object) =>
            {
                if let Some(tenant) = tenant_of(server, &subject.object, tenants.as_deref())
                    && is_deleting(&tenant)
                {
                    warn_of_deleted_tenant(subject, &tenant);
                }
            }
            _ => {}
        }
    }
}

/// A warning stays if the user may not read the Database.
fn correct_tenant(server: &Server, tenant: &mut Subject) {
    if has_warning(tenant) {
        if let Ok(Some(database)) = bound_database(server, &tenant.object)
            && !advice::database_may_drop(&database)
            && !has_drop_started(&database)
        {
            tenant.report.problems.retain_mut(withdraw);
        }
        return;
    }

    let report = &mut tenant.report;
    if report.reason.is_some() && !report.is_outdated {
        return;
    }
    let Some(mut warning) = advice::pending_drop(&tenant.object) else { return };

    match bound_database(server, &tenant.object) {
        Ok(Some(database)) if advice::database_may_drop(&database) => {}
        Ok(_) => return,
        Err(_) => warning.faults = vec![UNCONFIRMED_POLICY.to_owned()],
    }
    report.problems.insert(0, warning);
}

/// Finds the Tenant that the Database names. Reads it by name if the Tenants could not be listed.
fn tenant_of(server: &Server, database: &Value, listed: Option<&[Value]>) -> Option<Value> {
    let database = DatabaseView::of(database);
    let holder = database.holder()?;
    let has_uid = |tenant: &Value| database.is_assigned_to(uid(tenant));
    if let Some(tenants) = listed {
        return tenants.iter().find(|tenant| has_uid(tenant)).cloned();
    }
    server.get(holder.kind, holder.namespace.as_deref(), &holder.name).ok()?.filter(has_uid)
}

/// The Tenant's finalizers do not matter: the controller also drops the data if only a foreign one holds the Tenant.
fn warn_of_deleted_tenant(database: &mut Subject, tenant: &Value) {
    // If the binding is unfinished or in doubt, the controller may keep the data.
    let is_bound = DatabaseView::of(&database.object).is_bound_to(&TenantView::of(tenant));
    let verdict = if is_bound { DROP_PENDING } else { MAY_BE_DROPPED };
    let warning = advice::pending(format!("{verdict} Its Tenant is being deleted."));
    database.report.problems.insert(0, warning);
    if database.report.is_ready() {
        database.report.ready = ConditionStatus::Unknown;
    }
}

fn has_warning(subject: &Subject) -> bool {
    subject.report.problems.iter().any(warns_of_drop)
}

fn warns_of_drop(problem: &Problem) -> bool {
    problem.faults.iter().any(|fault| has_drop_warning(fault))
}

/// Removes the warning from `problem`, and returns whether anything is left to report.
fn withdraw(problem: &mut Problem) -> bool {
    if !warns_of_drop(problem) {
        return true;
    }
    for fault in &mut problem.faults {
        *fault = after_drop_warning(fault).unwrap_or(fault).trim_start().to_owned();
    }
    problem.faults.retain(|fault| !fault.is_empty());
    // The remedy was to stop the drop.
    problem.remedy = None;
    !problem.faults.is_empty()
}

/// Reads the Database that is bound to the Tenant.
fn bound_database(server: &Server, tenant: &Value) -> Result<Option<Value>, ReadFailure> {
    let tenant = TenantView::of(tenant);
    let Some(name) = tenant.recorded_database() else { return Ok(None) };
    let database = server.get(Kind::PostgreSQLDatabase, None, name)?;
    Ok(database.filter(|database| DatabaseView::of(database).is_bound_to(&tenant)))
}

/// Once the drop has begun, the annotation `abandon` may come too late.
fn has_drop_started(database: &Value) -> bool {
    conditions(database).iter().any(|it| it.type_ == DatabaseCondition::DropStarted.as_str())
}
