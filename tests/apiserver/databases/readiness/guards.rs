//! A password that does not work is neither delivered nor reported as Ready.

use harness::fault::Fault;
use harness::lab::{DATABASE, TENANT};
use harness::world::evidence::has_reason;
use harness::world::{World, new_database};

const SECRET: &str = "main-shop-postgresql";

/// With both writes failing, only the controller's memory says that it has ended the password in the Secret.
#[test]
#[ignore = "slow"]
fn a_replaced_password_ends_readiness_although_neither_secret_nor_database_can_be_written() {
    let world = World::new("two-writes");
    let lab = &world.lab;
    let old = world.tenant("shop", &new_database());
    lab.proxy.on_writes(usize::MAX, Fault::Answer(503), |write| {
        let is_delivery = write.resource() == ["secrets", SECRET] && !write.target.contains("dryRun");
        is_delivery || (write.body["kind"] == DATABASE && write.body["status"]["rotation"] == "1")
    });

    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");

    let reported = lab.until_reason(TENANT, "shop", "DeliveryPending");
    assert_eq!(world.secret("shop"), old);
    assert!(!world.logs_in(&old));
    world.assert_never_ready(&reported);
    lab.proxy.clear();
    world.until_usable("shop");
}

#[test]
#[ignore = "slow"]
fn a_deleted_secret_does_not_return_with_a_password_that_the_server_lacks() {
    let world = World::new("unset-password");
    let database = world.provision_database("shop");
    // The replacement of a lost credential is stored first, and the lock keeps it from the server.
    world.kubectl_on_credential("shop", "delete", &[]);
    let lock =
        world.open_session(&world.administrator(), "postgres", "BEGIN; ALTER ROLE shop CONNECTION LIMIT 50");
    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_message(DATABASE, &database, "transaction");
    // A new controller does not know which login was delivered last.
    world.kill();
    world.kubectl_in_namespace(&["delete", "secret", SECRET]);

    world.start();

    world.lab.until(TENANT, "shop", "reported or delivered", |tenant| {
        has_reason(tenant, "DeliveryFailed") || world.find_secret("shop").is_some()
    });
    assert!(world.find_secret("shop").is_none(), "the Secret is back");
    drop(lock);
    world.until_usable("shop");
}
