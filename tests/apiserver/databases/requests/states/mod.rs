//! Tests that a request is carried out, or shown as blocked, whatever state its objects are in.
//!
//! `revoke` and `rotate` test the two requests for a new password, `overlap` the end of a rotation, `withdrawn` requests that
//! change while they wait for the server, and `outdated` a stored password or a server that has gone back in time.

mod outdated;
mod overlap;
mod revoke;
mod rotate;
mod withdrawn;

use harness::eventually_or;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::World;
use harness::world::team::rotating_database;
use serde_json::{Value, json};

/// Whether the server accepts the password in this Secret data. This connects to the database `postgres`, so it also works
/// after the Tenant's own database was dropped or given away.
fn password_works(world: &World, secret: &Value) -> bool {
    let text = |key: &str| secret[key].as_str().unwrap();
    world.server.psql_as(text("username"), text("password"), "postgres", "SELECT 1").is_success()
}

#[track_caller]
fn until_password_is_refused(world: &World, secret: &Value, case: &str) {
    let statuses = || {
        let objects = [INSTANCE, DATABASE, TENANT].into_iter().flat_map(|kind| world.lab.all(kind));
        objects.map(|object| format!("{:#}", object["status"])).collect::<Vec<_>>().join("\n")
    };
    let is_refused = || (!password_works(world, secret)).then_some(());
    eventually_or(&format!("{case}: the old password is refused"), is_refused, statuses);
}

/// Adds a finalizer that no controller removes.
fn add_foreign_finalizer(world: &World, tenant: &str) {
    let mut finalizers = world.lab.get(TENANT, tenant)["metadata"]["finalizers"].clone();
    finalizers.as_array_mut().unwrap().push("example.com/keep".into());
    world.lab.patch(TENANT, tenant, &json!({"metadata": {"finalizers": finalizers}})).unwrap();
}

/// Creates a Tenant and rotates its password, with an overlap of an hour. Returns the old and the new Secret data, which
/// both work.
fn tenant_in_overlap(world: &World, name: &str) -> [Value; 2] {
    let mut spec = rotating_database();
    spec["rotation"]["minOverlap"] = "1h".into();
    let old = world.tenant(name, &spec);
    world.annotate(TENANT, name, "rotate", "1");
    world.until_rotation(name, "OverlapRunning", "");
    [old, world.secret(name)]
}

fn limit_overlap(world: &World, tenant: &str, limit: &str) {
    let rotation = json!({"minOverlap": limit, "maxOverlap": limit});
    world.lab.patch(TENANT, tenant, &json!({"spec": {"rotation": rotation}})).unwrap();
}
