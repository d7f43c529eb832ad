//! The reasons not to drop a Database. Each error continues "it was not changed:".

use serde_json::Value;

use crate::api::conditions::{Condition, ConditionStatus, DatabaseCondition, DatabaseReason};
use crate::api::names::ABANDON_ANNOTATION;
use crate::api::phases::DatabasePhase;
use crate::cli::json::{is_deleting, uid};
use crate::cli::request::plan::objects::{current_ready, unmet};
use crate::cli::request::plan::waiting::{titles, waiting_for};
use crate::cli::status::lost_database::{loss, way_out};
use crate::cli::view::DatabaseView;
use crate::format::shell::quote;
use crate::objects::Effect;

/// What a drop depends on besides the Database.
pub(crate) struct Surroundings {
    /// The Tenants of all namespaces.
    pub(crate) tenants: Vec<Value>,
    /// `None` if the Database's Instance does not exist.
    pub(crate) instance: Option<Value>,
}

/// Whether the holder is leaving, and the controller has yet to release the Database. `tenant` has the holder's name.
pub(crate) fn is_being_released(database: &DatabaseView<'_>, tenant: Option<&Value>) -> bool {
    let is_in_use = tenant.is_some_and(|tenant| is_used_by(database, tenant));
    let is_held = database.tenant_ref.is_some() && database.phase() != Some(DatabasePhase::Released);
    is_held && !is_in_use && !database.metadata.is_deleting
}

fn is_used_by(database: &DatabaseView<'_>, tenant: &Value) -> bool {
    database.is_assigned_to(uid(tenant)) && !is_deleting(tenant)
}

/// Fails unless nobody uses the Database, and the controller would drop its data.
pub(super) fn check_database(database: &DatabaseView<'_>) -> Result<(), String> {
    let (target, status) = (&database.target, &database.status);
    if Effect::of_object(database.object).is_none() {
        return Err(
            "this version of covenant cannot read its policy or status. Use the version of the controller"
                .to_owned(),
        );
    }

    if database.wants_hand_back || database.is_being_handed_back() {
        return Err(format!(
            "it is being handed back to a Tenant. To follow that: {}",
            target.command("status")
        ));
    }
    if let Some(cause) = loss_of(database) {
        return Err(format!("{cause} {}", way_out(database)));
    }
    require_unused(database)?;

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
    require_working_login(database)
}

/// The controller's report, if the database of a Database without a Tenant is lost.
pub(super) fn loss_of(database: &DatabaseView<'_>) -> Option<String> {
    loss(database).map(failed_check)
}

fn failed_check(condition: &Condition) -> String {
    format!("its last check failed ({}): {}", condition.reason, condition.message)
}

/// Fails unless the Database is Released, Available, or on its way from the one to the other.
fn require_unused(database: &DatabaseView<'_>) -> Result<(), String> {
    let status = &database.status;
    let phase = database.phase().unwrap_or(DatabasePhase::Pending);
    let is_reserved = database.tenant_ref.is_some();
    let is_unused = match phase {
        DatabasePhase::Released if is_reserved => database.release_of_holder().is_some(),
        // The controller has not seen the re-opening yet.
        DatabasePhase::Released => status.release.is_some(),
        DatabasePhase::Pending => {
            !is_reserved && status.tenant_ref.is_none() && database.former_team().is_some()
        }
        DatabasePhase::Available => !is_reserved && status.tenant_ref.is_none(),
        _ => false,
    };
    if is_unused {
        return Ok(());
    }

    let status_command = database.target.command("status");
    if let Some(holder) = database.holder() {
        return Err(format!(
            "it belongs to {holder}, and its phase is {phase}. If the data is to go, have that Tenant deleted first. If it is \
             gone already, check what is delaying the release: {status_command}"
        ));
    }
    Err(format!(
        "it is {phase}, and neither Available nor Released from a Tenant. To see why: {status_command}"
    ))
}

fn require_unabandoned(database: &DatabaseView<'_>) -> Result<(), String> {
    if !database.is_abandoned {
        return Ok(());
    }
    Err(format!(
        "it has the annotation abandon, which keeps the data. Ask the person who set it. If the data is to go after \
         all, remove the annotation: kubectl annotate pgdb {} {ABANDON_ANNOTATION}-",
        quote(&database.target.name)
    ))
}

/// Fails with the way out if the last check of a Released Database has failed. It would not become Available.
fn require_working_login(database: &DatabaseView<'_>) -> Result<(), String> {
    let Some(login) = unmet(database.object, DatabaseCondition::LoginVerified) else { return Ok(()) };

    let target = &database.target;
    let advice = match DatabaseReason::from_word(&login.reason) {
        Some(DatabaseReason::CredentialRefused) if database.is_import() => {
            "Ask an administrator of the PostgreSQL server to check that the role may log in, and put its current \
             password into the credential that spec.credentialRef names"
                .to_owned()
        }
        Some(DatabaseReason::CredentialRefused) => format!(
            "If the role is disabled, ask an administrator of the PostgreSQL server to give it LOGIN. Otherwise set a \
             new password before the drop: {}",
            target.command("revoke")
        ),
        Some(DatabaseReason::DatabaseLost) => way_out(database),
        _ => format!("Repair that first. For details: {}", target.command("status")),
    };
    Err(format!("{} {advice}", failed_check(&login)))
}

/// Fails if a Tenant wants a Database whose drop has not begun, or if its server cannot be used.
pub(crate) fn check_surroundings(
    database: &DatabaseView<'_>,
    surroundings: &Surroundings,
) -> Result<(), String> {
    // Any team can name any Database, so a waiting Tenant must not be able to keep a drop from finishing.
    let waiting = waiting_for(&database.target, &surroundings.tenants);
    if !waiting.is_empty() && !database.is_marked_for_drop {
        return Err(format!(
            "it is named in spec.databaseRef of {}, which waits for the data. If the data is to go, ask the team to \
             delete each such Tenant, and check that no GitOps tool recreates it",
            titles(&waiting)
        ));
    }

    let title = database.instance_target();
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

    let trusted = [&database.status.instance_uid, &database.confirmed_instance].map(Option::as_deref);
    if !trusted.contains(&Some(uid(instance))) {
        return Err(format!(
            "{title} was created again, and may lead to another server. If it is the same server, first set the Database's \
             annotation confirmed-instance-uid; see docs/reference/annotations.md"
        ));
    }
    Ok(())
}

/// For a Database that is being deleted already: fails unless waiting leads to a drop.
pub(crate) fn check_deletion(database: &DatabaseView<'_>, tenants: &[Value]) -> Result<(), String> {
    let status_command = database.target.command("status");
    if let Some(holder) = database.holder()
        && tenants.iter().any(|tenant| is_used_by(database, tenant))
    {
        return Err(format!(
            "it is being deleted, but {holder} still uses it. To see what will happen to the data: {status_command}"
        ));
    }

    if Effect::of_object(database.object) != Some(Effect::Drops) {
        return Err(format!(
            "it is being deleted already, with a policy or an annotation that prevents a drop. To follow the \
             deletion: {status_command}"
        ));
    }
    Ok(())
}
