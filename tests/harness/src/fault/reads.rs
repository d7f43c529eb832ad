//! Refuses each read of a flow in turn, as the crash matrices interrupt each write.
//!
//! The reads come from a recorded run, so a read that is added to the product is covered without a change to the tests.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::json;

use super::{Fault, Proxy, Request, is_election};
use crate::controller::Controller;
use crate::{Cluster, wait_until, wait_until_or};

/// How long a controller that waits must send nothing, before a test looks at what it has done.
const SILENCE: Duration = Duration::from_millis(700);

/// The words with which Covenant reports a refusal.
const REFUSALS: [&str; 10] = [
    "status 429",
    "(429)",
    "status 403",
    "(403)",
    "may not get",
    "may not list",
    "may not read",
    "bind the ClusterRole",
    "give the controller access",
    "AccessDenied",
];

/// The requests that are refused as one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Read {
    verb: &'static str,
    /// The plural, or the whole path if it is not that of a resource.
    resource: String,
    namespace: Option<String>,
    /// The path and the query. RBAC refuses a whole resource, but a busy server refuses single requests.
    target: Option<String>,
}

impl Read {
    /// Returns `None` for leader election, and for the list with which a watch begins.
    fn of(request: &Request, code: u16) -> Option<Self> {
        let (path, _) = request.target.split_once('?').unwrap_or((&request.target, ""));
        if is_election(path) || request.is_list_of_watch() {
            return None;
        }
        let (verb, resource) = match request.resource()[..] {
            [resource] if path.starts_with("/api") => ("list", resource),
            [resource, ..] if path.starts_with("/api") => ("get", resource),
            _ => ("get", path),
        };
        let namespace = path.split_once("/namespaces/").and_then(|(_, rest)| rest.split_once('/'));
        let namespace = namespace.map(|(namespace, _)| namespace.to_owned());
        let target = if code == 403 { None } else { Some(request.target.clone()) };
        Some(Self { verb, resource: resource.to_owned(), namespace, target })
    }

    /// Whether every controller makes this read when it starts: to check its CRDs, or for the webhook's certificate.
    fn is_of_startup(&self) -> bool {
        self.resource.starts_with("/openapi/") || self.resource.ends_with("webhookconfigurations")
    }
}

impl fmt::Display for Read {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { verb, resource, namespace, target } = self;
        if let Some(target) = target {
            return write!(formatter, "{verb} {target}");
        }
        write!(formatter, "{verb} {resource} in {}", namespace.as_deref().unwrap_or("the cluster"))
    }
}

/// Whether a message, log line or output says that a read was refused, or how to allow it.
pub fn names_a_refusal(text: &str) -> bool {
    REFUSALS.iter().any(|words| text.contains(words))
}

/// Runs `flow` once to record its reads, and then once for each of them, which the proxy answers with 403.
///
/// Each time, `flow` sets up its work, and calls [`Round::begin`] or [`Round::start_controller`]. It checks that the work is
/// correct or waits, calls [`Round::allow`], and checks that the work completes. All rounds must use the same namespaces.
pub fn refuse_each_read(proxy: &Proxy, flow: impl FnMut(&Round<'_>)) {
    refuse_each_read_with(proxy, 403, flow);
}

/// Like [`refuse_each_read`], with the status `code`: 403 or 429.
#[expect(clippy::print_stdout, reason = "shown when it fails")]
pub fn refuse_each_read_with(proxy: &Proxy, code: u16, mut flow: impl FnMut(&Round<'_>)) {
    proxy.exempt_from_lag();
    let mut run = |number, refused: Option<Read>| {
        let round = Round { number, proxy, code, refused, seen: Arc::default() };
        println!("{round}");
        flow(&round);
        assert!(round.is_as_planned(), "{round}: there was no such read");
        std::mem::take(&mut *round.seen.lock().unwrap())
    };
    for (index, read) in run(0, None).into_keys().enumerate() {
        run(index + 1, Some(read));
    }
}

/// One run of a flow.
pub struct Round<'a> {
    /// Counts from 0, which is the recorded run. Use it for names and values that must be new.
    pub number: usize,
    proxy: &'a Proxy,
    code: u16,
    refused: Option<Read>,
    /// How often each read was made.
    seen: Arc<Mutex<BTreeMap<Read, usize>>>,
}

impl Round<'_> {
    /// Whether this is the recorded run, in which nothing is refused.
    pub fn is_recorded(&self) -> bool {
        self.refused.is_none()
    }

    /// Whether this round refuses a read of the resource with this plural.
    pub fn refuses(&self, resource: &str) -> bool {
        self.refused.as_ref().is_some_and(|read| read.resource == resource)
    }

    /// How often the read of this round has been refused.
    pub fn refusals(&self) -> usize {
        let seen = self.seen.lock().unwrap();
        self.refused.as_ref().and_then(|read| seen.get(read).copied()).unwrap_or_default()
    }

    /// Records the reads from now on, and refuses that of this round.
    pub fn begin(&self) {
        self.begin_without(|_| false);
    }

    /// Begins, and starts a controller behind the proxy. A new process has nothing cached, so it makes the same reads in
    /// each round, including those that it otherwise makes only once or on a timer.
    pub fn start_controller(&self, cluster: &'static Cluster, flags: &[&str]) -> Controller {
        self.begin_without(Read::is_of_startup);
        Controller::start_with(cluster, &self.proxy.kubeconfig, &format!("round-{}", self.number), flags)
    }

    fn begin_without(&self, is_left_out: fn(&Read) -> bool) {
        let (refused, seen) = (self.refused.clone(), self.seen.clone());
        let code = self.code;
        self.proxy.on_reads(usize::MAX, Fault::Answer(code), move |request| {
            let Some(read) = Read::of(request, code).filter(|read| !is_left_out(read)) else { return false };
            let is_refused = refused.as_ref() == Some(&read);
            *seen.lock().unwrap().entry(read).or_default() += 1;
            is_refused
        });
    }

    /// Whether the read of this round was refused, or any read was recorded.
    fn is_as_planned(&self) -> bool {
        let seen = self.seen.lock().unwrap();
        self.refused.as_ref().map_or(!seen.is_empty(), |read| seen.contains_key(read))
    }

    /// Waits until the work is done, or until the controller has said why it waits and has gone silent. It may say so in
    /// `statuses` or in a warning, because it writes no status for an object that it cannot read.
    ///
    /// `is_done` is also called last, so it is the place to assert what must hold all the time.
    #[track_caller]
    pub fn until_done_or_explained(
        &self,
        controller: &Controller,
        statuses: impl Fn() -> String,
        is_done: impl Fn() -> bool,
    ) {
        let said = || format!("{}\n{}", statuses(), warnings(controller));
        let requests = || self.proxy.writes().len() + self.proxy.reads();
        let (mut seen, mut since) = (requests(), Instant::now());
        let is_over = || {
            if requests() != seen {
                (seen, since) = (requests(), Instant::now());
            }
            let is_silent = since.elapsed() >= SILENCE && self.proxy.is_answered();
            let is_waiting = !self.is_recorded() && is_silent && names_a_refusal(&said());
            is_done() || is_waiting
        };
        wait_until_or(&format!("{self}: the work is done, or says why not"), is_over, said);
        // Otherwise such words would explain nothing in the other rounds.
        assert!(!(self.is_recorded() && names_a_refusal(&said())), "nothing was refused, but: {}", said());
    }

    /// Waits until the read of this round has been refused, and then allows it. This also ends the recording.
    #[track_caller]
    pub fn allow(&self) {
        wait_until(&format!("{self}: the read is made"), || self.is_as_planned());
        self.proxy.clear();
    }
}

impl fmt::Display for Round<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.refused {
            Some(read) => write!(formatter, "refusing to {read}"),
            None => formatter.write_str("recording"),
        }
    }
}

fn warnings(controller: &Controller) -> String {
    let log = controller.log();
    let is_warning = |line: &&str| line.contains("\"WARN\"") || line.contains("\"ERROR\"");
    log.lines().filter(is_warning).collect::<Vec<_>>().join("\n")
}

impl Proxy {
    /// Starts a proxy for a user of `covenant` who has the ClusterRole `role`.
    pub fn for_user(cluster: &'static Cluster, role: &str) -> Self {
        let (name, namespace) = ("proxied-user", "covenant-system");
        cluster.create(&json!({"apiVersion": "v1", "kind": "ServiceAccount",
            "metadata": {"name": name, "namespace": namespace}}));
        cluster.create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": name}, "roleRef": {"kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}]}));
        Self::start(cluster, name, name)
    }
}
