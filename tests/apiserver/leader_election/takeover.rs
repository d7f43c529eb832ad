//! Tests of leader election between controller replicas.

use harness::contracts::get;
use harness::controller::Controller;
use harness::fault::{Cut, Fault, Proxy};
use harness::health::Response;
use harness::{PATIENCE, cluster, wait_until};
use serde_json::{Value, json};

fn holder() -> Option<String> {
    let lease = get(&["leases", "covenant-system", ""]);
    let items = lease["items"].as_array()?;
    let ours = items.iter().find(|lease| lease["metadata"]["name"] == "covenant-controller")?;
    ours["spec"]["holderIdentity"].as_str().map(str::to_owned)
}

fn leads(controller: &Controller) -> bool {
    controller.metric("covenant_leader") > 0.0
}

#[test]
#[ignore = "slow"]
fn standby_replica_takes_over() {
    // Watch a namespace without contracts, so as not to disturb other tests.
    let arguments = ["--watch-namespace", "kube-public"];
    let first = Controller::start("first", &arguments);
    wait_until("the first leads", || leads(&first));
    let second = Controller::start("second", &arguments);
    wait_until("the second has seen the Lease", || second.log().contains("waiting for the Lease"));
    assert_eq!(
        second.ready().http("/readyz"),
        Response { code: 200, body: "ok".to_owned() },
        "a standby must be ready"
    );
    assert!(!leads(&second));

    // Graceful shutdown: the Lease is released, so the second replica need not wait for it to expire.
    assert_eq!(first.stop(), Some(0));
    wait_until("the second leads", || leads(&second));
    let lease = get(&["lease", "covenant-system", "covenant-controller"]);
    assert_eq!(lease["spec"]["leaseTransitions"], Value::from(1));
    assert!(holder().is_some_and(|holder| holder.starts_with("controller-second")));

    // After a crash, the standby replica takes over only when the Lease has expired.
    let third = Controller::start("third", &arguments);
    second.kill();
    wait_until("the third leads", || leads(&third));

    // If another process takes over the Lease, the current leader must exit.
    let patch = json!({"spec": {"holderIdentity": "somebody else"}});
    cluster().patch("lease", "covenant-system", "covenant-controller", &patch);
    let status =
        third.cluster.processes().wait(&third.name, std::time::Duration::from_secs(30)).expect("it ends");
    assert_eq!(status.code(), Some(1));
    assert!(
        third.log().contains("leadership is lost: the Lease is now held by \"somebody else\""),
        "{}",
        third.log()
    );
}

#[test]
#[ignore = "slow"]
fn a_leader_that_cannot_renew_its_lease_exits() {
    let proxy = Proxy::start(cluster(), "covenant-controller", "renewals");
    proxy.exempt_from_lag();
    let leader = Controller::start_with(cluster(), &proxy.kubeconfig, "renewals", &[]);
    wait_until("it leads", || leads(&leader));

    // One renewal fails, and the next hangs. No other replica runs, so only the leader's own deadline can stop it.
    for fault in [Fault::Answer(500), proxy.cut_at(Cut::Election)] {
        proxy.on_writes(1, fault, |write| write.resource() == ["leases", "covenant-controller"]);
    }

    assert_eq!(cluster().processes().wait(&leader.name, PATIENCE).expect("it ends").code(), Some(1));
    assert!(leader.log().contains("leadership is lost: the Lease could not be renewed for 10 s"));
}
