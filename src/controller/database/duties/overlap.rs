//! Decides when a rotation switches to the other login role, and when the old one is closed.

use jiff::{SignedDuration, Timestamp};

use super::{Action, Cause, Duty, Facts, Scope, Seen, State, StoredLogin, password};
use crate::api::conditions::RotationReason;
use crate::api::postgresql_tenant::rotation::OverlapLimits;
use crate::controller::database::rotation::{
    Method, Overlap, Retirement, Rotation, Waiting, name_blocker, other_login,
};
use crate::format::rfc3339;

/// How soon to look again at a login that is open although no rotation uses it.
const UNEXPECTED_LOGIN_PAUSE: SignedDuration = SignedDuration::from_secs(5);

const READ_SECRET: State = State::Runnable(Action::ReadSecret { tries_other: false });
const AFTER_LOGIN: State = State::Blocked(Cause::After(Duty::Provision));

const fn waits(waiting: Waiting) -> State {
    State::Blocked(Cause::Waiting(waiting))
}

/// Whether Covenant has just logged in with the stored credential, and found nothing wrong with it.
fn is_verified(facts: &Facts<'_>, seen: &Seen<'_>) -> bool {
    super::provision::provision(facts, seen) == State::Done
}

/// The overlap in progress, with its limits. Without a stored credential, the Tenant's status still knows it.
fn overlap(facts: &Facts<'_>, seen: &Seen<'_>) -> Option<(Overlap, OverlapLimits)> {
    if let Some(login) = seen.login() {
        return Some((login.rotation.overlap.clone()?, facts.requests(login.rotation, Some(login)).limits()));
    }
    let tenant = facts.tenant?;
    let reported = tenant.status.login.as_ref()?;
    let delivered_at = Some(rfc3339::parse(reported.delivered_time.as_deref()?)?);
    Some((Overlap { previous: reported.previous_username.clone()?, delivered_at }, tenant.rotation?.overlap))
}

/// Closes the old login.
pub(super) fn retire(facts: &Facts<'_>, seen: &Seen<'_>) -> State {
    let (database, findings) = (facts.database, seen.findings);
    let Some((Overlap { previous, delivered_at }, limits)) = overlap(facts, seen) else {
        return seen.login().map_or(State::Done, |login| unexpected_login(facts, seen, login));
    };
    if let (Some(Method::Reset { .. }), Some(login)) = (seen.pending(), seen.login())
        && !seen.role(database, login.username).is_some_and(|role| role.can_login)
    {
        // The reset may have made the old login the only open one.
        return State::Blocked(Cause::After(Duty::SetPassword));
    }
    let Some(delivered_at) = delivered_at.or_else(|| released_at(facts)) else {
        return record_delivery(facts, seen);
    };
    let retirement = Retirement { previous: &previous, delivered_at, limits, now: facts.now };
    let role = seen.role(database, &previous);
    if !role.is_some_and(|role| role.can_login) {
        // An earlier attempt may have closed the role without ending its sessions, or without storing that.
        return match (seen.login(), role) {
            (None, _) => State::Done,
            (Some(_), None) if !is_verified(facts, seen) => AFTER_LOGIN,
            (Some(_), _) => State::Runnable(Action::Retire(role.map(|_| previous.clone()))),
        };
    }
    if !retirement.is_overdue() {
        if facts.tenant.is_none() {
            return retirement.deadline().map_or(State::Done, |deadline| waits(until(deadline)));
        }
        if !is_verified(facts, seen) {
            return AFTER_LOGIN;
        }
        let Some(users) = &findings.users else { return State::Runnable(Action::FindUsers(previous)) };
        if let Some(waiting) = retirement.waiting(&users.pods, &users.clients) {
            return waits(waiting);
        }
    }
    match &findings.secret {
        None if facts.tenant.is_some() => READ_SECRET,
        Some(secret) if secret.username == previous => waits(Waiting::undelivered(delivered_at, facts.now)),
        _ => State::Runnable(Action::Retire(Some(previous))),
    }
}

/// When the Tenant was deleted. If no delivery was recorded before, none will follow, so `maxOverlap` counts from then.
fn released_at(facts: &Facts<'_>) -> Option<Timestamp> {
    let release = facts.database.status.release.as_ref().filter(|_| facts.tenant.is_none())?;
    rfc3339::parse(release.released_at.as_deref()?)
}

/// The wait of a Database without a Tenant, whose Pods Covenant can no longer find.
fn until(deadline: Timestamp) -> Waiting {
    let message = "The old login stays open until maxOverlap is over.".to_owned();
    Waiting { reason: RotationReason::OverlapRunning, message, until: deadline }
}

/// Waits until the Tenant's Secret has the new login. `minOverlap` and `maxOverlap` count from then.
fn record_delivery(facts: &Facts<'_>, seen: &Seen<'_>) -> State {
    let changed_at = seen.login().map_or(facts.now, |login| login.changed_at);
    match &seen.findings.secret {
        _ if facts.tenant.is_none() => State::Done,
        None => READ_SECRET,
        Some(secret) if secret.is_current => {
            State::Runnable(Action::RecordDelivery(secret.written_at.unwrap_or(facts.now)))
        }
        Some(_) => waits(Waiting::undelivered(changed_at, facts.now)),
    }
}

/// Closes a retired login that is open again, as after a restore of the server. Nobody has asked for this, so the current
/// login must work, and the Tenant's Secret must hold it.
fn unexpected_login(facts: &Facts<'_>, seen: &Seen<'_>, login: StoredLogin<'_>) -> State {
    let database = facts.database;
    let name = other_login(&database.login_role, login.username);
    // While a new password is pending, the role may be about to get it.
    let Some(role) = seen.role(database, &name).filter(|_| !login.has_next) else { return State::Done };
    // The retired owner keeps LOGIN, for pg_cron and `pg_user`. The catalog does not show whether it has a password.
    let is_owner = name == database.login_role;
    let is_retired =
        if is_owner { role.can_login && seen.findings.is_owner_cleared } else { !role.can_login };
    if is_retired {
        return State::Done;
    }
    let left_open = |reason| {
        let message = format!(
            "The retired role {name:?} has LOGIN. Its password is removed once the login of {:?} works and is in the Secret.",
            login.username
        );
        let until = facts.now.saturating_add(UNEXPECTED_LOGIN_PAUSE).unwrap_or(facts.now);
        waits(Waiting { reason, message, until })
    };
    if !is_verified(facts, seen) {
        return if is_owner { AFTER_LOGIN } else { left_open(RotationReason::RotationBlocked) };
    }
    match &seen.findings.secret {
        None if role.can_login && facts.tenant.is_some() => READ_SECRET,
        Some(secret) if role.can_login && !secret.is_current && is_owner => {
            left_open(RotationReason::DeliveryPending)
        }
        Some(secret) if role.can_login && !secret.is_current => left_open(RotationReason::RotationBlocked),
        _ if is_owner => State::Runnable(Action::ClearOwnerPassword),
        _ => State::Runnable(Action::Retire(Some(name))),
    }
}

/// Switches to the other login. Requests during an overlap wait for its end, and then cause a single rotation.
pub(super) fn switch(facts: &Facts<'_>, seen: &Seen<'_>) -> State {
    let Some(tenant) = facts.tenant else { return State::Done };
    let blocked = |cause: String| waits(Waiting::blocked(&[cause], facts.now));
    if let Some(cause) = tenant.rotation.and_then(|_| name_blocker(&facts.database.login_role)) {
        return blocked(cause);
    }
    let (login, rotation) = (seen.login(), seen.rotation(facts));
    let requests = facts.requests(&rotation, login);
    let is_scheduled =
        login.and_then(|login| requests.due_time(login.changed_at)).is_some_and(|due| due <= facts.now);
    let is_due = match tenant.rotation {
        Some(_) => tenant.requests.wants_rotation(&rotation.tenant) || is_scheduled,
        // `spec.rotation` was removed, so go back to the owner.
        None => requests.uses_twin,
    };
    let has_begun = seen.pending() == Some(Method::Overlap);
    if !is_due && !has_begun {
        return State::Done;
    }
    if password::is_owed(facts, seen) || !is_verified(facts, seen) {
        return AFTER_LOGIN;
    }
    if !is_due {
        return State::Runnable(Action::CancelSwitch);
    }
    if retire(facts, seen) != State::Done {
        return State::Blocked(Cause::After(Duty::Retire));
    }
    if facts.scope != Scope::Provision {
        return blocked("The PostgreSQLDatabase is not Ready; its message says why.".to_owned());
    }
    State::Runnable(match (seen.findings.can_switch, has_begun) {
        (false, _) => Action::PrepareSwitch,
        (true, false) => Action::StoreNext(Rotation { method: Method::Overlap, ..rotation }),
        (true, true) => Action::Switch,
    })
}
