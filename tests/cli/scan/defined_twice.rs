//! Tests `MakerDefinedTwice`.

use serde_json::json;

use super::objects::{external, found, taking, web};

#[test]
fn a_maker_that_is_defined_twice_is_a_warning_if_the_two_differ() {
    let (user, maker) = (web(taking("db", &["a"])), external("db", "a", json!({})));
    assert_eq!(found(&[], &[maker.clone(), maker.clone(), user.clone()]), "");
    assert_eq!(
        found(&[], &[maker, external("db", "b", json!({"name": "billing"})), user]),
        "warning MakerDefinedTwice"
    );
}
