//! Tests that a request is carried out, or shown as blocked, whatever state its objects are in.
//!
//! `rotate` tests the request for a new password, `overlap` the end of a rotation, `withdrawn` requests that
//! change while they wait for the server, and `outdated` a stored password or a server that has gone back in time.
//! For `revoke`, see `revocation::any_state`.

mod outdated;
mod overlap;
mod rotate;
mod withdrawn;

use harness::lab::TENANT;
use harness::world::World;
use harness::world::team::rotating_database;
use serde_json::Value;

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
