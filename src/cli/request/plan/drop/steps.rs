//! Decides the next write of a drop.

use serde_json::Value;

use super::checks::{check_database, holder_of, latest_release};
use crate::api::conditions::ConditionStatus;
use crate::api::names::DATABASE_FINALIZER;
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, Release, ServerIdentity};
use crate::api::raw;
use crate::cli::json::{is_deleting, text_at};
use crate::cli::request::plan::objects::{current_ready, phase, tenant_uid, uid, with_cause};
use crate::cli::request::plan::request::Progress;
use crate::status::stored;

/// The data that the user agrees to drop. If any part changes, the Database may hold other data.
pub(crate) struct Agreement {
    uid: String,
    release: Option<Release>,
    identity: Option<ServerIdentity>,
}

/// What to do with one version of the Database.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Reopen,
    Wait(Progress),
    /// Set the policy Delete if necessary, and delete this version.
    Delete,
}

impl Agreement {
    /// Fails with the reason if the Database must not be dropped.
    pub(crate) fn of(database: &Value) -> Result<Self, String> {
        check_database(database)?;
        let status: PostgreSQLDatabaseStatus = stored(database);
        Ok(Self {
            uid: uid(database).to_owned(),
            release: latest_release(&status).cloned(),
            identity: status.identity,
        })
    }

    /// Fails with the reason if the command must stop. `is_policy_set` says that the command has set Delete. It must not
    /// wait then, because a Tenant could bind the Database with that policy.
    pub(crate) fn next_step(&self, database: &Value, is_policy_set: bool) -> Result<Step, String> {
        if uid(database) != self.uid || is_deleting(database) {
            return Err("someone else has deleted it in the meantime".to_owned());
        }
        let status: PostgreSQLDatabaseStatus = stored(database);
        let is_reserved = database.pointer("/spec/tenantRef").is_some();
        if is_reserved && (is_policy_set || status.release_of(tenant_uid(database)).is_none()) {
            return Err(format!("{} has taken it in the meantime", holder_of(database)));
        }
        if latest_release(&status) != self.release.as_ref() {
            return Err("a Tenant has used it in the meantime, so it may have other data now".to_owned());
        }
        if status.identity != self.identity {
            return Err("it has come to refer to another database in the meantime".to_owned());
        }
        check_database(database)?;
        if is_reserved {
            return Ok(Step::Reopen);
        }
        // Without the finalizer, the object would vanish and leave the data.
        if has_finalizer(database) && (is_policy_set || is_available(database)) {
            return Ok(Step::Delete);
        }
        if is_policy_set {
            return Err("it has lost Covenant's finalizer in the meantime".to_owned());
        }
        let awaited = with_cause("the controller to verify the database", current_ready(database));
        Ok(Step::Wait(Progress::Pending(awaited).unless_blocked(database)))
    }
}

fn is_available(database: &Value) -> bool {
    phase(database) == DatabasePhase::Available.as_str()
        && current_ready(database).is_some_and(|ready| ready.status == ConditionStatus::True)
}

fn has_finalizer(database: &Value) -> bool {
    raw::texts(database.get("metadata"), "finalizers").any(|finalizer| finalizer.value == DATABASE_FINALIZER)
}

/// The policy that the command has to replace with Delete. `None` if it is Delete already.
pub(crate) fn policy_to_replace(database: &Value) -> Option<&str> {
    match text_at(database, "/spec/reclaimPolicy") {
        "" => Some(ReclaimPolicy::Retain.as_str()),
        policy if policy == ReclaimPolicy::Delete.as_str() => None,
        policy => Some(policy),
    }
}

/// What the deletion of the Database with this UID waits for. `None` once the controller has finished with it, even if
/// another finalizer keeps the object.
pub(crate) fn deletion_progress(deleted_uid: &str, database: &Value) -> Option<Progress> {
    if uid(database) != deleted_uid || !has_finalizer(database) {
        return None;
    }
    let awaited = with_cause("the controller to drop the database", current_ready(database));
    Some(Progress::Pending(awaited).unless_blocked(database))
}
