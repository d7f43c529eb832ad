//! Decides when a missing part of the database is created, and when the stored login is verified.

use super::{Action, Cause, Duty, Facts, Scope, Seen, State, password};
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::binding::Database;
use crate::controller::database::provision::{Blocker, Creation, StoredState, Wanted};
use crate::controller::database::rotation::{Rotation, other_login};

const UNCREATED: Cause = Cause::Binding(
    "the role or the database must be created or taken over first, which waits until the Database is bound or free",
);

/// The server's identity from the first login. The status has a copy, in case the stored credential is lost.
fn evidence<'a>(facts: &Facts<'a>, seen: &Seen<'a>) -> Option<&'a ServerIdentity> {
    seen.login().and_then(|login| login.evidence).or(facts.database.status.identity.as_ref())
}

/// Whether nothing records yet that this Database has something on the server or in the credential store.
pub(super) fn lacks_attempt(facts: &Facts<'_>, seen: &Seen<'_>) -> bool {
    evidence(facts, seen).is_none() && facts.database.status.attempt.is_none()
}

/// The next part to create, or `None` if the database is complete.
pub(super) fn creation(facts: &Facts<'_>, seen: &Seen<'_>) -> Result<Option<Creation>, Blocker> {
    let Database { metadata, database, login_role, .. } = facts.database;
    let wanted = Wanted { uid: &metadata.uid, former_uid: seen.former_uid, database, role: login_role };
    let (has_credential, evidence) = (seen.login().is_some(), evidence(facts, seen));
    let stored = StoredState { has_credential, evidence, ..StoredState::default() };
    if facts.database.is_being_handed_back() {
        wanted.next_for_hand_back(&stored, seen.found)
    } else {
        wanted.next_creation(&stored, seen.found)
    }
}

/// Whether the credential may have been restored later than the Database. It must be looked for before any request is
/// considered, because it records which annotations are answered already.
pub(super) fn may_be_restored(facts: &Facts<'_>, seen: &Seen<'_>) -> bool {
    let database = facts.database;
    facts.scope == Scope::Provision
        && database.is_being_handed_back()
        && matches!(seen.stored, Ok(None))
        && seen.role(database, &database.login_role).is_some()
        && !seen.findings.has_looked_for_restored
}

pub(super) fn provision(facts: &Facts<'_>, seen: &Seen<'_>) -> State {
    let database = facts.database;
    if let Err(cause) = seen.stored {
        return State::Blocked(Cause::Failed(DatabaseReason::CredentialStoreFailed, cause.to_owned()));
    }
    if may_be_restored(facts, seen) {
        return State::Runnable(Action::FindRestored);
    }
    if let Some(rotation) = outdated_state(facts, seen) {
        return State::Runnable(Action::StoreState(rotation));
    }
    let is_resetting = password::is_owed(facts, seen);
    match creation(facts, seen) {
        Ok(None) | Err(Blocker::CredentialLost) if is_resetting => {
            State::Blocked(Cause::After(Duty::SetPassword))
        }
        Err(blocker) => State::Blocked(blocked(blocker, database)),
        Ok(Some(step)) if !may_create(facts, step) => State::Blocked(UNCREATED),
        Ok(Some(_)) if lacks_attempt(facts, seen) => State::Blocked(Cause::NoAttempt),
        Ok(Some(step)) => State::Runnable(Action::Create(step)),
        Ok(None) if !seen.findings.has_logged_in => State::Runnable(Action::Verify),
        Ok(None) => compared_with_secret(facts, seen),
    }
}

fn may_create(facts: &Facts<'_>, step: Creation) -> bool {
    let database = facts.database;
    let is_named = database.former_uid.is_some() && !database.is_being_handed_back();
    // A kept database that was loaded from a dump is open to everyone, and nothing needs to be created to restrict it.
    let is_for_kept = step == Creation::Open || (step == Creation::TakeOver && is_named);
    facts.scope == Scope::Provision || (is_for_kept && facts.is_released())
}

/// The rotation state to store, if the stored one has a former Tenant's answers or outdated overlap limits. The stored
/// limits apply once the Tenant or its `spec.rotation` is gone.
fn outdated_state(facts: &Facts<'_>, seen: &Seen<'_>) -> Option<Rotation> {
    let login = seen.login()?;
    let mut rotation = seen.rotation(facts);
    let requests = facts.requests(&rotation, Some(login));
    if requests.uses_twin || rotation.overlap.is_some() {
        rotation.limits = requests.limits();
    }
    (rotation != *login.rotation).then_some(rotation)
}

/// Detects a stored credential from before a rotation, as after a restore. It still works during the overlap, but the
/// Tenant's Secret has the newer login and must keep it.
fn compared_with_secret(facts: &Facts<'_>, seen: &Seen<'_>) -> State {
    let database = facts.database;
    let Some(login) = seen.login().filter(|login| login.rotation.overlap.is_none()) else {
        return State::Done;
    };
    let other = other_login(&database.login_role, login.username);
    if facts.tenant.is_none() || !seen.role(database, &other).is_some_and(|role| role.can_login) {
        return State::Done;
    }
    match &seen.findings.secret {
        None => State::Runnable(Action::ReadSecret { tries_other: true }),
        Some(secret) if secret.is_other_working => State::Blocked(Cause::Failed(
            DatabaseReason::CredentialRefused,
            format!(
                "The stored credential is for the role {:?}, but the Tenant's Secret has a working login of {other:?}: one \
                 of them was restored from a backup. The Secret is kept, and both logins stay open. To set a new one: {}",
                login.username,
                Request::Rotate.on_database(&database.metadata.name)
            ),
        )),
        Some(_) => State::Done,
    }
}

fn blocked(blocker: Blocker, database: &Database) -> Cause {
    match blocker {
        Blocker::Foreign(text) => Cause::Failed(DatabaseReason::Conflict, text),
        Blocker::Lost(text) => Cause::Failed(DatabaseReason::DatabaseLost, text),
        Blocker::CredentialLost => {
            let last_seen = database.status.credential_url.as_ref().map(|url| {
                format!(" It was at {url}: undelete it there, or give the controller the --openbao flags that point there.")
            });
            let text = format!(
                "The stored password of the role is gone.{} To set a new one: {}",
                last_seen.unwrap_or_default(),
                Request::Rotate.on_database(&database.metadata.name)
            );
            Cause::Failed(DatabaseReason::CredentialLost, text)
        }
    }
}
