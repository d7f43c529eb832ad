//! Tests that a Tenant is Ready only while its Secret is whole and has a login that works.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use covenant::process::clock;
use harness::eventually;
use harness::fault::{Fault, Proxy, Request};
use harness::lab::{DATABASE, TENANT, message, ready};
use harness::world::evidence::{assert_edit_waits, has_reason, messages};
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

const SECRET: &str = "main-shop-postgresql";
/// A write to the Secret that ends within this time changes no condition.
const SLOW_DELIVERY: SignedDuration = SignedDuration::from_secs(2);

fn is_not_ready(tenant: &Value) -> bool {
    ready(tenant).is_some_and(|(status, _)| status == "False")
}

fn is_delivery(write: &Request) -> bool {
    write.resource() == ["secrets", SECRET] && !write.target.contains("dryRun")
}

/// How long a delivery can have run when the controller first reported the Tenant as not Ready. It begins only after the
/// new password is stored.
fn wait_before_not_ready(proxy: &Proxy, asked_at: Timestamp) -> SignedDuration {
    let mut stored_at = asked_at;
    for (at, write) in proxy.requests_after(asked_at) {
        if write.target.contains("/namespaces/covenant-credentials/secrets") {
            stored_at = at;
        }
        if write.resource() == ["postgresqltenants", "shop", "status"] && is_not_ready(&write.body) {
            return at.duration_since(stored_at);
        }
    }
    panic!("the controller has not reported the Tenant as not Ready");
}

#[test]
#[ignore = "slow"]
fn a_secret_without_a_password_is_not_ready_when_the_stored_one_is_lost() {
    let world = World::builder("no-password").inspected_often().start();
    let lab = &world.lab;
    world.tenant("shop", &new_database());
    world.kubectl_on_credential("shop", "delete", &[]);
    lab.cluster().patch("secret", &lab.namespace, SECRET, &json!({"data": {"password": null}}));
    let reported = lab.until(TENANT, "shop", "not Ready", is_not_ready);
    world.check_across_restart("shop");
    world.assert_never_ready(&reported);

    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_held_write_ends_readiness_if_the_secret_has_a_dead_password() {
    let world = World::builder("held-write").inspected_often().start();
    let lab = &world.lab;
    let database = world.provision_database("shop");
    let gate = Arc::new(Mutex::new(()));
    let passed = gate.clone();
    lab.proxy.on_writes(usize::MAX, Fault::First(Arc::new(move || drop(passed.lock()))), is_delivery);

    for (kind, name, request) in [(TENANT, "shop", "revoke"), (DATABASE, &database, "rotate")] {
        let before = world.secret("shop");
        let closed = gate.lock().unwrap();
        world.annotate(kind, name, request, "1");

        // A slow look at the Secret gives the same reason while the revocation is only requested.
        let reported = lab.until(TENANT, "shop", "the password is replaced", |tenant| {
            has_reason(tenant, "DeliveryPending")
                && message(tenant).contains("The password was replaced on the server")
        });
        assert_eq!(world.secret("shop"), before, "{request}");
        assert!(!world.logs_in(&before), "{request}");
        world.assert_never_ready(&reported);

        drop(closed);
        world.until_usable("shop");
    }
}

#[test]
#[ignore = "slow"]
fn a_write_that_is_quick_or_replaces_a_working_login_changes_no_condition() {
    let world = World::builder("harmless-write").inspected_often().start();
    let lab = &world.lab;
    world.tenant("shop", &rotating_database());
    let mut round = 0;
    let mut revoke_quickly = || {
        round += 1;
        lab.until_quiet();
        let before = lab.until_reason(TENANT, "shop", "Ready");
        let asked_at = clock::now();
        world.annotate(TENANT, "shop", "revoke", &round.to_string());
        world.until_revoked("shop", &round.to_string());
        // A busy machine can make any write slow. Only that excuses a round.
        match lab.versions_since(&before).into_iter().find(is_not_ready) {
            Some(tenant) => {
                let waited = wait_before_not_ready(&lab.proxy, asked_at);
                assert!(waited >= SLOW_DELIVERY, "not Ready after only {waited:#}: {:#}", tenant["status"]);
                None
            }
            None => Some(()),
        }
    };
    for _ in 0..5 {
        eventually("a revocation is delivered quickly", &mut revoke_quickly);
    }

    let before = lab.until_reason(TENANT, "shop", "Ready");
    let slow = lab.proxy.on_writes(1, Fault::Delay(Duration::from_secs(5)), is_delivery);
    world.annotate(TENANT, "shop", "rotate", "1");
    assert_eq!(world.until_rotated("shop", "1")["username"], "_shop");
    assert_eq!(lab.proxy.hits(slow), 1);
    world.assert_ready_unchanged(&before);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_edit_is_not_ready_while_the_admin_secret_is_missing() {
        let world = World::builder("no-admin-secret").inspected_often().start();
        world.tenant("shop", &new_database());
        world.delete_admin_secret();
        world.restart_controllers();
        assert_edit_waits(&world, "main", || world.repair_admin_secret());
    }

    #[test]
    #[ignore = "slow"]
    fn a_setting_that_fails_every_login_is_reported_in_the_servers_words() {
        let world = World::builder("preload").inspected_often().start();
        let lab = &world.lab;
        let secret = world.tenant("shop", &new_database());
        world.sql("postgres", "ALTER DATABASE shop SET session_preload_libraries = 'absent'");
        assert!(!world.logs_in(&secret));
        world.check_again("shop");
        let reported = lab.until(TENANT, "shop", "not Ready", is_not_ready);
        world.check_across_restart("shop");
        world.assert_never_ready(&reported);

        let tenant = lab.get(TENANT, "shop");
        assert!(message(&tenant).contains(r#""absent""#), "{}", message(&tenant));
        for object in [tenant, lab.get(DATABASE, &world.database_of("shop"))] {
            assert!(
                !messages(&object).contains("revoke"),
                "a new password does not help: {}",
                messages(&object)
            );
        }
        world.sql("postgres", "ALTER DATABASE shop RESET session_preload_libraries");
        assert!(world.until_usable("shop") == secret);
    }
}
