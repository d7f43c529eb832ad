//! A write that waits for admission may land after a new leader has worked. This test records every write in the life of a
//! database, and sends them all again after another controller has moved on.

use std::collections::BTreeSet;
use std::time::Duration;

use harness::fault::Request;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::rest::MERGE;
use harness::world::{World, new_database};
use harness::{eventually, wait_until};
use serde_json::json;

const SECRET: &str = "main-shop-postgresql";

fn kind(write: &Request) -> String {
    format!("{} {}", write.method, write.resource()[0])
}

/// Replaces the controller, and returns all writes so far.
fn change_leader(world: &World) -> Vec<Request> {
    world.lab.until_quiet();
    let mut writes = world.lab.proxy.requests();
    writes.retain(|write| !write.target.contains("dryRun") && write.resource()[0] != "events");
    world.restart_controllers();
    writes
}

/// Sends `writes` as the controller after 30 s, and returns the kinds of those that were stored.
fn land_late(world: &World, writes: &[Request]) -> BTreeSet<String> {
    std::thread::sleep(Duration::from_secs(30));
    let lab = &world.lab;
    let client =
        lab.block_on(covenant::cluster::client::connect(Some(&lab.proxy.kubeconfig), "former")).unwrap();
    let mut stored = BTreeSet::new();
    for write in writes {
        let media_type = if write.method == "PATCH" { MERGE } else { "application/json" };
        let request = http::Request::builder().method(write.method.as_str()).uri(&write.target);
        let request = request.header("content-type", media_type).body(write.body.to_string().into_bytes());
        match lab.block_on(client.request_text(request.unwrap())) {
            Ok(_) => drop(stored.insert(kind(write))),
            Err(kube::Error::Api(status)) if [404, 409, 422].contains(&status.code) => {}
            Err(error) => panic!("{write}: {error}"),
        }
    }
    lab.until_quiet();
    stored
}

#[test]
#[ignore = "slow"]
fn each_kind_of_write_is_harmless_after_a_new_leader_has_worked() {
    let world = World::new("late");
    world.lab.proxy.exempt_from_lag();
    let lab = &world.lab;
    world.patch_spec(INSTANCE, "main", &json!({"defaults": {"reclaimPolicy": "Delete"}}));
    let first = world.tenant("shop", &new_database());
    world.rotate_through_database("shop", "1");
    // The controller deletes an immutable Secret, and creates it again.
    lab.cluster().patch("secret", &lab.namespace, SECRET, &json!({"immutable": true}));
    eventually("it is replaced", || {
        lab.cluster().find("secret", &lab.namespace, SECRET).filter(|secret| secret["immutable"].is_null())
    });

    // The new leader sets another password.
    let writes = change_leader(&world);
    let kinds: BTreeSet<_> = writes.iter().map(kind).collect();
    for expected in [
        "POST secrets",
        "PATCH secrets",
        "DELETE secrets",
        "POST leases",
        "POST postgresqldatabases",
        "PUT postgresqltenants",
    ] {
        assert!(kinds.contains(expected), "{kinds:?}");
    }
    world.rotate_through_database("shop", "2");
    assert_eq!(land_late(&world, &writes), BTreeSet::new());
    assert!(world.logs_in(&world.secret("shop")));

    // The new leader drops the database, and gives its names to another Tenant. Now the creations find their names free.
    let database = world.database_of("shop");
    lab.delete(TENANT, "shop");
    lab.until_gone(DATABASE, &database);
    let writes = change_leader(&world);
    let spec =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop"}});
    let successor = world.tenant("successor", &spec);
    let stored = land_late(&world, &writes);
    assert!(stored.contains("POST secrets"), "{stored:?}");
    assert!(stored.iter().all(|kind| kind.starts_with("POST")), "{stored:?}");
    wait_until("the late Secret is collected", || {
        lab.cluster().find("secret", &lab.namespace, SECRET).is_none()
    });
    lab.until_reason(TENANT, "successor", "Ready");
    assert!(world.logs_in(&successor), "the successor's password");
    assert!(!world.logs_in(&first), "the dropped Tenant's first password");

    // The late Database is left to an administrator. Despite its policy, deleting it must leave the successor's data alone.
    lab.until(DATABASE, &database, "released", |late| late["status"]["phase"] == "Released");
    world.lab.delete_and_wait(DATABASE, &database);
    assert!(world.logs_in(&successor));
}
