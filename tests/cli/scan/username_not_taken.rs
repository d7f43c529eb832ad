//! Tests `UsernameNotTaken`.

use serde_json::{Value, json};

use super::objects::{found, taking, tenant, web};

#[test]
fn the_user_name_is_needed_only_with_rotation() {
    assert_eq!(
        found(&[], &[tenant(json!({})), web(taking("db", &["password"]))]),
        "warning UsernameNotTaken"
    );
    assert_eq!(found(&[], &[tenant(json!({})), web(taking("db", &["uri"]))]), "");
    assert_eq!(found(&[], &[tenant(Value::Null), web(taking("db", &["password"]))]), "");
}
