//! Fulfils the duties of one Database: lists them, runs the first runnable action, and lists again.
//!
//! The call may wait long for its connection, and the objects that it was given may be outdated by then. So before an action
//! that closes a login, changes a password or drops, it reads everything again while it holds the connection, and decides
//! again.
//!
//! The controller's call of `Backend::fulfil` passes through these functions:
//!
//! 1. `run_duties` sets up the call, and adds what its journal holds to the result.
//! 2. `run_and_summarize` turns the outcome of all actions into a [`Check`].
//! 3. `run_actions` is the loop. It gets connections from `queue`, and current inputs from `refresh`.
//! 4. `dispatch_action` checks the Lease, and releases the connection between the steps of long work.
//! 5. `execute_and_record` tracks whether the credentials in the Tenant's Secret still work.
//! 6. `Worker::execute` calls the action's own function, which runs its SQL through a `postgres::Session`.

mod dispatch;
mod failure;
mod log;
mod outcome;
mod queue;
mod refresh;

use std::borrow::Cow;

use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use self::dispatch::LoginInvalidation;
use self::log::ActionLog;
use self::queue::Scheduling;
use super::pool::Pool;
use super::worker::commit::unconfirmed_warning;
use super::worker::state::RunState;
use super::worker::stop::Stop;
use super::worker::{Journal, Worker};
use super::{Check, DutyRequest, Job, PostgresBackend};
use crate::controller::database::binding::{AccessFacts, Observation};
use crate::controller::database::duties::{
    self, Action, ActionResults, Cause, DropCause, Duties, Duty, Namesake, Scope, Server,
};
use crate::controller::database::grants::GuestList;
use crate::controller::database::server::Catalog;

/// The limit on actions in one call. It is enough to finish one rotation, begin the next, and see to the grants.
const MAX_ACTIONS: usize = 64;
/// How often one call decides again because something has changed meanwhile.
const MAX_RETRIES: usize = 3;

impl PostgresBackend {
    /// Does the work that is due for one Database, as far as the scope allows. The result is marked as outdated if the API
    /// server had other rotation requests or guests than the caller passed in.
    pub(super) async fn run_duties(&self, request: DutyRequest<'_>) -> Check {
        let DutyRequest { job, scope, guests, namesakes, superseded, listener } = request;
        let pool = self.pool(&job.instance);
        let journal = Mutex::new(Journal::new(listener));

        let mut run = Run {
            backend: self,
            pool: &pool,
            journal: &journal,
            job: Cow::Borrowed(job),
            guests,
            scope,
            superseded,
            namesakes,
            created: None,
            has_set_password: false,
            login: LoginInvalidation::NotTried,
            awaits_logins: false,
        };

        let mut result = run.run_and_summarize().await;
        // If another replica has deleted the Database during CREATE DATABASE, nobody else will drop the new database.
        if let Some(undo_creation) = run.created
            && !matches!(result.observation, Observation::Verified { .. })
            && run.worker().was_dropped_meanwhile().await.unwrap_or(false)
        {
            run.scope = Scope::Drop(undo_creation);
            result = run.run_and_summarize().await;
        }

        if scope == Scope::Provision && matches!(result.observation, Observation::Verified { .. }) {
            // Annotate the Database with its UID, so that its stored credential can be found after a restore.
            run.worker().record_credential_uid().await;
        }

        // `run.guests` is still the caller's list, while `run.job` is replaced by each read from the API server.
        let has_other_guests = result.duties.grants.as_ref().is_some_and(|report| report.list != run.guests);
        result.is_outdated = has_other_guests || requests(&run.job) != requests(job);
        let Journal {
            exposure, access, comparison, has_closed_logins, has_login_timed_out, unconfirmed, ..
        } = journal.into_inner();
        // After any other result, the check has got past the revocation, or has lost the server.
        let is_held_up = matches!(result.observation, Observation::Failed { .. });
        result.access = AccessFacts {
            has_closed_logins: has_closed_logins && is_held_up,
            awaits_logins: result.awaits_logins && is_held_up,
            comparison,
            list: access,
        };
        result.has_login_timed_out = has_login_timed_out;
        result.duties.exposure = exposure;
        result.unconfirmed = unconfirmed_warning(&job.instance.metadata.name, unconfirmed);
        result
    }
}

/// The `rotate` and `revoke` requests on the Database and its Tenant, for comparing two versions of a job.
fn requests(job: &Job) -> impl PartialEq {
    (job.database.requests.clone(), job.tenant.as_ref().map(|tenant| tenant.requests.clone()))
}

struct Run<'a> {
    backend: &'a PostgresBackend,
    pool: &'a Pool,
    journal: &'a Mutex<Journal>,
    /// The newest objects that this call has seen.
    job: Cow<'a, Job>,
    /// The guests as the cache had them.
    guests: GuestList,
    scope: Scope,
    /// Cancelled once the cache has a newer job.
    superseded: CancellationToken,
    /// See [`DutyRequest::namesakes`].
    namesakes: Vec<Namesake>,
    /// The database that this call has created.
    created: Option<DropCause>,
    has_set_password: bool,
    login: LoginInvalidation,
    /// See [`Check::awaits_logins`].
    awaits_logins: bool,
}

impl Run<'_> {
    fn worker(&self) -> Worker<'_> {
        Worker::new(self.backend, &self.job, self.scope, self.pool, self.journal)
    }

    /// Lists the work that is due on the server, such as setting a password, given what this call knows so far.
    fn duties(&self, state: &RunState) -> Duties {
        let worker = self.worker();
        duties::list(&worker.cluster(), Server::Seen(&state.server(&worker.ownership(state))))
    }

    /// Runs the actions, or only verifies an imported database, and sums up the outcome for the status. After a failure
    /// outside a drop, also checks whether the credentials in the Tenant's Secret still work.
    async fn run_and_summarize(&mut self) -> Check {
        let is_drop = matches!(self.scope, Scope::Drop(_));
        let (duties, result) = if self.job.database.is_import() && !is_drop {
            let log = ActionLog::start(&self.job.database, Duty::Provision, &Action::Verify);
            (Duties::default(), log.finish(self.worker().verify_import(&self.namesakes).await))
        } else {
            match Box::pin(self.run_actions()).await {
                Ok((duties, state)) => {
                    log::blocked_duties(&self.job.database, &duties);
                    let result = self.worker().conclude(&duties, state);
                    (duties, result)
                }
                Err(stop) => {
                    log::interrupted_call(&self.job.database, &stop);
                    (duties::list(&self.worker().cluster(), Server::Unusable(stop.message())), Err(stop))
                }
            }
        };

        let check = match result {
            Ok(observation) => observation.into(),
            Err(stop) if is_drop => Observation::from(stop).into(),
            Err(stop) => self.worker().test_secret_after_failure(stop, self.login.has_failed()).await,
        };
        Check { duties, has_ended_login: self.login.has_ended(), awaits_logins: self.awaits_logins, ..check }
    }

    /// Lists the Database's duties and runs the next action, until none is runnable. Returns the final list.
    ///
    /// An action that changes access or drops data must be decided from live inputs, so these are read again before and after
    /// it. A failed action usually blocks only its own duty. The whole call fails if the server or the objects cannot be
    /// read.
    async fn run_actions(&mut self) -> Result<(Duties, RunState), Stop> {
        let mut state = self.initial_state().await;
        let mut connection = self.connect(&mut state).await?;
        let mut has_live_inputs = false;
        let mut retries = 0;

        for _ in 0..MAX_ACTIONS {
            let mut duties = self.duties(&state);
            if !has_live_inputs && duties.next().is_some_and(|(_, action)| action.needs_live_objects()) {
                self.refresh_inputs(&mut connection, &mut state).await?;
                duties = self.duties(&state);
            }
            let Some((duty, action)) = duties.next().map(|(duty, action)| (duty, action.clone())) else {
                // The database is created only after the controller has written `status.attempt`. If that write comes next,
                // reject an unsupported locale first.
                if duties.cause(Duty::Provision) == Some(&Cause::NoAttempt) {
                    self.worker().check_locale(&mut connection, &self.worker().ownership(&state)).await?;
                }
                return Ok((duties, state));
            };

            match self.schedule(action.effect(duty, self.job.tenant.as_ref()), &connection) {
                Scheduling::Now => {}
                Scheduling::InNextCall => return Err(Stop::Postponed),
                // Slow work must not occupy the connection that is reserved for urgent work.
                Scheduling::InOrdinaryQueue => {
                    connection.release().await;
                    connection = self.connect_without_priority(&mut state).await?;
                    has_live_inputs = false;
                    continue;
                }
                Scheduling::Refused(message) => {
                    failure::record_refusal(&mut state.results, duty, message);
                    continue;
                }
            }

            let result;
            (connection, result) =
                Box::pin(self.dispatch_action(duty, action.clone(), connection, &mut state)).await?;
            let must_refresh = action.needs_live_objects() || matches!(result, Err(Stop::Outdated));
            match result {
                Ok(()) => {}
                // The inputs have changed since the action was decided. Read them again, and decide again.
                Err(Stop::Outdated) if retries < MAX_RETRIES => retries += 1,
                Err(stop) => failure::record(&mut state.results, duty, &action, stop)?,
            }

            if must_refresh {
                self.refresh_inputs(&mut connection, &mut state).await?;
            }
            has_live_inputs = must_refresh;

            // Rotations and grants come after the verification, and change who can log in.
            let is_listed = self.journal.lock().access.is_some();
            if is_listed
                && must_refresh
                && duty != Duty::Provision
                && let Some(credential) = state.credential()
            {
                self.worker()
                    .record_exposure(&connection, credential, &self.worker().ownership(&state))
                    .await;
            }
        }
        Err(Stop::Outdated)
    }

    /// Reads the stored credential, and returns the state with which a call starts. The catalog is read once there is a
    /// connection.
    async fn initial_state(&self) -> RunState {
        // Whether the owner role's password was already removed after a rotation. The catalog does not show that.
        let is_owner_cleared = self.pool.has_cleared_owner(&self.job.database.metadata.uid);
        RunState {
            stored: self.read_credential().await,
            catalog: Catalog::default(),
            guests: self.guests.clone(),
            predecessors: Vec::new(),
            former_uid: self.job.database.former_uid.clone(),
            results: ActionResults { is_owner_cleared, ..ActionResults::default() },
            verification: None,
            readings: None,
        }
    }
}
