//! Chooses what a Database says about its [`Exposure`], in conditions and in notes.

use super::Planner;
use crate::api::conditions::{AccessReason, Condition, DatabaseCondition, DatabaseReason};
use crate::api::stored_phrases::OTHER_ROLES_UNKNOWN;
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::server::{AccessWarning, Exposure};
use crate::objects::Database;
use crate::rules::reported;

/// The warnings of an Available or Bound Database about access that Covenant has not granted. The caller adds the one about
/// PUBLIC.
pub(super) fn verified_notes(planner: &Planner<'_>) -> Vec<String> {
    let Some(exposure) = planner.exposure else { return Vec::new() };
    let database = planner.database;
    // Always warn of logins that survived a revocation, and of an imported role's access beyond its own database.
    let mut notes: Vec<String> = exposure
        .missed_logins
        .iter()
        .map(|warning| &warning.message)
        .chain(&exposure.reach)
        .cloned()
        .collect();
    // A former Tenant's team may have let other roles connect. Keep warning of them under the next Tenant, which may have
    // bound the Database before anyone could read the warning.
    let is_unbound_or_reused = database.tenant_ref.is_none()
        || database.status.last_release.is_some()
        || planner.context.hold(database, planner.graph.bound_tenant(database)).is_some();
    // If the roles could not be read, `reach` is empty, and only the note in `other_roles` says that the check has failed.
    let is_reach_unknown = database.is_import() && exposure.is_unknown;
    if is_unbound_or_reused || exposure.is_after_revocation || is_reach_unknown {
        notes.extend(exposure.other_roles.clone());
    }
    notes
}

/// The warnings of a Released Database about who else can connect to it.
pub(super) fn released_notes(planner: &Planner<'_>) -> Vec<String> {
    let is_released = true;
    let warnings = missed_logins(planner).into_iter().chain(other_access(planner, is_released));
    warnings.map(|warning| warning.message).collect()
}

/// The condition LoginMaySurvive.
pub(super) fn missed_logins(planner: &Planner<'_>) -> Option<AccessWarning> {
    match planner.exposure {
        Some(exposure) => exposure.missed_logins.clone(),
        None => stored(planner.database, DatabaseCondition::LoginMaySurvive),
    }
}

/// The condition OtherRolesCanConnect. It comes from the last check. For a Released Database, that check must have succeeded
/// after the Tenant was deleted. Otherwise the stored condition is kept, so that an outage or a restart of the controller does
/// not erase it.
pub(super) fn other_access(planner: &Planner<'_>, is_released: bool) -> Option<AccessWarning> {
    let is_current = |exposure: &&Exposure| !(is_released && (exposure.had_tenant || exposure.is_unknown));
    if let Some(exposure) = planner.exposure.filter(is_current) {
        return exposure.other_access();
    }

    // With no stored warning, an older or incomplete check is better than none.
    let warning = stored(planner.database, DatabaseCondition::OtherRolesCanConnect)
        .or_else(|| planner.exposure?.other_access());

    // Silence would suggest that no other role can connect, so say if that could not be checked. The warning about PUBLIC
    // does not answer that question.
    let is_silent = warning.as_ref().is_none_or(|warning| warning.reason == AccessReason::OpenToAll);
    if is_released && is_silent && has_check_failed(planner) {
        let unchecked = AccessWarning::new(AccessReason::AccessNotChecked, OTHER_ROLES_UNKNOWN);
        return Some(warning.iter().fold(unchecked, AccessWarning::and));
    }
    warning
}

/// The stored condition `type_`. If the Ready message has a note that the condition lacks, then a controller before 0.2.0 has
/// written the status, and its notes become the condition.
fn stored(database: &Database, type_: DatabaseCondition) -> Option<AccessWarning> {
    let condition = Condition::find(&database.status.conditions, type_.as_str()).and_then(|condition| {
        let reason = AccessReason::from_word(&condition.reason)?;
        Some(AccessWarning { status: condition.status, reason, message: condition.message.clone() })
    });

    let is_about_logins = type_ == DatabaseCondition::LoginMaySurvive;
    let notes: Vec<AccessWarning> = reported::convert(&database.status.conditions)
        .access
        .into_iter()
        .map(|(reason, note)| AccessWarning::new(reason, note))
        .filter(|note| (note.reason == AccessReason::LoginNotEnded) == is_about_logins)
        .collect();

    // The message may have cut a note short, or added a full stop.
    let recorded = condition.as_ref().map_or("", |condition| &condition.message);
    if notes.iter().all(|note| recorded.contains(note.message.trim_end_matches(['…', '.', ' ']))) {
        return condition;
    }
    notes.into_iter().reduce(|first, public| first.and(&public))
}

/// Whether the last attempt to find out who else can connect has failed. False for an imported, unverified or lost database:
/// no later check would remove the warning about the failure.
fn has_check_failed(planner: &Planner<'_>) -> bool {
    if planner.database.is_import() || planner.database.status.identity.is_none() {
        return false;
    }
    match &planner.context.observation {
        Observation::Unreachable { .. } => true,
        Observation::Failed { reason, .. } => *reason != DatabaseReason::DatabaseLost,
        _ => planner.exposure.is_some_and(|exposure| exposure.is_unknown),
    }
}
