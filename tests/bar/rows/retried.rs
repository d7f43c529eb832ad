//! Checks that the API server retries when an overloaded webhook responds with HTTP 429, so that the user's request still
//! succeeds.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::cluster::view::View;
use covenant::process::health::Checks;
use covenant::rules::Installation;
use covenant::webhook::config::{Limits, Timeouts};
use covenant::webhook::{Decision, Review, validate};
use harness::{Finished as _, PATIENCE, eventually};
use serde_json::json;

use super::panics::serve_with;
use crate::cluster::{collection_of, good_contract, on_cluster, within};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "retry-after-429",
        id: "A6",
        class: Class::Quick,
        pass_line: "429 while the webhook is full, then success, through the API server: the user sees success, within 5 s where optimised, 0 failed",
        check: retried,
    }]
}

/// How many times the webhook has validated an object whose name starts with `again`. Requests that got a 429 do not count.
static VALIDATED: AtomicUsize = AtomicUsize::new(0);
/// Whether the slow review is being held. In this check the webhook handles only one review at a time, so it answers other
/// reviews with HTTP 429 meanwhile.
static IS_FULL: AtomicBool = AtomicBool::new(false);

/// Validates as usual, but holds an object whose name starts with `slow` until the check clears [`IS_FULL`].
fn slow(review: &Review, installation: &Installation, stores: &View) -> Decision {
    if review.name.starts_with("slow") {
        IS_FULL.store(true, Ordering::Relaxed);
        let is_released = || (!IS_FULL.load(Ordering::Relaxed)).then_some(());
        tokio::task::block_in_place(|| eventually("the review is released", is_released));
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
        let timeouts = Timeouts { review: PATIENCE, ..Timeouts::default() };
        let (address, stop, metrics) = serve_with(rig, slow, (limits, timeouts), health);
        let refused = || metrics.shed.get_or_create(&[("reason", "reviews")]).get();
        // The shipped timeout would end the held review on a busy machine.
        let changes = [
            ("timeoutSeconds", json!(30)),
            ("failurePolicy", json!("Fail")),
            ("clientConfig/service/port", json!(address.port())),
            ("clientConfig/caBundle", json!(STANDARD.encode(rig.authority.cert_pem()))),
        ];
        let patch = changes.map(
            |(field, value)| json!({"op": "replace", "path": format!("/webhooks/0/{field}"), "value": value}),
        );
        let patch = json!(patch).to_string();
        cluster
            .covenant
            .cluster
            .kubectl(&["patch", "validatingwebhookconfiguration/covenant", "--type=json", "-p", &patch])
            .success();
        cluster.until_dry_run("the full webhook is asked", &good_contract("again"), |answer| {
            answer.code == 201 && VALIDATED.load(Ordering::Relaxed) > 0
        });
        let (before, refused_before) = (VALIDATED.load(Ordering::Relaxed), refused());
        let post = async |name: &str| {
            let object = good_contract(name);
            let begun = Instant::now();
            let answer = cluster.rest.post(&format!("{}?dryRun=All", collection_of(&object)), &object).await;
            (answer, begun.elapsed())
        };
        let (slow, others) = cluster.block_on(async {
            let late = async {
                let is_full = || async { IS_FULL.load(Ordering::Relaxed).then_some(()) };
                within(PATIENCE, is_full).await.expect("the slow review arrives");
                let release = async {
                    within(PATIENCE, || async { (refused() >= refused_before + 3).then_some(()) }).await;
                    IS_FULL.store(false, Ordering::Relaxed);
                };
                tokio::join!(post("again-1"), post("again-2"), post("again-3"), release)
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
        // The API server waits one second before it retries, so no request that got an HTTP 429 can be quicker.
        let holds = slow.0.code == 201
            && passed == 3
            && validated == 3
            && refused() >= refused_before + 3
            && least >= Duration::from_secs(1)
            && (cfg!(debug_assertions) || most <= Duration::from_secs(5));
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
