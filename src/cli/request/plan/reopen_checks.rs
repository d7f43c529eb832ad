//! The reasons not to re-open a Database.

use serde_json::Value;

use super::hand_back::HandBack;
use super::objects::{Objects, require_released, require_undeleted};
use super::waiting::{waiting_for, why_not_waiting};
use crate::cli::view::{DatabaseView, Target};
use crate::objects::{Availability, Closure, ObjectName, Reservation};

/// Fails with the reason if the Database cannot be offered to `recipient`, or without one to any Tenant.
pub(super) fn check(objects: &Objects, recipient: Option<&Target>, tenants: &[Value]) -> Result<(), String> {
    let database = &DatabaseView::of(&objects.object);
    check_undisturbed(database)?;
    if !is_closed(database) {
        require_released(database)?;
    }

    let Some(recipient) = recipient else { return Ok(()) };
    refuse_recreated(objects, recipient, tenants)?;
    // A hold must be able to end without opening the Database to all, even if its Tenant is gone.
    if is_reserved_for(database, recipient) {
        return refuse_unchanged(database, recipient);
    }
    why_not_waiting(&objects.target, recipient, tenants).map_or(Ok(()), Err)
}

/// Whether the Database has no Tenant, and something keeps at least some Tenants away that a request can change.
fn is_closed(database: &DatabaseView<'_>) -> bool {
    match database.availability() {
        Availability::Open | Availability::Closed(Closure::Assigned | Closure::Deleting) => false,
        Availability::Closed(Closure::Unverified) => {
            database.former_team().is_some() || database.reservation != Reservation::Anyone
        }
        Availability::Reserved(_) | Availability::Closed(_) => true,
    }
}

/// Whether the Database has no Tenant, and its annotation `reserved-for` names `recipient` already.
fn is_reserved_for(database: &DatabaseView<'_>, recipient: &Target) -> bool {
    let name = ObjectName::new(recipient.namespace.as_deref().unwrap_or_default(), &recipient.name);
    database.tenant_ref.is_none() && database.reservation == Reservation::Only(name)
}

/// Fails for a take-over that is reserved for the Tenant that had the data last. That Tenant keeps its password.
fn refuse_unchanged(database: &DatabaseView<'_>, recipient: &Target) -> Result<(), String> {
    let keeps_password = database.former_uid.is_some() && database.status.former_password.is_none();
    let is_available = matches!(database.availability(), Availability::Reserved(_));
    if !(keeps_password && is_available) || database.is_import() {
        return Ok(());
    }
    Err(format!(
        "it is reserved already for {recipient}, which had the data last and keeps its password. If that was another \
         team, run: {}",
        database.target.command("revoke")
    ))
}

/// Fails if `recipient` is the recreated Tenant, and only a hand-back can give it the Database.
fn refuse_recreated(objects: &Objects, recipient: &Target, tenants: &[Value]) -> Result<(), String> {
    let is_recreated =
        objects.peer_target().as_ref() == Some(recipient) && HandBack::plan(objects, tenants).is_ok();
    if !is_recreated || waiting_for(&objects.target, tenants).contains(recipient) {
        return Ok(());
    }
    Err(format!(
        "{recipient} was created again, and waits for a hand-back instead of a re-opening. If it is the same team's, \
         run: {}",
        objects.target.command("hand-back")
    ))
}

pub(super) fn check_undisturbed(database: &DatabaseView<'_>) -> Result<(), String> {
    require_undeleted(database)?;
    if database.wants_hand_back { Err("it is being handed back".to_owned()) } else { Ok(()) }
}
