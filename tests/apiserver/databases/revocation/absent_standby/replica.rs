//! A real standby that streams from the primary, and is stopped, started or promoted.

use std::fs;

use covenant::controlplane::postgresql::{Options, PostgreSql};
use harness::wait_until;
use harness::world::World;
use harness::world::synchronous::require_standby;
use serde_json::Value;

/// Starts a standby of the world's server. From then on, each commit waits until the standby has applied it.
pub fn start_standby(world: &World) -> PostgreSql {
    let primary = &world.server;
    world.kill();
    world.sql(
        "postgres",
        "ALTER SYSTEM SET synchronous_commit = remote_apply; ALTER SYSTEM SET wal_keep_size = '64MB'",
    );
    primary.stop().unwrap();
    primary.write("standby.signal", "").unwrap();
    let settings = format!(
        "primary_conninfo = 'host=127.0.0.1 port={} user=postgres password={} application_name=replica'\n\
         wal_retrieve_retry_interval = '200ms'",
        primary.port, primary.superuser_password
    );
    let standby = primary.start_copy(Options { settings, tls: false }).unwrap();
    fs::remove_file(primary.data().join("standby.signal")).unwrap();
    let rules =
        "host all all 127.0.0.1/32 scram-sha-256\nhost replication postgres 127.0.0.1/32 scram-sha-256\n";
    primary.write("pg_hba.conf", rules).unwrap();
    primary.restart().unwrap();
    require_standby(primary, "replica");
    let query = "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming'";
    wait_until("the standby is synchronous", || world.sql("postgres", query) == "sync");
    world.start();
    standby
}

/// Makes a primary of the stopped standby, which gets nothing more from the former one.
pub fn promote(standby: &PostgreSql) {
    fs::remove_file(standby.data().join("standby.signal")).unwrap();
    standby.restart().unwrap();
}

pub fn logs_in(server: &PostgreSql, secret: &Value) -> bool {
    let text = |key: &str| secret[key].as_str().unwrap();
    server.psql_as(text("username"), text("password"), "shop", "SELECT 1").is_success()
}
