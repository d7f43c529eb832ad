//! `covenant scan --server` on a real API server.

mod audit;
mod evidence;
mod kinds;
mod live;
mod pods;
mod remedies;

use covenant::api::postgresql_tenant::delivery::STANDARD_KEYS;
use harness::contracts::apply;
use harness::program::covenant;
use harness::{assert_contains, cluster, namespace};
use serde_json::{Value, json};

#[test]
fn the_scan_finds_pods_that_will_not_start_again() {
    let namespace = &namespace("scan");
    let secret = |data: Value| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "mail", "namespace": namespace}, "stringData": data});
    apply(&secret(json!({"token": "CANARY"})).to_string());
    for (name, secret, key) in
        [("good", "mail", "token"), ("key", "mail", "login"), ("gone", "other", "token")]
    {
        let env = json!([{"name": "A", "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}]);
        let template = json!({"metadata": {"labels": {"app": name}},
            "spec": {"containers": [{"name": "app", "image": "example.com/app", "env": env}]}});
        let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": namespace},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": template}});
        apply(&deployment.to_string());
    }

    let run = covenant(cluster().kubeconfig(), &["scan", "--server", "-n", namespace], "");
    for part in ["does not have Secret \"other\"", "Deployment \"key\" takes the key \"login\"", "; 2 errors"]
    {
        assert_eq!(run.code, 1, "{part:?} is not in {}{}", run.out, run.err);
        assert!(run.out.contains(part), "{part:?} is not in {}{}", run.out, run.err);
    }
    assert!(!run.out.contains("CANARY"));

    // Pass a new version of the Secret on stdin. The scan must check it against the workloads in the cluster.
    let run = covenant(
        cluster().kubeconfig(),
        &["scan", "--server", "-"],
        &secret(json!({"login": "a"})).to_string(),
    );
    assert_contains(&run.out, &["Deployment \"good\" takes the key \"token\"", "; 1 error"]);

    // A contract must not approve a Secret whose values are all empty.
    apply(&secret(json!({"token": ""})).to_string());
    let run = covenant(cluster().kubeconfig(), &["scan", "--server", "--contracts", "-n", namespace], "");
    run.assert_prints("name: token").assert_stdout_lacks("nonEmpty");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_wrong_name_or_key_of_a_tenants_secret_gets_a_suggestion() {
        let add = "add the key to spec.delivery.keys of PostgreSQLTenant \"orders\"";
        for (secret, key, said) in [
            (
                "orders",
                "password",
                "PostgreSQLTenant \"orders\" makes Secret \"main-orders-postgresql\": did you mean that?",
            ),
            ("orders", "mail-token", "create the Secret, or correct the name"),
            ("main-orders-postgresql", "user", "it has only \"username\", "),
            ("main-orders-postgresql", "pasword", "did you mean \"password\"?"),
            ("main-orders-postgresql", "connection", &format!("→ {add}")),
        ] {
            let namespace = &namespace("slips");
            cluster().create(&json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
                "metadata": {"name": "orders", "namespace": namespace}, "spec": {"provision": {"instanceRef": {"name": "main"}}}}));
            let keys: Value = STANDARD_KEYS.into_iter().map(|key| (key, "value")).collect();
            cluster().create(&json!({"apiVersion": "v1", "kind": "Secret", "stringData": keys,
                "metadata": {"name": "main-orders-postgresql", "namespace": namespace}}));

            let env = json!([{"name": "A", "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}]);
            let template = json!({"metadata": {"labels": {"app": "web"}},
                "spec": {"containers": [{"name": "app", "image": "example.com/app", "env": env}]}});
            cluster().apply(&json!({"apiVersion": "apps/v1", "kind": "Deployment",
                "metadata": {"name": "web", "namespace": namespace},
                "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": template}}));

            let run = covenant(cluster().kubeconfig(), &["scan", "--server", "-n", namespace], "");
            assert_eq!(run.code, 1, "{said:?} is not in {}{}", run.out, run.err);
            assert!(run.out.contains(said), "{said:?} is not in {}{}", run.out, run.err);
        }
    }
}
