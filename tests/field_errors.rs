//! Checks that findings have the same text as Kubernetes' field errors.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

#[path = "support/field_errors.rs"]
mod table;

#[test]
fn messages_match_kubernetes_field_errors() {
    let (rows, wrong) = table::compare();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(rows >= 200, "{rows} rows");
}
