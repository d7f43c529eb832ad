//! Interrupts each statement of a grant's life in three ways: the controller is killed before it, is killed after it, or loses
//! the reply.

use std::sync::Arc;

use harness::lab::DATABASE;
use harness::world::wire::Fault;
use harness::world::wired::controller_killer;
use harness::world::{World, majors};

use crate::databases::grants::{
    READ, READER, WRITE, create_guest, create_owner, groups, may_run, set_grants, until_admitted, until_ended,
};

/// Each row is one life of a database. It has a statement of the admission, and maybe one of the ending and one of the drop.
const LIVES: [&[&str]; 8] = [
    &["CREATE ROLE \"orders-readers\"", "FROM \"reports\" CASCADE", "DROP ROLE IF EXISTS \"orders-readers\""],
    &["ALTER DEFAULT PRIVILEGES", "pg_terminate_backend", "DROP ROLE IF EXISTS \"orders-writers\""],
    &["GRANT USAGE ON SCHEMA \"", "REVOKE \"orders-readers\""],
    &["LOCK TABLE"],
    &["items_id_seq"],
    &[" prepared'"],
    &["GRANT CONNECT"],
    &["COMMIT", "COMMIT"],
];

#[test]
#[ignore = "slow"]
fn a_grant_survives_a_crash_at_any_statement() {
    for major in majors() {
        let (world, wire) = World::builder(&format!("grant-crash-{major}")).major(major).start_wired();
        world.lab.proxy.exempt_from_lag();
        let kill = || controller_killer(&Arc::downgrade(&world));
        create_owner(&world);
        create_guest(&world, "reports");

        for statements in LIVES {
            for fault in [Fault::KillBefore(kill()), Fault::KillAfter(kill()), Fault::LoseReply] {
                let interrupted = |stage: usize, work: &dyn Fn()| {
                    if let Some(statement) = statements.get(stage) {
                        wire.fail(statement, fault.clone());
                    }
                    work();
                    assert!(wire.has_matched(), "statement {stage} of {statements:?} was never sent");
                };

                interrupted(0, &|| {
                    set_grants(&world, &[READER]);
                    let reader = until_admitted(&world, "reports");
                    world.sql_as(&world.secret("orders"), "CREATE TABLE later ()");
                    world.sql_as(&reader, "SELECT FROM items, items_id_seq, later");
                    assert!(!may_run(&world, &reader, WRITE));
                });

                interrupted(1, &|| {
                    let reader = world.secret("reports");
                    let _session = world.open_session(&reader, "orders", READ);
                    set_grants(&world, &[]);
                    until_ended(&world, "reports", &reader);
                });

                interrupted(2, &|| {
                    let database = world.drop_tenant("orders");
                    world.until_despite_crashes("the Database is gone", || {
                        world.lab.find(DATABASE, &database).is_none()
                    });
                    assert_eq!(groups(&world), "");
                });

                create_owner(&world);
            }
        }
    }
}
