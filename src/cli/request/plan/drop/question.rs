//! Says what a drop will destroy, for the confirmation and for a dry run.

use serde_json::Value;

use super::checks::Surroundings;
use crate::api::postgresql_instance::EffectiveInstance;
use crate::cli::request::plan::waiting::{titles, waiting_for};
use crate::cli::view::{DatabaseView, Target, TenantView};

pub(crate) fn effect(database: &DatabaseView<'_>, surroundings: &Surroundings) -> String {
    let status = &database.status;
    let mut sentences = vec![format!(
        "this drops the database {:?} on {}{}, with all its data, for good.",
        database.database.as_str(),
        database.instance_target(),
        surroundings.instance.as_ref().map_or_default(address)
    )];

    let role = database.login_role.as_str();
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
    let Some(former) = database.released_tenant() else {
        return vec!["No former Tenant is recorded.".to_owned()];
    };

    let former = Target::tenant(&former.namespace, &former.name);
    let time =
        database.latest_release().and_then(|it| it.released_at.as_deref()).unwrap_or("an unknown time");
    let mut sentences = vec![format!("It belonged to {former} until {time}.")];

    let waits = |tenant: TenantView<'_>| {
        tenant.target == former && !tenant.metadata.is_deleting && database.is_asked_for_by(&tenant)
    };
    if tenants.iter().map(TenantView::of).any(waits) {
        sentences.push(format!("A new {former} waits for this data, and will start empty instead."));
    }
    sentences
}

/// A Tenant with `spec.databaseRef` does not name its Instance, so it counts on any.
fn may_be_guest(tenant: &TenantView<'_>, database: &DatabaseView<'_>) -> bool {
    tenant.delivery.database.as_ref() == Some(&database.database)
        && tenant.instance().is_none_or(|name| database.instance == name)
}
