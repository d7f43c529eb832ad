//! Tests that Secrets are read and written correctly, and that errors and debug output never show their values.

use serde_json::json;

use super::*;

const BODY: &str = r#"{"kind":"Secret","apiVersion":"v1","metadata":{"name":"s","namespace":"n","uid":"u",
    "resourceVersion":"7","annotations":{"a":"b \" c"}},"data":{"kept":"aGVsbG8=","old":"","gone":null},"type":"x/y"}"#;

#[test]
fn facts_omit_the_last_applied_annotation() {
    let body = r#"{"kind":"Secret","apiVersion":"v1","metadata":{"name":"s","namespace":"n","uid":"u",
        "resourceVersion":"7","annotations":{"kubectl.kubernetes.io/last-applied-configuration":"{\"x\":\"canary\"}",
        "secrets.codepop.tech/rotated-at":"2026-01-01T00:00:00Z"},
        "managedFields":[{"time":"2026-01-03T00:00:00Z","fieldsV1":{}},{"manager":"m"},{"time":"2026-01-02T00:00:00Z"}],
        "ownerReferences":[{"apiVersion":"v1","kind":"K","name":"o","uid":"p","controller":true}]},
        "data":{"A":"aGVsbG8=","empty":"","none":null},"immutable":true}"#;

    let secret = StoredSecret::of_json(body.as_bytes(), "n", "s").unwrap();
    assert_eq!(secret.last_write(), "2026-01-03T00:00:00Z".parse().ok());

    let secret = secret.into_facts();
    assert_eq!((secret.uid.as_str(), secret.resource_version.as_str()), ("u", "7"));
    assert_eq!((secret.value("A"), secret.type_.as_str()), (Some(&b"hello"[..]), "Opaque"));
    assert_eq!((secret.value("empty"), secret.value("none")), (Some(&b""[..]), Some(&b""[..])));
    assert!(secret.immutable);
    assert!(!secret.terminating);
    assert_eq!(secret.annotations.keys().collect::<Vec<_>>(), ["secrets.codepop.tech/rotated-at"]);
    assert!(secret.owner_references[0].controller);
}

#[tokio::test]
async fn error_responses_map_to_lookups() {
    let of = async |code: u16, body: &'static str| {
        let service = tower::service_fn(move |request: http::Request<kube::client::Body>| async move {
            assert_eq!(request.uri().path(), "/api/v1/namespaces/n/secrets/s");
            let body = kube::client::Body::from(body.as_bytes().to_vec());
            Ok::<_, std::convert::Infallible>(http::Response::builder().status(code).body(body).unwrap())
        });
        read(&Client::new(service, "n"), "n", "s").await
    };

    assert!(matches!(of(404, "{}").await, Lookup::Absent));
    assert!(matches!(of(403, "{}").await, Lookup::Forbidden));
    assert!(matches!(of(503, "{}").await, Lookup::Failed(ReadFailure::Status(503))));
    assert!(matches!(of(429, "{}").await, Lookup::Failed(ReadFailure::Status(429))));
    assert!(matches!(of(200, "[]").await, Lookup::Failed(ReadFailure::Malformed)));

    let wrong = r#"{"metadata":{"name":"s","uid":"u","resourceVersion":"7"},"data":{"A":"%%%"}}"#;
    assert!(matches!(of(200, wrong).await, Lookup::Failed(ReadFailure::Malformed)));
}

#[test]
fn replace_preserves_other_keys_and_metadata() {
    let secret = StoredSecret::of_json(BODY.as_bytes(), "n", "s").unwrap();
    assert_eq!((secret.uid.as_str(), secret.resource_version.as_str()), ("u", "7"));
    assert_eq!(secret.value("kept"), Some(&b"hello"[..]));
    let data = replaced(&secret, &[("old", None), ("new", Some(b"\x00\xff")), ("gone", None)]);
    let body = encode(&secret.metadata, &secret.type_, &data).unwrap();
    let body: Value = serde_json::from_slice(&body).unwrap();
    assert_eq!((&body["apiVersion"], &body["kind"]), (&json!("v1"), &json!("Secret")));
    assert_eq!(body["data"], json!({"kept": "aGVsbG8=", "new": "AP8="}));
    assert_eq!(body["metadata"]["annotations"], json!({"a": "b \" c"}));
    assert_eq!((&body["metadata"]["uid"], &body["type"]), (&json!("u"), &json!("x/y")));
}

#[test]
fn error_that_quotes_the_secret_is_redacted() {
    let data: &Data<'_> = &[("username", Some(b"shop")), ("password", Some(b"canary-bird"))];
    let message = |message: &str| {
        let error = refused(403, json!({"message": message}).to_string().as_bytes(), data, None);
        assert_eq!(error.code(), Some(403));
        error.message
    };
    assert_eq!(message("shop is full"), "shop is full");
    for before in ["", "a", "ab", "abc"] {
        let quoted = STANDARD.encode(format!("{before}canary-bird:x"));
        assert!(!message(&format!("no {quoted}")).contains(&quoted), "{before}");
    }
    assert!(!message(&format!("{}canary-bird", "long ".repeat(300))).contains("long"));
}

#[test]
fn error_that_quotes_a_stored_value_is_redacted() {
    let stored = json!({"metadata": {"uid": "u", "resourceVersion": "1"}, "data": {"password": STANDARD.encode("canary")}});
    let stored = StoredSecret::of_json(stored.to_string().as_bytes(), "n", "s").unwrap();
    let status = json!({"message": "the password canary is too short"}).to_string();
    for patch in [&[][..], &[("password", None)], &[("password", Some(&b"next"[..]))]] {
        assert!(!refused(403, status.as_bytes(), patch, Some(&stored)).message.contains("canary"));
    }
}

#[test]
fn an_empty_stored_value_hides_no_error() {
    let stored = r#"{"metadata": {"uid": "u", "resourceVersion": "1"}, "data": {"tls.key": ""}}"#;
    let stored = StoredSecret::of_json(stored.as_bytes(), "n", "s").unwrap();
    let status = json!({"message": "cannot update secrets"}).to_string();
    let error = refused(403, status.as_bytes(), &[("tls.key", Some(b"canary"))], Some(&stored));
    assert_eq!(error.message, "cannot update secrets");
}

#[test]
fn empty_secret_parses_and_debug_hides_metadata() {
    let empty = r#"{"metadata":{"uid":"u","resourceVersion":"1","labels":{"a":"canary"}},"type":"Opaque"}"#;
    let secret = StoredSecret::of_json(empty.as_bytes(), "n", "s").unwrap();
    assert_eq!(secret.value("tls.key"), None);

    let body = encode("{}", "", &replaced(&secret, &[("tls.key", Some(b"canary"))])).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&body).unwrap()["data"]["tls.key"], json!("Y2FuYXJ5"));
    assert!(!format!("{secret:?}").contains("canary"));

    assert!(StoredSecret::of_json(b"[]", "n", "s").is_none());
    assert!(
        StoredSecret::of_json(
            br#"{"metadata":{"uid":"u","resourceVersion":"1"},"data":{"a":"%"}}"#,
            "n",
            "s"
        )
        .is_none()
    );
}
