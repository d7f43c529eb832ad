//! Tests `FileNotReadable`.

use serde_json::json;

use super::objects::{found, mail, mounting};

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
