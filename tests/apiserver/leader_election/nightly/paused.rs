//! A leader is paused with SIGSTOP in the middle of its work, loses its Lease, and is resumed.
//!
//! Requests that were about to be sent at the pause still go out on resume. They are as harmless as requests
//! delayed by the network: updates carry a resourceVersion, and created objects have fixed names. So the test
//! allows one late request per running reconcile, and no more.
//!
//! `COVENANT_TEST_ROUNDS` sets the number of rounds (50 for a nightly run).

use covenant::controlplane::Signal;
use harness::audit::{AuditEvent, audit};
use harness::controller::Controller;
use harness::{Cluster, Finished as _, PATIENCE, cluster, eventually_or, wait_until};
use jiff::Timestamp;
use serde_json::{Value, json};

pub(super) const ACCOUNTS: [&str; 2] = ["covenant-controller", "second-controller"];

/// The number of rounds in `COVENANT_TEST_ROUNDS`, or `few` if that variable is not set.
pub(super) fn rounds(few: usize) -> usize {
    std::env::var("COVENANT_TEST_ROUNDS").ok().and_then(|text| text.parse().ok()).unwrap_or(few)
}

/// Creates a second service account with the controller's permissions, so that the audit log tells the two controllers
/// apart.
pub(super) fn second_account(cluster: &Cluster) {
    let subject = json!([{"kind": "ServiceAccount", "name": ACCOUNTS[1], "namespace": "covenant-system"}]);
    let role =
        |kind: &str, name: &str| json!({"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": name});
    let binding = |kind: &str, name: &str, role: Value, namespace: Option<&str>| {
        json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "roleRef": role, "subjects": subject,
            "metadata": {"name": name, "namespace": namespace}})
    };
    let all = json!({"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNTS[1], "namespace": "covenant-system"}},
        binding("ClusterRoleBinding", "second-controller", role("ClusterRole", "covenant-controller"), None),
        binding("ClusterRoleBinding", "second-secrets", role("ClusterRole", "covenant-controller-secrets"), None),
        binding("RoleBinding", "second-controller", role("Role", "covenant-controller"), Some("covenant-system")),
    ]});
    cluster.kubectl_with_input(&["apply", "-f", "-"], &all.to_string()).success();
}

pub(super) fn lease(cluster: &Cluster) -> Value {
    let text = cluster
        .kubectl(&["get", "lease", "covenant-controller", "-n", "covenant-system", "-o", "json"])
        .success();
    serde_json::from_str(&text).unwrap()
}

/// A List of 40 Tenants, which keeps the leader busy for a few seconds.
fn tenants(round: usize) -> String {
    let items = (0..40).map(|number| {
        json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
            "metadata": {"name": format!("shop{round}x{number}"), "namespace": "default"},
            "spec": {"provision": {"instanceRef": {"name": "main"}}}})
    });
    json!({"apiVersion": "v1", "kind": "List", "items": items.collect::<Vec<_>>()}).to_string()
}

/// Waits until `count` Tenants are bound to a Database. On timeout, prints the unbound ones and the leader's log.
#[track_caller]
fn until_bound(cluster: &Cluster, count: usize, leader: &Controller) {
    let read = || -> Value {
        let tenants = cluster.kubectl(&["get", "postgresqltenants", "-o", "json"]).success();
        serde_json::from_str(&tenants).unwrap()
    };
    let is_bound = |tenant: &&Value| tenant["status"]["phase"] == "Bound";
    let all_bound = || {
        let tenants = read();
        let bound = tenants["items"].as_array().unwrap().iter().filter(is_bound).count();
        (bound == count).then_some(())
    };
    eventually_or("all are bound", all_bound, || {
        let tenants = read();
        let tenants = tenants["items"].as_array().unwrap();
        let waiting: Vec<&Value> = tenants.iter().filter(|tenant| !is_bound(tenant)).collect();
        let log = leader.log();
        let log: Vec<&str> = log.lines().rev().take(40).collect();
        format!(
            ": {} of {count} Tenants; not bound: {waiting:#?}; of the leader's log: {log:#?}",
            tenants.len()
        )
    });
}

/// Deletes all Tenants and their Databases, so that every round has the same load.
fn delete_all_tenants(cluster: &Cluster) {
    let patch = ["patch", "-f", "-", "--type=merge", "-p", r#"{"spec": {"reclaimPolicy": "Delete"}}"#];
    let databases = cluster.kubectl(&["get", "postgresqldatabases", "-o", "json"]).success();
    cluster.kubectl_with_input(&patch, &databases).success();
    cluster.kubectl(&["delete", "postgresqltenants", "--all", "--wait=false"]).success();
    wait_until("nothing is left", || {
        let left = ["get", "postgresqltenants,postgresqldatabases", "-A", "-o", "name"];
        cluster.kubectl(&left).success().trim().is_empty()
    });
}

/// Returns the test's cluster with both controller service accounts and an Instance. No controller runs yet.
pub(super) fn cluster_without_controller() -> &'static Cluster {
    let cluster = cluster();
    second_account(cluster);
    let instance = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLInstance", "metadata": {"name": "main"},
        "spec": {"endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"}, "adminCredentialRef": {"name": "admin"}}});
    cluster.kubectl_with_input(&["apply", "-f", "-"], &instance.to_string()).success();
    cluster
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "a night's run shows how far it is with --nocapture")]
fn a_paused_leader_sends_only_its_pending_writes_once_another_one_leads() {
    let cluster = cluster_without_controller();

    let mut leader = Controller::start_as(cluster, ACCOUNTS[0], "round", &[]);
    wait_until("the first leads", || leader.metric("covenant_leader") > 0.0);
    for round in 0..rounds(2) {
        let (old, new) = (ACCOUNTS[round % 2], ACCOUNTS[(round + 1) % 2]);
        let next = Controller::start_as(cluster, new, "round", &[]);
        cluster.kubectl_with_input(&["create", "-f", "-"], &tenants(round)).success();
        cluster.processes().signal(&leader.name, Signal::STOP);
        wait_until("the other leads", || next.metric("covenant_leader") > 0.0);
        let taken: Timestamp = lease(cluster)["spec"]["acquireTime"].as_str().unwrap().parse().unwrap();
        cluster.processes().signal(&leader.name, Signal::CONT);
        let status = cluster.processes().wait(&leader.name, PATIENCE).expect("it ends");
        assert_eq!(status.code(), Some(1), "a leader that has lost its Lease must exit with 1");
        until_bound(cluster, 40, &next);
        let user = format!("system:serviceaccount:covenant-system:{old}");
        let late = |event: &AuditEvent| {
            let time: Timestamp = event.request_received_timestamp.parse().unwrap();
            event.is_write() && event.user.username == user && time > taken
        };
        let late: Vec<String> = audit(cluster)
            .into_iter()
            .filter(late)
            .map(|event| format!("{} {} {}", event.request_received_timestamp, event.verb, event.request_uri))
            .collect();
        // Each reconcile that was running when the old leader was paused may still send one write. At most 16 were running:
        // eight for Tenants and eight for Databases.
        assert!(late.len() <= 16, "round {round}: after {taken}: {late:#?}");
        let databases = ["get", "postgresqldatabases", "-o", "jsonpath={.items[*].spec.tenantRef.uid}"];
        let databases = cluster.kubectl(&databases).success();
        let mut tenants: Vec<&str> = databases.split(' ').collect();
        tenants.sort_unstable();
        tenants.dedup();
        assert_eq!((tenants.len(), databases.split(' ').count()), (40, 40), "one each");
        println!("round {round}: {} writes were on their way", late.len());
        delete_all_tenants(cluster);
        leader = next;
    }
    assert_eq!(leader.stop(), Some(0));
}
