//! Tests which Pods and containers count as outdated.

use super::*;

#[test]
fn a_pod_is_outdated_while_a_container_from_before_the_change_runs() {
    let counted = |metadata: Value, list: &str, state: &Value, now| {
        let pod = json!({"metadata": metadata, "status": {list: [{"name": "app", "state": state}]}});
        let mut listed = Listed::default();
        listed.add(&serde_json::from_value(pod).unwrap(), &[APP], &changed_at(100), at(now));
        (listed.count.outdated, listed.count.expires.map(|time| time.as_second() - now))
    };
    let running = |second| json!({"running": {"startedAt": at(second)}});
    let (ended, waiting) = (json!({"terminated": {"startedAt": at(1)}}), json!({"waiting": {}}));
    let regular = |metadata, state: &Value, now| counted(metadata, "containerStatuses", state, now);

    assert_eq!(regular(json!({}), &running(100), 200), (1, Some(3600)));
    assert_eq!(regular(json!({}), &running(101), 200), (0, None));
    assert_eq!(regular(json!({}), &ended, 200), (0, None));
    assert_eq!(counted(json!({}), "initContainerStatuses", &ended, 200).0, 1);

    assert_eq!(regular(json!({}), &waiting, 101), (1, Some(5)), "its start may not be reported yet");
    assert_eq!(regular(json!({}), &waiting, 108), (1, Some(2)), "the count ends with that doubt");
    assert_eq!(regular(json!({}), &waiting, 200), (0, None));

    assert_eq!(regular(json!({"deletionTimestamp": at(230)}), &running(1), 200), (1, Some(5)));
    assert_eq!(regular(json!({"deletionTimestamp": at(230)}), &running(1), 830), (1, Some(120)));

    for (annotated, outdated) in [(99, 1), (100, 0), (999, 1)] {
        let metadata = json!({"annotations": {SECRET_CHANGED_ANNOTATION: at(annotated)}});
        assert_eq!(regular(metadata, &running(1), 200).0, outdated, "{annotated}");
    }
}

#[test]
fn only_owned_pods_and_containers_that_need_a_restart_are_counted() {
    let workload = WorkloadFacts::of_object(&json!({"spec": {"template": {"spec": {
        "volumes": [{"name": "v", "secret": {"secretName": "web"}}],
        "containers": [
            {"name": "env", "envFrom": [{"secretRef": {"name": "web"}}]},
            {"name": "file", "volumeMounts": [{"name": "v"}]},
            {"name": "part", "volumeMounts": [{"name": "v", "subPath": "a"}]},
            {"name": "other"}]}}}}));
    for (restarts, containers, expected) in [
        (false, json!([]), &["env", "part"][..]),
        (true, json!([]), &["env", "file", "part"]),
        (false, json!(["file"]), &[]),
        (false, json!(["other"]), &["other"]),
        (false, json!(["misspelt"]), &["env", "part"]),
    ] {
        let spec = json!({"secretRef": {"name": "web"}, "rotation": {"restartOnChange": restarts},
            "workloadRefs": [{"containers": containers}]});
        let contract = EffectiveContract::of_spec(Some(&spec));
        assert_eq!(count::holders(&contract, &contract.workloads[0], &workload.pod), expected);
    }

    let spec = json!({"workloadRefs": [{"kind": "Deployment", "name": "web"}]});
    for (kind, name, expected) in
        [("ReplicaSet", "web-5d", true), ("ReplicaSet", "web-canary-5d", false), ("Job", "web-1", false)]
    {
        let pod: Pod =
            serde_json::from_value(json!({"metadata": {"ownerReferences": [{"kind": kind, "name": name}]}}))
                .unwrap();
        assert_eq!(pod.belongs_to(&EffectiveContract::of_spec(Some(&spec)).workloads[0]), expected, "{name}");
    }
}
