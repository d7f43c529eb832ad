//! Waits for the drop of a deleted Database, and reports what its Events prove.

use std::time::{Duration, Instant};

use kube::Client;

use super::pace::Pace;
use crate::api::texts::STOP_A_DROP;
use crate::cli::exit::{Code, Failure, tell_steps};
use crate::cli::request::api;
use crate::cli::request::plan::drop::outcome::{Evidence, evidence};
use crate::cli::request::plan::drop::steps::deletion_progress;
use crate::cli::request::plan::request::Progress;
use crate::cli::request::wait::say;
use crate::cli::view::{DatabaseView, Target};

/// The controller sends Events in the background, so they can arrive after the Database is gone, and in any order.
const EVENT_WAIT: Duration = Duration::from_secs(10);
const EVENT_PAUSE: Duration = Duration::from_secs(1);

/// Waits until the controller has finished with the deleted Database, and reports the result.
pub(super) async fn follow(
    client: &Client,
    target: &Target,
    uid: &str,
    pace: &mut Pace<'_>,
) -> Result<Code, Failure> {
    let verdict = match until_finished(client, target, uid, pace).await {
        Ok(()) => pace.interruptible(report(client, target, uid)).await,
        Err(cause) => Err(cause),
    };
    verdict.unwrap_or_else(|cause| {
        tell_steps(format!("stopped waiting for the drop of {target}: {cause}"));
        Err(Failure::stopped(format!(
            "Its deletion was accepted, and Covenant completes the drop when it can; {STOP_A_DROP}. To wait for the \
             result: {}",
            target.command("drop")
        )))
    })
}

async fn until_finished(
    client: &Client,
    target: &Target,
    uid: &str,
    pace: &mut Pace<'_>,
) -> Result<(), String> {
    loop {
        let progress = match pace.interruptible(api::get(client, target)).await? {
            Ok(found) => found.and_then(|database| deletion_progress(uid, &DatabaseView::of(&database))),
            Err(failure) => Some(Progress::Pending(format!("the API server: {failure}"))),
        };
        match progress {
            Some(progress) => pace.wait(progress).await?,
            None => return Ok(()),
        }
    }
}

/// Succeeds only if an Event says that the database of the Database with this UID was dropped.
pub(super) async fn report(client: &Client, target: &Target, uid: &str) -> Result<Code, Failure> {
    let deadline = Instant::now() + EVENT_WAIT;
    let found = loop {
        tokio::time::sleep(EVENT_PAUSE).await;
        let found = api::events(client, target).await.map(|events| evidence(uid, &events));
        let is_conclusive = found.as_ref().is_ok_and(|found| *found != Evidence::Missing);
        if is_conclusive || Instant::now() >= deadline {
            break found;
        }
    };

    let cause = match found {
        Ok(Evidence::Dropped { message, time, remains }) => {
            say(&format!("{target}: the data was dropped at {time}. {message}"))?;
            remains.iter().try_for_each(|remains| say(remains))?;
            return Ok(Code::Good);
        }
        Ok(Evidence::NotDropped(message)) => {
            return Err(Failure::stopped(format!(
                "{target} is deleted, but Covenant has reported no drop. Its last Event says: {message}"
            )));
        }
        Ok(Evidence::Missing) => "no Event reports a drop".to_owned(),
        Err(failure) => format!("its Events cannot be read: {failure}"),
    };
    Err(Failure::stopped(format!(
        "{target} is deleted, but it is not known whether its data was dropped, because {cause}. Ask an administrator \
         of the PostgreSQL server whether the database still exists"
    )))
}
