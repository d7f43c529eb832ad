//! Tests password revocation while Vault is sealed, and before a restore.

use harness::lab::{DATABASE, TENANT, ready_status};
use harness::world::new_database;
use harness::world::restores::assert_successor_is_left_alone;
use harness::world::team::{condition, rotating_database};
use serde_json::json;

use super::Platform;

const HALF_DONE: &str = "closed the logins and ended their sessions. The new password is not set yet";

#[test]
#[ignore = "slow"]
fn access_ends_while_the_store_is_sealed_and_the_password_comes_after() {
    let platform = Platform::new("bao-sealed");
    let (world, _operator) = (&platform.world, platform.operator());
    world.tenant("shop", &rotating_database());
    let database = world.database_of("shop");

    for (kind, name, round) in [(TENANT, "shop", "first"), (DATABASE, &database, "second")] {
        let before = world.secret("shop");
        world.begin_rotation_held_by_pod(round, round);
        let logins = [before, world.secret("shop")];
        let _sessions = logins.each_ref().map(|login| world.open_session(login, "shop", "SELECT 1"));

        platform.vault.seal();
        world.annotate(kind, name, "revoke", "leak");
        let message = world.until_message(TENANT, "shop", HALF_DONE);
        assert!(message.contains("sealed"), "{message}");
        assert!(!message.contains("may still work"), "{message}");
        world.lab.until(kind, name, "closed", |found| {
            condition(found, "OldPasswordEnded")["reason"] == "LoginsClosed"
        });
        assert_eq!((world.open_logins().as_str(), world.session_count().as_str()), ("", "0"));
        assert_eq!(world.status_of_shop_within("0s").code, 1);

        // A revocation that has started must finish, even if the `revoke` annotation is removed and the controller restarts.
        // So after Vault is unsealed, the controller must still set a new password.
        world.remove_annotation(kind, name, "revoke");
        world.kill();
        platform.vault.unseal();
        world.start();

        assert_eq!(world.status_of_shop_within("2m").code, 0);
        assert!(world.logs_in(&world.secret("shop")), "the new password");
        assert!(!logins.iter().any(|login| world.logs_in(login)), "the two revoked passwords");
        world.lab.until(DATABASE, &database, "cleared", |found| found["status"]["loginWasOpen"].is_null());
    }
}

#[test]
#[ignore = "slow"]
fn a_sealed_store_neither_lifts_a_lock_nor_replays_an_old_annotation() {
    let platform = Platform::new("bao-locked");
    let (world, _operator) = (&platform.world, platform.operator());
    let (leaked, database) = (world.tenant("shop", &new_database()), world.database_of("shop"));
    let _session = world.open_session(&leaked, "shop", "SELECT 1");
    world.sql("postgres", "ALTER ROLE shop NOLOGIN");
    platform.vault.seal();
    world.annotate(DATABASE, &database, "revoke", "leak");
    world.until_message(DATABASE, &database, HALF_DONE);
    assert_eq!(world.session_count(), "0");
    platform.vault.unseal();
    world.until_message(TENANT, "shop", "ALTER ROLE … LOGIN");
    assert_eq!(world.open_logins(), "");
    world.sql("postgres", "ALTER ROLE shop LOGIN");
    assert_eq!(world.status_of_shop_within("2m").code, 0);
    let current = world.secret("shop");
    assert!(world.logs_in(&current), "the new password");
    assert!(!world.logs_in(&leaked), "the revoked password");

    // The controller must not revoke the password again because of the old `revoke` annotation. Only the Database's status
    // and Vault record that the revocation is done. Hide both records: clear the status fields and seal Vault.
    world.kill();
    platform.vault.seal();
    world.lab.patch_status(DATABASE, &database, &json!({"revocation": null, "identity": null}));
    world.start();
    world.lab.until_reason(DATABASE, &database, "CredentialStoreFailed");
    assert!(world.logs_in(&current));
    platform.vault.unseal();
    let bound = world.until_answered(DATABASE, &database, "revocation", "leak");
    assert_eq!(ready_status(&bound), "True");
    assert!(world.logs_in(&current));
}

/// Vault is not restored with the cluster, so the restored Database finds the successor's working password there.
#[test]
#[ignore = "slow"]
fn a_restored_tenant_cannot_take_back_a_database_that_another_tenant_now_uses() {
    let platform = Platform::new("bao-successor");
    let _operator = platform.operator();
    assert_successor_is_left_alone(&platform.world);
}
