//! Chooses which notes about its [`Exposure`] a Database shows.

use super::Planner;
use crate::api::conditions::DatabaseReason;
use crate::api::stored_phrases::{LOGIN_MAY_SURVIVE, OPEN_TO_ALL, OTHER_ROLES_UNKNOWN};
use crate::controller::database::binding::observation::Observation;
use crate::controller::database::server::Exposure;
use crate::rules::commands;

/// The warnings of an Available or Bound Database about access that Covenant has not granted. The caller adds the one about
/// PUBLIC.
pub(super) fn verified_notes(planner: &Planner<'_>) -> Vec<String> {
    let Some(exposure) = planner.exposure else { return Vec::new() };
    let database = planner.database;
    // Always warn of logins that survived a revocation, and of an imported role's access beyond its own database.
    let mut notes: Vec<String> = exposure.survivors.iter().chain(&exposure.reach).cloned().collect();
    // A former Tenant's team may have let other roles connect. Keep warning of them under the next Tenant, which may have
    // bound the Database before anyone could read the warning.
    let is_unbound_or_reused = database.tenant_ref.is_none() || database.status.last_release.is_some();
    // If the roles could not be read, `reach` is empty, and only the note in `other_roles` says that the check has failed.
    let is_reach_unknown = database.is_import() && exposure.is_unknown;
    if is_unbound_or_reused || exposure.is_after_revocation || is_reach_unknown {
        notes.extend(exposure.other_roles.clone());
    }
    notes
}

/// The warnings of a Released Database about who else can connect to it. They come from the last check, if that succeeded
/// after the Tenant was deleted. Otherwise the warnings in the stored message are kept, so that an outage or a restart of
/// the controller does not erase them.
pub(super) fn released_notes(planner: &Planner<'_>) -> Vec<String> {
    // `exposure` is the result of the last check, and `is_unknown` means that it could not read the server's roles.
    if let Some(exposure) = planner.exposure
        && !exposure.had_tenant
        && !exposure.is_unknown
    {
        return exposure.connect_notes();
    }

    let mut notes = commands::connect_notes(planner.database.message().unwrap_or_default());
    // With no stored warnings, an older or incomplete check is better than none.
    if notes.is_empty() {
        notes = planner.exposure.map(Exposure::connect_notes).unwrap_or_default();
    }

    // Silence would suggest that no other role can connect, so say if that could not be checked. The warnings about PUBLIC
    // and about surviving logins do not answer that question.
    let mentions_other_roles =
        notes.iter().any(|note| !note.starts_with(OPEN_TO_ALL) && !note.starts_with(LOGIN_MAY_SURVIVE));
    if !mentions_other_roles && has_check_failed(planner) {
        notes.insert(0, OTHER_ROLES_UNKNOWN.to_owned());
    }
    notes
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
