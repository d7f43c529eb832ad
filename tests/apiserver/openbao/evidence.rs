//! Tests that a sealed Vault never makes a Tenant Ready.

use harness::lab::TENANT;
use harness::world::{evidence, new_database};

use super::Platform;

/// The new password works on the server, and the old Secret looks whole. Together they must not count as Ready.
#[test]
#[ignore = "slow"]
fn a_revocation_whose_password_is_not_delivered_stays_not_ready_while_vault_is_sealed() {
    let platform = Platform::new("bao-undelivered");
    let (world, operator) = (&platform.world, platform.operator());
    let leaked = world.tenant("shop", &new_database());
    drop(operator);
    world.annotate(TENANT, "shop", "revoke", "1");
    let reported = world.lab.until_reason(TENANT, "shop", "DeliveryPending");
    world.check_again("shop");
    assert_eq!(world.secret("shop"), leaked);
    assert!(!world.logs_in(&leaked));

    platform.vault.seal();
    let _operator = platform.operator();
    world.check_across_restart("shop");
    assert!(world.secret("shop") == leaked);
    world.assert_never_ready(&reported);
    assert_eq!(world.status_of_shop_within("1s").code, 1);

    platform.vault.unseal();
    assert!(world.until_usable("shop") != leaked);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_edit_is_not_ready_while_vault_is_sealed() {
        let platform = Platform::new("bao-edit");
        let _operator = platform.operator();
        evidence::assert_edit_waits_for_the_store(&platform.world, &*platform.vault);
    }

    #[test]
    #[ignore = "slow"]
    fn a_sealed_vault_hides_neither_a_lost_database_nor_a_refused_password() {
        let platform = Platform::new("bao-hidden");
        let _operator = platform.operator();
        evidence::assert_lost_database_stays_reported(&platform.world, &*platform.vault);
        evidence::assert_refused_password_stays_reported(&platform.world, &*platform.vault);
    }
}
