//! A database is *spared*, not dropped, if a second Database object uses it. That must hold despite failed reads and crashes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, TENANT, message, uid};
use harness::wait_until;
use harness::world::fixtures::until_event;
use harness::world::guest_of;
use harness::world::wired::{controller_killer, is_credential};
use serde_json::json;

use super::{
    WARNING, assert_has_row, create_original, import, until_spared, without_instance, world_with_alias,
};

fn lists_databases(read: &Request) -> bool {
    read.resource() == ["postgresqldatabases"]
}

#[test]
#[ignore = "slow"]
fn a_failed_search_for_duplicates_delays_the_drop_but_no_revocation_or_namespace_deletion() {
    let world = &world_with_alias("duplicate-unknown");
    let lab = &world.lab;
    let (database, login) = create_original(world, "shop", "Delete");
    let (alone, leaked) = create_original(world, "alone", "Delete");
    let unselected = lab.proxy.on_reads(usize::MAX, Fault::Answer(500), |read| {
        lists_databases(read) && !read.target.contains("fieldSelector")
    });
    lab.proxy.on_reads(usize::MAX, Fault::Answer(429), |read| {
        lists_databases(read) && read.target.contains("spec.loginRole")
    });
    import(world, "moved", "alias", &login);
    lab.until_reason(DATABASE, "moved", "Conflict");

    lab.delete_namespace(&lab.namespace);
    let waiting = world.until_message(DATABASE, &alone, "status 429");
    assert!(waiting.starts_with(WARNING), "{waiting}");
    assert!(waiting.contains("abandon"), "{waiting}");
    world.annotate(DATABASE, &alone, "revoke", "1");
    world.until_answered(DATABASE, &alone, "revocation", "1");
    assert!(!world.logs_in(&leaked));
    assert_eq!(world.databases_and_roles("alone"), (1, 1));
    lab.until_namespace_gone(&lab.namespace);
    assert_eq!(lab.proxy.hits(unselected), 0, "Databases were listed without a field selector");

    without_instance(world, "alias", || {
        lab.proxy.clear();
        lab.until_gone(DATABASE, &alone);
        let waiting = world.until_message(DATABASE, &database, "\"alias\"");
        for part in [WARNING, "Repair that Instance", "even with reclaimPolicy Retain", "abandon=true"] {
            assert!(waiting.contains(part), "{waiting}");
        }
        assert!(!waiting.contains("moved"), "the team reads this: {waiting}");
    });
    until_spared(world, &database, "moved", &login);
    assert_eq!(world.databases_and_roles("alone"), (0, 0));
}

#[test]
#[ignore = "slow"]
fn a_spared_database_gets_its_revocation_and_ends_its_grants() {
    let world = &world_with_alias("duplicate-owed");
    let lab = &world.lab;
    world.restrict_public_schema();
    let (database, leaked) = create_original(world, "shop", "Delete");
    let grants = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    world.patch_spec(TENANT, "shop", &json!({"grants": grants}));
    let guest = world.tenant("reports", &guest_of("shop"));
    import(world, "moved", "alias", &leaked);
    // The new password cannot be stored, so the revocation stays owed after the drop is spared.
    let credential = uid(&lab.get(DATABASE, &database));
    lab.proxy.on_writes(usize::MAX, Fault::Answer(500), move |write| {
        is_credential(write) && write.target.contains(&credential)
    });
    without_instance(world, "main", || {
        lab.delete(TENANT, "shop");
        lab.until(DATABASE, &database, "deleted", |database| database["status"]["phase"] == "Deleting");
        world.annotate(DATABASE, &database, "revoke", "1");
        assert!(world.logs_in(&leaked), "the owner before the revocation");
        assert!(world.logs_in(&guest), "the guest before its grant ends");
    });

    let waiting = world.until_message(DATABASE, &database, "waits until Covenant revokes the password");
    assert!(waiting.starts_with("The data is kept"), "{waiting}");
    lab.proxy.clear();

    lab.until_gone(DATABASE, &database);
    until_event(world, &database, "The import needs the new password");
    assert!(!world.logs_in(&leaked), "the revoked password");
    assert!(!world.logs_in(&guest), "the former guest");
    world.sql("postgres", "ALTER ROLE shop PASSWORD 'chosen'");
    let login = json!({"database": "shop", "username": "shop", "password": "chosen"});
    super::store_credential(world, "moved", &login);
    lab.until_reason(DATABASE, "moved", "Available");
    assert_has_row(world, &login);
}

#[test]
#[ignore = "slow"]
fn a_crash_at_any_write_does_not_turn_sparing_into_a_drop() {
    let world = Arc::new(world_with_alias("duplicate-crash"));
    let lab = &world.lab;
    lab.proxy.exempt_from_lag();
    let (database, login) = create_original(&world, "shop", "Delete");
    import(&world, "moved", "alias", &login);
    // A foreign finalizer keeps the last status in view.
    let finalizers = json!([lab.get(DATABASE, &database)["metadata"]["finalizers"][0], "example.com/hold"]);
    lab.patch(DATABASE, &database, &json!({"metadata": {"finalizers": finalizers}})).unwrap();
    lab.until_quiet();

    // Each controller gets one write further than the last, until one finishes the deletion.
    let is_released =
        || lab.get(DATABASE, &database)["metadata"]["finalizers"] == json!(["example.com/hold"]);
    world.kill();
    lab.delete(TENANT, "shop");
    let mut crashes = 0;
    for passing in [0, 1, 1, 1, 1, 1, 1, 2, usize::MAX] {
        let seen = AtomicUsize::new(0);
        let name = database.clone();
        let rule = lab.proxy.on_writes(
            1,
            Fault::KillBefore(controller_killer(&Arc::downgrade(&world))),
            move |write| write.target.contains(&name) && seen.fetch_add(1, Ordering::Relaxed) == passing,
        );
        world.start();
        wait_until("a crash, or the end", || !world.is_running() || is_released());
        crashes += lab.proxy.hits(rule);
        assert_has_row(&world, &login);
        if is_released() {
            break;
        }
    }
    assert!(crashes >= 4, "{crashes}");
    let last = message(&lab.get(DATABASE, &database));
    assert!(last.starts_with("The data was kept"), "{last}");
    assert!(lab.proxy.requests().iter().all(|write| !write.body.to_string().contains("DropStarted")));
}
