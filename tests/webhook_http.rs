//! Tests the webhook's HTTP handler in process, without a socket, including the exact responses that the API server gets.

#![cfg(feature = "webhook")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing)]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use covenant::api::Kind;
use covenant::cluster::view::View;
use covenant::rules::Installation;
use covenant::rules::world::Objects;
use covenant::webhook::config::{Limits, Timeouts};
use covenant::webhook::{Handler, Judge, Metrics};
use http_body_util::BodyExt as _;
use prometheus_client::registry::Registry;
use serde_json::{Value, json};
use tower::ServiceExt as _;

struct Answer {
    status: StatusCode,
    headers: axum::http::HeaderMap,
    text: String,
}

impl Answer {
    fn response(&self) -> Value {
        assert_eq!(self.status, StatusCode::OK, "{}", self.text);
        let review: Value = serde_json::from_str(&self.text).unwrap();
        assert_eq!(
            (&review["apiVersion"], &review["kind"]),
            (&json!("admission.k8s.io/v1"), &json!("AdmissionReview"))
        );
        review["response"].clone()
    }
}

/// Timeouts that allow two minutes per review, so that a busy machine does not fail the tests.
fn long_timeouts() -> Timeouts {
    Timeouts { review: Duration::from_mins(2), ..Timeouts::default() }
}

fn handler(limits: Limits, timeouts: Timeouts) -> Handler {
    let metrics = Metrics::register(&mut Registry::default());
    Handler::new(Installation::default(), Arc::default(), limits, timeouts, metrics)
}

fn app(limits: Limits) -> Router {
    handler(limits, long_timeouts()).router()
}

async fn post(app: &Router, path: &str, body: impl Into<Body>) -> Answer {
    let request = Request::post(format!("{path}?timeout=120s")).body(body.into()).unwrap();
    let response = app.clone().oneshot(request).await.unwrap();
    let (parts, body) = response.into_parts();
    let text = String::from_utf8(body.collect().await.unwrap().to_bytes().to_vec()).unwrap();
    Answer { status: parts.status, headers: parts.headers, text }
}

fn contract(spec: Value) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "web", "namespace": "shop"}, "spec": spec})
}

fn review(operation: &str, object: Value, old: Value) -> Value {
    json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": {
        "uid": "705ab4f5-6393-11e8-b7cc-42010a800002",
        "kind": {"group": "secrets.codepop.tech", "version": "v1alpha1", "kind": "SecretContract"},
        "resource": {"group": "secrets.codepop.tech", "version": "v1alpha1", "resource": "secretcontracts"},
        "name": "web", "namespace": "shop", "operation": operation, "userInfo": {"username": "dev"},
        "object": object, "oldObject": old, "dryRun": false, "options": null}})
}

fn good() -> Value {
    json!({"secretRef": {"name": "s"}, "requiredKeys": [{"name": "a"}]})
}

fn invalid() -> Value {
    json!({"secretRef": {"name": "s"}, "requiredKeys": [
        {"name": "a", "envName": "TOKEN"}, {"name": "b", "envName": "TOKEN", "minLength": 2, "maxLength": 1}]})
}

#[tokio::test]
async fn refusal_lists_all_errors_in_causes_and_message() {
    let answer = post(
        &app(Limits::default()),
        "/validate",
        review("CREATE", contract(invalid()), Value::Null).to_string(),
    )
    .await;

    let lengths = "Invalid value: 1: must be greater than or equal to minLength (2)";
    let duplicate = "Duplicate value: \"TOKEN\"";
    let message = format!(
        "SecretContract.secrets.codepop.tech \"web\" is invalid: \
         [spec.requiredKeys[1].maxLength: {lengths}, spec.requiredKeys[1].envName: {duplicate}]"
    );
    assert_eq!(
        answer.response(),
        json!({"uid": "705ab4f5-6393-11e8-b7cc-42010a800002", "allowed": false,
            "status": {"status": "Failure", "code": 422, "reason": "Invalid", "message": message,
                "details": {"group": "secrets.codepop.tech", "kind": "SecretContract", "name": "web", "causes": [
                    {"reason": "FieldValueInvalid", "message": lengths, "field": "spec.requiredKeys[1].maxLength"},
                    {"reason": "FieldValueDuplicate", "message": duplicate, "field": "spec.requiredKeys[1].envName"}]}},
            "auditAnnotations": {"rule-ids": "contract/length-bounds,contract/env-name-unique",
                "version": env!("CARGO_PKG_VERSION")}})
    );
}

#[tokio::test]
async fn a_good_object_and_everything_that_is_not_ours_pass() {
    let app = app(Limits::default());
    let allowed = async |review: Value| {
        post(&app, "/validate", review.to_string()).await.response()["allowed"] == json!(true)
    };
    assert!(allowed(review("CREATE", contract(good()), Value::Null)).await);
    assert!(allowed(review("DELETE", Value::Null, contract(invalid()))).await);
    assert!(allowed(review("CONNECT", contract(invalid()), Value::Null)).await);
    let mut foreign = review("CREATE", contract(invalid()), Value::Null);
    foreign["request"]["kind"]["group"] = json!("hostk8s.io");
    assert!(allowed(foreign).await);
    let mut status = review("UPDATE", contract(invalid()), contract(good()));
    status["request"]["subResource"] = json!("status");
    assert!(allowed(status).await);
}

#[tokio::test]
async fn existing_error_passes_with_a_warning() {
    let app = app(Limits::default());
    let update = review("UPDATE", contract(invalid()), contract(invalid()));
    let response = post(&app, "/validate", update.to_string()).await.response();
    assert_eq!(response["allowed"], json!(true));
    assert_eq!(response["warnings"].as_array().unwrap().len(), 2);
    assert_eq!(response["auditAnnotations"]["ratcheted"], json!("2"));
    let response =
        post(&app, "/validate", review("UPDATE", contract(invalid()), contract(good())).to_string()).await;
    assert_eq!(response.response()["allowed"], json!(false));
}

/// A finalizer can keep an object for long, and the controller still acts on its spec meanwhile.
#[tokio::test]
async fn an_object_that_is_being_deleted_may_keep_its_errors_but_not_get_new_ones() {
    let app = app(Limits::default());
    let deleted = |spec| {
        let mut object = contract(spec);
        object["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        object
    };
    for (old, is_allowed) in [(invalid(), true), (good(), false)] {
        let update = review("UPDATE", deleted(invalid()), deleted(old));
        assert_eq!(post(&app, "/validate", update.to_string()).await.response()["allowed"], is_allowed);
    }
}

#[tokio::test]
async fn many_errors_are_truncated_and_counted() {
    let keys: Vec<Value> =
        (0..10_000).map(|number| json!({"name": format!("k{number}"), "envName": "9"})).collect();
    let spec = json!({"secretRef": {"name": "s"}, "requiredKeys": keys});

    let answer = post(
        &app(Limits { body_bytes: 8 << 20, ..Limits::default() }),
        "/validate",
        review("CREATE", contract(spec), Value::Null).to_string(),
    )
    .await;

    let response = answer.response();
    let causes = response["status"]["details"]["causes"].as_array().unwrap();
    assert!(causes.len() <= 101);
    let last = causes.last().unwrap();
    assert_eq!(last["field"], json!("(policy)"));
    assert!(last["message"].as_str().unwrap().ends_with(" more violations not shown"));
    assert!(answer.text.len() < 48 * 1024, "{}", answer.text.len());
}

#[tokio::test]
async fn refusal_uses_generate_name_if_there_is_no_name() {
    let mut object = contract(invalid());
    object["metadata"] = json!({"generateName": "web-", "namespace": "shop"});
    let mut create = review("CREATE", object, Value::Null);
    create["request"]["name"] = json!("");
    let response = post(&app(Limits::default()), "/validate", create.to_string()).await.response();
    assert_eq!(response["status"]["details"]["name"], json!("web-"));
}

/// If the webhook cannot process a review, it must return an HTTP error instead of a denial. The API server then applies
/// `failurePolicy`. A denial would block the request under any policy, and could make an object impossible to delete.
#[tokio::test]
async fn unprocessable_review_is_an_http_error_not_a_refusal() {
    let limits = Limits { body_bytes: 64 * 1024, ..Limits::default() };
    let app = app(limits);
    let good = review("CREATE", contract(good()), Value::Null).to_string();
    let deep = format!("{}{}", "[".repeat(1_000), "]".repeat(1_000));
    let large = contract(json!({"secretRef": {"name": "x".repeat(100_000)}}));

    for (path, body, status) in [
        ("/validate", good.get(..good.len() - 3).unwrap().to_owned(), 400),
        ("/validate", "no review".to_owned(), 400),
        ("/validate", good.replace("[{\"name\":\"a\"}]", &deep), 400),
        ("/validate", review("CREATE", large, Value::Null).to_string(), 413),
        ("/elsewhere", good.clone(), 404),
    ] {
        assert_eq!(post(&app, path, body).await.status.as_u16(), status);
    }

    assert_eq!(post(&app, "/validate", good).await.response()["allowed"], json!(true));
}

/// Gives `object` more finalizers than the webhook reads.
fn too_large(mut object: Value) -> Value {
    object["metadata"]["finalizers"] = json!(vec!["a"; 200_000]);
    object
}

#[tokio::test]
async fn a_spec_is_not_admitted_unread() {
    let app = app(Limits::default());
    let changed = json!({"secretRef": {"name": "other"}});

    for asked in [
        review("CREATE", too_large(contract(good())), Value::Null),
        review("UPDATE", too_large(contract(changed.clone())), contract(good())),
        review("UPDATE", contract(changed), too_large(contract(good()))),
    ] {
        let response = post(&app, "/validate", asked.to_string()).await.response();

        let message = response["status"]["message"].as_str().unwrap();
        assert!(message.contains("limit of 24 MiB of memory; remove labels"), "{message}");
    }
}

/// These are verdicts and not HTTP errors, so they hold under either `failurePolicy`.
#[tokio::test]
async fn an_object_that_is_too_large_can_be_repaired_and_deleted() {
    let app = app(Limits::default());
    let large = too_large(contract(good()));
    let mut status = review("UPDATE", large.clone(), contract(invalid()));
    status["request"]["subResource"] = json!("status");
    let mut foreign = review("CREATE", large.clone(), Value::Null);
    foreign["request"]["kind"]["group"] = json!("hostk8s.io");

    for asked in [review("UPDATE", contract(good()), large.clone()), status, foreign] {
        assert_eq!(post(&app, "/validate", asked.to_string()).await.response()["allowed"], true);
    }

    let deletion = of_kind("PostgreSQLDatabase", "DELETE", Value::Null, large);
    let response = post(&app, "/protect", deletion).await.response();
    assert_eq!(response["allowed"], true);
    assert!(response["warnings"][0].as_str().unwrap().contains("its deletion was not checked"), "{response}");
}

#[tokio::test]
async fn a_pod_that_is_too_large_is_refused_only_if_it_asks_for_injection() {
    let app = app(Limits::default());
    let label = "secrets.codepop.tech/inject";

    for (labels, is_allowed) in [
        (json!({label: "true"}), false),
        (json!({label: "false"}), true),
        (json!({}), true),
        (json!({label: "true", "velero.io/restore-name": "monday"}), true),
    ] {
        // The labels come after the finalizers, and so beyond the limit.
        let pod = too_large(json!({"kind": "Pod", "metadata": {"labels": labels}}));
        let mut asked = review("CREATE", pod, Value::Null);
        asked["request"]["kind"] = json!({"group": "", "kind": "Pod"});

        let response = post(&app, "/inject", asked.to_string()).await.response();

        assert_eq!(response["allowed"], is_allowed, "{labels}");
    }
}

#[tokio::test]
async fn overload_is_shed_with_retry_after() {
    let limits = Limits { queued_bytes: 100, ..Limits::default() };
    let answer =
        post(&app(limits), "/validate", review("CREATE", contract(good()), Value::Null).to_string()).await;
    assert_eq!(answer.status, StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(answer.headers["retry-after"], "1");
}

#[tokio::test]
#[expect(clippy::await_holding_lock, reason = "the lock makes the validation hang until the test ends")]
async fn validation_panic_or_timeout_gives_no_verdict() {
    static HOLD: Mutex<()> = Mutex::new(());
    let _held = HOLD.lock().unwrap();

    let panics: Judge = |_, _, _| panic!("on purpose");
    let hangs: Judge = |review, installation, stores| {
        drop(HOLD.lock());
        covenant::webhook::validate(review, installation, stores)
    };
    let short = Timeouts { review: Duration::from_millis(50), ..Timeouts::default() };

    for (judge, timeouts, status) in [(panics, long_timeouts(), 500), (hangs, short, 504)] {
        let app = handler(Limits::default(), timeouts).with_judge(judge).router();
        // Pad the body so that the webhook validates it on a separate thread. Otherwise validation would block the test's
        // single-threaded runtime, and the timeout could not fire.
        let body = format!("{}{}", review("CREATE", contract(good()), Value::Null), " ".repeat(64 * 1024));
        let answer = post(&app, "/validate", body).await;
        assert_eq!(answer.status.as_u16(), status, "{}", answer.text);
    }
}

#[tokio::test]
async fn keys_beyond_the_limit_are_one_error_and_cost_nothing() {
    let keys: Vec<Value> =
        (0..300).map(|number| json!({"name": format!("k{number}"), "pattern": "("})).collect();
    let spec = json!({"secretRef": {"name": "s"}, "requiredKeys": keys});
    let response =
        post(&app(Limits::default()), "/validate", review("CREATE", contract(spec), Value::Null).to_string())
            .await
            .response();
    let message = response["status"]["message"].as_str().unwrap();
    assert!(message.contains("spec.requiredKeys: Too many: 300: must have at most 256 items"), "{message}");
    assert!(!message.contains("spec.requiredKeys[256].pattern"), "{message}");
}

fn tenant(name: &str) -> Value {
    json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": name, "namespace": "shop", "uid": format!("uid-{name}")},
        "spec": {"provision": {"instanceRef": {"name": "main"}, "database": "orders", "loginRole": name}}})
}

fn of_kind(kind: &str, operation: &str, object: Value, old: Value) -> String {
    let mut review = review(operation, object, old);
    review["request"]["kind"] =
        json!({"group": "database.ayatori.ddupan.top", "version": "v1alpha1", "kind": kind});
    review.to_string()
}

#[tokio::test]
async fn review_uses_the_caches() {
    let instance = json!({"kind": "PostgreSQLInstance", "metadata": {"name": "main"}, "spec": {}});
    let mut objects = Objects::new();
    objects.set_complete(true);
    objects.insert(Kind::PostgreSQLTenant, tenant("one"));
    objects.insert(Kind::PostgreSQLInstance, instance.clone());

    let metrics = Metrics::register(&mut Registry::default());
    let stores = View::holding(objects);
    let app =
        Handler::new(Installation::default(), stores, Limits::default(), long_timeouts(), metrics).router();

    let asked = of_kind("PostgreSQLTenant", "CREATE", tenant("two"), Value::Null);
    let response = post(&app, "/validate", asked).await.response();
    assert_eq!(response["status"]["details"]["causes"][0]["reason"], "FieldValueDuplicate", "{response}");

    let asked = of_kind("PostgreSQLInstance", "DELETE", Value::Null, instance);
    let response = post(&app, "/protect", asked).await.response();
    assert_eq!((&response["allowed"], &response["status"]["code"]), (&json!(false), &json!(403)));

    let asked = of_kind("PostgreSQLTenant", "DELETE", Value::Null, tenant("one"));
    assert_eq!(post(&app, "/protect", asked).await.response()["allowed"], true);
}
