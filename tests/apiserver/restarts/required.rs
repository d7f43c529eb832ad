//! Tests workloads whose new Pods need a Secret that has no contract.

use harness::Finished as _;
use harness::fault::Fault;
use harness::program::unwrapped;
use serde_json::{Value, json};

use super::Application;
use super::guards::roll_out;

fn token_of(secret: &str, optional: bool) -> Value {
    json!({"name": secret, "valueFrom": {"secretKeyRef": {"name": secret, "key": "token", "optional": optional}}})
}

impl Application {
    /// Gives the Deployment's Pod the key `token` of the Secret `mail`. That adds 1 to its generation.
    fn needing_mail(self) -> Self {
        self.set_mail("marked-token");
        let container = json!({"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}],
            "env": [token_of("mail", false)]});
        roll_out(&self, &json!({"containers": [container]}));
        self
    }
}

#[test]
#[ignore = "slow"]
fn a_missing_secret_or_key_is_named_and_blocks_the_restart_and_the_next_workload_until_the_repair() {
    let app = Application::with_ledger().needing_mail();
    let controller = app.start_controller(&app.flags());
    let assert_report_has = |text: &str| {
        app.until_message(text);
        let report = unwrapped(&app.status(&[]).out);
        assert!(report.contains(text), "{report}");
        assert!(!report.contains("rollout restart"), "{report}");
    };
    app.until_pods_current("Unknown", "NoRecord");

    app.kubectl("delete secret mail").success();
    assert_report_has("new Pods could not start without Secret \"mail\": create it");

    app.set_key("password", "second");
    app.until_pods_current("False", "RestartBlocked");
    app.kubectl("create secret generic mail --from-literal=other=marked-other").success();
    assert_report_has("new Pods could not start without \"token\": correct Secret \"mail\"");
    app.assert_ledger_is_held();
    assert_eq!(app.generation(), 3);

    app.set_mail("marked-token");
    app.until_generation(4);
    app.assert_ledger_is_held();
    assert!(!controller.log().contains("marked"));
}

#[test]
#[ignore = "slow"]
fn after_a_revocation_a_missing_secret_blocks_only_the_workload_that_needs_it() {
    let app = Application::with_ledger().needing_mail();
    let _controller = app.start_controller(&app.flags());
    app.kubectl("delete secret mail").success();

    app.revoke();

    app.until_ledger_restarts();
    assert_eq!(app.until_message("without Secret \"mail\"")["reason"], "RestartBlocked");
    assert_eq!(app.generation(), 3);
}

#[test]
#[ignore = "slow"]
fn a_secret_that_cannot_be_read_for_now_delays_the_restarts_except_after_a_revocation() {
    let app = Application::with_ledger().needing_mail();
    let (proxy, _controller) = app.start_controller_behind_proxy();
    proxy.on_reads(usize::MAX, Fault::Answer(429), |read| read.resource() == ["secrets", "mail"]);

    app.set_key("password", "second");
    let delayed = app.until_message("delayed until Covenant can check Secret \"mail\"");
    app.assert_ledger_is_held();
    assert_eq!((&delayed["reason"], app.generation()), (&json!("RestartPending"), json!(3)));

    app.revoke();
    app.until_generation(4);
}

#[test]
#[ignore = "slow"]
fn a_secret_that_is_forbidden_or_optional_blocks_nothing_but_a_csi_volume_excuses_no_missing_one() {
    let app = Application::restartable();
    let (proxy, _controller) = app.start_controller_behind_proxy();
    proxy.on_reads(usize::MAX, Fault::Answer(403), |read| read.resource() == ["secrets", "forbidden"]);
    let container = |env: &[Value]| json!({"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}], "env": env});

    roll_out(
        &app,
        &json!({"containers": [container(&[token_of("forbidden", false), token_of("optional", true)])],
            "imagePullSecrets": [{"name": "registry"}],
            "volumes": [{"name": "unmounted", "secret": {"secretName": "unmounted"}}]}),
    );
    app.set_key("password", "second");
    app.finish_restart(3);

    let mut mounting = container(&[token_of("synced", false)]);
    mounting["volumeMounts"] = json!([{"name": "store", "mountPath": "/store"}]);
    let store = json!({"name": "store", "csi": {"driver": "secrets-store.csi.k8s.io"}});
    roll_out(&app, &json!({"containers": [mounting], "volumes": [store]}));
    app.set_key("password", "third");
    assert_eq!(app.until_message("without Secret \"synced\"")["reason"], "RestartBlocked");
    assert_eq!(app.generation(), 4);
}
