//! Tests the restarts of a contract without `policy.requirePlausibleValues`, for values that some programs can use.

use harness::contracts::until;
use serde_json::{Value, json};

use super::Application;
use super::blocks::revocation;

#[test]
#[ignore = "slow"]
fn a_new_mistake_stays_ready_and_blocks_the_restart_until_the_contract_allows_it() {
    let app = Application::restartable();
    let _controller = app.start_controller(&app.flags());
    for (value, mistake) in [("CHANGE_ME", "is a placeholder"), ("second\n", "ends in a line break")] {
        app.set_key("password", value);
        let workload = app.until_message(&format!("\"password\" {mistake}"));
        assert_eq!(workload["reason"], "RestartBlocked");
        until(&["sctr", &app.namespace, "web"], "Ready", "True", "ContractSatisfied");
    }
    app.until_message("policy.requirePlausibleValues: false");
    assert_eq!(app.generation(), 1);

    app.change_contract(&json!({"policy": {"requirePlausibleValues": false}}));
    app.until_generation(2);
}

#[test]
#[ignore = "slow"]
fn a_final_line_break_does_not_block_the_restart_after_a_revocation() {
    let app = Application::restartable();
    let _controller = app.start_controller(&app.flags());

    app.write(&revocation(&json!({"password": "second\n"})));

    app.until_generation(2);
}

#[test]
#[ignore = "slow"]
fn a_placeholder_that_the_pods_already_have_blocks_nothing() {
    let app = Application::restartable();
    app.set_key("unused", "CHANGE_ME");
    app.change_contract(&json!({"requiredKeys": [{"name": "password"}, {"name": "unused"}]}));
    let _controller = app.start_controller(&app.flags());

    app.set_key("password", "second");

    app.until_generation(2);
}

#[test]
#[ignore = "slow"]
fn a_mistake_that_was_not_recorded_is_not_blamed_for_the_change_of_another_key() {
    let app = Application::without_restart_on_change();
    app.set_key("banner", "hello\n");
    // With this policy, the status has what 0.1.4 stores.
    app.change_contract(&json!({"requiredKeys": null, "policy": {"requirePlausibleValues": false}}));
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_pods_current("False", "PodsOutdated");

    app.change_contract(&json!({"policy": null}));

    let is_recorded = |contract: &Value| contract["status"]["content"]["faultyKeys"] == json!(["banner"]);
    let contract = app.cluster.wait_for("sctr", &app.namespace, "web", is_recorded);
    assert_eq!(contract["status"]["workloads"][0]["reason"], "PodsOutdated");
}

#[test]
#[ignore = "slow"]
fn a_spoiled_forbidden_pattern_does_not_block_the_restart_after_a_revocation() {
    let app = Application::restartable();
    let _controller = app.start_controller(&app.flags());
    app.change_contract(
        &json!({"requiredKeys": [{"name": "password", "forbiddenPattern": "\u{8}sk_test_"}]}),
    );

    app.write(&revocation(&json!({"password": "second"})));

    app.until_generation(2);
}
