//! Measures the webhook's latency, memory and startup time, and its behaviour under overload.

use std::time::{Duration, Instant};

use harness::environment::Command;
use harness::reviews::{Template, four_kib, review};
use serde_json::Value;

use crate::baseline::Baseline;
use crate::caller::Endpoint;
use crate::figures::{median, mib, millis};
use crate::load::{Report, burst, peak, rate};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::webhook::Webhook;

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "steady-load",
            id: "A1",
            class: Class::Quick,
            pass_line: "2,000/s of 4 KiB on 25 connections for 60 s: 0 failed, p99 <= 2 times that of a webhook without rules, \
                        memory <= +2 MiB",
            check: steady,
        },
        Row {
            name: "burst",
            id: "A3",
            class: Class::Quick,
            pass_line: "200 at once on fresh connections, 50 times: 0 failed, slowest <= 250 ms",
            check: bursts,
        },
        Row {
            name: "large-burst",
            id: "A4",
            class: Class::Quick,
            pass_line: "1,000 at once: 0 failed, slowest <= 1.5 s",
            check: one_large_burst,
        },
        Row {
            name: "overload",
            id: "A5",
            class: Class::Medium,
            pass_line: "ten times as many callers as fill it, 60 s: goodput >= 80 % of peak, the rest 429, memory <= +16 MiB, \
                        recovered in 1 s",
            check: overload,
        },
        Row {
            name: "memory-leak",
            id: "A9",
            class: Class::Nightly,
            pass_line: "10 M reviews of new names: memory within 2 MiB of that after 100,000, no new series",
            check: endless,
        },
        Row {
            name: "startup",
            id: "A10",
            class: Class::Quick,
            pass_line: "exec to first good answer <= 20 times a run of --version (medians of 9); idle memory <= 18 MiB",
            check: cold_start,
        },
    ]
}

/// Builds a review of about 4 KiB that creates a valid SecretContract.
pub(crate) fn good() -> Template {
    Template::of(&review("CREATE", "SecretContract", &four_kib(), &Value::Null))
}

fn steady(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &[]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let baseline = Baseline::start(rig);
    let load = |endpoint| rig.runtime.block_on(rate(endpoint, &good(), 25, 2_000, Duration::from_secs(5)));
    load(&endpoint);
    let (before, mut report, mut bare) = (webhook.memory(), Report::default(), Report::default());
    // Take turns, so that a change in the machine's speed affects both.
    for _ in 0..12 {
        bare.merge(load(&baseline.endpoint));
        report.merge(load(&endpoint));
    }
    let grown = mib(webhook.memory().saturating_sub(before));
    report.times.sort_unstable();
    bare.times.sort_unstable();
    let ratio = report.percentile(0.99).div_duration_f64(bare.percentile(0.99));
    let holds = report.failed() + bare.failed() == 0 && ratio <= 2.0 && grown <= 2.0;
    Outcome::of(
        holds,
        format!("{}; p99 {ratio:.2} times the baseline's; memory +{grown:.1} MiB", report.figure()),
    )
}

fn bursts(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &[]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let mut all = Report::default();
    for _ in 0..50 {
        all.merge(rig.runtime.block_on(burst(&endpoint, &good(), 200)));
    }
    all.times.sort_unstable();
    Outcome::of(all.failed() == 0 && all.slowest() <= Duration::from_millis(250), all.figure())
}

fn one_large_burst(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &[]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let report = rig.runtime.block_on(burst(&endpoint, &good(), 1_000));
    Outcome::of(report.failed() == 0 && report.slowest() <= Duration::from_millis(1_500), report.figure())
}

fn cold_start(rig: &Rig) -> Outcome {
    let (mut starts, mut versions, mut memory) = (Vec::new(), Vec::new(), 0);
    for _ in 0..9 {
        let begun = Instant::now();
        let version = Command::new(env!("CARGO_BIN_EXE_covenant-webhook")).arg("--version").output();
        assert!(version.unwrap().status.success());
        versions.push(begun.elapsed());
        let (webhook, took) = Webhook::start(rig, &[]);
        starts.push(took);
        memory = memory.max(webhook.memory());
    }
    let start = median(starts);
    let ratio = start.div_duration_f64(median(versions));
    let figure =
        format!("median {:.0} ms, {ratio:.1} times --version; idle {:.1} MiB", millis(start), mib(memory));
    Outcome::of(ratio <= 20.0 && mib(memory) <= 18.0, figure)
}

fn overload(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--max-concurrent-reviews=2", "--max-queued-reviews=32"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let load = |connections, seconds| {
        rig.runtime.block_on(peak(&endpoint, &good(), connections, Duration::from_secs(seconds)))
    };
    load(25, 2);
    let before = load(25, 10);
    let memory = webhook.memory();
    let report = load(250, 60);
    let grown = mib(webhook.peak_memory().saturating_sub(memory));
    let after = load(25, 1);
    let goodput = 100.0 * report.per_second() / before.per_second();
    let shed = report.failures.get("http 429").copied().unwrap_or_default();
    let holds = goodput >= 80.0
        && report.failed() == shed
        && grown <= 16.0
        && after.failed() == 0
        && after.per_second() >= 0.8 * before.per_second();
    Outcome::of(
        holds,
        format!("goodput {goodput:.0} %, {shed} shed, {}, memory +{grown:.1} MiB", report.figure()),
    )
}

fn endless(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &[]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let series = || webhook.get("/metrics").1.lines().filter(|line| !line.starts_with('#')).count();
    let run = |reviews: usize| {
        let mut left = reviews;
        while left > 0 {
            // Use a new object name in each round, to reveal memory or metrics that grow with the number of names.
            let mut object = four_kib();
            object["metadata"]["name"] = Value::from(format!("payments-{left}"));
            let template = Template::of(&review("CREATE", "SecretContract", &object, &Value::Null));
            let report = rig.runtime.block_on(peak(&endpoint, &template, 25, Duration::from_millis(200)));
            left = left.saturating_sub(report.times.len().max(1));
        }
    };
    run(100_000);
    let (memory, known) = (webhook.memory(), series());
    run(9_900_000);
    let grown = mib(webhook.memory().saturating_sub(memory));
    Outcome::of(grown <= 2.0 && series() == known, format!("memory +{grown:.1} MiB, {} series", series()))
}
