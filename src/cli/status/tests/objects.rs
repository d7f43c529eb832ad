//! Stored objects and Events, and the output for them.

use serde_json::{Value, json};

use crate::api::Kind;
use crate::api::names::REVOKE_ANNOTATION;
use crate::cli::layout::Style;
use crate::cli::status::events::Events;
use crate::cli::status::list;
use crate::cli::status::subject::Subject;

pub(super) const OUTAGE: &str =
    "The server at db.example.com:5432 refuses the connection. Check that it runs.";
pub(super) const NOT_REVOKED: &str = "the revocation is not done, and the old password may still work.";

#[derive(Clone)]
pub(super) struct Object {
    kind: Kind,
    pub(super) json: Value,
}

/// A Ready object on the Instance `main`. `name` is also its UID.
pub(super) fn ready(kind: Kind, name: &str) -> Object {
    let main = json!({"name": "main"});
    let (reason, spec, status) = match kind {
        Kind::SecretContract => ("ContractSatisfied", json!({"secretRef": {"name": name}}), json!({})),
        Kind::PostgreSQLInstance => ("Ready", json!({}), json!({})),
        Kind::PostgreSQLDatabase => ("Bound", json!({"instanceRef": main, "database": name}), json!({})),
        Kind::PostgreSQLTenant => {
            ("Ready", json!({"provision": {"instanceRef": main}}), json!({"binding": {"name": name}}))
        }
    };
    let metadata =
        json!({"name": name, "namespace": kind.namespaced().then_some("shop"), "uid": name, "generation": 1});
    let json = json!({"metadata": metadata, "spec": spec, "status": status});
    Object { kind, json }.with("Ready", "True", reason, "All is well.")
}

pub(super) fn tenant() -> Object {
    ready(Kind::PostgreSQLTenant, "orders")
}

pub(super) fn database() -> Object {
    ready(Kind::PostgreSQLDatabase, "orders")
}

pub(super) fn contract() -> Object {
    ready(Kind::SecretContract, "web")
}

impl Object {
    /// Sets a condition.
    pub(super) fn with(mut self, type_: &str, status: &str, reason: &str, message: &str) -> Self {
        let mut conditions = self.json["status"]["conditions"].as_array().cloned().unwrap_or_default();
        conditions.retain(|condition| condition["type"] != type_);
        conditions.push(json!({"type": type_, "status": status, "reason": reason, "message": message, "observedGeneration": 1}));
        self.json["status"]["conditions"] = json!(conditions);
        self
    }

    pub(super) fn failing(self, reason: &str, message: &str) -> Self {
        self.with("Ready", "False", reason, message)
    }

    pub(super) fn set(mut self, parent: &str, field: &str, value: Value) -> Self {
        self.json[parent][field] = value;
        self
    }

    /// Sets the annotation `revoke`, which the controller has not seen.
    pub(super) fn asking(self, request: &str) -> Self {
        self.set("metadata", "annotations", json!({REVOKE_ANNOTATION: request}))
    }

    /// Records a revocation with the condition PasswordChangePending and its note, as the controller does.
    pub(super) fn revoking(mut self, reason: &str, note: &str) -> Self {
        let mut conditions = self.json["status"]["conditions"].as_array_mut().unwrap().iter_mut();
        let ready = conditions.find(|condition| condition["type"] == "Ready").unwrap();
        ready["message"] = json!(format!("{} Note: {note}", ready["message"].as_str().unwrap()));
        let recorded = self.asking("1").set("status", "pendingRequests", json!({"revoke": "1"}));
        recorded.with("PasswordChangePending", "True", reason, note)
    }

    pub(super) fn subject(&self) -> Subject {
        Subject::new(self.kind, self.json.clone())
    }

    /// The output for this object alone. `None` stands for Events that the reader may not list.
    pub(super) fn output(&self, events: Option<&[Value]>) -> String {
        output(vec![Subject { is_named: true, ..self.subject() }], events)
    }
}

pub(super) fn output(mut subjects: Vec<Subject>, events: Option<&[Value]>) -> String {
    let read = |_| Events::new(events.map(<[Value]>::to_vec).ok_or_else(|| "not shown".to_owned()));
    list::text(
        &mut subjects,
        read,
        Style { colour: false, width: 100 },
        "2026-10-10T09:00:00Z".parse().unwrap(),
    )
}

pub(super) fn event(uid: &str, minute: u8, type_: &str, reason: &str, message: &str) -> Value {
    json!({"involvedObject": {"uid": uid}, "type": type_, "reason": reason, "message": message,
        "eventTime": format!("2026-10-10T08:{minute:02}:00Z")})
}

pub(super) fn grant(state: &str, reason: &str) -> Value {
    json!([{"tenantRef": {"namespace": "analytics", "name": "reports"}, "access": "ReadOnly", "state": state,
        "reason": reason}])
}
