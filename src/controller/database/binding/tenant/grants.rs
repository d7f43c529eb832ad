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
use crate::controller::database::grants::{Obstacle, entries};
use crate::controller::database::objects::{Database, Tenant};
use crate::rules::text::first_of;

/// The maximum number of guests that one Event names.
const NAMES: usize = 3;

/// The write that brings the status up to date, if one is needed.
pub(super) fn record(planner: &Planner<'_>) -> Option<Step> {
    let tenant = planner.tenant;
    let Some(own) = planner.carrying.iter().find(|database| tenant.records(database)) else {
        return without_database(tenant);
    };
    as_owner(planner, own).or_else(|| as_guest(planner, own))
}

/// A Tenant that has lost its Database cannot tell whether its grants are still active.
fn without_database(tenant: &Tenant) -> Option<Step> {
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

fn as_owner(planner: &Planner<'_>, own: &Database) -> Option<Step> {
    let tenant = planner.tenant;
    let stored = &tenant.status.grants;
    let grants = entries(tenant, &planner.graph.guest_list(own), planner.context.grants.as_ref());
    if grants == *stored {
        return None;
    }
    let is_same =
        |one: &GrantStatus, other: &GrantStatus| one.role == other.role && one.access == other.access;
    let ended = stored
        .iter()
        .filter(|old| !old.is(GrantState::Waiting) && !grants.iter().any(|new| new.role == old.role));
    let begun = grants.iter().filter(|new| {
        new.is(GrantState::Active)
            && !stored.iter().any(|old| old.is(GrantState::Active) && is_same(old, new))
    });
    let ended = sentence("Access has ended for", ended);
    let begun = sentence("Access is active for", begun);
    let reason = if begun.is_some() { EventReason::GrantActive } else { EventReason::GrantEnded };
    let message = begun.into_iter().chain(ended).collect::<Vec<_>>().join(" ");
    let step = tenant
        .write_status(StepName::ReportStatus, PostgreSQLTenantStatus { grants, ..tenant.status.clone() });
    Some(if message.is_empty() { step } else { step.with_event(reason, message) })
}

fn sentence<'a>(opening: &str, entries: impl Iterator<Item = &'a GrantStatus>) -> Option<String> {
    let guests: Vec<String> = entries.map(|entry| format!("{} ({})", entry.guest(), entry.access)).collect();
    if guests.is_empty() {
        return None;
    }
    Some(format!("{opening} {}.", first_of(guests.into_iter(), NAMES)))
}

fn as_guest(planner: &Planner<'_>, own: &Database) -> Option<Step> {
    let tenant = planner.tenant;
    let stored = tenant.status.granted_access.as_ref();
    let with = |granted_access| {
        tenant.write_status(
            StepName::ReportStatus,
            PostgreSQLTenantStatus { granted_access, ..tenant.status.clone() },
        )
    };
    if let Some(Ok(GrantStatus { access, .. })) = declared(planner, own) {
        if stored == Some(access) {
            return None;
        }
        let message =
            format!("The Tenant has {access} access to the database {:?}.", tenant.shared_database(own)?);
        return Some(with(Some(access.clone())).with_event(EventReason::GrantActive, message));
    }
    let message = format!("The Tenant's {} access to another Tenant's database has ended.", stored?);
    // The host's Database may have been abandoned, so the Tenant's own last check must agree.
    let is_out = !own.status.has_grants
        || tenant.shared_database(own).is_none()
        || tenant.reason() == Some(TenantReason::DatabaseNotAccessible);
    // This field is what shows that the access has ended, so Ready must report that first.
    let is_unreported = tenant.reason() == Some(TenantReason::Ready) && has_ended_unchecked(planner, own);
    if is_named(planner, own) || !is_out || is_unreported {
        return None;
    }
    Some(with(None).with_event(EventReason::GrantEnded, message))
}

/// Whether a Database names the Tenant's role as a guest, as it does until the server has confirmed that the role is out.
fn is_named(planner: &Planner<'_>, own: &Database) -> bool {
    planner.graph.databases_on(&own.instance).any(|host| host.status.guest_roles.contains(&own.login_role))
}

/// Whether Covenant has ended the grant to this Tenant, and the check since then could not try the login.
pub(super) fn has_ended_unchecked(planner: &Planner<'_>, own: &Database) -> bool {
    planner.tenant.status.granted_access.is_some()
        && planner.tenant.shared_database(own).is_some()
        && planner.context.observation.verification().is_none()
        && !own.status.has_grants
        && declared(planner, own).is_none()
        && !is_named(planner, own)
}

/// The owner's active entry for this Tenant, or why it is not active. `None` if the owner declares no grant to it.
pub(super) fn declared<'a>(planner: &Planner<'a>, own: &Database) -> Option<Result<&'a GrantStatus, String>> {
    let name = planner.tenant.metadata.key().1;
    let Some((_, Some(owner))) = planner.graph.host_of(own) else { return None };
    let access = owner.grants.get(&name)?;
    let waits = |cause: &str| Err(format!("The grant to this Tenant is not active yet. {cause}"));
    let entry = owner.grant_status(&name).filter(|entry| entry.reason != GrantReason::NoConsent.as_str());
    Some(match entry {
        Some(entry) if entry.reason == GrantReason::RevocationRequired.as_str() => waits(&format!(
            "{} To do that: {}",
            entry.message,
            Request::Revoke.on_tenant(&name.namespace, &name.name)
        )),
        Some(entry) if !entry.is(GrantState::Active) => waits(&entry.message),
        Some(entry) if entry.access == access.as_str() && entry.role.as_ref() == Some(&own.login_role) => {
            Ok(entry)
        }
        _ => waits(&Obstacle::from(GrantReason::GrantPending).message),
    })
}
