//! Measures the controller while every contract has a problem: its memory, its series, and how soon it reports one more change.

use std::time::{Duration, Instant};

use covenant::api::Kind;
use futures::future::join_all;
use harness::eventually;
use harness::health::{ask, metric};
use serde_json::json;

use super::contracts::{contract, namespace, secret, secrets};
use super::provisioning::SCRAPE_INTERVAL;
use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, on_own_cluster};
use crate::figures::{memory, mib, size};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::poll_slowly;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "broken-contracts",
        id: "H7",
        class: Class::Nightly,
        pass_line: "10,000 contracts, all broken: controller <= 80 MiB; one log line each; 50 series for each namespace; a fresh \
                    change has its Event within 5 s, also while the others are being reported",
        check,
    }]
}

const NAMESPACES: usize = 10;
const USERS: usize = 16;
const TIMEOUT: Duration = Duration::from_mins(15);

async fn create_broken(cluster: &Cluster, namespace: &str, name: &str) {
    cluster.rest.post(&secrets(namespace), &secret(name, "Not a user")).await.success("a Secret");
    let contracts = collection(Kind::SecretContract, namespace);
    cluster.rest.post(&contracts, &contract(namespace, name)).await.success("a contract");
}

fn time_until_event(cluster: &Cluster, reason: &str) -> Duration {
    let begun = Instant::now();
    let path = format!("/api/v1/namespaces/fresh/events?fieldSelector=reason={reason}");
    eventually(reason, || {
        cluster.block_on(cluster.rest.get(&path)).success("the Events")["items"].get(0).cloned()
    });
    begun.elapsed()
}

fn check(_: &Rig) -> Outcome {
    let contracts = size("COVENANT_TEST_CONTRACTS", 10_000);
    let count = usize::try_from(contracts).unwrap();
    on_own_cluster(&[], |cluster| {
        for name in (0..NAMESPACES).map(namespace).chain(["fresh".to_owned()]) {
            cluster.namespace(&name);
        }
        cluster.block_on(join_all((0..USERS).map(async |user| {
            for number in (user..count).step_by(USERS) {
                create_broken(cluster, &namespace(number % NAMESPACES), &format!("web-{number}")).await;
            }
        })));
        let ((during, after, series, most), log) = with_controller_at(cluster, "info", |port| {
            let until_reported = |count: u32| {
                poll_slowly(TIMEOUT, SCRAPE_INTERVAL, "the contracts are reported", || {
                    metric(port, "covenant_status_writes_total{kind=\"SecretContract\"}") >= f64::from(count)
                        && metric(port, "covenant_contracts{ready=\"False\"}") >= f64::from(count)
                });
            };
            until_leading(port);
            until_reported(contracts / 2);
            cluster.block_on(create_broken(cluster, "fresh", "web"));
            let during = time_until_event(cluster, "KeysInvalid");
            until_reported(contracts + 1);
            let repair = json!({"stringData": {"USER": "shop"}});
            cluster
                .block_on(cluster.rest.patch(&format!("{}/web", secrets("fresh")), &repair))
                .success("a repair");
            let after = time_until_event(cluster, "ContractSatisfied");
            let series = ask(port, "/metrics").expect("metrics").body.matches("covenant_problem{").count();
            (during, after, series, mib(memory(cluster.pid("covenant-controller"), "VmHWM")))
        });
        let lines = log.matches(r#""reason":"KeysInvalid""#).count() - 1;
        let figure = format!(
            "{count} contracts: {most:.0} MiB at most; {lines} log lines; {series} series; a fresh Event after {during:.1?} \
             meanwhile, {after:.1?} afterwards"
        );
        let is_complete = lines == count && series == count.min(50 * NAMESPACES);
        Outcome::of(most <= 80.0 && is_complete && during.max(after) <= Duration::from_secs(5), figure)
    })
}
