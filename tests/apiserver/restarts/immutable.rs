//! Tests that a fault in a recreated immutable Secret blocks restarts, although its own contract cannot tell which Pods are
//! current.

use harness::Finished as _;
use harness::contracts::until;
use harness::controller::Controller;
use serde_json::{Value, json};

use super::blocks::revocation;
use super::{Application, FUTURE};

impl Application {
    fn create_immutable(&self, name: &str, token: &str) {
        self.cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "immutable": true,
            "metadata": {"name": name, "namespace": self.namespace}, "stringData": {"token": token}}));
    }

    fn recreate_mail(&self, token: &str) {
        self.kubectl("delete secret mail").success();
        self.create_immutable("mail", token);
    }

    /// Waits until the contract `mail` reports the replacement, and asserts that it has restarted nothing.
    #[track_caller]
    fn until_mail_is_unknown(&self) {
        let mail =
            until(&["sctr", &self.namespace, "mail"], "PodsCurrent", "Unknown", "ImmutableSecretReplaced");
        let workload = &mail["status"]["workloads"][0];
        assert!(workload["restart"].is_null(), "{workload:#}");
        assert!(workload["outdatedPods"].is_null(), "{workload:#}");
    }

    #[track_caller]
    fn until_mail_blocks_nothing(&self) {
        self.cluster.wait_for("sctr", &self.namespace, "mail", |mail: &Value| {
            let block = &mail["status"]["workloads"][0]["block"];
            block.is_null() || block["endTime"].is_string()
        });
    }
}

/// Recreates `mail` with an empty value, and changes the password. The Deployment stays at generation 2.
fn blocked() -> (Application, Controller) {
    let app = Application::with_mail();
    app.cluster.patch("secret", &app.namespace, "mail", &json!({"immutable": true}));
    let controller = app.start_controller(&app.flags());
    app.recreate_mail("");
    app.until_mail_is_unknown();
    app.set_key("password", "second");
    app.until_message(
        "SecretContract \"mail\" blocks the restart, because new Pods would get an invalid Secret",
    );
    app.until_message("the Secret is immutable: to correct it, create a Secret with a new name");
    assert_eq!(app.generation(), 2);
    (app, controller)
}

fn assert_blocked_until(end_block: fn(&Application)) {
    let (app, _controller) = blocked();
    end_block(&app);
    app.until_generation(3);
    app.until_mail_is_unknown();
}

#[test]
#[ignore = "slow"]
fn an_empty_value_blocks_the_restart_until_it_is_repaired() {
    assert_blocked_until(|app| app.recreate_mail("second"));
}

#[test]
#[ignore = "slow"]
fn a_revocation_passes_the_block_and_its_rollout_ends_it() {
    let (app, _controller) = blocked();
    app.write(&revocation(&json!({})));
    app.until_generation(3);

    app.start_pod(FUTURE);
    app.until_mail_blocks_nothing();
    app.until_mail_is_unknown();
}

#[test]
#[ignore = "slow"]
fn a_new_name_ends_the_block_and_the_unknown_state() {
    let (app, _controller) = blocked();
    app.create_immutable("mail-2", "second");
    let variable = json!({"name": "MAIL", "valueFrom": {"secretKeyRef": {"name": "mail-2", "key": "token"}}});
    let template = json!({"spec": {"containers": [{"name": "web", "env": [variable]}]}});
    app.kubectl(&format!("patch deployment/web -p {}", json!({"spec": {"template": template}}))).success();
    app.cluster.patch("sctr", &app.namespace, "mail", &json!({"spec": {"secretRef": {"name": "mail-2"}}}));
    app.until_mail_blocks_nothing();

    app.start_pod(FUTURE);
    app.kubectl("wait sctr --all --for=condition=PodsCurrent --timeout=2m").success();
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_empty_value_blocks_the_restart_until_it_is_allowed() {
        assert_blocked_until(|app| {
            let spec = json!({"requiredKeys": [{"name": "token", "nonEmpty": false}]});
            app.cluster.patch("sctr", &app.namespace, "mail", &json!({"spec": spec}));
        });
    }
}
