//! Tests the restarts of a contract without `policy.requirePlausibleValues`, for values that some programs can use.

use harness::contracts::until;
use serde_json::json;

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
