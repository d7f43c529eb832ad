//! Checks that the API server retries when an overloaded webhook responds with HTTP 429, so that the user's request still
//! succeeds.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use covenant::cluster::view::View;
use covenant::process::health::Checks;
use covenant::rules::Installation;
use covenant::webhook::config::Limits;
use covenant::webhook::{Decision, Review, validate};

use super::panics::serve_with;
use crate::cluster::{collection_of, good_contract, on_cluster, within};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::support::PATIENCE;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "retry-after-429",
        id: "A6",
        class: Class::Quick,
        pass_line: "429 while the webhook is full, then success, through the API server: the user sees success within 5 s, 0 failed",
        check: retried,
    }]
}

/// How many times the webhook has validated an object whose name starts with `again`. Requests that got a 429 do not count.
static VALIDATED: AtomicUsize = AtomicUsize::new(0);
/// Whether the webhook has started the slow review. In this check the webhook handles only one review at a time, so it
/// answers other reviews with HTTP 429 until the slow one ends.
static IS_FULL: AtomicBool = AtomicBool::new(false);

/// Validates as usual, but takes two seconds for an object whose name starts with `slow`.
fn slow(review: &Review, installation: &Installation, stores: &View) -> Decision {
    if review.name.starts_with("slow") {
        IS_FULL.store(true, Ordering::Relaxed);
        std::thread::sleep(Duration::from_secs(2));
    }
    if review.name.starts_with("again") {
        VALIDATED.fetch_add(1, Ordering::Relaxed);
    }
    validate(review, installation, stores)
}

fn retried(rig: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let limits = Limits { concurrent_reviews: 1, queued_reviews: 0, ..Limits::default() };
        let health = (&Checks::new(), &Checks::new());
        let (address, stop) = serve_with(rig, slow, limits, health);
        cluster.covenant.configure("Fail", address.port(), &rig.authority.cert_pem());
        cluster.until("the full webhook is asked", &good_contract("again"), |answer| {
            answer.code == 201 && VALIDATED.load(Ordering::Relaxed) > 0
        });
        let before = VALIDATED.load(Ordering::Relaxed);
        let post = async |name: &str| {
            let object = good_contract(name);
            let begun = Instant::now();
            let answer = cluster.rest.post(&format!("{}?dryRun=All", collection_of(&object)), &object).await;
            (answer, begun.elapsed())
        };
        let (slow, others) = cluster.wait(async {
            let late = async {
                let is_full = || async { IS_FULL.load(Ordering::Relaxed).then_some(()) };
                within(PATIENCE, is_full).await.expect("the slow review arrives");
                // Wait 400 ms, so that no retry races with the end of the slow review. Without this offset one could: the
                // slow review takes two seconds, and the API server retries after whole seconds.
                tokio::time::sleep(Duration::from_millis(400)).await;
                tokio::join!(post("again-1"), post("again-2"), post("again-3"))
            };
            tokio::join!(post("slow"), late)
        });
        stop.cancel();
        let others = [others.0, others.1, others.2];
        let passed = others.iter().filter(|(answer, _)| answer.code == 201).count();
        let (least, most) =
            (others.iter().map(|(_, took)| *took).min(), others.iter().map(|(_, took)| *took).max());
        let (least, most) = (least.unwrap_or_default(), most.unwrap_or_default());
        let validated = VALIDATED.load(Ordering::Relaxed) - before;
        // Each of the three `again-*` requests must take at least one second, which shows that the API server retried it
        // after an HTTP 429. They started while the slow review still had about 1.5 seconds to run.
        let holds = slow.0.code == 201
            && passed == 3
            && validated == 3
            && least >= Duration::from_secs(1)
            && most <= Duration::from_secs(5);
        let wrong: Vec<&str> = others
            .iter()
            .filter(|(answer, _)| answer.code != 201)
            .map(|(answer, _)| answer.body["message"].as_str().unwrap_or_default())
            .collect();
        Outcome::of(
            holds,
            format!(
                "{passed} of 3 passed after {:.1} to {:.1} s, judged {validated} times; wrong: {wrong:?}",
                least.as_secs_f64(),
                most.as_secs_f64()
            ),
        )
    })
}
