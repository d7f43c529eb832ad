//! Contracts whose writes hang do not occupy the workers that all namespaces share.

use std::time::Duration;

use harness::contracts::until;
use harness::controller::Controller;
use harness::fault::{Fault, Proxy};
use harness::{cluster, namespace, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_contract_does_not_wait_for_the_writes_of_another_namespace() {
    let slow = namespace("slow");
    let other = namespace("other");
    let create = |namespace: &str, name: &str| {
        cluster().create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"secretRef": {"name": name}, "requiredKeys": [{"name": "password"}]}}));
    };
    for number in 0..40 {
        create(&slow, &format!("web-{number}"));
    }

    let proxy = Proxy::start(cluster(), "covenant-controller", &slow);
    let hanging = proxy.on_writes(usize::MAX, Fault::Delay(Duration::from_hours(1)), move |write| {
        write.target.contains(&slow)
    });
    let _controller = Controller::start_with(cluster(), &proxy.kubeconfig, &other, &["--leader-elect=false"]);
    // Eight workers that wait for their timeouts would not get this far before the test gives up.
    wait_until("all writes hang at once", || proxy.hits(hanging) >= 40);

    create(&other, "web");
    until(&["sctr", &other, "web"], "Ready", "False", "SecretNotFound");
}
