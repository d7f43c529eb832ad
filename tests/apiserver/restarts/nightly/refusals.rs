//! Tests restarts while the API server refuses one of the controller's requests.

use harness::contracts::condition;
use harness::fault::{Fault, refuse_each_read, refuse_each_read_with};
use harness::lab::uid;
use harness::wait_until;
use serde_json::{Value, json};

use crate::restarts::{Application, LONG_AGO};

#[test]
#[ignore = "slow"]
fn one_change_causes_one_restart_when_each_read_is_refused() {
    let app = Application::restartable();
    app.start_controller(&app.flags()).kill();
    let proxy = app.start_proxy();
    let contract = || app.cluster.get("sctr", &app.namespace, "web");
    let status = || contract()["status"].to_string();
    let patch_secret = |patch: Value| app.cluster.patch("secret", &app.namespace, "web", &patch);
    refuse_each_read(&proxy, |round| {
        let before = contract();
        let old_pods: Vec<Value> = app.cluster.list("pods", &app.namespace);
        patch_secret(json!({"stringData": {"password": format!("round-{}", round.number)}}));
        let controller = round.start_controller(app.cluster, &app.flags());
        let is_done = || {
            let contract = contract();
            let pods = app.cluster.list("pods", &app.namespace);
            if pods.iter().any(|pod| pod["status"]["phase"] == "Pending") {
                app.start_pod(LONG_AGO);
            }
            let is_current = condition(&contract, "PodsCurrent").is_some_and(|(status, _)| status == "True");
            if !is_current || contract["status"] == before["status"] {
                return false;
            }
            let is_old = |pod| old_pods.iter().any(|old| uid(old) == uid(pod));
            assert!(!pods.iter().any(is_old), "{round}: an old Pod runs: {}", contract["status"]);
            true
        };
        round.until_done_or_explained(&controller, status, is_done);

        round.allow();
        // After a refusal, the controller tries again only after minutes, or after a change.
        app.touch_secret(&round.number.to_string());
        wait_until(&format!("{round}: the restart completes"), is_done);
        assert_eq!(app.generation(), round.number + 2, "{round}");
        controller.kill();
    });
}

#[test]
#[ignore = "slow"]
fn a_wrong_value_stops_at_the_first_workload_when_each_read_is_refused_with_429() {
    let app = Application::with_ledger();
    app.change_deployment(&json!({"progressDeadlineSeconds": 600}));
    app.start_controller(&app.flags()).kill();
    let proxy = app.start_proxy();
    let status = || app.cluster.get("sctr", &app.namespace, "web")["status"].take();
    let before = status();
    refuse_each_read_with(&proxy, 429, |round| {
        app.set_key("password", &format!("wrong-{}", round.number));
        let controller = round.start_controller(app.cluster, &app.flags());
        let is_done = || {
            assert_eq!(app.ledger_generation(), 1, "{round}: {}", status());
            app.generation() == round.number + 4
        };
        // Without its contract, the controller plans nothing.
        if !round.refuses("secretcontracts") {
            app.hurry(|| round.refusals(), is_done);
        }
        round.until_done_or_explained(&controller, || status().to_string(), is_done);

        round.allow();
        app.touch_secret(&round.number.to_string());
        wait_until(&format!("{round}: the Deployment restarts"), is_done);
        app.assert_ledger_is_held();
        controller.kill();
        assert!(is_done(), "{round}: it has restarted twice");

        // Neither this restart nor the StatefulSet's wait may decide the order of the next round.
        app.start_pod(LONG_AGO);
        app.until_rolled_out();
        for status in [&json!({"content": null}), &before] {
            app.cluster.patch("sctr", &app.namespace, "web/status", &json!({"status": status}));
        }
    });
}

/// A restart without its record would not count against `--restarts-at-once`, and nobody would follow it.
#[test]
#[ignore = "slow"]
fn a_restart_waits_until_its_record_is_stored() {
    let app = Application::restartable();
    let proxy = app.start_proxy();
    let _controller = app.start_controller_via(&proxy, &app.flags());
    app.touch_secret("1");
    let conflicts = proxy.on_writes(usize::MAX, Fault::Answer(409), |write| {
        write.body["status"]["workloads"][0]["restart"]["state"] == "Running"
    });
    app.set_key("password", "second");
    // The second attempt shows that the reconcile of the first is over.
    wait_until("the record is tried again", || proxy.hits(conflicts) >= 2 || app.generation() != 1);
    assert_eq!(app.generation(), 1, "the restart has no record");

    proxy.clear();
    app.until_generation(2);
    let contract = app.cluster.get("sctr", &app.namespace, "web");
    assert_eq!(contract["status"]["workloads"][0]["restart"]["state"], "Running");
}
