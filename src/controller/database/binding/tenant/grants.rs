//! Reports grants on both sides: in the owner's `status.grants`, in the guest's `status.grantedAccess`, and in Events.
//!
//! These writes come before the Tenant's others, so a current `observedGeneration` implies current grants. They leave the
//! conditions alone, so no grant can make an owner not Ready.

use super::Planner;
use crate::api::conditions::TenantReason;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::grants::{GrantReason, GrantState, GrantStatus};
use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::binding::step::{EventReason, Step, StepName};
use crate::controller::database::grants::{ASK_THE_OWNER, Obstacle, entries};
use crate::objects::{Database, Tenant};
use crate::rules::text::first_of;

/// The maximum number of guests that one Event names.
const NAMES: usize = 3;

/// Plans the write that updates the grants in the Tenant's status: first those that it gives to other Tenants, then the one
/// that it receives. Returns `None` if both are up to date.
pub(super) fn plan_status_update(planner: &Planner<'_>) -> Option<Step> {
    let tenant = planner.tenant;
    let Some(own) = planner.assigned_databases.iter().find(|database| tenant.records(database)) else {
        return mark_grants_waiting(tenant);
    };
    update_given_grants(planner, own).or_else(|| update_received_grant(planner, own))
}

/// Plans the write that changes each Active entry of `status.grants` to Waiting, for a Tenant that has lost its Database and
/// so cannot verify them. Returns `None` if no entry is Active.
fn mark_grants_waiting(tenant: &Tenant) -> Option<Step> {
    let mut grants = tenant.status.grants.clone();
    for entry in grants.iter_mut().filter(|entry| entry.is(GrantState::Active)) {
        let Obstacle { reason, message } = GrantReason::OwnerNotReady.into();
        entry.state = GrantState::Waiting.to_string();
        entry.reason = reason.to_string();
        entry.message = message;
    }
    if grants == tenant.status.grants {
        return None;
    }
    let status = PostgreSQLTenantStatus { grants, ..tenant.status.clone() };
    Some(tenant.write_status(StepName::ReportStatus, status))
}

/// Plans the write of `status.grants`, which lists the other Tenants (guests) with access to the Database `own`. An Event
/// names the guests whose access has begun or ended. Returns `None` if nothing has changed.
fn update_given_grants(planner: &Planner<'_>, own: &Database) -> Option<Step> {
    let tenant = planner.tenant;
    let stored = &tenant.status.grants;
    let grants = entries(tenant, &planner.graph.guest_list(own), planner.context.grants.as_ref());
    if grants == *stored {
        return None;
    }

    let is_same =
        |one: &GrantStatus, other: &GrantStatus| one.role == other.role && one.access == other.access;
    // Removing a Waiting entry is not reported, because that grant was not active.
    let ended = stored
        .iter()
        .filter(|old| !old.is(GrantState::Waiting) && !grants.iter().any(|new| new.role == old.role));
    let begun = grants.iter().filter(|new| {
        new.is(GrantState::Active)
            && !stored.iter().any(|old| old.is(GrantState::Active) && is_same(old, new))
    });

    let ended = list_guests("Access has ended for", ended);
    let begun = list_guests("Access is active for", begun);
    let reason = if begun.is_some() { EventReason::GrantActive } else { EventReason::GrantEnded };
    let message = begun.into_iter().chain(ended).collect::<Vec<_>>().join(" ");
    let step = tenant
        .write_status(StepName::ReportStatus, PostgreSQLTenantStatus { grants, ..tenant.status.clone() });
    Some(if message.is_empty() { step } else { step.with_event(reason, message) })
}

/// A sentence that starts with `opening`, and lists the Tenants in `entries` with their access. `None` if there are none.
fn list_guests<'a>(opening: &str, entries: impl Iterator<Item = &'a GrantStatus>) -> Option<String> {
    let guests: Vec<String> = entries.map(|entry| format!("{} ({})", entry.guest(), entry.access)).collect();
    if guests.is_empty() {
        return None;
    }
    Some(format!("{opening} {}.", first_of(guests.into_iter(), NAMES)))
}

/// Plans the write of `status.grantedAccess`, this Tenant's access to another Tenant's database, with an Event. The field is
/// set when the owner's grant becomes active, and cleared only once the access is confirmed to have ended. Returns `None` if
/// no write is due.
fn update_received_grant(planner: &Planner<'_>, own: &Database) -> Option<Step> {
    let tenant = planner.tenant;
    let stored = tenant.status.granted_access.as_ref();
    let write_access = |granted_access| {
        tenant.write_status(
            StepName::ReportStatus,
            PostgreSQLTenantStatus { granted_access, ..tenant.status.clone() },
        )
    };

    if let Some(Ok(GrantStatus { access, .. })) = find_received_grant(planner, own) {
        if stored == Some(access) {
            return None;
        }
        let message =
            format!("The Tenant has {access} access to the database {:?}.", tenant.shared_database(own)?);
        return Some(write_access(Some(access.clone())).with_event(EventReason::GrantActive, message));
    }

    // No grant is active. If none is stored either, there is nothing to clear.
    let message = format!("The Tenant's {} access to another Tenant's database has ended.", stored?);
    if !may_clear_granted_access(planner, own) {
        return None;
    }
    Some(write_access(None).with_event(EventReason::GrantEnded, message))
}

/// Whether `status.grantedAccess` may be cleared for a Tenant whose grant on another Tenant's database is no longer active.
/// `own` is this Tenant's own Database.
fn may_clear_granted_access(planner: &Planner<'_>, own: &Database) -> bool {
    let tenant = planner.tenant;
    // The other Database lists this Tenant's role until the server has confirmed that the access is revoked.
    if is_listed_as_guest(planner, own) {
        return false;
    }

    // That list also vanishes if the other Database is deleted without revoking anything. So require a sign on this side
    // too: the role has no grants, the Tenant no longer asks for the shared database, or it cannot connect to it.
    let has_lost_access = !own.status.has_grants
        || tenant.shared_database(own).is_none()
        || tenant.reason() == Some(TenantReason::DatabaseNotAccessible);
    // If no test login is possible, only the leftover `grantedAccess` shows that access was lost. Keep it until the Tenant
    // has reported that, or the Tenant could stay Ready without access.
    let is_loss_unreported =
        matches!(tenant.reason(), Some(TenantReason::Ready | TenantReason::ServerNotAnswering))
            && has_ended_unchecked(planner, own);
    has_lost_access && !is_loss_unreported
}

/// Whether any Database on the Instance lists the Tenant's role in `status.guestRoles`. A role stays listed until the server
/// has confirmed that its access is revoked.
fn is_listed_as_guest(planner: &Planner<'_>, own: &Database) -> bool {
    planner.graph.databases_on(&own.instance).any(|host| host.status.guest_roles.contains(&own.login_role))
}

/// Whether this Tenant's access to another Tenant's database was revoked, but no test login could confirm that. Its status
/// then still shows `grantedAccess`, although neither the owner nor any Database records the grant.
pub(super) fn has_ended_unchecked(planner: &Planner<'_>, own: &Database) -> bool {
    planner.tenant.status.granted_access.is_some()
        && planner.tenant.shared_database(own).is_some()
        && planner.context.observation.verification().is_none()
        && !own.status.has_grants
        && find_received_grant(planner, own).is_none()
        && !is_listed_as_guest(planner, own)
}

/// Looks up the grant to this Tenant from the owner of the database in `spec.delivery.database`. Returns the owner's status
/// entry if the grant is active, `Err` with a message if it is not active yet, and `None` if the owner's spec has no such
/// grant.
pub(super) fn find_received_grant<'a>(
    planner: &Planner<'a>,
    own: &Database,
) -> Option<Result<&'a GrantStatus, String>> {
    let name = planner.tenant.metadata.key().1;
    let Some((_shared_database, Some(owner))) = planner.graph.host_of(own) else { return None };
    let access = owner.grants.get(&name)?;

    let waits = |cause: &str| Err(format!("The grant to this Tenant is not active yet. {cause}"));
    // Ignore a NoConsent entry. It is stale: it was written before this Tenant asked for the owner's database.
    let entry = owner.grant_status(&name).filter(|entry| entry.reason != GrantReason::NoConsent.as_str());
    Some(match entry {
        Some(entry) if entry.reason == GrantReason::RevocationRequired.as_str() => waits(&format!(
            "{} To do that: {}",
            entry.message,
            Request::Revoke.on_tenant(&name.namespace, &name.name)
        )),
        Some(entry) if entry.reason == GrantReason::OwnerNotReady.as_str() => waits(ASK_THE_OWNER),
        Some(entry) if !entry.is(GrantState::Active) => waits(&entry.message),
        Some(entry) if entry.access == access.as_str() && entry.role.as_ref() == Some(&own.login_role) => {
            Ok(entry)
        }
        // The owner's status has no current entry, or one for another access level or role.
        _ => waits(&Obstacle::from(GrantReason::GrantPending).message),
    })
}
