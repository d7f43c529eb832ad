//! Tests `SecretAsConfigMap`.

use serde_json::json;

use super::objects::{config_map, found, mail, with_container};

#[test]
fn a_config_map_ref_that_names_only_an_unused_secret_is_a_warning() {
    let reference = json!({"configMapRef": {"name": "mail"}});
    let workload = || with_container(json!({"envFrom": [reference]}));
    assert_eq!(found(&[], &[mail(), workload()]), "warning SecretAsConfigMap");
    assert_eq!(found(&[], &[mail(), workload(), config_map("mail", json!({}))]), "");
    assert_eq!(
        found(
            &[],
            &[mail(), with_container(json!({"envFrom": [reference, {"secretRef": {"name": "mail"}}]}))]
        ),
        ""
    );
}
