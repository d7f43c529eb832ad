//! The test's bookkeeping for each database: its Tenants, Pods and data, and its *obligations*. An obligation is an effect
//! that a test step has requested and that Covenant has yet to produce.

use serde_json::Value;
use tokio_postgres::Client;

use super::clients::Login;
use super::steps::Annotation;

/// The observable result that a test step requires from Covenant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The Tenant's Secret contains a password that it never contained before.
    NewPassword,
    /// PostgreSQL refuses all passwords that the Tenant's Secret contained before the step.
    PasswordsEnd,
    /// PostgreSQL refuses all earlier passwords, and the sessions opened before the step are terminated.
    AccessEnds,
}

/// The signal by which Covenant reports that it has completed a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Report {
    /// The object's status echoes this value of the `rotate` or `revoke` annotation.
    Answer(Annotation, u32),
    /// After its `spec.tenantRef` was removed, the Database has reached the phase Available or Bound.
    Reopened,
    /// The PostgreSQLDatabase object or the database on the server no longer exists.
    Dropped,
}

/// An effect that a test step has requested and that Covenant has yet to produce.
#[derive(Clone, Debug)]
pub struct Obligation {
    /// The number of the test step that requested the effect.
    pub step: usize,
    pub effect: Effect,
    /// The signal that Covenant must give when the effect has happened. `None` means that the effect is still required but
    /// the signal is not, for example after a later step overwrote the annotation.
    pub report: Option<Report>,
    /// The logins that the Tenant's Secret contained before the step.
    pub earlier: Vec<Login>,
}

impl Obligation {
    /// The annotation (`rotate` or `revoke`) that requested this effect. `None` if no annotation requested it, or if the
    /// test no longer expects the status to report its completion.
    pub fn annotation(&self) -> Option<Annotation> {
        match self.report? {
            Report::Answer(annotation, _) => Some(annotation),
            Report::Reopened | Report::Dropped => None,
        }
    }
}

pub struct Pod {
    /// The number of the test step that started this Pod.
    pub step: usize,
    pub login: Login,
    pub session: Option<Client>,
    /// Whether the Pod's login and session must still work. Steps that may invalidate them, such as a revocation, clear this
    /// flag.
    pub is_protected: bool,
}

/// Identifies a database on the server by its OIDs and a marker row that the test wrote to it. Used to detect data loss.
pub struct Data {
    pub marker: String,
    pub database_oid: String,
    pub role_oid: String,
}

#[derive(Default)]
pub struct Record {
    /// The name of the PostgreSQLDatabase.
    pub database: String,
    /// The names of all Tenants that have used this database, oldest first. Each Tenant's Secret has the same name as the
    /// Tenant.
    pub tenants: Vec<String>,
    pub data: Option<Data>,
    pub pods: Vec<Pod>,
    pub owed: Vec<Obligation>,
    /// The Tenant's unfinished `rotate` and `revoke` requests, saved when it was deleted. If a later step recreates the
    /// Tenant with the same annotations, the test expects these requests to be carried out.
    pub owed_after_hand_back: Vec<Obligation>,
    /// Whether the login in the Secret is allowed to fail. Steps such as a revocation set this flag. It is cleared when a
    /// new login works.
    pub may_lock_out: bool,
    /// Whether the status might look complete while a `rotate` or `revoke` request is still pending. This can happen when
    /// the request's annotation is removed or reverted, or its Tenant is deleted.
    pub has_hidden_request: bool,
}

impl Record {
    pub fn tenant(&self) -> &str {
        self.tenants.last().map_or("", String::as_str)
    }

    pub fn allow_lock_out(&mut self) {
        self.may_lock_out = true;
        self.unprotect_pods();
    }

    pub fn unprotect_pods(&mut self) {
        for pod in &mut self.pods {
            pod.is_protected = false;
        }
    }

    /// For each annotation that `is_waived` selects, stops requiring the status to report the request as complete. The
    /// rotation or revocation itself is still required.
    pub fn waive_answers(&mut self, is_waived: impl Fn(Annotation) -> bool) {
        for owed in &mut self.owed {
            if owed.annotation().is_some_and(&is_waived) {
                owed.report = None;
            }
        }
    }

    /// Stops expecting the Tenant's pending `rotate` requests to take effect. Such requests work only while the Tenant
    /// exists and has `spec.rotation`.
    pub fn waive_rotations(&mut self) {
        self.owed.retain(|owed| owed.effect != Effect::NewPassword);
    }
}

/// A database's most recent PostgreSQLTenant and its PostgreSQLDatabase. Each is JSON null if it does not exist.
pub struct Objects {
    pub tenant: Value,
    pub database: Value,
}

impl Objects {
    pub fn answers(&self, annotation: Annotation, value: u32) -> bool {
        has_answer(if annotation.is_on_tenant() { &self.tenant } else { &self.database }, annotation, value)
    }

    pub fn phase(&self) -> &str {
        self.database["status"]["phase"].as_str().unwrap_or_default()
    }
}

pub fn has_answer(object: &Value, annotation: Annotation, value: u32) -> bool {
    object.pointer(annotation.answer()).and_then(Value::as_str) == Some(&value.to_string())
}
