//! Tests the PodsCurrent condition and workload restarts on an API server without nodes. `start_pod` marks Pods as
//! running. `tests/node/restarts` tests restarts with real Pods.

mod arrival;
mod awaited;
mod blocks;
mod busy;
mod guards;
mod immutable;
mod keys;
mod late_secret;
mod managed;
mod min_ready;
mod mistakes;
mod model;
mod nightly;
mod order;
mod proof;
mod required;
mod several;
mod status;
mod undo;
mod unwell;
mod warnings;

use std::sync::Arc;

use covenant::api::names::REVOKED_AT_ANNOTATION;
use covenant::controlplane::{Output, Signal};
use harness::contracts::{MANIFESTS, get, until};
use harness::controller::Controller;
use harness::fault::Fault;
use harness::program::{Run, covenant, unwrapped};
use harness::{Cluster, Finished as _, assert_contains, cluster, namespace, wait_until};
use serde_json::{Value, json};

const ACCOUNT: &str = "--as=system:serviceaccount:covenant-system:covenant-controller";
const LONG_AGO: &str = "2020-01-01T00:00:00Z";
const FUTURE: &str = "2100-01-01T00:00:00Z";

/// A namespace with a Secret, a Deployment with one old Pod, and a contract, all named `web`.
struct Application {
    namespace: String,
    cluster: &'static Cluster,
}

impl Application {
    /// The contract sets `restartOnChange`, and the controller has the role for restarts.
    fn restartable() -> Self {
        let app = Self::with_restart_on_change();
        app.allow_restarts();
        app
    }

    fn with_restart_on_change() -> Self {
        Self::new(true)
    }

    fn without_restart_on_change() -> Self {
        Self::new(false)
    }

    fn new(restart_on_change: bool) -> Self {
        let app = Self { namespace: namespace("restarts"), cluster: cluster() };
        let (metadata, labels) = (json!({"name": "web", "namespace": app.namespace}), json!({"app": "web"}));
        let objects = json!([
            {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"password": "first"}},
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {
                "selector": {"matchExpressions": [{"key": "app", "operator": "In", "values": ["web", "www"]}]},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [
                    {"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": "web"}}]}]}}}},
            {"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": metadata, "spec": {
                "secretRef": {"name": "web"}, "requiredKeys": [{"name": "password", "minLength": 5}],
                "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}],
                "rotation": {"restartOnChange": restart_on_change}}},
        ]);
        for object in objects.as_array().unwrap() {
            app.cluster.create(object);
        }
        app.choose_min_ready("Deployment", "web", Some(0));
        app.start_pod("2020-01-01T00:00:00Z");
        app
    }

    /// Applies a workload's `minReadySeconds` as its team would, or gives the field up. With 0, a restart is a single patch, and
    /// a Pod is available as soon as the test starts it.
    fn choose_min_ready(&self, kind: &str, name: &str, seconds: Option<u8>) {
        let spec = seconds.map_or(json!({}), |seconds| json!({"minReadySeconds": seconds}));
        self.cluster.apply(&json!({"apiVersion": "apps/v1", "kind": kind,
            "metadata": {"name": name, "namespace": self.namespace}, "spec": spec}));
    }

    #[must_use]
    fn kubectl(&self, line: &str) -> Output {
        cluster().kubectl(&line.split(' ').chain(["-n", &self.namespace]).collect::<Vec<_>>())
    }

    /// Waits for a pending Pod and patches its status to "running since `time`", as a kubelet would.
    fn start_pod(&self, time: &str) {
        self.start_pod_with(time, LONG_AGO);
    }

    /// Starts a Pod that is ready, but never for long enough, like one that keeps crashing.
    fn start_unsteady_pod(&self) {
        self.start_pod_with(FUTURE, FUTURE);
    }

    fn start_pod_with(&self, time: &str, ready_since: &str) {
        let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": ready_since});
        let status = json!({"status": {"phase": "Running", "conditions": [ready],
            "containerStatuses": [{"name": "web", "state": {"running": {"startedAt": time}}}]}});
        let pod = self.until_pending_pod();
        let name = format!("{}/status", pod["metadata"]["name"].as_str().unwrap());
        self.cluster.patch("pod", &self.namespace, &name, &status);
    }

    /// `kubectl` gives up on a Deployment that has passed its progress deadline, even if its last Pod has just become ready.
    fn until_rolled_out(&self) {
        wait_until("the rollout ends", || self.kubectl("rollout status deployment/web").is_success());
    }

    fn allow_restarts(&self) {
        for file in ["role", "policy"] {
            cluster()
                .kubectl(&["apply", "--server-side", "-f", &format!("{MANIFESTS}/restarts/{file}.yaml")])
                .success();
        }
        self.kubectl("create rolebinding restarts --clusterrole=covenant-controller-restarts --serviceaccount=covenant-system:covenant-controller").success();
        let may = ["auth", "can-i", "patch", "deployments", ACCOUNT, "-n", &self.namespace];
        wait_until("the role is in force", || cluster().kubectl(&may).is_success());
    }

    fn flags(&self) -> [&str; 5] {
        [
            "--leader-elect=false",
            "--restart-delay=1s",
            "--restart-interval=0s",
            "--watch-namespace",
            &self.namespace,
        ]
    }

    fn set_key(&self, key: &str, value: &str) -> String {
        let patch = json!({"stringData": {key: value}});
        self.kubectl(&format!("patch secret web -p {patch} -o jsonpath={{.metadata.resourceVersion}}"))
            .success()
    }

    /// Changes an annotation of the Secret, and waits until the controller has reconciled that change.
    fn touch_secret(&self, value: &str) {
        self.write(&json!({"metadata": {"annotations": {"touched": value}}}));
    }

    /// Patches the Secret, and returns the contract's status once it describes the result.
    fn write(&self, patch: &Value) -> Value {
        let secret = self.cluster.patch("secret", &self.namespace, "web", patch);
        let is_seen = |contract: &Value| {
            contract["status"]["observedSecret"]["resourceVersion"] == secret["metadata"]["resourceVersion"]
        };
        self.cluster.wait_for("sctr", &self.namespace, "web", is_seen)["status"].take()
    }

    #[track_caller]
    fn until_pods_current(&self, status: &str, reason: &str) -> Value {
        until(&["sctr", &self.namespace, "web"], "PodsCurrent", status, reason)
    }

    fn generation(&self) -> Value {
        get(&["deployment", &self.namespace, "web"])["metadata"]["generation"].take()
    }

    #[track_caller]
    fn until_generation(&self, generation: u8) {
        let is_reached = |deployment: &Value| deployment["metadata"]["generation"] == generation;
        self.cluster.wait_for("deployment", &self.namespace, "web", is_reached);
    }

    fn status(&self, flags: &[&str]) -> Run {
        covenant(
            cluster().kubeconfig(),
            &[&["status", "sctr/web", "-n", &self.namespace], flags].concat(),
            "",
        )
    }
}

#[test]
#[ignore = "slow"]
fn status_names_outdated_pods_and_waits_for_the_latest_secret() {
    let app = Application::without_restart_on_change();
    app.until_rolled_out();
    let proxy = app.start_proxy();
    // A fault that does nothing only counts the requests that it matches.
    let lists = proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), |read| read.resource() == ["pods"]);
    let controller = app.start_controller_via(&proxy, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.touch_secret("1");
    assert_eq!(proxy.hits(lists), 1, "Pods are not listed again while nothing changes for them");

    app.set_key("password", "second");
    app.until_pods_current("False", "PodsOutdated");
    let report = app.status(&[]);
    assert_eq!((report.code, app.status(&["--wait=0s"]).code), (0, 1), "{}", report.out);
    assert_contains(&report.out, &["Deployment \"web\": 1 of 1 Pods started before the Secret changed"]);
    let command = report.out.lines().find_map(|line| line.trim().strip_prefix("kubectl ")).unwrap();
    assert_eq!(app.kubectl(command).success(), "deployment.apps/web restarted\n");
    app.start_pod("2100-01-01T00:00:00Z");
    app.stay_ready();
    assert_eq!(app.status(&["--wait=2m"]).code, 0);
    let before = proxy.hits(lists);
    app.touch_secret("2");
    assert_eq!(proxy.hits(lists), before);

    controller.kill();
    app.set_key("password", "third");
    let stale = app.status(&["--wait=0s"]);
    stale.assert_code(1).assert_stderr_has("has not seen the latest Secret");
}

#[test]
#[ignore = "slow"]
fn status_keeps_waiting_while_pods_need_a_missing_key() {
    let app = Application::without_restart_on_change();
    let variable = json!({"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "web", "key": "token"}}});
    let template = json!({"spec": {"containers": [{"name": "web", "env": [variable]}]}});
    app.kubectl(&format!(
        "patch deployment/web -p {}",
        json!({"spec": {"replicas": 0, "template": template}})
    ))
    .success();
    wait_until("the old Pod is gone", || app.cluster.list("pods", &app.namespace).is_empty());
    app.kubectl("scale deployment/web --replicas=1").success();

    let controller = Controller::start(&app.namespace, &app.flags());
    app.until_pods_current("True", "AllPodsCurrent");
    let waited = app.status(&["--wait=0s"]);
    waited.assert_code(1).assert_stderr_has("a key that the Secret lacks");

    app.set_key("token", "present");
    app.start_pod(FUTURE);
    app.stay_ready();
    assert_eq!(app.status(&["--wait=2m"]).code, 0);
    controller.kill();
}

#[test]
fn a_restart_needs_a_valid_change_and_the_role_and_is_not_repeated() {
    let app = Application::with_restart_on_change();
    let controller = Controller::start(&app.namespace, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    app.set_key("password", "second");
    let status = app.until_pods_current("False", "RestartBlocked")["status"].to_string();
    assert!(status.contains("manifests/restarts"), "{status}");
    app.set_key("password", "bad");
    until(&["sctr", &app.namespace, "web"], "Ready", "False", "KeysInvalid");
    app.allow_restarts();
    app.touch_secret("1");
    let status = app.until_pods_current("False", "RestartBlocked")["status"].to_string();
    assert!(status.contains("invalid Secret"), "{status}");
    assert_eq!(app.generation(), 1);

    app.set_key("password", "third");
    app.kubectl("wait deployment/web --for=jsonpath={.status.replicas}=2 --timeout=2m").success();
    app.kubectl("rollout undo deployment/web").success();
    app.until_pods_current("False", "RestartReverted");
    app.touch_secret("2");
    assert_eq!(app.generation(), 3);
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn revocation_restarts_immediately_and_only_once_but_a_later_change_waits() {
    let app = Application::restartable();
    let flags = [
        "--leader-elect=false",
        "--restart-delay=1h",
        "--restart-interval=1h",
        "--watch-namespace",
        &app.namespace,
    ];
    let revoke = |time: &str| {
        let patch = json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: time}}, "stringData": {"password": time}});
        app.kubectl(&format!("patch secret web -p {patch}")).success();
    };
    let restarted = |generation: u8| {
        app.kubectl(&format!(
            "wait deployment/web --timeout=2m --for=jsonpath={{.metadata.generation}}={generation}"
        ))
        .success();
    };
    let first = Controller::start(&app.namespace, &flags);
    app.until_pods_current("Unknown", "NoRecord");
    revoke("2026-01-01T00:00:00.123456789Z");
    restarted(2);

    first.kill();
    revoke("2026-01-02T00:00:00.123456789Z");
    let second = Controller::start(&format!("{}-2", app.namespace), &flags);
    restarted(3);

    second.kill();
    let third = Controller::start(&format!("{}-3", app.namespace), &flags);
    app.touch_secret("1");
    app.set_key("password", "ordinary");
    let status = app.until_pods_current("False", "RestartPending")["status"].to_string();
    assert!(status.contains("the restart waits until"), "{status}");
    assert_eq!(app.generation(), 3);
    third.kill();
}

#[test]
#[ignore = "slow"]
fn a_contract_says_that_restarts_are_off_before_its_secret_changes() {
    let app = Application::with_restart_on_change();
    app.kubectl("scale deployment/web --replicas=0").success();
    wait_until("the old Pod is gone", || app.cluster.list("pods", &app.namespace).is_empty());
    let report = || {
        let run = app.status(&["--wait=2m"]);
        assert_eq!(run.code, 0, "{}", run.err);
        unwrapped(&run.out)
    };
    let first = Controller::start(&app.namespace, &app.flags());
    assert!(report().contains("restartOnChange has no effect"), "{}", report());
    assert!(report().contains("restarts.enabled"), "{}", report());
    app.allow_restarts();
    app.touch_secret("1");
    assert!(!report().contains("restartOnChange"), "{}", report());

    first.kill();
    let second = Controller::start(
        &format!("{}-2", app.namespace),
        &[&app.flags()[..], &["--restarts-at-once=0"]].concat(),
    );
    app.touch_secret("2");
    assert!(report().contains("--restarts-at-once=0"), "{}", report());
    second.kill();
}

#[test]
fn controller_may_patch_only_the_restart_annotation_and_a_short_min_ready_seconds() {
    let app = Application::restartable();
    let patch = |patch: &Value| {
        let arguments = [
            "patch",
            "deployment/web",
            ACCOUNT,
            "--dry-run=server",
            "-n",
            &app.namespace,
            "-p",
            &patch.to_string(),
        ];
        cluster().kubectl(&arguments)
    };

    let template = |template| json!({"spec": {"template": template}});
    for other in [
        json!({"spec": {"replicas": 0}}),
        json!({"spec": {"minReadySeconds": 21}}),
        json!({"metadata": {"labels": {"a": "b"}}}),
        json!({"metadata": {"annotations": {"a": "b"}}}),
        template(json!({"metadata": {"labels": {"a": "b"}}})),
        template(json!({"metadata": {"annotations": {"a": "b"}}})),
        template(json!({"spec": {"containers": [{"name": "web", "image": "other"}]}})),
    ] {
        wait_until(&format!("{other} is refused"), || {
            patch(&other).stderr.contains("may change only the annotation")
        });
    }

    patch(&template(json!({"metadata": {"annotations": {"secrets.codepop.tech/secret-changed-at": "now"}}})))
        .success();

    let min_ready = |seconds: Option<u8>| patch(&json!({"spec": {"minReadySeconds": seconds}}));
    min_ready(Some(1)).success();
    min_ready(Some(20)).success();
    for (chosen, may_change) in [(20, true), (21, false)] {
        app.choose_min_ready("Deployment", "web", Some(chosen));
        assert_eq!(
            [None, Some(1)].map(|seconds| min_ready(seconds).is_success()),
            [may_change; 2],
            "{chosen}"
        );
    }
}

fn assert_one_restart_despite_crashes(is_after: bool) {
    let app = Application::restartable();
    let proxy = app.start_proxy();

    // Kill the controller before or after each write of a restart. Each string below matches the body of one write. In
    // order, the writes record the Secret change, mark the restart as running, patch the Deployment, and report completion.
    let writes = ["changedTime", "\"state\":\"Running\"", "secret-changed-at", "AllPodsCurrent"];
    for (round, marker) in writes.into_iter().enumerate() {
        let name = format!("{}-{round}", app.namespace);
        let first = Controller::start_with(cluster(), &proxy.kubeconfig, &name, &app.flags());
        app.touch_secret(&name);

        let (cluster, process) = (cluster(), first.name.clone());
        let kill = Arc::new(move || {
            cluster.processes().signal(&process, Signal::KILL);
        });
        let fault = if is_after { Fault::KillAfter(kill) } else { Fault::KillBefore(kill) };
        proxy.clear();
        let death = proxy.on_writes(1, fault, move |write| {
            !write.target.contains("dryRun") && write.body.to_string().contains(marker)
        });

        app.set_key("password", &name);
        let second = std::thread::scope(|scope| {
            scope.spawn(|| app.start_pod("2020-01-01T00:00:00Z"));
            wait_until(marker, || proxy.hits(death) == 1 && proxy.is_answered());
            first.kill();
            Controller::start_with(cluster, &proxy.kubeconfig, &format!("{name}-again"), &app.flags())
        });

        app.stay_ready();
        assert_eq!(app.status(&["--wait=2m"]).code, 0);
        assert_eq!(app.generation(), round + 2, "{marker}, after: {is_after}");
        second.kill();
    }
}

#[test]
#[ignore = "slow"]
fn one_change_causes_one_restart_despite_crashes() {
    assert_one_restart_despite_crashes(true);
}

#[test]
#[ignore = "slow"]
fn an_implausible_value_restarts_nothing_and_a_cron_job_is_never_restarted() {
    let app = Application::restartable();
    app.kubectl("create cronjob web --image=web --schedule=@yearly").success();
    let workloads = json!([{"apiVersion": "batch/v1", "kind": "CronJob", "name": "web"},
        {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]);
    let spec = json!({"spec": {"workloadRefs": workloads, "policy": {"requirePlausibleValues": true}}});
    app.kubectl(&format!("patch sctr/web --type=merge -p {spec}")).success();
    let controller = Controller::start(&app.namespace, &app.flags());
    app.until_pods_current("Unknown", "NoRecord");
    for value in [
        "ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]",
        "second\n",
        "second\r",
        "db:%!s(float64=5432)",
    ] {
        app.set_key("password", value);
        app.touch_secret(value);
        let status = app.until_pods_current("False", "RestartBlocked")["status"].take();
        assert_eq!(status["violations"][0]["rule"], "plausibility", "{status}");
    }
    assert_eq!(app.generation(), 1);
    // The changelog advises this check.
    let contracts = app.kubectl("get sctr -o yaml").success();
    let checked = covenant(cluster().kubeconfig(), &["check", "--server", "-"], &contracts);
    assert_contains(&unwrapped(&checked.out), &["\"password\" contains the error that a Go template prints"]);

    // Quotes get only a note, so they block nothing.
    app.set_key("password", "'second'");
    app.kubectl("wait deployment/web --for=jsonpath={.metadata.generation}=2 --timeout=2m").success();
    assert_eq!(get(&["cronjob", &app.namespace, "web"])["metadata"]["generation"], 1);
    controller.kill();
}
