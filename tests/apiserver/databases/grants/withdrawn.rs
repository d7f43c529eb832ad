//! A guest is admitted only if the grant, its consent and its role are still the same when the admission commits.

use harness::fault::Gate;
use harness::lab::TENANT;
use harness::world::World;
use harness::world::wire::Wire;
use harness::world::wired::{Held, hold, resume_and_assert_not_sent};
use serde_json::json;

use super::{READER, create_guest, create_owner, set_grants};

const ADMIT: &str = r#"GRANT "orders-readers" TO "reports""#;

/// Creates `orders`, and the guest `reports`, which has no grant yet.
fn create_both(world: &World) {
    create_owner(world);
    create_guest(world, "reports");
    world.lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");
}

fn hold_admission<'a>(world: &World, wire: &'a Wire) -> Held<'a> {
    create_both(world);
    hold(wire, ADMIT, || set_grants(world, &[READER]))
}

#[test]
#[ignore = "slow"]
fn a_grant_that_is_removed_during_the_admission_is_not_committed() {
    let (world, wire) = World::builder("grant-removed").start_wired();
    let held = hold_admission(&world, &wire);

    set_grants(&world, &[]);

    resume_and_assert_not_sent(&world, &world.database_of("orders"), held, "COMMIT");
}

#[test]
#[ignore = "slow"]
fn a_role_that_changes_hands_during_the_admission_is_not_admitted() {
    let (world, wire) = World::builder("grant-unmarked").start_wired();
    let held = hold_admission(&world, &wire);

    world.sql("postgres", "COMMENT ON ROLE reports IS 'belongs to another team'");

    resume_and_assert_not_sent(&world, &world.database_of("orders"), held, "COMMIT");
}

#[test]
#[ignore = "slow"]
fn a_guest_that_withdraws_its_consent_just_before_the_admission_is_not_admitted() {
    let (world, wire) = World::builder("grant-no-consent").start_wired();
    create_both(&world);
    // The check that admits a role is the first one after the Database's status has named it.
    let gate = Gate::default();
    world.lab.proxy.on_writes(usize::MAX, gate.fault(), |write| {
        write.body["status"]["guestRoles"] == json!(["reports"])
    });
    set_grants(&world, &[READER]);
    gate.until_holding();
    let held = hold(&wire, "orders-readers", || gate.open());

    world.patch_spec(TENANT, "reports", &json!({"delivery": null}));

    resume_and_assert_not_sent(&world, &world.database_of("orders"), held, ADMIT);
}
