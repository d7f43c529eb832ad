//! Tests that a fault in one Secret blocks the restarts of all contracts of a workload.
//! A workload's generation starts at 1, and each edit or restart adds 1.

use std::time::Duration;

use covenant::api::names::{CONTRACTS_ANNOTATION, INJECT_LABEL, REVOKED_AT_ANNOTATION};
use harness::controller::Controller;
use harness::log::until_line;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::{Application, FUTURE, LONG_AGO};

impl Application {
    /// Like `restartable`, but the Pod also takes the key `token` of the Secret `mail`, which has a contract of that name.
    pub(super) fn with_mail() -> Self {
        let app = Self::restartable();
        app.set_mail("first");
        let variable =
            json!({"name": "MAIL", "valueFrom": {"secretKeyRef": {"name": "mail", "key": "token"}}});
        let template = json!({"spec": {"containers": [{"name": "web", "env": [variable]}]}});
        app.kubectl(&format!("patch deployment/web -p {}", json!({"spec": {"template": template}})))
            .success();
        app.start_pod(LONG_AGO);
        app.until_rolled_out();
        app.cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": "mail", "namespace": app.namespace}, "spec": {
                "secretRef": {"name": "mail"}, "requiredKeys": [{"name": "token"}],
                "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}],
                "rotation": {"restartOnChange": true}}}));
        app
    }

    pub(super) fn set_mail(&self, token: &str) {
        self.cluster.apply(&json!({"apiVersion": "v1", "kind": "Secret",
            "metadata": {"name": "mail", "namespace": self.namespace}, "stringData": {"token": token}}));
    }

    /// Starts a controller, and waits until every contract has a record.
    pub(super) fn start_controller(&self, flags: &[&str]) -> Controller {
        let controller = Controller::start(&self.namespace, flags);
        wait_until("all Secrets are recorded", || {
            let contracts = self.cluster.list("sctr", &self.namespace);
            contracts.iter().all(|contract| contract["status"]["content"].is_object())
        });
        controller
    }

    /// Waits until the workload's message in the contract `web` has this text.
    #[track_caller]
    pub(super) fn until_message(&self, text: &str) -> Value {
        self.until_message_of("web", 0, text)
    }
}

pub(super) fn revocation(data: &Value) -> Value {
    json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: "2026-01-01T00:00:00Z"}}, "stringData": data})
}

#[test]
fn an_emptied_key_blocks_the_other_contract_and_one_restart_follows_the_repair() {
    let app = Application::with_mail();
    let controller = app.start_controller(&app.flags());
    app.set_mail("");
    app.set_key("password", "marked-password");
    let blocked = app.until_message("SecretContract \"mail\" blocks the restart");
    assert_eq!((&blocked["reason"], app.generation()), (&json!("RestartBlocked"), json!(2)));

    app.set_mail("marked-token");
    app.start_pod(FUTURE);
    app.kubectl("wait sctr --all --for=condition=PodsCurrent --timeout=2m").success();
    assert_eq!(app.generation(), 3);

    let block = json!({"level": "DEBUG", "message": "restart blocked", "kind": "SecretContract",
        "namespace": app.namespace, "name": "web", "workload": "Deployment/web", "cause": blocked["message"]});
    until_line(|| controller.log(), &block);
    // The block names only the Secret. The other contract's line names the key.
    let invalid = json!({"level": "DEBUG", "message": "condition unresolved", "kind": "SecretContract",
        "namespace": app.namespace, "name": "mail", "condition": "KeysValid"});
    let line = until_line(|| controller.log(), &invalid);
    assert!(line["cause"].as_str().unwrap().contains("\"token\" is empty"), "{line}");
    until_line(
        || controller.log(),
        &json!({"message": "restarting workload", "cause": "the Secret changed"}),
    );
    // The second text is the first in base64.
    assert!(!controller.log().contains("marked"));
    assert!(!controller.log().contains("bWFya2Vk"));
}

#[test]
#[ignore = "slow"]
fn a_missing_secret_blocks_even_a_revocation_from_the_first_reconcile() {
    let app = Application::with_mail();
    app.start_controller(&app.flags()).kill();
    app.kubectl("delete secret mail").success();
    app.cluster.patch("secret", &app.namespace, "web", &revocation(&json!({"password": "second"})));
    let _controller = app.start_controller(&app.flags());
    let blocked = app.until_message("new Pods could not start without Secret \"mail\"");
    assert_eq!(blocked["reason"], "RestartBlocked");
    assert_eq!(app.generation(), 2);

    app.set_mail("first");
    app.until_generation(3);
}

#[test]
#[ignore = "slow"]
fn a_block_outlasts_its_repair_and_the_controller_but_not_a_revocation() {
    let app = Application::with_mail();
    let flags = ["--leader-elect=false", "--restart-delay=1h", "--watch-namespace", &app.namespace];
    let first = app.start_controller(&flags);
    app.set_mail("");
    app.set_key("password", "second");
    app.until_message("blocks the restart");
    // A contract tells its peers of a block before it stores it, and only a stored block outlasts the controller.
    let is_stored = |contract: &Value| contract["status"]["workloads"][0]["block"].is_object();
    app.cluster.wait_for("sctr", &app.namespace, "mail", is_stored);
    first.kill();
    // The block must end in a later second than the wait for further changes, so that the message names it.
    std::thread::sleep(Duration::from_secs(1));
    app.set_mail("first");
    let _second = app.start_controller(&flags);
    app.until_message("follow the repair of SecretContract \"mail\"");

    app.set_mail("");
    app.until_message("blocks the restart");
    assert_eq!(app.generation(), 2);
    app.write(&revocation(&json!({})));
    app.until_generation(3);
}

/// Lets the contract `mail` block a restart, and asserts that `edit` ends the block.
fn assert_edit_ends_the_block(edit: impl FnOnce(&Application)) {
    let app = Application::with_mail();
    let controller = app.start_controller(&app.flags());
    app.set_mail("");
    app.set_key("password", "second");
    app.until_message("blocks the restart");

    edit(&app);
    app.until_generation(3);
    controller.kill();
}

#[test]
#[ignore = "slow"]
fn a_deleted_contract_blocks_nothing() {
    assert_edit_ends_the_block(|app| drop(app.kubectl("delete sctr mail").success()));
}

#[test]
#[ignore = "slow"]
fn a_removed_key_blocks_until_it_is_optional_or_the_workload_is_rolled_out() {
    let app = Application::restartable();
    app.set_key("TOKEN", "made-up");
    app.set_key("PROXY", "made-up");
    let _controller = app.start_controller(&app.flags());
    app.write(&json!({"data": {"TOKEN": null}}));
    let blocked = app.until_message("new Pods would lack \"TOKEN\"");
    assert_eq!((&blocked["reason"], app.generation()), (&json!("RestartBlocked"), json!(1)));
    app.until_message("roll the workload out yourself, or list the key with required: false");
    app.change_contract(&json!({"requiredKeys": [{"name": "TOKEN", "required": false}]}));
    app.finish_restart(2);

    // An ignored key makes no Pod outdated, but its removal blocks the restart for another key.
    app.change_contract(&json!({"rotation": {"ignoreKeys": ["PROXY"]}}));
    app.until_ignored(&json!(["PROXY"]));
    assert_eq!(app.write(&json!({"data": {"PROXY": null}}))["workloads"][0]["reason"], "AllPodsCurrent");
    app.set_key("password", "second");
    app.until_message("new Pods would lack \"PROXY\"");
    app.kubectl("rollout restart deployment/web").success();
    app.start_pod(FUTURE);
    let is_lifted = |contract: &Value| contract["status"]["content"]["faultyKeys"].is_null();
    app.cluster.wait_for("sctr", &app.namespace, "web", is_lifted);
    app.until_pods_current("True", "AllPodsCurrent");
    assert_eq!(app.generation(), 3);
}

#[test]
#[ignore = "slow"]
fn a_key_that_leaves_the_secret_of_a_tenant_blocks_nothing() {
    let app = Application::restartable();
    app.kubectl("delete secret web").success();
    app.cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "type": "servicebinding.io/postgresql",
        "metadata": {"name": "web", "namespace": app.namespace}, "stringData": {"password": "first", "URL": "made-up"}}));
    let _controller = app.start_controller(&app.flags());
    app.write(&json!({"data": {"URL": null}}));
    app.finish_restart(2);
}

#[test]
#[ignore = "slow"]
fn an_old_fault_of_a_forgotten_contract_blocks_only_once_its_key_changes() {
    let app = Application::restartable();
    app.set_key("pin", "short");
    app.cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "forgotten", "namespace": app.namespace}, "spec": {
            "secretRef": {"name": "web"}, "requiredKeys": [{"name": "absent"}, {"name": "pin", "minLength": 20}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]}}));
    let _controller = app.start_controller(&app.flags());
    app.set_key("password", "second");
    app.until_generation(2);
    app.finish_restart(2);

    // The Pod counts as started a second after the change of its restart, so repeat the write until it is later.
    let mut round = 0;
    let restarted_for = app.write(&json!({}))["content"]["changedTime"].take();
    wait_until("a later second", || {
        round += 1;
        let status = app.write(&json!({"metadata": {"annotations": {"round": round.to_string()}}}));
        status["lastCheckedTime"].as_str() > restarted_for.as_str()
    });
    app.set_key("pin", "other");
    app.until_message("SecretContract \"forgotten\" blocks the restart");
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn pods_that_injection_would_refuse_block_even_a_revocation() {
    let app = Application::with_mail();
    let mut manifests = app.cluster.manifests("injection").into_iter();
    let mut configuration = manifests.find(|it| it["kind"] == "MutatingWebhookConfiguration").unwrap();
    // No webhook runs in this test.
    configuration["webhooks"][0]["rules"] = json!([]);
    app.cluster.create(&configuration);
    let metadata =
        json!({"labels": {INJECT_LABEL: "true"}, "annotations": {CONTRACTS_ANNOTATION: "web,mail"}});
    app.change_deployment(&json!({"template": {"metadata": metadata}}));
    app.start_pod(LONG_AGO);
    app.until_rolled_out();
    let injects = json!({"spec": {"injection": {"mode": "EnvVars"},
        "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "containers": ["web"]}]}});
    let [_, mut mail] = ["web", "mail"].map(|name| app.cluster.patch("sctr", &app.namespace, name, &injects));
    let _controller = app.start_controller(&app.flags());

    app.kubectl("delete sctr mail").success();
    let workload = app.revoke()["workloads"][0].take();
    assert_eq!(workload["reason"], "RestartBlocked", "{workload}");
    app.until_message("new Pods would be refused: the workload names SecretContract \"mail\"");
    assert_eq!(app.generation(), 3);

    app.kubectl("delete mutatingwebhookconfiguration covenant").success();
    app.until_message("new Pods would be refused: the workload needs injection, which is not installed");
    mail["metadata"] = json!({"name": "mail", "namespace": app.namespace});
    app.cluster.create(&mail);
    app.touch_secret("1");
    assert_eq!(app.generation(), 3);

    app.cluster.create(&configuration);
    app.until_generation(4);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_contract_that_is_invalid_or_about_other_workloads_blocks_nothing() {
        let other = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "other"}]);
        let invalid = json!({"ignoreKeys": ["a b"]});
        for spec in [json!({"workloadRefs": other}), json!({"rotation": invalid})] {
            assert_edit_ends_the_block(|app| {
                app.cluster.patch("sctr", &app.namespace, "mail", &json!({"spec": spec}));
            });
        }
    }
}
