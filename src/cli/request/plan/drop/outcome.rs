//! Says what became of the data: from the Events of a deleted Database, or from a Database that the command gives up on.

use serde_json::Value;

use crate::api::events::{ChangeKind, EventReason};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::texts::STOP_A_DROP;
use crate::cli::json::text_at;
use crate::cli::status::unfinished_drop;
use crate::cli::view::DatabaseView;
use crate::format::shell::quote;

/// What the Events of a deleted Database show. That the object is gone proves nothing: a duplicate is spared, for example.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// `remains` is the controller's word on what it has left on the server.
    Dropped {
        message: String,
        time: String,
        remains: Option<String>,
    },
    /// The controller's last word, without a drop before it.
    NotDropped(String),
    Missing,
}

/// Events that were created within one second are ordered by the controller's clock.
fn time_of(event: &Value) -> (&str, &str) {
    (text_at(event, "/metadata/creationTimestamp"), text_at(event, "/eventTime"))
}

/// The UID of the last of the objects that have had the same name.
pub(crate) fn latest_uid(events: &[Value]) -> Option<&str> {
    let latest = events.iter().max_by_key(|event| time_of(event))?;
    Some(text_at(latest, "/involvedObject/uid"))
}

/// Reads the `events` of the Database with this UID, and ignores the others.
pub(crate) fn evidence(uid: &str, events: &[Value]) -> Evidence {
    let mut own: Vec<&Value> =
        events.iter().filter(|event| text_at(event, "/involvedObject/uid") == uid).collect();
    own.sort_by_key(|event| time_of(event));

    let last_word = |reason: &str| {
        let last = own.last().filter(|event| text_at(event, "/reason") == reason)?;
        Some(text_at(last, "/message").to_owned())
    };
    let remains = last_word(EventReason::DatabaseRetained.as_str());

    if let Some(dropped) =
        own.iter().find(|event| text_at(event, "/reason") == ChangeKind::DatabaseDropped.as_str())
    {
        let message = text_at(dropped, "/message").to_owned();
        let time = text_at(dropped, "/metadata/creationTimestamp").to_owned();
        return Evidence::Dropped { message, time, remains };
    }
    remains
        .or_else(|| last_word(EventReason::Conflict.as_str()))
        .map_or(Evidence::Missing, Evidence::NotDropped)
}

/// The state in which the command leaves a Database, and what to do about it.
pub(crate) fn state(database: &DatabaseView<'_>) -> String {
    let target = &database.target;
    let release = database.release_of_holder();
    let is_released_for_drop =
        release.is_some_and(|release| release.policy.as_deref() == Some(ReclaimPolicy::Delete.as_str()));
    if database.metadata.is_deleting || is_released_for_drop {
        return format!(
            "Its deletion goes on; {STOP_A_DROP}. To see what becomes of the data: {}",
            target.command("status")
        );
    }

    let again = format!("To try again: {}", target.command("drop"));
    if release.is_some() {
        return format!(
            "It is {}, and nothing was dropped. {again}",
            database.phase().unwrap_or(DatabasePhase::Pending)
        );
    }

    let is_closed = database.is_marked_for_drop && database.reports_closure();
    let (state, next_step) = if let Some(holder) = database.holder() {
        let advice = "If that Tenant must not have the data, see docs/details/deletion.md#if-another-tenant-got-the-database";
        (format!("It belongs to {holder}"), advice.to_owned())
    } else if database.is_marked_for_drop {
        let state = unfinished_drop::state(is_closed);
        (state.to_owned(), unfinished_drop::ways_on(database).join(". "))
    } else if database.phase() == Some(DatabasePhase::Available) {
        ("It is Available, so any Tenant can take it with its data".to_owned(), again)
    } else {
        ("It is open, so any Tenant can take it with its data once it is Available".to_owned(), again)
    };

    if !database.has_delete_policy() {
        let policy = database.reclaim_policy.as_str();
        format!("Nothing was dropped. {state}. Its policy is {policy}. {next_step}")
    } else if is_closed {
        format!(
            "Nothing was dropped. {state}. Its policy is Delete, so deleting it drops the data. {next_step}"
        )
    } else {
        format!(
            "Nothing was dropped. {state}. Its policy is Delete, so deleting it or its Tenant drops the data. To prevent \
             that: kubectl patch pgdb {} --type merge -p '{{\"spec\":{{\"reclaimPolicy\":\"Retain\"}}}}'",
            quote(&target.name)
        )
    }
}
