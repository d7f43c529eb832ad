//! The three writes of a drop, and the way back if the last one is not made.
//!
//! Each write has a precondition on the version that was checked. A Tenant binds a Database by writing to it, so none can
//! have bound the version that is deleted.

use std::time::Duration;

use kube::Client;
use serde_json::{Value, json};

use super::pace::Pace;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::cli::exit::{Failure, tell};
use crate::cli::json::{is_deleting, text_at};
use crate::cli::request::api;
use crate::cli::request::plan::drop::checks::check_surroundings;
use crate::cli::request::plan::drop::outcome;
use crate::cli::request::plan::drop::steps::{Agreement, Step, policy_to_replace};
use crate::cli::request::plan::objects::{Objects, Target, uid};
use crate::cli::request::plan::reopen;
use crate::cli::request::plan::request::Progress;
use crate::cluster::request::{FailureClass, RequestError};
use crate::rules::facts::ReadFailure;

/// How many writes may meet a newer version. The controller's own status writes cause a few such conflicts.
const MAX_CONFLICTS: u32 = 10;
/// How often the former policy is written if the API server fails, and the pause in between.
const RESTORE_ATTEMPTS: u32 = 5;
const RESTORE_PAUSE: Duration = Duration::from_secs(1);
/// How long the command still tries to put the former policy back after a second Ctrl-C.
const LAST_RESTORE_WAIT: Duration = Duration::from_secs(5);

fn policy_patch(policy: &str) -> Value {
    json!({"spec": {"reclaimPolicy": policy}})
}

fn version(database: &Value) -> &str {
    text_at(database, "/metadata/resourceVersion")
}

/// Whether the API server may have carried the request out, or may still do so.
fn is_unanswered(error: &RequestError) -> bool {
    matches!(error.class(), FailureClass::Server | FailureClass::Transport)
}

/// Checks with dry runs that the cluster would accept the first patch and the deletion.
pub(super) async fn rehearse(client: &Client, objects: &Objects) -> Result<(), RequestError> {
    let patch = if objects.object.pointer("/spec/tenantRef").is_some() {
        reopen::patch()
    } else {
        policy_patch(ReclaimPolicy::Delete.as_str())
    };
    api::patch(client, objects, patch, true).await?;
    api::rehearse_delete(client, objects).await
}

/// Makes the writes, and remembers what has to be undone or reported if the command stops.
pub(super) struct Writer<'a> {
    client: &'a Client,
    target: &'a Target,
    uid: &'a str,
    /// The policy to put back, once the command may have replaced it.
    former_policy: Option<String>,
    /// The version on which a write without an answer depends. That write can land for as long as the version is current.
    unanswered: Option<String>,
    may_have_deleted: bool,
    conflicts: u32,
}

impl<'a> Writer<'a> {
    pub(super) const fn new(client: &'a Client, target: &'a Target, uid: &'a str) -> Self {
        Self {
            client,
            target,
            uid,
            former_policy: None,
            unanswered: None,
            may_have_deleted: false,
            conflicts: 0,
        }
    }

    /// Deletes the Database with the policy Delete. Otherwise puts its policy back, and fails with its state.
    pub(super) async fn delete(mut self, agreement: &Agreement, pace: &mut Pace<'_>) -> Result<(), Failure> {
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

    /// Makes the writes that are missing. Fails with the reason to stop.
    async fn advance(&mut self, agreement: &Agreement, pace: &mut Pace<'_>) -> Result<(), String> {
        let mut has_reopened = false;
        loop {
            let is_policy_set = self.former_policy.is_some();
            let database = match pace.interruptible(api::get(self.client, self.target)).await? {
                Ok(found) => found.ok_or("someone else has deleted it in the meantime")?,
                Err(failure) if is_policy_set => return Err(format!("it cannot be read: {failure}")),
                Err(failure) => {
                    pace.wait(Progress::Pending(format!("the API server: {failure}"))).await?;
                    continue;
                }
            };
            let step = agreement.next_step(&database, is_policy_set)?;
            if let Step::Wait(progress) = step {
                pace.wait(progress).await?;
                continue;
            }
            // A Tenant may have appeared while the user read the question, or since the last write.
            let surroundings = pace.interruptible(api::surroundings(self.client, &database)).await?;
            check_surroundings(&database, &surroundings.map_err(|failure| failure.to_string())?)?;
            pace.check_interrupt().await?;
            let objects = Objects::new(self.target.kind, database);
            if step == Step::Delete {
                if self.set_policy_and_delete(objects, pace).await? {
                    return Ok(());
                }
            } else if has_reopened {
                return Err(
                    "something has put spec.tenantRef back. If Git manages the Database, pause its sync"
                        .to_owned(),
                );
            } else {
                let result = api::patch(self.client, &objects, reopen::patch(), false).await;
                has_reopened = self.accepted("re-opening it", &objects, result)?.is_some();
            }
        }
    }

    /// Returns false after a conflict. No other request comes between the two writes, to keep that time short.
    async fn set_policy_and_delete(&mut self, mut objects: Objects, pace: &Pace<'_>) -> Result<bool, String> {
        if let Some(former) = policy_to_replace(&objects.object) {
            let patch = policy_patch(ReclaimPolicy::Delete.as_str());
            // Remember the policy first, because a second Ctrl-C can cancel the request after it has landed.
            let remembered = self.former_policy.replace(former.to_owned());
            let result = api::patch(self.client, &objects, patch, false).await;
            if result.as_ref().is_err_and(|error| !is_unanswered(error)) {
                self.former_policy = remembered;
            }
            let Some(stored) = self.accepted("setting the policy Delete", &objects, result)? else {
                return Ok(false);
            };
            if policy_to_replace(&stored).is_some() {
                return Err(
                    "the cluster did not store the policy Delete. Check its mutating admission policies"
                        .to_owned(),
                );
            }
            objects.object = stored;
            pace.check_interrupt().await?;
        }
        let result = api::delete(self.client, &objects).await;
        self.may_have_deleted = result.as_ref().is_err_and(is_unanswered);
        Ok(self.accepted("deleting it", &objects, result)?.is_some())
    }

    /// Returns the answer to the write `what`, or `None` if the Database has to be read again.
    fn accepted<T>(
        &mut self,
        what: &str,
        objects: &Objects,
        result: Result<T, RequestError>,
    ) -> Result<Option<T>, String> {
        let error = match result {
            Ok(answer) => return Ok(Some(answer)),
            Err(error) => error,
        };
        if error.class() == FailureClass::Conflict && self.conflicts < MAX_CONFLICTS {
            self.conflicts += 1;
            return Ok(None);
        }
        if is_unanswered(&error) {
            self.unanswered = Some(version(&objects.object).to_owned());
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
            tell(format!("warning: the former policy of {} could not be put back: {error}", self.target));
        }
        Err(self.failure(cause, &self.describe(read)))
    }

    fn describe(&self, read: Result<Option<Value>, ReadFailure>) -> String {
        match read {
            Ok(Some(database)) if self.unanswered.as_deref() == Some(version(&database)) => format!(
                "The cluster may still carry that request out, so check the Database again later. As of now: {}",
                outcome::state(&database)
            ),
            Ok(Some(database)) => outcome::state(&database),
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
            match api::merge(self.client, self.target, &patch, false).await {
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
        tell(format!("the drop of {} has stopped: {cause}", self.target));
        Failure::stopped(state)
    }
}
