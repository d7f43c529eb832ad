//! Tests from when a container has the files of a mounted Secret. The Secret changes at second 100.

use super::*;

/// A Pod that reached its node at `start`, and whose container started after the change.
fn slow_pod(start: i64) -> Value {
    let TestPod(mut pod) = TestPod::pending("new", start).ready_since(150);
    pod["status"]["startTime"] = json!(at(start));
    pod
}

fn count(mut container: Value, pod: Value, content: &Content) -> Count {
    container["name"] = json!("app");
    let volumes = ["web", "other"].map(|name| json!({"name": name, "secret": {"secretName": name}}));
    let template = json!({"spec": {"volumes": volumes, "containers": [container]}});
    let workload = WorkloadFacts::of_object(&json!({"spec": {"template": template}}));
    let spec =
        json!({"secretRef": {"name": "web"}, "rotation": {"restartOnChange": true}, "workloadRefs": [{}]});
    let contract = EffectiveContract::of_spec(Some(&spec));
    let holders = Holder::all(&contract, &contract.workloads[0], &workload.pod);
    let mut listed = Listed::default();
    listed.add(&serde_json::from_value(pod).unwrap(), &holders, content, at(200));
    listed.count
}

fn sub_path() -> Value {
    json!({"volumeMounts": [{"name": "web", "subPath": "password"}]})
}

#[test]
fn only_a_mount_from_over_five_seconds_before_the_change_is_dated_to_the_start_of_its_pod() {
    let variables = json!({"envFrom": [{"secretRef": {"name": "web"}}], "volumeMounts": [{"name": "other"}]});
    for (container, start, expected, case) in [
        (sub_path(), 94, 94, "a subPath"),
        (json!({"volumeMounts": [{"name": "web"}]}), 94, 94, "a whole volume"),
        (sub_path(), 95, 150, "a release that came with the change"),
        (variables, 94, 150, "variables"),
    ] {
        assert_eq!(count(container, slow_pod(start), &changed_at(100)).oldest, Some(at(expected)), "{case}");
    }
}

#[test]
fn an_early_mount_is_outdated_until_its_container_restarts() {
    for (mut status, expected) in [
        (json!({"state": {"waiting": {}}}), 1),
        (json!({"state": {"terminated": {}}}), 0),
        (json!({"state": {"waiting": {}}, "lastState": {"terminated": {}}}), 0),
        (json!({"state": {"running": {"startedAt": at(150)}}, "restartCount": 1}), 0),
    ] {
        status["name"] = json!("app");
        let mut pod = slow_pod(50);
        pod["status"]["containerStatuses"] = json!([status]);
        assert_eq!(count(sub_path(), pod, &changed_at(100)).outdated, expected, "{status}");
    }
}

#[test]
fn a_pod_that_has_waited_for_the_first_secret_is_current() {
    let first = Content { known_since: at(100), ..Content::default() };
    let Count { outdated, unknown, expires, .. } = count(sub_path(), slow_pod(1), &first);
    assert_eq!((outdated, unknown, expires), (0, 0, None));
}
