//! What keeps a grant from beginning or from ending, and the advice that removes it.

use harness::lab::{DATABASE, TENANT};
use harness::world::restores::delete_with_secret;
use harness::world::team::advice_to_restore_owner;
use harness::world::{World, majors, new_database, on_each};
use harness::{eventually, wait_until};

use super::{
    READ, READER, WRITE, assert_locked_out, create_guest, may_run, owner_and_reader, recheck, set_grants,
    until_admitted, until_ended, until_state,
};

#[test]
#[ignore = "slow"]
fn the_inspection_finds_lost_access_and_needs_no_login_of_a_tenant() {
    let world = &World::builder("grant-drift").major(majors()[0]).inspected_often().start();
    let (_, reader) = owner_and_reader(world);

    let logins = |user: &str| world.server.log().matches(&format!("authorized: user={user} ")).count();
    // Returns how often the Tenants log in during two inspections. A repair logs in as the admin role too, so counting
    // that role's logins alone would end too early.
    let logins_during_inspections = || {
        let before = logins("orders") + logins("reports");
        for _ in 0..2 {
            std::thread::sleep(world.inspect_interval);
            let inspections = logins(&world.server.administrator);
            wait_until("an inspection", || logins(&world.server.administrator) > inspections);
        }
        logins("orders") + logins("reports") - before
    };
    // A repair ends with test logins. While one is due, it could find the next damage in place of the inspection.
    let until_at_rest = || wait_until("the test logins end", || logins_during_inspections() == 0);

    for damage in [
        r#"SET ROLE ADMIN; REVOKE "orders-readers" FROM reports"#,
        "REVOKE CONNECT ON DATABASE orders FROM reports",
        r#"DROP OWNED BY "orders-readers", "orders-writers""#,
    ] {
        until_at_rest();
        world.sql("orders", &damage.replace("ADMIN", &world.server.administrator));
        wait_until(damage, || may_run(world, &reader, READ));
    }

    until_at_rest();
    assert_eq!(logins_during_inspections(), 0);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_deletion_says_how_to_end_the_grants_of_a_database_with_another_owner() {
        on_each("grant-reassigned", |world| {
            let (lab, (_, reader)) = (&world.lab, owner_and_reader(world));
            let database = world.database_of("orders");
            world.sql("postgres", "ALTER DATABASE orders OWNER TO postgres");
            delete_with_secret(world, "orders");
            lab.delete(DATABASE, &database);
            lab.until_reason(DATABASE, &database, "DeletionBlocked");

            let advice =
                eventually("it names the cause", || advice_to_restore_owner(&lab.get(DATABASE, &database)));
            world.follow_sql("postgres", &advice, "OWNER TO");
            lab.until_gone(DATABASE, &database);
            assert_locked_out(world, &reader);
        });
    }

    #[test]
    #[ignore = "slow"]
    fn the_statements_in_a_grants_message_remove_its_obstacle() {
        on_each("grant-advice", |world| {
            let follow = |state, reason, part| {
                world.follow_sql("orders", &until_state(world, "reports", state, reason), part);
                recheck(world);
            };
            let owner = world.tenant("orders", &new_database());
            world.sql_as(&owner, "CREATE TABLE items (); CREATE SCHEMA scratch");
            world.sql(
                "orders",
                "GRANT CREATE ON SCHEMA public, scratch TO PUBLIC; GRANT CONNECT ON DATABASE orders TO PUBLIC",
            );
            create_guest(world, "reports");
            set_grants(world, &[("reports", "ReadWrite")]);
            // The guest can log in, but is not Ready without the grant's privileges.
            world.until_message(TENANT, "reports", "ALTER SCHEMA public");
            assert!(!may_run(world, &world.secret("reports"), READ));
            follow("Waiting", "PublicCanCreate", "ALTER SCHEMA");
            world.until_message(TENANT, "reports", "scratch");
            follow("Waiting", "PublicCanCreate", "REVOKE CREATE");
            let secret = until_admitted(world, "reports");

            // Since PostgreSQL 16, each grantor has a membership of its own.
            if world.sql("postgres", "SELECT current_setting('server_version_num')::int >= 160000") == "t" {
                world.sql("postgres", r#"GRANT "orders-writers" TO reports"#);
                set_grants(world, &[READER]);
                follow("Waiting", "MembershipRemains", "REVOKE");
            }
            set_grants(world, &[READER]);
            until_admitted(world, "reports");
            assert!(may_run(world, &secret, READ));
            assert!(!may_run(world, &secret, WRITE));

            let _cursor = world.open_session(&secret, "orders", "DECLARE c CURSOR WITH HOLD FOR TABLE items");
            world.sql("postgres", r#"COMMENT ON ROLE "orders-readers" IS NULL"#);
            set_grants(world, &[]);
            follow("Ending", "GroupConflict", "COMMENT ON ROLE");
            follow("Ending", "AccessRemains", "REVOKE CONNECT");
            until_ended(world, "reports", &secret);

            set_grants(world, &[READER]);
            until_admitted(world, "reports");
            let lock =
                world.open_session(&owner, "orders", "BEGIN; ALTER DATABASE orders CONNECTION LIMIT 50");
            set_grants(world, &[]);
            until_state(world, "reports", "Ending", "GrantFailed");
            drop(lock);
            recheck(world);
            until_ended(world, "reports", &secret);
        });
    }
}
