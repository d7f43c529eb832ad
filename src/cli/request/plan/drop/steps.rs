//! Decides the next write of a drop.

use super::checks::{check_database, loss_of};
use crate::api::conditions::{ConditionStatus, DatabaseCondition, DatabaseReason};
use crate::api::names::DATABASE_FINALIZER;
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::{Release, ServerIdentity};
use crate::api::texts::AWAITS_LOGINS;
use crate::cli::request::plan::objects::{awaits_logins, condition, current_ready, with_cause};
use crate::cli::request::plan::request::Progress;
use crate::cli::view::DatabaseView;

/// The data that the user agrees to drop. If any part changes, the Database may hold other data.
pub(crate) struct Agreement {
    uid: String,
    release: Option<Release>,
    identity: Option<ServerIdentity>,
}

/// How far a drop has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Agreed,
    /// The command has set or seen the mark. It never sets the mark again, so that removing it stops the drop.
    Marked,
    /// The command has set Delete. It must not wait then, because an older controller could bind a Tenant with that policy.
    PolicySet,
}

/// What to do with one version of the Database.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Set the annotation `drop-requested`, and re-open the Database if it is Released.
    Mark,
    Wait(Progress),
    /// Set the policy Delete if necessary, and delete this version.
    Delete,
}

impl Agreement {
    /// Fails with the reason if the Database must not be dropped.
    pub(crate) fn of(database: &DatabaseView<'_>) -> Result<Self, String> {
        check_database(database)?;
        Ok(Self {
            uid: database.metadata.uid.clone(),
            release: database.latest_release().cloned(),
            identity: database.status.identity.clone(),
        })
    }

    /// Fails with the reason if the command must stop.
    pub(crate) fn next_step(&self, database: &DatabaseView<'_>, stage: Stage) -> Result<Step, String> {
        let is_policy_set = stage == Stage::PolicySet;
        self.require_same_data(database, is_policy_set)?;
        // The state that a stopped command prints has the way out, so the cause does not repeat it.
        if let Some(cause) = loss_of(database) {
            return Err(cause);
        }
        check_database(database)?;

        if !database.is_marked_for_drop {
            if stage == Stage::Agreed {
                return Ok(Step::Mark);
            }
            let cause = if database.tenant_ref.is_some() {
                "something has put spec.tenantRef back"
            } else {
                "its annotation drop-requested is gone, as after covenant reopen"
            };
            return Err(format!("{cause}. If Git manages the Database, pause its sync"));
        }

        // Without the finalizer, the object would vanish and leave the data.
        if database.metadata.has_finalizer(DATABASE_FINALIZER) && (is_policy_set || is_available(database)) {
            return Ok(Step::Delete);
        }
        if is_policy_set {
            return Err("it has lost Covenant's finalizer in the meantime".to_owned());
        }
        Ok(Step::Wait(waiting("the controller to verify the database", database)))
    }

    fn require_same_data(&self, database: &DatabaseView<'_>, is_policy_set: bool) -> Result<(), String> {
        if database.metadata.uid != self.uid || database.metadata.is_deleting {
            return Err("someone else has deleted it in the meantime".to_owned());
        }
        if let Some(holder) = database.holder()
            && (is_policy_set || database.release_of_holder().is_none())
        {
            return Err(format!("{holder} has taken it in the meantime"));
        }
        if database.latest_release() != self.release.as_ref() {
            return Err("a Tenant has used it in the meantime, so it may have other data now".to_owned());
        }
        if database.status.identity != self.identity {
            return Err("it has come to refer to another database in the meantime".to_owned());
        }
        Ok(())
    }
}

fn is_available(database: &DatabaseView<'_>) -> bool {
    database.phase() == Some(DatabasePhase::Available)
        && current_ready(database.object).is_some_and(|ready| ready.status == ConditionStatus::True)
}

/// What the deletion of the Database with this UID waits for. `None` once the controller has finished with it, even if
/// another finalizer keeps the object.
pub(crate) fn deletion_progress(deleted_uid: &str, database: &DatabaseView<'_>) -> Option<Progress> {
    if database.metadata.uid != deleted_uid || !database.metadata.has_finalizer(DATABASE_FINALIZER) {
        return None;
    }
    Some(waiting("the controller to drop the database", database))
}

/// Waits for `awaited`, and quotes the controller only if something is in the way. The messages of a drop that goes well warn
/// of the drop that the user has just confirmed.
fn waiting(awaited: &str, database: &DatabaseView<'_>) -> Progress {
    let Some(ready) = current_ready(database.object) else { return Progress::Pending(awaited.to_owned()) };
    if awaits_logins(database.object) {
        return Progress::Pending(format!("{awaited}. {AWAITS_LOGINS}"));
    }

    let is_passing = match DatabaseReason::from_word(&ready.reason) {
        // The mark ends a hold, as soon as the controller has seen it.
        Some(DatabaseReason::Available | DatabaseReason::Dropping | DatabaseReason::FormerAccessRemains) => {
            true
        }
        // Only a new import can wait for more than its own check.
        Some(DatabaseReason::ServerNotObserved) => {
            database.status.identity.is_some() || !database.is_import()
        }
        _ => false,
    };
    if is_passing && condition(database.object, DatabaseCondition::PasswordChangePending).is_none() {
        return Progress::Pending(awaited.to_owned());
    }
    Progress::Pending(with_cause(awaited, Some(ready))).unless_blocked(database.object)
}
