//! Tests `FileNotMounted`: a container names a file that no volume provides.

use serde_json::{Value, json};

use super::objects::{external, found, mounting_keys, secret, web};

#[test]
fn path_into_a_mount_must_name_one_of_its_files() {
    let (whole, missing) = (|| json!({"secretName": "gcp"}), "warning FileNotMounted");
    let renamed = || json!({"secretName": "gcp", "items": [{"key": "key.json", "path": "a/renamed.json"}]});
    let variable = |path: &str| json!({"env": [{"name": "CREDENTIALS", "value": path}]});
    let inner = json!([{"name": "other", "mountPath": "/etc/app/cache/run"}]);

    for (volume, container, expected) in [
        (whole(), variable("/etc/app/key.json"), ""),
        (whole(), variable("/etc/app/keys.json"), missing),
        (whole(), json!({"args": ["--credentials=/etc/app/account.json"]}), missing),
        (
            whole(),
            json!({"args": ["/etc/app", "/etc/app/*.json", "/etc/app/$(NAME)", "/etc/app/..data/a"]}),
            "",
        ),
        (whole(), variable("/etc/application/account.json"), ""),
        (whole(), json!({"args": ["/etc/app/cache", "/etc/app/cache/run/a"], "volumeMounts": inner}), ""),
        (renamed(), variable("/etc/app/a/renamed.json"), ""),
        (renamed(), variable("/etc/app/key.json"), missing),
        (json!({"secretName": "gcp", "optional": true}), variable("/etc/app/account.json"), ""),
    ] {
        let objects = [external("gcp", "key.json", json!({})), mounting_keys(volume, container.clone())];
        assert_eq!(found(&[], &objects), expected, "{container}");
    }
}

#[test]
fn a_replaced_definition_gets_no_warning() {
    let volume = json!({"secretName": "gcp", "items": [{"key": "key.json", "path": "renamed.json"}]});
    let replaced = mounting_keys(volume, json!({"args": ["/etc/app/key.json"]}));
    let mut last = replaced.clone();
    last["spec"] = json!({});

    let findings = found(&[], &[external("gcp", "key.json", json!({})), replaced, last]);
    assert!(!findings.contains("FileNotMounted"), "{findings}");
}

#[test]
fn volume_that_a_path_names_must_be_mounted() {
    let found_with = |path: &str, mounts: Value| {
        let container = json!({"name": "app", "args": [format!("--cert={path}")], "volumeMounts": mounts});
        let volumes = json!([{"name": "tls", "secret": {"secretName": "web"}}, {"name": "data"}]);
        found(
            &[],
            &[
                secret("web", json!({"cert": "a"})),
                web(json!({"containers": [container], "volumes": volumes})),
            ],
        )
    };

    assert_eq!(found_with("/mnt/tls/cert", json!([])), "warning FileNotMounted");
    assert_eq!(found_with("/mnt/tls/cert", json!([{"name": "tls", "mountPath": "/mnt/tls"}])), "");
    assert_eq!(found_with("/mnt/tls/cert", json!([{"name": "data", "mountPath": "/mnt"}])), "");
    assert_eq!(found_with("/etc/ssl/cert", json!([])), "");
}
