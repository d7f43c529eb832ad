//! Tests when a reconcile must repeat its live reads.

use serde_json::{Value, json};

use crate::controller::database::binding::graph::{Graph, Object};
use crate::controller::database::binding::live::{LiveReads, Read};
use crate::controller::database::binding::step::{self, StepName};
use crate::objects::{ObjectName, Resource};
use crate::rules::Installation;

fn object(resource: Resource, name: &str, version: &str, spec: &Value) -> Object {
    let metadata = json!({"namespace": "team", "name": name, "uid": name, "resourceVersion": version});
    Object::of_stored(resource, &json!({"metadata": metadata, "spec": spec}), &Installation::default())
        .unwrap()
}

fn tenant(version: &str) -> Object {
    object(Resource::Tenant, "shop", version, &json!({"databaseRef": {"name": "orders"}}))
}

fn graph(is_bound: bool) -> Graph {
    let mut spec = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders"});
    if is_bound {
        spec["tenantRef"] = json!({"namespace": "team", "name": "shop", "uid": "shop"});
    }
    let mut graph = Graph::default();
    graph.put(object(Resource::Instance, "main", "1", &json!({})));
    graph.put(object(Resource::Database, "orders", "1", &spec));
    graph.put(tenant("1"));
    graph
}

fn reads_of_tenant() -> LiveReads {
    LiveReads::new((Resource::Tenant, ObjectName::new("team", "shop")))
}

/// Makes the reads that are due, and returns them.
fn read_all(reads: &mut LiveReads, graph: &Graph) -> Vec<Read> {
    let mut made = Vec::new();
    while let Some(read) = reads.next(graph) {
        reads.done(read.clone(), graph);
        made.push(read);
    }
    made
}

#[test]
fn all_reads_are_repeated_once_they_have_expired_or_the_object_has_changed() {
    let mut graph = graph(false);
    let mut reads = reads_of_tenant();
    let all = read_all(&mut reads, &graph);
    assert!(all.contains(&Read::Object(Resource::Database.key("orders"))));

    reads.expire();
    assert_eq!(read_all(&mut reads, &graph), all);
    graph.put(tenant("2"));
    assert_eq!(read_all(&mut reads, &graph), all);
}

#[test]
fn the_leases_of_both_names_are_read_too_after_a_failed_write() {
    let graph = graph(false);
    let mut reads = LiveReads::new(Resource::Database.key("orders"));
    let before = read_all(&mut reads, &graph);
    reads.invalidate();
    assert_eq!(read_all(&mut reads, &graph).len(), before.len() + 2);
}

#[test]
fn only_the_writes_that_link_a_tenant_to_its_database_keep_the_reads() {
    for (name, is_bound, is_repeated) in [
        (StepName::AddTenantFinalizer, false, false),
        (StepName::AddTenantFinalizer, true, true),
        (StepName::BeginBinding, false, false),
        (StepName::BeginBinding, true, true),
        (StepName::BindDatabase, true, false),
        (StepName::CompleteBinding, true, true),
        (StepName::ReportStatus, false, true),
    ] {
        let graph = graph(is_bound);
        let mut reads = reads_of_tenant();
        read_all(&mut reads, &graph);

        // Only the name of the write matters.
        let write = step::delete(name, tenant("1").metadata());
        reads.written(write.as_write().unwrap(), &graph);
        assert_eq!(reads.next(&graph).is_some(), is_repeated, "{name}, bound: {is_bound}");
    }
}
