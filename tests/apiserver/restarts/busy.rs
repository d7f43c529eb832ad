//! Tests restarts while a busy API server answers some reads with 429.
//! `with_ledger` lists the StatefulSet `ledger` after the Deployment `web`. Each edit or restart adds 1 to a generation.

use std::sync::Arc;
use std::time::{Duration, Instant};

use harness::controller::Controller;
use harness::fault::{Fault, Proxy, Request};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

use super::unwell::next_second;
use super::{Application, LONG_AGO};

const BUSY: Fault = Fault::Answer(429);
const ANSWER: &str = "the API server answered with status 429";

fn lists_pods_of_web(read: &Request) -> bool {
    read.resource() == ["pods"] && !read.target.contains("ledger")
}

impl Application {
    pub(super) fn start_proxy(&self) -> Proxy {
        Proxy::start(self.cluster, "covenant-controller", &self.namespace)
    }

    pub(super) fn start_controller_via(&self, proxy: &Proxy, flags: &[&str]) -> Controller {
        Controller::start_with(self.cluster, &proxy.kubeconfig, &self.namespace, flags)
    }

    /// Starts a controller behind a proxy, and waits until it has evaluated the contract `web`.
    pub(super) fn start_controller_behind_proxy(&self) -> (Proxy, Controller) {
        let proxy = self.start_proxy();
        let controller = self.start_controller_via(&proxy, &self.flags());
        self.touch_secret("started");
        (proxy, controller)
    }

    /// Causes a reconcile after each refused read, until `is_done` or until a restart would have begun. The controller plans
    /// from the third failure on, and the fourth comes after `--restart-delay`.
    pub(super) fn hurry(&self, refusals: impl Fn() -> usize, is_done: impl Fn() -> bool) {
        wait_until("the read is refused five times", || {
            let count = refusals();
            let patch = json!({"metadata": {"labels": {"refusals": count.to_string()}}});
            self.cluster.patch("secret", &self.namespace, "web", &patch);
            is_done() || count >= 5
        });
    }

    fn pods_current(&self) -> Value {
        let contract = self.cluster.get("sctr", &self.namespace, "web");
        let mut conditions = contract["status"]["conditions"].as_array().unwrap().iter();
        conditions.find(|condition| condition["type"] == "PodsCurrent").unwrap().clone()
    }
}

#[test]
#[ignore = "slow"]
fn an_unread_workload_is_named_and_holds_the_next_until_each_restarts_once() {
    let app = Application::with_ledger();
    let (proxy, _controller) = app.start_controller_behind_proxy();
    let rule = proxy.on_reads(usize::MAX, BUSY, |read| read.resource() == ["deployments", "web"]);
    app.set_key("password", "second");
    app.hurry(|| proxy.hits(rule), || false);
    assert_eq!(app.ledger_generation(), 1);
    assert_eq!(app.until_message(ANSWER)["reason"], "NotEvaluated");
    let condition = app.pods_current();
    let named = format!("Deployment \"web\": it cannot be read: {ANSWER}");
    assert_ne!(condition["status"], "True", "{condition}");
    assert!(condition["message"].as_str().unwrap().contains(&named), "{condition}");

    proxy.clear();
    app.start_pod(LONG_AGO);
    app.until_ledger_restarts();
    app.start_pod(LONG_AGO);
    app.until_pods_current("True", "AllPodsCurrent");

    // Count the reconciles, with a fault that does nothing. Each begins with this read.
    let reads = proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| {
        read.resource() == ["secretcontracts", "web"]
    });
    let mut reads_seen = 0;
    let mut quiet_since = Instant::now();
    wait_until("the contract sends no request for longer than the delay of a retry", || {
        if proxy.hits(reads) != reads_seen {
            reads_seen = proxy.hits(reads);
            quiet_since = Instant::now();
        }
        quiet_since.elapsed() > Duration::from_secs(12)
    });
    assert_eq!([app.generation(), app.ledger_generation()], [3, 2]);
}

#[test]
#[ignore = "slow"]
fn a_list_of_pods_that_fails_once_changes_no_status() {
    let app = Application::restartable();
    let (proxy, _controller) = app.start_controller_behind_proxy();
    let rule = proxy.on_reads(1, Fault::Answer(503), lists_pods_of_web);

    app.write(&json!({"stringData": {"password": "second"}}));

    assert_eq!(proxy.hits(rule), 1);
    assert!(proxy.requests().iter().all(|write| !write.body.to_string().contains("PodsUnreadable")));
}

#[test]
#[ignore = "slow"]
fn a_failed_list_neither_ends_nor_renews_the_hold_of_a_release_but_a_revocation_passes() {
    let app = Application::with_ledger();
    app.use_recreate();
    let first = app.start_controller(&app.flags_with_long_delay());
    app.write(&json!({"stringData": {"password": "wrong"}}));
    next_second();
    app.kubectl("set image deployment/web web=next").success();
    app.report(&app.until_pending_pod(), &json!({"waiting": {"reason": "CrashLoopBackOff"}}));
    first.kill();
    let (proxy, _second) = app.start_controller_behind_proxy();
    let held = app.until_message_of("web", 1, "for the rollout of Deployment");

    proxy.on_reads(usize::MAX, BUSY, lists_pods_of_web);
    app.touch_secret("1");
    assert_eq!(app.until_message(ANSWER)["reason"], "PodsUnreadable");
    proxy.clear();
    app.touch_secret("2");
    assert_eq!(app.ledger_generation(), 1);
    assert_eq!(app.until_message_of("web", 1, "for the rollout of Deployment"), held);

    proxy.on_reads(usize::MAX, BUSY, lists_pods_of_web);
    app.revoke();
    app.until_ledger_restarts();
}

#[test]
#[ignore = "slow"]
fn the_block_of_an_unread_secret_stays_and_holds_a_revocation_only_if_pods_could_not_start() {
    for prevents_start in [false, true] {
        let app = Application::with_mail();
        let (proxy, controller) = app.start_controller_behind_proxy();
        let patch_mail = |patch: Value| app.cluster.patch("secret", &app.namespace, "mail", &patch);
        app.until_message_of("mail", 0, "before the Secret was written");
        patch_mail(json!({"data": {"token": if prevents_start { None } else { Some("") }}}));
        let block = app.until_message_of("mail", 0, "invalid Secret")["block"].take();

        proxy.on_reads(usize::MAX, BUSY, |read| read.resource() == ["secrets", "mail"]);
        patch_mail(json!({"metadata": {"labels": {"touched": "yes"}}}));
        let unread = app.until_message_of("mail", 0, ANSWER);
        assert_eq!((&unread["reason"], &unread["block"]), (&json!("NotEvaluated"), &block));
        let changed = app.write(&json!({"stringData": {"password": "second"}}));
        assert_eq!(changed["workloads"][0]["reason"], "RestartBlocked");

        let revoked = app.revoke();
        if prevents_start {
            assert_eq!(revoked["workloads"][0]["reason"], "RestartBlocked");
        } else {
            app.until_generation(3);
        }
        controller.kill();
    }
}

#[test]
#[ignore = "slow"]
fn a_secret_that_breaks_while_its_contract_cannot_read_it_delays_the_restart_for_another() {
    let app = Application::with_mail();
    let (proxy, _controller) = app.start_controller_behind_proxy();
    app.until_message_of("mail", 0, "before the Secret was written");
    // An optional Secret is read only by its own contract.
    let reference = json!({"name": "mail", "key": "token", "optional": true});
    let container = json!({"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}],
        "env": [{"name": "MAIL", "valueFrom": {"secretKeyRef": reference}}]});
    super::guards::roll_out(&app, &json!({"containers": [container]}));

    proxy.on_reads(usize::MAX, BUSY, |read| read.resource() == ["secrets", "mail"]);
    app.set_mail("");
    app.set_key("password", "second");
    let delayed = app.until_message("delayed until Covenant can check SecretContract \"mail\"");
    assert_eq!((&delayed["reason"], app.generation()), (&json!("RestartPending"), json!(3)));

    app.revoke();
    app.until_generation(4);
}
