//! Validates the tool's output against its JSON Schemas.

use serde_json::Value;

/// Validates `value` against `schema`, and returns the errors, each prefixed with its path.
pub fn faults(schema: &Value, value: &Value) -> Vec<String> {
    let validator = jsonschema::validator_for(schema).expect("a valid schema");
    validator.iter_errors(value).map(|error| format!("{} {error}", error.instance_path())).collect()
}
