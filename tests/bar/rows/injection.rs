//! Measures the webhook's cost of injecting environment variables into Pods. Compares the CPU time of an injection and a
//! validation, with requests of the same size. Also measures the memory used for SecretContracts that have injection
//! disabled.

use std::time::Duration;

use covenant::api::Kind;
use futures::future::join_all;
use harness::reviews::{Template, four_kib, review};
use harness::wait_until;
use serde_json::{Value, json};

use super::load::good;
use crate::caller::Endpoint;
use crate::cluster::{Cluster, collection, object, on_own_cluster};
use crate::figures::{cpu, mib};
use crate::load::peak;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::webhook::Webhook;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "injection",
        id: "A12",
        class: Class::Medium,
        pass_line: "8 variables into a Pod of 4 KiB: <= 2 times the CPU time of a review of that size; 10,000 contracts without \
                    injection: webhook <= +5 MiB",
        check: |rig| on_own_cluster(&[], |cluster| measure(rig, cluster)),
    }]
}

const CONTRACTS: usize = 10_000;
const USERS: usize = 16;
/// Validation and injection are measured alternately this many times, so that a change in the machine's speed affects both.
const TURNS: usize = 5;
const TURN: Duration = Duration::from_secs(2);

/// Builds the review of a Pod of the Deployment `payments`, padded with environment variables to at least `size` bytes.
fn pod_review(size: usize) -> Template {
    let with_variables = |count| {
        let container = |name: &str, count| {
            let env: Vec<_> = (0..count)
                .map(|number| json!({"name": format!("SETTING_{number}"), "value": "some setting"}))
                .collect();
            json!({"name": name, "image": format!("registry.example.com/shop/{name}:1.2.3"), "env": env,
                "ports": [{"name": "http", "containerPort": 8080, "protocol": "TCP"}],
                "resources": {"limits": {"memory": "256Mi"}, "requests": {"cpu": "100m", "memory": "256Mi"}},
                "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}],
                "terminationMessagePath": "/dev/termination-log", "imagePullPolicy": "IfNotPresent"})
        };
        let pod = json!({"apiVersion": "v1", "kind": "Pod",
            "metadata": {"generateName": "payments-5d8f7c9b6-", "namespace": "shop",
                "labels": {"app": "payments", "pod-template-hash": "5d8f7c9b6", "secrets.codepop.tech/inject": "true"},
                "annotations": {"secrets.codepop.tech/contracts": "payments"},
                "ownerReferences": [{"kind": "ReplicaSet", "name": "payments-5d8f7c9b6", "controller": true}]},
            "spec": {"containers": [container("app", count), container("proxy", 2)],
                "volumes": [{"name": "tmp", "emptyDir": {}}]}});
        Template::of(&review("CREATE", "Pod", &pod, &Value::Null))
    };
    (0..size).map(with_variables).find(|review| review.len() >= size).unwrap()
}

fn start(rig: &Rig) -> Webhook {
    let (webhook, _) = Webhook::start(rig, &[]);
    wait_until("the contracts are listed", || webhook.get("/readyz/secretcontracts").0 == 200);
    webhook
}

fn create(cluster: &Cluster, names: impl Iterator<Item = String>, spec: &Value) -> impl Future<Output = ()> {
    let path = collection(Kind::SecretContract, "shop");
    async move {
        for name in names {
            cluster
                .rest
                .post(&path, &object(Kind::SecretContract, "shop", &name, spec))
                .await
                .success("a contract");
        }
    }
}

/// Returns the webhook's average CPU time per validation and per injection, in microseconds.
fn cpu_times(rig: &Rig, webhook: &Webhook) -> [f64; 2] {
    let validate = Endpoint::new(rig, webhook.admission);
    let loads = [(validate.clone(), good()), (validate.at("/inject?timeout=5s"), pod_review(good().len()))];
    let (response, _) = rig.runtime.block_on(loads[1].0.once(&loads[1].1)).unwrap();
    assert!(response["patch"].is_string(), "nothing is injected: {response}");
    let mut totals = [(Duration::ZERO, 0); 2];
    for _ in 0..TURNS {
        for ((endpoint, template), (time, count)) in loads.iter().zip(&mut totals) {
            let before = cpu(webhook.pid());
            let report = rig.runtime.block_on(peak(endpoint, template, 8, TURN));
            assert_eq!(report.failed(), 0, "{}", report.figure());
            *time += cpu(webhook.pid()).saturating_sub(before);
            *count += u32::try_from(report.times.len()).unwrap();
        }
    }
    totals.map(|(time, count)| (time / count).as_secs_f64() * 1e6)
}

/// Creates contracts in the namespace `shop`, and starts a webhook that knows them.
pub(super) fn start_with_contracts(rig: &Rig, cluster: &Cluster, names: &[&str], spec: &Value) -> Webhook {
    cluster.namespace("shop");
    let kubeconfig =
        cluster.covenant.cluster.kubeconfig_for_service_account("covenant-system", "covenant-webhook");
    std::fs::copy(kubeconfig.unwrap(), rig.path("kubeconfig")).unwrap();
    cluster.block_on(create(cluster, names.iter().map(ToString::to_string), spec));
    start(rig)
}

fn measure(rig: &Rig, cluster: &Cluster) -> Outcome {
    let plain = four_kib()["spec"].take();
    let mut injecting = plain.clone();
    injecting["injection"] = json!({"mode": "EnvVars"});
    let [validation, injection] =
        cpu_times(rig, &start_with_contracts(rig, cluster, &["payments"], &injecting));

    // Measure how much memory the contracts cost the webhook. Take the larger of two values: from a webhook that runs while
    // the contracts are created, and from a webhook that starts afterwards.
    let running = start(rig);
    let before = running.memory();
    let names = |user| (user..CONTRACTS).step_by(USERS).map(|number| format!("web-{number}"));
    cluster
        .unasked(|| cluster.block_on(join_all((0..USERS).map(|user| create(cluster, names(user), &plain)))));
    let grown = mib(running.memory().max(start(rig).memory()).saturating_sub(before));

    let ratio = injection / validation;
    let figure = format!(
        "injection {injection:.0} µs, review {validation:.0} µs: {ratio:.2} times; memory +{grown:.1} MiB"
    );
    Outcome::of(ratio <= 2.0 && grown <= 5.0, figure)
}
