//! Finds lines in the JSON log of one of Covenant's processes.

use serde_json::Value;

use crate::eventually;

/// Waits for a line that has all `fields`, and returns the newest. Another thread writes the log, so it can lag behind a status.
#[track_caller]
pub fn until_line(read_log: impl Fn() -> String, fields: &Value) -> Value {
    let has_fields =
        |line: &Value| fields.as_object().unwrap().iter().all(|(key, value)| line[key] == *value);
    eventually(&format!("a log line with {fields}"), || {
        read_log().lines().rev().filter_map(|line| serde_json::from_str(line).ok()).find(has_fields)
    })
}
