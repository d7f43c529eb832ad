//! Fault injection: a proxy between the controller and the API server that fails requests on demand.
//!
//! The proxy terminates TLS with its own CA and forwards each request with the caller's token, so RBAC and the audit log
//! still see the controller. Tests control it through a [`Proxy`]. They can fail any write, get or list, and pause watches.

mod gate;
mod lag;
mod points;
mod reads;
mod server;
mod silence;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;
use tokio::sync::watch;

use crate::Cluster;
use crate::report::Tail;
use server::Server;

pub use gate::Gate;
pub use points::{Request, point};
pub use reads::{Round, names_a_refusal, refuse_each_read, refuse_each_read_with};
pub use silence::Silence;

/// A failure that the proxy injects into one request.
#[derive(Clone)]
pub enum Fault {
    /// The connection breaks before the request reaches the API server.
    FailBefore,
    /// The API server handles the request, but the response is lost.
    LoseReply,
    /// The callback kills the process under test, and the request never reaches the API server.
    KillBefore(Arc<dyn Fn() + Send + Sync>),
    /// The API server handles the request, then the callback kills the process before the response arrives.
    KillAfter(Arc<dyn Fn() + Send + Sync>),
    /// The request is forwarded after this delay.
    Delay(Duration),
    /// The request is forwarded when the test opens the [`Gate`] that made this fault.
    Hold(Arc<gate::Held>),
    /// The API server handles the request, and the response is passed on when the test opens the [`Gate`].
    HoldAnswer(Arc<gate::Held>),
    /// The proxy does not forward the request, and returns an API error with this HTTP status code.
    Answer(u16),
    /// Like `Answer`, but with a custom error message.
    Say(u16, String),
    /// The callback runs just before the request is forwarded. Use it to change the cluster between the controller's read
    /// and its write.
    First(Arc<dyn Fn() + Send + Sync>),
    /// The callback modifies the request body before it is forwarded, as a mutating webhook would.
    Change(Arc<dyn Fn(&mut Value) + Send + Sync>),
    /// A list gets only one object instead of 500, so that it needs another page.
    ShortPage,
}

impl Fault {
    fn name(&self) -> &'static str {
        match self {
            Self::FailBefore => "FailBefore",
            Self::LoseReply => "LoseReply",
            Self::KillBefore(_) => "KillBefore",
            Self::KillAfter(_) => "KillAfter",
            Self::Delay(_) => "Delay",
            Self::Hold(_) => "Hold",
            Self::HoldAnswer(_) => "HoldAnswer",
            Self::Answer(_) => "Answer",
            Self::Say(..) => "Say",
            Self::First(_) => "First",
            Self::Change(_) => "Change",
            Self::ShortPage => "ShortPage",
        }
    }
}

/// A network partition between the process under test and the API server. It lasts until [`Proxy::heal`] is called.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cut {
    /// No partition.
    #[default]
    Nothing,
    /// All traffic is dropped: new connections hang, open ones go silent, and requests are lost.
    Everything,
    /// Like `Everything`, but requests are delayed instead of lost. They reach the API server when the partition ends, even
    /// if the sender has given up.
    Kept,
    /// Only requests for the leader election Lease are dropped.
    Election,
    /// Only responses are dropped. The API server still handles the requests.
    Answers,
}

impl Cut {
    fn takes_connections(self) -> bool {
        matches!(self, Self::Everything | Self::Kept)
    }

    fn takes_request(self, target: &str) -> bool {
        self.takes_connections() || (self == Self::Election && is_election(target))
    }

    fn takes_answer(self, target: &str) -> bool {
        self == Self::Answers || self.takes_request(target)
    }
}

fn is_election(target: &str) -> bool {
    target.split('?').next().is_some_and(|path| path.ends_with("/leases/covenant-controller"))
}

struct Rule {
    /// Whether the rule applies to reads instead of writes.
    is_read: bool,
    matches: Box<dyn Fn(&Request) -> bool + Send>,
    fault: Fault,
    /// How many more matching requests get this fault.
    left: usize,
    hits: usize,
}

/// The fault rules, and the requests seen so far.
#[derive(Default)]
struct Plan {
    rules: Vec<Rule>,
    /// A description of each write, with the time when the proxy received it.
    writes: Vec<(Timestamp, String)>,
    /// The number of reads, excluding watches.
    reads: usize,
    /// The writes that reached the API server late, because a simulated network partition ([`Cut::Kept`]) delayed them.
    kept: Vec<String>,
    /// The number of delayed requests that are still pending. A simulated network partition ([`Cut::Kept`]) causes the
    /// delay.
    on_their_way: usize,
    /// Counts the requests in flight: each forwarded request holds a clone of this `Arc` until the API server responds.
    unanswered: Arc<()>,
    /// Every write that the proxy received, including its body.
    requests: Vec<Request>,
    connections: Vec<Weak<silence::Connection>>,
    is_exempt_from_lag: bool,
}

impl Plan {
    /// Records a write, and returns the fault to inject if a rule matches.
    fn meet(&mut self, write: &Request) -> Option<Fault> {
        self.writes.push((covenant::process::clock::now(), write.to_string()));
        self.requests.push(write.clone());
        self.decide(write, false)
    }

    /// Counts a get or list request, and returns the fault to inject if a rule matches. Ignores watches.
    fn meet_read(&mut self, target: &str) -> Option<Fault> {
        let read = Request { method: "GET".to_owned(), target: target.to_owned(), body: Value::Null };
        if read.is_watch() {
            return None;
        }
        self.reads += 1;
        self.decide(&read, true)
    }

    fn decide(&mut self, request: &Request, is_read: bool) -> Option<Fault> {
        let meets = |rule: &&mut Rule| rule.is_read == is_read && rule.left > 0 && (rule.matches)(request);
        let rule = self.rules.iter_mut().find(meets)?;
        rule.left -= 1;
        rule.hits += 1;
        Some(rule.fault.clone())
    }
}

/// A running fault injection proxy, with methods to inject faults and inspect requests. The proxy stops on drop.
pub struct Proxy {
    plan: Arc<Mutex<Plan>>,
    held: watch::Sender<Vec<String>>,
    cut: watch::Sender<Cut>,
    /// The kubeconfig for the process under test. It points at the proxy, and has the service account's token.
    pub kubeconfig: PathBuf,
    log: Tail,
    _server: Server,
}

impl Proxy {
    /// Starts a proxy in front of `cluster`'s API server, for the service account `account` in `covenant-system`. `name` makes
    /// the kubeconfig's file name unique.
    pub fn start(cluster: &'static Cluster, account: &str, name: &str) -> Self {
        let plan = Arc::new(Mutex::new(Plan::default()));
        let held = watch::Sender::new(Vec::new());
        let cut = watch::Sender::new(Cut::Nothing);
        let log = Tail::named(&cluster.folder().join(format!("{name}.proxy.requests")));
        let server = Server::start(cluster, log.clone(), plan.clone(), held.subscribe(), cut.subscribe());
        let own = cluster.kubeconfig_of("covenant-system", account);
        let text = std::fs::read_to_string(own).expect("the kubeconfig");
        let kubeconfig = cluster.folder().join(format!("{name}.proxy.kubeconfig"));
        std::fs::write(&kubeconfig, server.rewritten(&text)).expect("a kubeconfig");
        Self { plan, held, cut, kubeconfig, log, _server: server }
    }

    /// Adds a rule that injects `fault` into the next `count` writes for which `matches` returns true. Returns the rule's
    /// ID, which you can pass to [`hits`](Self::hits).
    ///
    /// If several rules apply to a write, the proxy uses the rule that was added first.
    pub fn on_writes(
        &self,
        count: usize,
        fault: Fault,
        matches: impl Fn(&Request) -> bool + Send + 'static,
    ) -> usize {
        self.rule(false, count, fault, Box::new(matches))
    }

    /// Injects `fault` into the next write of a step such as `BindDatabase`. [`point`] names the steps.
    pub fn inject_once(&self, step: &'static str, fault: Fault) -> usize {
        self.on_writes(1, fault, move |write| point(write) == step)
    }

    /// Injects `fault` into every write of a step, until [`Self::clear`] is called.
    pub fn inject_always(&self, step: &'static str, fault: Fault) -> usize {
        self.on_writes(usize::MAX, fault, move |write| point(write) == step)
    }

    /// Like [`Self::on_writes`], but for gets and lists.
    pub fn on_reads(
        &self,
        count: usize,
        fault: Fault,
        matches: impl Fn(&Request) -> bool + Send + 'static,
    ) -> usize {
        self.rule(true, count, fault, Box::new(matches))
    }

    fn rule(
        &self,
        is_read: bool,
        left: usize,
        fault: Fault,
        matches: Box<dyn Fn(&Request) -> bool + Send>,
    ) -> usize {
        let mut plan = self.plan.lock().expect("the plan");
        plan.rules.push(Rule { is_read, matches, fault, left, hits: 0 });
        plan.rules.len() - 1
    }

    /// Returns every write that the proxy has received, including its body.
    pub fn requests(&self) -> Vec<Request> {
        self.plan.lock().expect("the plan").requests.clone()
    }

    /// Returns the writes that the proxy received after `time`, each with its time and its body.
    pub fn requests_after(&self, time: Timestamp) -> Vec<(Timestamp, Request)> {
        let plan = self.plan.lock().expect("the plan");
        let times = plan.writes.iter().map(|(at, _)| *at);
        times.zip(plan.requests.iter().cloned()).filter(|(at, _)| *at > time).collect()
    }

    /// Disables all fault rules.
    pub fn clear(&self) {
        self.plan.lock().expect("the plan").rules.iter_mut().for_each(|rule| rule.left = 0);
    }

    /// Returns how many times a rule has injected its fault.
    pub fn hits(&self, rule: usize) -> usize {
        self.plan.lock().expect("the plan").rules[rule].hits
    }

    /// Returns every write that the proxy has received, as `STEP METHOD PATH`. The step's name comes from [`point`].
    pub fn writes(&self) -> Vec<String> {
        self.plan.lock().expect("the plan").writes.iter().map(|(_, write)| write.clone()).collect()
    }

    /// Returns the writes that the proxy received after `time`, whether or not they reached the API server.
    pub fn writes_after(&self, time: Timestamp) -> Vec<String> {
        let plan = self.plan.lock().expect("the plan");
        plan.writes.iter().filter(|(at, _)| *at > time).map(|(at, write)| format!("{at} {write}")).collect()
    }

    /// The number of reads so far, excluding watches.
    pub fn reads(&self) -> usize {
        self.plan.lock().expect("the plan").reads
    }

    /// Returns the writes that reached the API server late, because of a simulated network partition ([`Cut::Kept`]).
    /// Returns `None` until all delayed requests have completed.
    pub fn kept(&self) -> Option<Vec<String>> {
        let plan = self.plan.lock().expect("the plan");
        (plan.on_their_way == 0).then(|| plan.kept.clone())
    }

    /// Whether the API server has answered every forwarded request, excluding watches.
    pub fn is_answered(&self) -> bool {
        Arc::strong_count(&self.plan.lock().expect("the plan").unanswered) == 1
    }

    /// Whether the proxy keeps anything from the process under test: by a paused watch, a partition or a closed [`Gate`].
    pub fn is_holding(&self) -> bool {
        let is_closed_gate = |rule: &Rule| matches!(&rule.fault, Fault::Hold(held) | Fault::HoldAnswer(held) if held.is_closed());
        let has_closed_gate = self.plan.lock().expect("the plan").rules.iter().any(is_closed_gate);
        has_closed_gate || self.is_cut() || !self.held.borrow().is_empty()
    }

    /// Turns `COVENANT_TEST_LAG` off, for a model, a crash matrix, or a test that counts requests or times a Lease.
    pub fn exempt_from_lag(&self) {
        self.plan.lock().expect("the plan").is_exempt_from_lag = true;
    }

    /// Starts a network partition.
    pub fn cut(&self, cut: Cut) {
        self.log.push(&format!("injected a partition: {cut:?}"));
        self.cut.send_replace(cut);
    }

    /// Whether a network partition is active.
    pub fn is_cut(&self) -> bool {
        *self.cut.borrow() != Cut::Nothing
    }

    /// Ends the network partition, and closes the connections that it left hanging.
    pub fn heal(&self) {
        self.log.push("the partition ends");
        self.cut.send_replace(Cut::Nothing);
    }

    /// Returns a fault that starts a network partition just before the matching request is forwarded.
    pub fn cut_at(&self, cut: Cut) -> Fault {
        let sender = self.cut.clone();
        Fault::First(Arc::new(move || {
            sender.send_replace(cut);
        }))
    }

    /// Pauses the watch events for a resource such as `postgresqldatabases`, so that the controller's cache goes stale. Gets
    /// and lists are not affected.
    pub fn pause_watch(&self, resource: &str) {
        self.log.push(&format!("injected a pause of the watch of {resource}"));
        self.held.send_modify(|held| held.push(resource.to_owned()));
    }

    /// Resumes the watch events of a resource.
    pub fn resume_watch(&self, resource: &str) {
        self.log.push(&format!("the watch of {resource} resumes"));
        self.held.send_modify(|held| held.retain(|known| known != resource));
    }
}
