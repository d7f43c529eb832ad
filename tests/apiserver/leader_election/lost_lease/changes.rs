//! A leader that has lost its Lease stops a rotation, a revocation, a grant and a drop. It begins no further step, and it
//! does not commit a change of access that it has begun.

use std::process::Stdio;
use std::time::Duration;

use harness::environment::Command;
use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::fixtures::import;
use harness::world::synchronous::require_standby;
use harness::world::team::rotating_database;
use harness::world::{guest_of, new_database};
use serde_json::{Value, json};

use super::succession::Succession;

/// Who can log in with which password, and what they can reach.
const ACCESS: &str = "SELECT rolname, rolcanlogin, md5(rolpassword) FROM pg_authid WHERE rolname !~ '^pg_' ORDER BY 1;
    SELECT roleid, member FROM pg_auth_members ORDER BY 1, 2; SELECT datname, datacl FROM pg_database ORDER BY 1";
/// Which databases and roles exist, whatever their names.
const OBJECTS: &str = "SELECT oid FROM pg_database ORDER BY 1; SELECT oid FROM pg_roles ORDER BY 1";
/// The last object that the controller reads before it commits.
const SHOP: [&str; 2] = ["postgresqltenants", "shop"];
/// The sessions that the test has opened.
const SESSIONS: &str = "SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'session-%'";
/// With this, a session keeps its own role from being closed. A leader would end that session.
const LOCK_ROLE: &str = "BEGIN; ALTER ROLE shop PASSWORD 'mine'";

#[test]
#[ignore = "slow"]
fn a_former_leader_stops_a_rotation() {
    let succession = Succession::new("lease-rotation");
    let world = &succession.world;
    world.tenant("shop", &rotating_database());
    let rotate = |request| world.annotate(TENANT, "shop", "rotate", request);

    succession.assert_former_leader_refuses(|| rotate("1"));
    assert!(world.logs_in(&world.until_rotated("shop", "1")));

    // The first statement opens the next login, and the second closes the previous one.
    for (request, statement) in [("2", "ALTER ROLE \"shop\" PASSWORD"), ("3", "ALTER ROLE \"shop\" NOLOGIN")]
    {
        succession.assert_former_leader_stops_at(statement, ACCESS, || rotate(request));
        assert!(world.logs_in(&world.until_rotated("shop", request)));
    }
}

#[test]
#[ignore = "slow"]
fn a_former_leader_stops_a_revocation() {
    let succession = Succession::new("lease-revocation");
    let world = &succession.world;
    let mut leaked = world.tenant("shop", &new_database());
    let revoke = |request| world.annotate(TENANT, "shop", "revoke", request);
    let mut until_replaced = |request: &str| {
        world.until_revoked("shop", request);
        assert!(!world.logs_in(&leaked));
        leaked = world.until_usable("shop");
    };

    succession.assert_former_leader_refuses(|| revoke("1"));
    until_replaced("1");

    // The first statement closes the login, and the second opens it with a new password.
    for (request, statement) in [("2", "ALTER ROLE \"shop\" NOLOGIN"), ("3", "ALTER ROLE \"shop\" PASSWORD")]
    {
        succession.assert_former_leader_stops_at(statement, ACCESS, || revoke(request));
        until_replaced(request);
    }

    // The password is gone already, so only the version of the row shows a second removal.
    let version = "SELECT xmin FROM pg_authid WHERE rolname = 'shop'";
    succession.assert_former_leader_stops_at("WITH PASSWORD NULL", version, || revoke("4"));
    until_replaced("4");

    // The first statement waits for the lock in vain. The second ends the session, before the next attempt.
    for (request, statement, kept) in [("5", "NOLOGIN", SESSIONS), ("6", "$2 OR NOT rolcanlogin", ACCESS)] {
        let _lock = world.open_session(&world.secret("shop"), "shop", LOCK_ROLE);
        succession.assert_former_leader_stops_at(statement, kept, || revoke(request));
        until_replaced(request);
    }

    succession.assert_former_leader_stops_at_read("NOLOGIN", SHOP, ACCESS, || revoke("7"));
    until_replaced("7");
}

/// The change is tried a second time, once the commit that has locked the role is out of its way.
#[test]
#[ignore = "slow"]
fn a_former_leader_commits_nothing_after_it_has_ended_a_wait_for_the_standby() {
    let succession = Succession::new("lease-standby");
    let world = &succession.world;
    world.tenant("shop", &new_database());
    world.sql("postgres", "ALTER SYSTEM SET synchronous_commit = local");
    require_standby(&world.server, "absent");

    // This session stands for one of an earlier leader. Its wait counts as stuck after 15 seconds.
    let mut psql = Command::new(world.server.programs().join("psql"));
    psql.args([
        "--no-psqlrc",
        "--host=127.0.0.1",
        "--port",
        &world.server.port.to_string(),
        "--dbname=postgres",
    ]);
    psql.args(["--command", "SET synchronous_commit = on; ALTER ROLE shop CONNECTION LIMIT -1"]);
    psql.env("PGUSER", &world.server.administrator).env("PGPASSWORD", &world.server.administrator_password);
    psql.env("PGAPPNAME", "covenant").stdout(Stdio::null()).stderr(Stdio::null());
    let waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    let mut stuck = None;
    succession.assert_former_leader_stops_at("NOLOGIN", ACCESS, || {
        stuck = Some(psql.spawn().unwrap());
        wait_until("the commit waits", || world.sql("postgres", waits) == "1");
        std::thread::sleep(Duration::from_secs(15));
        world.annotate(TENANT, "shop", "revoke", "1");
    });
    assert!(!stuck.unwrap().wait().unwrap().success());
}

#[test]
#[ignore = "slow"]
fn a_former_leader_neither_begins_nor_ends_a_grant() {
    let succession = Succession::new("lease-grant");
    let (world, lab) = (&succession.world, &succession.world.lab);
    // Before PostgreSQL 15, every role may create tables, which blocks a grant.
    world.restrict_public_schema();
    world.tenant("shop", &new_database());
    lab.create(TENANT, "reports", &guest_of("shop"));
    lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");
    let reader = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    let set_grants = |grants: &Value| world.patch_spec(TENANT, "shop", &json!({"grants": grants}));

    succession.assert_former_leader_refuses(|| set_grants(&reader));
    let secret = world.until_usable("reports");

    succession.assert_former_leader_refuses(|| set_grants(&json!([])));
    wait_until("the grant has ended", || !world.logs_in(&secret));
    lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");

    succession.assert_former_leader_stops_at_read("GRANT CONNECT", SHOP, ACCESS, || set_grants(&reader));
    world.until_usable("reports");

    // The groups are prepared again. The Lease is lost during the owner's login, and then during the last, empty batch.
    // `user\0shop\0` is part of the startup packet of that login.
    for texts in
        [["COMMENT ON ROLE", "user\0shop\0"], ["GRANT USAGE ON SCHEMA \"public\"", "SELECT backend_xid"]]
    {
        succession.assert_former_leader_refuses_after(&texts, || {
            world.sql("shop", r#"DROP OWNED BY "shop-readers", "shop-writers""#);
        });
    }

    let members = "SELECT roleid, member FROM pg_auth_members ORDER BY 1, 2";
    succession.assert_former_leader_stops_at("REVOKE CONNECT", members, || set_grants(&json!([])));

    // The Lease is lost between the endings of two grants.
    set_grants(&json!([reader[0], {"tenantRef": {"name": "worker"}, "access": "ReadOnly"}]));
    let worker = world.tenant("worker", &guest_of("shop"));
    wait_until("both are admitted", || world.logs_in(&secret));
    let privileges = "SELECT datacl FROM pg_database WHERE datname = 'shop'";
    succession
        .assert_former_leader_stops_at("REVOKE \"shop-readers\"", privileges, || set_grants(&json!([])));
    wait_until("both grants have ended", || !world.logs_in(&secret) && !world.logs_in(&worker));
}

#[test]
#[ignore = "slow"]
fn a_former_leader_stops_a_drop() {
    let succession = Succession::new("lease-drop");
    let world = &succession.world;
    let empty = world.sql("postgres", OBJECTS);
    let until_dropped = |database: &str| {
        world.lab.until_gone(DATABASE, database);
        assert_eq!(world.sql("postgres", OBJECTS), empty);
    };

    let database = world.provision_database("shop");
    succession.assert_former_leader_refuses(|| drop(world.drop_tenant("shop")));
    until_dropped(&database);

    let database = world.provision_database("shop");
    succession.assert_former_leader_stops_at("RENAME TO", OBJECTS, || drop(world.drop_tenant("shop")));
    until_dropped(&database);

    let database = world.provision_database("shop");
    let _lock = world.open_session(&world.secret("shop"), "shop", LOCK_ROLE);
    succession.assert_former_leader_stops_at("NOLOGIN", SESSIONS, || drop(world.drop_tenant("shop")));
    until_dropped(&database);
}

#[test]
#[ignore = "slow"]
fn a_former_leader_does_not_drop_an_import_after_a_slow_login() {
    let succession = Succession::new("lease-import");
    let world = &succession.world;
    import(world);
    // A start-up message. Only for a drop does the owner log in to the administrator's database.
    let login = "user\0old\0database\0postgres\0";
    let old = ["postgresqldatabases", "old"];
    succession.assert_former_leader_stops_at_read(login, old, OBJECTS, || world.lab.delete(DATABASE, "old"));
    world.lab.until_gone(DATABASE, "old");
    assert_eq!(world.databases_and_roles("old"), (0, 1));
}
