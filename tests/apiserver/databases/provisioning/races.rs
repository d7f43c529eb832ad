//! The Database or its role changes while its first credential is stored.

use harness::fault::Gate;
use harness::lab::{DATABASE, Lab, uid};
use harness::wait_until;
use harness::world::World;
use harness::world::wired::is_credential;

/// Runs `start`, and holds the creation of a credential until the result is dropped.
fn hold_first_credential(world: &World, start: impl FnOnce()) -> Gate {
    let gate = Gate::default();
    world
        .lab
        .proxy
        .on_writes(usize::MAX, gate.fault(), |write| write.method == "POST" && is_credential(write));
    start();
    gate.until_holding();
    gate
}

#[test]
#[ignore = "slow"]
fn a_database_that_is_deleted_while_its_credential_is_stored_leaves_nothing() {
    let world = World::new("deleted-early");
    let lab = &world.lab;
    let held = hold_first_credential(&world, || drop(lab.database("shop")));
    let uid = uid(&lab.get(DATABASE, "shop"));
    lab.force_delete(DATABASE, "shop");
    drop(held);

    wait_until("the credential is deleted", || {
        assert_eq!(world.databases_and_roles("shop"), (0, 0));
        lab.proxy
            .requests()
            .iter()
            .any(|write| write.method == "DELETE" && write.resource() == ["secrets", &uid])
    });
}

#[test]
#[ignore = "slow"]
fn a_role_that_changes_hands_while_its_credential_is_copied_is_not_taken_over() {
    let world = World::new("remarked-role");
    let lab = &world.lab;
    let former = uid(&lab.create(DATABASE, "former", &Lab::database_spec("shop")));
    lab.until_reason(DATABASE, "former", "Available");
    world.kill();
    lab.force_delete(DATABASE, "former");
    lab.database("shop");
    world.annotate(DATABASE, "shop", "former-uid", &former);

    let held = hold_first_credential(&world, || world.start());
    world.sql("postgres", "COMMENT ON ROLE shop IS 'foreign'");
    let earlier = world.server.log().len();
    drop(held);

    wait_until("the take-over is rolled back", || {
        assert_eq!(
            world.sql("postgres", "SELECT shobj_description('shop'::regrole, 'pg_authid')"),
            "foreign"
        );
        world.server.log().split_off(earlier).contains("ROLLBACK")
    });
}
