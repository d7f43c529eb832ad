//! Checks the spans that the webhook sends to a fake OpenTelemetry collector.

use std::sync::{Arc, Mutex};
use std::time::Instant;

use axum::Router;
use axum::routing::post;
use harness::wait_until;
use hyper::{HeaderMap, StatusCode};
use serde_json::{Value, json};

use super::load::good;
use crate::caller::Endpoint;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::webhook::Webhook;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "traces",
        id: "E7",
        class: Class::Quick,
        pass_line: "whatever OTEL_* says: only a sampled review gets a span, in JSON, also from a busy collector; no exporter \
                    without --otlp-endpoint",
        check,
    }]
}

const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
const SPAN: &str = "b7ad6b7169203331";

/// Starts a collector that is busy at first. Returns its URL and the bodies that it receives.
fn collector(rig: &Rig) -> (String, Arc<Mutex<Vec<Value>>>) {
    let received = Arc::<Mutex<Vec<Value>>>::default();
    let bodies = received.clone();
    let route = post(async move |headers: HeaderMap, body: String| {
        assert!(!headers.contains_key("x-api-key"), "the collector got the headers of another backend");
        let mut bodies = bodies.lock().unwrap();
        bodies.push(serde_json::from_str(&body).unwrap_or_default());
        if bodies.len() == 1 { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::OK }
    });
    let listener = rig.runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    rig.runtime.spawn(async { axum::serve(listener, Router::new().route("/v1/traces", route)).await });
    (url, received)
}

/// Starts a webhook under the variables that a platform might inject. Sends it a review that is not sampled, one with an
/// invalid header, and a sampled one.
fn review_with(rig: &Rig, url: &str, flags: &[&str]) -> Webhook {
    let elsewhere = format!("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT={url}/elsewhere");
    let through = [
        "env",
        &elsewhere,
        "OTEL_EXPORTER_OTLP_PROTOCOL=grpc",
        "OTEL_EXPORTER_OTLP_COMPRESSION=gzip",
        "OTEL_EXPORTER_OTLP_HEADERS=x-api-key=elsewhere",
        "OTEL_TRACES_SAMPLER=always_on",
        "OTEL_SERVICE_NAME=other",
    ];
    let webhook = Webhook::spawn_through(rig, &through, flags);
    webhook.until_answers(rig, Instant::now());

    rig.runtime.block_on(async {
        let mut connection = Endpoint::new(rig, webhook.admission).connect().await.unwrap();
        for flags in ["00", "invalid", "01"] {
            let parent = format!("00-{TRACE}-{SPAN}-{flags}");
            connection.post_with(&[("traceparent", &parent)], good().review().1).await.unwrap();
        }
    });
    webhook
}

fn has_exporter(webhook: &Webhook) -> bool {
    let mut threads = std::fs::read_dir(format!("/proc/{}/task", webhook.pid())).unwrap().flatten();
    threads.any(|thread| {
        std::fs::read_to_string(thread.path().join("comm"))
            .is_ok_and(|name| name.starts_with("OpenTelemetry"))
    })
}

fn check(rig: &Rig) -> Outcome {
    let (url, received) = collector(rig);
    let without = review_with(rig, &url, &["--log-level=debug"]);
    let webhook = review_with(rig, &url, &["--otlp-endpoint", &url]);
    wait_until("a span is accepted", || webhook.metric("covenant_trace_spans_total", &["ok"]) > 0.0);

    assert!(has_exporter(&webhook));
    assert!(!has_exporter(&without));
    assert!(std::fs::read_to_string(&without.log).unwrap().contains(TRACE));

    let received = received.lock().unwrap();
    let [refused, accepted] = received.as_slice() else { panic!("not two requests: {received:?}") };
    assert_eq!(refused, accepted);

    let attribute = |key: &str, value: &str| json!({"key": key, "value": {"stringValue": value}});
    let batch = &accepted["resourceSpans"][0];
    let service = batch["resource"]["attributes"].as_array().unwrap();
    assert!(service.contains(&attribute("service.name", "covenant-webhook")), "{batch}");
    let [span] = batch["scopeSpans"][0]["spans"].as_array().unwrap().as_slice() else { panic!("{batch}") };
    assert_eq!([&span["traceId"], &span["parentSpanId"]], [TRACE, SPAN]);
    assert_eq!(span["attributes"][0], attribute("kind", "SecretContract"));
    Outcome::of(true, "1 span for 3 reviews, sent twice")
}
