//! Tests that a Secret's values never appear in the controller's logs, statuses, Events or metrics, in any encoding.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::contracts::{apply, until};
use harness::controller::Controller;
use harness::{Finished as _, cluster, eventually, namespace};
use serde_json::json;

const CANARY: &str = "kanarienvogel/+7f3Q==~";

/// The strings that would reveal a leak of `value`: the value itself, several encodings, and a prefix of the test value.
fn traces(value: &str) -> Vec<String> {
    let hex: String = value.bytes().fold(String::new(), |hex, byte| hex + &format!("{byte:02x}"));
    let url: String =
        value
            .bytes()
            .map(|byte| {
                if byte.is_ascii_alphanumeric() {
                    char::from(byte).to_string()
                } else {
                    format!("%{byte:02X}")
                }
            })
            .collect();
    let numbers = value.bytes().map(|byte| byte.to_string()).collect::<Vec<_>>().join(", ");
    vec![
        value.to_owned(),
        STANDARD.encode(value),
        hex.to_uppercase(),
        hex,
        url,
        numbers,
        "kanarien".to_owned(),
    ]
}

#[test]
fn secret_values_appear_in_no_output() {
    let namespace = &namespace("leaks");
    let controller = Controller::ready_in(namespace);
    let keys: Vec<_> = ["JSON", "URI", "PEM", "None"]
        .iter()
        .flat_map(|format| {
            ["^nothing$", "(a|b)*c"].iter().enumerate().map(move |(number, pattern)| {
                json!({"name": format!("{format}-{number}"), "format": format, "pattern": pattern, "minLength": 900, "maxLength": 1000})
            })
        })
        .collect();
    let contract = json!({
        "apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "web", "namespace": namespace},
        "spec": {"secretRef": {"name": "web"}, "requiredKeys": keys, "rotation": {"maxAge": "1h"},
            "policy": {"requireRotationPolicy": true}}
    });
    let values: serde_json::Map<_, _> =
        keys.iter().map(|key| (key["name"].as_str().unwrap().to_owned(), json!(CANARY))).collect();
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret",
        "metadata": {"name": "web", "namespace": namespace, "annotations": {"secrets.codepop.tech/rotated-at": CANARY}},
        "stringData": values
    });
    apply(&contract.to_string());
    let object = ["secretcontract", namespace.as_str(), "web"];
    until(&object, "Ready", "False", "SecretNotFound");
    // `kubectl apply` also copies the values into the last-applied-configuration annotation, which must not leak either.
    apply(&secret.to_string());
    let found = until(&object, "KeysValid", "False", "KeysInvalid");
    until(&object, "RotationPolicySatisfied", "False", "RotationTimeInvalid");
    assert_eq!(
        found["status"]["violationCount"],
        8 * 2 + 6,
        "all 8 keys violate minLength and pattern, and 6 also their format"
    );
    cluster().kubectl(&["delete", "secret", "web", "-n", namespace]).success();
    until(&object, "Ready", "False", "SecretNotFound");

    // Another thread writes the log, so it can lag behind the status.
    let log = eventually("the violation is logged", || {
        Some(controller.log()).filter(|log| log.contains("KeysInvalid"))
    });
    let outputs = [
        ("log", log),
        ("status", found["status"].to_string()),
        ("events", cluster().kubectl(&["get", "events", "-n", namespace, "-o", "json"]).success()),
        ("metrics", controller.http("/metrics").body),
        ("readiness", controller.http("/readyz?verbose").body),
    ];
    for (name, text) in &outputs {
        for trace in traces(CANARY) {
            assert!(!text.contains(&trace), "{trace} is in the {name}");
        }
    }
    assert_eq!(controller.stop(), Some(0));
}
