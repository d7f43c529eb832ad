//! Carries out `covenant drop`. This file checks and asks, `writes` deletes the Database, and `verdict` follows the drop.

mod pace;
mod verdict;
mod writes;

use std::time::Duration;

use kube::Client;
use serde_json::Value;

use self::pace::Pace;
use self::writes::Writer;
use super::api;
use super::confirm::confirm;
use super::flags::CommonFlags;
use super::plan::drop::checks::{check_deletion, check_surroundings};
use super::plan::drop::steps::Agreement;
use super::plan::drop::{outcome, question};
use super::plan::objects::{Objects, Target, uid};
use super::wait::say;
use crate::cli::exit::{Code, Failure, tell};
use crate::cli::json::is_deleting;
use crate::cli::read_errors::unreadable;
use crate::cli::server::{Server, failed_read};
use crate::cli::status::controller::outage;
use crate::rules::facts::ReadFailure;

const DRY_RUN: &str = "This was a dry run. Nothing was changed.";

pub(super) fn run(server: &Server, target: &Target, flags: &CommonFlags) -> Result<Code, Failure> {
    let client = server.client();
    let found = server.wait(api::get(client, target));
    let found = found.map_err(|failure| unreadable(target.kind, "get", None, failure))?;
    let events = server.wait(api::events(client, target));
    let events = events.map_err(|failure| unreadable_events(target, failure))?;
    let Some(database) = found else {
        // An earlier run may have deleted it. That comes first, so that no duplicate is suggested in its place.
        let uid = outcome::latest_uid(&events).ok_or_else(|| api::missing(server, "drop", target))?;
        return server.wait(verdict::report(client, target, uid));
    };
    let Some(agreement) = check_and_ask(server, target, &database, flags)? else {
        if flags.dry_run {
            say(&format!("{target}: its drop has begun, so this only waits for it."))?;
            return say(DRY_RUN).map(|()| Code::Good);
        }
        return server.wait(Box::pin(complete(client, target, &database, None, flags.timeout)));
    };
    if flags.dry_run {
        return say(DRY_RUN).map(|()| Code::Good);
    }
    server.wait(Box::pin(complete(client, target, &database, Some(&agreement), flags.timeout)))
}

/// Makes all checks, and gets the user's consent. Returns `None` if the drop has begun already. Changes nothing.
fn check_and_ask(
    server: &Server,
    target: &Target,
    database: &Value,
    flags: &CommonFlags,
) -> Result<Option<Agreement>, Failure> {
    let refusal = |why: String| api::refusal(target, &why);
    let surroundings = server.wait(api::surroundings(server.client(), database));
    let surroundings =
        surroundings.map_err(|why| Failure::unusable(format!("{target} was not changed: {why}")))?;
    if is_deleting(database) {
        return check_deletion(database, &surroundings.tenants).map(|()| None).map_err(refusal);
    }
    let agreement = Agreement::of(database).map_err(refusal)?;
    check_surroundings(database, &surroundings).map_err(refusal)?;
    if let Some(outage) = outage(server) {
        return Err(refusal(outage));
    }
    let objects = Objects::new(target.kind, database.clone());
    let rehearsal = server.wait(writes::rehearse(server.client(), &objects));
    rehearsal.map_err(|error| api::rejection(target, None, &error))?;
    let effect = format!("{target}: {}", question::effect(database, &surroundings));
    if flags.dry_run {
        say(&effect)?;
    } else if !flags.yes {
        tell(effect);
        confirm()?;
    }
    Ok(Some(agreement))
}

/// Deletes the Database if there is an `agreement`, and waits for the drop.
async fn complete(
    client: &Client,
    target: &Target,
    database: &Value,
    agreement: Option<&Agreement>,
    timeout: Duration,
) -> Result<Code, Failure> {
    let mut pace = Pace::new(target, timeout)?;
    if let Some(agreement) = agreement {
        Writer::new(client, target, uid(database)).delete(agreement, &mut pace).await?;
    }
    verdict::follow(client, target, uid(database), &mut pace).await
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
