//! What the tool takes from the fields of a status, and from the phrases of an earlier release.

use serde_json::json;

use super::objects::{Object, database, tenant};
use crate::api::names::DROP_REQUESTED_ANNOTATION;
use crate::api::stored_phrases::DROP_PENDING;
use crate::cli::status::alarm::Alarm;

fn alarm(object: &Object) -> Option<Alarm> {
    object.subject().report.alarm()
}

#[test]
fn a_pending_drop_is_known_by_its_condition_or_by_the_phrase_of_an_earlier_release() {
    for object in [tenant(), database()] {
        let reworded = object.clone().failing("Releasing", "Any words.");
        assert_eq!(alarm(&reworded), None);
        assert_eq!(alarm(&reworded.with("DropPending", "True", "Releasing", "Others.")), Some(Alarm::Drop));
        assert_eq!(alarm(&object.failing("Releasing", DROP_PENDING)), Some(Alarm::Drop));
    }
}

#[test]
fn a_condition_that_a_rollback_has_left_behind_warns_of_nothing() {
    let left = tenant().with("DropPending", "True", "Conflict", DROP_PENDING);
    let mut failed_again = left.clone().failing("Conflict", "The name is taken.");
    failed_again.json["status"]["conditions"][1]["lastTransitionTime"] = json!("2026-10-10T08:00:00Z");

    assert_eq!([left, failed_again].each_ref().map(alarm), [None, None]);
}

#[test]
fn the_table_names_each_team_that_may_know_a_password() {
    let [old, new] = ["old", "new"].map(|team| json!({"namespace": team, "name": "db", "uid": team}));
    let dated = database().set("status", "passwordTime", json!("2026-10-01T09:00:00Z"));
    let released = dated.clone().set("spec", "tenantRef", old.clone()).set(
        "status",
        "release",
        json!({"tenantRef": old}),
    );
    let reopened = dated.clone().set("status", "lastRelease", json!({"tenantRef": old}));
    let inherited = reopened.clone().set("status", "formerPassword", json!("Inherited"));
    let revoked = |object: &Object| object.clone().set("status", "formerPassword", json!("Revoked"));
    let import = database().set("spec", "source", json!("Import")).set(
        "status",
        "lastRelease",
        json!({"tenantRef": old}),
    );

    for (object, tenants, age) in [
        (released.clone(), "old/db", "9d"),
        (revoked(&released), "old/db", "revoked"),
        (revoked(&released).with("LoginVerified", "False", "CredentialRefused", ""), "old/db", "9d"),
        (released.set("spec", "tenantRef", json!(null)), "old/db", "9d"),
        (
            inherited.clone().set("metadata", "annotations", json!({DROP_REQUESTED_ANNOTATION: ""})),
            "old/db",
            "9d",
        ),
        (inherited.set("spec", "tenantRef", new.clone()), "new/db,old/db", "9d"),
        (revoked(&reopened), "-", "revoked"),
        (revoked(&reopened).set("spec", "tenantRef", new.clone()), "new/db", "9d"),
        (
            reopened.set("spec", "tenantRef", new.clone()).set(
                "status",
                "release",
                json!({"tenantRef": new}),
            ),
            "new/db",
            "9d",
        ),
        (import.clone(), "old/db", "unknown"),
        (
            import.set("spec", "tenantRef", new).failing("FormerAccessRemains", "It is held."),
            "old/db",
            "unknown",
        ),
        // An earlier controller does not say whether the other role has an older password.
        (dated.set("status", "twinRole", json!("_orders")), "-", "unknown"),
    ] {
        let table = super::objects::output(vec![object.subject()], Some(&[]));

        let cells: Vec<_> = table.lines().nth(1).unwrap().split_whitespace().collect();
        assert_eq!([cells[2], cells[4]], [tenants, age], "{}", object.json);
    }
}
