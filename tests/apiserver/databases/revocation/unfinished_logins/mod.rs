//! Tests the wait for the logins that are under way when a role is closed: what it waits for, whom it signals, and when it ends.

mod lost_membership;
mod neighbours;
mod reopening;
mod rotations;
mod signals;
mod waits;

use harness::lab::TENANT;
use harness::wait_until;
use harness::world::World;
use harness::world::held_login::HeldLogin;
use harness::world::team::Session;
use serde_json::Value;

const WAITING: &str = "logins that began earlier";
/// An `authentication_timeout` that outlasts every wait of a test, so that the bound cannot make the test pass.
const NEVER: &str = "10min";

fn set_authentication_timeout(world: &World, time: &str) {
    world.sql(
        "postgres",
        &format!("ALTER SYSTEM SET authentication_timeout = '{time}'; SELECT pg_reload_conf()"),
    );
    wait_until("the setting is loaded", || world.sql("postgres", "SHOW authentication_timeout") == time);
}

/// Creates the database `lobby`, to which every role may connect, and locks it. Covenant's own logins are not affected.
fn lock_lobby(world: &World) -> Session {
    world.sql("postgres", "CREATE DATABASE lobby OWNER administrator");
    world.open_session(&world.administrator(), "postgres", "BEGIN; ALTER DATABASE lobby RENAME TO other")
}

/// The process IDs of the logins that wait for a database's lock.
fn blocked_pids(world: &World) -> String {
    world.sql("postgres", "SELECT pid FROM pg_locks WHERE locktype = 'object' AND NOT granted ORDER BY pid")
}

/// Begins a login to the locked `database`, and returns once it waits for the lock.
fn blocked_login(world: &World, secret: &Value, database: &str) -> HeldLogin {
    let mut secret = secret.clone();
    secret["database"] = database.into();
    let before = blocked_pids(world);
    let login = HeldLogin::start(&world.server, &secret);
    login.resume();
    wait_until("the login waits for the lock", || blocked_pids(world) != before);
    login
}

#[track_caller]
fn begin_waiting_revocation(world: &World, tenant: &str) {
    world.annotate(TENANT, tenant, "revoke", "1");
    world.until_message(TENANT, tenant, WAITING);
}
