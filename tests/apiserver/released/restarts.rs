//! Upgrade tests for the restarts and blocks that earlier releases have stored.

use harness::controller::Controller;
use harness::eventually;
use serde_json::{Value, json};

use super::upgrade::{assert_no_ready_has_changed, upgraded};
use super::{StoredRelease, store};

/// The state is that of ad47f05, and the contract `shop/web`. That contract ignores the key `salt`, and its restart is blocked
/// until the Secret has the key `region` again.
#[test]
#[ignore = "slow"]
fn state_stored_by_96799d1_keeps_its_block_until_the_repair() {
    let (release, _main) = upgraded(include_str!("96799d1.jsonl"), include_str!("96799d1.sql"));
    assert_no_ready_has_changed(&release);
    let cluster = release.cluster();
    let flags = ["--leader-elect=false", "--restart-delay=1s"];
    let _controller = Controller::start_as(cluster, "covenant-controller", "blocked", &flags);
    let touched =
        cluster.patch("secret", "shop", "web", &json!({"metadata": {"labels": {"touched": "yes"}}}));
    let now = cluster.wait_for("sctr", "shop", "web", |contract| {
        contract["status"]["observedSecret"]["resourceVersion"] == touched["metadata"]["resourceVersion"]
    });
    let is_web = |object: &Value| object["kind"] == "SecretContract" && object["metadata"]["name"] == "web";
    let (stored, _) = release.objects().into_iter().find(|(stored, _)| is_web(stored)).unwrap();
    assert_eq!(now["status"]["workloads"], stored["status"]["workloads"]);
    // After a rollback, that release finds every field as it left it, and so sees no change.
    for (field, value) in stored["status"]["content"].as_object().unwrap() {
        assert_eq!(now["status"]["content"][field], *value, "{field}");
    }
    assert_eq!(cluster.get("deployment", "shop", "web")["metadata"]["generation"], 1);

    cluster.patch("secret", "shop", "web", &json!({"stringData": {"region": "made-up"}}));
    cluster.wait_for("deployment", "shop", "web", |deployment| deployment["metadata"]["generation"] == 2);
}

/// Each namespace of this state has a contract `web`, whose Secret has changed. It lists the Deployment `web`, and then the
/// StatefulSet `ledger`.
///
/// - In `done`, both were restarted. A Pod that was added later crashes.
/// - In `manual`, `restartOnChange` was turned on after the change.
/// - In `stuck`, the Deployment's new Pod crashes, and the StatefulSet waits.
/// - In `proven`, one new Pod is ready, another has no node, and the StatefulSet waits.
#[test]
#[ignore = "slow"]
fn state_stored_by_24fd30d_restarts_only_what_was_waiting() {
    let release = StoredRelease::start(include_str!("24fd30d-restarts.jsonl"));
    let cluster = release.cluster();
    cluster.wait_for_definitions();
    let mut contracts = release.objects();
    contracts.retain(|(stored, _)| stored["kind"] == "SecretContract");
    assert_eq!(contracts.len(), 4);
    for (stored, now) in &contracts {
        assert_eq!(store::content(now.clone()), store::content(stored.clone()), "the CRD has altered it");
    }

    // With a limit, the two stuck restarts could hide a restart that is due.
    let flags =
        ["--leader-elect=false", "--restart-delay=1s", "--restart-interval=0s", "--restarts-at-once=10"];
    let _controller = Controller::start_as(cluster, "covenant-controller", "upgraded", &flags);
    cluster.wait_for("statefulset", "proven", "ledger", |ledger| ledger["metadata"]["generation"] == 2);
    for (stored, _) in &contracts {
        let namespace = stored["metadata"]["namespace"].as_str().unwrap();
        let touched =
            cluster.patch("secret", namespace, "web", &json!({"metadata": {"labels": {"upgraded": "yes"}}}));
        let now = cluster.wait_for("sctr", namespace, "web", |contract| {
            contract["status"]["observedSecret"]["resourceVersion"] == touched["metadata"]["resourceVersion"]
        });
        assert_eq!(now["status"]["content"], stored["status"]["content"], "{namespace}");
        // A restart is recorded before it happens.
        let unchanged = if namespace == "proven" { "/status/workloads/0" } else { "/status/workloads" };
        assert_eq!(now.pointer(unchanged), reworded(stored).pointer(unchanged), "{namespace}");
    }
}

/// Each namespace of this state has a Deployment `web`, whose Pod started without its optional Secret, and a contract `web`
/// with `restartOnChange`. In `arrived`, the Secret was created before the upgrade. In `missing`, it does not exist yet.
/// Both Deployments have the generation 2.
#[test]
#[ignore = "slow"]
fn state_stored_by_b49c8378_restarts_only_for_a_late_secret_that_comes_after_the_upgrade() {
    let release = StoredRelease::start(include_str!("b49c8378-late-secret.jsonl"));
    let cluster = release.cluster();
    cluster.wait_for_definitions();
    let flags = ["--leader-elect=false", "--restart-delay=1s"];
    let _controller = Controller::start_as(cluster, "covenant-controller", "upgraded", &flags);
    let touched =
        cluster.patch("secret", "arrived", "web", &json!({"metadata": {"labels": {"upgraded": "yes"}}}));
    let now = cluster.wait_for("sctr", "arrived", "web", |contract| {
        contract["status"]["observedSecret"]["resourceVersion"] == touched["metadata"]["resourceVersion"]
    });
    assert_eq!(now["status"]["workloads"][0]["reason"], "NoRecord");
    assert_eq!(cluster.get("deployment", "missing", "web")["metadata"]["generation"], 2);

    cluster.create(&json!({"apiVersion": "v1", "kind": "Secret",
        "metadata": {"name": "web", "namespace": "missing"}, "stringData": {"password": "made-up"}}));
    cluster.wait_for("deployment", "missing", "web", |deployment| deployment["metadata"]["generation"] == 3);
    assert_eq!(cluster.get("deployment", "arrived", "web")["metadata"]["generation"], 2);
}

/// Returns the `stored` contract with the current wording in the messages of its workloads.
fn reworded(stored: &Value) -> Value {
    let text = stored
        .to_string()
        .replace("runs with replaced content", "runs with outdated Secret content")
        .replace("the restart waits for that of", "waiting for")
        .replace("to finish. If it cannot,", "to finish restarting. If it cannot finish,")
        .replace(", or list that workload", ". Only if the Secret is right, list that workload")
        .replace("last in workloadRefs", "last in workloadRefs. Always list a server before its client");
    serde_json::from_str(&text).unwrap()
}

/// Each namespace of this state has a Deployment `web` with one old Pod, and a contract `web` that is not Ready. Except in
/// `unchanged`, the Secret has changed, and the restart is blocked.
///
/// - In `renewed`, `manual` and `unchanged`, a bundle has an expired CA beside a valid one, which violates `minValidity`.
///   `manual` lacks `restartOnChange`.
/// - In `expired`, the new leaf has expired.
/// - In `revoked`, `mistyped` and `rotated`, a required key has always been missing. The first two have a revoked password,
///   and in `mistyped` the new one is too short.
#[test]
#[ignore = "slow"]
fn state_stored_by_ad3e5d5_restarts_once_what_only_a_warning_or_an_old_violation_has_blocked() {
    let release = StoredRelease::start(include_str!("ad3e5d5-restarts.jsonl"));
    let cluster = release.cluster();
    cluster.wait_for_definitions();
    let flags = ["--leader-elect=false", "--restart-delay=1s", "--restart-interval=0s"];
    let _controller = Controller::start_as(cluster, "covenant-controller", "upgraded", &flags);
    for namespace in ["renewed", "revoked"] {
        let pod = eventually("a new Pod", || {
            cluster.list("pods", namespace).into_iter().find(|pod| pod["status"]["phase"] == "Pending")
        });
        let running = json!({"status": {"phase": "Running", 
            "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": pod["metadata"]["creationTimestamp"]}],
            "containerStatuses": [{"name": "web", "state": {"running": {"startedAt": pod["metadata"]["creationTimestamp"]}}}]}});
        cluster.patch(
            "pod",
            namespace,
            &format!("{}/status", pod["metadata"]["name"].as_str().unwrap()),
            &running,
        );
    }

    for (namespace, reason, restarts) in [
        ("renewed", "AllPodsCurrent", 1),
        ("revoked", "AllPodsCurrent", 1),
        ("manual", "PodsOutdated", 0),
        ("unchanged", "NoRecord", 0),
        ("expired", "RestartBlocked", 0),
        ("mistyped", "RestartBlocked", 0),
        ("rotated", "RestartBlocked", 0),
    ] {
        let touched =
            cluster.patch("secret", namespace, "web", &json!({"metadata": {"labels": {"upgraded": "yes"}}}));
        cluster.wait_for("sctr", namespace, "web", |contract| {
            contract["status"]["observedSecret"]["resourceVersion"] == touched["metadata"]["resourceVersion"]
                && contract["status"]["workloads"][0]["reason"] == reason
        });
        assert_eq!(cluster.list("replicasets", namespace).len(), 1 + restarts, "{namespace}");
    }
}
