//! The facts change between two steps of a preparation for guests, or of the end of a grant. `withdrawn` does the same for an
//! admission.

use harness::lab::TENANT;
use harness::world::World;
use harness::world::wired::{hold, hold_last, resume, resume_and_assert_not_sent};
use serde_json::json;

use super::{
    READER, create_guest, create_owner, may_run, owner_and_reader, set_grants, until_admitted, until_state,
};

/// The first statement of a batch, whose objects are listed by then.
const FIRST_GRANT: &str = r#"GRANT USAGE ON SCHEMA "public""#;

#[test]
#[ignore = "slow"]
fn a_preparation_looks_at_the_tables_and_the_groups_again_before_it_is_recorded() {
    let (world, wire) = World::builder("grant-swapped").start_wired();
    let owner = create_owner(&world);
    create_guest(&world, "reports");

    let held = hold(&wire, FIRST_GRANT, || set_grants(&world, &[READER]));
    world.sql_as(&owner, "ALTER TABLE items RENAME TO moved; CREATE TABLE items ()");
    drop(held);
    assert!(may_run(&world, &until_admitted(&world, "reports"), "TABLE moved"));

    // The groups are prepared again, and one changes hands during the last, empty batch.
    world.kill();
    world.sql("orders", r#"DROP OWNED BY "orders-readers", "orders-writers""#);
    let held = hold_last(&wire, &[FIRST_GRANT, "SELECT backend_xid"], || world.start());
    world.sql("postgres", r#"COMMENT ON ROLE "orders-readers" IS 'foreign'"#);
    resume(&world, &world.database_of("orders"), held);
    let comment = r#"SELECT shobj_description('"orders-readers"'::regrole, 'pg_authid')"#;
    assert_eq!(world.sql("postgres", comment), "foreign");
}

#[test]
#[ignore = "slow"]
fn the_end_of_a_grant_looks_at_the_consent_and_the_sessions_again() {
    let (world, wire) = World::builder("grant-ending").start_wired();
    let (_, reader) = owner_and_reader(&world);
    let open_cursor = || world.open_session(&reader, "orders", "DECLARE c CURSOR WITH HOLD FOR TABLE items");

    // The consent is back before the ending begins.
    world.kill();
    world.patch_spec(TENANT, "reports", &json!({"delivery": null}));
    let held = hold(&wire, "orders-readers", || world.start());
    world.patch_spec(TENANT, "reports", &json!({"delivery": {"database": "orders"}}));
    resume_and_assert_not_sent(&world, &world.database_of("orders"), held, "REVOKE CONNECT");

    // Only the membership records the unfinished work, so the sessions must end before it does.
    let _early = open_cursor();
    let held = hold(&wire, r#"REVOKE "orders-readers""#, || set_grants(&world, &[]));
    assert_eq!(world.session_count(), "0");

    world.sql("postgres", "GRANT CONNECT ON DATABASE orders TO PUBLIC");
    let _late = open_cursor();
    drop(held);
    until_state(&world, "reports", "Ending", "AccessRemains");
    assert_eq!(world.session_count(), "0", "the cursor has outlived the membership");
}
