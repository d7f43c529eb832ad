//! Tests faults that meet a failing credential store. The tests of OpenBao run the same scenarios with a sealed Vault.

use harness::world::World;
use harness::world::evidence::{
    assert_edit_waits_for_the_store, assert_lost_database_stays_reported,
    assert_refused_password_stays_reported,
};

#[test]
fn an_edit_is_not_ready_while_the_store_keeps_it_from_the_secret() {
    let world = World::builder("unwritten-edit").inspected_often().start();
    assert_edit_waits_for_the_store(&world, &world);
}

#[test]
#[ignore = "slow"]
fn a_failing_store_does_not_hide_a_lost_database() {
    let world = World::builder("hidden-loss").inspected_often().start();
    assert_lost_database_stays_reported(&world, &world);
}

#[test]
#[ignore = "slow"]
fn a_failing_store_does_not_hide_a_refused_password() {
    let world = World::builder("hidden-refusal").inspected_often().start();
    assert_refused_password_stays_reported(&world, &world);
}
