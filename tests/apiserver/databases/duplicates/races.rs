//! The server or the namesakes change while an import or a drop looks for a duplicate.

use harness::fault::Gate;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::wire::Wire;
use harness::world::wired::hold_last;
use harness::world::{World, instance_spec};
use serde_json::json;

use super::{create_original, duplicate, duplicate_and, import, until_spared};

/// A reading needs a new login, and then asks when the server started.
const READING: [&str; 2] = ["user\0administrator\0", "AS is_writable"];

#[test]
#[ignore = "slow"]
fn a_search_for_duplicates_looks_at_the_server_and_the_namesakes_again() {
    let (world, main) = World::builder("duplicate-races").start_wired();
    let lab = &world.lab;
    let alias = Wire::start(world.server.port);
    let mut spec = instance_spec("main", alias.port);
    spec["endpoint"]["sslMode"] = "disable".into();
    lab.create(INSTANCE, "alias", &spec);
    let (first, login) = create_original(&world, "shop", "Delete");

    // A restart between the readings makes one server look like two.
    let held = hold_last(&main, &READING, || import(&world, "refused", "alias", &login));
    world.fake_restart();
    drop(held);
    lab.until_reason(DATABASE, "refused", "Conflict");
    lab.delete_and_wait(DATABASE, "refused");

    duplicate(&world, "second", &login);
    let held = hold_last(&alias, &READING, || lab.delete(TENANT, "shop"));
    world.fake_restart();
    drop(held);
    until_spared(&world, &first, "second", &login);

    // A namesake arrives after the drop of an import was allowed to start.
    let gate = Gate::default();
    lab.proxy.on_writes(usize::MAX, gate.fault(), |write| {
        write.body["status"].to_string().contains("DropStarted")
    });
    lab.delete(DATABASE, "second");
    gate.until_holding();
    import(&world, "third", "main", &login);
    gate.open();
    until_spared(&world, "second", "third", &login);
    lab.until_reason(DATABASE, "third", "Available");

    // A namesake leaves while its server is read.
    duplicate_and(&world, "fourth", &login, || lab.set_reclaim_policy("fourth", "Retain"));
    let held = hold_last(&alias, &READING, || lab.delete(DATABASE, "third"));
    // Delete it first. Otherwise the controller can add its finalizer again, and the namesake is still there for the drop.
    lab.delete(DATABASE, "fourth");
    lab.patch_if_there(DATABASE, "fourth", &json!({"metadata": {"finalizers": null}}));
    drop(held);
    lab.until_gone(DATABASE, "third");
    assert_eq!(world.databases_and_roles("shop"), (0, 1));
}
