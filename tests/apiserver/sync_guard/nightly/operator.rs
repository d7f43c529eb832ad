//! Tests the guard with the real External Secrets Operator and a real Vault.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::contracts::until;
use harness::controller::Controller;
use harness::environment::Command;
use harness::operator::{Operator, install_real};
use harness::program::unwrapped;
use harness::vault::{IN_MEMORY, Vault};
use harness::{Finished as _, cluster, eventually_or};
use serde_json::{Value, json};

use crate::sync_guard::{LABEL, Team};

fn create_store(team: &Team, vault: &Vault) {
    let token = vault.post("auth/token/create", &json!({"policies": ["covenant-reader"]}));
    team.secret("vault", json!({"stringData": {"token": token["auth"]["client_token"]}}));
    let provider = json!({"server": vault.address, "path": "secret", "caBundle": STANDARD.encode(&vault.authority),
        "auth": {"tokenSecretRef": {"name": "vault", "key": "token"}}});
    let store = json!({"spec": {"provider": {"vault": provider}}});
    cluster().create(&team.object("external-secrets.io/v1", "SecretStore", "vault", store));
}

#[test]
#[ignore = "slow"]
fn the_good_value_stays_until_the_vault_or_the_contract_is_corrected() {
    let team = Team::new();
    install_real(cluster());
    cluster().apply_folder("sync-guard");
    let vault = Vault::start(cluster(), IN_MEMORY);
    create_store(&team, &vault);
    let _operator = Operator::start_real(cluster());
    let _controller = Controller::alone(&team.namespace);

    // The operator may hash a name of 28 characters in its field manager.
    for name in ["web", &"w".repeat(28)] {
        let store = |data: Value| vault.post(&format!("secret/data/covenant/{name}"), &json!({"data": data}));
        let contract = ["sctr", &team.namespace, name];
        let synced = |key: &str, value: &str| {
            cluster()
                .wait_for("secret", &team.namespace, name, |it| it["data"][key] == STANDARD.encode(value));
            until(&contract, "ExternalSecretReady", "True", "ExternalSecretReady");
        };
        let refused = |data: Value| {
            let before = cluster().get("secret", &team.namespace, name);
            store(data);
            until(&contract, "Ready", "False", "ExternalSecretNotReady");
            assert_eq!(cluster().get("secret", &team.namespace, name)["data"], before["data"]);
        };
        store(json!({"token": "canary-1", "mail": "old"}));
        let spec = json!({"spec": {"refreshInterval": "1s", "secretStoreRef": {"name": "vault"},
            "dataFrom": [{"extract": {"key": format!("covenant/{name}")}}]}});
        cluster().create(&team.object("external-secrets.io/v1", "ExternalSecret", name, spec));
        team.contract(name, &json!([{"name": "token"}]));
        synced("token", "canary-1");
        team.until_guarded(name);

        refused(json!({"token": "", "mail": "canary-held-back"}));
        let names_key =
            |status: &String| unwrapped(status).contains(&format!("SecretContract \"{name}\": \"token\""));
        let status = eventually_or(
            "status names the key",
            || Some(team.status(name)).filter(names_key),
            || team.status(name),
        );
        let command = status.lines().find_map(|line| line.trim().strip_prefix("kubectl ")).unwrap();
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("\"$0\" {command}")]).arg(cluster().kubectl_binary());
        shell
            .env("KUBECONFIG", cluster().kubeconfig())
            .env("KUBECACHEDIR", cluster().folder().join("kubectl-cache"));
        assert!(shell.output().unwrap().status.success(), "{command}");
        store(json!({"token": "canary-2"}));
        synced("token", "canary-2");

        refused(json!({"token": null}));
        store(json!({"token": "canary-3"}));
        synced("token", "canary-3");

        refused(json!({"renamed": "canary-3"}));
        team.contract(name, &json!([{"name": "renamed"}]));
        synced("renamed", "canary-3");
        until(&contract, "Ready", "True", "ContractSatisfied");

        refused(json!({"renamed": "<no value>"}));
        cluster().patch("sctr", &team.namespace, name, &json!({"metadata": {"labels": {LABEL: null}}}));
        synced("renamed", "<no value>");
    }
    assert!(
        !cluster()
            .kubectl(&["get", "events,sctr,externalsecrets", "-n", &team.namespace, "-o", "json"])
            .success()
            .contains("canary")
    );
}
