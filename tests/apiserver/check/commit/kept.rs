//! Commits after which the Secret in the cluster keeps its keys or its values.
//! `expect(ready, input)` runs `covenant check --server` on the input, and asserts the Ready status that it predicts.
//! A *maker* is an object that creates the Secret. `team.secret(keys)` stores the Secret, and `team.reader()` may not read makers.

use harness::cluster;
use harness::program::covenant;
use serde_json::{Value, json};

use super::{CERTIFICATE, EXTERNAL, SEALED, TENANT, Team, expect, expect_as, serve, with};

const CLUSTER: [&str; 2] = ["postgresql.cnpg.io/v1", "Cluster"];
const ITEM: [&str; 2] = ["onepassword.com/v1", "OnePasswordItem"];

/// The text report of a check that fails.
#[track_caller]
pub(super) fn failure(input: &[&Value]) -> String {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": input}).to_string();
    let run = covenant(cluster().kubeconfig(), &["check", "--server", "-"], &list);
    assert_eq!(run.code, 1, "{}{}", run.out, run.err);
    run.out
}

/// A contract that no value of [`Team::secret`] meets.
fn impossible(team: &Team, key: &str) -> Value {
    with(&team.contract(key), "requiredKeys", json!([{"name": key, "pattern": "^never$"}]))
}

pub(super) fn external(team: &Team, keys: &[&str], policy: &Value) -> Value {
    let mut spec = policy.clone();
    spec["data"] = keys.iter().map(|key| json!({"secretKey": key, "remoteRef": {"key": key}})).collect();
    team.object(EXTERNAL, "web", spec)
}

pub(super) fn record_sync(team: &Team) {
    let status = json!({"status": {"syncedResourceVersion": "1-a"}});
    cluster().patch("externalsecret", &team.namespace, "web/status", &status);
}

#[test]
#[ignore = "slow"]
fn an_edit_of_a_tenant_gives_unknown_only_if_it_can_change_the_secret() {
    let team = Team::new();
    let spec = json!({"secretName": "web", "provision": {"instanceRef": {"name": "main"}}, "rotation": {"minOverlap": "5m"}});
    let tenant = team.object(TENANT, "web", spec);
    cluster().create(&tenant);
    let overlap = with(&tenant, "rotation", json!({"minOverlap": "10m"}));
    let extension = with(&tenant, "extensions", json!(["citext"]));
    let label = with(&tenant, "delivery", json!({"labels": {"team": "shop"}}));
    let good = team.contract("password");
    expect("Unknown", &[&extension, &good]);

    team.secret(&["password"]);
    for edited in [&overlap, &extension, &label] {
        expect("True", &[edited, &good]);
        expect("False", &[edited, &impossible(&team, "password")]);
    }
    for (field, value) in [
        ("rotation", json!({"every": "730h"})),
        ("rotation", Value::Null),
        ("delivery", json!({"caPath": "/db/ca.crt"})),
    ] {
        expect("Unknown", &[&with(&tenant, field, value), &good]);
    }

    let failing = json!({"status": {"conditions": [{"type": "Ready", "status": "False", "reason": "Conflict",
        "message": "taken", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}});
    cluster().patch("postgresqltenant", &team.namespace, "web/status", &failing);
    expect("Unknown", &[&extension, &team.contract("uri")]);
}

#[test]
#[ignore = "slow"]
fn a_key_does_not_reach_the_secret_of_an_external_secret_that_never_syncs_again() {
    serve(EXTERNAL, &json!({}));
    for (policy, setting) in [
        (json!({"refreshPolicy": "CreatedOnce"}), "refreshPolicy: CreatedOnce"),
        (json!({"refreshInterval": "0s"}), "refreshInterval: 0"),
        (json!({"target": {"immutable": true}}), "target.immutable"),
    ] {
        let team = Team::new();
        let grown = external(&team, &["token", "mail"], &policy);
        let contract = team.contract("mail");
        cluster().create(&external(&team, &["token"], &policy));
        record_sync(&team);
        expect("Unknown", &[&grown, &contract]);

        team.secret(&["token"]);
        let cause = format!("has {setting}. Do not delete it");
        for report in [expect("False", &[&grown, &contract]), failure(&[&grown, &contract])] {
            assert!(report.contains(&cause), "{report}");
        }
        let misspelt = team.contract("mial");
        for report in [expect("False", &[&grown, &misspelt]), failure(&[&grown, &misspelt])] {
            assert!(report.contains("Do not delete it"), "{report}");
            assert!(!report.contains("and delete it"), "{report}");
        }
        expect("Unknown", &[&external(&team, &["token", "mail"], &json!({})), &contract]);
        expect_as(&team.reader(), "Unknown", &[&grown, &contract]);

        // The manual's last resort. The test writes the Secret that the operator would create again.
        expect("True", &[&grown, &team.contract("token")]);
        cluster().patch("externalsecret", &team.namespace, "web", &json!({"spec": grown["spec"]}));
        team.secret(&["token", "mail"]);
        expect("True", &[&grown, &contract]);
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_bad_value_in_the_cluster_is_not_located_in_its_maker() {
        serve(EXTERNAL, &json!({}));
        let team = Team::new();
        let maker = external(&team, &["token"], &json!({}));
        cluster().create(&maker);
        team.secret(&["token"]);
        let report = failure(&[&maker, &impossible(&team, "token")]);
        assert!(report.contains("; the value is in the cluster\n"), "{report}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_maker_in_a_version_that_the_cluster_does_not_serve_is_named() {
        serve(EXTERNAL, &json!({}));
        let team = Team::new();
        let outdated = |keys: &[&str]| {
            let mut maker = external(&team, keys, &json!({}));
            maker["apiVersion"] = json!("external-secrets.io/v1beta1");
            maker
        };
        let served = external(&team, &["token"], &json!({}));
        cluster().create(&served);
        team.secret(&["token"]);

        let cause = "the cluster does not serve ExternalSecret in external-secrets.io/v1beta1";
        for (ready, keys) in [("True", &["token"][..]), ("False", &["token", "mail"])] {
            let report = expect(ready, &[&outdated(keys), &team.contract(keys.last().unwrap())]);
            assert!(report.contains(cause), "{report}");
        }
        let report = expect("True", &[&served, &team.contract("token")]);
        assert!(!report.contains("does not serve"), "{report}");
    }

    #[test]
    #[ignore = "slow"]
    fn the_advice_for_a_missing_key_names_the_owner_of_the_secret() {
        serve(EXTERNAL, &json!({}));
        let team = Team::new();
        let maker = cluster().apply(&external(&team, &["token"], &json!({})));
        team.secret(&["token"]);
        let report = failure(&[&team.contract("mail")]);
        assert!(report.contains(r#"add what is missing to the Secret "web""#), "{report}");

        let owner = json!({"apiVersion": EXTERNAL[0], "kind": EXTERNAL[1], "name": "web", "uid": maker["metadata"]["uid"]});
        cluster().patch("secret", &team.namespace, "web", &json!({"metadata": {"ownerReferences": [owner]}}));
        let report = failure(&[&team.contract("mail")]);
        let advice = r#"to the ExternalSecret "web", which makes the Secret "web", or to its source"#;
        assert!(report.contains(advice), "{report}");

        let owner = json!({"apiVersion": SEALED[0], "kind": SEALED[1], "name": "web", "uid": maker["metadata"]["uid"]});
        cluster().patch("secret", &team.namespace, "web", &json!({"metadata": {"ownerReferences": [owner]}}));
        let report = failure(&[&team.contract("mail")]);
        assert!(report.contains(r#"to the SealedSecret "web", which makes the Secret "web""#), "{report}");
        assert!(!report.contains("its source"), "{report}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_database_cluster_that_keeps_its_keys_does_not_hide_a_misspelt_key() {
        serve(CLUSTER, &json!({}));
        let team = Team::new();
        let contract = |key| with(&team.contract(key), "secretRef", json!({"name": "db-app"}));
        let manifest = team.object(CLUSTER, "db", json!({"instances": 1}));
        cluster().create(&json!({"apiVersion": "v1", "kind": "Secret", "stringData": {"password": "CANARY"},
            "metadata": {"name": "db-app", "namespace": team.namespace}}));
        expect("Unknown", &[&manifest, &contract("passwrd")]);

        // The operator's webhook adds such defaults, and no schema shows them.
        cluster().create(&with(
            &manifest,
            "bootstrap",
            json!({"initdb": {"database": "app", "owner": "app"}}),
        ));
        expect("True", &[&manifest, &contract("password")]);
        expect("False", &[&manifest, &contract("passwrd")]);
        expect("False", &[&with(&manifest, "instances", json!(3)), &contract("passwrd")]);
        let report = expect_as(&team.reader(), "Unknown", &[&manifest, &contract("passwrd")]);
        assert!(!report.contains("cannot be read"), "{report}");

        // A promoted replica begins to write the Secret.
        cluster().patch("cluster", &team.namespace, "db", &json!({"spec": {"replica": {"enabled": true}}}));
        expect("Unknown", &[&manifest, &contract("passwrd")]);
    }

    #[test]
    #[ignore = "slow"]
    fn an_ingress_or_a_vault_item_adds_a_key_only_by_a_change_that_can() {
        serve(ITEM, &json!({}));
        let team = Team::new();
        let ingress = |issuer: &str| {
            let spec = json!({"tls": [{"hosts": ["shop.example"], "secretName": "web"}], "rules": [{"host": "shop.example"}]});
            let mut ingress = team.object(["networking.k8s.io/v1", "Ingress"], "web", spec);
            ingress["metadata"]["annotations"] = json!({"cert-manager.io/issuer": issuer});
            ingress
        };
        let contract = team.contract("ca.crt");
        cluster().create(&ingress("public"));
        // The same commit may add the issuer that the Secret waits for.
        expect("Unknown", &[&ingress("public"), &contract]);
        team.secret(&["tls.crt", "tls.key"]);
        expect("False", &[&ingress("public"), &contract]);
        expect("Unknown", &[&ingress("private"), &contract]);

        let item = team.object(ITEM, "web", json!({"itemPath": "shop"}));
        cluster().create(&item);
        expect("False", &[&item, &contract]);
        expect("Unknown", &[&with(&item, "itemPath", json!("other")), &contract]);
    }

    #[test]
    #[ignore = "slow"]
    fn no_key_is_promised_for_an_unreadable_secret_that_is_never_updated() {
        serve(EXTERNAL, &json!({}));
        let team = Team::new();
        let once = json!({"refreshPolicy": "CreatedOnce"});
        cluster().create(&external(&team, &["token"], &once));
        record_sync(&team);
        team.secret(&["token"]);
        let reader = &team.reader_of("externalsecrets.external-secrets.io,secretcontracts");
        let keys = ["token", "mail"];
        let contract = team.contract("mail");
        let promise = "and include every required key";

        let report = expect_as(reader, "Unknown", &[&external(&team, &keys, &once), &contract]);
        assert!(report.contains("The Secret cannot be read"), "{report}");
        assert!(!report.contains(promise), "{report}");
        let report = expect_as(reader, "Unknown", &[&external(&team, &keys, &json!({})), &contract]);
        assert!(report.contains(promise), "{report}");

        // Without `--affected`, too, a key that the manifest lacks is an error.
        let list = json!({"apiVersion": "v1", "kind": "List", "items": [external(&team, &keys, &once), team.contract("mial")]});
        let run = covenant(reader, &["check", "--server", "-"], &list.to_string());
        assert_eq!(run.code, 1, "{}{}", run.out, run.err);

        // A key that only a workload needs is reported as well.
        let variable = json!({"name": "MAIL", "valueFrom": {"secretKeyRef": {"name": "web", "key": "mial"}}});
        let pod = json!({"spec": {"containers": [{"name": "web", "image": "web", "env": [variable]}]}});
        let workload = team.object(["apps/v1", "Deployment"], "web", json!({"template": pod}));
        let references = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]);
        let contract = with(&contract, "workloadRefs", references);
        let contract = with(&contract, "policy", json!({"requireWorkloadReference": true}));
        let report = expect_as(reader, "False", &[&external(&team, &keys, &once), &contract, &workload]);
        assert!(report.contains("mial"), "{report}");
    }

    #[test]
    #[ignore = "slow"]
    fn an_external_secret_that_will_sync_once_more_brings_its_key() {
        serve(EXTERNAL, &json!({}));
        let team = Team::new();
        let keys = ["token", "mail"];
        let contract = team.contract("mail");
        let once = json!({"refreshInterval": "0s"});
        team.secret(&["token"]);
        expect("Unknown", &[&external(&team, &keys, &once), &contract]);
        cluster().create(&external(&team, &["token"], &once));
        expect("Unknown", &[&external(&team, &keys, &once), &contract]);

        record_sync(&team);
        let merging = json!({"refreshInterval": "0s", "target": {"creationPolicy": "Merge"}});
        let report = expect("False", &[&external(&team, &keys, &merging), &contract]);
        assert!(report.contains("do not delete it"), "{report}");

        let held_back = external(&team, &keys, &once);
        cluster().patch("externalsecret", &team.namespace, "web", &json!({"spec": held_back["spec"]}));
        expect("False", &[&held_back, &contract]);
        expect("Unknown", &[&with(&held_back, "refreshInterval", json!("1h")), &contract]);

        // The API server refuses every change of an immutable Secret, whatever the manifest says.
        cluster().patch("secret", &team.namespace, "web", &json!({"immutable": true}));
        expect("False", &[&with(&held_back, "refreshInterval", json!("1h")), &contract]);
    }

    #[test]
    #[ignore = "slow"]
    fn a_resealed_secret_keeps_other_keys_if_the_stored_one_is_patched() {
        serve(SEALED, &json!({}));
        let team = Team::new();
        let sealed = team.object(SEALED, "web", json!({"encryptedData": {"password": "old"}}));
        let resealed = with(&sealed, "encryptedData", json!({"password": "new"}));
        cluster().create(&sealed);
        team.secret(&["user", "password"]);
        expect("False", &[&resealed, &team.contract("user")]);

        let patched = json!({"metadata": {"annotations": {"sealedsecrets.bitnami.com/patch": "true"}}});
        cluster().patch("secret", &team.namespace, "web", &patched);
        expect("Unknown", &[&resealed, &team.contract("user")]);
        expect("False", &[&resealed, &team.contract("usr")]);
    }

    #[test]
    #[ignore = "slow"]
    fn a_changed_certificate_does_not_promise_a_ca_that_its_issuer_never_returned() {
        serve(CERTIFICATE, &json!({}));
        let team = Team::new();
        let certificate = team.object(CERTIFICATE, "web", json!({"secretName": "web"}));
        let changed = with(&certificate, "dnsNames", json!(["shop.example"]));
        cluster().create(&certificate);

        let is_promised = |key| {
            let report = expect("Unknown", &[&changed, &team.contract(key)]);
            let is_promised = report.contains("and include every required key");
            assert_ne!(
                is_promised,
                report.contains("only if the issuer returns a CA certificate"),
                "{report}"
            );
            is_promised
        };

        team.secret(&["tls.crt", "tls.key"]);
        assert!(!is_promised("ca.crt"), "a CA that the issuer never returned");
        assert!(is_promised("tls.crt"));

        team.secret(&["tls.crt", "tls.key", "ca.crt"]);
        assert!(is_promised("ca.crt"));
    }
}
