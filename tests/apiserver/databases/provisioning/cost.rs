//! Tests that a new Tenant costs the API server and PostgreSQL only what its guards need.
//! The *echo* is the watch event for the controller's own write of a Secret. It must ignore that, but nobody else's edit.

use std::sync::Arc;

use harness::fault::{Fault, Gate, Request};
use harness::wait_until;
use harness::world::{World, majors, new_database};
use serde_json::json;

const SECRET: &str = "main-shop-postgresql";

#[test]
#[ignore = "slow"]
fn the_echo_of_a_delivery_causes_no_read() {
    let world = World::new("echo");
    let lab = &world.lab;
    // This fault does nothing. Its rule only counts the reads.
    let reads_of_secret = |name: &'static str| {
        lab.proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), move |read| {
            read.resource() == ["secrets", name]
        })
    };
    // Without its watch, the controller gets the echo only after the delivery.
    lab.proxy.pause_watch("secrets");
    let reads = reads_of_secret(SECRET);
    world.tenant("shop", &new_database());
    lab.until_quiet();
    let without_echo = lab.proxy.hits(reads);
    lab.proxy.resume_watch("secrets");
    lab.until_quiet();
    assert_eq!(lab.proxy.hits(reads), without_echo);

    let reads = reads_of_secret("main-next-postgresql");
    world.tenant("next", &new_database());
    lab.until_quiet();
    assert_eq!(lab.proxy.hits(reads), without_echo);
}

#[test]
#[ignore = "slow"]
fn an_edit_that_is_reported_before_the_delivery_ends_is_undone() {
    let world = World::new("early-edit");
    let (lab, cluster) = (&world.lab, world.lab.cluster());
    let delivered = world.tenant("shop", &new_database());
    lab.until_quiet();
    // This delivery has read the Secret and found it in order by the time that the gate is opened.
    let gate = Gate::default();
    let is_read = |read: &Request| read.resource() == ["secrets", SECRET];
    lab.proxy.on_reads(1, gate.fault_after_the_answer(), is_read);
    let harmless_edit = json!({"metadata": {"annotations": {"note": "harmless"}}});
    cluster.patch("secret", &lab.namespace, SECRET, &harmless_edit);
    gate.until_holding();

    cluster.patch("secret", &lab.namespace, SECRET, &json!({"stringData": {"password": "edited"}}));
    wait_until("the edit is seen", || lab.has_seen_every_change());
    gate.open();

    lab.until_quiet();
    assert!(world.secret("shop") == delivered);
}

#[test]
#[ignore = "slow"]
fn an_edit_that_is_reported_together_with_the_echo_is_undone() {
    let world = World::new("edit-and-echo");
    let lab = &world.lab;
    let delivered = world.tenant("shop", &new_database());
    lab.until_quiet();
    let edit = || {
        lab.cluster().patch("secret", &lab.namespace, SECRET, &json!({"stringData": {"password": "edited"}}))
    };
    // The repair of the first edit is stored, but its delivery has not ended when the second edit arrives.
    let gate = Gate::default();
    lab.proxy.on_writes(1, gate.fault_after_the_answer(), |write| write.resource() == ["secrets", SECRET]);
    edit();
    gate.until_holding();

    edit();
    wait_until("the edit is seen", || lab.has_seen_every_change());
    gate.open();

    lab.until_quiet();
    assert!(world.secret("shop") == delivered, "the edit was taken for an echo");
}

#[test]
#[ignore = "slow"]
fn the_lookup_of_a_database_scans_neither_roles_nor_memberships() {
    for major in majors() {
        let settings = "session_preload_libraries = auto_explain\nauto_explain.log_min_duration = 0";
        let world = World::builder("lookup").major(major).settings(settings).start();
        let roles = format!(
            "DO $$BEGIN FOR n IN 1..3000 LOOP EXECUTE format('CREATE ROLE r%s ROLE {}', n); END LOOP; END$$; ANALYZE",
            world.server.administrator
        );
        world.sql("postgres", &roles);

        world.tenant("shop", &new_database());

        let log = world.server.log();
        // `auto_explain` has logged the plans of the lookup, and of the query for the roles that can connect.
        for statement in ["AS wanted (place", "WITH RECURSIVE reached"] {
            let plans: Vec<&str> = log.split("LOG:").filter(|entry| entry.contains(statement)).collect();
            assert!(!plans.is_empty());
            for plan in plans {
                assert!(!plan.contains("Seq Scan on pg_auth"), "PostgreSQL {major}: {plan}");
            }
        }
    }
}
