//! Tests rotating a password that is stored in Vault.

use std::sync::Arc;

use harness::lab::{DATABASE, TENANT};
use harness::world::new_database;
use harness::world::team::rotating_database;
use harness::world::wire::Fault;
use harness::{operator, wait_until};

use super::Platform;
use super::proxy::VaultProxy;

#[test]
#[ignore = "slow"]
fn the_old_login_waits_for_the_operator_and_a_revocation_does_not() {
    let platform = Platform::new("bao-twin");
    let (world, operator) = (&platform.world, platform.operator());
    // The logins alternate between `shop` and `_shop`. Only the External Secrets Operator can update the Secret.
    let first = world.tenant("shop", &rotating_database());
    drop(operator);
    world.annotate(TENANT, "shop", "rotate", "1");
    world.lab.until_reason(TENANT, "shop", "DeliveryPending");
    assert!(world.logs_in(&first));
    assert_eq!(world.open_logins(), "_shop shop");
    let operator = platform.operator();
    let second = world.until_rotated("shop", "1");
    assert_eq!(second["username"], "_shop");
    assert!(world.logs_in(&second), "the new login");
    assert!(!world.logs_in(&first), "the retired login");

    // Only a running operator reports that the store is broken.
    operator::break_store(&world.lab);
    drop(operator);
    world.annotate(TENANT, "shop", "revoke", "1");
    wait_until("the leaked password is refused", || !world.logs_in(&second));
    world.lab.until_reason(TENANT, "shop", "DeliveryPending");
}

#[test]
#[ignore = "slow"]
fn a_store_that_is_sealed_in_the_middle_of_a_rotation_ends_readiness() {
    let platform = Platform::new("bao-midway");
    let (world, _operator, proxy) =
        (&platform.world, platform.operator(), VaultProxy::start(&platform.vault));
    world.restart_with(platform.vault.flags(&[&proxy.flag]));
    let first = world.tenant("shop", &new_database());

    let (vault, crashed) = (platform.vault.clone(), Arc::downgrade(world));
    let seal = move || {
        vault.seal();
        crashed.upgrade().inspect(|world| world.kill());
    };
    // The first write stores the next password. Crash before the second makes it current, when the server already has it.
    proxy.fail_after(1, Fault::KillBefore(Arc::new(seal)));
    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");
    wait_until("the controller is killed", || proxy.has_failed() && !world.is_running());

    world.start();
    assert!(world.until_message(TENANT, "shop", "refuses the credentials").contains("sealed"));
    assert!(!world.logs_in(&first));

    platform.vault.unseal();
    world.lab.until_reason(TENANT, "shop", "Ready");
    assert!(world.logs_in(&world.secret("shop")));
}
