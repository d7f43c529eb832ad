//! Tests that a `rotate` or `revoke` request is either carried out or visibly fails, even if its annotation is removed.

mod states;

use std::time::Duration;

use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, TENANT, message};
use harness::wait_until;
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_request_that_is_taken_back_is_carried_out_after_a_restart() {
    let world = World::new("taken-back");
    world.tenant("shop", &rotating_database());
    let database = world.database_of("shop");
    world.revoke("shop", "git");

    for (kind, name, annotation, in_git) in [
        (TENANT, "shop", "revoke", Some("git")),
        (TENANT, "shop", "rotate", None),
        (DATABASE, &database, "revoke", None),
        (DATABASE, &database, "rotate", None),
    ] {
        let leaked = world.secret("shop");
        world.server.stop().unwrap();
        world.annotate(kind, name, annotation, "leak");
        world.until_recorded(kind, name, annotation, "leak");
        match in_git {
            Some(value) => world.annotate(kind, name, annotation, value),
            None => world.remove_annotation(kind, name, annotation),
        }

        world.kill();
        let output = world.status_of_shop_within("0s");
        output.assert_code(1).assert_stderr_has(&format!("{annotation}=\"leak\""));

        world.server.restart().unwrap();
        world.start();
        assert_eq!(world.status_of_shop_within("2m").code, 0, "{kind} {annotation}");
        assert!(world.logs_in(&world.secret("shop")));
        assert_ne!(world.secret("shop"), leaked);
        wait_until("the old login is closed", || !world.logs_in(&leaked));
        world.lab.until(kind, name, "cleared", |object| object["status"]["pendingRequests"].is_null());
    }
}

#[test]
#[ignore = "slow"]
fn a_request_counts_if_it_is_taken_back_before_the_controller_can_record_it() {
    let world = World::new("fleeting");
    let (leaked, database) = (world.tenant("shop", &new_database()), world.database_of("shop"));
    world.lab.until_quiet();
    let is_record = |write: &Request| write.target.contains("/postgresqldatabases/");
    let rule = world.lab.proxy.on_writes(usize::MAX, Fault::Answer(503), is_record);
    world.annotate(DATABASE, &database, "revoke", "leak");
    wait_until("the record fails", || world.lab.proxy.hits(rule) > 0);
    world.remove_annotation(DATABASE, &database, "revoke");
    world.lab.proxy.clear();
    world.until_answered(TENANT, "shop", "revocation", "leak");
    assert!(!world.logs_in(&leaked), "the revoked password");
    assert!(world.logs_in(&world.secret("shop")), "the new password");
}

#[test]
#[ignore = "slow"]
fn waiting_fails_if_the_request_vanishes_unseen() {
    let world = World::new("vanished");
    let secret = world.tenant("shop", &new_database());
    world.kill();
    world.annotate(TENANT, "shop", "revoke", "leak");

    // `covenant status` must see the Tenant's `revoke` annotation before the test removes it. So wait until the command
    // reads the Database: by then it has already read the Tenant. The zero delay only counts that read.
    let is_read = |read: &Request| read.target.contains("/postgresqldatabases/");
    let rule = world.lab.proxy.on_reads(1, Fault::Delay(Duration::ZERO), is_read);

    let output = std::thread::scope(|scope| {
        let waiting = scope.spawn(|| world.status_of_shop_within("2m"));
        wait_until("the command has seen the request", || world.lab.proxy.hits(rule) == 1);
        world.remove_annotation(TENANT, "shop", "revoke");
        waiting.join().unwrap()
    });

    output.assert_code(1).assert_stderr_has("disappeared before it was handled");
    assert!(world.logs_in(&secret));
}

#[test]
#[ignore = "slow"]
fn reopening_a_database_with_a_twin_locks_the_former_team_out() {
    let world = World::new("reopen-twin");
    let mut tenant = "shop";
    world.tenant(tenant, &rotating_database());
    let database = world.database_of(tenant);

    // Rotate from the role `shop` to `_shop` and back, which leaves `_shop` unused. The loop below then gives the Database
    // to new Tenants that do not use rotation.
    for request in ["1", "2"] {
        world.switch_login(tenant, request);
    }
    assert_eq!(world.lab.get(DATABASE, &database)["status"]["twinRole"], "_shop");

    for next in ["second", "third"] {
        let former = world.secret(tenant);
        let _session = world.open_session(&former, "shop", "SELECT 1");

        let available = world.reopen(tenant);
        assert!(!world.logs_in(&former), "{tenant}");
        assert_eq!(world.session_count(), "0", "{tenant}");
        assert!(!message(&available).contains("former tenant"));

        assert!(world.logs_in(&world.tenant(next, &json!({"databaseRef": {"name": database}}))));
        tenant = next;
    }
}

#[test]
#[ignore = "slow"]
fn a_hand_back_repeats_no_revocation_and_its_annotation_value_can_be_used_again() {
    let world = World::new("no-replay");
    world.tenant("shop", &new_database());
    let (database, secret) = (world.database_of("shop"), world.revoke("shop", "1"));

    for is_in_manifest in [true, false] {
        world.release("shop");
        world.lab.create(TENANT, "shop", &new_database());
        if is_in_manifest {
            world.annotate(TENANT, "shop", "revoke", "1");
        }

        world.until_message(DATABASE, &database, "hand-back");
        world.annotate(DATABASE, &database, "hand-back", "now");
        world.lab.until_reason(DATABASE, &database, "Bound");

        assert_eq!(world.status_of_shop_within("2m").code, 0);
        assert_eq!(world.secret("shop"), secret);
        assert!(world.logs_in(&secret));
    }

    world.revoke("shop", "1");
}
