//! Measures how soon an idle controller reports that a contract's Secret has appeared or is gone.

use std::time::{Duration, Instant};

use covenant::api::Kind;
use harness::eventually;

use super::contracts::{contract, secret, secrets};
use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, on_own_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "contract-delay",
        id: "H8",
        class: Class::Quick,
        pass_line: "a Secret is created and deleted five times: each change is in its contract's status within 2 s",
        check,
    }]
}

const NAMESPACE: &str = "delay";
const ROUNDS: usize = 5;
const LIMIT: Duration = Duration::from_secs(2);
/// The controller writes a contract's status at most once a second. That wait is not what is measured.
const PAUSE: Duration = Duration::from_millis(1_100);

/// Waits until Ready has this reason, and returns how long that took.
fn time_until(cluster: &Cluster, reason: &str) -> Duration {
    let begun = Instant::now();
    let path = format!("{}/web", collection(Kind::SecretContract, NAMESPACE));
    eventually(reason, || {
        let found = cluster.block_on(cluster.rest.get(&path)).success("the contract");
        let conditions = found["status"]["conditions"].as_array()?;
        let ready = conditions.iter().find(|condition| condition["type"] == "Ready")?;
        (ready["reason"] == reason).then_some(())
    });
    begun.elapsed()
}

fn slowest_change(cluster: &Cluster) -> Duration {
    let mut slowest = Duration::ZERO;
    for _ in 0..ROUNDS {
        std::thread::sleep(PAUSE);
        cluster.block_on(cluster.rest.post(&secrets(NAMESPACE), &secret("web", "shop"))).success("a Secret");
        slowest = slowest.max(time_until(cluster, "ContractSatisfied"));
        std::thread::sleep(PAUSE);
        cluster.block_on(cluster.rest.delete(&format!("{}/web", secrets(NAMESPACE)))).success("a deletion");
        slowest = slowest.max(time_until(cluster, "SecretNotFound"));
    }
    slowest
}

fn check(_: &Rig) -> Outcome {
    on_own_cluster(&[], |cluster| {
        cluster.namespace(NAMESPACE);
        let contracts = collection(Kind::SecretContract, NAMESPACE);
        cluster.block_on(cluster.rest.post(&contracts, &contract(NAMESPACE, "web"))).success("a contract");
        let (slowest, _) = with_controller_at(cluster, "warn", |port| {
            until_leading(port);
            time_until(cluster, "SecretNotFound");
            slowest_change(cluster)
        });
        Outcome::of(slowest <= LIMIT, format!("the slowest of {} changes took {slowest:.0?}", 2 * ROUNDS))
    })
}
