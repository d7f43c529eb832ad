//! Measures the controller with many SecretContracts and many unrelated Secrets: its memory, its CPU use, and how long a
//! changed Secret takes to show in the status. Times are compared with the API server's own.
//!
//! The slowest changes are printed, but cannot fail the check. They vary too much with the API server on the same cores.

use std::collections::HashMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use covenant::api::Kind;
use covenant::cluster::client;
use futures::StreamExt as _;
use futures::future::{join, join_all};
use futures::stream::BoxStream;
use harness::health::{ask, has_metric_line};
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, WatchEvent, WatchParams};
use serde_json::{Value, json};

use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, object, on_own_cluster};
use crate::figures::{cpu, memory, mib, millis, percentile, with_idle_share};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::holds_within;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "contracts",
        id: "H3",
        class: Class::Medium,
        pass_line: "10,000 contracts beside 50,000 Secrets of others: controller <= 80 MiB; 10 changes of Secrets a second, \
                    with half of the cores idle: <= half of the API server's CPU time, median until the status <= 4.1 times that \
                    of the write to the Secret",
        check: many,
    }]
}

/// Each namespace gets `CONTRACTS` SecretContracts with their Secrets, and `FOREIGN` unrelated Secrets.
const NAMESPACES: usize = 10;
const CONTRACTS: usize = 1_000;
const FOREIGN: usize = 5_000;
const USERS: usize = 16;
const CHANGES: usize = 600;
/// At this rate, even two slow cores are idle half of the time. On busier cores, the delay is mostly the wait for CPU time.
const EVERY: Duration = Duration::from_millis(100);
const MAX_DELAY_RATIO: f64 = 4.1;
/// A generous timeout, so that a slow machine still produces a measurement.
const TIMEOUT: Duration = Duration::from_mins(10);

pub(super) fn namespace(number: usize) -> String {
    format!("contracts-{number}")
}

pub(super) fn secrets(namespace: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/secrets")
}

pub(super) fn contract(namespace: &str, name: &str) -> Value {
    let spec = json!({
        "secretRef": {"name": name},
        "requiredKeys": [
            {"name": "DATABASE_URL", "format": "URI"},
            {"name": "PASSWORD", "minLength": 12, "pattern": "^[!-~]+$"},
            {"name": "USER", "pattern": "^[a-z][a-z0-9_]*$"},
        ],
    });
    object(Kind::SecretContract, namespace, name, &spec)
}

pub(super) fn secret(name: &str, user: &str) -> Value {
    json!({"metadata": {"name": name, "labels": {"app.kubernetes.io/name": "web", "app.kubernetes.io/part-of": "shop"}},
        "stringData": {"DATABASE_URL": "postgres://db.example.com/shop", "PASSWORD": "long-enough-at-last", "USER": user}})
}

/// Creates a part of the test's Secrets and SecretContracts. `USERS` calls run concurrently and split the work. `user` is
/// the index of this call.
async fn create_objects(cluster: &Cluster, user: usize) {
    for number in (user..NAMESPACES * FOREIGN).step_by(USERS) {
        let (namespace, number) = (namespace(number / FOREIGN), number % FOREIGN);
        let foreign = secret(&format!("other-{number}"), "other");
        cluster.rest.post(&secrets(&namespace), &foreign).await.success("a Secret");
        if number < CONTRACTS {
            let name = format!("web-{number}");
            cluster.rest.post(&secrets(&namespace), &secret(&name, "shop")).await.success("a Secret");
            let contracts = collection(Kind::SecretContract, &namespace);
            cluster.rest.post(&contracts, &contract(&namespace, &name)).await.success("a contract");
        }
    }
}

/// Patches one Secret. Returns its new resourceVersion, and the start and end time of the request.
async fn change(cluster: &Cluster, number: usize) -> (String, Range<Instant>) {
    let sent = Instant::now();
    let path = format!("{}/web-{}", secrets(&namespace(number % NAMESPACES)), number / NAMESPACES);
    let changed = cluster.rest.patch(&path, &json!({"stringData": {"USER": "Not a user"}})).await;
    let changed = changed.success("a change");
    (changed["metadata"]["resourceVersion"].as_str().unwrap_or_default().to_owned(), sent..Instant::now())
}

/// Records when the controller reported each Secret change in a SecretContract's status. Returns those times, keyed by the
/// Secret's resourceVersion.
async fn verdicts(
    events: BoxStream<'_, kube::Result<WatchEvent<DynamicObject>>>,
) -> HashMap<String, Instant> {
    let (mut events, mut validated) = (events, HashMap::new());
    while validated.len() < CHANGES {
        let next = tokio::time::timeout(Duration::from_secs(30), events.next()).await;
        let Ok(Some(Ok(event))) = next else { break };
        if let WatchEvent::Modified(contract) = event {
            let version = &contract.data["status"]["observedSecret"]["resourceVersion"];
            validated.insert(version.as_str().unwrap_or_default().to_owned(), Instant::now());
        }
    }
    validated
}

/// Patches Secrets at a steady rate, and returns two lists of durations. The first is how long the API server took for each
/// patch. The second is how long each patch took to appear in the contract's status.
async fn latencies(cluster: &Cluster) -> (Vec<Duration>, Vec<Duration>) {
    let kind = Kind::SecretContract;
    let client = client::connect(Some(cluster.covenant.cluster.kubeconfig()), "bar").await.expect("a client");
    let gvk = GroupVersionKind::gvk(kind.group(), kind.version(), kind.as_str());
    let resource = ApiResource::from_gvk_with_plural(&gvk, kind.plural());
    let contracts: Api<DynamicObject> = Api::all_with(client, &resource);
    let path = format!("/apis/{}/{}?limit=1", kind.api_version(), kind.plural());
    let list = cluster.rest.get(&path).await.success("a list");
    let version = list["metadata"]["resourceVersion"].as_str().expect("a version");
    let events = contracts.watch(&WatchParams::default(), version).await.expect("a watch").boxed();
    let begun = tokio::time::Instant::now();
    let changes = join_all((0..CHANGES).map(async |number| {
        tokio::time::sleep_until(begun + EVERY * u32::try_from(number).unwrap()).await;
        change(cluster, number).await
    }));
    let (stored, validated) = join(changes, verdicts(events)).await;
    let latency = |(version, write): (String, Range<Instant>)| {
        Some((write.end - write.start, validated.get(&version)?.saturating_duration_since(write.end)))
    };
    stored.into_iter().filter_map(latency).collect()
}

/// Counts the SecretContract reconciles that waited at most `bound` seconds in the controller's queue. `bound` must be a
/// bucket boundary of the histogram `covenant_queue_seconds`.
fn dequeued(port: u16, bound: &str) -> usize {
    let metrics = ask(port, "/metrics").expect("metrics").body;
    let labels = ["kind=\"SecretContract\"".to_owned(), format!("le=\"{bound}\"")];
    let mut buckets = metrics.lines().filter(|line| line.starts_with("covenant_queue_seconds_bucket{"));
    let bucket = buckets.find(|line| labels.iter().all(|label| line.contains(label)));
    bucket.and_then(|line| line.rsplit(' ').next()?.parse().ok()).unwrap_or_default()
}

fn many(_: &Rig) -> Outcome {
    // No audit log, because logging every status write would slow the API server on the same machine.
    on_own_cluster(&[], |cluster| {
        for number in 0..NAMESPACES {
            cluster.namespace(&namespace(number));
        }
        cluster.block_on(join_all((0..USERS).map(|user| create_objects(cluster, user))));
        let (outcome, _) = with_controller_at(cluster, "warn", |port| {
            until_leading(port);
            let (pid, api_server) = (cluster.pid("covenant-controller"), cluster.pid("kube-apiserver"));
            let all = format!("covenant_contracts{{ready=\"True\"}} {}", NAMESPACES * CONTRACTS);
            let begun = Instant::now();
            let is_done = holds_within(TIMEOUT, Duration::from_millis(200), || has_metric_line(port, &all));
            assert!(is_done, "not all contracts were validated");
            let listed = begun.elapsed();
            let (cpu_before, api_server_before) = (cpu(pid), cpu(api_server));
            let buckets = ["0.1", "+Inf"].map(|bound| (bound, dequeued(port, bound)));
            let ((mut writes, mut latencies), idle) =
                with_idle_share(|| cluster.block_on(latencies(cluster)));
            let used = cpu(pid).saturating_sub(cpu_before);
            let cpu_ratio = used.div_duration_f64(cpu(api_server).saturating_sub(api_server_before));
            let [prompt, queued] = buckets.map(|(bound, before)| dequeued(port, bound) - before);
            writes.sort_unstable();
            latencies.sort_unstable();
            let (p99, validated) = (percentile(&latencies, 0.99), latencies.len());
            let delay_ratio = percentile(&latencies, 0.5).div_duration_f64(percentile(&writes, 0.5));
            let (now, most) = (mib(memory(pid, "VmRSS")), mib(memory(pid, "VmHWM")));
            let figure = format!(
                "{now:.0} MiB, {most:.0} at most; all validated in {:.0} s; {validated} changes: {:.1} ms of CPU each, \
                 {cpu_ratio:.2} times the API server's; delay p50 {:.1} ms, {delay_ratio:.2} times that of the write; \
                 p99 {:.0} ms; {prompt} of {queued} reconciles queued <= 100 ms; {:.0} % of the cores idle",
                listed.as_secs_f64(),
                millis(used / u32::try_from(CHANGES).unwrap()),
                millis(percentile(&latencies, 0.5)),
                millis(p99),
                idle * 100.0,
            );
            let is_prompt = validated == CHANGES && idle >= 0.5 && delay_ratio <= MAX_DELAY_RATIO;
            Outcome::of(most <= 80.0 && cpu_ratio <= 0.5 && is_prompt, figure)
        });
        outcome
    })
}
