//! A re-opened Database is held back while its former team may still reach the data.

use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::fixtures::{import, tenant_with_row};
use harness::world::restores::{catalog, claim};
use harness::world::{World, majors, new_database};
use serde_json::json;

use super::{HELD, assert_turned_away, check_again, held, let_friend_in};

#[test]
#[ignore = "slow"]
fn a_hold_lasts_until_no_other_role_can_connect_or_has_a_session() {
    for major in majors() {
        let world = &World::builder(&format!("hold-{major}")).major(major).start();
        let lab = &world.lab;
        tenant_with_row(world, "shop", &new_database(), "Retain");
        let session = world.open_session(&let_friend_in(world, "shop"), "shop", "TABLE rows");
        let database = world.release("shop");
        lab.create(TENANT, "next", &claim(&database));
        world.until_message(DATABASE, &database, "shop_friend");
        let target = format!("pgdb/{database}");
        world
            .run_covenant(&["reopen", &target, "--dry-run"])
            .assert_code(1)
            .assert_stderr_has("--access-checked");

        lab.start_command(&format!("covenant reopen {target}"));

        assert!(message(&lab.until_reason(DATABASE, &database, HELD)).contains("\"shop_friend\""));
        assert_turned_away(world, "next");
        for (statements, cause) in [
            (
                "REVOKE CONNECT ON DATABASE shop FROM shop_friend",
                "\"shop_friend\" can still use open sessions",
            ),
            ("GRANT CONNECT ON DATABASE shop TO PUBLIC", "Every role of the server may connect"),
            ("REVOKE CONNECT ON DATABASE shop FROM PUBLIC; DROP ROLE shop_friend", "unknown (OID="),
        ] {
            world.sql("postgres", statements);
            check_again(world, &database);
            world.until_message(DATABASE, &database, cause);
            assert_turned_away(world, "next");
        }

        // Neither a superuser nor a monitoring login holds it.
        world.sql("postgres", "CREATE ROLE watchers; GRANT CONNECT ON DATABASE shop TO watchers");
        world.sql("postgres", "CREATE ROLE watcher LOGIN PASSWORD 'other' IN ROLE watchers");
        world.sql("postgres", "CREATE ROLE root LOGIN SUPERUSER PASSWORD 'other'");
        let _others = ["watcher", "root"].map(|name| {
            world.open_session(&json!({"username": name, "password": "other"}), "shop", "SELECT 1")
        });
        world.patch_spec(INSTANCE, "main", &json!({"connectRole": "watchers"}));
        drop(session);
        let sessions = "SELECT count(*) FROM pg_stat_activity WHERE datname = 'shop' AND usesysid > 0 AND usename IS NULL";
        harness::wait_until("the session has ended", || world.sql("postgres", sessions) == "0");
        lab.until_idle();
        check_again(world, &database);
        lab.until_reason(TENANT, "next", "Ready");
    }
}

#[test]
#[ignore = "slow"]
fn access_checked_ends_one_hold_and_keeps_the_reservation_and_the_new_password() {
    let world = &World::new("hold-checked");
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let (former, friend) = (world.secret("shop"), let_friend_in(world, "shop"));
    let database = world.release("shop");
    for tenant in ["next", "rival"] {
        lab.create(TENANT, tenant, &claim(&database));
    }
    let (target, recipient) = (format!("pgdb/{database}"), format!("{}/next", lab.namespace));
    world
        .run_covenant(&["reopen", &target, "--for", &recipient, "--yes"])
        .assert_code(1)
        .assert_stderr_has(" is held: ");

    lab.follow(&message(&lab.get(DATABASE, &database)), "covenant reopen");

    lab.until_reason(TENANT, "next", "Ready");
    assert!(!world.logs_in(&former));
    assert!(world.logs_in(&friend));

    // The confirmation was about the first team.
    let tenant = harness::lab::uid(&lab.get(TENANT, "next"));
    world.release("next");
    world.remove_annotation(DATABASE, &database, "reserved-for");
    lab.reopen(&database, &tenant).unwrap();
    lab.until_reason(DATABASE, &database, HELD);
    assert_turned_away(world, "rival");
}

#[test]
#[ignore = "slow"]
fn the_advice_of_a_hold_works_without_the_owners_password_and_the_reserved_tenant() {
    let world = &World::new("hold-advice");
    let lab = &world.lab;
    let database = held(world, "shop");
    world.annotate(DATABASE, &database, "reserved-for", &format!("{}/gone", lab.namespace));
    world.sql("postgres", "GRANT CONNECT ON DATABASE shop TO PUBLIC");
    check_again(world, &database);
    lab.create(TENANT, "rival", &claim(&database));
    world.until_message(DATABASE, &database, "/gone");
    let advice = world.until_message(DATABASE, &database, "administrator to run: REVOKE CONNECT");

    world.follow_sql("postgres", &advice, "REVOKE");
    lab.follow(&advice, "covenant reopen");

    lab.until_reason(DATABASE, &database, "Available");
    assert_turned_away(world, "rival");
}

#[test]
#[ignore = "slow"]
fn a_reopened_import_is_always_held_and_its_server_stays_unchanged() {
    let world = &World::new("hold-import");
    let lab = &world.lab;
    import(world);
    world.sql("postgres", "REVOKE ALL ON DATABASE old FROM PUBLIC");
    lab.set_reclaim_policy("old", "Retain");
    let before = catalog(world);
    world.tenant("first", &claim("old"));
    world.release("first");
    lab.create(TENANT, "next", &claim("old"));
    world
        .run_covenant(&["reopen", "pgdb/old", "--dry-run"])
        .assert_code(1)
        .assert_stderr_has("imported password");

    lab.start_command("covenant reopen pgdb/old");

    let advice = message(&lab.until_reason(DATABASE, "old", HELD));
    assert_turned_away(world, "next");
    assert!(catalog(world) == before, "the server was changed");

    world.sql("postgres", "ALTER ROLE old PASSWORD 'of today'");
    world.store_credential("old", &json!({"username": "old", "password": "of today"}));
    lab.follow(&advice, "covenant reopen");
    lab.until_reason(TENANT, "next", "Ready");
    assert_eq!(world.secret("next")["password"], "of today");
}

#[test]
#[ignore = "slow"]
fn a_hold_blocks_no_revocation_deletion_or_drop_and_outlasts_a_cancelled_drop() {
    let world = &World::new("hold-drop");
    let lab = &world.lab;
    let [shop, blog] = ["shop", "blog"].map(|name| held(world, name));
    lab.another_namespace("waiting");
    lab.tenant_for("waiting/next", &shop);
    lab.until_reason(TENANT, "waiting/next", "NotAvailable");

    lab.run_command(&format!("covenant revoke pgdb/{shop}"));

    // A drop stops after its first write, and is cancelled.
    world.annotate(DATABASE, &shop, "drop-requested", "by a stopped drop");
    lab.until_reason(DATABASE, &shop, "Available");
    lab.start_command(&format!("covenant reopen pgdb/{shop}"));
    lab.until_reason(DATABASE, &shop, HELD);
    assert_turned_away(world, "waiting/next");

    // Nothing holds the Tenant, and so its namespace.
    assert!(lab.get(TENANT, "waiting/next")["metadata"]["finalizers"].is_null());
    lab.delete_and_wait(TENANT, "waiting/next");

    lab.run_command(&format!("covenant drop pgdb/{shop}"));
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
    lab.delete_and_wait(DATABASE, &blog);
    assert_eq!(world.databases_and_roles("blog"), (1, 1));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "waits for a check"]
    fn a_dry_run_passes_soon_after_the_access_has_ended_and_says_what_it_cannot_see() {
        let world = &World::new("dry-run-soon");
        tenant_with_row(world, "shop", &new_database(), "Retain");
        let_friend_in(world, "shop");
        let database = world.release("shop");
        world
            .lab
            .until(DATABASE, &database, "names the role", |found| message(found).contains("shop_friend"));
        let dry_run = || world.run_covenant(&["reopen", &format!("pgdb/{database}"), "--dry-run"]);
        dry_run().assert_code(1);

        world.sql("postgres", "REVOKE CONNECT ON DATABASE shop FROM shop_friend");

        world.lab.until(DATABASE, &database, "checked", |found| !message(found).contains("shop_friend"));
        dry_run().assert_code(0).assert_prints("cannot foresee");
    }
}
