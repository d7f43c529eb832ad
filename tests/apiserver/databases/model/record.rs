//! The test's bookkeeping for each database: its Tenants, applications and data, and its *obligations*. An obligation is an
//! effect that a test step has requested and that Covenant has yet to produce.

use serde_json::Value;
use tokio_postgres::Client;

use super::clients::{Login, Role};
use super::former_team::FormerTeam;
use super::steps::Annotation;

/// What a test step has asked Covenant to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// Reported when the object's status echoes this value of the `rotate` or `revoke` annotation.
    Request(Annotation, u32),
    /// Locks out the former team. Reported when the Database is Available, or its next Tenant has a Secret.
    LockOut,
    /// Reported when the PostgreSQLDatabase object or the database on the server no longer exists.
    Drop,
}

/// An effect that a test step has requested and that Covenant has yet to produce.
#[derive(Clone, Debug)]
pub struct Obligation {
    /// The number of the test step that requested the effect.
    pub step: usize,
    pub task: Task,
    /// False if the effect is still required but its report is not, for example after a later step overwrote the annotation.
    pub needs_report: bool,
    /// The logins that the Tenant's Secret contained before the step.
    pub earlier: Vec<Login>,
}

impl Obligation {
    pub fn annotation(&self) -> Option<Annotation> {
        match self.task {
            Task::Request(annotation, _) => Some(annotation),
            Task::LockOut | Task::Drop => None,
        }
    }

    /// Whether this only asks for a new login in the Secret. All other obligations end the earlier passwords.
    pub fn has_overlap(&self) -> bool {
        self.annotation() == Some(Annotation::TenantRotate)
    }

    pub fn is_revocation(&self) -> bool {
        self.annotation().is_some_and(Annotation::revokes)
    }

    pub fn ends_sessions(&self) -> bool {
        self.annotation().is_none_or(Annotation::revokes)
    }
}

/// A running application.
pub struct Consumer {
    /// The number of the test step that started it.
    pub step: usize,
    pub has_pod: bool,
    pub login: Login,
    pub session: Option<Client>,
    /// Whether its login and session must still work. Steps that may invalidate them, such as a revocation, clear this flag.
    pub is_protected: bool,
}

/// Identifies a database on the server by its OIDs and a marker row that the test wrote to it. Used to detect data loss.
#[derive(Clone)]
pub struct Data {
    pub marker: String,
    pub database_oid: String,
    pub role_oid: String,
}

/// What may happen to the data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fate {
    #[default]
    Stays,
    MayBeDropped,
    /// The test has dropped the database. Covenant must not create another in its place.
    Lost,
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Record {
    /// The name of the PostgreSQLDatabase.
    pub database: String,
    /// The name of the PostgreSQL database, which is also the name of the role that owns it.
    pub owner: String,
    /// The names of all Tenants that have used this database, oldest first. Each Tenant's Secret has the same name as the
    /// Tenant.
    pub tenants: Vec<String>,
    /// Whether the current Tenant has `spec.provision`, rather than `spec.databaseRef`.
    pub is_provisioned_by_tenant: bool,
    pub data: Option<Data>,
    pub fate: Fate,
    /// Whether the database and its roles must be gone when the PostgreSQLDatabase is.
    pub must_be_dropped: bool,
    pub consumers: Vec<Consumer>,
    pub owed: Vec<Obligation>,
    /// The Tenant's unfinished `rotate` and `revoke` requests, saved when it was deleted. If a later step recreates the
    /// Tenant with the same annotations, the test expects these requests to be carried out.
    pub owed_after_hand_back: Vec<Obligation>,
    /// The team that had the database before its last re-opening or transfer.
    pub former_team: Option<FormerTeam>,
    /// The requests that the Tenant's status has not echoed yet. When it does, the Secret must have a new password.
    pub undelivered: Vec<Obligation>,
    /// The login that the Secret must keep, because nothing has asked for another.
    pub lasting: Option<Login>,
    /// Whether the login in the Secret is allowed to fail. Steps such as a revocation set this flag. It is cleared when a
    /// new login works.
    pub may_lock_out: bool,
    /// Whether the status might look complete while Covenant still has work to do. This can happen when a request's
    /// annotation is removed or reverted, or when the Secret is deleted.
    pub has_hidden_work: bool,
    /// The working states that the roles have had, oldest first. They serve as the backups of the server.
    pub role_history: Vec<Vec<Role>>,
    /// Whether the test has brought old passwords back on the server.
    pub has_old_passwords: bool,
    /// Whether Covenant has reported that the shared database refuses the login, and no access was granted since.
    pub has_reported_refusal: bool,
    /// The Tenant's UID and its reason, if it was not Ready after the last step.
    pub not_ready: Option<(String, String)>,
}

impl Record {
    pub fn tenant(&self) -> &str {
        self.tenants.last().map_or("", String::as_str)
    }

    /// The data, unless it was dropped or may be.
    pub fn retained(&self) -> Option<&Data> {
        self.data.as_ref().filter(|_| self.fate == Fate::Stays)
    }

    pub fn allow_lock_out(&mut self) {
        (self.may_lock_out, self.lasting) = (true, None);
        self.unprotect_consumers();
    }

    pub fn unprotect_consumers(&mut self) {
        for consumer in &mut self.consumers {
            consumer.is_protected = false;
        }
    }

    /// Records that the test itself has ended all sessions. Covenant can no longer see a consumer that has no Pod.
    pub fn lose_sessions(&mut self) {
        for consumer in &mut self.consumers {
            consumer.session = None;
            consumer.is_protected &= consumer.has_pod;
        }
    }

    /// For each annotation that `is_waived` selects, stops requiring the status to report the request as complete. The
    /// rotation or revocation itself is still required.
    pub fn waive_answers(&mut self, is_waived: impl Fn(Annotation) -> bool) {
        for owed in &mut self.owed {
            owed.needs_report &= !owed.annotation().is_some_and(&is_waived);
        }
        self.undelivered.retain(|owed| !owed.annotation().is_some_and(&is_waived));
    }

    /// Stops expecting the Tenant's pending `rotate` requests to take effect. Such requests work only while the Tenant
    /// exists and has `spec.rotation`.
    pub fn waive_rotations(&mut self) {
        self.owed.retain(|owed| !owed.has_overlap());
    }
}

/// A database's most recent PostgreSQLTenant and its PostgreSQLDatabase. Each is JSON null if it does not exist.
pub struct Objects {
    pub tenant: Value,
    pub database: Value,
}

impl Objects {
    /// The object that has this annotation.
    pub fn with(&self, annotation: Annotation) -> &Value {
        if annotation.is_on_tenant() { &self.tenant } else { &self.database }
    }

    pub fn phase(&self) -> &str {
        self.database["status"]["phase"].as_str().unwrap_or_default()
    }

    pub fn are_bound(&self) -> bool {
        !self.tenant.is_null()
            && self.tenant["status"]["databaseRef"]["uid"] == self.database["metadata"]["uid"]
    }
}

/// Whether the field at `pointer` has this value of an annotation.
pub fn has_value(object: &Value, pointer: &str, value: u32) -> bool {
    object.pointer(pointer).and_then(Value::as_str) == Some(&value.to_string())
}
