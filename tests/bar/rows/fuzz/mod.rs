//! Fuzzes the webhook's HTTP router with randomly mutated AdmissionReviews.
//!
//! The router runs in a child process, because a stack overflow cannot be caught. Each review has a number, which seeds its
//! mutations. A failure reports that number, and `cargo test --test bar -- fuzz NUMBER 1` replays the review.

mod mutate;
mod tree;

use std::collections::BTreeMap;
use std::os::unix::fs::FileExt as _;
use std::process::{ExitCode, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::Router;
use axum::body::{Body, Bytes};
use covenant::cluster::view::View;
use covenant::rules::Installation;
use covenant::rules::world::Objects;
use covenant::webhook::config::{Limits, Timeouts};
use covenant::webhook::{Handler, Metrics};
use harness::environment::Command;
use harness::reviews::{four_kib, four_kib_faulty, review};
use http_body_util::BodyExt as _;
use hyper::Request;
use prometheus_client::registry::Registry;
use serde_json::Value;
use tokio::task::JoinSet;
use tower::ServiceExt as _;

use super::envelopes::Expected;
use super::hostile::{own_uid, verdict};
use crate::caller::Answer;
use crate::faulty;
use crate::figures::millis;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use mutate::{Mutant, Seed, mutant};

/// The argument that starts this program as the fuzz worker: `fuzz FIRST LENGTH [FILE]`.
pub(crate) const MARK: &str = "fuzz";

/// The random seed of the first review. It is fixed, so that failures are reproducible.
const FIRST: u64 = 1;

const NIGHTLY: u64 = 10_000_000;

/// How long `cargo bar quick` runs the fuzzer. Debug builds use half the time, because they are run on every change.
const SHORT: Duration = Duration::from_secs(if cfg!(debug_assertions) { 30 } else { 60 });

/// The number of concurrent fuzzing tasks ("lanes"). Each writes the seed of its current review to a file, so that a crash
/// can be traced to a review.
const LANES: usize = 8;

/// The latency limit for one review. Debug builds do not enforce it.
const SLOW: Duration = Duration::from_millis(100);

/// How long the webhook waits on purpose for its cache, before it refuses a reference to an object that it has not seen.
const CACHE_WAIT: Duration = Duration::from_secs(1);

/// The maximum number of failures to print. Further failures are usually similar.
const REPORTED: usize = 5;

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "fuzz",
            id: "C2",
            class: Class::Quick,
            pass_line: "reviews changed at random for 60 s (30 s in a debug build): no crash, no panic, a complete answer under the right uid, none above 100 ms \
                        where optimised, not counting the wait for a missing object",
            check: |rig| check(rig, &format!("{}s", SHORT.as_secs())),
        },
        Row {
            name: "fuzz",
            id: "C2",
            class: Class::Nightly,
            pass_line: "10 M reviews changed at random: no crash, no panic, a complete answer under the right uid, none above 100 ms, \
                        not counting the wait for a missing object",
            check: |rig| check(rig, &NIGHTLY.to_string()),
        },
    ]
}

fn check(rig: &Rig, length: &str) -> Outcome {
    let in_flight = rig.path("under-way");
    let program = std::env::current_exe().unwrap();
    let output = Command::new(program)
        .args([MARK, &FIRST.to_string(), length])
        .arg(&in_flight)
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let told = String::from_utf8_lossy(&output.stdout);
    let figure = if let (Some(_), Some(last)) = (output.status.code(), told.lines().last()) {
        last.to_owned()
    } else {
        let bytes = std::fs::read(&in_flight).unwrap_or_default();
        let numbers = bytes.as_chunks::<8>().0.iter().map(|bytes| u64::from_le_bytes(*bytes));
        let numbers: Vec<u64> = numbers.collect();
        format!("the process ended with {}; under way were the numbers {numbers:?}", output.status)
    };
    Outcome::of(output.status.success(), figure)
}

/// Runs the fuzz worker: `fuzz FIRST LENGTH [FILE]`.
///
/// FIRST is the random seed of the first review. LENGTH is a number of reviews, or a duration such as `60s`. The worker
/// writes the seeds of the running reviews to FILE, so that a crash can be reproduced.
///
/// Prints a summary. If LENGTH is 1, also prints the review's body. Exits with 1 if a response was wrong.
pub(crate) fn main(arguments: &[&str]) -> ExitCode {
    let (first, length, file) = match arguments {
        [first, length] => (first, length, "/dev/null"),
        [first, length, file] => (first, length, *file),
        _ => return ExitCode::from(2),
    };
    let count = |text: &str| text.parse::<u64>().ok();
    let (Some(first), Some((most, time))) = (
        count(first),
        match length.strip_suffix('s') {
            Some(seconds) => count(seconds).map(|seconds| (u64::MAX, Duration::from_secs(seconds))),
            None => count(length).map(|most| (most, Duration::MAX)),
        },
    ) else {
        return ExitCode::from(2);
    };
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let metrics = Metrics::register(&mut Registry::default());
    let work = Arc::new(Work {
        app: app(metrics.clone()),
        seeds: seeds(),
        next: AtomicU64::new(first),
        end: first.saturating_add(most),
        until: Instant::now().checked_add(time),
        in_flight: std::fs::File::create(file).unwrap(),
    });
    if most == 1 {
        println!("{}", String::from_utf8_lossy(&mutant(&work.seeds, first).body));
    }
    let begun = Instant::now();
    let Results { failures, answers, slowest } = runtime.block_on(async {
        let mut lanes = JoinSet::new();
        for lane in 0..LANES {
            let work = work.clone();
            lanes.spawn(async move { work.lane(lane).await });
        }
        lanes.join_all().await.into_iter().fold(Results::default(), Results::and)
    });
    let done = work.next.load(Ordering::Relaxed).min(work.end) - first;
    let panics = metrics.panics.get();
    println!(
        "{done} reviews from number {first} in {:.0} s, {answers:?}, slowest {:.1} ms (number {}), {panics} panics, {} faults: {:?}",
        begun.elapsed().as_secs_f64(),
        millis(slowest.0),
        slowest.1,
        failures.len(),
        failures.iter().take(REPORTED).collect::<Vec<_>>()
    );
    ExitCode::from(u8::from(!failures.is_empty() || panics > 0))
}

/// The state that the fuzzing tasks share: the router under test and the range of reviews still to run.
struct Work {
    app: Router,
    seeds: Vec<Seed>,
    next: AtomicU64,
    end: u64,
    until: Option<Instant>,
    in_flight: std::fs::File,
}

impl Work {
    /// Runs one fuzzing task, which sends reviews until the count or the time is used up.
    async fn lane(&self, lane: usize) -> Results {
        let mut found = Results::default();
        while self.until.is_none_or(|until| Instant::now() < until) {
            let number = self.next.fetch_add(1, Ordering::Relaxed);
            if number >= self.end {
                break;
            }
            let _ = self.in_flight.write_all_at(&number.to_le_bytes(), lane as u64 * 8);
            let mutant = mutant(&self.seeds, number);
            match self.run_one(&mutant).await {
                Ok((answer, took)) => {
                    *found.answers.entry(answer).or_default() += 1;
                    found.slowest = found.slowest.max((took, number));
                }
                Err(failure) => found.failures.push(format!("number {number}: {failure}")),
            }
        }
        found
    }

    /// Sends one mutated review. Returns the response's category and latency, or an error if the response is wrong or too
    /// slow.
    async fn run_one(&self, mutant: &Mutant) -> Result<(&'static str, Duration), String> {
        let (answer, mut took) = ask(&self.app, mutant.path, &mutant.body).await;
        let kind = check_response(&answer, mutant.uid.as_deref())?;
        // Retry a slow review up to three times and keep the best time, so that a busy machine does not cause a false
        // failure.
        for _ in 0..3 {
            if took > SLOW {
                took = took.min(ask(&self.app, mutant.path, &mutant.body).await.1);
            }
        }
        let enforces_latency = !cfg!(debug_assertions);
        if enforces_latency && took > SLOW { Err(format!("took {took:?}")) } else { Ok((kind, took)) }
    }
}

/// Sends a review. Returns the answer and its latency, without the intended wait for a missing object.
async fn ask(app: &Router, path: &str, body: &[u8]) -> (Answer, Duration) {
    let request =
        Request::post(format!("{path}?timeout=30s")).body(Body::from(Bytes::copy_from_slice(body))).unwrap();
    let begun = Instant::now();
    let (parts, body) =
        app.clone().oneshot(request).await.unwrap_or_else(|never| match never {}).into_parts();
    let mut took = begun.elapsed();
    let body = body.collect().await.unwrap().to_bytes();
    if took >= CACHE_WAIT && names_a_missing_object(&body) {
        took -= CACHE_WAIT;
    }
    (Answer { status: parts.status, headers: parts.headers, body }, took)
}

fn names_a_missing_object(body: &[u8]) -> bool {
    let review: Value = serde_json::from_slice(body).unwrap_or_default();
    let causes = review.pointer("/response/status/details/causes").and_then(Value::as_array);
    causes.into_iter().flatten().any(|cause| cause["reason"] == "FieldValueNotFound")
}

/// The results of a fuzzing run.
#[derive(Default)]
struct Results {
    failures: Vec<String>,
    /// The number of responses per category: allowed, refused or unreadable.
    answers: BTreeMap<&'static str, u64>,
    /// The highest latency, and the seed of the review that had it.
    slowest: (Duration, u64),
}

impl Results {
    fn and(mut self, other: Self) -> Self {
        self.failures.extend(other.failures);
        for (answer, count) in other.answers {
            *self.answers.entry(answer).or_default() += count;
        }
        self.slowest = self.slowest.max(other.slowest);
        self
    }
}

/// Checks that the response is either a complete AdmissionReview with the expected uid, or an HTTP 400. Returns its
/// category: allowed, refused or unreadable.
fn check_response(answer: &Answer, uid: Option<&str>) -> Result<&'static str, String> {
    match (answer.status.as_u16(), uid) {
        (200, _) => {
            let uid = uid.map_or_else(|| own_uid(&answer.body), str::to_owned);
            match verdict(answer, &uid)? {
                Expected::Refused(code @ 500..) => Err(format!("code {code}")),
                Expected::Allowed => Ok("allowed"),
                _ => Ok("refused"),
            }
        }
        (400, _) => Ok("unreadable"),
        (status, _) => Err(format!("http {status}, uid {uid:?}")),
    }
}

/// Builds the webhook's router, with the invalid test objects in its cache.
fn app(metrics: Metrics) -> Router {
    let mut objects = Objects::new();
    for faulty in faulty::all() {
        objects.insert(faulty.kind, faulty.object);
    }
    objects.set_complete(true);
    // A long timeout, so that a busy machine does not fail the test.
    let timeouts = Timeouts { review: Duration::from_secs(20), ..Timeouts::default() };
    Handler::new(Installation::default(), View::holding(objects), Limits::default(), timeouts, metrics)
        .router()
}

/// Builds the reviews that the fuzzer mutates: CREATE, UPDATE and DELETE requests, with valid and invalid objects.
fn seeds() -> Vec<Seed> {
    let (good, bad) = (four_kib(), four_kib_faulty());
    let mut texts = vec![
        ("/validate", review("CREATE", "SecretContract", &good, &Value::Null)),
        ("/validate", review("UPDATE", "SecretContract", &bad, &good)),
        ("/validate", review("UPDATE", "SecretContract", &good, &bad)),
    ];
    for faulty in faulty::all() {
        let kind = faulty.kind.as_str();
        texts.push(("/validate", review("CREATE", kind, &faulty.object, &Value::Null)));
        texts.push(("/validate", review("UPDATE", kind, &faulty.object, &faulty.object)));
        texts.push(("/protect", review("DELETE", kind, &Value::Null, &faulty.object)));
    }
    let seed = |(path, text): (_, String)| Seed { path, review: serde_json::from_str(&text).unwrap() };
    texts.into_iter().map(seed).collect()
}
