//! Tests of when the old login of an overlap is closed. In each case the old login is the twin, and the time is 03:00.

use super::*;
use crate::api::conditions::RotationReason;
use crate::controller::database::rotation::Consumer;

const AFTER_LOGIN: State = State::Blocked(Cause::After(Duty::Provision));
const READ_SECRET: State = State::Runnable(Action::ReadSecret { tries_other: false });

fn at(time: &str) -> Timestamp {
    format!("1970-01-01T{time}Z").parse().unwrap()
}

/// An overlap that began at 01:00, and has this `maxOverlap`. The new login works, and is in the Secret.
fn overlap_with(max: Option<SignedDuration>) -> Case {
    let mut case = Case::new().verified();
    case.overdue();
    case.rotation.overlap.as_mut().unwrap().delivered_at = Some(at("01:00:00"));
    case.rotation.limits.max = max;
    case.tenant.as_mut().unwrap().rotation.as_mut().unwrap().overlap.max = max;
    case
}

fn retirement(case: &Case) -> State {
    case.duties().state(Duty::Retire).clone()
}

#[track_caller]
fn waiting(case: &Case) -> Waiting {
    match retirement(case) {
        State::Blocked(Cause::Waiting(waiting)) => waiting,
        other => panic!("{other:?}"),
    }
}

fn closes_twin() -> State {
    State::Runnable(Action::Retire(Some("_shop".to_owned())))
}

#[test]
fn a_pending_reset_comes_first_if_only_the_old_login_is_open() {
    let mut case = overlap_with(Some(SignedDuration::from_hours(1)));
    case.has_next = true;
    assert_eq!(retirement(&case), closes_twin());
    case.catalog.role = role(false);
    assert_eq!(retirement(&case), State::Blocked(Cause::After(Duty::SetPassword)));
}

#[test]
fn the_end_of_the_overlap_is_stored_if_the_old_login_is_closed_or_gone() {
    let mut case = overlap_with(None);
    case.catalog.twin = None;
    assert_eq!(retirement(&case), State::Runnable(Action::Retire(None)));
    case.results.has_logged_in = false;
    assert_eq!(retirement(&case), AFTER_LOGIN);
    case.catalog.twin = role(false);
    assert_eq!(retirement(&case), closes_twin());
    case.store = Store::Lost;
    assert_eq!(retirement(&case), State::Done);
}

#[test]
fn without_a_tenant_only_max_overlap_closes_the_old_login() {
    let mut case = Case { tenant: None, scope: Scope::Access, ..overlap_with(None) };
    release(&mut case.database, "Retain");
    case.results.secret = None;
    assert_eq!(retirement(&case), State::Done);
    case.rotation.limits.max = Some(SignedDuration::from_hours(3));
    assert_eq!(waiting(&case).until, at("04:00:00"));
    case.rotation.limits.max = Some(SignedDuration::from_hours(2));
    assert_eq!(retirement(&case), closes_twin());
}

#[test]
fn before_max_overlap_the_login_the_users_and_the_secret_are_looked_at_in_turn() {
    let mut case = overlap_with(None);
    case.results = ActionResults::default();
    assert_eq!(retirement(&case), AFTER_LOGIN);
    case.results.has_logged_in = true;
    assert_eq!(retirement(&case), State::Runnable(Action::FindUsers("_shop".to_owned())));
    case.results.users = Some(Users { pods: Vec::new(), clients: vec!["10.0.0.1".to_owned()] });
    assert_eq!(retirement(&case), READ_SECRET);
    case.results.secret = Some(SecretLogin { username: "_shop".to_owned(), ..SecretLogin::default() });
    assert_eq!(waiting(&case).reason, RotationReason::SessionsOpen);
    case.results.users = Some(Users::default());
    assert_eq!(waiting(&case).reason, RotationReason::DeliveryPending);
    assert_eq!(retirement(&case.verified()), closes_twin());
}

#[test]
fn after_max_overlap_the_secret_is_still_read() {
    let mut case = overlap_with(Some(SignedDuration::from_hours(1)));
    case.results = ActionResults::default();
    assert_eq!(retirement(&case), READ_SECRET);
}

#[test]
fn a_new_login_that_fails_in_the_delivered_database_is_tried_again_by_the_deadline() {
    let usual = Waiting::new_login_fails("refused", at("03:00:00"));
    for (max, until) in [
        (None, usual.until),
        (Some(SignedDuration::from_hours(3)), usual.until),
        (Some(SignedDuration::from_secs(2 * 3600 + 10)), at("03:00:10")),
    ] {
        let mut case = overlap_with(max);
        case.results.handover_blocker = Some("refused".to_owned());
        assert_eq!(waiting(&case), Waiting { until, ..usual.clone() });
    }
}

#[test]
fn a_pod_that_was_restarted_for_the_current_secret_is_not_outdated() {
    let pod = json!({
        "metadata": {"name": "api", "creationTimestamp": "1970-01-01T00:59:30Z",
            "annotations": {(names::SECRET_CHANGED_ANNOTATION): "1970-01-01T00:59:00Z"}},
        "spec": {"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": "shop"}}]}]},
    });
    let pods = vec![Consumer::of_pod(pod, "shop").unwrap()];
    let with_secret = |written_at: Option<&str>, is_current: bool| {
        let mut case = overlap_with(None);
        case.results.users = Some(Users { pods: pods.clone(), clients: Vec::new() });
        let secret = case.results.secret.as_mut().unwrap();
        secret.written_at = written_at.map(at);
        secret.is_current = is_current;
        case
    };

    assert_eq!(retirement(&with_secret(Some("00:59:00"), true)), closes_twin());
    for (written_at, is_current) in [(Some("00:59:40"), true), (Some("00:59:00"), false), (None, true)] {
        assert_eq!(waiting(&with_secret(written_at, is_current)).reason, RotationReason::PodsOutdated);
    }
}

#[test]
fn a_secret_that_cannot_be_read_keeps_the_old_login_open_until_max_overlap() {
    let unread_with = |max| {
        let mut case = overlap_with(Some(SignedDuration::from_secs(max)));
        case.results.users = Some(Users::default());
        case.results.secret = Some(SecretLogin { unread: Some("503".to_owned()), ..SecretLogin::default() });
        case
    };
    assert_eq!(waiting(&unread_with(2 * 3600 + 1)).until, at("03:00:01"));
    assert_eq!(retirement(&unread_with(2 * 3600)), closes_twin());
}

#[test]
fn a_secret_that_cannot_be_read_holds_up_no_revocation() {
    let mut case = Case::new().verified();
    case.catalog.twin = role(true);
    case.results.secret = Some(SecretLogin { unread: Some("403".to_owned()), ..SecretLogin::default() });
    assert!(case.duties().cause(Duty::Provision).is_some());
    case.database.requests.revoke = Some("1".to_owned());
    assert!(matches!(case.next(), Some(Action::StoreNext(_) | Action::CloseLogins { .. })));
}

#[test]
fn a_failed_read_of_the_secret_does_not_fail_the_check_of_a_delivered_login() {
    for was_current in [true, false] {
        let mut case = Case::new().verified();
        case.catalog.twin = role(true);
        case.results.secret =
            Some(SecretLogin { unread: Some("503".to_owned()), was_current, ..SecretLogin::default() });
        assert_eq!(case.duties().is_done(Duty::Provision), was_current);
    }
}
