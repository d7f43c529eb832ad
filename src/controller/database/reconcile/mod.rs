//! Binds Tenants to Databases: makes a plan from the graph, asks [`binding`](crate::controller::database::binding) for the one step, does it, and comes
//! back. No rule lives here.
//!
//! `shared` holds the graph and wakes passes, `pass` plans, reads and writes, `watches` and `delivered` follow the cluster,
//! `observe` is the border to the data plane.

mod crds;
mod delivered;
mod observe;
mod pass;
mod process;
mod shared;
mod watches;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value;

pub use observe::Observe;
pub use process::BindingProcess;
pub(crate) use shared::Shared;

use crate::api::Kind;
use crate::cluster::events::Importance;
use crate::cluster::request::{FailureClass, RequestError};
use crate::controller::database::binding::{
    LiveReads, NamespacedName, Outcome, Resource, Step, StepName, Tried, Write,
};
use crate::controller::runtime::engine::{Next, Reconciler};
use crate::controller::runtime::retry;
use pass::Pass;

/// The most writes of one pass: a binding takes seven, a release four. One that needs more goes round in circles.
const LONGEST_PASS: usize = 16;
/// How often in a row a pass may be overtaken before it rests.
const OVERTAKEN: u32 = 5;
/// The rest of a pass that was overtaken too often.
const REST: Duration = Duration::from_millis(500);

/// The passes over one kind.
struct Binding {
    kind: Kind,
    resource: Resource,
    shared: Arc<Shared>,
    /// The objects whose last pass could not go on. Losing it costs time, never a wrong step.
    waits: Mutex<HashMap<NamespacedName, Waiting>>,
}

/// What is known of an object that cannot go on.
#[derive(Clone, Copy)]
struct Waiting {
    /// How many passes in a row could not.
    passes: u32,
    /// The write that failed last. Whatever wakes the object, it is not tried again before `until`.
    failed: Option<StepName>,
    until: Instant,
}

impl Binding {
    /// Steps until there is nothing more to do, or nothing that can be done now.
    async fn pass(&self, name: &NamespacedName) -> Next {
        let shared = &self.shared;
        let key = (self.resource, name.clone());
        let (mut reads, mut pass) = (LiveReads::new(key.clone()), Pass::new(shared, key));
        let waiting = self.waits(|waits| waits.get(name).copied());
        let waiting = waiting.filter(|waiting| waiting.until > Instant::now());
        let (mut turn, mut failed) = (None, waiting.and_then(|waiting| waiting.failed));
        let (mut rounds, mut overtaken) = (0, 0);
        while rounds < LONGEST_PASS {
            let planned = Instant::now();
            let write = match pass.plan() {
                Step::Idle => {
                    self.waits(|waits| waits.remove(name));
                    return pass.next_look(planned).map_or(Next::Change, Next::After);
                }
                Step::Wait => return self.wait(name, FailureClass::Server, failed),
                // It may take long, and a dead server must not hold up anybody else.
                Step::Act(act) => {
                    turn = None;
                    Box::pin(pass.act(act)).await;
                    reads.expire();
                    rounds += 1;
                    continue;
                }
                Step::Write(write) if failed == Some(write.name) => {
                    return match waiting.filter(|waiting| waiting.failed == failed) {
                        Some(waiting) => Next::After(waiting.until.saturating_duration_since(Instant::now())),
                        None => self.wait(name, FailureClass::Server, failed),
                    };
                }
                Step::Write(write) => write,
            };
            if turn.is_none() {
                turn = shared.turns.acquire().await.ok();
            }
            let next = reads.next(&shared.graph());
            if let Some(read) = next {
                if pass.read(&read).await.is_none() {
                    return self.wait(name, FailureClass::Server, failed);
                }
                reads.done(read, &shared.graph());
                continue;
            }
            rounds += 1;
            match pass.write(&write).await {
                Ok(_) if write.is_dry_run => {
                    pass.context.tried = Some(Tried { step: write.name, outcome: Outcome::Admitted });
                }
                Ok(stored) => {
                    reads.written(&write, &shared.graph());
                    // That admission lets the binding through goes on to count.
                    pass.context.tried.take_if(|tried| tried.outcome != Outcome::Admitted);
                    // To say what failed does not mend it.
                    let says_so = matches!(write.name, StepName::ReportStatus | StepName::BackToPending);
                    failed = failed.filter(|_| says_so);
                    self.done(name, &write, &stored);
                }
                Err(refusal) => {
                    reads.doubt();
                    match self.not_done(name, &write, &refusal) {
                        Outcome::Changed if overtaken == OVERTAKEN => {
                            return Next::After(retry::spread(REST, 1.0, &name.1));
                        }
                        Outcome::Changed => overtaken += 1,
                        outcome => {
                            failed = Some(write.name);
                            pass.context.tried = Some(Tried { step: write.name, outcome });
                        }
                    }
                }
            }
        }
        tracing::warn!(
            kind = self.kind.as_str(),
            namespace = name.0,
            name = name.1,
            "a pass does not come to an end"
        );
        self.wait(name, FailureClass::Conflict, failed)
    }

    fn waits<T>(&self, change: impl FnOnce(&mut HashMap<NamespacedName, Waiting>) -> T) -> T {
        change(&mut self.waits.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// When to try again what cannot be done now: later each time.
    fn wait(&self, name: &NamespacedName, class: FailureClass, failed: Option<StepName>) -> Next {
        self.waits(|waits| {
            let passes = waits.get(name).map_or(0, |waiting| waiting.passes).saturating_add(1);
            let pause = retry::pause(class, passes, &name.1).unwrap_or(REST);
            waits.insert(name.clone(), Waiting { passes, failed, until: Instant::now() + pause });
            Next::After(pause)
        })
    }

    fn done(&self, name: &NamespacedName, write: &Write, stored: &Value) {
        self.shared.process.metrics.step(write.name, "done");
        tracing::info!(kind = self.kind.as_str(), namespace = name.0, name = name.1, "{} done", write.name);
        if let Some(event) = &write.event {
            let importance = if event.reason.is_warning() { Importance::Warning } else { Importance::Normal };
            let (reason, note) = (event.reason.as_str(), &event.message);
            self.shared.process.events.record(stored, importance, "Evaluate", reason, note);
        }
    }

    fn not_done(&self, name: &NamespacedName, write: &Write, refusal: &RequestError) -> Outcome {
        let waits = self.waits(|waits| waits.get(name).map_or(0, |waiting| waiting.passes));
        let outcome = Outcome::of(refusal.code(), &refusal.message, &refusal.causes, waits);
        self.shared.process.metrics.step(write.name, outcome.label());
        tracing::debug!(
            kind = self.kind.as_str(),
            namespace = name.0,
            name = name.1,
            code = refusal.code(),
            error = refusal.message,
            "{} not done",
            write.name
        );
        outcome
    }
}

impl Reconciler for Binding {
    // As many as there are; `turns` limits what they do at once.
    const CONCURRENCY: usize = usize::MAX;

    async fn reconcile(&self, name: &NamespacedName) -> Result<Next, RequestError> {
        let covers = |scope: &Option<String>| scope.as_ref().is_none_or(|namespace| *namespace == name.0);
        let is_ours = self.resource != Resource::Tenant || self.shared.process.scopes.iter().any(covers);
        // Once everything was listed, all are woken.
        if is_ours && self.shared.is_listed() { Ok(self.pass(name).await) } else { Ok(Next::Change) }
    }
}
