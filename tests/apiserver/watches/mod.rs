//! Tests that the watches of the controller and the webhook recover from lost connections and outages of the API server.

mod nightly;

use std::time::Duration;

use harness::fault::{Fault, Proxy, Request, Silence};
use harness::installation::add_webhook_with;
use harness::lab::{GROUP, INSTANCE, TENANT};
use harness::world::{World, new_database};
use harness::{Cluster, wait_until};
use serde_json::json;

/// Whether the webhook warns that this Instance does not exist. It answers that from its cache.
fn misses_instance(cluster: &Cluster, name: &str) -> bool {
    let answer = cluster.dry_run(&json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": TENANT,
        "metadata": {"namespace": "default", "name": "probe"}, "spec": {"provision": {"instanceRef": {"name": name}}}}));
    assert_eq!(answer.code, 201, "{answer:?}");
    answer.warnings.iter().any(|warning| warning.contains("Not found"))
}

/// Creates an Instance without an admin Secret, so that the controller does not connect to it.
fn create_instance(cluster: &Cluster, name: &str) {
    let endpoint = json!({"host": format!("{name}.invalid"), "hostaddr": "127.0.0.1"});
    cluster.create(
        &json!({"apiVersion": format!("{GROUP}/v1alpha1"), "kind": INSTANCE, "metadata": {"name": name},
        "spec": {"endpoint": endpoint, "adminCredentialRef": {"name": "missing"}}}),
    );
}

#[test]
#[ignore = "slow"]
fn silent_watches_are_resumed_and_a_revocation_arrives() {
    let world = World::new("silent");
    let cluster = world.lab.cluster();
    let webhook = Proxy::start(cluster, "covenant-webhook", "silent-webhook");
    add_webhook_with(cluster, &webhook.kubeconfig);
    wait_until("the webhook has listed everything", || misses_instance(cluster, "later"));
    world.tenant("shop", &new_database());
    world.lab.until_quiet();

    let lists = [&world.lab.proxy, &webhook].map(|proxy| {
        proxy.silence(Silence::Watches);
        // The zero delay only counts the requests.
        (proxy, proxy.on_reads(usize::MAX, Fault::Delay(Duration::ZERO), Request::is_list_of_watch))
    });
    create_instance(cluster, "later");
    world.revoke("shop", "1");
    wait_until("the webhook sees the new Instance", || !misses_instance(cluster, "later"));
    assert_eq!(lists.map(|(proxy, rule)| proxy.hits(rule)), [0, 0], "a resumed watch needs no list");
}
