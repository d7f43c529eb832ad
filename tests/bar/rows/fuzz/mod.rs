//! Fuzzes the webhook's router with randomly mutated reviews.
//!
//! The router runs in a child copy of this program, because a stack overflow cannot be caught. Each review is generated from
//! a number. Failing numbers are reported, and `cargo test --test bar -- fuzz NUMBER 1` replays one.

mod mutate;
mod tree;

use std::collections::BTreeMap;
use std::os::unix::fs::FileExt as _;
use std::process::{Command, ExitCode, Stdio};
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
use crate::reviews::{four_kib, four_kib_faulty, review};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use mutate::{Mutant, Seed, mutant};

/// The argument that starts this program as the fuzz worker: `fuzz FIRST COUNT [FILE]`.
pub(crate) const MARK: &str = "fuzz";

/// The number of the first review. It is fixed, so that failures are reproducible.
const FIRST: u64 = 1;

const NIGHTLY: u64 = 10_000_000;

/// The duration of the short run. Debug builds run it on every change, so half is enough there.
const SHORT: Duration = Duration::from_secs(if cfg!(debug_assertions) { 30 } else { 60 });

/// How many reviews run concurrently. Each lane records its current number in the progress file.
const LANES: usize = 8;

/// How long a review may take in an optimised program.
const SLOW: Duration = Duration::from_millis(100);

/// How many failures are reported. The rest are usually similar.
const REPORTED: usize = 5;

/// The webhook answers a body of this size, in bytes, without waiting for its caches to catch up.
const AT_ONCE: usize = 17 * 1024;

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "fuzz",
            id: "C2",
            class: Class::Quick,
            pass_line: "reviews changed at random for 60 s (30 s in a debug build): no crash, no panic, a complete answer under the right uid, none above 100 ms \
                        where optimised",
            check: |rig| check(rig, &format!("{}s", SHORT.as_secs())),
        },
        Row {
            name: "fuzz",
            id: "C2",
            class: Class::Nightly,
            pass_line: "10 M reviews changed at random: no crash, no panic, a complete answer under the right uid, none above 100 ms",
            check: |rig| check(rig, &NIGHTLY.to_string()),
        },
    ]
}

fn check(rig: &Rig, length: &str) -> Outcome {
    let under_way = rig.path("under-way");
    let program = std::env::current_exe().unwrap();
    let output = Command::new(program)
        .args([MARK, &FIRST.to_string(), length])
        .arg(&under_way)
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let told = String::from_utf8_lossy(&output.stdout);
    let figure = if let (Some(_), Some(last)) = (output.status.code(), told.lines().last()) {
        last.to_owned()
    } else {
        let bytes = std::fs::read(&under_way).unwrap_or_default();
        let numbers = bytes.as_chunks::<8>().0.iter().map(|bytes| u64::from_le_bytes(*bytes));
        let numbers: Vec<u64> = numbers.collect();
        format!("the process ended with {}; under way were the numbers {numbers:?}", output.status)
    };
    Outcome::of(output.status.success(), figure)
}

/// `fuzz FIRST COUNT|SECONDSs [FILE]`: runs reviews from number FIRST, for a count or a duration, and prints a summary. A
/// single review is printed too. Exits with 1 if a response was wrong.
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
        under_way: std::fs::File::create(file).unwrap(),
    });
    if most == 1 {
        println!("{}", String::from_utf8_lossy(&mutant(&work.seeds, first).body));
    }
    let begun = Instant::now();
    let Found { faults, answers, slowest } = runtime.block_on(async {
        let mut lanes = JoinSet::new();
        for lane in 0..LANES {
            let work = work.clone();
            lanes.spawn(async move { work.lane(lane).await });
        }
        lanes.join_all().await.into_iter().fold(Found::default(), Found::and)
    });
    let done = work.next.load(Ordering::Relaxed).min(work.end) - first;
    let panics = metrics.panics.get();
    println!(
        "{done} reviews from number {first} in {:.0} s, {answers:?}, slowest {:.1} ms (number {}), {panics} panics, {} faults: {:?}",
        begun.elapsed().as_secs_f64(),
        millis(slowest.0),
        slowest.1,
        faults.len(),
        faults.iter().take(REPORTED).collect::<Vec<_>>()
    );
    ExitCode::from(u8::from(!faults.is_empty() || panics > 0))
}

/// The reviews to run, and the router under test.
struct Work {
    app: Router,
    seeds: Vec<Seed>,
    next: AtomicU64,
    end: u64,
    until: Option<Instant>,
    under_way: std::fs::File,
}

impl Work {
    /// Runs reviews one after the other.
    async fn lane(&self, lane: usize) -> Found {
        let mut found = Found::default();
        while self.until.is_none_or(|until| Instant::now() < until) {
            let number = self.next.fetch_add(1, Ordering::Relaxed);
            if number >= self.end {
                break;
            }
            let _ = self.under_way.write_all_at(&number.to_le_bytes(), lane as u64 * 8);
            let mutant = mutant(&self.seeds, number);
            match self.judge(&mutant).await {
                Ok((answer, took)) => {
                    *found.answers.entry(answer).or_default() += 1;
                    found.slowest = found.slowest.max((took, number));
                }
                Err(fault) => found.faults.push(format!("number {number}: {fault}")),
            }
        }
        found
    }

    /// Returns the kind of response and its latency, or what is wrong with it.
    async fn judge(&self, mutant: &Mutant) -> Result<(&'static str, Duration), String> {
        let (answer, mut took) = ask(&self.app, mutant.path, &mutant.body).await;
        let kind = right(&answer, mutant.uid.as_deref())?;
        // Retry slow reviews: a busy machine delays one now and then, but not the same one three times.
        let mut body = mutant.body.clone();
        body.resize(body.len().max(AT_ONCE), b' ');
        for _ in 0..3 {
            if took > SLOW {
                took = took.min(ask(&self.app, mutant.path, &body).await.1);
            }
        }
        let is_judged = !cfg!(debug_assertions);
        if is_judged && took > SLOW { Err(format!("took {took:?}")) } else { Ok((kind, took)) }
    }
}

async fn ask(app: &Router, path: &str, body: &[u8]) -> (Answer, Duration) {
    let request =
        Request::post(format!("{path}?timeout=30s")).body(Body::from(Bytes::copy_from_slice(body))).unwrap();
    let begun = Instant::now();
    let (parts, body) =
        app.clone().oneshot(request).await.unwrap_or_else(|never| match never {}).into_parts();
    let took = begun.elapsed();
    let body = body.collect().await.unwrap().to_bytes();
    (Answer { status: parts.status, headers: parts.headers, body }, took)
}

/// The results of a run.
#[derive(Default)]
struct Found {
    faults: Vec<String>,
    /// How many answers of each kind there were.
    answers: BTreeMap<&'static str, u64>,
    /// The longest time, and the number of the review that took it.
    slowest: (Duration, u64),
}

impl Found {
    fn and(mut self, other: Self) -> Self {
        self.faults.extend(other.faults);
        for (answer, count) in other.answers {
            *self.answers.entry(answer).or_default() += count;
        }
        self.slowest = self.slowest.max(other.slowest);
        self
    }
}

/// Checks that the response is a complete review with the right uid, or an HTTP error for unreadable input. Returns its
/// kind.
fn right(answer: &Answer, uid: Option<&str>) -> Result<&'static str, String> {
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

/// The webhook's router, with some objects in its caches.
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

/// Reviews of every operation, with valid and invalid objects.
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
