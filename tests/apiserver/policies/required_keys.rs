//! Tests the admission policy `covenant-required-keys`. If a Secret lacks a key that a contract requires, the policy admits
//! the Secret with a warning.
//!
//! The policy applies to every Secret in the cluster, so each test starts a separate control plane.

use std::time::{Duration, Instant};

use covenant::controlplane::Output;
use harness::installation::shipped;
use harness::{Cluster, Finished as _, admin_client, cluster, wait_until};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, Patch, PatchParams};
use serde_json::{Value, json};

fn apply(cluster: &Cluster, object: &Value, flags: &[&str]) -> Output {
    let arguments = [&["apply", "--server-side", "-f", "-"], flags].concat();
    cluster.kubectl_with_input(&arguments, &object.to_string())
}

fn secret(name: &str, keys: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": keys})
}

fn contract(name: &str) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": name},
        "spec": {"secretRef": {"name": name},
            "requiredKeys": [{"name": "user"}, {"name": "password"}, {"name": "ca.crt", "required": false}]}})
}

/// Returns the test's cluster with the contract `web`.
fn start() -> &'static Cluster {
    cluster().create(&contract("web"));
    cluster()
}

fn install_policy(cluster: &Cluster) {
    cluster.kubectl(&["apply", "--warnings-as-errors", "-k", &shipped("warnings")]).success();
    wait_until("the policy is in force", || {
        let output = apply(cluster, &secret("web", &json!({})), &["--dry-run=server"]);
        output.stderr.contains("covenant-required-keys")
    });
}

#[test]
fn a_secret_without_a_required_key_is_written_with_a_warning() {
    let cluster = start();
    install_policy(cluster);
    let warning = |object: &Value, flags: &[&str]| {
        let output = apply(cluster, object, flags);
        assert!(output.is_success(), "{}", output.stderr);
        assert!(!output.stderr.contains("canary"), "{}", output.stderr);
        output.stderr
    };
    let mut incomplete = secret("web", &json!({"user": "canary"}));
    for flags in [&["--dry-run=server"][..], &[]] {
        let text = warning(&incomplete, flags);
        let expected = "Secret \"web\" lacks keys that SecretContract \"web\" requires: \"password\"\n";
        assert!(text.starts_with("Warning: "), "{text}");
        assert!(text.ends_with(expected), "{text}");
    }
    incomplete["metadata"]["labels"] = json!({"team": "web"});
    assert_eq!(warning(&incomplete, &[]), "", "only a label changes");
    assert_eq!(warning(&incomplete, &["--namespace=kube-public"]), "", "the namespace has no contract");
    assert_eq!(warning(&secret("other", &json!({"user": "canary"})), &[]), "");
    assert_eq!(warning(&secret("web", &json!({"user": "canary", "password": "canary"})), &[]), "");

    cluster.kubectl(&["delete", "-k", &shipped("crds")]).success();
    warning(&secret("web", &json!({"user": "changed"})), &[]);
}

/// This test also prints how much the admission policy slows down Secret writes, for `docs/figures.md`. The timings are not
/// asserted.
#[test]
#[ignore = "slow"]
#[expect(clippy::print_stderr, reason = "the figures are for a person to read")]
fn the_warning_arrives_among_500_contracts() {
    let cluster = start();
    let contracts: Vec<Value> = (1..500).map(|number| contract(&format!("contract-{number}"))).collect();
    apply(cluster, &json!({"apiVersion": "v1", "kind": "List", "items": contracts}), &[]).success();

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let client = runtime.block_on(admin_client(cluster));
    let median_write = |namespace: &str| {
        let secrets = Api::<Secret>::namespaced(client.clone(), namespace);
        let write = |round: u32| {
            let patch =
                Patch::Apply(secret("contract-1", &json!({"user": "a", "password": round.to_string()})));
            let start = Instant::now();
            runtime.block_on(secrets.patch("contract-1", &PatchParams::apply("test"), &patch)).unwrap();
            start.elapsed()
        };
        let mut times: Vec<Duration> = (0..201).map(write).collect();
        times.sort_unstable();
        times[100]
    };

    let without = median_write("default");
    install_policy(cluster);
    let (with, elsewhere) = (median_write("default"), median_write("kube-public"));
    eprintln!(
        "median write: {without:?} without the policy, {with:?} with it, {elsewhere:?} without contracts"
    );

    assert!(
        apply(cluster, &secret("contract-499", &json!({})), &[]).stderr.contains("\"contract-499\" requires")
    );
}
