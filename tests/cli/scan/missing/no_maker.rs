//! Tests a Secret that nothing in the input makes.

use serde_json::json;

use crate::scan::objects::{external, found, scan, taking, web};

#[test]
fn a_secret_without_a_maker_is_unknown_until_more_is_known() {
    let user = || web(taking("notes-api-token", &["a"]));
    let alone = |flags: &[&str]| found(flags, &[user()]);

    assert_eq!(alone(&[]), "note MakerUnknown");
    assert_eq!(alone(&["--complete"]), "error SecretNotMade");
    assert_eq!(alone(&["--complete", "--made-elsewhere", "default/notes-*"]), "");
    assert_eq!(alone(&["--complete", "--made-elsewhere", "other/notes-*"]), "error SecretNotMade");
    assert_eq!(alone(&["--made-elsewhere", "*-token:b,c"]), "error KeyNotMade");
    assert_eq!(scan(&["--made-elsewhere", "a,b"], &[user()]).code, 2);

    for (maker, expected) in [
        (external("notes-api-tokens", "a", json!({})), "warning SimilarSecret"),
        (external("notes-token", "a", json!({})), "warning SimilarSecret"),
        (external("notes-token", "b", json!({})), "note MakerUnknown"),
        (external("notes-db", "b", json!({})), "note MakerUnknown"),
    ] {
        assert_eq!(found(&[], &[user(), maker.clone()]), expected, "{maker}");
    }
}
