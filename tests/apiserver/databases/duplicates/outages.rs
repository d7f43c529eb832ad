//! A duplicate import while the Instance of the original is not Ready.

use harness::fault::Fault;
use harness::lab::{DATABASE, INSTANCE, ready_reason};
use harness::wait_until;
use serde_json::json;

use super::{create_original, import, without_instance, world_with_alias};

#[test]
#[ignore = "slow"]
fn a_refused_duplicate_stays_refused_when_it_gets_retain_during_an_outage() {
    let world = &world_with_alias("duplicate-edited");
    let lab = &world.lab;
    let (_, login) = create_original(world, "shop", "Retain");
    import(world, "second", "alias", &login);
    lab.until_reason(DATABASE, "second", "Conflict");

    without_instance(world, "main", || {
        let edited = lab.patch(DATABASE, "second", &json!({"spec": {"reclaimPolicy": "Retain"}})).unwrap();

        let checked = lab.until(DATABASE, "second", "checked", |database| {
            database["status"]["observedGeneration"] == edited["metadata"]["generation"]
        });
        assert_eq!(ready_reason(&checked), "Conflict");
    });
}

#[test]
#[ignore = "slow"]
fn a_refused_duplicate_stays_refused_through_an_upgrade_during_an_outage() {
    let world = &world_with_alias("duplicate-upgraded");
    let lab = &world.lab;
    let (original, login) = create_original(world, "shop", "Retain");
    import(world, "second", "alias", &login);
    let refused = lab.until_reason(DATABASE, "second", "Conflict");
    assert_eq!(refused["status"]["duplicateOf"], original);

    without_instance(world, "main", || {
        world.kill();
        world.store_status_of_0_1_4("second");
        world.start();

        lab.until(DATABASE, "second", "recorded", |found| found["status"]["duplicateOf"] == original);

        // From now on, the message decides nothing.
        world.kill();
        let mut conditions = refused["status"]["conditions"].clone();
        conditions[0]["message"] = json!("Other words.");
        lab.patch_status(DATABASE, "second", &json!({"conditions": conditions}));
        world.start();
        world.until_message(DATABASE, "second", "already manages");
    });
    world.assert_ready_unchanged(&refused);

    world.release("shop");
    lab.delete_and_wait(DATABASE, &original);
    assert!(lab.until_reason(DATABASE, "second", "Available")["status"]["duplicateOf"].is_null());
}

#[test]
#[ignore = "slow"]
fn a_new_import_asks_a_server_that_was_unreachable_but_never_with_a_withdrawn_credential() {
    let world = &world_with_alias("duplicate-restart");
    let lab = &world.lab;
    let (_, login) = create_original(world, "shop", "Retain");
    world.server.stop().unwrap();
    world.restart_controllers();
    lab.until_reason(INSTANCE, "main", "ServerUnreachable");
    // An Instance is not inspected while it lacks its finalizer, so only `alias` learns that the server is back.
    let refusal = lab.proxy.on_writes(usize::MAX, Fault::Answer(500), |write| {
        write.resource() == ["postgresqlinstances", "main"]
    });
    lab.patch(INSTANCE, "main", &json!({"metadata": {"finalizers": null}})).unwrap();
    wait_until("the finalizer is refused", || lab.proxy.hits(refusal) > 0);
    import(world, "second", "alias", &login);

    world.server.restart().unwrap();

    lab.until_reason(DATABASE, "second", "Conflict");
    assert_eq!(ready_reason(&lab.get(INSTANCE, "main")), "ServerUnreachable");

    // The credential that the controller has read before would still work, and reveal this duplicate. But it is withdrawn,
    // and the last inspection of `main` has not seen this start of the server.
    let set_secret = json!({"adminCredentialRef": {"name": "misspelt"}});
    world.patch_spec(INSTANCE, "main", &set_secret);
    lab.proxy.clear();
    world.until_message(INSTANCE, "main", "misspelt");
    import(world, "third", "alias", &login);
    lab.until_reason(DATABASE, "third", "Available");
}

#[test]
#[ignore = "slow"]
fn a_new_duplicate_is_refused_while_the_first_instance_cannot_log_in() {
    let world = &world_with_alias("duplicate-unseen");
    let (_, login) = create_original(world, "shop", "Retain");

    without_instance(world, "main", || {
        import(world, "second", "alias", &login);

        world.lab.until_reason(DATABASE, "second", "Conflict");
    });
}
