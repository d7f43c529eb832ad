//! Tests of calls that return early, and of a full server.

use super::*;
use crate::controller::database::duties::Server;

#[test]
fn a_call_that_returns_early_stays_due_and_keeps_the_last_result() {
    let mut fixture = Fixture::ready();
    let check = Check { has_ended_login: true, ..Observation::Due.into() };
    assert_eq!(fixture.record(fixture.check_epoch(), check), [tenant_key()].into());
    assert_eq!(fixture.observation(), Observation::Due);
    assert_eq!(fixture.store.last_observation(&fixture.job.database), verified());
    assert!(fixture.evidence().is_login_ended);
    assert_eq!(fixture.delivery(), Delivery::Due);
}

#[test]
fn a_check_is_outdated_if_its_inputs_have_changed_since_the_plan() {
    let Fixture { mut store, mut job, .. } = Fixture::ready();
    assert!(!store.begin_check(&job, GrantFacts::default()).is_cancelled());
    job.database.requests.rotate = Some("withdrawn".into());
    assert!(store.begin_check(&job, GrantFacts::default()).is_cancelled());
}

#[test]
fn a_failed_check_wakes_no_inspection_that_runs_or_has_found_the_server_full() {
    let mut fixture = Fixture::ready();
    let instance = fixture.job.instance.clone();
    let refused = Observation::Unreachable { message: "full".into() };
    fixture.observe(refused.clone());
    fixture.store.record_inspection(
        &instance,
        Inspection { endpoint: None, result: Err(down()), is_full: true },
        fixture.now,
    );
    fixture.observe(refused);
    assert_eq!(fixture.store.servers["main"].schedule.next(), Some(fixture.now + RETRY));
    assert!(matches!(fixture.store.server_state(&fixture.job.database, fixture.now + RETRY), Server::Due));
}

#[test]
fn a_check_that_has_found_newer_requests_is_repeated() {
    let mut fixture = Fixture::ready();
    fixture.record(fixture.check_epoch(), Check { is_outdated: true, ..verified().into() });
    assert_eq!(fixture.observation_after(schedule::FIRST_RETRY), Observation::Due);
}
