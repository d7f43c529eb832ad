//! What a run remembers of one database, and what Covenant still owes for it.

use serde_json::Value;
use tokio_postgres::Client;

use super::clients::Login;
use super::steps::Annotation;

/// What Covenant has to bring about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The Secret has none of the earlier passwords.
    NewPassword,
    /// None of the earlier passwords logs in.
    PasswordsEnd,
    /// The same, and the earlier sessions are ended.
    AccessEnds,
}

/// How Covenant says that it is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Report {
    /// The status has the annotation's value.
    Answer(Annotation, u32),
    /// The re-opened Database is Available or Bound.
    Reopened,
    /// The Database is gone, or its data is.
    Dropped,
}

/// The effect that a step has asked for.
#[derive(Clone, Debug)]
pub struct Obligation {
    /// The number of the step.
    pub step: usize,
    pub effect: Effect,
    /// `None` once a later step has made the report pointless. The effect is still owed.
    pub report: Option<Report>,
    /// The logins that were delivered before the step.
    pub earlier: Vec<Login>,
}

impl Obligation {
    /// The annotation whose answer is expected.
    pub fn annotation(&self) -> Option<Annotation> {
        match self.report? {
            Report::Answer(annotation, _) => Some(annotation),
            Report::Reopened | Report::Dropped => None,
        }
    }
}

pub struct Pod {
    /// The number of the step that started it.
    pub step: usize,
    pub login: Login,
    pub session: Option<Client>,
    /// Whether its login and its session must still work.
    pub is_protected: bool,
}

/// The database on the server, once a team has written its marker row.
pub struct Data {
    pub marker: String,
    pub database_oid: String,
    pub role_oid: String,
}

#[derive(Default)]
pub struct Record {
    /// The name of the PostgreSQLDatabase.
    pub database: String,
    /// The names of its Tenants and their Secrets, the latest last.
    pub tenants: Vec<String>,
    pub data: Option<Data>,
    pub pods: Vec<Pod>,
    pub owed: Vec<Obligation>,
    /// The unanswered annotations of a deleted Tenant. A hand-back brings them back with its manifest.
    pub owed_after_hand_back: Vec<Obligation>,
    /// Whether a step has allowed Covenant to end the delivered login, and no new one has been seen to work since.
    pub may_lock_out: bool,
    /// Whether the annotations no longer show every request, so that a status can look complete too early.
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

    /// Stops expecting the answers to these annotations.
    pub fn waive_answers(&mut self, is_waived: impl Fn(Annotation) -> bool) {
        for owed in &mut self.owed {
            if owed.annotation().is_some_and(&is_waived) {
                owed.report = None;
            }
        }
    }

    /// A rotation with overlap needs a Tenant with `spec.rotation`, so it is not owed without one.
    pub fn waive_rotations(&mut self) {
        self.owed.retain(|owed| owed.effect != Effect::NewPassword);
    }
}

/// The latest Tenant and the Database of a record; null where there is none.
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
