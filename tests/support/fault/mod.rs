//! Fault injection: a proxy between the controller and the API server that fails requests on demand.
//!
//! It terminates TLS with its own CA and forwards each request with the caller's token, so RBAC and the audit log still see
//! the controller. `points` names the writes of the binding protocol. Reads other than watches can fail too.

mod points;
mod proxy;

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use covenant::controlplane::ControlPlane;
use jiff::Timestamp;
use serde_json::Value;
use tokio::sync::watch;

pub use points::{Write, point};
use proxy::Proxy;

/// What happens to one request.
#[derive(Clone)]
pub enum Fault {
    /// The connection breaks, and the API server has seen nothing.
    FailBefore,
    /// The API server handles the request, but the response is lost.
    LoseReply,
    /// The callback runs (it kills the process), and the API server has seen nothing.
    KillBefore(Arc<dyn Fn() + Send + Sync>),
    /// The API server handles the request, then the callback kills the process before the response arrives.
    KillAfter(Arc<dyn Fn() + Send + Sync>),
    /// The request is forwarded after this delay.
    Delay(Duration),
    /// The proxy answers by itself, with this HTTP status, as the API server would.
    Answer(u16),
    /// Like `Answer`, with this message.
    Say(u16, String),
    /// The callback runs before the request is forwarded, to simulate a race between a decision and its write.
    First(Arc<dyn Fn() + Send + Sync>),
    /// The request is modified in transit, as by a mutating webhook. The caller gets the API server's response to that.
    Change(Arc<dyn Fn(&mut Value) + Send + Sync>),
}

/// A network partition between the process and the API server, which lasts until it is [healed](Rig::heal).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cut {
    /// Nothing.
    #[default]
    Nothing,
    /// All traffic is dropped: new connections hang, open ones go silent, and requests are lost.
    Everything,
    /// Like `Everything`, but the requests arrive after healing, even if their sender has given up.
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
    matches: Box<dyn Fn(&Write) -> bool + Send>,
    fault: Fault,
    /// How many more requests it applies to.
    left: usize,
    hits: usize,
}

/// The fault rules, and the requests seen so far.
#[derive(Default)]
struct Plan {
    rules: Vec<Rule>,
    /// Each write with its arrival time.
    writes: Vec<(Timestamp, String)>,
    /// The number of reads, excluding watches.
    reads: usize,
    /// Writes that came late, because of [`Cut::Kept`].
    kept: Vec<String>,
    /// The number of delayed requests that have not arrived yet.
    on_their_way: usize,
    /// Held by each request that the API server has and has not answered.
    unanswered: Arc<()>,
    /// The writes with their bodies.
    requests: Vec<Write>,
}

impl Plan {
    /// Records a write and returns its fault, if any.
    fn meet(&mut self, write: &Write) -> Option<Fault> {
        self.writes.push((covenant::process::clock::now(), write.to_string()));
        self.requests.push(write.clone());
        self.decide(write, false)
    }

    /// Returns the fault for a read, if any.
    fn meet_read(&mut self, target: &str) -> Option<Fault> {
        let read = Write { method: "GET".to_owned(), target: target.to_owned(), body: Value::Null };
        if read.is_watch() {
            return None;
        }
        self.reads += 1;
        self.decide(&read, true)
    }

    fn decide(&mut self, request: &Write, is_read: bool) -> Option<Fault> {
        let meets = |rule: &&mut Rule| rule.is_read == is_read && rule.left > 0 && (rule.matches)(request);
        let rule = self.rules.iter_mut().find(meets)?;
        rule.left -= 1;
        rule.hits += 1;
        Some(rule.fault.clone())
    }
}

/// The proxy with its plan. It ends with the test.
pub struct Rig {
    plan: Arc<Mutex<Plan>>,
    held: watch::Sender<Vec<String>>,
    cut: watch::Sender<Cut>,
    /// A kubeconfig for the process under test, with the proxy's address and CA and the process's own token.
    pub kubeconfig: PathBuf,
    _proxy: Proxy,
}

impl Rig {
    /// A rig in front of `plane` for the service account `covenant-system/account`. `name` is part of a file's name.
    pub fn start(plane: &'static ControlPlane, account: &str, name: &str) -> Self {
        let plan = Arc::new(Mutex::new(Plan::default()));
        let held = watch::Sender::new(Vec::new());
        let cut = watch::Sender::new(Cut::Nothing);
        let proxy = Proxy::start(plane, plan.clone(), held.subscribe(), cut.subscribe());
        let own = plane.kubeconfig_for_service_account("covenant-system", account).expect("a token");
        let text = std::fs::read_to_string(own).expect("the kubeconfig");
        let kubeconfig = plane.folder().join(format!("{name}.rig.kubeconfig"));
        std::fs::write(&kubeconfig, proxy.rewritten(&text)).expect("a kubeconfig");
        Self { plan, held, cut, kubeconfig, _proxy: proxy }
    }

    /// Applies `fault` to the next `count` writes that `matches` accepts. The first matching rule that is not used up wins.
    /// Returns the rule's number for [`hits`](Self::hits).
    pub fn on(&self, count: usize, fault: Fault, matches: impl Fn(&Write) -> bool + Send + 'static) -> usize {
        self.rule(false, count, fault, Box::new(matches))
    }

    /// Like [`on`](Self::on), for gets and lists. They are not recorded as writes.
    pub fn on_reads(
        &self,
        count: usize,
        fault: Fault,
        matches: impl Fn(&Write) -> bool + Send + 'static,
    ) -> usize {
        self.rule(true, count, fault, Box::new(matches))
    }

    fn rule(
        &self,
        is_read: bool,
        left: usize,
        fault: Fault,
        matches: Box<dyn Fn(&Write) -> bool + Send>,
    ) -> usize {
        let mut plan = self.plan.lock().expect("the plan");
        plan.rules.push(Rule { is_read, matches, fault, left, hits: 0 });
        plan.rules.len() - 1
    }

    /// Every write so far, with its body.
    pub fn requests(&self) -> Vec<Write> {
        self.plan.lock().expect("the plan").requests.clone()
    }

    /// Disables all fault rules.
    pub fn clear(&self) {
        self.plan.lock().expect("the plan").rules.iter_mut().for_each(|rule| rule.left = 0);
    }

    /// How many requests a rule has matched.
    pub fn hits(&self, rule: usize) -> usize {
        self.plan.lock().expect("the plan").rules[rule].hits
    }

    /// Every write so far, as `POINT METHOD path`.
    pub fn writes(&self) -> Vec<String> {
        self.plan.lock().expect("the plan").writes.iter().map(|(_, write)| write.clone()).collect()
    }

    /// The writes that the process has sent since, whether or not they have arrived.
    pub fn writes_after(&self, time: Timestamp) -> Vec<String> {
        let plan = self.plan.lock().expect("the plan");
        plan.writes.iter().filter(|(at, _)| *at > time).map(|(at, write)| format!("{at} {write}")).collect()
    }

    /// The number of reads so far, excluding watches.
    pub fn reads(&self) -> usize {
        self.plan.lock().expect("the plan").reads
    }

    /// The writes that arrived late because of [`Cut::Kept`], once none of them is on its way any more.
    pub fn kept(&self) -> Option<Vec<String>> {
        let plan = self.plan.lock().expect("the plan");
        (plan.on_their_way == 0).then(|| plan.kept.clone())
    }

    /// Whether the API server has answered every forwarded request.
    pub fn is_answered(&self) -> bool {
        Arc::strong_count(&self.plan.lock().expect("the plan").unanswered) == 1
    }

    /// Starts a partition.
    pub fn cut(&self, cut: Cut) {
        self.cut.send_replace(cut);
    }

    /// Whether a partition is active.
    pub fn is_cut(&self) -> bool {
        *self.cut.borrow() != Cut::Nothing
    }

    /// Ends the partition. Connections that were hanging are broken.
    pub fn heal(&self) {
        self.cut.send_replace(Cut::Nothing);
    }

    /// A fault that starts the partition at the write that it matches.
    pub fn cut_at(&self, cut: Cut) -> Fault {
        let sender = self.cut.clone();
        Fault::First(Arc::new(move || {
            sender.send_replace(cut);
        }))
    }

    /// Holds back the watch events of a resource (`postgresqldatabases`), while reads stay current.
    pub fn hold(&self, resource: &str) {
        self.held.send_modify(|held| held.push(resource.to_owned()));
    }

    /// Resumes the watch events of a resource.
    pub fn release(&self, resource: &str) {
        self.held.send_modify(|held| held.retain(|known| known != resource));
    }
}
