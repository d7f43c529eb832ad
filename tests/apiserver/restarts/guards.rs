//! Tests the guards that matter only in a race, after an edit, or between contracts. Each test holds the request that would
//! end the race.

use covenant::api::names::REVOKED_AT_ANNOTATION;
use harness::contracts::condition;
use harness::controller::Controller;
use harness::fault::Gate;
use harness::{Cluster, Finished as _, cluster, namespace};
use serde_json::{Value, json};

use super::{Application, FUTURE, LONG_AGO};

/// Creates a Secret and a contract of the same name, which restarts one Deployment and ignores the key `salt`.
pub(super) fn create_contract(cluster: &Cluster, namespace: &str, name: &str, deployment: &str) {
    let metadata = json!({"name": name, "namespace": namespace});
    cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata,
        "stringData": {"password": "first", "salt": "first"}}));
    cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": metadata, "spec": {
            "secretRef": {"name": name}, "requiredKeys": [{"name": "password", "minLength": 5}, {"name": "salt"}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": deployment}],
            "rotation": {"restartOnChange": true, "ignoreKeys": ["salt"]}}}));
}

/// Patches a Secret, and returns the status of the contract of that name once it describes the result.
fn write(cluster: &Cluster, namespace: &str, name: &str, patch: &Value) -> Value {
    let version = cluster.patch("secret", namespace, name, patch)["metadata"]["resourceVersion"].take();
    let is_seen = |contract: &Value| contract["status"]["observedSecret"]["resourceVersion"] == version;
    cluster.wait_for("sctr", namespace, name, is_seen)["status"].take()
}

/// A patch whose restart waits for no delay.
pub(super) fn revocation() -> Value {
    json!({"metadata": {"annotations": {REVOKED_AT_ANNOTATION: LONG_AGO}}, "stringData": {"password": "second"}})
}

fn label(value: &str) -> Value {
    json!({"metadata": {"labels": {"touched": value}}})
}

/// Replaces the Pod of the Deployment `web` by an old one with this spec.
pub(super) fn roll_out(app: &Application, pod: &Value) {
    app.change_deployment(&json!({"template": {"spec": pod}}));
    app.start_pod(LONG_AGO);
    app.until_rolled_out();
}

#[test]
#[ignore = "slow"]
fn a_due_restart_waits_until_the_other_contract_has_read_its_secret() {
    let app = Application::restartable();
    // Only its own contract reads an optional Secret.
    let secrets =
        ["web", "mail"].map(|name| json!({"secretRef": {"name": name, "optional": name == "mail"}}));
    roll_out(&app, &json!({"containers": [{"name": "web", "image": "web", "envFrom": secrets}]}));
    create_contract(app.cluster, &app.namespace, "mail", "web");
    let proxy = app.start_proxy();
    let _controller = app.start_controller_via(&proxy, &app.flags());
    for name in ["web", "mail"] {
        write(app.cluster, &app.namespace, name, &label("1"));
    }

    let gate = Gate::default();
    proxy.on_reads(usize::MAX, gate.fault(), |read| read.resource() == ["secrets", "mail"]);
    app.cluster.patch("secret", &app.namespace, "mail", &json!({"stringData": {"password": "bad"}}));
    gate.until_holding();
    app.set_key("password", "second");
    let workload = app.until_message("has checked every SecretContract");
    assert_eq!(workload["reason"], "RestartPending", "{workload}");

    gate.open();
    app.until_pods_current("False", "RestartBlocked");
    assert_eq!(app.generation(), 2);
}

#[test]
#[ignore = "slow"]
fn a_running_restart_counts_against_the_limit_also_for_a_new_leader() {
    let app = Application::restartable();
    app.kubectl("create deployment other --image=web").success();
    app.start_pod(LONG_AGO);
    create_contract(app.cluster, &app.namespace, "other", "other");
    let write_other =
        |patch: &Value| write(app.cluster, &app.namespace, "other", patch)["workloads"][0].take();
    let assert_waits = |patch: &Value, when: &str| {
        let workload = write_other(patch);
        assert_eq!(workload["reason"], "RestartPending", "{when}: {workload}");
    };
    let flags = [&app.flags()[..], &["--restarts-at-once=1"]].concat();
    let first = Controller::start(&app.namespace, &flags);
    app.until_pods_current("Unknown", "NoRecord");
    write_other(&label("1"));

    // This rollout runs until the test starts its Pod.
    app.write(&revocation());
    app.until_generation(2);
    assert_waits(&revocation(), "with the first leader");

    first.kill();
    let proxy = app.start_proxy();
    let gate = Gate::default();
    proxy.on_reads(usize::MAX, gate.fault(), |read| read.resource() == ["secretcontracts", "web"]);
    let _second = app.start_controller_via(&proxy, &flags);
    gate.until_holding();
    assert_waits(&label("2"), "before the new leader has read the running restart");
    gate.open();
    app.touch_secret("1");
    assert_waits(&label("3"), "after the new leader has read the running restart");

    app.start_pod(FUTURE);
    app.cluster.wait_for("deployment", &app.namespace, "other", |other| other["metadata"]["generation"] == 2);
}

#[test]
#[ignore = "slow"]
fn an_edit_counts_the_pods_again_although_all_were_current() {
    let app = Application::without_restart_on_change();
    let container =
        json!({"name": "web", "image": "web", "volumeMounts": [{"name": "web", "mountPath": "/web"}]});
    roll_out(
        &app,
        &json!({"containers": [container], "volumes": [{"name": "web", "secret": {"secretName": "web"}}]}),
    );
    let _controller = Controller::alone(&app.namespace);
    app.until_pods_current("True", "AllPodsCurrent");
    let changed = app.write(&json!({"stringData": {"password": "second"}}));
    assert_eq!(changed["workloads"][0]["reason"], "AllPodsCurrent", "the kubelet refreshes a mount");

    // This says that the program reads its files only once.
    app.change_contract(&json!({"rotation": {"restartOnChange": true}}));
    let edited =
        app.cluster.wait_for("sctr", &app.namespace, "web", |it| it["status"]["observedGeneration"] == 2);
    assert_eq!(condition(&edited, "PodsCurrent"), Some(("False".to_owned(), "PodsOutdated".to_owned())));
}

/// Otherwise a user could confirm a guessed value, by putting it into a Secret of their own.
#[test]
#[ignore = "slow"]
fn equal_values_have_other_fingerprints_in_another_namespace_and_at_another_time() {
    let namespaces = [namespace("fingerprints"), namespace("fingerprints")];
    for namespace in &namespaces {
        create_contract(cluster(), namespace, "web", "web");
    }
    let _controller = Controller::start(
        &namespaces[0],
        &["--leader-elect=false", "--watch-namespace", &namespaces.join(",")],
    );

    let set = |namespace: &str, value: &str| {
        let patch = json!({"stringData": {"password": value, "salt": value}});
        let content = write(cluster(), namespace, "web", &patch)["content"].take();
        // The part before a colon identifies the contract, and does not depend on the values.
        ["fingerprint", "ignoredFingerprint"]
            .map(|field| content[field].as_str().unwrap().rsplit(':').next().unwrap().to_owned())
    };

    let first = set(&namespaces[0], "first");
    let elsewhere = set(&namespaces[1], "first");
    set(&namespaces[0], "second");
    let later = set(&namespaces[0], "first");

    for (index, code) in first.iter().enumerate() {
        assert_ne!(*code, elsewhere[index], "in another namespace");
        assert_ne!(*code, later[index], "at another time");
    }
}
