//! Tests that nothing untested replaces a working Secret or login, and that the advice for a refused login helps.

mod endpoint;
mod readers;
mod refused;

use harness::world::World;

/// Replaces `pg_hba.conf` with lines for the administrators and these, each a connection type, a database and a user.
fn admit(world: &World, lines: &[&str]) {
    let lines = [&["host all postgres,administrator"], lines].concat();
    let lines: Vec<_> = lines.iter().map(|line| format!("{line} 127.0.0.1/32 scram-sha-256\n")).collect();
    world.server.write("pg_hba.conf", &lines.concat()).unwrap();
    world.sql("postgres", "SELECT pg_reload_conf()");
}

/// Restarts the controller instead of waiting for its next check.
fn check_now(world: &World) {
    world.restart_controllers();
}
