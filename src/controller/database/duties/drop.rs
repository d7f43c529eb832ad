//! Decides when a database is dropped.
//!
//! A drop has a recorded start: a write to the Database's status that is conditional on its resourceVersion. So `abandon`
//! comes either before the start, and everything is kept, or after it, and the drop stops at its next step.

use super::{Action, Cause, ClusterView, ServerView, State};
use crate::api::conditions::{DatabaseCondition, DatabaseReason};
use crate::controller::database::objects::Database;
use crate::controller::database::provision::{DropAction, DropCause, Remains, lost_marker, next_drop_action};

/// The type of the Database's condition that records the start of its drop.
pub(crate) const DROP_STARTED: &str = DatabaseCondition::DropStarted.as_str();

impl Database {
    /// Whether the drop may have changed something on the server. This record never causes a drop by itself.
    pub(crate) fn has_started_drop(&self) -> bool {
        // Earlier releases did not record the start, but reported these reasons only after it.
        let blocked =
            [DatabaseReason::DropBlocked, DatabaseReason::DropBlockedBySessions].map(DatabaseReason::as_str);
        let mut conditions = self.status.conditions.iter();
        self.metadata.is_deleting
            && conditions.any(|found| found.type_ == DROP_STARTED || blocked.contains(&found.reason.as_str()))
    }

    fn has_recorded_drop(&self) -> bool {
        self.status.conditions.iter().any(|condition| condition.type_ == DROP_STARTED)
    }
}

pub(super) fn drop(cluster: &ClusterView<'_>, server: &ServerView<'_>, cause: DropCause) -> State {
    let database = cluster.database;
    let is_requested = cause != DropCause::Deletion || database.is_to_be_dropped() || database.is_abandoned;
    if !is_requested || !cause.covers(server.catalog) {
        return conflict(
            "No deletion with reclaimPolicy Delete asks for this drop, so nothing is dropped.".to_owned(),
        );
    }
    let next = if database.is_import() { imported(database, server) } else { provisioned(database, server) };
    match next {
        State::Done => State::Done,
        // The Database that this new, empty database was made for is gone, so there is nothing to write the start to.
        _ if cause != DropCause::Deletion => next,
        _ if database.is_abandoned => State::Blocked(Cause::Abandoned(progress(database, server))),
        State::Runnable(_) if !database.has_recorded_drop() => State::Runnable(Action::StartDrop),
        _ => next,
    }
}

const fn conflict(message: String) -> State {
    State::Blocked(Cause::Failed(DatabaseReason::ConflictOnDelete, message))
}

/// The logins are closed first, so that access ends even if a later step is blocked.
fn provisioned(database: &Database, server: &ServerView<'_>) -> State {
    let (uid, owner) = (&database.metadata.uid, &database.login_role);
    if let Some(message) = lost_marker(uid, owner, database.status.identity.as_ref(), server.catalog) {
        return conflict(message);
    }
    match next_drop_action(uid, owner, server.catalog) {
        DropAction::Done if server.results.is_credential_removed => State::Done,
        DropAction::Done if database.is_abandoned && matches!(server.stored, Ok(None)) => State::Done,
        step @ (DropAction::Done | DropAction::CloseLogins) => State::Runnable(Action::Drop(step)),
        // An earlier attempt may have closed the logins, but failed to end their sessions.
        _ if !server.results.has_ended_access => State::Runnable(Action::EndSessions),
        step => State::Runnable(Action::Drop(step)),
    }
}

/// An imported database is dropped only if it still has the recorded OID and owner.
fn imported(database: &Database, server: &ServerView<'_>) -> State {
    match (&server.catalog.database, &database.status.identity) {
        (Some(found), Some(recorded))
            if found.oid == recorded.database_oid && found.owner == database.login_role =>
        {
            State::Runnable(Action::DropImported)
        }
        _ => State::Done,
    }
}

/// What the catalog shows as gone and as left.
fn progress(database: &Database, server: &ServerView<'_>) -> String {
    let Database { metadata, database: name, login_role, .. } = database;
    match &server.catalog.database {
        Some(found) if database.is_import() => Remains::of_import(name, found).progress(),
        _ => Remains::of_provisioned(&metadata.uid, name, login_role, server.catalog).progress(),
    }
}
