//! The leader election Lease may hold timestamps from a skewed clock. The controller must ignore them, and measure the
//! Lease's expiry with its own clock.

use harness::contracts::{apply, get};
use harness::controller::Controller;
use harness::{cluster, namespace, wait_until};
use jiff::Timestamp;
use serde_json::{Value, json};

#[test]
#[ignore = "slow"]
fn lease_expiry_uses_the_local_clock() {
    let cases = [("past", "1970-01-01T00:00:00.000000Z"), ("future", "2999-12-31T23:59:59.000000Z")];
    let waiting: Vec<_> = cases
        .into_iter()
        .map(|(name, time)| {
            let namespace = namespace(&format!("clock-{name}"));
            let lease = json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
                "metadata": {"name": "covenant-controller", "namespace": namespace},
                "spec": {"holderIdentity": "somebody", "leaseDurationSeconds": 15, "acquireTime": time, "renewTime": time,
                    "leaseTransitions": 4},
            });
            apply(&lease.to_string());

            let begun = covenant::process::clock::now();
            // Run as the cluster administrator, because the controller's service account may only use Leases in
            // `covenant-system`.
            let arguments = ["--namespace", &namespace, "--watch-namespace", &namespace];
            let name = format!("clock-{name}");
            let controller = Controller::start_with(cluster(), cluster().kubeconfig(), &name, &arguments);
            (namespace, begun, controller)
        })
        .collect();

    for (namespace, begun, controller) in waiting {
        wait_until("it leads", || controller.metric("covenant_leader") > 0.0);
        let lease = get(&["lease", &namespace, "covenant-controller"]);
        let taken: Timestamp = lease["spec"]["acquireTime"].as_str().unwrap().parse().unwrap();
        let waited = taken.duration_since(begun).as_secs();
        assert!(waited >= 15, "{namespace}: the 15 s Lease was taken after only {waited} s");
        assert_eq!(lease["spec"]["leaseTransitions"], Value::from(5));
        assert_eq!(controller.stop(), Some(0));
    }
}
