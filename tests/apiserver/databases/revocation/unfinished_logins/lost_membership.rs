//! Before PostgreSQL 16, a team can revoke the admin role's membership of its role.

use harness::lab::DATABASE;
use harness::world::{World, new_database};

use super::{NEVER, blocked_login, lock_lobby, set_authentication_timeout};

fn is_member(world: &World) -> bool {
    world.sql("postgres", "SELECT pg_has_role('administrator', 'shop', 'MEMBER')") == "t"
}

#[test]
#[ignore = "slow"]
fn a_revocation_only_borrows_the_membership() {
    let world = World::builder("borrowed").major(14).start();
    set_authentication_timeout(&world, NEVER);
    let leaked = world.tenant("shop", &new_database());
    let _session = world.open_session(&leaked, "shop", "REVOKE shop FROM administrator");
    let _lock = lock_lobby(&world);
    let login = blocked_login(&world, &leaked, "lobby");

    world.revoke("shop", "1");

    assert_eq!(world.session_count(), "1", "only the session with the lock is left");
    assert!(!login.works(), "the login behind the lock has survived");
    assert!(!is_member(&world));
}

#[test]
#[ignore = "slow"]
fn a_drop_takes_the_membership_back_unless_that_brings_a_foreign_group() {
    let world = World::builder("regained").major(14).start();
    let secret = world.tenant("shop", &new_database());
    let _session = world.open_session(&secret, "shop", "REVOKE shop FROM administrator");
    world.sql("postgres", "CREATE ROLE rds_iam ROLE shop");

    let database = world.drop_tenant("shop");

    world.lab.until_reason(DATABASE, &database, "DropBlocked");
    world.until_message(DATABASE, &database, "Remove the latter from any group");
    assert_eq!(world.session_count(), "0");
    assert!(!is_member(&world));

    world.sql("postgres", "REVOKE rds_iam FROM shop");

    world.lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}
