//! The output for a Database that a drop has marked.

use serde_json::json;

use super::objects::{Object, database, output};
use crate::api::names::{DROP_REQUESTED_ANNOTATION, HAND_BACK_ANNOTATION};
use crate::api::stored_phrases::DROP_UNFINISHED;

fn marked(message: &str) -> Object {
    database().with("Ready", "True", "Available", message).set("spec", "tenantRef", json!(null)).set(
        "metadata",
        "annotations",
        json!({DROP_REQUESTED_ANNOTATION: ""}),
    )
}

/// The list of this one Database, on one line.
fn listed(database: &Object) -> String {
    output(vec![database.subject()], Some(&[])).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn an_unfinished_drop_names_both_ways_on_and_claims_only_what_the_controller_reports() {
    for (message, is_closed) in [(DROP_UNFINISHED, true), ("It is free to be bound.", false)] {
        let text = listed(&marked(message));
        for part in [
            "DropUnfinished unknown orders",
            "is Ready, but its drop is unfinished",
            "to any Tenant: covenant reopen pgdb/orders",
            "If the data is to go, finish the drop: covenant drop pgdb/orders",
        ] {
            assert!(text.contains(part), "{text}");
        }
        assert_eq!(text.contains("no Tenant can bind"), is_closed, "{text}");
        assert_eq!(text.contains("any Tenant can take"), !is_closed, "{text}");
    }
}

#[test]
fn a_mark_without_an_effect_is_not_shown() {
    let handed_back = json!({DROP_REQUESTED_ANNOTATION: "", HAND_BACK_ANNOTATION: "now"});
    for (parent, field, value) in [
        ("spec", "tenantRef", json!({"namespace": "shop", "name": "orders", "uid": "t"})),
        ("metadata", "deletionTimestamp", json!("2026-10-10T08:00:00Z")),
        ("metadata", "annotations", handed_back),
    ] {
        let text = listed(&marked("").set(parent, field, value));
        assert!(!text.contains("unfinished"), "{text}");
    }
}

#[test]
fn a_lost_database_gets_the_way_out_in_place_of_the_drop() {
    let text = listed(&marked("").with("Ready", "False", "DatabaseLost", DROP_UNFINISHED));

    assert!(text.contains("delete the object: kubectl delete pgdb orders"), "{text}");
    assert!(!text.contains("covenant drop"), "{text}");
}
