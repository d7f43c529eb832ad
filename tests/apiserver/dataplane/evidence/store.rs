//! Tests faults that meet a failing credential store. The tests of OpenBao run the same scenarios with a sealed Vault.

use covenant::api::names::ROTATED_AT_ANNOTATION;
use serde_json::json;

use super::{messages, world};
use crate::binding::lab::{DATABASE, TENANT, uid};
use crate::dataplane::backup::CREDENTIALS;
use crate::dataplane::world::{World, new_database};

/// A credential store that a test can break.
pub trait Store {
    /// A word of the error that Covenant gets from the broken store.
    const ERROR: &str;

    /// Makes the Tenant's stored credential unreadable.
    fn fail(&self, tenant: &str);

    fn recover(&self, tenant: &str);
}

/// The Secrets in `covenant-credentials`.
impl Store for World {
    const ERROR: &str = ROTATED_AT_ANNOTATION;

    fn fail(&self, tenant: &str) {
        set_time_of_change(self, tenant, "unreadable");
    }

    fn recover(&self, tenant: &str) {
        set_time_of_change(self, tenant, "2026-01-01T00:00:00Z");
    }
}

fn set_time_of_change(world: &World, tenant: &str, time: &str) {
    let name = uid(&world.lab.get(DATABASE, &world.database_of(tenant)));
    let edit = json!({"metadata": {"annotations": {ROTATED_AT_ANNOTATION: time}}});
    world.lab.plane().patch("secret", CREDENTIALS, &name, &edit);
}

/// Adds a key to `delivery` of the Tenant `shop` while an outage with this `error` keeps it from the Secret.
pub(super) fn assert_edit_waits(world: &World, error: &str, recover: impl FnOnce()) {
    let edit = json!({"spec": {"delivery": {"keys": {"DB_HOST": "${host}"}}}});
    let edited = world.lab.patch(TENANT, "shop", &edit).unwrap();
    world.check_across_restart("shop");
    assert!(world.secret("shop")["DB_HOST"].is_null(), "the outage does not keep the key from the Secret");
    world.assert_never_ready(&edited);
    assert_eq!(world.wait_for_shop("1s").code, 1);
    world.lab.until(TENANT, "shop", "says why", |tenant| messages(tenant).contains(error));

    recover();
    assert_eq!(world.until_usable("shop")["DB_HOST"], "localhost");
}

pub fn assert_edit_waits_for_the_store<S: Store>(world: &World, store: &S) {
    world.tenant("shop", &new_database());
    store.fail("shop");
    assert_edit_waits(world, S::ERROR, || store.recover("shop"));
}

pub fn assert_lost_database_stays_reported(world: &World, store: &impl Store) {
    world.tenant("lost", &new_database());
    world.sql("postgres", "DROP DATABASE lost WITH (FORCE)");
    assert_reason_outlasts_outages(world, store, "lost", "DatabaseLost");
    world.sql("postgres", "CREATE DATABASE lost OWNER lost");
    world.until_usable("lost");
}

pub fn assert_refused_password_stays_reported(world: &World, store: &impl Store) {
    world.tenant("refused", &new_database());
    world.sql("postgres", "ALTER ROLE refused PASSWORD 'other'");
    assert_reason_outlasts_outages(world, store, "refused", "CredentialRefused");
    world.ask(TENANT, "refused", "revoke", "1");
    world.until_usable("refused");
}

/// Lets the store fail, then the server too, and brings them back in the same order.
fn assert_reason_outlasts_outages(world: &World, store: &impl Store, tenant: &str, reason: &str) {
    world.check_again(tenant);
    let reported = world.lab.until_reason(TENANT, tenant, reason);
    store.fail(tenant);
    world.check_across_restart(tenant);
    world.assert_ready_unchanged(&reported);

    world.server.stop().unwrap();
    world.check_again(tenant);
    store.recover(tenant);
    world.check_across_restart(tenant);
    world.server.restart().unwrap();
    world.check_again(tenant);
    world.assert_ready_unchanged(&reported);
}

#[test]
fn an_edit_is_not_ready_while_the_store_keeps_it_from_the_secret() {
    let world = world("unwritten-edit");
    assert_edit_waits_for_the_store(&world, &world);
}

#[test]
#[ignore = "slow"]
fn a_failing_store_does_not_hide_a_lost_database() {
    let world = world("hidden-loss");
    assert_lost_database_stays_reported(&world, &world);
}

#[test]
#[ignore = "slow"]
fn a_failing_store_does_not_hide_a_refused_password() {
    let world = world("hidden-refusal");
    assert_refused_password_stays_reported(&world, &world);
}
