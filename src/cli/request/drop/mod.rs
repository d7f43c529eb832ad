//! Carries out `covenant drop`. This file checks and asks, `writes` deletes the Database, and `verdict` follows the drop.

mod pace;
mod verdict;
mod writes;

use std::time::{Duration, Instant};

use kube::Client;
use serde_json::Value;

use self::pace::Pace;
use self::writes::Writer;
use super::announce::Announcer;
use super::api;
use super::confirm::confirm;
use super::flags::CommonFlags;
use super::plan::drop::checks::{check_deletion, check_surroundings, is_being_released};
use super::plan::drop::steps::Agreement;
use super::plan::drop::{outcome, question};
use super::wait::{PAUSE, say};
use crate::cli::exit::{Code, Failure, tell_steps};
use crate::cli::read_errors::unreadable;
use crate::cli::server::{Server, failed_read};
use crate::cli::status::controller::outage;
use crate::cli::view::{DatabaseView, Target};
use crate::rules::facts::ReadFailure;

const DRY_RUN: &str = "This was a dry run. Nothing was changed.";
/// How long the command waits for a release that is in progress. One takes about two seconds.
const RELEASE_WAIT: Duration = Duration::from_secs(15);

pub(super) fn run(server: &Server, target: &Target, flags: &CommonFlags) -> Result<Code, Failure> {
    let client = server.client();
    let found = server.wait(Box::pin(read_after_release(client, target, RELEASE_WAIT.min(flags.timeout))));
    let found = found.map_err(|failure| unreadable(target.kind, "get", None, failure))?;
    let events = server.wait(api::events(client, target));
    let events = events.map_err(|failure| unreadable_events(target, failure))?;
    let Some(stored) = found else {
        // An earlier run may have deleted it. That comes first, so that no duplicate is suggested in its place.
        let uid = outcome::latest_uid(&events).ok_or_else(|| api::missing(server, target))?;
        return server.wait(verdict::report(client, target, uid));
    };

    let database = DatabaseView::of(&stored);
    let agreement = check_and_ask(server, target, &database, flags)?;
    if flags.dry_run {
        if agreement.is_none() {
            say(&format!("{target}: its drop has begun, so this only waits for it."))?;
        }
        return say(DRY_RUN).map(|()| Code::Good);
    }
    server.wait(Box::pin(complete(client, target, &database, agreement.as_ref(), flags.timeout)))
}

/// Reads the Database. If its Tenant has just been deleted, first gives the controller up to `limit` to release it.
async fn read_after_release(
    client: &Client,
    target: &Target,
    limit: Duration,
) -> Result<Option<Value>, ReadFailure> {
    let deadline = Instant::now() + limit;
    let mut announcer = Announcer::default();
    loop {
        let Some(stored) = api::get(client, target).await? else { return Ok(None) };
        let database = DatabaseView::of(&stored);
        let Some(holder) = database.holder() else { return Ok(Some(stored)) };

        // If the Tenant cannot be read, the checks decide at once.
        let tenant = api::get(client, &holder).await;
        let is_releasing = tenant.is_ok_and(|tenant| is_being_released(&database, tenant.as_ref()));
        if !is_releasing || Instant::now() >= deadline {
            return Ok(Some(stored));
        }

        announcer.announce(target, &format!("the controller to release it from {holder}"));
        tokio::time::sleep(PAUSE).await;
    }
}

/// Makes all checks, and gets the user's consent. Returns `None` if the drop has begun already. Changes nothing.
fn check_and_ask(
    server: &Server,
    target: &Target,
    database: &DatabaseView<'_>,
    flags: &CommonFlags,
) -> Result<Option<Agreement>, Failure> {
    let refusal = |why: String| api::refusal(target, &why);
    let surroundings = server.wait(api::surroundings(server.client(), database));
    let surroundings =
        surroundings.map_err(|why| Failure::unusable(format!("{target} was not changed: {why}")))?;

    if database.metadata.is_deleting {
        return check_deletion(database, &surroundings.tenants).map(|()| None).map_err(refusal);
    }

    let agreement = Agreement::of(database).map_err(refusal)?;
    check_surroundings(database, &surroundings).map_err(refusal)?;
    if let Some(outage) = outage(server) {
        return Err(refusal(outage));
    }

    let rehearsal = server.wait(writes::rehearse(server.client(), database));
    let rehearsed = rehearsal.map_err(|error| api::rejection(target, None, &error))?;
    if !DatabaseView::of(&rehearsed).is_marked_for_drop {
        let why = "the cluster would not store the annotation drop-requested, which keeps Tenants from the data. Check \
            its mutating admission policies";
        return Err(refusal(why.to_owned()));
    }

    let effect = format!("{target}: {}", question::effect(database, &surroundings));
    if flags.dry_run {
        say(&effect)?;
    } else if !flags.yes {
        tell_steps(effect);
        confirm()?;
    }
    Ok(Some(agreement))
}

/// Deletes the Database if there is an `agreement`, and waits for the drop.
async fn complete(
    client: &Client,
    target: &Target,
    database: &DatabaseView<'_>,
    agreement: Option<&Agreement>,
    timeout: Duration,
) -> Result<Code, Failure> {
    let mut pace = Pace::new(target, timeout)?;
    if let Some(agreement) = agreement {
        Writer::new(client, database).delete_or_restore(agreement, &mut pace).await?;
    }
    verdict::follow(client, target, &database.metadata.uid, &mut pace).await
}

fn unreadable_events(target: &Target, failure: ReadFailure) -> Failure {
    let what = format!(
        "{target} was not changed, because only its Events show whether the data was dropped, and those of the namespace \
         default cannot be listed"
    );
    match failure {
        ReadFailure::Status(401 | 403) => Failure::new(
            format!("{what}: you may not list events"),
            "ask a cluster administrator for the ClusterRole covenant-resource-admin",
        ),
        other => failed_read(&what, other),
    }
}
