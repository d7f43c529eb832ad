//! Tests of the watches, against a fake API server that follows a script.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use http::Response;
use k8s_openapi::api::core::v1::Secret;
use kube::client::Body;
use tokio::sync::Notify;

use super::*;

const LIST: &str =
    r#"{"apiVersion":"g/v1","kind":"ThingList","metadata":{"resourceVersion":"1"},"items":[]}"#;
const NOT_FOUND: (u16, &str) = (404, "404 page not found\n");
/// Stands for a connection that fails.
const UNREACHABLE: (u16, &str) = (0, "");
/// Stands for a request that stays open, and delivers nothing.
const QUIET: (u16, &str) = (1, "");
const FORBIDDEN: (u16, &str) = (403, "");
const EXPIRED: (u16, &str) = (200, r#"{"type":"ERROR","object":{"code":410}}"#);

/// An expected request and its response.
type Step = (&'static str, (u16, &'static str));

/// The requests that the fake server expects, in order. Any further request notifies `over` and then hangs.
struct Script {
    steps: Mutex<VecDeque<Step>>,
    over: Notify,
}

/// Prepares a watch of two versions of a kind, on a fake server that accepts only the scripted requests.
fn watched(script: &Arc<Script>, check: Check) -> Watch<DynamicObject> {
    let script = script.clone();
    let service = tower::service_fn(move |request: http::Request<Body>| {
        let script = script.clone();
        async move {
            let step = script.steps.lock().unwrap().pop_front();
            let Some((expected, (code, body))) = step else {
                script.over.notify_one();
                return std::future::pending().await;
            };
            let watch = request.uri().query().unwrap_or_default().contains("watch=true");
            let asked = format!("{} {}", if watch { "watch" } else { "list" }, request.uri().path());
            assert_eq!(asked, expected.replace(' ', " /apis/g/") + "/things");
            if (code, body) == UNREACHABLE {
                return Err(std::io::Error::other("connection refused"));
            }
            if (code, body) == QUIET {
                return std::future::pending().await;
            }
            let answer = Response::builder().status(code).body(Body::from(body.as_bytes().to_vec()));
            Ok(answer.unwrap())
        }
    });
    let client = Client::new(service, "n");
    let api = |version: &str| {
        let gvk = GroupVersionKind::gvk("g", version, "Thing");
        let resource = ApiResource::from_gvk_with_plural(&gvk, "things");
        (format!("things of g/{version}"), Api::all_with(client.clone(), &resource))
    };
    let mut watch = Watch::new(vec![api("v1"), api("v1beta1")], watcher::Config::default(), check);
    watch.backoff.first = Duration::ZERO;
    watch
}

/// Runs a script for an optional kind, and returns the events and the final state of the check.
async fn observed(steps: &[Step]) -> (Vec<&'static str>, Result<(), String>) {
    let readiness = Checks::new();
    let events = run(steps, true, &readiness.register("things", "not listed yet")).await;
    (events, readiness.state("things").unwrap())
}

/// Runs a script, and returns the events without `Init`.
async fn run(steps: &[Step], is_optional: bool, check: &Check) -> Vec<&'static str> {
    let script = Arc::new(Script { steps: Mutex::new(steps.iter().copied().collect()), over: Notify::new() });
    let mut events = Watch { is_optional, ..watched(&script, check.clone()) }.into_stream().boxed();
    let mut observed = Vec::new();
    loop {
        let event = tokio::select! {
            event = events.next() => event.unwrap(),
            () = script.over.notified() => break,
        };
        let next = steps.len() - script.steps.lock().unwrap().len();
        match event {
            Event::Init => {}
            Event::InitDone if steps[next - 1].1 == NOT_FOUND => observed.push("gone"),
            Event::InitDone => observed.push("listed"),
            _ => observed.push("event"),
        }
    }
    observed
}

#[tokio::test]
async fn first_served_version_is_watched() {
    let rest = [("watch v1", (500, "")), ("watch v1", (500, ""))];
    let first = [("list v1", (200, LIST))];
    assert_eq!(observed(&[&first[..], &rest].concat()).await, (vec!["listed"], Ok(())));
    let second = [("list v1", NOT_FOUND), ("list v1beta1", (200, LIST)), ("watch v1beta1", (500, ""))];
    assert_eq!(observed(&second).await, (vec!["listed"], Ok(())));
}

#[tokio::test]
async fn unserved_kind_is_ready_and_is_found_later() {
    let absent = [("list v1", NOT_FOUND), ("list v1beta1", NOT_FOUND)];
    let all = absent.repeat(5);
    assert_eq!(observed(&all).await, (vec![], Ok(())));
    let later = [all.as_slice(), &[("list v1", (200, LIST))]].concat();
    assert_eq!(observed(&later).await, (vec!["listed"], Ok(())));
}

#[tokio::test]
async fn removed_version_or_kind_is_detected() {
    let served = [("list v1", NOT_FOUND), ("list v1beta1", (200, LIST)), ("watch v1beta1", NOT_FOUND)];
    let other = [&served[..], &[("list v1", (200, LIST))]].concat();
    assert_eq!(
        observed(&other).await,
        (vec!["listed", "listed"], Ok(())),
        "the one before it is tried again"
    );
    let absent = [("list v1", NOT_FOUND), ("list v1beta1", NOT_FOUND)];
    let gone = [&served[..], &absent, &absent, &[("list v1", (200, LIST))]].concat();
    assert_eq!(observed(&gone).await, (vec!["listed", "gone", "listed"], Ok(())));
}

#[tokio::test]
async fn forbidden_passes_readiness_but_other_errors_fail_it() {
    let denied = ("list v1", (403, ""));
    assert_eq!(observed(&[denied, denied]).await, (vec![], Ok(())));
    assert_eq!(observed(&[denied, denied, ("list v1", (200, LIST))]).await, (vec!["listed"], Ok(())));
    let (seen, check) = observed(&[("list v1", (500, ""))]).await;
    assert!(seen.is_empty());
    assert!(check.unwrap_err().starts_with("cannot list things of g/v1: "));
    assert_eq!(observed(&[("list v1", (500, "")), ("list v1", (200, LIST))]).await, (vec!["listed"], Ok(())));
    assert_eq!(observed(&[]).await, (vec![], Err("not listed yet".to_owned())));
    let busy = [("list v1", (429, ""))];
    assert_eq!(observed(&busy.repeat(4)).await, (vec![], Err("not listed yet".to_owned())));
    let (seen, check) = observed(&busy.repeat(5)).await;
    assert!(seen.is_empty());
    assert!(check.unwrap_err().starts_with("cannot list things of g/v1: "));
}

#[tokio::test]
async fn only_a_lasting_outage_causes_a_new_list() {
    let listed = [("list v1", (200, LIST))];
    let outage = [&listed[..], &[("watch v1", UNREACHABLE); 4], &listed].concat();
    assert_eq!(observed(&outage).await, (vec!["listed", "listed"], Ok(())));
    // A list would only add to the load of a server that answers.
    for answer in [(200, ""), (429, ""), (503, "")] {
        let resumed = [&listed[..], &[("watch v1", answer); 8]].concat();
        assert_eq!(observed(&resumed).await, (vec!["listed"], Ok(())));
    }
}

#[tokio::test]
async fn only_a_failed_first_list_fails_readiness() {
    let listed = [("list v1", (200, LIST))];
    for answer in [UNREACHABLE, (403, ""), (429, ""), (503, "")] {
        let failures = [("list v1", answer); 6];
        for cause in [&[("watch v1", UNREACHABLE); 4][..], &[("watch v1", EXPIRED)]] {
            let check = Checks::new().register("things", "not listed yet");
            assert!(run(&failures, false, &check).await.is_empty(), "{answer:?}");
            assert!(!check.is_passing(), "{answer:?}");

            let steps = [&listed[..], cause, &failures].concat();
            assert_eq!(run(&steps, false, &check).await, ["listed"]);
            assert!(check.is_passing(), "{answer:?} after {cause:?}");
            assert!(check.has_trouble(), "while the next list hangs");
            assert_eq!(observed(&steps).await, (vec!["listed"], Ok(())));
        }
        let unserved = [&[("list v1", NOT_FOUND), ("list v1beta1", NOT_FOUND)][..], &failures].concat();
        assert_eq!(observed(&unserved).await, (vec![], Ok(())), "{answer:?}");
    }
}

/// Runs a script in which a pending watch is probed at once, until `is_over` or a request beyond the script. Returns what was
/// logged last.
async fn probed(steps: &[Step], check: &Check, is_over: impl Fn(&Script) -> bool) -> Option<String> {
    let script = Arc::new(Script { steps: Mutex::new(steps.iter().copied().collect()), over: Notify::new() });
    let mut watch = Watch { probe_delay: Duration::from_millis(1), ..watched(&script, check.clone()) };
    let follow = async {
        loop {
            watch.next().await;
        }
    };
    let end = async {
        while !is_over(&script) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    tokio::select! {
        () = follow => {}
        () = script.over.notified() => {}
        ended = tokio::time::timeout(Duration::from_secs(30), end) => ended.unwrap(),
    }
    watch.logged
}

#[tokio::test]
async fn the_loss_of_a_quiet_watch_ends_only_when_a_watch_is_accepted() {
    let check = Checks::new().register("things", "not listed yet");
    let lost =
        [("list v1", (200, LIST)), ("watch v1", FORBIDDEN), ("watch v1", QUIET), ("watch v1", FORBIDDEN)];
    let logged = probed(&lost, &check, |_| false).await;
    assert!(logged.unwrap().contains("403"));
    assert!(check.has_trouble());
    assert!(check.is_passing());

    let resumed = [&lost[..], &[("watch v1", (200, ""))]].concat();
    let is_over = |script: &Script| script.steps.lock().unwrap().is_empty() && !check.has_trouble();
    assert_eq!(probed(&resumed, &check, is_over).await.unwrap(), "things of g/v1", "the next loss is new");
}

#[tokio::test]
async fn an_accepted_watch_does_not_make_up_for_a_list_that_hangs() {
    let check = Checks::new().register("things", "not listed yet");
    let steps =
        [("list v1", (200, LIST)), ("watch v1", EXPIRED), ("list v1", QUIET), ("watch v1", (200, ""))];
    let polls = std::cell::Cell::new(0);
    let has_waited =
        |script: &Script| script.steps.lock().unwrap().len() <= 1 && polls.replace(polls.get() + 1) > 100;
    probed(&steps, &check, has_waited).await;
    assert!(check.has_trouble());
}

#[tokio::test]
async fn a_forbidden_optional_watch_is_no_trouble() {
    let check = Checks::new().register("things", "not listed yet");
    for (answer, has_trouble) in [(FORBIDDEN, false), ((500, ""), true)] {
        run(&[("list v1", (200, LIST)), ("watch v1", answer)], true, &check).await;
        assert_eq!(check.has_trouble(), has_trouble, "{answer:?}");
    }
}

#[tokio::test]
async fn a_list_that_fails_half_way_is_never_complete() {
    let page =
        r#"{"metadata":{"resourceVersion":"2","continue":"more"},"items":[{"metadata":{"name":"a"}}]}"#;
    for answer in [UNREACHABLE, (200, "{"), (403, ""), (410, ""), (503, "")] {
        let steps =
            [("list v1", (200, LIST)), ("watch v1", EXPIRED), ("list v1", (200, page)), ("list v1", answer)];
        assert_eq!(observed(&steps).await.0, ["listed", "event"], "{answer:?}");
    }
}

#[tokio::test]
async fn secret_watch_requests_only_metadata() {
    let (observed, mut asked) = tokio::sync::mpsc::unbounded_channel();
    let service = tower::service_fn(move |request: http::Request<Body>| {
        let accept = request.headers().get(http::header::ACCEPT).cloned();
        let _ = observed.send((request.uri().to_string(), accept));
        async { Ok::<_, Infallible>(http::Response::builder().status(500).body(Body::empty()).unwrap()) }
    });

    let secrets: Api<PartialObjectMeta<Secret>> = Api::namespaced(Client::new(service, "n"), "n");
    let config = watcher::Config::default().fields("metadata.name=one");
    let check = Checks::new().register("secrets", "not listed yet");

    let events = events(secrets, config, "secrets", check);
    let (uri, accept) = tokio::select! {
        () = events.for_each(|_| std::future::ready(())) => panic!("it ended"),
        asked = asked.recv() => asked.unwrap(),
    };

    assert!(uri.contains("fieldSelector=metadata.name%3Done"), "{uri}");
    let accept = accept.unwrap();
    assert!(accept.to_str().unwrap().contains("as=PartialObjectMetadataList"), "{accept:?}");
}
