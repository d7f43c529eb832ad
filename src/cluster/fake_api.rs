//! A stand-in for the API server, for unit tests that ask whether a read leads to a write.
//!
//! It knows objects as `PLURAL/NAME`, without namespaces. It records writes, but does not apply them.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{Method, Request, Response};
use kube::Client;
use kube::client::Body;
use parking_lot::Mutex;
use serde_json::{Value, json};

/// The answers that do not say whether an object exists.
pub(crate) const FAILURES: [u16; 5] = [401, 403, 429, 500, 503];
/// The same for a custom resource. A 404 that names no object means that its kind is not served.
pub(crate) const CUSTOM_FAILURES: [u16; 6] = [401, 403, 404, 429, 500, 503];

#[derive(Clone, Default)]
pub(crate) struct FakeApi(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    objects: BTreeMap<String, Value>,
    failure: Option<(String, u16)>,
    writes: Vec<(String, Value)>,
}

impl FakeApi {
    pub(crate) fn with(key: &str, object: &Value) -> Self {
        let api = Self::default();
        api.put(key, object);
        api
    }

    pub(crate) fn put(&self, key: &str, object: &Value) {
        let (_, name) = key.split_once('/').unwrap();
        let named = merged(object, &json!({"metadata": {"name": name}}));
        self.0.lock().objects.insert(key.to_owned(), stored(&named));
    }

    pub(crate) fn remove(&self, key: &str) {
        self.0.lock().objects.remove(key);
    }

    /// From now on, only the reads whose URL contains `part` fail.
    pub(crate) fn fail(&self, part: &str, code: u16) {
        self.0.lock().failure = Some((part.to_owned(), code));
    }

    /// The method and the last segment of the path of each write, such as `DELETE shop`.
    pub(crate) fn writes(&self) -> Vec<String> {
        self.0.lock().writes.iter().map(|(write, _)| write.clone()).collect()
    }

    pub(crate) fn last_body(&self) -> Value {
        self.0.lock().writes.last().unwrap().1.clone()
    }

    pub(crate) fn client(&self) -> Client {
        let api = self.clone();
        Client::new(tower::service_fn(move |request| api.clone().answer(request)), "default")
    }

    async fn answer(self, request: Request<Body>) -> Result<Response<Body>, http::Error> {
        let (head, body) = request.into_parts();
        let body = body.collect_bytes().await.unwrap();
        let (code, answer) = if head.method == Method::GET {
            self.0.lock().read(&head.uri)
        } else {
            self.0.lock().write(&head.method, head.uri.path(), serde_json::from_slice(&body).unwrap())
        };
        Response::builder().status(code).body(Body::from(answer.to_string().into_bytes()))
    }
}

impl State {
    fn read(&self, uri: &http::Uri) -> (u16, Value) {
        if let Some((part, code)) = &self.failure
            && uri.to_string().contains(part)
        {
            return (*code, json!({}));
        }

        let (_, last) = uri.path().rsplit_once('/').unwrap();
        if let Some(query) = uri.query() {
            let of_kind = self.objects.iter().filter(|(key, _)| key.starts_with(last));
            let items: Vec<&Value> =
                of_kind.map(|(_, object)| object).filter(|object| is_selected(object, query)).collect();
            return (200, json!({"items": items}));
        }
        match self.objects.iter().find(|(key, _)| uri.path().ends_with(&format!("/{key}"))) {
            Some((_, object)) => (200, object.clone()),
            None => (404, json!({"details": {"name": last}})),
        }
    }

    fn write(&mut self, method: &Method, path: &str, body: Value) -> (u16, Value) {
        // The controller tests its admission policies with such an object.
        if body["metadata"]["generateName"] == "covenant-forbidden-" {
            return (403, json!({"message": "covenant-secrets and covenant-deliver deny this"}));
        }
        let (_, last) = path.rsplit_once('/').unwrap();
        let answer = stored(&body);
        self.writes.push((format!("{method} {last}"), body));
        (200, answer)
    }
}

fn is_selected(object: &Value, query: &str) -> bool {
    query.split('&').filter_map(|parameter| parameter.split_once('=')).all(|(parameter, selector)| {
        selector.split("%2C").filter_map(|term| term.split_once("%3D")).all(|(name, value)| {
            if parameter == "labelSelector" {
                object["metadata"]["labels"][name.replace("%2F", "/")] == value
            } else {
                name.split('.').fold(object, |parent, field| &parent[field]) == value
            }
        })
    })
}

/// Adds the metadata that every stored object has, and moves `stringData` into `data`.
pub(crate) fn stored(object: &Value) -> Value {
    let metadata = json!({"uid": "stored", "resourceVersion": "1", "generation": 1,
        "creationTimestamp": "2026-01-01T00:00:00Z"});
    let mut stored = merged(&json!({"metadata": metadata}), object);
    for (key, text) in object["stringData"].as_object().into_iter().flatten() {
        stored["data"][key] = STANDARD.encode(text.as_str().unwrap()).into();
    }
    merged(&stored, &json!({"stringData": null}))
}

/// Applies a JSON merge patch.
pub(crate) fn merged(object: &Value, patch: &Value) -> Value {
    let Value::Object(changes) = patch else { return patch.clone() };
    let mut fields = object.as_object().cloned().unwrap_or_default();
    for (name, change) in changes {
        if change.is_null() {
            fields.remove(name);
        } else {
            fields.insert(name.clone(), merged(&object[name], change));
        }
    }
    fields.into()
}
