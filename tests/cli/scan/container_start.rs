//! Tests the mounts and values that keep a container from starting.

use serde_json::json;

use super::objects::{found, secret, taking, web};

#[test]
fn volumes_and_values_that_keep_a_container_from_starting_are_found() {
    let items = || json!([{"key": "login", "path": "login"}]);
    for (mounts, items, expected) in [
        (json!([{"name": "v", "mountPath": "/a"}]), items(), "error KeyNotMade"),
        (json!([]), items(), ""),
        (json!([{"name": "v", "mountPath": "/a", "subPath": "login"}]), json!([]), "warning KeyNotMade"),
        (
            json!([{"name": "v", "mountPath": "/a", "subPathExpr": "$(NONE)"}]),
            json!([]),
            "error ContainerCannotStart",
        ),
    ] {
        let pod = json!({"containers": [{"name": "app", "volumeMounts": mounts}],
            "volumes": [{"name": "v", "secret": {"secretName": "mail", "items": items}}]});
        assert_eq!(found(&[], &[secret("mail", json!({"token": "CANARY"})), web(pod)]), expected, "{mounts}");
    }

    let binary = [secret("mail", json!({"token": "CANARY\0"})), web(taking("mail", &["token"]))];
    assert_eq!(found(&[], &binary), "error ContainerCannotStart");
}
