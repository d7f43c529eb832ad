//! Checks that the ValidatingWebhookConfiguration matches only Covenant's kinds. If it matched more, it could block
//! unrelated objects.

use serde_json::{Value, json};

use crate::support::{documents, list, strings, text, with, without};

const CONTRACT: &str = "contract.secrets.codepop.tech";
const CLAIM: &str = "claim.database.ayatori.ddupan.top";
const PROTECT: &str = "protect.database.ayatori.ddupan.top";

/// Returns the expected settings of the webhook named `entry`, as (URL path, operations, API group, resources).
fn allowed(
    entry: &str,
) -> Option<(&'static str, &'static [&'static str], &'static str, &'static [&'static str])> {
    match entry {
        CONTRACT => Some(("/validate", &["CREATE", "UPDATE"], "secrets.codepop.tech", &["secretcontracts"])),
        CLAIM => Some((
            "/validate",
            &["CREATE", "UPDATE"],
            "database.ayatori.ddupan.top",
            &["postgresqldatabases", "postgresqlinstances", "postgresqltenants"],
        )),
        PROTECT => Some((
            "/protect",
            &["DELETE"],
            "database.ayatori.ddupan.top",
            &["postgresqldatabases", "postgresqlinstances"],
        )),
        _ => None,
    }
}

/// Returns a message for each way in which a webhook configuration differs from the intended one.
fn errors(configuration: &Value) -> Vec<String> {
    let mut errors = Vec::new();
    if text(configuration, "/metadata/name") != "covenant" {
        errors.push("the configuration is not called covenant".to_owned());
    }
    let entries = list(configuration, "/webhooks");
    let names: Vec<&str> = entries.iter().map(|entry| text(entry, "/name")).collect();
    if names != [CONTRACT, CLAIM, PROTECT] {
        errors.push(format!("its entries are {names:?}"));
    }
    for entry in entries {
        let name = text(entry, "/name");
        errors.extend(entry_errors(entry).into_iter().map(|error| format!("{name}: {error}")));
    }
    errors
}

fn entry_errors(entry: &Value) -> Vec<String> {
    let Some((path, operations, group, resources)) = allowed(text(entry, "/name")) else {
        return vec!["is unknown".to_owned()];
    };
    let mut errors = Vec::new();
    let mut expect = |pointer: &str, expected: Value| {
        let found = entry.pointer(pointer).cloned().unwrap_or_default();
        if found != expected {
            errors.push(format!("{pointer} is {found}, not {expected}"));
        }
    };
    expect("/clientConfig/service/name", json!("covenant-webhook"));
    expect("/clientConfig/service/namespace", json!("covenant-system"));
    expect("/clientConfig/service/path", json!(path));
    expect("/clientConfig/service/port", json!(443));
    expect("/clientConfig/url", Value::Null);
    expect("/clientConfig/caBundle", Value::Null);
    expect("/admissionReviewVersions", json!(["v1"]));
    expect("/failurePolicy", json!("Ignore"));
    expect("/matchPolicy", json!("Equivalent"));
    expect("/sideEffects", json!("None"));
    expect("/timeoutSeconds", json!(5));
    expect("/namespaceSelector", Value::Null);
    expect("/objectSelector", Value::Null);
    // Updates that leave the spec unchanged must skip the webhook, so that they succeed while the webhook is down. The
    // `/protect` webhook needs no match condition, because it receives only deletions.
    let condition = "request.operation != 'UPDATE' || object.?spec != oldObject.?spec";
    let conditions = json!([{"name": "spec-changes", "expression": condition}]);
    expect("/matchConditions", if path == "/validate" { conditions } else { Value::Null });

    let mut asked: Vec<String> = Vec::new();
    for rule in list(entry, "/rules") {
        let scope = text(rule, "/scope");
        for (pointer, expected) in [
            ("/apiGroups", vec![group]),
            ("/apiVersions", vec!["v1alpha1"]),
            ("/operations", operations.to_vec()),
        ] {
            if strings(rule, pointer) != expected {
                errors.push(format!("{pointer} is {:?}", strings(rule, pointer)));
            }
        }
        for resource in strings(rule, "/resources") {
            let namespaced = matches!(resource.as_str(), "secretcontracts" | "postgresqltenants");
            if scope != if namespaced { "Namespaced" } else { "Cluster" } {
                errors.push(format!("scope {scope} for {resource}"));
            }
            asked.push(resource);
        }
    }
    asked.sort();
    if asked != resources {
        errors.push(format!("asks about {asked:?}, not {resources:?}"));
    }
    errors
}

fn shipped() -> Value {
    let found: Vec<_> = documents("webhook")
        .into_iter()
        .filter(|document| document.kind() == "ValidatingWebhookConfiguration")
        .collect();
    let [document] = found.as_slice() else { panic!("one configuration, found {}", found.len()) };
    document.value.clone()
}

#[test]
fn shipped_configuration_matches_only_our_kinds() {
    assert_eq!(errors(&shipped()), Vec::<String>::new());
}

#[test]
fn the_default_installation_has_no_mutating_webhook() {
    for folder in ["webhook", "controller", "rbac", "policies", "namespace"] {
        for document in documents(folder) {
            assert_ne!(document.kind(), "MutatingWebhookConfiguration", "{}", document.file);
        }
    }
}

#[test]
fn wider_or_weaker_configuration_is_detected() {
    let shipped = shipped();
    let worse = [
        with(&shipped, "/webhooks/0/rules/0/apiGroups", json!(["*"])),
        with(&shipped, "/webhooks/0/rules/0/apiGroups/-", json!("apps")),
        with(&shipped, "/webhooks/0/rules/0/apiVersions", json!(["*"])),
        with(&shipped, "/webhooks/0/rules/0/resources", json!(["*"])),
        with(&shipped, "/webhooks/0/rules/0/resources", json!(["*/*"])),
        with(&shipped, "/webhooks/0/rules/0/resources/-", json!("secretcontracts/status")),
        with(&shipped, "/webhooks/0/rules/0/resources/-", json!("secretcontracts/*")),
        with(&shipped, "/webhooks/0/rules/0/operations", json!(["*"])),
        with(&shipped, "/webhooks/0/rules/0/operations/-", json!("DELETE")),
        with(&shipped, "/webhooks/0/rules/0/operations/-", json!("CONNECT")),
        with(&shipped, "/webhooks/0/rules/0/scope", json!("*")),
        with(
            &shipped,
            "/webhooks/0/rules/-",
            json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"], "scope": "Namespaced"}),
        ),
        with(&shipped, "/webhooks/1/rules/1/resources/-", json!("pods")),
        with(&shipped, "/webhooks/1/rules/0/operations/-", json!("DELETE")),
        with(&shipped, "/webhooks/2/rules/0/resources/-", json!("postgresqltenants")),
        with(&shipped, "/webhooks/2/failurePolicy", json!("Fail")),
        without(&shipped, "/webhooks/0/failurePolicy"),
        with(&shipped, "/webhooks/0/timeoutSeconds", json!(30)),
        without(&shipped, "/webhooks/0/timeoutSeconds"),
        with(&shipped, "/webhooks/0/sideEffects", json!("NoneOnDryRun")),
        with(&shipped, "/webhooks/0/matchPolicy", json!("Exact")),
        with(&shipped, "/webhooks/0/namespaceSelector", json!({"matchLabels": {"check": "yes"}})),
        with(&shipped, "/webhooks/0/objectSelector", json!({"matchLabels": {"check": "yes"}})),
        without(&shipped, "/webhooks/1/matchConditions"),
        with(
            &shipped,
            "/webhooks/1/matchConditions/0/expression",
            json!("!has(object.metadata.deletionTimestamp)"),
        ),
        with(&shipped, "/webhooks/1/matchConditions/-", json!({"name": "more", "expression": "true"})),
        with(&shipped, "/webhooks/0/clientConfig/service/path", json!("/")),
        with(&shipped, "/webhooks/2/clientConfig/service/path", json!("/validate")),
        with(&shipped, "/webhooks/0/clientConfig", json!({"url": "https://elsewhere.example.com/validate"})),
        with(&shipped, "/webhooks/0/clientConfig/caBundle", json!("Y2VydGlmaWNhdGU=")),
        with(&shipped, "/webhooks/0/name", json!("other.secrets.codepop.tech")),
        with(&shipped, "/webhooks/-", json!({"name": "more.secrets.codepop.tech"})),
        with(&shipped, "/metadata/name", json!("covenant-2")),
    ];

    for (index, configuration) in worse.iter().enumerate() {
        assert!(!errors(configuration).is_empty(), "worse copy {index} passed");
    }
}
