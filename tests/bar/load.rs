//! Generates load on the webhook: sends AdmissionReviews in a burst, at a fixed rate or at full speed, and records the
//! results.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use harness::reviews::Template;
use hyper::StatusCode;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

use crate::caller::Endpoint;
use crate::figures::{millis, percentile};

/// The result of a load run.
#[derive(Default)]
pub(crate) struct Report {
    /// The sorted latencies of the successful calls. In a fixed-rate run, latency is measured from a request's scheduled
    /// send time.
    pub(crate) times: Vec<Duration>,
    /// The number of failures, by message.
    pub(crate) failures: BTreeMap<String, usize>,
    pub(crate) length: Duration,
}

impl Report {
    pub(crate) fn failed(&self) -> usize {
        self.failures.values().sum()
    }

    pub(crate) fn slowest(&self) -> Duration {
        self.times.last().copied().unwrap_or_default()
    }

    pub(crate) fn percentile(&self, share: f64) -> Duration {
        percentile(&self.times, share)
    }

    #[expect(clippy::cast_precision_loss, reason = "few enough")]
    pub(crate) fn per_second(&self) -> f64 {
        self.times.len() as f64 / self.length.as_secs_f64()
    }

    pub(crate) fn figure(&self) -> String {
        let failures: Vec<String> =
            self.failures.iter().map(|(what, count)| format!("{count}x {what}")).collect();
        let failures = if failures.is_empty() { "0 failed".to_owned() } else { failures.join(", ") };
        format!(
            "{} answered, {failures}, p50 {:.1} ms, p99 {:.1} ms, slowest {:.1} ms",
            self.times.len(),
            millis(self.percentile(0.5)),
            millis(self.percentile(0.99)),
            millis(self.slowest())
        )
    }

    pub(crate) fn add(&mut self, result: Result<Duration, String>) {
        match result {
            Ok(time) => self.times.push(time),
            Err(failure) => *self.failures.entry(failure).or_default() += 1,
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.times.extend(other.times);
        for (failure, count) in other.failures {
            *self.failures.entry(failure).or_default() += count;
        }
    }

    fn done(mut self, length: Duration) -> Self {
        self.times.sort_unstable();
        self.length = length;
        self
    }
}

/// Sends `count` reviews at once, each on a new connection.
pub(crate) async fn burst(endpoint: &Endpoint, template: &Template, count: usize) -> Report {
    let begun = Instant::now();
    let mut calls = JoinSet::new();
    for _ in 0..count {
        let (endpoint, template) = (endpoint.clone(), template.clone());
        calls.spawn(async move { endpoint.once(&template).await.map(|(_, time)| time) });
    }
    let mut report = Report::default();
    while let Some(result) = calls.join_next().await {
        report.add(result.unwrap());
    }
    report.done(begun.elapsed())
}

/// Sends reviews at full speed over `connections` keep-alive connections for the given time.
pub(crate) async fn peak(
    endpoint: &Endpoint,
    template: &Template,
    connections: usize,
    length: Duration,
) -> Report {
    let begun = Instant::now();
    let mut callers = JoinSet::new();
    for _ in 0..connections {
        let (endpoint, template) = (endpoint.clone(), template.clone());
        callers.spawn(async move {
            let mut report = Report::default();
            let mut connection = None;
            while begun.elapsed() < length {
                let sent = Instant::now();
                let result = ask(&mut connection, &endpoint, &template).await;
                report.add(result.map(|()| sent.elapsed()));
            }
            report
        });
    }
    let mut report = Report::default();
    while let Some(part) = callers.join_next().await {
        report.merge(part.unwrap());
    }
    report.done(begun.elapsed())
}

/// Sends reviews at a fixed rate over at most `connections` keep-alive connections. Time spent waiting for a free connection
/// counts as latency.
pub(crate) async fn rate(
    endpoint: &Endpoint,
    template: &Template,
    connections: usize,
    per_second: u32,
    length: Duration,
) -> Report {
    let begun = Instant::now();
    let next = Arc::new(Mutex::new(0_u32));
    let mut callers = JoinSet::new();
    for _ in 0..connections {
        let (endpoint, template, next) = (endpoint.clone(), template.clone(), next.clone());
        callers.spawn(async move {
            let mut report = Report::default();
            let mut connection = None;
            loop {
                let due = {
                    let mut number = next.lock().await;
                    let due = Duration::from_secs(1) * *number / per_second;
                    *number += 1;
                    due
                };
                if due >= length {
                    return report;
                }
                tokio::time::sleep_until((begun + due).into()).await;
                let result = ask(&mut connection, &endpoint, &template).await;
                report.add(result.map(|()| begun.elapsed().saturating_sub(due)));
            }
        });
    }
    let mut report = Report::default();
    while let Some(part) = callers.join_next().await {
        report.merge(part.unwrap());
    }
    report.done(begun.elapsed())
}

/// Sends one review, reusing the connection in `kept` if there is one. Discards the connection after an error or
/// `Connection: close`. After a 429, sleeps for the `Retry-After` time, as an API server does, and returns an error.
async fn ask(
    kept: &mut Option<crate::caller::Connection>,
    endpoint: &Endpoint,
    template: &Template,
) -> Result<(), String> {
    let mut connection = match kept.take() {
        Some(connection) => connection,
        None => endpoint.connect().await?,
    };
    let (uid, body) = template.review();
    let answer = tokio::time::timeout(Duration::from_secs(5), connection.post(body)).await;
    let answer = answer.map_err(|_| "timeout".to_owned())??;
    if answer.headers.get("connection").is_none_or(|value| value != "close") {
        *kept = Some(connection);
    }
    if answer.status == StatusCode::TOO_MANY_REQUESTS {
        let seconds = answer.headers.get("retry-after").and_then(|value| value.to_str().ok()?.parse().ok());
        let seconds = seconds.ok_or("http 429 without Retry-After")?;
        tokio::time::sleep(Duration::from_secs(seconds)).await;
    }
    answer.review(&uid).map(drop)
}
