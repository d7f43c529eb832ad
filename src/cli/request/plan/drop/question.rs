//! Says what a drop will destroy, for the confirmation and for a dry run.

use serde_json::Value;

use super::checks::Surroundings;
use crate::api::postgresql_instance::EffectiveInstance;
use crate::cli::request::plan::hand_back::asks_for;
use crate::cli::request::plan::waiting::{titles, waiting_for};
use crate::cli::view::{DatabaseView, Target, TenantView};

pub(crate) fn effect(database: &DatabaseView<'_>, surroundings: &Surroundings) -> String {
    let status = &database.status;
    let mut sentences = vec![format!(
        "this drops the database {:?} on {}{}, with all its data, for good.",
        database.spec.database.unwrap_or_default(),
        database.instance(),
        surroundings.instance.as_ref().map_or_default(address)
    )];

    let role = database.spec.login_role.unwrap_or_default();
    sentences.push(if database.is_import() {
        format!("The imported role {role:?} stays, with its password.")
    } else if let Some(twin) = &status.twin_role {
        format!("The roles {role:?} and {twin:?} are dropped too.")
    } else {
        format!("The role {role:?} is dropped too.")
    });

    sentences.extend(former_tenant(database, &surroundings.tenants));
    let waiting = waiting_for(&database.target, &surroundings.tenants);
    if !waiting.is_empty() {
        sentences.push(format!(
            "These Tenants name it in spec.databaseRef, and get nothing if you drop it: {}.",
            titles(&waiting)
        ));
    }

    let guests: Vec<Target> = surroundings
        .tenants
        .iter()
        .map(TenantView::of)
        .filter(|tenant| may_be_guest(tenant, database))
        .map(|tenant| tenant.target)
        .collect();
    if !guests.is_empty() {
        sentences
            .push(format!("These Tenants ask to be guests in a database of this name: {}.", titles(&guests)));
    }
    if !status.guest_roles.is_empty() {
        sentences
            .push(format!("These roles of guests may still have access: {}.", status.guest_roles.join(", ")));
    }

    sentences.join(" ")
}

fn address(instance: &Value) -> String {
    let host = EffectiveInstance::of_object(instance).host.unwrap_or_default();
    match instance.pointer("/spec/endpoint/port") {
        Some(port) => format!(" ({host}, port {port})"),
        None => format!(" ({host})"),
    }
}

/// The sentences about the last Tenant, and about a recreated one.
fn former_tenant(database: &DatabaseView<'_>, tenants: &[Value]) -> Vec<String> {
    let release = database.latest_release();
    let Some(former) = release.and_then(|release| release.tenant_ref.as_ref()) else {
        return vec!["No former Tenant is recorded.".to_owned()];
    };

    let former = Target::tenant(&former.namespace, &former.name);
    let time = release.and_then(|release| release.released_at.as_deref()).unwrap_or("an unknown time");
    let mut sentences = vec![format!("It belonged to {former} until {time}.")];

    let waits = |tenant: TenantView<'_>| {
        tenant.target == former && !tenant.is_deleting && asks_for(&tenant, database)
    };
    if tenants.iter().map(TenantView::of).any(waits) {
        sentences.push(format!("A new {former} waits for this data, and will start empty instead."));
    }
    sentences
}

/// A Tenant with `spec.databaseRef` does not name its Instance, so it counts on any.
fn may_be_guest(tenant: &TenantView<'_>, database: &DatabaseView<'_>) -> bool {
    tenant.host_database().is_some_and(|name| database.spec.database == Some(name))
        && tenant.spec.instance().is_none_or(|name| database.spec.instance == Some(name))
}
