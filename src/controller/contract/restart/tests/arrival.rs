//! Tests that a real change arrives, that an ignored one restarts nothing, and that no old Pod counts as current.

use super::*;

const BOTH: &[&str] = &["a", "hash"];

#[test]
fn an_ignored_key_counts_only_with_a_new_revoked_at() {
    let mut readings = Readings { ignored: &["hash"], ..Readings::default() };
    let first = readings.read(&[], &[("a", "1"), ("hash", "1")]);
    let salted = readings.read(&[], &[("a", "1"), ("hash", "2")]);
    assert_eq!((salted.changed_time, &salted.fingerprint), (None, &first.fingerprint));
    assert_eq!(readings.read(&[], &[("a", "2"), ("hash", "2")]).changed_time, Some(at(300)));
    readings.revoked_at = Some("2026-01-01T00:00:00Z");
    let revoked = readings.read(&[], &[("a", "2"), ("hash", "3")]);
    assert_eq!((revoked.changed_time, revoked.replaced_revoked), (Some(at(400)), true));

    readings.ignored = BOTH;
    readings.read(BOTH, &[("a", "2"), ("hash", "3")]);
    let all_ignored = readings.read(BOTH, &[("a", "3"), ("b", "1"), ("hash", "4")]);
    assert_eq!(all_ignored.changed_time, Some(at(400)), "ignoring all keys counts none");
}

#[test]
fn an_edit_of_ignore_keys_neither_makes_nor_cancels_a_change() {
    let mut readings = Readings { restart_on_change: true, ..Readings::default() };
    readings.read(BOTH, &[("a", "1"), ("hash", "1")]);
    let waiting = readings.read(BOTH, &[("a", "2"), ("hash", "1")]);
    readings.ignored = &["hash"];
    let ignoring = readings.read(BOTH, &[("a", "2"), ("hash", "1")]);
    readings.read(BOTH, &[("a", "2"), ("hash", "2")]);
    readings.ignored = &[];
    let counting = readings.read(BOTH, &[("a", "2"), ("hash", "2")]);
    for content in [&ignoring, &counting] {
        assert_eq!((content.changed_time, content.restarts), (waiting.changed_time, true));
    }
    assert_eq!(counting.known_since, at(401), "Pods from before have an old value of a key that counts");

    // Earlier releases compare a fingerprint if it starts with this text.
    let prefix = FakeMac(0).of(&[b"u", b"web"]);
    assert_eq!(
        [waiting, ignoring, counting].map(|it| it.fingerprint.starts_with(&prefix)),
        [true, false, true]
    );
}

#[test]
fn waits_count_from_the_first_change_that_has_not_arrived() {
    let (idle, running) = (idle(1), Rollout { is_running: true, ..Rollout::default() });
    for rollout in [&idle, &running] {
        let mut workload = outdated(rollout, None);
        let due = (100..1000).step_by(15).find(|now| {
            let plan = planned(std::slice::from_ref(&workload), *now, *now);
            workload.waiting_since = plan.workloads[0].waiting_since;
            plan.due.is_some()
        });
        assert_eq!(due, Some(700));
    }
    let count = Ok(Count { outdated: 1, oldest: Some(at(101)), ..Count::default() });
    let rolled_out = Workload { count, waiting_since: Some(at(100)), ..outdated(&idle, None) };
    assert_eq!(planned(&[rolled_out], 900, 900).next_change, Some(at(930)), "the first change has arrived");
}

#[test]
fn frequent_changes_reach_the_last_workload_and_the_last_pod() {
    let idle = idle(1);
    let since = |time| Workload { waiting_since: Some(at(time)), ..outdated(&idle, None) };
    assert_eq!(outcome(&planned(&[since(200), since(100)], 900, 900)).1, Some(1));

    let advancing = Rollout { updated: 2, ..restarted() };
    let slow = Workload { waiting_since: Some(at(200)), ..outdated(&advancing, recorded()) };
    assert_eq!(outcome(&planned(&[slow], 900, 900)), ("RestartPending", None));
}

#[test]
fn pods_that_are_about_to_be_adopted_are_counted() {
    let job = json!([{"kind": "Job", "name": "web", "controller": true}]);
    for (kind, metadata, expected) in [
        ("StatefulSet", json!({"name": "web-0"}), true),
        ("StatefulSet", json!({"name": "web-debug"}), false),
        ("StatefulSet", json!({"name": "web-0", "ownerReferences": job}), false),
        ("DaemonSet", json!({"name": "any"}), true),
        ("Deployment", json!({"labels": {"pod-template-hash": "5d"}}), true),
        ("Deployment", json!({"name": "web-0"}), false),
    ] {
        let spec = json!({"workloadRefs": [{"kind": kind, "name": "web"}]});
        let pod: Pod = serde_json::from_value(json!({"metadata": metadata})).unwrap();
        let contract = EffectiveContract::of_spec(Some(&spec));
        assert_eq!(pod.belongs_to(&contract.workloads[0]), expected, "{kind}: {metadata}");
    }
}

#[test]
fn a_mount_of_an_init_container_needs_a_restart_unless_it_is_a_sidecar() {
    let workload = WorkloadFacts::of_object(&json!({"spec": {"template": {"spec": {
        "volumes": [{"name": "v", "secret": {"secretName": "web"}}],
        "initContainers": [
            {"name": "copy", "volumeMounts": [{"name": "v"}]},
            {"name": "sidecar", "restartPolicy": "Always", "volumeMounts": [{"name": "v"}]}],
        "containers": [{"name": "app"}]}}}}));
    let spec = json!({"secretRef": {"name": "web"}, "workloadRefs": [{"includeInitContainers": true}]});
    let contract = EffectiveContract::of_spec(Some(&spec));
    assert_eq!(count::holders(&contract, &contract.workloads[0], &workload.pod), ["copy"]);
}
