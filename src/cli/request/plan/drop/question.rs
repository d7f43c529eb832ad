//! Says what a drop will destroy, for the confirmation and for a dry run.

use serde_json::Value;

use super::checks::Surroundings;
use super::view::DatabaseView;
use crate::api::Kind;
use crate::api::postgresql_tenant::effective::EffectiveTenant;
use crate::cli::json::{is_deleting, text_at};
use crate::cli::request::plan::hand_back::asks_for;
use crate::cli::request::plan::objects::Target;
use crate::cli::request::plan::waiting::{titles, waiting_for};

pub(crate) fn effect(database: &DatabaseView, surroundings: &Surroundings) -> String {
    let status = &database.status;
    let mut sentences = vec![format!(
        "this drops the database {:?} on {}{}, with all its data, for good.",
        database.name,
        database.instance,
        surroundings.instance.as_ref().map(address).unwrap_or_default()
    )];

    let role = &database.login_role;
    sentences.push(if database.is_import {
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
        .filter(|tenant| may_be_guest(tenant, database))
        .map(|tenant| Target::of(Kind::PostgreSQLTenant, tenant))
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
    let host = text_at(instance, "/spec/endpoint/host");
    match instance.pointer("/spec/endpoint/port") {
        Some(port) => format!(" ({host}, port {port})"),
        None => format!(" ({host})"),
    }
}

/// The sentences about the last Tenant, and about a recreated one.
fn former_tenant(database: &DatabaseView, tenants: &[Value]) -> Vec<String> {
    let release = database.latest_release();
    let Some(former) = release.and_then(|release| release.tenant_ref.as_ref()) else {
        return vec!["No former Tenant is recorded.".to_owned()];
    };

    let former = Target::new(Kind::PostgreSQLTenant, &former.namespace, &former.name);
    let time = release.and_then(|release| release.released_at.as_deref()).unwrap_or("an unknown time");
    let mut sentences = vec![format!("It belonged to {former} until {time}.")];

    let waits = |tenant: &Value| {
        Target::of(Kind::PostgreSQLTenant, tenant) == former
            && !is_deleting(tenant)
            && asks_for(tenant, &database.objects.object)
    };
    if tenants.iter().any(waits) {
        sentences.push(format!("A new {former} waits for this data, and will start empty instead."));
    }
    sentences
}

/// A Tenant with `spec.databaseRef` does not name its Instance, so it counts on any.
fn may_be_guest(tenant: &Value, database: &DatabaseView) -> bool {
    let instance = EffectiveTenant::of_object(tenant).instance();
    text_at(tenant, "/spec/delivery/database") == database.name
        && instance.is_none_or(|name| name == database.instance.name)
}
