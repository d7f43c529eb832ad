//! The three writes of a drop, and the way back if the last one is not made.
//!
//! Each write has a precondition on the version that was checked. A Tenant binds a Database by writing to it, so none can
//! have bound the version that is deleted. The first write marks the Database, so that no Tenant gets the data if the command
//! stops. Older controllers ignore that mark, so the writes do not rely on it.

use std::time::Duration;

use kube::Client;
use serde_json::{Value, json};

use super::pace::Pace;
use crate::api::names::DROP_REQUESTED_ANNOTATION;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::cli::exit::{Failure, tell_steps};
use crate::cli::json::{is_deleting, resource_version, uid};
use crate::cli::request::api::{self, DryRun};
use crate::cli::request::plan::drop::checks::check_surroundings;
use crate::cli::request::plan::drop::outcome;
use crate::cli::request::plan::drop::steps::{Agreement, Stage, Step};
use crate::cli::request::plan::request::Progress;
use crate::cli::view::{DatabaseView, Target};
use crate::cluster::request::{FailureClass, RequestError};
use crate::process::clock::now;
use crate::rules::facts::ReadFailure;

/// How many writes may meet a newer version. The controller's own status writes cause a few such conflicts.
const MAX_CONFLICTS: u32 = 10;
/// How often the former policy is written if the API server fails, and the pause in between.
const RESTORE_ATTEMPTS: u32 = 5;
const RESTORE_PAUSE: Duration = Duration::from_secs(1);
/// How long the command still tries to put the former policy back after a second Ctrl-C.
const LAST_RESTORE_WAIT: Duration = Duration::from_secs(5);

/// The result of a write that has not failed.
enum Written<T> {
    /// With the API server's answer.
    Accepted(T),
    /// The write met a newer version, so the Database has to be read again.
    Conflict,
}

/// Closes the Database to all Tenants, and re-opens it if it is Released. One write does both, so no stop comes between them.
fn mark_patch() -> Value {
    json!({"metadata": {"annotations": {DROP_REQUESTED_ANNOTATION: now().to_string()}}, "spec": {"tenantRef": null}})
}

fn delete_policy_patch() -> Value {
    json!({"spec": {"reclaimPolicy": ReclaimPolicy::Delete.as_str()}})
}

/// Whether the API server may have carried the request out, or may still do so.
fn is_unanswered(error: &RequestError) -> bool {
    matches!(error.class(), FailureClass::Server | FailureClass::Transport)
}

/// Checks with dry runs that the cluster would accept the writes. Returns the Database as the first one would store it.
pub(super) async fn rehearse(client: &Client, database: &DatabaseView<'_>) -> Result<Value, RequestError> {
    let DatabaseView { target, object, .. } = database;
    let marked = api::patch(client, target, object, mark_patch(), DryRun::Yes).await?;
    if !database.is_policy_frozen() {
        api::patch(client, target, object, delete_policy_patch(), DryRun::Yes).await?;
    }
    api::rehearse_delete(client, target).await?;
    Ok(marked)
}

/// Makes the writes, and remembers what has to be undone or reported if the command stops.
pub(super) struct Writer<'a> {
    client: &'a Client,
    target: &'a Target,
    uid: &'a str,
    /// Whether the command has set or seen the mark.
    was_marked: bool,
    /// The policy to put back, once the command may have replaced it.
    former_policy: Option<String>,
    /// The version on which a write without an answer depends. That write can land for as long as the version is current.
    unanswered: Option<String>,
    may_have_deleted: bool,
    conflicts: u32,
}

impl<'a> Writer<'a> {
    pub(super) fn new(client: &'a Client, agreed: &'a DatabaseView<'_>) -> Self {
        Self {
            client,
            target: &agreed.target,
            uid: &agreed.metadata.uid,
            was_marked: agreed.is_marked_for_drop,
            former_policy: None,
            unanswered: None,
            may_have_deleted: false,
            conflicts: 0,
        }
    }

    /// Deletes the Database with the policy Delete. Otherwise puts its policy back, and fails with its state.
    pub(super) async fn delete_or_restore(
        mut self,
        agreement: &Agreement,
        pace: &mut Pace<'_>,
    ) -> Result<(), Failure> {
        let second_signal = pace.signals.stop_now.clone();
        let work = async {
            match self.advance(agreement, pace).await {
                Ok(()) => Ok(()),
                Err(cause) => self.give_up(&cause).await,
            }
        };
        let result = tokio::select! {
            result = Box::pin(work) => Some(result),
            () = second_signal.cancelled() => None,
        };
        if let Some(result) = result {
            return result;
        }

        // The message below covers a failure, and a cancelled write that lands afterwards.
        let _ = tokio::time::timeout(LAST_RESTORE_WAIT, self.restore_policy()).await;
        Err(self.failure("interrupted again", &self.unknown_state()))
    }

    fn stage(&self) -> Stage {
        if self.former_policy.is_some() {
            Stage::PolicySet
        } else if self.was_marked {
            Stage::Marked
        } else {
            Stage::Agreed
        }
    }

    /// Makes the writes that are missing. Fails with the reason to stop.
    async fn advance(&mut self, agreement: &Agreement, pace: &mut Pace<'_>) -> Result<(), String> {
        loop {
            let stage = self.stage();
            let stored = match pace.interruptible(api::get(self.client, self.target)).await? {
                Ok(found) => found.ok_or("someone else has deleted it in the meantime")?,
                Err(failure) if stage == Stage::PolicySet => {
                    return Err(format!("it cannot be read: {failure}"));
                }
                Err(failure) => {
                    pace.wait(Progress::Pending(format!("the API server: {failure}"))).await?;
                    continue;
                }
            };
            let database = DatabaseView::of(&stored);
            self.was_marked |= database.is_marked_for_drop;

            let step = agreement.next_step(&database, stage)?;
            if let Step::Wait(progress) = step {
                pace.wait(progress).await?;
                continue;
            }

            // A Tenant may have appeared, or the Instance may have failed, since the last check.
            let surroundings = pace.interruptible(api::surroundings(self.client, &database)).await?;
            check_surroundings(&database, &surroundings.map_err(|failure| failure.to_string())?)?;
            pace.check_interrupt().await?;

            if step == Step::Mark {
                let result = api::patch(self.client, self.target, &stored, mark_patch(), DryRun::No).await;
                let written = self.classify("marking it for the drop", &stored, result)?;
                self.was_marked = matches!(written, Written::Accepted(_));
            } else if let Written::Accepted(()) = self.set_policy_and_delete(stored, pace).await? {
                return Ok(());
            }
        }
    }

    /// No other request comes between the two writes, to keep that time short.
    async fn set_policy_and_delete(
        &mut self,
        mut database: Value,
        pace: &Pace<'_>,
    ) -> Result<Written<()>, String> {
        let former = DatabaseView::of(&database).reclaim_policy;
        if former != ReclaimPolicy::Delete {
            // Remember the policy first, because a second Ctrl-C can cancel the request after it has landed.
            let remembered = self.former_policy.replace(former.as_str().to_owned());
            let result =
                api::patch(self.client, self.target, &database, delete_policy_patch(), DryRun::No).await;
            if result.as_ref().is_err_and(|error| !is_unanswered(error)) {
                self.former_policy = remembered;
            }

            database = match self.classify("setting the policy Delete", &database, result)? {
                Written::Accepted(stored) => stored,
                Written::Conflict => return Ok(Written::Conflict),
            };
            if !DatabaseView::of(&database).has_delete_policy() {
                return Err(
                    "the cluster did not store the policy Delete. Check its mutating admission policies"
                        .to_owned(),
                );
            }
            pace.check_interrupt().await?;
        }

        let result = api::delete(self.client, self.target, &database).await;
        self.may_have_deleted = result.as_ref().is_err_and(is_unanswered);
        self.classify("deleting it", &database, result)
    }

    /// Fails with the reason to stop, unless the write `what` was accepted or may be tried again.
    fn classify<T>(
        &mut self,
        what: &str,
        database: &Value,
        result: Result<T, RequestError>,
    ) -> Result<Written<T>, String> {
        let error = match result {
            Ok(answer) => return Ok(Written::Accepted(answer)),
            Err(error) => error,
        };

        if error.class() == FailureClass::Conflict && self.conflicts < MAX_CONFLICTS {
            self.conflicts += 1;
            return Ok(Written::Conflict);
        }
        if is_unanswered(&error) {
            self.unanswered = Some(resource_version(database).to_owned());
        }
        Err(format!("{what} failed: {error}"))
    }

    /// Puts the policy back, and fails with the Database's state. Succeeds if only the answer to the deletion was lost.
    async fn give_up(&self, cause: &str) -> Result<(), Failure> {
        let restored = self.restore_policy().await;

        let read = api::get(self.client, self.target).await;
        let read = read.map(|found| found.filter(|database| uid(database) == self.uid));
        let is_deleted = read.as_ref().is_ok_and(|found| found.as_ref().is_none_or(is_deleting));
        if is_deleted && self.may_have_deleted {
            return Ok(());
        }

        if let Err(error) = restored {
            tell_steps(format!(
                "warning: the former policy of {} could not be put back: {error}",
                self.target
            ));
        }
        Err(self.failure(cause, &self.describe(read)))
    }

    fn describe(&self, read: Result<Option<Value>, ReadFailure>) -> String {
        match read {
            Ok(Some(database)) if self.unanswered.as_deref() == Some(resource_version(&database)) => format!(
                "The cluster may still carry that request out, so check the Database again later. As of now: {}",
                outcome::state(&DatabaseView::of(&database))
            ),
            Ok(Some(database)) => outcome::state(&DatabaseView::of(&database)),
            Ok(None) => "To see what remains on the server, read its last Events: kubectl get events --namespace default"
                .to_owned(),
            Err(_) => self.unknown_state(),
        }
    }

    /// Depends only on the UID, so that the writes of a Tenant that is binding the Database cannot hold it up.
    async fn restore_policy(&self) -> Result<(), RequestError> {
        let Some(policy) = &self.former_policy else { return Ok(()) };
        let patch = json!({"metadata": {"uid": self.uid}, "spec": {"reclaimPolicy": policy}});
        let mut attempts = 1;
        loop {
            match api::merge(self.client, self.target, &patch, DryRun::No).await {
                Err(error) if is_unanswered(&error) && attempts < RESTORE_ATTEMPTS => attempts += 1,
                result => return result.map(drop),
            }
            tokio::time::sleep(RESTORE_PAUSE).await;
        }
    }

    fn unknown_state(&self) -> String {
        format!(
            "Its state is not known. It may be Available to any Tenant, have the policy Delete, or be deleted. Check it \
             at once: {}",
            self.target.command("status")
        )
    }

    fn failure(&self, cause: &str, state: &str) -> Failure {
        // The cause can end in a command, so it gets a line of its own.
        tell_steps(format!("the drop of {} has stopped: {cause}", self.target));
        Failure::stopped(state)
    }
}
