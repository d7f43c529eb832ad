//! The reasons not to drop a Database. Each error continues "it was not changed:".

use serde_json::Value;

use crate::api::Kind;
use crate::api::conditions::{ConditionStatus, DatabaseCondition};
use crate::api::names::{ABANDON_ANNOTATION, CONFIRMED_INSTANCE_ANNOTATION};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::deletion::Effect;
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, Release};
use crate::cli::json::{annotation, is_deleting, text_at};
use crate::cli::request::plan::objects::{
    Target, current_ready, has_hand_back_request, phase, tenant_uid, uid, unmet, with_cause,
};
use crate::cli::request::plan::waiting::{titles, waiting_for};
use crate::format::shell::quote;
use crate::status::stored;

/// What a drop depends on besides the Database.
pub(crate) struct Surroundings {
    /// The Tenants of all namespaces.
    pub(crate) tenants: Vec<Value>,
    /// `None` if the Database's Instance does not exist.
    pub(crate) instance: Option<Value>,
}

pub(super) fn target_of(database: &Value) -> Target {
    Target::of(Kind::PostgreSQLDatabase, database)
}

pub(crate) fn instance_of(database: &Value) -> Target {
    Target::new(Kind::PostgreSQLInstance, "", text_at(database, "/spec/instanceRef/name"))
}

/// The Tenant in `spec.tenantRef`.
pub(super) fn holder_of(database: &Value) -> Target {
    let namespace = text_at(database, "/spec/tenantRef/namespace");
    Target::new(Kind::PostgreSQLTenant, namespace, text_at(database, "/spec/tenantRef/name"))
}

/// The record of the last Tenant's deletion. A re-opening moves it to another field, but does not change it.
pub(super) fn latest_release(status: &PostgreSQLDatabaseStatus) -> Option<&Release> {
    status.release.as_ref().or(status.last_release.as_ref())
}

/// Fails unless nobody uses the Database, and the controller would drop its data.
pub(super) fn check_database(database: &Value) -> Result<(), String> {
    let target = target_of(database);
    let status: PostgreSQLDatabaseStatus = stored(database);
    if Effect::of_object(database).is_none() {
        return Err(
            "this version of covenant cannot read its policy or status. Use the version of the controller"
                .to_owned(),
        );
    }
    if has_hand_back_request(database) || status.hand_back_pending == Some(true) {
        return Err(format!(
            "it is being handed back to a Tenant. To follow that: {}",
            target.command("status")
        ));
    }
    require_unused(database, &status)?;
    if status.was_released_unverified() {
        return Err(format!(
            "it never became ready, so no team has had its password. To free its names, which drops nothing on the \
             server: kubectl delete pgdb {}",
            quote(&target.name)
        ));
    }
    if status.identity.is_none() {
        return Err("Covenant has not verified its database, as after a restore without the status, and cannot drop it \
            until then. Covenant verifies it when it is handed back or re-opened; see docs/operate/backup-and-restore.md"
            .to_owned());
    }
    require_unabandoned(database)?;
    match unmet(database, DatabaseCondition::LoginVerified) {
        Some(login) => Err(with_cause("its last check failed, which must be repaired first", Some(login))),
        None => Ok(()),
    }
}

/// Fails unless the Database is Released, Available, or on its way from the one to the other.
fn require_unused(database: &Value, status: &PostgreSQLDatabaseStatus) -> Result<(), String> {
    let phase = DatabasePhase::from_word(phase(database)).unwrap_or(DatabasePhase::Pending);
    let is_reserved = database.pointer("/spec/tenantRef").is_some();
    let is_unused = match phase {
        DatabasePhase::Released if is_reserved => status.release_of(tenant_uid(database)).is_some(),
        // The controller has not seen the re-opening yet.
        DatabasePhase::Released => status.release.is_some(),
        DatabasePhase::Pending => {
            !is_reserved && status.tenant_ref.is_none() && status.last_release.is_some()
        }
        DatabasePhase::Available => !is_reserved && status.tenant_ref.is_none(),
        _ => false,
    };
    if is_unused {
        return Ok(());
    }
    let status_command = target_of(database).command("status");
    if is_reserved {
        return Err(format!(
            "it belongs to {}, and its phase is {phase}. If the data is to go, have that Tenant deleted first. If it is \
             gone already, check what is delaying the release: {status_command}",
            holder_of(database)
        ));
    }
    Err(format!(
        "it is {phase}, and neither Available nor Released from a Tenant. To see why: {status_command}"
    ))
}

fn require_unabandoned(database: &Value) -> Result<(), String> {
    if annotation(database, ABANDON_ANNOTATION).is_none() {
        return Ok(());
    }
    Err(format!(
        "it has the annotation abandon, which keeps the data. Ask the person who set it. If the data is to go after \
         all, remove the annotation: kubectl annotate pgdb {} {ABANDON_ANNOTATION}-",
        quote(&target_of(database).name)
    ))
}

/// Fails if a Tenant wants the Database, or if its server cannot be used.
pub(crate) fn check_surroundings(database: &Value, surroundings: &Surroundings) -> Result<(), String> {
    let waiting = waiting_for(&target_of(database), &surroundings.tenants);
    if !waiting.is_empty() {
        return Err(format!(
            "it is named in spec.databaseRef of {}, which would get the data. If the data is to go, ask the team to \
             delete each such Tenant, and check that no GitOps tool recreates it",
            titles(&waiting)
        ));
    }
    let title = instance_of(database);
    let Some(instance) = &surroundings.instance else {
        return Err(format!(
            "there is no {title}, which Covenant needs to reach the server. Create it again first"
        ));
    };
    if current_ready(instance).is_none_or(|ready| ready.status != ConditionStatus::True) {
        return Err(format!(
            "{title} is not Ready. Repair that first. To see why: {}",
            title.command("status")
        ));
    }
    let recorded = text_at(database, "/status/instanceUID");
    let confirmed = annotation(database, CONFIRMED_INSTANCE_ANNOTATION).and_then(Value::as_str);
    if recorded != uid(instance) && confirmed != Some(uid(instance)) {
        return Err(format!(
            "{title} was created again, and may lead to another server. If it is the same server, first set the Database's \
             annotation confirmed-instance-uid; see docs/reference/annotations.md"
        ));
    }
    Ok(())
}

/// For a Database that is being deleted already: fails unless waiting leads to a drop.
pub(crate) fn check_deletion(database: &Value, tenants: &[Value]) -> Result<(), String> {
    let status_command = target_of(database).command("status");
    if tenants.iter().any(|tenant| uid(tenant) == tenant_uid(database) && !is_deleting(tenant)) {
        return Err(format!(
            "it is being deleted, but {} still uses it. To see what will happen to the data: {status_command}",
            holder_of(database)
        ));
    }
    if Effect::of_object(database) != Some(Effect::Drops) {
        return Err(format!(
            "it is being deleted already, with a policy or an annotation that prevents a drop. To follow the \
             deletion: {status_command}"
        ));
    }
    Ok(())
}
