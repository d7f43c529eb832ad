//! Tests from when a container has the files of a mounted Secret. The Secret changes at second 100.

use super::*;
use crate::api::secret_contract::KeyChange;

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

/// A Pod that reached its node at second 50, and whose container mounts `volumes`.
fn pod_with(volumes: &[&Value]) -> Value {
    let mut mounts = Vec::new();
    let mut volumes: Vec<Value> = volumes.iter().copied().cloned().collect();
    for (index, volume) in volumes.iter_mut().enumerate() {
        volume["name"] = json!(index.to_string());
        mounts.push(json!({"name": volume["name"]}));
    }
    let mut pod = slow_pod(50);
    pod["spec"] = json!({"volumes": volumes, "containers": [{"name": "app", "volumeMounts": mounts}]});
    pod
}

fn requiring(secret: &str, key: &str) -> Value {
    json!({"secret": {"secretName": secret, "items": [{"key": key}]}})
}

fn license_added_at(second: i64) -> Content {
    let added = KeyChange { key: "license".into(), time: Some(at(second)), ..KeyChange::default() };
    Content { added_keys: vec![added], ..changed_at(100) }
}

#[test]
fn only_a_volume_that_requires_an_added_key_dates_from_that_key() {
    let required = requiring("web", "license");
    let projected =
        json!({"projected": {"sources": [{"secret": {"name": "web", "items": [{"key": "license"}]}}]}});
    let optional = json!({"secret": {"secretName": "web", "items": [{"key": "license"}], "optional": true}});
    let whole = json!({"secret": {"secretName": "web"}});

    for (pod, outdated, case) in [
        (pod_with(&[&required]), 0, "it has waited"),
        (pod_with(&[&projected]), 0, "a projected volume"),
        (pod_with(&[&required, &json!({"projected": {"sources": null}})]), 0, "beside an unrelated volume"),
        (pod_with(&[&optional]), 1, "an optional volume"),
        (pod_with(&[&whole]), 1, "a volume without items"),
        (pod_with(&[&requiring("web", "password")]), 1, "another key"),
        (pod_with(&[&requiring("other", "license")]), 1, "another Secret"),
        (pod_with(&[&required, &whole]), 1, "a second volume has not waited"),
    ] {
        assert_eq!(count(sub_path(), pod, &license_added_at(100)).outdated, outdated, "{case}");
    }
}

#[test]
fn a_pod_that_has_waited_for_a_key_lacks_the_next_change() {
    let counted = count(sub_path(), pod_with(&[&requiring("web", "license")]), &license_added_at(70));
    assert_eq!((counted.outdated, counted.oldest), (1, Some(at(70))));
}

#[test]
fn a_pod_whose_init_container_ran_before_the_key_came_has_not_waited_for_it() {
    for (started, outdated) in [(60, 1), (110, 0)] {
        let mut pod = pod_with(&[&requiring("web", "license")]);
        pod["spec"]["initContainers"] = json!([{"name": "migrate"}]);
        pod["status"]["initContainerStatuses"] =
            json!([{"name": "migrate", "state": {"terminated": {"startedAt": at(started)}}}]);
        assert_eq!(count(sub_path(), pod, &license_added_at(100)).outdated, outdated, "{started}");
    }
}
