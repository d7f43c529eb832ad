//! Builds AdmissionReview bodies like those of an API server, each with a unique uid.

use std::fmt::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::body::Bytes;
use serde_json::{Value, json};

/// An AdmissionReview's JSON text, split around the uid so that each request can insert a new one.
#[derive(Clone)]
pub struct Template {
    before: String,
    after: String,
}

const UID_PLACEHOLDER: &str = "705ab4f5-6393-11e8-b7cc-42010a800002";

impl Template {
    pub fn of(review: &str) -> Self {
        let (before, after) = review.split_once(UID_PLACEHOLDER).unwrap();
        Self { before: before.to_owned(), after: after.to_owned() }
    }

    /// Generates a new uid. Returns the uid and the request body that contains it.
    pub fn review(&self) -> (String, Bytes) {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let uid = format!("00000000-0000-4000-8000-{number:012x}");
        let mut text = String::with_capacity(self.before.len() + uid.len() + self.after.len());
        let _ = write!(text, "{}{uid}{}", self.before, self.after);
        (uid, text.into())
    }

    /// The size of the request body, in bytes.
    pub fn len(&self) -> usize {
        self.before.len() + UID_PLACEHOLDER.len() + self.after.len()
    }
}

/// Builds the AdmissionReview JSON for a Covenant object or a Pod. The fields are in the order that an API server uses.
pub fn review(operation: &str, kind: &str, object: &Value, old: &Value) -> String {
    let group = match kind {
        "Pod" => "",
        "SecretContract" => "secrets.codepop.tech",
        _ => "database.ayatori.ddupan.top",
    };
    let resource = format!("{}s", kind.to_lowercase());
    let gvk = json!({"group": group, "version": "v1alpha1", "kind": kind});
    let gvr = json!({"group": group, "version": "v1alpha1", "resource": resource});
    let user = json!({"username": "dev", "groups": ["developers", "system:authenticated"]});
    let options = json!({"kind": "CreateOptions", "apiVersion": "meta.k8s.io/v1"});
    format!(
        "{{\"kind\":\"AdmissionReview\",\"apiVersion\":\"admission.k8s.io/v1\",\"request\":{{\"uid\":\"{UID_PLACEHOLDER}\",\
         \"kind\":{gvk},\"resource\":{gvr},\"requestKind\":{gvk},\"requestResource\":{gvr},\"name\":\"payments\",\
         \"namespace\":\"shop\",\"operation\":\"{operation}\",\"userInfo\":{user},\"object\":{object},\
         \"oldObject\":{old},\"dryRun\":false,\"options\":{options}}}}}"
    )
}

/// Builds a SecretContract with this spec, including the metadata that an API server adds.
pub fn contract(spec: Value) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "payments", "namespace": "shop", "uid": "6b0e8f3c-6a41-4c3b-8e54-3c1c3c1b2a10", "generation": 1,
            "creationTimestamp": "2026-10-10T08:30:00Z", "labels": {"app.kubernetes.io/name": "payments"}},
        "spec": spec})
}

/// Builds a typical valid SecretContract, whose review is about 4 KiB. It has eight keys with patterns, formats and length
/// limits.
pub fn four_kib() -> Value {
    let patterns = [
        "^[a-z0-9-]{8,64}$",
        "^(postgres|postgresql)://",
        "^[A-Za-z0-9+/]{43}=$",
        "^v[0-9]+\\.[0-9]+\\.[0-9]+$",
    ];
    let keys: Vec<Value> = (0..8)
        .map(|number| {
            let mut key = json!({"name": format!("payments-key-{number}"), "envName": format!("PAYMENTS_KEY_{number}"),
                "required": number % 2 == 0, "minLength": 8, "maxLength": 4096});
            if number < 4 {
                key["pattern"] = json!(patterns[number]);
            } else {
                key["format"] = json!(["None", "JSON", "URI", "PEM"][number - 4]);
            }
            key
        })
        .collect();
    let note = "Written by the payments team; ask in the platform channel before a change. ".repeat(20);
    let mut object = contract(json!({
        "secretRef": {"name": "payments"}, "requiredKeys": keys,
        "externalSecretRef": {"name": "payments", "apiVersion": "external-secrets.io/v1"},
        "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "payments", "containers": ["app"]}],
        "rotation": {"maxAge": "2160h", "rotatedAtAnnotation": "payments.example/rotated-at"},
        "policy": {"requireExternalSecretReady": true, "requireWorkloadReference": true}}));
    object["metadata"]["annotations"] = json!({"payments.example/note": note});
    object
}

/// Like [`four_kib`], with errors that only the webhook detects.
pub fn four_kib_faulty() -> Value {
    let mut object = four_kib();
    object["spec"]["requiredKeys"][0]["pattern"] = json!("(");
    object["spec"]["requiredKeys"][1]["envName"] = json!("9BAD");
    object["spec"]["requiredKeys"][2]["maxLength"] = json!(3);
    object["spec"]["rotation"]["maxAge"] = json!("30d");
    object
}

/// Builds a SecretContract for a very large review. One annotation holds `bytes` copies of `<`. Each copy grows to six bytes
/// when [`as_go`] escapes the JSON.
pub fn largest(bytes: usize) -> Value {
    let mut object = four_kib();
    object["metadata"]["annotations"] = json!({"payments.example/note": "<".repeat(bytes)});
    object
}

/// Escapes `<`, `>` and `&` as Go's JSON encoder does, to six bytes each.
pub fn as_go(text: &str) -> String {
    text.replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026")
}

/// Concatenates `count` generated strings.
pub fn many(count: usize, text: impl Fn(usize) -> String) -> String {
    (0..count).map(text).collect::<Vec<_>>().concat()
}
