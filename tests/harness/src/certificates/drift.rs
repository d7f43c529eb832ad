//! Edits the webhook configuration and measures how long the controller takes to revert it.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::tls::authority;
use super::{CONFIGURATION, CertificateSetup};
use crate::PATIENCE;

/// The number of times that [`hundred`] edits the webhook configuration.
pub const EDITS: usize = 100;

/// How long to wait for all of those repairs. A controller that missed the edits and only polled would need over an hour.
/// The bar has the limit for a single repair.
const PATIENCE_FOR_ALL: Duration = PATIENCE.saturating_mul(10);

/// JSON patches that tamper with the webhook configuration. Each comes with a string that the controller's Event about the
/// repair must contain.
pub fn edits() -> Vec<(Value, &'static str)> {
    let stranger = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, authority().cert_pem());
    let set = |field: &str, value: Value| json!([{"op": "add", "path": format!("/webhooks/{field}"), "value": value}]);
    let remove = |field: &str| json!([{"op": "remove", "path": format!("/webhooks/{field}")}]);
    let any = json!([{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["*"], "scope": "*"}]);
    let never = json!({"name": "never", "expression": "false"});
    vec![
        (set("0/clientConfig/caBundle", json!("")), "caBundle"),
        (remove("1/clientConfig/caBundle"), "caBundle"),
        (set("2/clientConfig/caBundle", json!(stranger)), "caBundle"),
        (set("0/failurePolicy", json!("Ignore")), "failurePolicy"),
        (set("1/failurePolicy", json!("Ignore")), "failurePolicy"),
        (set("2/failurePolicy", json!("Fail")), "failurePolicy"),
        (set("0/rules/0/operations", json!(["CREATE"])), "rules"),
        (remove("1/rules/1"), "rules"),
        (set("2/rules", any), "rules"),
        (set("0/timeoutSeconds", json!(30)), "timeoutSeconds"),
        (remove("0/matchConditions"), "matchConditions"),
        (set("1/matchConditions/-", never.clone()), "matchConditions"),
        (set("2/matchConditions", json!([never])), "matchConditions"),
        (set("1/matchPolicy", json!("Exact")), "matchPolicy"),
        (set("0/namespaceSelector", json!({"matchLabels": {"a": "b"}})), "namespaceSelector"),
        (set("1/objectSelector", json!({"matchLabels": {"a": "b"}})), "objectSelector"),
        (set("1/sideEffects", json!("NoneOnDryRun")), "sideEffects"),
        (set("0/clientConfig/service/path", json!("/elsewhere")), "service"),
        (set("1/clientConfig/service/name", json!("elsewhere")), "service"),
        (remove("0"), "itself"),
        (
            json!([{"op": "replace", "path": "/webhooks/0/failurePolicy", "value": "Ignore"},
                {"op": "remove", "path": "/webhooks/0/clientConfig/caBundle"},
                {"op": "replace", "path": "/webhooks/1/timeoutSeconds", "value": 1},
                {"op": "replace", "path": "/webhooks/1/clientConfig/caBundle", "value": stranger},
                {"op": "remove", "path": "/webhooks/2"}]),
            "timeoutSeconds, caBundle of",
        ),
    ]
}

/// Returns the `webhooks` list of the live webhook configuration, sorted by name.
pub fn entries(setup: &CertificateSetup) -> Vec<Value> {
    let mut entries = setup.configuration()["webhooks"].as_array().unwrap().clone();
    entries.sort_by_key(|entry| entry["name"].to_string());
    entries
}

/// Applies a JSON patch to the live webhook configuration.
///
/// In `patch`, a path such as `/webhooks/0` means the first webhook in `manifests/`. This function finds that webhook in the
/// live list. The live order can differ after the controller restores a deleted webhook.
pub fn edit(setup: &CertificateSetup, patch: &Value) {
    let shipped = setup.shipped_configuration();
    let found = setup.configuration();
    let live_index = |name: &Value| {
        found["webhooks"].as_array().unwrap().iter().position(|entry| entry["name"] == *name).unwrap()
    };
    let mut patch = patch.clone();
    let live_indexes: Vec<usize> =
        shipped["webhooks"].as_array().unwrap().iter().map(|entry| live_index(&entry["name"])).collect();
    for operation in patch.as_array_mut().unwrap() {
        let pointer = operation["path"].as_str().unwrap().strip_prefix("/webhooks/").unwrap();
        let (at, field) = pointer.split_once('/').map_or((pointer, None), |(at, field)| (at, Some(field)));
        let at = live_indexes[at.parse::<usize>().unwrap()];
        operation["path"] =
            field.map_or_else(|| format!("/webhooks/{at}"), |field| format!("/webhooks/{at}/{field}")).into();
    }
    let request = http::Request::patch(CONFIGURATION)
        .header("content-type", "application/json-patch+json")
        .body(patch.to_string().into_bytes())
        .unwrap();
    setup.block_on(setup.admin.request::<Value>(request)).unwrap_or_else(|error| panic!("{patch}: {error}"));
}

/// Returns how many times the controller has written the webhook configuration so far.
pub fn writes(setup: &CertificateSetup) -> usize {
    setup.writes().get("validatingwebhookconfigurations/covenant").copied().unwrap_or_default()
}

/// Edits the webhook configuration 100 times, and returns how long the controller took to revert each edit. Panics if an
/// edit is not reverted.
pub fn hundred(setup: &CertificateSetup) -> Vec<Duration> {
    let (right, edits) = (entries(setup), edits());
    let rounds = edits.iter().cycle().take(EDITS).enumerate();
    let begun = Instant::now();
    rounds
        .map(|(round, (patch, _))| {
            assert!(begun.elapsed() < PATIENCE_FOR_ALL, "only {round} edits were reverted");
            edit(setup, patch);
            put_right(setup, &right, &format!("edit {round}: {patch}"))
        })
        .collect()
}

/// Waits until the configuration's `webhooks` list equals `right`, and returns how long that took.
#[track_caller]
pub fn put_right(setup: &CertificateSetup, right: &[Value], what: &str) -> Duration {
    let begun = Instant::now();
    loop {
        let found = entries(setup);
        if found == right {
            return begun.elapsed();
        }
        assert!(begun.elapsed() < PATIENCE, "{what}: {found:#?}");
        std::thread::sleep(Duration::from_millis(50));
    }
}
