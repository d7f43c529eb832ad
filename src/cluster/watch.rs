//! Watches that retry forever, and report failures in the readiness check and the log.

use std::fmt::Debug;
use std::mem::take;
use std::time::Instant;

use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt as _};
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::Error::{
    InitialListFailed, NoResourceVersion, WatchError, WatchFailed, WatchStartFailed,
};
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, Resource};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::backoff::Backoff;
use super::request::describe;
use crate::api::Kind;
use crate::process::health::{Check, Checks};

/// For an optional kind, a 410 or 429 is reported only after this many consecutive failures.
const MAX_TRANSIENT_FAILURES: u32 = 5;
/// After how many seconds to restart the watch of a kind that may not be installed. If the kind's API version is removed, an
/// open watch gets no error. Only the restart detects the removal.
const OPTIONAL_TIMEOUT: u32 = 60;

/// Watches the objects of `api` forever. `what` names them in the log and the readiness check, as in `secretcontracts`.
///
/// `check` fails until the first complete list, and whenever a later list fails. A broken watch resumes without affecting
/// the check. Consecutive identical errors are logged once.
pub fn events<K>(
    api: Api<K>,
    config: watcher::Config,
    what: &'static str,
    check: Check,
) -> impl Stream<Item = Event<K>> + Send
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    Watch::new(vec![(what.to_owned(), api)], config, check).into_stream()
}

/// Like [`events`], for a kind that may not be installed. `versions` lists the API versions to try, each with a name for the
/// log and the readiness check.
///
/// Watches the first version that is served, and tries all versions again if that version is removed. If the whole kind is
/// removed, the stream yields an empty list.
///
/// `check` passes even if the kind is not served or access is forbidden. Callers see those errors when they read an object.
pub fn optional<K>(versions: Vec<(String, Api<K>)>, check: Check) -> impl Stream<Item = Event<K>> + Send
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    let config = watcher::Config::default().timeout(OPTIONAL_TIMEOUT);
    Watch { is_optional: true, ..Watch::new(versions, config, check) }.into_stream()
}

/// Like [`events`], but yields the objects as JSON, without `managedFields`. Covenant's rules do not read that field, and it
/// is often larger than the rest of the object.
pub fn values(
    api: Api<DynamicObject>,
    config: watcher::Config,
    what: &'static str,
    check: Check,
) -> impl Stream<Item = Event<Value>> + Send {
    events(api, config, what, check).map(as_json)
}

/// Like [`values`], for one of Covenant's kinds in all namespaces.
pub fn all(client: &Client, kind: Kind, check: Check) -> impl Stream<Item = Event<Value>> + Send + use<> {
    values(api_of(client, kind), watcher::Config::default(), kind.plural(), check)
}

/// Like [`all`], but only for objects that match the field selector `fields`. As with [`optional`], the kind need not be
/// installed.
pub fn selected(
    client: &Client,
    kind: Kind,
    fields: &str,
    check: Check,
) -> impl Stream<Item = Event<Value>> + Send + use<> {
    let config = watcher::Config::default().fields(fields).timeout(OPTIONAL_TIMEOUT);
    let versions = vec![(kind.plural().to_owned(), api_of(client, kind))];
    Watch { is_optional: true, ..Watch::new(versions, config, check) }.into_stream().map(as_json)
}

fn api_of(client: &Client, kind: Kind) -> Api<DynamicObject> {
    let gvk = GroupVersionKind::gvk(kind.group(), kind.version(), kind.as_str());
    Api::all_with(client.clone(), &ApiResource::from_gvk_with_plural(&gvk, kind.plural()))
}

fn as_json(event: Event<DynamicObject>) -> Event<Value> {
    let value = |mut object: DynamicObject| {
        object.metadata.managed_fields = None;
        serde_json::to_value(object).unwrap_or_default()
    };
    match event {
        Event::Init => Event::Init,
        Event::InitApply(object) => Event::InitApply(value(object)),
        Event::InitDone => Event::InitDone,
        Event::Apply(object) => Event::Apply(value(object)),
        Event::Delete(object) => Event::Delete(value(object)),
    }
}

/// Yields whenever the object `name` may have changed. `what` names the object in the log.
///
/// Only that object's metadata is watched, so RBAC can be limited to its name. The watch does not affect readiness, because
/// callers also work without it.
pub fn changes_of(
    api: Api<PartialObjectMeta<DynamicObject>>,
    name: &str,
    what: &'static str,
) -> BoxStream<'static, ()> {
    let config = watcher::Config::default().fields(&format!("metadata.name={name}"));
    let check = Checks::new().register("watch", "not listed yet");
    events(api, config, what, check)
        .filter_map(|event| std::future::ready((!matches!(event, Event::Init)).then_some(())))
        .boxed()
}

struct Watch<K> {
    versions: Vec<(String, Api<K>)>,
    config: watcher::Config,
    check: Check,
    is_optional: bool,
    /// The index into `versions` of the API version that is being watched, or will be tried next.
    version: usize,
    stream: Option<BoxStream<'static, watcher::Result<Event<K>>>>,
    /// Whether the current stream has delivered a complete list.
    is_listed: bool,
    /// Whether the kind is known to be served. Set when a list succeeds, and cleared when the kind turns out to be missing.
    is_served: bool,
    backoff: Backoff,
    /// Consecutive transient failures.
    transient: u32,
    /// The last logged state or error, so that it is not logged twice in a row.
    logged: Option<String>,
}

impl<K: Resource + Clone + DeserializeOwned + Debug + Send + 'static> Watch<K> {
    fn new(versions: Vec<(String, Api<K>)>, config: watcher::Config, check: Check) -> Self {
        Self {
            versions,
            config,
            check,
            is_optional: false,
            version: 0,
            stream: None,
            is_listed: false,
            is_served: false,
            backoff: Backoff::new(),
            transient: 0,
            logged: None,
        }
    }

    fn into_stream(self) -> impl Stream<Item = Event<K>> + Send {
        stream::unfold(self, |mut watch| async move { Some((watch.next().await, watch)) })
    }

    async fn next(&mut self) -> Event<K> {
        loop {
            let Some((name, api)) = self.versions.get(self.version) else {
                self.not_served();
                if take(&mut self.is_served) {
                    return Event::InitDone;
                }
                tokio::time::sleep(self.backoff.next(Instant::now())).await;
                continue;
            };
            let start = || watcher::watcher(api.clone(), self.config.clone()).boxed();
            match self.stream.get_or_insert_with(start).next().await {
                // `Init` is emitted before the list request is sent, so do not treat it as a success.
                Some(Ok(Event::Init)) => return Event::Init,
                Some(Ok(event)) => {
                    self.transient = 0;
                    if matches!(event, Event::InitDone) {
                        (self.is_listed, self.is_served) = (true, true);
                        self.check.pass();
                    }
                    if (self.is_optional || self.logged.is_some()) && is_new(&mut self.logged, name) {
                        tracing::info!(namespace = api.namespace(), "watching {name}");
                    }
                    return event;
                }
                Some(Err(
                    InitialListFailed(kube::Error::Api(status)) | WatchStartFailed(kube::Error::Api(status)),
                )) if self.is_optional && status.code == 404 => {
                    self.stream = None;
                    if !take(&mut self.is_listed) {
                        self.version += 1;
                        continue;
                    }
                    // The watched API version was just removed. Start again from the most preferred version.
                    self.version = 0;
                }
                Some(Err(error)) => self.failed(&error),
                None => self.stream = None,
            }
            tokio::time::sleep(self.backoff.next(Instant::now())).await;
        }
    }

    fn not_served(&mut self) {
        (self.version, self.transient) = (0, 0);
        self.check.pass();
        if is_new(&mut self.logged, "not served") {
            let names = self.versions.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(" or ");
            tracing::info!(
                "the API server does not serve {names}; they are found without a restart once it does"
            );
        }
    }

    fn failed(&mut self, error: &watcher::Error) {
        let Some((name, api)) = self.versions.get(self.version) else { return };
        let (code, mut reason) = match error {
            InitialListFailed(error) | WatchStartFailed(error) | WatchFailed(error) => {
                let code = if let kube::Error::Api(status) = error { Some(status.code) } else { None };
                (code, describe(error))
            }
            WatchError(status) => (Some(status.code), status.message.clone()),
            NoResourceVersion => (None, error.to_string()),
        };
        // Tolerate a few of these errors: after a CRD changes, the server briefly throttles (429) or expires the watch
        // (410).
        if self.is_optional && matches!(code, Some(410 | 429)) {
            self.transient = self.transient.saturating_add(1);
            if self.transient < MAX_TRANSIENT_FAILURES {
                return;
            }
        }
        // Keep the process ready if it cannot watch an optional kind. A 403 means that the permission is missing. A 400
        // means that the installed CRD is too old to support the field selector.
        if self.is_optional && matches!(code, Some(400 | 403)) {
            self.check.pass();
        } else if matches!(error, InitialListFailed(_)) {
            if code == Some(404) {
                reason = format!(
                    "the API server does not serve {name} (404); are the CustomResourceDefinitions installed?"
                );
            }
            self.check.fail(format!("cannot list {name}: {reason}"));
        }
        if is_new(&mut self.logged, &reason) {
            tracing::warn!(namespace = api.namespace(), error = reason, "cannot watch {name}, trying again");
        }
    }
}

fn is_new(logged: &mut Option<String>, state: &str) -> bool {
    logged.replace(state.to_owned()).as_deref() != Some(state)
}

#[cfg(test)]
mod tests {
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

    /// An expected request and its response.
    type Step = (&'static str, (u16, &'static str));

    /// The requests that the fake server expects, in order. Any further request notifies `over` and then hangs.
    struct Script {
        steps: Mutex<VecDeque<Step>>,
        over: Notify,
    }

    /// Watches two versions of a kind on a fake server that accepts only the scripted requests.
    fn watched(script: &Arc<Script>, check: Check) -> BoxStream<'static, Event<DynamicObject>> {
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
                let answer = Response::builder().status(code).body(Body::from(body.as_bytes().to_vec()));
                Ok::<_, Infallible>(answer.unwrap())
            }
        });
        let client = Client::new(service, "n");
        let api = |version: &str| {
            let gvk = GroupVersionKind::gvk("g", version, "Thing");
            let resource = ApiResource::from_gvk_with_plural(&gvk, "things");
            (format!("things of g/{version}"), Api::all_with(client.clone(), &resource))
        };
        let mut watch = Watch::new(vec![api("v1"), api("v1beta1")], watcher::Config::default(), check);
        (watch.is_optional, watch.backoff.first) = (true, std::time::Duration::ZERO);
        watch.into_stream().boxed()
    }

    /// Runs a script, and returns the events (without `Init`) and the final state of the check.
    async fn observed(steps: &[Step]) -> (Vec<&'static str>, Result<(), String>) {
        let script =
            Arc::new(Script { steps: Mutex::new(steps.iter().copied().collect()), over: Notify::new() });
        let readiness = Checks::new();
        let mut events = watched(&script, readiness.register("things", "not listed yet"));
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
        (observed, readiness.state("things").unwrap())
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
        assert!(seen.is_empty() && check.unwrap_err().starts_with("cannot list things of g/v1: "));
        assert_eq!(
            observed(&[("list v1", (500, "")), ("list v1", (200, LIST))]).await,
            (vec!["listed"], Ok(()))
        );
        assert_eq!(observed(&[]).await, (vec![], Err("not listed yet".to_owned())));
        let busy = [("list v1", (429, ""))];
        assert_eq!(observed(&busy.repeat(4)).await, (vec![], Err("not listed yet".to_owned())));
        let (seen, check) = observed(&busy.repeat(5)).await;
        assert!(seen.is_empty() && check.unwrap_err().starts_with("cannot list things of g/v1: "));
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
}
