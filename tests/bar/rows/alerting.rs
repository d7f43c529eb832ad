//! Tests the Prometheus alert rules with `promtool`. Each alert must fire in its failure scenario. No alert may fire on an
//! idle system, or on real metrics scraped under steady load.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use harness::alerts;
use harness::health::ask;

use super::security::{until_leading, with_controller};
use crate::cluster::{Cluster, collection_of, faulty_contract, good_contract, on_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

/// How long requests are sent between the first and the second metrics scrape.
const LOAD: Duration = Duration::from_secs(8);

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "alerts",
        id: "G2",
        class: Class::Quick,
        pass_line: "promtool: every alert fires in its fault and not before; all are silent on a quiet day and on the figures of both \
                    processes under steady requests",
        check,
    }]
}

fn check(rig: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let (series, sent) = steady(cluster);
        let processes = ["webhook", "controller"].map(|pod| {
            let mark = format!("pod='{pod}'");
            series.iter().filter(|(series, _)| series.contains(&mark)).count()
        });
        let result = alerts::judge(&rig.path(""), &series);
        let figure = match &result {
            Ok(count) => format!(
                "{count} alerts, {sent} requests, {} series of the webhook and {} of the controller",
                processes[0], processes[1]
            ),
            Err(wrong) => wrong.replace(['\n', '\t'], " "),
        };
        Outcome::of(result.is_ok() && sent > 50 && processes.iter().all(|count| *count > 10), figure)
    })
}

/// Builds `promtool` input that simulates 200 minutes of steady load. To do so, it sends requests for a few seconds, and
/// extrapolates how the webhook's and the controller's counters grew.
///
/// Returns the time series, and the number of requests sent.
fn steady(cluster: &Cluster) -> (Vec<(String, String)>, usize) {
    let (found, _) = with_controller(cluster, |port| {
        until_leading(port);
        let scrape = || {
            let webhook = cluster.covenant.webhook_health("/metrics").unwrap_or_default().body;
            let controller = ask(port, "/metrics").unwrap_or_default().body;
            parse_metrics("webhook", &webhook)
                .into_iter()
                .chain(parse_metrics("controller", &controller))
                .collect()
        };
        let before: BTreeMap<String, f64> = scrape();
        let sent = requests(cluster);
        let after: BTreeMap<String, f64> = scrape();
        let minutes = LOAD.as_secs_f64() / 60.0;
        let series = after.into_iter().map(|(series, value)| {
            let is_counter = series.contains("_total{") || series.contains("_bucket{");
            let grown = value - before.get(&series).copied().unwrap_or_default();
            let values =
                if is_counter { format!("{value}+{}x200", grown / minutes) } else { format!("{value}x200") };
            (series, values)
        });
        (series.collect::<Vec<_>>(), sent)
    });
    found
}

/// Creates valid and invalid SecretContracts as dry runs until [`LOAD`] has passed. Returns the number of requests.
fn requests(cluster: &Cluster) -> usize {
    let begun = Instant::now();
    let objects = [good_contract("steady"), good_contract("steady"), faulty_contract("steady")];
    let mut sent = 0;
    while begun.elapsed() < LOAD {
        let object = &objects[sent % objects.len()];
        cluster.block_on(cluster.rest.post(&format!("{}?dryRun=All", collection_of(object)), object));
        sent += 1;
    }
    sent
}

/// Parses Prometheus metrics text, and adds a `pod` label to each series as a real scrape would.
fn parse_metrics(pod: &str, text: &str) -> Vec<(String, f64)> {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let series = lines.filter_map(|line| {
        let (series, value) = line.rsplit_once(' ')?;
        let (name, labels) = series.split_once('{').unwrap_or((series, "}"));
        let comma = if labels == "}" { "" } else { "," };
        Some((format!("{name}{{pod='{pod}'{comma}{labels}"), value.parse().ok()?))
    });
    series.collect()
}
