//! Test cases for the validation of PostgreSQLInstances, PostgreSQLDatabases and PostgreSQLTenants: creates and updates,
//! each with its expected errors.

mod databases;
mod instances;
mod settings;
mod tenants;

use covenant::api::Kind;
use serde_json::{Value, json};

/// One validation test case: an object to create, optionally an update, and the expected errors.
pub struct Case {
    /// A description of the case, shown when it fails.
    pub what: &'static str,
    pub kind: Kind,
    /// The object's name. By default it is derived from the case's index.
    pub name: Option<String>,
    pub spec: Value,
    /// For an update case, the object's status. The test writes this status after creating the object, and then applies the
    /// patch in `edit`.
    pub status: Value,
    /// A merge patch to apply after creating the object. If `None`, the case tests the create itself.
    pub edit: Option<Value>,
    /// All expected errors, each as a field path and a substring of the message. Empty if the object must be accepted.
    pub faults: Vec<(&'static str, &'static str)>,
}

/// Returns a valid Instance spec with the merge patch `change` applied.
pub fn instance(change: Value) -> Value {
    let spec = json!({
        "endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"},
        "adminCredentialRef": {"name": "admin"},
    });
    merged(spec, change)
}

/// Returns a valid Database spec with the merge patch `change` applied.
pub fn database(change: Value) -> Value {
    let spec = json!({
        "instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders_app", "source": "Provision",
    });
    merged(spec, change)
}

/// Returns a valid Tenant spec that provisions a new database, with the merge patch `change` applied.
pub fn tenant(change: Value) -> Value {
    merged(json!({"provision": {"instanceRef": {"name": "main"}}}), change)
}

fn merged(mut value: Value, change: Value) -> Value {
    merge(&mut value, change);
    value
}

fn merge(value: &mut Value, change: Value) {
    let Value::Object(fields) = change else {
        *value = change;
        return;
    };
    if !value.is_object() {
        *value = json!({});
    }
    for (name, change) in fields {
        if change.is_null() {
            value.as_object_mut().unwrap().remove(&name);
        } else {
            merge(&mut value[name], change);
        }
    }
}

fn case(what: &'static str, kind: Kind, spec: Value, faults: &[(&'static str, &'static str)]) -> Case {
    Case { what, kind, name: None, spec, status: json!({}), edit: None, faults: faults.to_vec() }
}

fn edit(
    what: &'static str,
    kind: Kind,
    spec: Value,
    edit: Value,
    faults: &[(&'static str, &'static str)],
) -> Case {
    Case { edit: Some(json!({ "spec": edit })), ..case(what, kind, spec, faults) }
}

impl Case {
    fn named(self, name: impl Into<String>) -> Self {
        Self { name: Some(name.into()), ..self }
    }

    fn with_status(self, status: Value) -> Self {
        Self { status, ..self }
    }

    /// Returns the name for the case's object: `name` if set, otherwise one derived from the case's index.
    pub fn object_name(&self, index: usize) -> String {
        self.name.clone().unwrap_or_else(|| format!("case{index}"))
    }
}

/// Returns the test cases for all three kinds.
pub fn cases() -> Vec<Case> {
    let parts = [
        instances::cases(),
        databases::cases(),
        databases::edits(),
        tenants::cases(),
        tenants::names(),
        tenants::edits(),
        settings::cases(),
    ];
    parts.into_iter().flatten().collect()
}
