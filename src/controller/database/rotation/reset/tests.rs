//! Tests of when `ResetPlanner` replaces a password immediately.

use super::*;
use crate::api::postgresql_tenant::rotation::Requests;

const NONE: Requests = Requests { rotate: None, revoke: None };

fn rotate(value: &str) -> Requests {
    Requests { rotate: Some(value.to_owned()), revoke: None }
}

fn revoke(value: &str) -> Requests {
    Requests { rotate: None, revoke: Some(value.to_owned()) }
}

/// A planner for a Database that belongs to a Tenant and has no second login role.
fn bound<'a>(database: &'a Requests, tenant: &'a Requests, stored: &'a Rotation) -> ResetPlanner<'a> {
    let rotation = RotationPlanner {
        database,
        tenant: Some(tenant),
        tenant_uid: Some("t2"),
        policy: None,
        is_taken: true,
        stored,
        has_next: false,
        uses_twin: false,
    };
    ResetPlanner { rotation, former_tenant: None, has_twin: false, is_open: true, was_open: false }
}

/// A planner for a released Database: its Tenant, with the UID `tenant`, was deleted. The second login role exists but is
/// not in use.
fn released<'a>(tenant: &'a str, database: &'a Requests, stored: &'a Rotation) -> ResetPlanner<'a> {
    let mut planner = bound(database, &NONE, stored);
    (planner.rotation.tenant, planner.rotation.tenant_uid) = (None, None);
    ResetPlanner { former_tenant: Some(tenant), has_twin: true, ..planner }
}

fn reopened<'a>(tenant: &'a str, stored: &'a Rotation) -> ResetPlanner<'a> {
    let mut planner = released(tenant, &NONE, stored);
    planner.rotation.is_taken = false;
    planner
}

fn with_next(mut planner: ResetPlanner<'_>) -> ResetPlanner<'_> {
    planner.rotation.has_next = true;
    planner
}

#[test]
fn a_reset_needs_a_new_request() {
    let (stored, one, leak) = (Rotation::default(), rotate("1"), revoke("1"));
    assert_eq!(bound(&NONE, &NONE, &stored).reset(), Reset::NotRequested);
    assert_eq!(bound(&NONE, &one, &stored).reset(), Reset::NotRequested);
    for (database, tenant) in [(&one, &NONE), (&leak, &NONE), (&NONE, &leak)] {
        let asking = bound(database, tenant, &stored);
        assert_eq!(asking.reset(), Reset::Requested);
        let begun = asking.begin();
        assert_eq!(with_next(bound(database, tenant, &begun)).reset(), Reset::Begun);
        assert_eq!(bound(database, tenant, &begun.after_reset()).reset(), Reset::NotRequested);
    }
}

#[test]
fn sessions_are_terminated_on_revocation_or_without_a_tenant() {
    let (stored, one, leak) = (Rotation::default(), rotate("1"), revoke("1"));
    for (planner, ends_sessions) in [
        (bound(&one, &NONE, &stored), false),
        (released("t1", &one, &stored), true),
        (bound(&one, &leak, &stored), true),
    ] {
        for is_open in [false, true] {
            let method = ResetPlanner { is_open, ..planner }.begin().method;
            assert_eq!(method, Method::Reset { ends_sessions, opens_owner: is_open });
        }
    }
}

#[test]
fn a_second_revocation_restores_the_login_that_the_first_disabled() {
    let (stored, first, second) = (Rotation::default(), revoke("1"), revoke("2"));
    let begun = bound(&NONE, &first, &stored).begin();
    let again = ResetPlanner { is_open: false, ..with_next(bound(&NONE, &second, &begun)) };
    assert_eq!(again.reset(), Reset::Requested);
    assert_eq!(again.begin().method, Method::Reset { ends_sessions: true, opens_owner: true });
}

#[test]
fn logins_that_were_closed_without_the_store_are_opened_even_if_the_request_is_answered() {
    let leak = revoke("1");
    let stored = Rotation { tenant: leak.clone(), ..Rotation::default() };
    let locked = ResetPlanner { is_open: false, ..bound(&NONE, &leak, &stored) };
    assert_eq!(locked.reset(), Reset::NotRequested);
    let closed = ResetPlanner { was_open: true, ..locked };
    assert_eq!(closed.reset(), Reset::Requested);
    assert_eq!(closed.begin().method, Method::Reset { ends_sessions: true, opens_owner: true });
    assert_eq!(ResetPlanner { is_open: true, ..closed }.reset(), Reset::NotRequested);
}

#[test]
fn a_database_with_a_twin_is_revoked_once_for_each_reopening() {
    let (stored, one) = (Rotation::default(), rotate("1"));
    assert_eq!(released("t1", &NONE, &stored).reset(), Reset::NotRequested);
    assert_eq!(ResetPlanner { has_twin: false, ..reopened("t1", &stored) }.reset(), Reset::NotRequested);
    let rotated = released("t1", &one, &stored).begin().after_reset();
    assert_eq!(reopened("t1", &rotated).reset(), Reset::Requested);
    let revoked = reopened("t1", &rotated).begin().after_reset();
    assert_eq!(reopened("t1", &revoked).reset(), Reset::NotRequested);
    assert_eq!(reopened("t2", &revoked).reset(), Reset::Requested);
}

#[test]
fn switching_logins_does_not_satisfy_a_revocation() {
    let (stored, leak) = (Rotation::default(), revoke("1"));
    let switched = bound(&NONE, &leak, &stored).rotation.switched("shop");
    assert_eq!(bound(&NONE, &leak, &switched).reset(), Reset::Requested);
}

#[test]
fn handled_requests_are_tracked_per_tenant() {
    let both = Requests { revoke: Some("1".to_owned()), ..rotate("1") };
    let legacy = Rotation { tenant: both.clone(), ..Rotation::default() };
    let first = legacy.for_tenant("t1", None);
    assert_eq!((&first.tenant, first.tenant_uid.as_deref()), (&both, Some("t1")));
    assert_eq!(first.for_tenant("t1", Some(&NONE)), first);
    assert_eq!(first.for_tenant("t2", None), Rotation::default());
    for stored in [legacy, first] {
        let handed_back = stored.for_tenant("t2", Some(&revoke("1")));
        assert_eq!((handed_back.tenant, handed_back.tenant_uid.as_deref()), (revoke("1"), Some("t2")));
    }
}
