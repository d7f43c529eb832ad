//! After the request, the Tenant is deleted or replaced, or a failover undoes the revocation.

use std::time::Duration;

use harness::lab::{DATABASE, TENANT, uid};
use harness::world::fixtures::until_event;
use harness::world::standby::Standby;
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use harness::{eventually, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_revocation_outlives_the_tenant_that_asked_for_it() {
    let world = World::new("outlived");
    let (leaked, database) = (world.tenant("shop", &new_database()), world.database_of("shop"));
    world.server.stop().unwrap();
    world.annotate(TENANT, "shop", "revoke", "leak");
    let uid = uid(&world.lab.get(TENANT, "shop"));
    world.release("shop");
    world.server.restart().unwrap();
    world.until_answered(DATABASE, &database, "revocation", &uid);
    assert!(!world.logs_in(&leaked));
}

#[test]
#[ignore = "slow"]
fn next_tenant_can_reuse_a_revoke_value() {
    let world = World::new("same-value");
    let database = world.provision_database("shop");
    world.revoke("shop", "1");
    world.reopen("shop");
    world.tenant("next", &json!({"databaseRef": {"name": database}}));
    assert!(world.lab.get(TENANT, "next")["status"]["login"].is_null());
    world.revoke("next", "1");
}

#[test]
#[ignore = "slow"]
fn only_a_revocation_keeps_a_deleted_database_during_an_outage() {
    let world = World::new("deleted-in-outage");
    let lab = &world.lab;
    let [shop, blog, wiki] = ["shop", "blog", "wiki"].map(|tenant| world.provision_database(tenant));
    let leaked = world.secret("shop");
    world.server.stop().unwrap();
    lab.until_idle();
    for tenant in ["shop", "blog"] {
        world.annotate(TENANT, tenant, "revoke", "leak");
    }

    for tenant in ["shop", "blog", "wiki"] {
        lab.delete(DATABASE, &world.release(tenant));
    }

    lab.until_gone(DATABASE, &wiki);
    world.lab.follow(&world.until_message(DATABASE, &blog, "waits until Covenant revokes"), "abandon");
    lab.until_gone(DATABASE, &blog);
    lab.until_reason(DATABASE, &shop, "DeletionBlocked");
    world.server.restart().unwrap();
    lab.until_gone(DATABASE, &shop);
    assert!(!world.password_works(&leaked));
}

#[test]
#[ignore = "slow"]
fn a_revocation_that_a_failover_undoes_is_repeated() {
    let world = World::builder("lost-revocation").inspected_often().start();
    world.tenant("shop", &rotating_database());
    let leaked = world.switch_login("shop", "1");
    let standbys = [Standby::of(&world.server), Standby::of(&world.server)];
    world.revoke("shop", "1");

    // The second copy lacks both the revocation and its repetition.
    for standby in standbys {
        let lost = world.secret("shop");
        world.kill();
        standby.promote(&world.server);
        let _intruder = world.open_session(&leaked, "shop", "SELECT 1");
        world.start();

        wait_until("the Secret has a new password", || world.secret("shop") != lost);
        world.until_usable("shop");
        assert!(!world.password_works(&leaked));
        world.lab.until_idle();
        assert_eq!(world.session_count(), "0");
    }
    until_event(&world, &world.database_of("shop"), "Revoked the old password again");
}

#[test]
#[ignore = "slow"]
fn a_failover_to_a_copy_from_before_two_revocations_brings_no_password_back() {
    let world = World::builder("lost-revocations").inspected_often().start();
    let first = world.tenant("shop", &new_database());
    let standby = Standby::of(&world.server);
    world.revoke("shop", "1");
    let lost = world.revoke("shop", "2");

    standby.promote(&world.server);

    wait_until("the Secret has a new password", || world.secret("shop") != lost);
    world.until_usable("shop");
    assert!(!world.password_works(&first));
}

#[test]
#[ignore = "slow"]
fn a_failover_to_a_copy_from_before_a_team_left_does_not_let_it_back_in() {
    let world = World::builder("lost-leaving").inspected_often().start();
    let database = world.provision_database("shop");
    let (former, former_uid) = (world.secret("shop"), uid(&world.lab.get(TENANT, "shop")));
    let standby = Standby::of(&world.server);
    world.release("shop");
    // No Tenant gets the new passwords, so they must not displace the team's. The time of a release has whole seconds.
    std::thread::sleep(Duration::from_secs(1));
    for value in ["1", "2", "3"] {
        world.annotate(DATABASE, &database, "revoke", value);
        world.until_answered(DATABASE, &database, "revocation", value);
    }
    eventually("the webhook has seen the deletion", || world.lab.reopen(&database, &former_uid).ok());
    world.lab.until_reason(DATABASE, &database, "Available");

    standby.promote(&world.server);

    until_event(&world, &database, "Revoked the old password again");
    assert!(!world.password_works(&former));
    assert!(world.logs_in(&world.tenant("next", &json!({"databaseRef": {"name": database}}))));
}

#[test]
#[ignore = "slow"]
fn a_change_by_hand_after_a_revocation_stays_and_the_revoked_password_is_tried_once() {
    let world = World::builder("changed-after-revocation").inspected_often().start();
    world.tenant("shop", &rotating_database());
    world.switch_login("shop", "1");
    world.revoke("shop", "1");
    let leaked = world.switch_login("shop", "2");
    world.revoke("shop", "2");
    let current = world.until_usable("shop");
    world.lab.until_idle();
    let refusals =
        |role: &str| world.server.log().matches(&format!("authentication failed for user {role:?}")).count();
    let before = (refusals("shop"), refusals("_shop"));

    world.sql("postgres", "ALTER ROLE shop PASSWORD 'by-hand'; ALTER ROLE _shop LOGIN PASSWORD 'by-hand'");
    world.check_again("shop");

    world.until_message(TENANT, "shop", "an earlier password may work");
    wait_until("the check is repeated", || refusals("shop") >= before.0 + 3);
    assert_eq!(refusals("_shop"), before.1 + 2);
    assert!(world.server.psql_as("shop", "by-hand", "shop", "SELECT 1").is_success());

    // The revoked password is back, but an administrator has locked everybody out.
    world.kill();
    let password = leaked["password"].as_str().unwrap();
    world
        .sql("postgres", &format!("ALTER ROLE shop NOLOGIN; ALTER ROLE _shop NOLOGIN PASSWORD '{password}'"));
    world.start();
    world.until_message(TENANT, "shop", "No role has LOGIN");
    assert_eq!(world.secret("shop"), current);
}
