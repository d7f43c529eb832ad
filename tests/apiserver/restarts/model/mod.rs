//! A model-based test of restarts. It runs random sequences of changes, faults and releases, and checks the five promises in
//! `docs/details/restarts.md`. It uses none of the planner's code.
//!
//! - `tidy`, `untidy` and `crashing` each have a world, its steps and its checks. A third of the seeds runs each.
//! - `runner` takes the steps of any world, with the controllers in `leader`, and `fake_kubelet`. The API server and the
//!   controllers of Deployments, StatefulSets and DaemonSets are real.
//! - `history` keeps what the cluster has shown, as changes of a `scene`.

mod common;
mod coverage;
mod crashing;
mod fake_kubelet;
mod history;
mod leader;
mod patience;
mod random;
mod runner;
mod scene;
mod tidy;
mod untidy;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::thread::ScopedJoinHandle;
use std::time::{Duration, Instant};

use harness::fault::Proxy;
use harness::rest::Rest;
use harness::{Cluster, ClusterGuard, admin_client};
use serde_json::json;
use tokio::runtime::Runtime;

/// The default seeds. Together they have every kind of step, which `coverage` checks. A change in a `draw` changes the steps
/// of every seed.
const SEEDS: &str = "30,263,350,470,492,915,1101,1173,1446,2244,3586,15934,24891";
/// The only node. It has no kubelet.
const NODE: &str = "fake";
/// A run mostly waits.
const RUNS_AT_ONCE: usize = 15;
/// A run gets this time to load the API server, before the next one may start.
const START_INTERVAL: Duration = Duration::from_secs(5);

/// Reads a list such as `7` or `7,100-129`.
fn parse_seeds(text: &str) -> BTreeSet<u64> {
    let range = |part: &str| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let [first, last] =
            [first, last].map(|seed| seed.trim().parse().expect("COVENANT_TEST_RESTART_SEEDS"));
        first..=last
    };
    text.split(',').flat_map(range).collect()
}

fn is_tidy(seed: u64) -> bool {
    seed.is_multiple_of(3)
}

fn is_untidy(seed: u64) -> bool {
    seed % 3 == 1
}

/// The cluster that all runs share.
struct Stage {
    cluster: &'static Cluster,
    /// For the controller's service account.
    kubeconfig: PathBuf,
    /// The proxy for the controllers of the untidy runs.
    proxy: Proxy,
    client: kube::Client,
    rest: Rest,
    runtime: Runtime,
}

impl Stage {
    fn new(cluster: &'static Cluster) -> Self {
        cluster.apply_folder("restarts");
        for object in untidy::objects::policy() {
            cluster.create(&object);
        }
        cluster.wait_for_policies();
        // A DaemonSet makes a Pod for each node.
        cluster.create(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": NODE}}));
        let runtime = Runtime::new().unwrap();
        let proxy = Proxy::start(cluster, "covenant-controller", "untidy");
        proxy.exempt_from_lag();
        Self {
            cluster,
            kubeconfig: cluster.kubeconfig_of("covenant-system", "covenant-controller"),
            proxy,
            client: runtime.block_on(admin_client(cluster)),
            rest: runtime.block_on(Rest::to(cluster)),
            runtime,
        }
    }

    /// Whether the machine has room for more work. With too many runs, the controllers' requests would only time out.
    fn answers_promptly(&self) -> bool {
        let begun = Instant::now();
        (0..10).all(|_| {
            self.cluster.get("namespace", "", "default");
            begun.elapsed() < Duration::from_secs(1)
        })
    }

    /// Deletes an object of the core API group, if it exists.
    fn delete(&self, namespace: &str, resource: &str, name: &str) {
        let answer = self
            .runtime
            .block_on(self.rest.delete(&format!("/api/v1/namespaces/{namespace}/{resource}/{name}")));
        assert!([200, 404].contains(&answer.code), "{answer:?}");
    }
}

fn passes(stage: &Stage, seed: u64) -> bool {
    if is_tidy(seed) {
        tidy::run::Run::passes(stage, seed, tidy::draw::run(seed))
    } else if is_untidy(seed) {
        untidy::run::Run::passes(stage, seed, untidy::draw::run(seed))
    } else {
        crashing::run::Run::passes(stage, seed, crashing::draw::run(seed))
    }
}

#[test]
#[ignore = "slow"]
fn restarts_keep_their_promises_in_random_sequences() {
    let seeds =
        parse_seeds(&std::env::var("COVENANT_TEST_RESTART_SEEDS").unwrap_or_else(|_| SEEDS.to_owned()));
    // The tidy runs take longest.
    let mut seeds = Vec::from_iter(seeds);
    seeds.sort_by_key(|seed| !is_tidy(*seed));

    // Starting a cluster is quicker than cleaning one afterwards, and this one need not write an audit log.
    let guard = ClusterGuard::with_flags(&[]);
    let stage = &Stage::new(guard.as_static());

    let failed: Vec<u64> = std::thread::scope(|scope| {
        let mut runs: Vec<(u64, ScopedJoinHandle<'_, bool>)> = Vec::new();
        for seed in seeds {
            loop {
                let running = runs.iter().filter(|(_, run)| !run.is_finished()).count();
                if running == 0 {
                    break;
                }
                std::thread::sleep(START_INTERVAL);
                if running < RUNS_AT_ONCE && stage.answers_promptly() {
                    break;
                }
            }
            runs.push((seed, scope.spawn(move || passes(stage, seed))));
        }

        runs.into_iter()
            .filter_map(|(seed, run)| if run.join().unwrap() { None } else { Some(seed) })
            .collect()
    });

    assert!(failed.is_empty(), "these seeds failed: {failed:?}");
}
