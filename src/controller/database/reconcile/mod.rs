//! The reconcile loop for Instances, Databases and Tenants: plan one step, run it, record the result, and plan again.
//!
//! The planners in `binding` make all decisions. Every step is idempotent, so a reconcile can stop anywhere and the next one
//! continues.

mod call_backend;
mod log;

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::api::Api;
use super::binding::{Context, Crds, LiveReads, Object, Outcome, Read, SecretName, StepName, Tried, Write};
use super::controller::Shared;
use super::store::{Attempts, Decision};
use crate::api::Kind;
use crate::cluster::fair::Permit;
use crate::cluster::repeat;
use crate::cluster::request::RequestError;
use crate::controller::runtime::engine::{Next, Reconciler};
use crate::controller::runtime::retry;
use crate::objects::{ObjectKey, ObjectName, Resource};
use crate::rules::facts::ReadFailure;

/// The maximum number of steps (writes and backend calls) in one reconcile. Reaching it means that the planner is looping:
/// linking a Tenant to its Database takes just seven steps.
const MAX_STEPS: usize = 16;
/// How many write conflicts a reconcile retries without a delay.
const MAX_CONFLICTS: u32 = 5;
/// The requeue delay after more than `MAX_CONFLICTS` conflicts.
const CONFLICT_PAUSE: Duration = Duration::from_millis(500);

/// Reconciles the objects of one kind.
pub(super) struct KindReconciler {
    pub(super) kind: Kind,
    pub(super) resource: Resource,
    pub(super) shared: Arc<Shared>,
}

impl Reconciler for KindReconciler {
    // Unlimited, so that reconciles waiting for an unreachable PostgreSQL server cannot starve the others. `api_permits`
    // and `backend_requests` limit the load on the API server instead.
    const CONCURRENCY: usize = usize::MAX;

    async fn reconcile(&self, name: &ObjectName) -> Result<Next, RequestError> {
        let key = (self.resource, name.clone());
        let _running = self.shared.track(|activity| activity.begin(&key));
        // Skip objects until the store has synced. None is lost, because all objects are enqueued when the sync completes.
        if !self.shared.controller.serves(&key) || !self.shared.store.lock().has_synced() {
            return Ok(Next::Change);
        }
        let result = repeat::scope(Reconcile::new(&self.shared, self.kind, key.clone()).run()).await;
        self.log_unresolved_conditions(&key);
        result
    }

    fn retry_after(&self, name: &ObjectName) -> Option<Duration> {
        self.shared.store.lock().retry_after(&(self.resource, name.clone()), Instant::now())
    }
}

/// The state of one reconcile.
struct Reconcile<'a> {
    shared: &'a Shared,
    kind: Kind,
    key: ObjectKey,
    api: Api<'a>,
    permit: Option<Permit<'a>>,
    reads: LiveReads,
    /// Planner inputs that are not in the store, such as the outcome of the last write.
    context: Context,
    attempts: Attempts,
    /// A write that must not be retried yet, because it failed in this reconcile or is still in backoff from an earlier one.
    failed_write: Option<StepName>,
    /// The error of the last failed request. The reconcile continues so that it can update the status, and then returns this
    /// error.
    error: Option<RequestError>,
    /// When this reconcile began, or its last backend call ended. Only checks that were due by then are run. Otherwise a slow
    /// API server would let each result expire before it is in the status.
    planned_at: Instant,
    steps: usize,
    conflicts: u32,
}

impl<'a> Reconcile<'a> {
    fn new(shared: &'a Shared, kind: Kind, key: ObjectKey) -> Self {
        let now = Instant::now();
        let failed_write = shared.store.lock().failed_write(&key, now);
        Self {
            shared,
            kind,
            api: Api::new(shared),
            permit: None,
            reads: LiveReads::new(key.clone()),
            context: Context { secret_name: SecretName::Due, ..Context::default() },
            attempts: Attempts::default(),
            failed_write,
            error: None,
            planned_at: now,
            steps: 0,
            conflicts: 0,
            key,
        }
    }

    /// Plans and executes one step after another, until the object needs nothing more or has to wait. Returns when to requeue
    /// it.
    async fn run(mut self) -> Result<Next, RequestError> {
        while self.steps < MAX_STEPS {
            // Someone else keeps changing the objects. Retry after a short pause, without reporting an error.
            if self.conflicts > MAX_CONFLICTS {
                let pause = retry::spread(CONFLICT_PAUSE, 1.0, &self.key.1.name);
                self.shared.track(|activity| activity.retries_after(&self.key, pause));
                return Ok(Next::After(pause));
            }

            match self.plan() {
                Decision::Idle(next) => {
                    self.shared.store.lock().reset_backoff(&self.key);
                    return Ok(next);
                }
                Decision::Wait => return self.back_off(),
                Decision::ReadCrds => self.refresh_crds().await,
                Decision::Call(call) => {
                    // The backend's requests to the API server share a concurrency limit, with one queue for each namespace.
                    let limit = &self.shared.backend_requests;
                    let namespace = self.namespace();
                    limit.scope(namespace, Box::pin(self.call_backend(*call))).await;
                }
                // This write has failed before, and its retry is not due yet.
                Decision::Write(write) if self.failed_write == Some(write.name) => return self.back_off(),
                Decision::Write(write) => {
                    if let Err(error) = self.read_or_write(&write).await {
                        self.error = Some(error);
                        return self.back_off();
                    }
                }
            }
        }

        let cycle = format!("the object is not settled after {MAX_STEPS} steps");
        self.error = Some(RequestError::new(ReadFailure::Internal, cycle));
        self.back_off()
    }

    /// Asks the object's planner for the next step.
    fn plan(&mut self) -> Decision {
        self.shared.store.lock().plan(&self.key, &mut self.context, &self.attempts, self.planned_at)
    }

    /// Ends a reconcile that cannot make progress, and schedules a retry with backoff.
    fn back_off(self) -> Result<Next, RequestError> {
        let mut store = self.shared.store.lock();
        let now = Instant::now();
        // If this reconcile only skipped a write whose retry is not due yet, keep the current delay. Nothing new has failed,
        // so the delay must not grow.
        let is_backing_off = self.error.is_none()
            && self.failed_write.is_some()
            && store.failed_write(&self.key, now) == self.failed_write;
        if !is_backing_off {
            store.back_off(&self.key, self.failed_write, now);
        }
        let pause = store.retry_after(&self.key, now).unwrap_or_default();
        self.shared.track(|activity| activity.retries_after(&self.key, pause));
        self.error.map_or(Ok(Next::After(pause)), Err)
    }

    /// The namespace whose share of the API server this reconcile uses. A Database is cluster-scoped, so it counts towards
    /// its Tenant's namespace.
    fn namespace(&self) -> String {
        match self.shared.store.lock().graph().get(&self.key) {
            Some(Object::Database(database)) => database.tenant_namespace().to_owned(),
            _ => self.key.1.namespace.clone(),
        }
    }

    /// Acquires a permit to call the API server, unless this reconcile has one.
    async fn acquire_permit(&mut self) {
        if self.permit.is_none() {
            self.permit = Some(self.shared.api_permits.acquire(&self.namespace()).await);
        }
    }

    /// Makes one request: re-reads the next object that `write` depends on, or sends `write` once no read is left. The
    /// caller plans again after each read, because the result may change the plan.
    async fn read_or_write(&mut self, write: &Write) -> Result<(), RequestError> {
        self.acquire_permit().await;
        let next_read = self.reads.next(self.shared.store.lock().graph());
        match next_read {
            Some(read) => self.refresh_store(read).await?,
            None => self.write(write).await,
        }
        Ok(())
    }

    /// Reads objects from the API server into the store, and records that this reconcile has seen their current versions.
    async fn refresh_store(&mut self, read: Read) -> Result<(), RequestError> {
        self.api.read(&read, &mut self.context).await?;
        self.reads.done(read, self.shared.store.lock().graph());
        Ok(())
    }

    /// Reads whether Covenant's CRDs are being deleted, and passes the answer to the planner. An uninstall must not drop
    /// data.
    async fn refresh_crds(&mut self) {
        self.acquire_permit().await;
        self.steps += 1;
        self.reads.expire();
        self.context.crds = self.api.read_crds().await.unwrap_or_else(|error| {
            self.error = Some(error);
            Crds::Unreadable
        });
    }

    /// Sends a planned write to the API server, and records its outcome for the planner. A slow write loses its concurrency
    /// permit.
    async fn write(&mut self, write: &Write) {
        self.steps += 1;
        let request = Box::pin(self.api.write(write));
        let result = match &mut self.permit {
            Some(permit) => permit.during_write(request).await,
            None => request.await,
        };
        // After a slow write, the earlier reads are too old to base another write on.
        let was_slow = self.permit.take_if(|permit| permit.has_lapsed()).is_some();

        match result {
            Ok(()) if write.is_dry_run => {
                self.context.tried = Some(Tried { step: write.name, outcome: Outcome::Admitted });
            }
            Ok(()) => self.write_succeeded(write),
            Err(error) => self.write_failed(write, error),
        }
        if was_slow {
            self.reads.expire();
        }
    }

    /// Counts and logs a successful write, and clears the record of an earlier failure.
    fn write_succeeded(&mut self, write: &Write) {
        self.reads.written(write, self.shared.store.lock().graph());
        // Forget an earlier write failure, but remember a successful dry run. Otherwise the planner would repeat the dry run
        // before it binds the Tenant to a Database.
        self.context.tried.take_if(|tried| tried.outcome != Outcome::Admitted);
        // This write succeeded, so a write that failed earlier may be tried again. Status updates do not count, because they
        // may do nothing but report that failure.
        if !matches!(write.name, StepName::ReportStatus | StepName::BackToPending) {
            self.failed_write = None;
        }
        self.shared.controller.metrics.step(write.name, "done");
        let ObjectName { namespace, name } = &self.key.1;
        tracing::debug!(kind = self.kind.as_str(), namespace, name, "{} done", write.name);
    }

    /// Records a failed write. After a conflict, the reconcile plans again at once. After any other error, it does not repeat
    /// the write, and the planner gets the outcome to show in the status.
    fn write_failed(&mut self, write: &Write, error: RequestError) {
        self.reads.invalidate();
        let failures = self.shared.store.lock().failures(&self.key);
        let outcome = if error.is_timeout() {
            Outcome::TimedOut
        } else {
            Outcome::of(error.code(), &error.message, &error.causes, failures)
        };

        self.shared.controller.metrics.step(write.name, outcome.label());
        let ObjectName { namespace, name } = &self.key.1;
        tracing::debug!(kind = self.kind.as_str(), namespace, name, %error, "{} not done", write.name);

        match outcome {
            Outcome::Changed => {
                self.conflicts += 1;
                return;
            }
            // The webhook's cache has not caught up yet. Retry later without reporting an error.
            Outcome::NotSeenYet { .. } => {}
            _ => {
                let message = format!("{}: {}", write.name, error.message);
                self.error = Some(RequestError { message, ..error });
            }
        }

        self.failed_write = Some(write.name);
        self.context.tried = Some(Tried { step: write.name, outcome });
    }
}
