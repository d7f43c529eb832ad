//! Follows the commands that no test of their feature comes across.

use harness::eventually;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::{World, guest_of, new_database};

#[test]
#[ignore = "slow"]
fn a_database_is_repaired_released_and_abandoned_by_its_messages() {
    let world = World::new("repairs");
    let lab = &world.lab;
    let database = world.provision_database("shop");
    let after_restart = |reason| {
        world.restart_controllers();
        message(&lab.until_reason(DATABASE, &database, reason))
    };

    world.sql("postgres", "ALTER DATABASE shop ALLOW_CONNECTIONS false");
    world.follow_sql("postgres", &after_restart("CredentialRefused"), "ALLOW_CONNECTIONS");
    lab.until_reason(DATABASE, &database, "Bound");

    world.kubectl_on_credential("shop", "delete", &[]);
    lab.follow(&after_restart("CredentialLost"), "covenant rotate");
    let secret =
        eventually("a working Secret", || Some(world.secret("shop")).filter(|secret| world.logs_in(secret)));

    lab.delete(TENANT, "shop");
    let released = world.until_message(DATABASE, &database, "To lock the former team out");
    lab.follow(&released, "covenant revoke");
    assert!(!world.logs_in(&secret));
    let revoked = world.until_message(DATABASE, &database, "was revoked after the release");
    lab.follow(&revoked, "covenant reopen");
    lab.until_reason(DATABASE, &database, "Available");

    world.server.stop().unwrap();
    world.lab.set_reclaim_policy(&database, "Delete");
    lab.delete(DATABASE, &database);
    lab.follow(&world.until_message(DATABASE, &database, "will not come back"), "abandon");
    lab.until_gone(DATABASE, &database);
    world.server.restart().unwrap();
    assert_eq!(world.databases_and_roles("shop"), (1, 1));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_statements_for_an_instance_and_a_reader_remove_their_causes() {
        // PostgreSQL 14 records no collation version for a database.
        let world = World::builder("notes").major(18).inspected_often().start();
        let lab = &world.lab;
        let owner = world.tenant("shop", &new_database());
        let follow_note = |part: &str| {
            world.follow_sql("postgres", &world.until_message(INSTANCE, "main", part), part);
            lab.until(INSTANCE, "main", "without the note", |instance| !message(instance).contains(part));
        };

        world.sql("postgres", "REVOKE shop FROM administrator CASCADE");
        follow_note("WITH ADMIN OPTION");

        // The locale C has no version, so this uses the built-in provider.
        world.sql(
            "postgres",
            "UPDATE pg_database SET datlocprovider = 'b', datlocale = 'C', datcollversion = '0' WHERE datname = 'template1'",
        );
        follow_note("REFRESH COLLATION VERSION");

        lab.create(TENANT, "reports", &guest_of("shop"));
        let refused = world.until_message(TENANT, "reports", "GRANT CONNECT");
        world.sql_as(&owner, harness::advice::sql(&refused, "GRANT CONNECT"));
        lab.until_reason(TENANT, "reports", "Ready");
        assert!(world.logs_in(&world.secret("reports")));
        world.rotate_through_database("shop", "1");
    }
}
