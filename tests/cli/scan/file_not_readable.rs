//! Tests `FileNotReadable`.

use serde_json::json;

use super::objects::{found, mail, mounting, mounting_keys, scan};

#[test]
fn root_only_files_are_a_warning_only_if_run_as_user_names_another_user() {
    for (context, expected) in [
        (json!({"runAsUser": 1000}), "warning FileNotReadable"),
        (json!({"runAsUser": 0}), ""),
        (json!({"runAsNonRoot": true}), ""),
    ] {
        let volume = json!({"name": "v", "secret": {"secretName": "mail", "defaultMode": 0o400}});
        assert_eq!(found(&[], &[mail(), mounting(volume, context)]), expected);
    }
}

/// The mode 0440 would pass the scan, but the files' group is root unless the Pod has an `fsGroup`.
#[test]
fn the_advice_names_a_mode_that_works_without_fs_group() {
    let volume = json!({"name": "v", "secret": {"secretName": "mail", "defaultMode": 0o400}});
    let run = scan(&[], &[mail(), mounting(volume, json!({"runAsUser": 1000, "runAsGroup": 1000}))]);
    run.assert_prints("fsGroup").assert_prints("the mode 0444");
}

#[test]
fn the_container_may_name_the_user_instead_of_the_pod() {
    let volume = json!({"secretName": "mail", "defaultMode": 0o400});
    let web = mounting_keys(volume, json!({"securityContext": {"runAsUser": 1000}}));
    assert_eq!(found(&[], &[mail(), web]), "warning FileNotReadable");
}
