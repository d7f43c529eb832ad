//! Compares what `check` predicts with what the real External Secrets Operator does.

use harness::operator::{Operator, install_real};
use harness::{Finished as _, cluster};
use serde_json::{Value, json};

use super::frozen::{PROMISE, expect_second_secret, generated};
use super::{Team, expect, with};

/// Installs and starts the operator, with a generator of passwords for a new team.
fn start() -> (Team, Operator) {
    let team = Team::new();
    install_real(cluster());
    let rules = json!({"length": 24, "noUpper": false, "allowRepeat": true});
    cluster().create(&team.object(["generators.external-secrets.io/v1alpha1", "Password"], "web", rules));
    (team, Operator::start_real(cluster()))
}

/// Applies an ExternalSecret, and waits until the operator has synced this version of it.
fn sync(team: &Team, maker: &Value) {
    let applied = cluster().apply(maker);
    let generation = format!("{}-", applied["metadata"]["generation"]);
    cluster().wait_for(
        "externalsecret",
        &team.namespace,
        applied["metadata"]["name"].as_str().unwrap(),
        |it| {
            it["status"]["syncedResourceVersion"]
                .as_str()
                .is_some_and(|synced| synced.starts_with(&generation))
        },
    );
}

/// A target whose Secret has the generated password under each of `keys`.
fn target(keys: &[&str], mut target: Value) -> Value {
    target["template"]["data"] = keys.iter().map(|key| (*key, "{{ .password }}")).collect();
    target
}

/// Waits until the operator has handled the earlier changes. Its one worker takes them in order, so it is enough that a later
/// ExternalSecret syncs. That is also the way that `check` advises.
fn sync_another(team: &Team, name: &str) {
    let mut other = generated(team);
    other["metadata"]["name"] = json!(name);
    sync(team, &other);
    assert!(secret(team, name).is_some());
}

fn secret(team: &Team, name: &str) -> Option<Value> {
    cluster().find("secret", &team.namespace, name)
}

#[test]
#[ignore = "slow"]
fn an_orphaned_secret_is_never_written_again() {
    let (team, _operator) = start();
    let orphan = |name: &str, keys: &[&str]| {
        with(&generated(&team), "target", target(keys, json!({"name": name, "creationPolicy": "Orphan"})))
    };
    sync(&team, &orphan("web", &["token"]));
    let before = secret(&team, "web").unwrap();

    let grown = orphan("web", &["token", "mail"]);
    expect_second_secret("has refreshPolicy: CreatedOnce", &[&grown, &team.contract("mail")]);
    cluster().apply(&grown);
    sync_another(&team, "after-the-key");
    assert!(secret(&team, "web").unwrap()["data"] == before["data"]);

    cluster().kubectl(&["delete", "secret", "web", "-n", &team.namespace]).success();
    sync_another(&team, "after-the-deletion");
    assert!(secret(&team, "web").is_none());

    let renamed = orphan("new", &["token"]);
    let contract = with(&team.contract("token"), "secretRef", json!({"name": "new"}));
    let report = expect("Unknown", &[&renamed, &contract]);
    assert!(report.contains("since v0.18.1"), "{report}");
    assert!(!report.contains(PROMISE), "{report}");
    cluster().apply(&renamed);
    sync_another(&team, "after-the-name");
    assert!(secret(&team, "new").is_none());

    // A refresh does make the Secret, with another password.
    let refreshing = with(&renamed, "refreshPolicy", json!("OnChange"));
    assert!(expect("Unknown", &[&refreshing, &contract]).contains(PROMISE));
    sync(&team, &refreshing);
    assert!(secret(&team, "new").unwrap()["data"]["token"] != before["data"]["token"]);
}

#[test]
#[ignore = "slow"]
fn another_type_fails_the_sync_that_would_bring_a_key() {
    let (team, _operator) = start();
    let maker = with(&generated(&team), "refreshPolicy", json!("OnChange"));
    sync(&team, &with(&maker, "target", target(&["token"], json!({}))));

    let typed = target(&["token", "mail"], json!({"template": {"type": "example.com/mail"}}));
    let changed = with(&maker, "target", typed);
    expect_second_secret("type is immutable", &[&changed, &team.contract("mail")]);
    cluster().apply(&changed);
    cluster().wait_for("externalsecret", &team.namespace, "web", |it| {
        it["status"]["conditions"][0]["status"] == "False"
    });
    assert!(secret(&team, "web").unwrap()["data"]["mail"].is_null());

    sync(&team, &with(&maker, "target", target(&["token", "mail"], json!({}))));
    assert!(secret(&team, "web").unwrap()["data"]["mail"].is_string());
}
