//! What the views make of a status with a field that this version cannot read.

use serde_json::json;

use super::object::WORK_FIELDS;
use super::{DatabaseView, TenantView};
use crate::api::phases::DatabasePhase;

#[test]
fn an_unreadable_field_leaves_the_others_readable() {
    let stored = json!({"status": {"installedExtensions": 3, "databaseRef": {"name": "orders", "uid": "1"},
        "login": {"previousUsername": "old", "deliveredTime": 3}}});

    let tenant = TenantView::of(&stored);

    assert_eq!(tenant.recorded_database(), Some("orders"));
    assert_eq!(tenant.previous_username(), Some("old"));
}

#[test]
fn only_an_unreadable_field_about_work_may_hide_work() {
    let may_hide_work = |status| {
        let stored = json!({"status": status});
        TenantView::of(&stored).may_hide_work || DatabaseView::of(&stored).may_hide_work
    };

    for field in WORK_FIELDS {
        assert!(may_hide_work(json!({*field: 3})), "{field}");
    }
    assert!(may_hide_work(json!(3)), "the whole status");
    assert!(!may_hide_work(json!({"credentialURL": 3, "ofALaterVersion": 3, "rotation": "1"})));
}

#[test]
fn an_unreadable_release_freezes_the_policy() {
    let stored = json!({"status": {"phase": "Released", "release": 3}});

    let database = DatabaseView::of(&stored);

    assert!(database.is_policy_frozen());
    assert_eq!(database.phase(), Some(DatabasePhase::Released));
}

#[test]
fn absent_references_bind_nothing() {
    let empty = json!({});

    assert!(!DatabaseView::of(&empty).is_bound_to(&TenantView::of(&empty)));
}
