//! A connection is lost without being closed, while new ones work.

use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::evidence::messages;
use harness::world::{World, majors, new_database};
use serde_json::Value;

use super::uninspected_world;

/// Whether the Database has reported the timeout since it was `first`.
fn has_timed_out(world: &World, first: &Value) -> bool {
    let versions = world.lab.versions_since(first);
    versions.iter().any(|version| messages(version).contains("no answer within 35 seconds"))
}

#[test]
#[ignore = "slow"]
fn each_step_of_a_revocation_gives_up_a_silent_connection_after_35_seconds() {
    let (world, wire) = uninspected_world("silent", majors()[0], "");
    // Each Tenant takes one of the three connections, so the waits run side by side.
    let steps =
        [("closing", "NOLOGIN"), ("sessions", "array_agg(pid)"), ("password", "synchronous_commit = local")];
    let secrets = steps.map(|(tenant, _)| world.tenant(tenant, &new_database()));
    world.lab.until_quiet();

    let mut revocations = Vec::new();
    for ((tenant, statement), leaked) in steps.into_iter().zip(secrets) {
        let database = world.lab.get(DATABASE, &world.database_of(tenant));
        let silence = wire.go_silent_at(statement);
        world.annotate(TENANT, tenant, "revoke", "1");
        wait_until("the connection is silent", || wire.has_matched());
        revocations.push((tenant, leaked, database, silence));
    }

    for (tenant, leaked, database, _) in &revocations {
        world.until_revoked(tenant, "1");
        world.assert_login_replaced(tenant, leaked);
        assert!(has_timed_out(&world, database), "{tenant}");
    }
}

mod nightly {
    use std::time::Duration;

    use harness::world::synchronous::{require_standby, until_unconfirmed};

    use super::{DATABASE, has_timed_out, majors, uninspected_world, wait_until};

    #[test]
    #[ignore = "slow"]
    fn a_commit_gets_its_whole_wait_for_a_standby_after_a_slow_transaction() {
        let (world, wire) = uninspected_world("late-commit", majors()[0], "");
        let database = world.provision_database("shop");
        world.lab.until_quiet();
        let before = world.lab.get(DATABASE, &database);
        require_standby(&world.server, "gone");
        let held = wire.hold("START TRANSACTION");
        world.annotate(DATABASE, &database, "rotate", "1");
        wait_until("the transaction is held", || wire.has_matched());

        // With the ten seconds for the standby, this exceeds the limit of the transaction.
        std::thread::sleep(Duration::from_secs(26));
        drop(held);

        until_unconfirmed(&world, "shop", "the new password");
        assert!(!has_timed_out(&world, &before));
    }
}
