//! Tests faults that meet a failing credential store. The tests of OpenBao run the same scenarios with a sealed Vault.

use harness::world::evidence::{
    assert_edit_waits_for_the_store, assert_lost_database_stays_reported,
    assert_refused_password_stays_reported,
};

use super::inspected_world;

#[test]
fn an_edit_is_not_ready_while_the_store_keeps_it_from_the_secret() {
    let world = inspected_world("unwritten-edit");
    assert_edit_waits_for_the_store(&world, &world);
}

#[test]
#[ignore = "slow"]
fn a_failing_store_does_not_hide_a_lost_database() {
    let world = inspected_world("hidden-loss");
    assert_lost_database_stays_reported(&world, &world);
}

#[test]
#[ignore = "slow"]
fn a_failing_store_does_not_hide_a_refused_password() {
    let world = inspected_world("hidden-refusal");
    assert_refused_password_stays_reported(&world, &world);
}
