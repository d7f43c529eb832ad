//! Benchmarks how long the webhook takes to parse, validate and answer one AdmissionReview, without HTTP and TLS. Run it
//! with `cargo bench --profile bar --bench review`.
//!
//! Timings are unreliable on a busy machine. For a repeatable result, count instructions instead: `valgrind --tool=callgrind
//! --toggle-collect='*handle_review*' PROGRAM --bench 1000 admitted`. In place of `admitted`, you can pass `refused` or the path
//! of a file that contains an AdmissionReview.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

use std::time::Instant;

use covenant::cluster::view::View;
use covenant::rules::Installation;
use covenant::webhook::{Review, answer, validate};
use harness::reviews;
use serde_json::Value;

/// The number of AdmissionReviews to process, unless the command line gives another number.
const REVIEWS: u32 = 100_000;

fn main() {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return;
    }
    let count = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(REVIEWS);
    let (installation, stores) = (Installation::default(), View::default());
    let only = std::env::args()
        .skip(1)
        .find(|argument| !argument.starts_with('-') && argument.parse::<u32>().is_err());
    let created = |object| reviews::review("CREATE", "SecretContract", &object, &Value::Null);
    let bodies = match only.as_deref() {
        Some("admitted") => vec![("admitted", created(reviews::four_kib()))],
        Some("refused") => vec![("refused", created(reviews::four_kib_faulty()))],
        Some(file) => vec![(file, std::fs::read_to_string(file).expect("a review"))],
        None => {
            vec![("admitted", created(reviews::four_kib())), ("refused", created(reviews::four_kib_faulty()))]
        }
    };
    for (what, body) in bodies {
        let started = Instant::now();
        for _ in 0..count {
            handle_review(body.as_bytes(), &installation, &stores);
        }
        println!("{what}\t{:.1} µs a review", started.elapsed().as_secs_f64() * 1e6 / f64::from(count));
    }
}

#[inline(never)]
fn handle_review(body: &[u8], installation: &Installation, stores: &View) -> Vec<u8> {
    let review = Review::read(body).expect("a review");
    answer(&review, &validate(&review, installation, stores))
}
