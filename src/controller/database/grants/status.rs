//! Builds the owner's `status.grants`.
//!
//! Only a report about the current objects can make an entry Active, or take its `role` away. Without one, as while the
//! server is down, an entry stays as it is, becomes Waiting if it was widened, or else becomes Ending.

use super::decide::Finding;
use super::{GrantReport, Guest, GuestList, Obstacle};
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::api::postgresql_tenant::grants::{Access, GrantReason, GrantState, GrantStatus, GuestName};
use crate::objects::{ObjectName, Tenant};
use crate::rules::text;

/// Builds `status.grants` of the granting Tenant `owner`, sorted by guest. `report` is the result of the last check of the
/// server. It is ignored if the guest list has changed since.
pub(crate) fn entries(owner: &Tenant, list: &GuestList, report: Option<&GrantReport>) -> Vec<GrantStatus> {
    let entry = |name: &ObjectName| {
        let guest = list.guest(name);
        let stored = owner.grant_status(name);
        match report.filter(|report| report.list == *list) {
            Some(report) => entry_from_report(guest, stored, report),
            None => entry_without_report(guest, stored),
        }
    };
    owner.named_guests().iter().filter_map(entry).collect()
}

/// One entry of `status.grants`, from an up-to-date check of the server. The `stored` entry becomes Ending while its role
/// still has to lose access. `None` removes the entry.
fn entry_from_report(
    guest: Option<&Guest>,
    stored: Option<&GrantStatus>,
    report: &GrantReport,
) -> Option<GrantStatus> {
    if let Some(stored) = stored
        && let Some(obstacle) = stored.role.as_ref().and_then(|role| report.ending.get(role))
    {
        return Some(ending_entry(stored, obstacle.clone()));
    }
    Some(declared_entry(guest?, report.guests.get(&guest?.name)?.clone()))
}

/// One entry of `status.grants` while there is no up-to-date check of the server, as in an outage. The `stored` entry stays
/// if the grant is unchanged. A new or widened grant becomes Waiting, and a removed or narrowed one becomes Ending.
fn entry_without_report(guest: Option<&Guest>, stored: Option<&GrantStatus>) -> Option<GrantStatus> {
    let Some(stored) = stored.filter(|stored| stored.role.is_some()) else {
        // No role is recorded, so no access was given. The entry is Waiting, or is removed with its grant.
        return guest.map(|guest| entry_without_access(guest, stored));
    };
    if stored.is(GrantState::Ending) {
        return Some(stored.clone());
    }

    let ending = || ending_entry(stored, GrantReason::GrantPending.into());
    let Some(guest) = guest else { return Some(ending()) };
    let has_same_role = guest.role() == stored.role.as_deref();
    // A guest that was restored from a backup keeps its role's access while it waits to get its Database back.
    let has_retained_database = !guest.kept.is_empty();
    let awaits_hand_back = stored.reason == GrantReason::AwaitingHandBack.as_str() && has_retained_database;
    if !has_same_role && !awaits_hand_back {
        return Some(ending());
    }

    if guest.access.as_str() == stored.access {
        return Some(stored.clone());
    }
    let is_widened = guest.access == Access::ReadWrite;
    if !is_widened {
        return Some(ending());
    }
    let reason = if has_same_role { GrantReason::GrantPending } else { GrantReason::AwaitingHandBack };
    Some(declared_entry(guest, Finding { role: stored.role.clone(), state: Err(reason.into()) }))
}

/// The Waiting entry of a guest that has not been given access yet.
fn entry_without_access(guest: &Guest, stored: Option<&GrantStatus>) -> GrantStatus {
    let reason = guest.login.as_ref().err().copied().unwrap_or(GrantReason::GrantPending);
    // While consent is still missing, keep the stored message, which has details from the server about the group roles.
    if let Some(stored) = stored
        && reason == GrantReason::NoConsent
        && stored.reason == reason.as_str()
    {
        return GrantStatus { access: guest.access.to_string(), ..stored.clone() };
    }
    declared_entry(guest, Finding { role: guest.role().map(str::to_owned), state: Err(reason.into()) })
}

/// The status entry of a grant in `spec.grants`: Active, or Waiting with the cause.
fn declared_entry(guest: &Guest, finding: Finding) -> GrantStatus {
    let (state, reason, message) = match finding.state {
        Ok(notes) => (GrantState::Active, GrantReason::Granted, notes),
        Err(Obstacle { reason, message }) => (GrantState::Waiting, reason, message),
    };
    GrantStatus {
        tenant_ref: GuestName { namespace: guest.name.namespace.clone(), name: guest.name.name.clone() },
        access: guest.access.to_string(),
        state: state.to_string(),
        reason: reason.to_string(),
        message: text::cut(message, MAX_MESSAGE_BYTES),
        role: finding.role,
    }
}

/// Marks the `stored` entry as Ending. `obstacle` says why the access is not revoked yet.
fn ending_entry(stored: &GrantStatus, obstacle: Obstacle) -> GrantStatus {
    GrantStatus {
        state: GrantState::Ending.to_string(),
        reason: obstacle.reason.to_string(),
        message: text::cut(obstacle.message, MAX_MESSAGE_BYTES),
        ..stored.clone()
    }
}
