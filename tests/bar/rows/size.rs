//! Measures the webhook's latency and memory for very large reviews, and checks the size limits of its responses.

use std::time::Duration;

use harness::reviews::{Template, as_go, contract, largest, many, review};
use serde_json::{Value, json};

use crate::baseline::Baseline;
use crate::caller::Endpoint;
use crate::figures::{mib, millis};
use crate::load::{Report, burst};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::webhook::Webhook;

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "largest-review",
            id: "A7",
            class: Class::Quick,
            pass_line: "UPDATE with two objects of the largest size (6.5 MiB): <= 3 times the time of a webhook without rules, \
                        peak memory <= base + 4 x body",
            check: one_large,
        },
        Row {
            name: "large-reviews-memory",
            id: "A8",
            class: Class::Quick,
            pass_line: "16 such reviews at once, then 32 of nothing but short values: all answered or shed, peak memory <= 128 MiB",
            check: many_large,
        },
        Row {
            name: "largest-object",
            id: "A11",
            class: Class::Quick,
            pass_line: "the largest object that the schema takes: <= 50 ms, and at most 1.5 times linear from half its size",
            check: largest_legal,
        },
        Row {
            name: "many-violations",
            id: "E3",
            class: Class::Quick,
            pass_line: "10,000 violations in one object: <= 101 causes, <= 16 KiB of message, <= 50 ms",
            check: many_violations,
        },
    ]
}

/// Builds an UPDATE review that is about 6.5 MiB after Go-style JSON escaping.
fn update() -> Template {
    let object = largest(540_000);
    let mut old = object.clone();
    old["spec"]["rotation"]["maxAge"] = json!("1080h");
    Template::of(&as_go(&review("UPDATE", "SecretContract", &object, &old)))
}

fn one_large(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let template = update();
    let base = webhook.memory();
    webhook.forget_peak();
    for _ in 0..10 {
        let (response, _) = rig.runtime.block_on(endpoint.once(&template)).unwrap();
        assert_eq!(response["allowed"], true);
        // The allocator keeps freed memory for 100 ms. Without a pause, a faster machine would have a higher peak.
        std::thread::sleep(Duration::from_millis(300));
    }
    let (peak, body) = (webhook.peak_memory().saturating_sub(base), template.len() as u64);
    let report = times(rig, &endpoint, &template);
    let baseline = times(rig, &Baseline::start(rig).endpoint, &template);
    let ratio = report.percentile(0.5).div_duration_f64(baseline.percentile(0.5));
    let holds = report.failed() + baseline.failed() == 0 && ratio <= 3.0 && peak <= 4 * body;
    let figure = format!(
        "{:.1} MiB, {}; p50 {ratio:.2} times the baseline's; peak +{:.1} MiB",
        mib(body),
        report.figure(),
        mib(peak)
    );
    Outcome::of(holds, figure)
}

/// Builds an UPDATE review whose old and new objects are each about `bytes` long, and consist of many tiny fields.
fn short_values(bytes: usize) -> Template {
    let fields = (0..bytes / 10).map(|number| (format!("{number:05x}"), json!(1))).collect();
    let object = contract(json!({"secretRef": {"name": "s"}, "more": Value::Object(fields)}));
    Template::of(&review("UPDATE", "SecretContract", &object, &object))
}

fn many_large(rig: &Rig) -> Outcome {
    let (mut webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let mut all = Report::default();
    for _ in 0..5 {
        all.merge(rig.runtime.block_on(burst(&endpoint, &update(), 16)));
    }
    for bytes in [30 << 10, 100 << 10, 3 << 19] {
        all.merge(rig.runtime.block_on(burst(&endpoint, &short_values(bytes), 32)));
    }
    all.times.sort_unstable();
    let shed = all.failures.get("http 429").copied().unwrap_or_default();
    let peak = mib(webhook.peak_memory());
    let holds = webhook.is_running() && all.failed() == shed && !all.times.is_empty() && peak <= 128.0;
    Outcome::of(holds, format!("{}, peak {peak:.1} MiB", all.figure()))
}

/// Builds a review of a large SecretContract with 16 workloads and many required keys. Each key has a long pattern. `keys`
/// is the number of keys; the schema allows up to 256.
fn full(keys: usize) -> Template {
    let keys: Vec<Value> = (0..keys)
        .map(|number| {
            let pattern = many(40, |word| format!("(w{number}x{word}|[a-z]{{2,9}})"));
            json!({"name": format!("key-{number}-{}", "k".repeat(200)), "pattern": pattern,
                "envName": format!("KEY_{number}_{}", "K".repeat(200)),
                "minLength": 1, "maxLength": 100_000, "format": "JSON"})
        })
        .collect();
    let containers: Vec<String> = (0..16).map(|number| format!("container-{number}")).collect();
    let workloads: Vec<Value> = (0..16)
        .map(|number| {
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": format!("shop-{number}"), "containers": containers})
        })
        .collect();
    let object =
        contract(json!({"secretRef": {"name": "s"}, "requiredKeys": keys, "workloadRefs": workloads}));
    Template::of(&review("CREATE", "SecretContract", &object, &Value::Null))
}

fn times(rig: &Rig, endpoint: &Endpoint, template: &Template) -> Report {
    rig.runtime.block_on(async {
        let mut connection = endpoint.connect().await.unwrap();
        let mut report = Report::default();
        for _ in 0..20 {
            let begun = std::time::Instant::now();
            report.add(connection.ask(template).await.map(|_| begun.elapsed()));
        }
        report.times.sort_unstable();
        report
    })
}

fn largest_legal(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let half = times(rig, &endpoint, &full(128));
    let whole = times(rig, &endpoint, &full(256));
    let growth = whole.percentile(0.5).as_secs_f64() / half.percentile(0.5).as_secs_f64() / 2.0;
    let holds = half.failed() + whole.failed() == 0
        && whole.percentile(0.5) <= Duration::from_millis(50)
        && growth <= 1.5;
    Outcome::of(holds, format!("{} KiB, {}, growth {growth:.2}", full(256).len() / 1024, whole.figure()))
}

fn many_violations(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let containers: Vec<String> = (0..10_000).map(|number| format!("Bad_{number}")).collect();
    let workload =
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop", "containers": containers});
    let object = contract(json!({"secretRef": {"name": "s"}, "workloadRefs": [workload]}));
    let template = Template::of(&review("CREATE", "SecretContract", &object, &Value::Null));
    let report = times(rig, &endpoint, &template);
    let response = rig.runtime.block_on(endpoint.once(&template)).map(|(response, _)| response);
    let Ok(response) = response else { return Outcome::of(false, report.figure()) };
    let status = &response["status"];
    let causes = status["details"]["causes"].as_array().map_or(0, Vec::len);
    let message = status["message"].as_str().unwrap_or_default().len();
    let holds = report.failed() == 0
        && (2..=101).contains(&causes)
        && message <= 16 * 1024
        && report.percentile(0.5) <= Duration::from_millis(50);
    Outcome::of(
        holds,
        format!("{causes} causes, {message} bytes, p50 {:.1} ms", millis(report.percentile(0.5))),
    )
}
