//! Long-running and load tests of the contract controller. They cover idle contracts, a restart with many contracts, a
//! constantly changing Secret, many unrelated Secrets, and very expensive patterns.
//!
//! `COVENANT_TEST_IDLE_SECONDS` sets how long the idle test waits (600 for a nightly run).

use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::cluster::client;
use harness::contracts::{apply, condition, contract, get, secret, simple, status_writes, until};
use harness::controller::Controller;
use harness::{Cluster, Finished as _, cluster, eventually, namespace, wait_until};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, PostParams};
use serde_json::{Value, json};

/// How long the idle test waits while nothing changes.
fn idle() -> Duration {
    let seconds = std::env::var("COVENANT_TEST_IDLE_SECONDS").ok().and_then(|text| text.parse().ok());
    Duration::from_secs(seconds.unwrap_or(60))
}

/// A `List` manifest of `count` contracts that all refer to the Secret `web`.
fn many(namespace: &str, count: usize) -> String {
    let items = (0..count).map(|number| {
        serde_json::from_str::<Value>(&contract(namespace, &format!("web-{number}"), &simple("web"))).unwrap()
    });
    json!({"apiVersion": "v1", "kind": "List", "items": items.collect::<Vec<_>>()}).to_string()
}

/// Waits until all contracts of a namespace are Ready, and returns them.
fn all_ready(namespace: &str, count: usize) -> Vec<Value> {
    eventually("every contract is ready", || {
        let items = get(&["secretcontracts", namespace, ""])["items"].as_array()?.clone();
        let ready = items.iter().filter(|item| {
            condition(item, "Ready")
                .is_some_and(|(status, reason)| status == "True" && reason == "ContractSatisfied")
        });
        (ready.count() == count).then_some(items)
    })
}

#[test]
#[ignore = "slow"]
fn idle_contracts_are_written_only_when_their_check_is_scheduled() {
    let namespace = &namespace("idle");
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&many(namespace, 100));
    let controller = Controller::alone(namespace);
    all_ready(namespace, 100);

    // A status can be read before its write is in the audit log.
    let before = eventually("every first write is audited", || {
        Some(status_writes(namespace).len()).filter(|writes| *writes >= 100)
    });

    std::thread::sleep(idle());
    let written = status_writes(namespace).len() - before;
    // The controller rechecks each of the 100 contracts periodically, at least 270 seconds apart (5 minutes minus jitter).
    // Allow one status write per recheck.
    let due = usize::try_from(idle().as_secs() / 270).unwrap() * 100;
    assert!(written <= due, "{written} writes in {:?}, {due} were due", idle());
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn restart_after_a_kill_changes_no_status() {
    let namespace = &namespace("killed");
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&many(namespace, 50));
    let controller = Controller::alone(namespace);
    let before = all_ready(namespace, 50);
    controller.kill();
    let controller = Controller::alone(namespace);
    wait_until("every contract was looked at again", || controller.passes() >= 50.0);
    assert_eq!(get(&["secretcontracts", namespace, ""])["items"].as_array().unwrap(), &before);
    assert_eq!(controller.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn constantly_changing_secret_costs_one_write_a_second() {
    const TOGGLES: u32 = 150;
    let namespace = namespace("restless");
    let controller = Controller::ready_in(&namespace);
    apply(&secret(&namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(&namespace, "web", &simple("web")));
    until(&["secretcontract", &namespace, "web"], "Ready", "True", "ContractSatisfied");

    let secrets: Api<Secret> =
        Api::namespaced(client::connect(Some(cluster().kubeconfig()), "toggle").await.unwrap(), &namespace);
    let begun = Instant::now();
    let mut beat = tokio::time::interval(Duration::from_millis(200));
    for round in 1..=TOGGLES {
        beat.tick().await;
        let value = if round == TOGGLES {
            "long enough at last"
        } else if round % 2 == 0 {
            "long enough"
        } else {
            "bad"
        };
        let patch = json!({"data": {"PASSWORD": STANDARD.encode(value)}});
        secrets
            .patch("web", &kube::api::PatchParams::default(), &kube::api::Patch::Merge(&patch))
            .await
            .unwrap();
    }

    let changed = secrets.get("web").await.unwrap().metadata.resource_version;
    cluster().wait_for("sctr", &namespace, "web", |found| {
        found["status"]["observedSecret"]["resourceVersion"].as_str() == changed.as_deref()
    });
    until(&["secretcontract", &namespace, "web"], "Ready", "True", "ContractSatisfied");

    let lasted = usize::try_from(begun.elapsed().as_secs()).unwrap() + 1;
    let writes = status_writes(&namespace).len();
    assert!(writes <= lasted + 2, "{writes} writes in {lasted} s");
    assert!(writes >= 5, "{writes} writes: the changes were not followed");
    assert_eq!(controller.stop(), Some(0));
}

/// Creates a 1 MiB Secret with 256 keys, and returns a contract spec that is as expensive as possible to evaluate on it.
/// Each key's pattern keeps hundreds of regex states active until the end of the value.
fn costly(namespace: &str) -> Value {
    let keys: Vec<Value> = (0..256)
        .map(|number| json!({"name": format!("K{number}"), "pattern": format!("(?:a|aa|a?a?a?){{{}}}$|z", 100 + number)}))
        .collect();
    let values: serde_json::Map<String, Value> =
        (0..256).map(|number| (format!("K{number}"), json!("a".repeat(4_000) + "b"))).collect();
    apply_large(&secret(namespace, "costly", &Value::Object(values)));
    json!({"secretRef": {"name": "costly"}, "requiredKeys": keys})
}

#[test]
#[ignore = "slow"]
fn expensive_patterns_hit_the_limit_without_blocking_others() {
    let namespace = &namespace("costly");
    let controller = Controller::ready_in(namespace);
    apply(&contract(namespace, "costly", &costly(namespace)));
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(namespace, "web", &simple("web")));

    until(&["secretcontract", namespace, "web"], "Ready", "True", "ContractSatisfied");
    let object = ["secretcontract", namespace.as_str(), "costly"];
    let found = until(&object, "KeysValid", "Unknown", "EvaluationLimitExceeded");
    assert_eq!(condition(&found, "Ready"), Some(("Unknown".into(), "EvaluationLimitExceeded".into())));
    assert_eq!(found["status"]["violationCount"], 0);

    // Switch to cheap patterns. They must stay within the evaluation limit, even though the Secret has the maximum size.
    let keys: Vec<Value> =
        (0..256).map(|number| json!({"name": format!("K{number}"), "pattern": "b$"})).collect();
    apply(&contract(namespace, "costly", &json!({"secretRef": {"name": "costly"}, "requiredKeys": keys})));
    until(&object, "KeysValid", "True", "RulesSatisfied");
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn many_expensive_contracts_do_not_block_others() {
    const MANY: usize = 12;
    let namespace = &namespace("costly-many");
    let controller = Controller::ready_in(namespace);

    // Create more expensive contracts than the controller has workers.
    let costly = costly(namespace);
    for number in 0..MANY {
        apply(&contract(namespace, &format!("costly-{number}"), &costly));
    }

    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(namespace, "web", &simple("web")));
    until(&["secretcontract", namespace, "web"], "Ready", "True", "ContractSatisfied");
    for number in 0..MANY {
        let object = ["secretcontract", namespace.as_str(), &format!("costly-{number}")];
        until(&object, "KeysValid", "Unknown", "EvaluationLimitExceeded");
    }
    assert_eq!(controller.stop(), Some(0));
}

/// Uses `kubectl create`, because the annotation that `kubectl apply` adds would be too large.
fn apply_large(object: &str) {
    cluster().kubectl_with_input(&["create", "-f", "-"], object).success();
}

/// Current and peak resident memory of a process, in MiB.
fn memory(pid: u32) -> (u64, u64) {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("the process lives");
    let of = |field: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(field)).expect("a known field");
        line.trim().trim_end_matches(" kB").parse::<u64>().expect("a number") / 1024
    };
    (of("VmRSS:"), of("VmHWM:"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn large_secrets_of_others_stay_out_of_memory() {
    let cluster = cluster();
    let controller = cluster_wide(cluster, "without");
    let without = memory(controller.pid);
    assert_eq!(controller.stop(), Some(0));

    let foreign: Api<Secret> =
        Api::namespaced(client::connect(Some(cluster.kubeconfig()), "fill").await.unwrap(), "default");
    let controller = cluster_wide(cluster, "watching");
    let value = STANDARD.encode("x".repeat(1_000_000));
    for number in 0..90 {
        let secret = json!({"metadata": {"name": format!("large-{number}")}, "data": {"value": value}});
        foreign.create(&PostParams::default(), &serde_json::from_value(secret).unwrap()).await.unwrap();
    }

    // Create one more contract after all the Secrets. When it has a status, the controller's watches have caught up.
    let mark = contract("default", "mark", &json!({"secretRef": {"name": "large-89"}}));
    cluster.kubectl_with_input(&["apply", "-f", "-"], &mark).success();
    cluster.wait_for("sctr", "default", "mark", |found| condition(found, "Ready").is_some());
    let watching = memory(controller.pid);
    assert_eq!(controller.stop(), Some(0));

    let controller = cluster_wide(cluster, "listing");
    let listing = memory(controller.pid);
    assert_eq!(controller.stop(), Some(0));

    for (name, (_, most)) in [("watched", watching), ("listed", listing)] {
        let more = most.saturating_sub(without.1);
        assert!(
            more < 16,
            "90 Secrets of 1 MB that are {name} cost {more} MiB: {without:?}, {watching:?}, {listing:?}"
        );
    }
}

/// Starts a controller for all namespaces, and waits until its caches have synced.
fn cluster_wide(cluster: &'static Cluster, name: &str) -> Controller {
    let controller = Controller::start_with(cluster, cluster.kubeconfig(), name, &["--leader-elect=false"]);
    controller.ready();
    controller
}
