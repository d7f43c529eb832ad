//! Tests which keys of the Secret count as a change.

use harness::Finished as _;
use harness::controller::Controller;
use serde_json::{Value, json};

use super::{Application, LONG_AGO};

impl Application {
    /// Replaces the Deployment's container by one that takes only `keys`.
    fn take(&self, keys: &[&str]) {
        let variable = |key| json!({"name": key, "valueFrom": {"secretKeyRef": {"name": "web", "key": key}}});
        let container =
            json!({"name": "web", "image": "web", "env": keys.iter().map(variable).collect::<Value>()});
        let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}});
        self.cluster.patch("deployment", &self.namespace, "web", &patch);
    }

    pub(super) fn change_contract(&self, spec: &Value) {
        self.cluster.patch("sctr", &self.namespace, "web", &json!({"spec": spec}));
    }

    #[track_caller]
    fn until_keys(&self, keys: &[&str]) -> Value {
        let has_keys = |contract: &Value| contract["status"]["content"]["keys"] == json!(keys);
        self.cluster.wait_for("sctr", &self.namespace, "web", has_keys)["status"].take()
    }

    #[track_caller]
    pub(super) fn finish_restart(&self, generation: u8) {
        self.start_pod(LONG_AGO);
        self.until_pods_current("True", "AllPodsCurrent");
        assert_eq!(self.generation(), generation);
    }
}

#[test]
fn a_changed_key_that_pods_use_outdates_them_and_spec_edits_neither_make_nor_hide_a_change() {
    let app = Application::without_restart_on_change();
    app.set_key("mail", "old");
    let _controller = Controller::alone(&app.namespace);
    app.until_pods_current("Unknown", "NoRecord");
    app.take(&["password", "mail"]);
    app.start_pod(LONG_AGO);
    app.until_keys(&["mail", "password"]);
    assert!(app.write(&json!({"stringData": {"unused": "new"}}))["content"]["changedTime"].is_null());

    let changed = app.write(&json!({"stringData": {"mail": "new"}}));
    assert_eq!(changed["workloads"][0]["reason"], "PodsOutdated");
    assert_eq!(app.status(&["--wait=0s"]).code, 1);

    // This rollout does not finish, so a Pod still takes `mail`.
    app.take(&["password", "unused"]);
    app.change_contract(&json!({"requiredKeys": [{"name": "extra", "required": false}]}));
    let edited = app.until_keys(&["extra", "mail", "password", "unused"]);
    assert_eq!(edited["content"]["changedTime"], changed["content"]["changedTime"]);
    assert_eq!(edited["workloads"][0]["outdatedPods"].as_i64().map(i64::is_positive), Some(true));
}

#[test]
#[ignore = "slow"]
fn only_a_key_that_becomes_empty_blocks_the_restart() {
    let app = Application::restartable();
    app.set_key("mail", "old");
    app.set_key("proxy", "");
    let first = Controller::start(&app.namespace, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.write(&json!({"stringData": {"mail": ""}}));
    first.kill();
    let _second = Controller::start(&app.namespace, &app.flags());
    let blocked = app.write(&json!({"stringData": {"password": "second"}}))["workloads"][0].take();
    assert_eq!(blocked["reason"], "RestartBlocked");
    assert!(blocked["message"].as_str().unwrap().contains("an empty value for \"mail\": "), "{blocked}");
    assert_eq!(app.generation(), 1);

    app.change_contract(&json!({"requiredKeys": [{"name": "mail", "nonEmpty": false}]}));
    app.finish_restart(2);

    // The Pod now runs with the empty value, which therefore needs no rule any more.
    app.change_contract(&json!({"requiredKeys": [{"name": "password"}]}));
    app.set_key("proxy", "new");
    app.finish_restart(3);

    // A workload that is added later is not restarted for that change.
    app.kubectl("create deployment late --image=web").success();
    app.start_pod(LONG_AGO);
    let workloads =
        ["web", "late"].map(|name| json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": name}));
    app.change_contract(&json!({"workloadRefs": workloads}));
    app.until_pods_current("False", "PodsOutdated");
    assert_eq!(app.cluster.get("deployment", &app.namespace, "late")["metadata"]["generation"], 1);
}

#[test]
#[ignore = "slow"]
fn status_advises_no_restart_onto_a_faulty_secret() {
    let app = Application::without_restart_on_change();
    let _controller = Controller::alone(&app.namespace);
    app.until_pods_current("Unknown", "NoRecord");
    let advises_restart = || {
        let report = app.status(&[]).out;
        assert!(report.contains("NoRecord"), "{report}");
        report.contains("rollout restart")
    };
    let until_ready = |status: &str| {
        app.kubectl(&format!("wait sctr/web --for=condition=Ready={status} --timeout=2m")).success();
    };
    assert!(advises_restart());

    app.change_contract(&json!({"requiredKeys": [{"name": "password", "minLength": 64}]}));
    until_ready("False");
    assert!(!advises_restart());

    app.change_contract(&json!({"requiredKeys": [{"name": "password"}]}));
    until_ready("True");
    assert!(advises_restart());
}
