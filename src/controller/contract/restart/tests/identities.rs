//! Whether a Pod is a workload's, and whether a variable is a Secret's. Each row differs in one field.

use super::*;

#[test]
fn a_pod_belongs_to_a_workload_by_its_kind_and_its_name() {
    let owned = |kind: &str, name: &str| json!({"ownerReferences": [{"kind": kind, "name": name, "controller": true}]});
    let spec = json!({"workloadRefs": [{"kind": "StatefulSet", "name": "web"}]});

    for (metadata, expected) in [
        (owned("StatefulSet", "web"), true),
        (owned("StatefulSet", "web-2"), false),
        (owned("DaemonSet", "web"), false),
        (json!({"name": "web-0"}), true),
        (json!({"name": "web-2-0"}), false),
    ] {
        let pod: Pod = serde_json::from_value(json!({"metadata": metadata})).unwrap();
        assert_eq!(
            pod.belongs_to(&EffectiveContract::of_spec(Some(&spec)).workloads[0]),
            expected,
            "{metadata}"
        );
    }
}

#[test]
fn a_variable_is_injected_only_with_its_container_name_secret_and_key() {
    let pod = |[container, name, secret, key]: [&str; 4]| {
        let variable = json!({"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}});
        json!({"spec": {"containers": [{"name": container, "env": [variable]}]}})
    };
    let workload = WorkloadFacts::of_object(&json!({"spec": {"template": pod(["app", "URL", "db", "uri"])}}));

    for (fields, uninjected) in [
        (["app", "URL", "db", "uri"], 0),
        (["other", "URL", "db", "uri"], 1),
        (["app", "OTHER", "db", "uri"], 1),
        (["app", "URL", "other", "uri"], 1),
        (["app", "URL", "db", "other"], 1),
    ] {
        let mut count = Count::default();
        count.add_if_uninjected(&serde_json::from_value(pod(fields)).unwrap(), &workload.pod, "db", at(200));
        assert_eq!(count.uninjected, uninjected, "{fields:?}");
    }
}
