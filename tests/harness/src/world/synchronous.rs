//! Synchronous replication, and Covenant's warning that no standby has confirmed a change.

use covenant::controlplane::postgresql::PostgreSql;

use super::World;
use crate::{Finished as _, eventually, wait_until};

/// Makes commits wait for the standby `name`, or for none if that is empty.
pub fn require_standby(server: &PostgreSql, name: &str) {
    let sql = |statements: &str| server.psql("postgres", statements).success().trim().to_owned();
    sql(&format!("ALTER SYSTEM SET synchronous_standby_names = '{name}'; SELECT pg_reload_conf()"));
    wait_until("the setting is loaded", || sql("SHOW synchronous_standby_names") == name);
    // Sessions go by what the checkpointer has loaded.
    sql("CHECKPOINT");
}

/// Waits until `tenant` and its Database both have the warning, and it names `change`.
#[track_caller]
pub fn until_unconfirmed(world: &World, tenant: &str, change: &str) {
    let database = world.database_of(tenant);
    for (namespace, name) in [(world.lab.namespace.as_str(), tenant), ("default", &database)] {
        let event = eventually("the warning", || {
            world.lab.events_in(namespace).into_iter().find(|event| {
                event["regarding"]["name"] == name
                    && event["reason"] == "ChangeUnconfirmed"
                    && event["note"].as_str().unwrap().contains(change)
            })
        });
        assert_eq!(event["type"], "Warning");
        let note = event["note"].as_str().unwrap();
        assert!(note.contains("synchronous replication"), "{note}");
        assert!(note.contains("failover could undo"), "{note}");
    }
}
