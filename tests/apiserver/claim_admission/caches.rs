//! Tests that the webhook becomes ready only after all its caches have synced, and that the caches survive an API server
//! outage.

use std::time::Duration;

use covenant::controlplane::{KUBE_APISERVER, Signal};
use harness::health::Response;
use harness::{Finished as _, assert_contains, eventually, wait_until};
use serde_json::json;

use super::{GROUP, database, dynamic, instance, refused, start};

/// The webhook's service account may not list Tenants at first, so only the readiness check for Tenants fails.
#[test]
#[ignore = "slow"]
fn the_webhook_is_not_ready_before_all_caches_have_synced() {
    let covenant = start();
    covenant.create(&database("legacy", "main", "old", "owner")).success();
    let role = |resources: &[&str]| {
        let rules =
            json!([{"apiGroups": [GROUP], "resources": resources, "verbs": ["get", "list", "watch"]}]);
        json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "half"},
            "rules": rules})
    };

    covenant.apply(&role(&["postgresqldatabases", "postgresqlinstances"]));
    covenant.cluster.kubectl(&["create", "serviceaccount", "half", "-n", "covenant-system"]).success();
    let binding = ["create", "clusterrolebinding", "half", "--clusterrole=half"];
    covenant.cluster.kubectl(&[&binding[..], &["--serviceaccount=covenant-system:half"]].concat()).success();
    let half = covenant.cluster.kubeconfig_of("covenant-system", "half");

    covenant.restart_webhook_with(&half);
    let Response { code, body } = eventually("only Tenants are missing", || {
        let ok = |check: &str| Some(covenant.webhook_health(&format!("/readyz/{check}"))?.code == 200);
        let others = ok("serving")? && ok("postgresqldatabases")? && ok("postgresqlinstances")?;
        let tenants = covenant.webhook_health("/readyz/postgresqltenants")?;
        (others && tenants.body.contains("cannot list")).then(|| covenant.webhook_health("/readyz"))?
    });
    assert_eq!(code, 503, "{body}");
    assert_contains(&body, &["[-]postgresqltenants failed", "cannot list postgresqltenants"]);
    assert_contains(&body, &["[+]postgresqldatabases ok", "[+]postgresqlinstances ok"]);

    // If the unready webhook is called anyway, it must not warn about missing objects, because its cache is incomplete. It
    // still rejects conflicts with the objects that it has cached.
    covenant.wait_until_asked();
    let shop = covenant.namespace("half");
    let output = covenant.dry_run(&dynamic(&shop, "orders", "missing"));
    assert!(output.is_success(), "{output:?}");
    assert!(output.stderr.is_empty(), "{output:?}");
    let printed = covenant.dry_run(&database("new", "main", "old", "free")).failure();
    assert!(printed.contains("spec.database: Duplicate value"), "{printed}");

    covenant.apply(&role(&["postgresqldatabases", "postgresqlinstances", "postgresqltenants"]));
    eventually("ready once all is listed", || {
        (covenant.webhook_health("/readyz")?.code == 200).then_some(())
    });
    let output = covenant.dry_run(&dynamic(&shop, "orders", "missing"));
    assert_eq!(output.stderr, "Warning: spec.provision.instanceRef.name: Not found: \"missing\"\n");
}

#[test]
#[ignore = "slow"]
fn the_stores_survive_a_restart_of_the_api_server() {
    let covenant = start();
    let shop = covenant.namespace("restart");
    for object in [instance("main"), database("before", "main", "before", "before")] {
        covenant.create(&object).success();
    }
    refused("a name taken before", || covenant.dry_run(&dynamic(&shop, "before", "main")));

    // Give the API server only one second to stop, because its graceful shutdown would wait a minute for open watches.
    covenant.cluster.processes().stop(KUBE_APISERVER, Signal::TERM, Duration::from_secs(1)).unwrap();
    assert_eq!(covenant.webhook_health("/readyz").unwrap().code, 200, "the webhook must stay ready");
    covenant.cluster.processes().start_again(KUBE_APISERVER).unwrap();
    covenant.cluster.wait_until_ready().unwrap();
    covenant.wait_until_asked();

    let known = covenant.dry_run(&dynamic(&shop, "before", "main")).failure();
    assert!(known.contains("Duplicate value: \"before\""), "{known}");
    covenant.create(&database("after", "main", "after", "after")).success();
    refused("a name taken after", || covenant.dry_run(&dynamic(&shop, "after", "main")));

    covenant.cluster.kubectl(&["delete", "postgresqldatabase", "before"]).success();
    wait_until("a name that is free again passes", || {
        covenant.dry_run(&dynamic(&shop, "before", "main")).is_success()
    });
}
