//! Breaks Covenant itself, and checks what pages.

use std::net::TcpListener;

use harness::controller::Controller;
use harness::installation::Installation;
use harness::{Finished as _, wait_until};
use serde_json::json;

use super::prometheus::Prometheus;
use super::start_controller;

const CRITICAL: &str = "severity='critical'";

#[test]
#[ignore = "slow"]
fn an_unreachable_webhook_pages_and_a_stopped_one_pages_once() {
    let covenant = Installation::new();
    let controller = start_controller(&covenant);
    let prometheus = Prometheus::start(&covenant, &[&controller]);
    prometheus.until_data("covenant_test_request{result='reached'} == 1");
    let configuration = || covenant.cluster.get("validatingwebhookconfiguration", "", "covenant");

    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    covenant.configure("Fail", silent.local_addr().unwrap().port(), &covenant.bundle);
    let before = configuration();
    prometheus.until_firing(CRITICAL, &["alertname"], &["CovenantWebhookUnreachable"]);
    assert_eq!(configuration(), before);
    assert!(controller.log().contains("the test request does not reach the webhook"));

    covenant.configure_own("Fail");
    prometheus.until_data("covenant_test_request{result='reached'} == 1");
    covenant.kill_webhook();
    prometheus.until_data("min_over_time(covenant_test_request{result='unreachable'}[25s]) == 1");
    let paged = prometheus
        .lines("max_over_time(ALERTS{alertstate='firing',severity='critical'}[20s])", &["alertname"]);
    assert_eq!(paged, ["CovenantWebhookAbsent"]);
}

#[test]
#[ignore = "slow"]
fn a_leader_that_cannot_read_tenants_pages_but_a_limited_one_does_not() {
    let covenant = Installation::new();
    let cluster = covenant.cluster.as_static();
    let account = "system:serviceaccount:covenant-system:covenant-controller";
    covenant.cluster.kubectl(&["delete", "clusterrolebinding", "covenant-controller-secrets"]).success();
    let secrets = json!({"namespace": "default", "resource": "secrets", "verb": "list"});
    wait_until("the binding is gone", || !cluster.allows(account, &secrets));
    let flags = ["--leader-elect=false", "--certificates=external", "--watch-namespace=default"];
    let controller = Controller::start_as(cluster, "covenant-controller", "limited", &flags);
    let prometheus = Prometheus::start(&covenant, &[&controller]);
    wait_until("Secrets are refused", || controller.http("/readyz").body.contains("cannot list secrets"));
    prometheus.until_data("count_over_time(covenant_stalled[1m]) > 10 and covenant_stalled == 0");
    prometheus.until_firing(CRITICAL, &["alertname"], &[]);

    let shipped = cluster.get("clusterrole", "", "covenant-controller")["rules"].take();
    let allow = |verbs: &[&str]| {
        let mut rules = shipped.as_array().unwrap().clone();
        for rule in &mut rules {
            rule["resources"].as_array_mut().unwrap().retain(|resource| resource != "postgresqltenants");
        }
        rules.retain(|rule| rule["resources"] != json!([]));
        let group = "database.ayatori.ddupan.top";
        rules.push(json!({"apiGroups": [group], "resources": ["postgresqltenants"], "verbs": verbs}));
        cluster.patch("clusterrole", "", "covenant-controller", &json!({"rules": rules}));
        let may = |verb| {
            cluster.allows(account, &json!({"group": group, "resource": "postgresqltenants", "verb": verb}))
        };
        wait_until("the role has changed", || {
            ["list", "watch"].iter().all(|verb| may(*verb) == verbs.contains(verb))
        });
    };
    for verbs in [["get"], ["list"]] {
        allow(&verbs);
        controller.crash();
        controller.start_again();
        prometheus.until_firing(CRITICAL, &["alertname"], &["CovenantControllerStalled"]);
        prometheus.until_data("covenant_leader == 1");
        allow(&["get", "list", "watch"]);
        prometheus.until_firing(CRITICAL, &["alertname"], &[]);
    }
}
