//! The advice after a team's slips: it keeps the data, and has commands that the reader's role may run.

use harness::Finished as _;
use harness::advice::shell;
use harness::lab::{DATABASE, TENANT, message};
use harness::world::{World, new_database};
use serde_json::json;

use super::user::User;

const UNDO: &str = "docs/databases/undo-a-deletion.md";

#[test]
#[ignore = "slow"]
fn a_team_replaces_a_refused_password_and_an_administrator_stops_a_drop() {
    let world = World::new("own-advice");
    let lab = &world.lab;
    let [team, admin] = ["edit", "covenant-resource-admin"].map(|role| User::new(&world, role));
    let database = world.provision_database("shop");

    world.sql("postgres", "ALTER ROLE shop PASSWORD 'another'");
    world.restart_controllers();
    let of_database = message(&lab.until_reason(DATABASE, &database, "CredentialRefused"));
    assert_eq!(shell(&of_database, "revoke"), format!("covenant revoke pgdb/{database}"));
    let refused = message(&lab.until_reason(TENANT, "shop", "CredentialRefused"));
    let command = shell(&refused, "revoke").strip_prefix("covenant ").unwrap();
    team.run(&format!("{command} --yes"), 0, "has the new password");
    assert!(world.logs_in(&world.secret("shop")));

    world.server.stop().unwrap();
    world.drop_tenant("shop");
    let waits = world.until_message(DATABASE, &database, "will not come back");
    assert!(waits.contains(UNDO), "{waits}");
    let retain = lab.patch(DATABASE, &database, &json!({"spec": {"reclaimPolicy": "Retain"}}));
    let refusal = retain.unwrap_err().to_string();
    assert!(refusal.contains(UNDO), "{refusal}");
    assert!(refusal.contains("annotation abandon"), "{refusal}");
    admin.run(&format!("reopen pgdb/{database} --yes"), 1, UNDO);
    admin.run(&format!("status pgdb/{database}"), 1, UNDO);
    lab.follow(&waits, "abandon");
    lab.until_gone(DATABASE, &database);
    world.server.restart().unwrap();
    assert_eq!(world.databases_and_roles("shop"), (1, 1));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_contract_is_told_of_a_tenant_only_if_that_delivers_its_secret() {
        let world = World::new("whose-secret");
        let lab = &world.lab;
        let (cluster, namespace) = (lab.cluster(), &lab.namespace);
        let secret = "main-shop-postgresql";
        let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": "web", "namespace": namespace},
            "spec": {"secretRef": {"name": secret}, "requiredKeys": [{"name": "dsn"}]}});
        cluster.create(&contract);
        // No controller evaluates contracts here.
        let ready = json!({"type": "Ready", "status": "False", "reason": "KeysInvalid", "message": "A key is missing.",
            "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z"});
        let path =
            format!("/apis/secrets.codepop.tech/v1alpha1/namespaces/{namespace}/secretcontracts/web/status");
        cluster
            .patch_path(&path, &json!({"status": {"conditions": [ready], "missingKeyCount": 1}}))
            .success("a status");
        let file = cluster.folder().join("whose-secret.json");
        std::fs::write(&file, contract.to_string()).unwrap();
        let user = User::new(&world, "cluster-admin");
        let status = format!("status sctr/web -n {namespace}");
        let check = format!("check --server {}", file.display());

        lab.cluster()
            .kubectl(&["create", "secret", "generic", secret, "-n", namespace, "--from-literal=a=b"])
            .success();
        lab.create(TENANT, "shop", &new_database());
        let taken = message(&lab.until_reason(TENANT, "shop", "SecretNameTaken"));
        assert!(taken.contains("To keep it, set spec.secretName"), "{taken}");
        assert!(taken.contains("loses its content"), "{taken}");
        user.run(&status, 1, "correct the Secret at its source");
        user.run(&check, 1, "add what is missing to the Secret");

        lab.follow(&taken, "delete secret");
        lab.until_reason(TENANT, "shop", "Ready");
        user.run(&status, 1, "spec.delivery.keys");
        user.run(&check, 1, "spec.delivery.keys");

        let mut expired = ready;
        expired["reason"] = json!("MaxAgeExceeded");
        cluster.patch_path(&path, &json!({"status": {"conditions": [expired]}})).success("a status");
        user.run(&status, 1, "spec.rotation.every");
    }
}
