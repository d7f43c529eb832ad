//! Tests the admission policy in `manifests/sync-guard`, and what the controller and `covenant status` say about it.
//! Except in `operator`, a sync is a write with the field manager of the External Secrets Operator.

mod nightly;
mod speed;

use harness::contracts::until;
use harness::controller::Controller;
use harness::operator::definition;
use harness::program::{covenant, unwrapped};
use harness::{Finished as _, cluster, eventually, namespace, wait_until};
use serde_json::{Value, json};

const LABEL: &str = "secrets.codepop.tech/guard-syncs";
const OPERATOR: &str = "externalsecrets.external-secrets.io";

/// A namespace in which each Secret has a contract and an ExternalSecret of the same name.
struct Team {
    namespace: String,
}

impl Team {
    fn new() -> Self {
        Self { namespace: namespace("guard") }
    }

    fn object(&self, api_version: &str, kind: &str, name: &str, mut fields: Value) -> Value {
        fields["apiVersion"] = json!(api_version);
        fields["kind"] = json!(kind);
        fields["metadata"]["name"] = json!(name);
        fields["metadata"]["namespace"] = json!(self.namespace);
        fields
    }

    fn secret(&self, name: &str, fields: Value) {
        cluster().create(&self.object("v1", "Secret", name, fields));
    }

    fn contract(&self, name: &str, keys: &Value) {
        let fields = json!({"metadata": {"labels": {LABEL: "true"}}, "spec": {
            "secretRef": {"name": name}, "requiredKeys": keys, "policy": {"requireExternalSecretReady": true},
            "externalSecretRef": {"name": name, "apiVersion": "external-secrets.io/v1"}}});
        cluster().apply(&self.object("secrets.codepop.tech/v1alpha1", "SecretContract", name, fields));
    }

    /// Patches a Secret as a dry run, and returns the message if that is refused.
    fn refusal(&self, name: &str, manager: &str, patch: &Value) -> Option<String> {
        let target =
            format!("/api/v1/namespaces/{}/secrets/{name}?dryRun=All&fieldManager={manager}", self.namespace);
        let answer = cluster().patch_path(&target, patch);
        assert!([200, 403].contains(&answer.code), "{answer:?}");
        answer.body["message"].as_str().map(str::to_owned)
    }

    fn sync(&self, name: &str, patch: &Value) -> Option<String> {
        self.refusal(name, &format!("{OPERATOR}/{name}"), patch)
    }

    /// Waits until the API server refuses to empty the key `token`, and returns its message.
    #[track_caller]
    fn until_guarded(&self, name: &str) -> String {
        eventually("the guard is in force", || self.sync(name, &emptied()))
    }

    #[track_caller]
    fn until_note(&self, name: &str, note: &str) {
        let holds = |contract: &Value| contract["status"].to_string().contains(note);
        cluster().wait_for("sctr", &self.namespace, name, holds);
    }

    fn status(&self, name: &str) -> String {
        covenant(cluster().kubeconfig(), &["status", "sctr", name, "-n", &self.namespace], "").out
    }
}

fn emptied() -> Value {
    json!({"stringData": {"token": ""}})
}

#[test]
fn only_a_sync_that_spoils_a_good_value_is_refused_and_status_names_the_key() {
    let team = Team::new();
    cluster().apply(&definition([true, true]));
    let data = json!({"token": "canary", "bad": ""});
    team.secret("tenant", json!({"stringData": data, "type": "servicebinding.io/postgresql"}));
    team.secret("web", json!({"stringData": data}));
    for name in ["new", "tenant", "web"] {
        team.contract(name, &json!([{"name": "token", "minLength": 5}, {"name": "bad", "minLength": 5}]));
    }
    cluster().wait_for_definitions();
    let _controller = Controller::alone(&team.namespace);
    team.until_note("web", "the guard is not installed");
    assert!(team.status("web").contains("syncGuard.enabled"));
    cluster().apply_folder("sync-guard");
    cluster()
        .wait_for("sctr", &team.namespace, "web", |contract| !contract["status"].to_string().contains(LABEL));
    team.until_note("tenant", "ignores that type");

    // `sync` and `refusal` return `None` for an admitted write. The key `bad` is invalid already, so it is not guarded.
    let refusal = team.until_guarded("web");
    let expected = "the sync would break these keys of SecretContract \"web\": \"token\"";
    assert!(refusal.ends_with(&format!("denied request: {expected}")), "{refusal}");
    assert_eq!(team.sync("web", &json!({"data": null})).as_ref(), Some(&refusal));
    assert_eq!(team.sync("web", &json!({"stringData": {"token": "rotated", "bad": "x"}})), None);
    assert_eq!(team.sync("tenant", &emptied()), None);
    for manager in ["", "kubectl-edit", &format!("{OPERATOR}/other"), &format!("{OPERATOR}/sha3/00")] {
        assert_eq!(team.refusal("web", manager, &emptied()), None, "{manager}");
    }
    cluster()
        .kubectl(&[
            "create",
            "secret",
            "generic",
            "new",
            "-n",
            &team.namespace,
            &format!("--field-manager={OPERATOR}/new"),
        ])
        .success();

    cluster().patch("secret", &team.namespace, "web", &json!({"stringData": {"bad": "corrected"}}));
    cluster().create(&team.object("external-secrets.io/v1", "ExternalSecret", "web", json!({"spec": {}})));
    let failed = json!({"status": {"conditions": [{"type": "Ready", "status": "False"}]}});
    cluster().patch("externalsecret", &team.namespace, "web/status", &failed);
    until(&["sctr", &team.namespace, "web"], "Ready", "False", "ExternalSecretNotReady");
    let page = include_str!("../../../docs/secrets/sync-guard.md");
    let (_, example) = page.split_once("$ covenant status sctr/search\n").unwrap();
    let documented =
        example.split_once("```").unwrap().0.replace("search", "web").replace("shop", &team.namespace);
    for (day, message, is_named) in [(1, refusal.as_str(), true), (2, "the vault is sealed", false)] {
        let event = json!({"type": "Warning", "message": message, "lastTimestamp": format!("2026-01-0{day}T00:00:00Z"),
            "involvedObject": {"kind": "ExternalSecret", "namespace": team.namespace, "name": "web"}});
        cluster().create(&team.object("v1", "Event", &format!("web-{day}"), event));
        let status = unwrapped(&team.status("web"));
        assert_eq!(status.starts_with(&unwrapped(&documented)), is_named, "{status}");
    }
}

#[test]
#[ignore = "slow"]
fn a_contract_that_guards_nothing_says_so() {
    let team = Team::new();
    cluster().apply_folder("sync-guard");
    let _controller = Controller::alone(&team.namespace);
    let cases = [
        ("label", json!({"metadata": {"labels": {LABEL: "yes"}}}), "its value is not"),
        ("policy", json!({"spec": {"policy": null}}), "policy.requireExternalSecretReady is not true"),
        ("keys", json!({"spec": {"requiredKeys": null}}), "the contract has no requiredKeys"),
        (
            "pattern",
            json!({"spec": {"requiredKeys": [{"name": "token", "pattern": "("}]}}),
            "the spec was not",
        ),
        ("reference", json!({"spec": {"externalSecretRef": null}}), "the spec was not"),
    ];

    for (name, patch, cause) in cases {
        team.secret(name, json!({"stringData": {"token": "canary"}}));
        team.contract(name, &json!([{"name": "token"}]));
        team.until_guarded(name);
        until(&["sctr", &team.namespace, name], "SecretExists", "True", "SecretFound");

        cluster().patch("sctr", &team.namespace, name, &patch);
        team.until_note(name, &format!("has no effect, because {cause}"));
        wait_until(name, || team.sync(name, &emptied()).is_none());
    }
}

/// An expression that exceeds the API server's cost limit is ignored, which would let the sync through.
#[test]
#[ignore = "slow"]
fn the_largest_contract_and_secret_are_guarded() {
    let team = Team::new();
    cluster().apply_folder("sync-guard");
    let names: Vec<String> =
        (1..256).map(|number| format!("{number:0253}")).chain(["token".to_owned()]).collect();
    let filled = |value: &str| json!({"stringData": names.iter().map(|name| (name.clone(), value)).collect::<Value>()});
    team.secret("web", filled(&"x".repeat(4095)));
    team.contract(
        "web",
        &names.iter().map(|name| json!({"name": name, "minLength": 4095, "maxLength": 4095})).collect(),
    );
    assert!(team.until_guarded("web").ends_with(": \"token\""));
    assert!(team.sync("web", &filled(&"x".repeat(4094))).unwrap().contains(&names[0]));
}
