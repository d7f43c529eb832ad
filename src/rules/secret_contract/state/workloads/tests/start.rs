//! Tests of the problems that keep a container from starting. The expected results were observed on a Kubernetes 1.34
//! kubelet.

use super::*;

/// The findings for a Pod with these containers and volumes, if the Secret has the keys `K` and `L`.
fn found(containers: Value, volumes: Value) -> Vec<String> {
    let there = present(&["K", "L"]);
    let pod = json!({"containers": containers, "volumes": volumes});
    let evaluated = evaluated_with(&json!([]), json!({}), &pod, Some(&there));
    evaluated
        .findings
        .iter()
        .map(|one| format!("{} {}", one.reason, one.key.as_deref().unwrap_or("-")))
        .collect()
}

fn listed(name: &str, items: &[(&str, &str)]) -> Value {
    let items: Vec<Value> = items.iter().map(|(key, path)| json!({"key": key, "path": path})).collect();
    json!({"name": name, "secret": {"secretName": "web", "items": items}})
}

const ABSENT: &[&str] = &["KeyNotInSecret X"];
const FAILS: &[&str] = &["MountFails -"];

#[test]
fn keys_that_the_secret_does_not_have() {
    let mounted = || json!([{"name": "v", "mountPath": "/m"}]);
    for (what, container, volumes, expected) in [
        ("a variable", json!({"env": [from_key("V", "X")]}), json!([]), ABSENT),
        (
            "a variable that is set again",
            json!({"env": [from_key("V", "X"), literal("V", "x")]}),
            json!([]),
            ABSENT,
        ),
        ("an optional variable", json!({"env": [from_optional_key("V", "X")]}), json!([]), &[]),
        ("a key that is there", json!({"env": [from_key("V", "K")]}), json!([]), &[]),
        ("a volume", json!({"volumeMounts": mounted()}), json!([listed("v", &[("X", "x")])]), ABSENT),
        ("a volume that nobody mounts", json!({}), json!([listed("v", &[("X", "x")])]), &[]),
        (
            "an optional volume",
            json!({"volumeMounts": mounted()}),
            json!([{"name": "v", "secret": {"secretName": "web", "optional": true, "items": [{"key": "X", "path": "x"}]}}]),
            &[],
        ),
        (
            "another Secret",
            json!({"env": [{"name": "V", "valueFrom": {"secretKeyRef": {"name": "other", "key": "X"}}}]}),
            json!([]),
            &[],
        ),
    ] {
        let mut container = container;
        container["name"] = json!("app");
        assert_eq!(found(json!([container]), volumes), expected, "{what}");
    }

    let unselected = json!([{"name": "app"}, {"name": "proxy", "env": [from_key("V", "X")]}]);
    assert_eq!(found(unselected, json!([])), ABSENT, "the pod needs each container");
}

#[test]
fn findings_for_an_absent_key_depend_on_its_rule() {
    let there = present(&["L"]);
    let pod = json!({"containers": [{"name": "app", "env": [from_key("V", "K")]}]});
    for (required, expected) in [(true, &[][..]), (false, &["app K KeyNotInSecret"])] {
        let keys = json!([{"name": "K", "required": required}]);
        assert_eq!(
            summarize(&evaluated_with(&keys, json!({}), &pod, Some(&there))),
            expected,
            "KeysValid tells of a required one"
        );
    }
}

#[test]
fn mounts_nested_in_a_read_only_volume() {
    let volumes = || {
        json!([
            {"name": "v", "secret": {"secretName": "web"}},
            {"name": "c", "configMap": {"name": "c"}},
            {"name": "e", "emptyDir": {}},
            listed("f", &[("K", "x/y")]),
        ])
    };
    let mount =
        |name: &str, path: &str, part: &str| json!({"name": name, "mountPath": path, "subPath": part});

    for (what, outer, inner, expected) in [
        ("a file of a ConfigMap", mount("v", "/m", ""), mount("c", "/m/new", "file"), FAILS),
        ("deeper", mount("v", "/m", ""), mount("c", "/m/a/b", "file"), FAILS),
        ("in the place of a key", mount("v", "/m", ""), mount("c", "/m/K", "file"), FAILS),
        ("another key of the volume", mount("v", "/m", ""), mount("v", "/m/K", "L"), FAILS),
        ("a key of the Secret in a ConfigMap", mount("c", "/m", ""), mount("v", "/m/new", "K"), FAILS),
        ("the same key, which becomes a folder", mount("v", "/m", ""), mount("v", "/m/K", "K"), &[]),
        ("a key that is not there becomes a folder", mount("c", "/m", ""), mount("v", "/m/new", "X"), &[]),
        ("a whole volume", mount("v", "/m", ""), mount("c", "/m/new", ""), &[]),
        ("a folder of a volume", mount("v", "/m", ""), mount("f", "/m/new", "x"), &[]),
        ("a part of an emptyDir", mount("v", "/m", ""), mount("e", "/m/new", "p"), &[]),
        ("inside an emptyDir", mount("e", "/m", ""), mount("v", "/m/new", "K"), &[]),
        ("beside it", mount("v", "/m", ""), mount("c", "/m2", "file"), &[]),
        ("a whole volume in a part", mount("f", "/m", "x"), mount("e", "/m/new", ""), FAILS),
        ("a file over one of a part", mount("f", "/m", "x"), mount("c", "/m/y", "file"), &[]),
    ] {
        let container = json!([{"name": "app", "volumeMounts": [outer, inner]}]);
        assert_eq!(found(container, volumes()), expected, "{what}");
    }
}

#[test]
fn only_the_innermost_enclosing_mount_can_block_another() {
    let volumes = json!([{"name": "v", "secret": {"secretName": "web"}}, {"name": "e", "emptyDir": {}}]);
    for (what, read_only, writable, file, expected) in [
        ("the read-only one is innermost", "/m/v", "/m", "/m/v/new", FAILS),
        ("the writable one is innermost", "/m", "/m/e", "/m/e/new", &[]),
        ("the same path is not inside", "/m", "/e", "/m", &[]),
        ("an inner path with .. is not followed", "/m", "/e", "/m/../new", &[]),
        ("an outer path with .. is not followed", "/m/..", "/e", "/m/new", &[]),
    ] {
        let mounts = json!([
            {"name": "v", "mountPath": read_only},
            {"name": "e", "mountPath": writable},
            {"name": "v", "mountPath": file, "subPath": "K"},
        ]);
        let container = json!([{"name": "app", "volumeMounts": mounts}]);
        assert_eq!(found(container, volumes.clone()), expected, "{what}");
    }
}

#[test]
fn the_message_of_a_blocked_mount_names_its_path_and_the_volume_around_it() {
    let mounts = json!([
        {"name": "c", "mountPath": "/m"},
        {"name": "v", "mountPath": "/m/new", "subPath": "K"},
    ]);
    let volumes = json!([
        {"name": "c", "configMap": {"name": "c"}},
        {"name": "v", "secret": {"secretName": "web"}},
    ]);
    let pod = json!({"containers": [{"name": "app", "volumeMounts": mounts}], "volumes": volumes});

    let there = present(&["K"]);
    let message = evaluated_with(&json!([]), json!({}), &pod, Some(&there)).verdict.message();
    let (fault, _about_sub_path) = message.split_once(" Note: ").unwrap();

    assert_eq!(
        fault,
        "Deployment \"web\" has a container \"app\" that cannot start: the mount at \"/m/new\" is inside volume \"c\", \
         which is read-only; correct the volumes and volumeMounts of the pod template."
    );
}

#[test]
fn variables_of_sub_path_expr() {
    let others = || json!([{"configMapRef": {"name": "c"}}]);
    for (what, expression, env, env_from, expected) in [
        ("none of that name", "$(A)", json!([]), json!([]), FAILS),
        ("one that is set", "$(A)", json!([literal("A", "a")]), json!([]), &[][..]),
        ("an optional key that is absent", "$(A)", json!([from_optional_key("A", "X")]), json!([]), FAILS),
        ("a key of the Secret", "$(K)", json!([]), json!([all()]), &[]),
        ("no key of the Secret", "$(A)", json!([]), json!([all()]), FAILS),
        ("perhaps in a source that is not read", "$(A)", json!([]), others(), &[]),
        ("of a Service", "$(KUBERNETES_SERVICE_PORT)", json!([]), json!([]), &[]),
        ("no variable", "$$(A)", json!([]), json!([]), &[]),
    ] {
        let mounts = json!([{"name": "e", "mountPath": "/m", "subPathExpr": expression}]);
        let container = json!([{"name": "app", "env": env, "envFrom": env_from, "volumeMounts": mounts}]);
        assert_eq!(found(container, json!([{"name": "e", "emptyDir": {}}])), expected, "{what}");
    }
}

#[test]
fn a_path_cannot_be_both_file_and_directory() {
    for (what, items, expected) in [
        ("both", &[("K", "x"), ("L", "x/y")][..], FAILS),
        ("both, the folder first", &[("K", "x/y"), ("L", "./x")], FAILS),
        ("two files of a folder", &[("K", "x/y"), ("L", "x/z")], &[]),
        ("one name begins with the other", &[("K", "x"), ("L", "xy/z")], &[]),
    ] {
        let container = json!([{"name": "app", "volumeMounts": [{"name": "v", "mountPath": "/m"}]}]);
        assert_eq!(found(container, json!([listed("v", items)])), expected, "{what}");
    }
}

#[test]
fn messages_name_the_container_and_the_place() {
    let there = present(&["K"]);
    let message = |container: Value| {
        let pod = json!({"containers": [container], "volumes": [{"name": "e", "emptyDir": {}}]});
        evaluated_with(&json!([]), json!({}), &pod, Some(&there)).verdict.message()
    };

    assert_eq!(
        message(json!({"name": "app", "env": [from_key("TOKEN", "VALUE")]})),
        "Deployment \"web\", container \"app\": key \"VALUE\" is not in Secret \"web\", and environment variable \"TOKEN\" \
         needs it, so the container cannot start; add the key to the Secret, correct the reference, or mark it as optional."
    );

    let mounts = json!([{"name": "e", "mountPath": "/m", "subPathExpr": "$(A)"}]);
    assert_eq!(
        message(json!({"name": "app", "volumeMounts": mounts})),
        "Deployment \"web\" has a container \"app\" that cannot start: the subPathExpr for volume \"e\" uses variable \
         \"A\", which is not defined; correct the volumes and volumeMounts of the pod template."
    );
}

#[test]
fn a_key_that_a_tenants_secret_lacks_is_added_to_the_tenant() {
    let spec = spec(&json!([]), json!({}));
    let pod = json!({"containers": [{"name": "app", "env": [from_key("URL", "DATABASE_URL")]}]});

    let evaluated = evaluate(
        &EffectiveContract::of_spec(Some(&spec)),
        None,
        Some(&present(&["uri"])),
        Some(crate::api::names::TENANT_SECRET_TYPE),
        &[workload(&pod)],
        &InjectionFacts::NONE,
    );

    let message = evaluated.verdict.message();
    assert!(message.contains("cannot start; add the key to spec.delivery.keys of"), "{message}");
}
