//! Tests a reference in which the Secret's name and key are swapped.

use serde_json::json;

use crate::scan::objects::{external, found, taking, web};

#[test]
fn swapped_name_and_key_are_recognised() {
    let maker = || external("portal", "token", json!({}));
    assert_eq!(found(&[], &[maker(), web(taking("token", &["portal"]))]), "warning SimilarSecret");
    assert_eq!(found(&[], &[maker(), web(taking("login", &["portal"]))]), "note MakerUnknown");
}
