//! Tells a field that a manifest removes from one that the API server has added as a default.

use std::collections::{BTreeMap, HashMap};

use serde::Deserialize;
use serde_json::Value;

use crate::cli::input::object::Object;
use crate::cli::server::Server;

/// The parts of an OpenAPI v3 schema that give defaults.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Schema {
    default: Option<Value>,
    properties: BTreeMap<String, Self>,
    items: Option<Box<Self>>,
}

/// The schemas that the cluster publishes, by `apiVersion`. They are large, so each is read once, and only if needed.
pub(super) struct Schemas<'a> {
    server: &'a Server,
    read: HashMap<String, BTreeMap<String, Schema>>,
}

impl<'a> Schemas<'a> {
    pub(super) fn new(server: &'a Server) -> Self {
        Self { server, read: HashMap::new() }
    }

    /// Whether the spec of `stored` has a value that applying `manifest` would take away. If the schema cannot be read, no field
    /// is assumed to have a default.
    pub(super) fn removes_field(&mut self, manifest: &Object, stored: &Value) -> bool {
        let Some(stored) = stored.get("spec") else { return false };
        let given = manifest.value.get("spec");
        if !is_lost(stored, given, None) {
            return false;
        }
        let api_version = manifest.api_version();
        let read = || self.server.schemas(api_version).unwrap_or_default();
        let schemas = self.read.entry(api_version.to_owned()).or_insert_with(read);
        // A custom resource's schema is named after its reversed group, its version and its kind.
        let suffix = format!(".{}", manifest.kind());
        let schema = schemas.iter().find(|(name, _)| name.ends_with(&suffix));
        is_lost(stored, given, schema.and_then(|(_, schema)| schema.properties.get("spec")))
    }
}

/// Whether `stored` has a value that is neither in `given` nor a default. Go operators write zero values for absent fields, so
/// those do not count.
fn is_lost(stored: &Value, given: Option<&Value>, schema: Option<&Schema>) -> bool {
    let given = given.filter(|given| !given.is_null()).or_else(|| schema?.default.as_ref());
    match (stored, given) {
        (Value::Object(fields), _) => fields.iter().any(|(name, field)| {
            let schema = schema.and_then(|schema| schema.properties.get(name));
            // The interval does not change the Secret, and some operators store `1h` as `1h0m0s`.
            name != "refreshInterval" && is_lost(field, given.and_then(|given| given.get(name)), schema)
        }),
        (Value::Array(items), _) => items.iter().enumerate().any(|(index, item)| {
            let schema = schema.and_then(|schema| schema.items.as_deref());
            given.and_then(|given| given.get(index)).is_none_or(|given| is_lost(item, Some(given), schema))
        }),
        (scalar, Some(given)) => scalar != given,
        (scalar, None) => !(scalar.is_null() || *scalar == "" || *scalar == false || *scalar == 0),
    }
}
