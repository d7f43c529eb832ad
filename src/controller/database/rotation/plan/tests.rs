//! Tests of the steps that `RotationPlanner` chooses for a rotation that alternates between two login roles.

use jiff::SignedDuration;

use super::*;
use crate::controller::database::provision::FoundRole;

const NONE: Requests = Requests { rotate: None, revoke: None };
const START: Timestamp = Timestamp::UNIX_EPOCH;

fn rotate(value: &str) -> Requests {
    Requests { rotate: Some(value.to_owned()), revoke: None }
}

fn hours(hours: i64) -> Timestamp {
    START + SignedDuration::from_hours(hours)
}

/// A planner for a bound Database whose Tenant has `rotation: {}`.
fn planner(stored: &Rotation) -> RotationPlanner<'_> {
    RotationPlanner {
        database: &NONE,
        tenant: Some(&NONE),
        tenant_uid: Some("t1"),
        policy: Some(RotationPolicy::default()),
        is_taken: true,
        stored,
        has_next: false,
        uses_twin: false,
    }
}

#[test]
fn a_released_database_keeps_its_twin() {
    let stored = Rotation::default();
    let released = RotationPlanner { tenant: None, policy: None, uses_twin: true, ..planner(&stored) };
    assert_eq!(released.overlap_step(START, START), OverlapStep::Done);
}

#[test]
fn requests_during_an_overlap_are_deferred_and_merged() {
    let (stored, one, three) = (Rotation::default(), rotate("1"), rotate("3"));
    let first = RotationPlanner { tenant: Some(&one), ..planner(&stored) };
    assert_eq!(first.overlap_step(START, START), OverlapStep::Switch);
    assert_eq!(RotationPlanner { policy: None, ..first }.overlap_step(START, START), OverlapStep::Done);
    let switched = first.switched("shop");
    let later = RotationPlanner { tenant: Some(&three), uses_twin: true, ..planner(&switched) };
    assert_eq!(later.overlap_step(START, START), OverlapStep::AwaitDelivery);
    let retired = Rotation { overlap: None, ..switched.clone() };
    let second = RotationPlanner { stored: &retired, ..later };
    assert_eq!(second.overlap_step(START, START), OverlapStep::Switch);
    let done = Rotation { overlap: None, ..second.switched("_shop") };
    assert_eq!(RotationPlanner { stored: &done, ..second }.overlap_step(START, START), OverlapStep::Done);
}

#[test]
fn missed_schedules_cause_a_single_rotation() {
    let stored = Rotation::default();
    let daily = RotationPolicy { every: Some(SignedDuration::from_hours(24)), ..RotationPolicy::default() };
    let daily = RotationPlanner { policy: Some(daily), ..planner(&stored) };
    assert_eq!(daily.overlap_step(START, hours(23)), OverlapStep::Done);
    assert_eq!(daily.overlap_step(START, hours(100)), OverlapStep::Switch);
    assert_eq!(daily.overlap_step(hours(100), hours(101)), OverlapStep::Done);
}

#[test]
fn removing_spec_rotation_switches_back_to_the_owner_with_the_last_limits() {
    let stored = Rotation::default();
    let overlap = OverlapLimits { min: SignedDuration::ZERO, max: Some(SignedDuration::from_mins(5)) };
    let policy = Some(RotationPolicy { every: None, overlap });
    let on_twin =
        Rotation { overlap: None, ..RotationPlanner { policy, ..planner(&stored) }.switched("shop") };
    let removed = RotationPlanner { policy: None, uses_twin: true, ..planner(&on_twin) };
    assert_eq!((removed.overlap_step(START, START), removed.limits()), (OverlapStep::Switch, overlap));
    let blocked = Rotation { method: Method::Overlap, ..Rotation::default() };
    let removed = RotationPlanner { policy: None, has_next: true, ..planner(&blocked) };
    assert_eq!(removed.overlap_step(START, START), OverlapStep::Abandon);
}

#[test]
fn a_retired_owner_regains_login_only_if_the_twin_is_open_and_no_rotation_runs() {
    let role =
        |can_login| Some(FoundRole { can_login, comment: Some("covenant:7".into()), ..FoundRole::default() });
    let found = |owner, twin| Found { role: role(owner), twin: role(twin), ..Found::default() };
    let stored = Rotation::default();
    let on_twin = RotationPlanner { uses_twin: true, ..planner(&stored) };
    assert!(on_twin.owner_needs_login(&found(false, true)));
    assert!(
        !on_twin.owner_needs_login(&found(true, true)) && !on_twin.owner_needs_login(&found(false, false))
    );
    let overlapping = on_twin.switched("shop");
    for other in [
        RotationPlanner { stored: &overlapping, ..on_twin },
        RotationPlanner { has_next: true, ..on_twin },
        RotationPlanner { uses_twin: false, ..on_twin },
    ] {
        assert!(!other.owner_needs_login(&found(false, true)), "{other:?}");
    }
}
