//! Tests the advice for manifests of which only some state their namespace.

use serde_json::json;

use crate::scan::objects::{found, scan, secret, taking, web};

#[test]
fn input_that_states_its_namespace_only_in_part_gets_the_flag_as_advice() {
    let mut mail = secret("mail", json!({"token": "CANARY"}));
    mail["metadata"]["namespace"] = json!("shop");
    let objects = [mail, web(taking("mail", &["token"]))];
    for flags in [&[][..], &["--complete"]] {
        let out = scan(flags, &objects).out;
        assert!(out.contains("scan again with -n shop"), "{out}");
    }
    assert_eq!(found(&["--complete", "-n", "shop"], &objects), "");
}
