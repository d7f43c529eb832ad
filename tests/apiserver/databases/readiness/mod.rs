//! Tests that a Tenant is Ready only while the login in its Secret works, even after accidents in PostgreSQL or the
//! credential store.

mod evidence;
mod guards;
mod passing_failures;

use std::sync::Arc;

use covenant::pki::{Authority, LeafRequest};
use covenant::process::clock;
use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, INSTANCE, TENANT, message, ready_reason, ready_status};
use harness::statements::statements;
use harness::world::fixtures::import;
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use jiff::SignedDuration;
use serde_json::json;

fn world_with_shop(id: &str) -> World {
    let world = World::builder(id).inspected_often().start();
    world.tenant("shop", &new_database());
    world
}

#[test]
#[ignore = "slow"]
fn an_edit_during_a_delivery_is_reported_only_once_the_secret_has_it() {
    let world = world_with_shop("edited");
    let (lab, cluster, namespace) = (&world.lab, world.lab.cluster(), world.lab.namespace.clone());
    let edit = |value: &str| json!({"spec": {"delivery": {"labels": {"edit": value}}}});
    let delivers = |write: &Request, value: &str| write.body["metadata"]["labels"]["edit"] == value;
    let edit_again = move || drop(cluster.patch(TENANT, &namespace, "shop", &edit("second")));
    lab.proxy.on_writes(1, Fault::First(Arc::new(edit_again)), move |write| delivers(write, "first"));
    lab.patch(TENANT, "shop", &edit("first")).unwrap();
    lab.until(TENANT, "shop", "both edits are observed", |found| found["status"]["observedGeneration"] == 3);

    let requests = lab.proxy.requests();
    let reported = requests.iter().position(|write| write.body["status"]["observedGeneration"] == 3).unwrap();
    assert!(requests[..reported].iter().any(|write| delivers(write, "second")));
}

#[test]
#[ignore = "slow"]
fn logins_are_verified_when_the_server_has_restarted() {
    let world = world_with_shop("restored");
    let verifier = world.sql("postgres", "SELECT rolpassword FROM pg_authid WHERE rolname = 'shop'");
    world.rotate_through_database("shop", "1");
    world.lab.until_quiet();
    // Restore the old password and restart PostgreSQL, as a restore from a backup would. The controller must notice the
    // restart and test the login again, although it never saw the server down.
    world.sql("postgres", &format!("ALTER ROLE shop PASSWORD '{verifier}'"));
    world.server.restart().unwrap();
    world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_password_that_is_set_and_cannot_be_stored_ends_readiness() {
    let world = world_with_shop("unstored");
    let stores_current_password = |write: &Request| {
        write.target.contains("/covenant-credentials/") && write.body["data"]["next-password"].is_null()
    };
    world.lab.proxy.on_writes(usize::MAX, Fault::Answer(503), stores_current_password);
    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");
    world.until_message(TENANT, "shop", "refuses the credentials in the Secret");
    world.lab.proxy.clear();
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn no_password_is_replaced_while_delivery_is_refused() {
    let world = world_with_shop("unguarded");
    let (first, database) = (world.secret("shop"), world.database_of("shop"));
    world.kill();
    // The controller delivers Secrets only after a dry run of a new namespace has shown that its admission policy is in place.
    let is_guard = |write: &Request| write.target.starts_with("/api/v1/namespaces?");
    world.lab.proxy.on_writes(usize::MAX, Fault::Answer(403), is_guard);
    world.annotate(DATABASE, &database, "rotate", "1");
    world.start();
    world.until_message(DATABASE, &database, "the old password stays valid");
    assert!(world.logs_in(&first));
    world.lab.proxy.clear();
    world.until_answered(TENANT, "shop", "rotation", "1");
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_lost_password_ends_readiness_once_the_secret_is_gone_too() {
    let world = world_with_shop("both-gone");
    world.kubectl_on_credential("shop", "delete", &[]);
    world.restart_controllers();
    world.lab.until_reason(DATABASE, &world.database_of("shop"), "CredentialLost");
    world.until_usable("shop");
    world.kubectl_in_namespace(&["delete", "secret", "main-shop-postgresql"]);
    let tenant = world.lab.until_reason(TENANT, "shop", "DeliveryFailed");
    assert_eq!(ready_status(&tenant), "False");
    world.lab.follow(&message(&tenant), "covenant revoke");
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_role_and_database_that_were_created_again_are_ready_only_with_a_password() {
    let world = world_with_shop("recreated");
    world.sql("postgres", "DROP DATABASE shop; DROP ROLE shop");
    world.lab.until_reason(TENANT, "shop", "DatabaseLost");
    world.sql("postgres", "CREATE ROLE shop LOGIN; GRANT shop TO administrator WITH ADMIN OPTION; CREATE DATABASE shop OWNER shop");
    let message = world.until_message(TENANT, "shop", "COMMENT ON ROLE");
    assert_eq!(ready_reason(&world.lab.get(TENANT, "shop")), "CredentialRefused");
    world.follow_sql("postgres", &message, "COMMENT ON ROLE");
    world.lab.follow(&world.until_message(TENANT, "shop", "To set a new one"), "covenant revoke");
    world.until_usable("shop");
}

/// Creates a test environment in which the Tenant `shop` has rotated once, so that its Secret has the second login role,
/// `_shop`.
fn world_on_twin(id: &str) -> World {
    let world = world_with_shop(id);
    world.lab.patch(TENANT, "shop", &json!({"spec": rotating_database()})).unwrap();
    world.switch_login("shop", "1");
    world
}

#[test]
#[ignore = "slow"]
fn a_server_from_before_the_last_switch_is_repaired_by_a_revocation() {
    let world = world_on_twin("restored-twin");
    world.switch_login("shop", "2");
    world.sql("postgres", "ALTER ROLE shop NOLOGIN PASSWORD NULL; ALTER ROLE _shop LOGIN PASSWORD 'earlier'");
    world.server.restart().unwrap();
    world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_usable("shop");
    assert_eq!(world.open_logins(), "shop");
}

#[test]
#[ignore = "slow"]
fn an_expired_ca_ends_readiness() {
    let world = world_with_shop("expired");
    let hours = |hours| clock::now() + SignedDuration::from_hours(hours);
    for (valid_until, reason) in [(hours(-1), "ConnectionNotSecure"), (hours(9), "Ready")] {
        let ca = Authority::new("ca", hours(-9), valid_until).unwrap();
        let request = LeafRequest::serving("localhost", hours(-2), hours(5)).dns_name("localhost");
        let pair = ca.issue(request).unwrap();
        world.server.write("server.crt", &pair.cert_pem).unwrap();
        world.server.write("server.key", pair.key_pem.pem()).unwrap();
        world.server.restart().unwrap();

        let (user, password) = (&world.server.administrator, &world.server.administrator_password);
        world.admin_secret("main", &json!({"username": user, "password": password, "ca.crt": ca.cert_pem()}));
        let by_name = json!({"spec": {"endpoint": {"hostaddr": null, "addressPolicy": "Resolve"}}});
        world.lab.patch(INSTANCE, "main", &by_name).unwrap();

        world.until_message(
            INSTANCE,
            "main",
            if reason == "Ready" { "valid only until" } else { "has expired" },
        );
        world.lab.until_reason(TENANT, "shop", reason);
    }
}

#[test]
#[ignore = "slow"]
fn a_database_that_passes_to_another_owner_ends_readiness() {
    let world = world_with_shop("reassigned");
    import(&world);
    world.tenant("old", &json!({"databaseRef": {"name": "old"}}));
    world.tenant("copy", &new_database());
    // Make the role `copy` the owner of the databases `shop` and `old`. Their Tenants can still log in, so the controller
    // notices the change only if it checks who owns each database.
    world.sql("postgres", "GRANT CONNECT ON DATABASE shop TO PUBLIC");
    world.sql("copy", "REASSIGN OWNED BY shop, old TO copy");
    for tenant in ["shop", "old"] {
        let lost = world.lab.until_reason(TENANT, tenant, "DatabaseLost");
        world.sql("postgres", &statements(&message(&lost)).concat());
        world.lab.until_reason(TENANT, tenant, "Ready");
    }
}

#[test]
#[ignore = "slow"]
fn an_owner_that_acts_as_another_role_stays_ready() {
    let world = world_with_shop("set-role");
    world.sql("postgres", "CREATE ROLE writers ROLE shop; ALTER ROLE shop SET role = writers");
    // Delete the controller's own copy of the password, so that it has to test the login from the Tenant's Secret instead.
    world.kubectl_on_credential("shop", "delete", &[]);
    world.restart_controllers();
    world.lab.until_reason(DATABASE, &world.database_of("shop"), "CredentialLost");
    world.lab.until_quiet();
    assert_eq!(ready_reason(&world.lab.get(TENANT, "shop")), "Ready");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn twin_works_again_once_its_recreated_owner_has_the_marker() {
        let world = world_on_twin("recreated-twin");
        let again = "CREATE ROLE shop; GRANT shop TO administrator WITH ADMIN OPTION; CREATE DATABASE shop OWNER shop";
        world.sql("postgres", &format!("DROP DATABASE shop; DROP ROLE shop; {again}"));
        let message = world.until_message(TENANT, "shop", "COMMENT ON ROLE");
        world.follow_sql("postgres", &message, "COMMENT ON ROLE");
        world.lab.until_reason(TENANT, "shop", "Ready");
        world.sql_as(&world.secret("shop"), "CREATE TABLE t ()");

        world.sql("postgres", "DROP ROLE _shop");
        world.lab.until_reason(TENANT, "shop", "CredentialRefused");
        world.annotate(TENANT, "shop", "revoke", "1");
        world.until_usable("shop");
    }

    #[test]
    #[ignore = "slow"]
    fn an_extension_that_an_administrator_has_installed_is_noticed() {
        let world = world_with_shop("installed");
        world.patch_spec(TENANT, "shop", &json!({"extensions": ["earthdistance"]}));
        let tenant = world.lab.until_reason(TENANT, "shop", "ExtensionNotAvailable");
        world.follow_sql("shop", &message(&tenant), "CREATE EXTENSION");
        world.until_usable("shop");
    }
}
