//! Tests what the deletion of a Database says about its data.

use serde_json::{Value, json};

use super::{DATABASE, bound_to, database, existing, with, world};
use crate::api::names::{ABANDON_ANNOTATION, CREDENTIAL_UID_ANNOTATION};
use crate::rules::finding::Severity;
use crate::rules::protection::{kept_data_warning, protect};

const PASSWORD: &str =
    ", and its password may still work; to use or drop it later, see covenant explain former-uid";
const REVOKED: &str = "; to use or drop it later, see covenant explain former-uid";

fn released() -> Value {
    let former = json!({"uid": "uid-shop"});
    let release = json!({"policy": "Retain", "tenantRef": former, "completed": true});
    let status = json!({"identity": {}, "tenantRef": former, "release": release});
    with(bound_to(database("kept", "orders", "orders"), "shop"), json!({"status": status}))
}

#[test]
fn a_deletion_that_keeps_the_data_gets_a_warning() {
    let reopened = json!({"tenantRef": null, "release": null});
    let to_drop = json!({"tenantRef": null, "reclaimPolicy": "Delete"});
    let revoked = |changes| with(json!({"status": {"formerPassword": "Revoked"}}), changes);
    let next = json!({"uid": "next"});

    for (changes, expected) in [
        (json!({}), Some(PASSWORD)),
        (json!({"status": {"formerPassword": "Inherited"}}), Some(PASSWORD)),
        (revoked(json!({})), Some(REVOKED)),
        (revoked(json!({"spec": {"tenantRef": null}, "status": reopened})), Some(REVOKED)),
        // Another Tenant has had the password since the revocation.
        (revoked(json!({"spec": {"tenantRef": next}})), Some(PASSWORD)),
        (revoked(json!({"spec": {"tenantRef": null}, "status": {"release": null}})), Some(PASSWORD)),
        (
            json!({"spec": {"source": "Import"}, "status": {"identity": null}}),
            Some(", and its password may still work; to use or drop it later, import it again"),
        ),
        // The policy Delete keeps the data after a release with Retain, with `abandon`, and after a restore without status.
        (json!({"spec": {"reclaimPolicy": "Delete"}}), Some(PASSWORD)),
        (json!({"spec": to_drop, "metadata": {"annotations": {ABANDON_ANNOTATION: "true"}}}), Some(PASSWORD)),
        (json!({"spec": to_drop, "status": null}), Some(PASSWORD)),
        (json!({"spec": to_drop, "status": reopened}), None),
        // The Tenant was deleted before provisioning began, unless the annotation shows that a restore has erased the record.
        (json!({"status": {"identity": null}}), None),
        (
            json!({"status": {"identity": null}, "metadata": {"annotations": {CREDENTIAL_UID_ANNOTATION: "former"}}}),
            Some(PASSWORD),
        ),
        (json!({"metadata": {"deletionTimestamp": "set"}}), None),
        (json!({"spec": {"reclaimPolicy": "Archive"}}), None),
        (json!({"status": {"release": 3}}), None),
    ] {
        let warning = kept_data_warning(&with(released(), changes.clone()));

        assert!(warning.iter().all(|warning| warning.severity == Severity::Warning), "{changes}");
        let opening = "spec.database: deleting this object does not drop the database \"orders\"";
        let expected = expected.map(|rest| format!("{opening}{rest}"));
        assert_eq!(warning.map(|warning| warning.line()), expected, "{changes}");
    }
}

#[test]
fn the_warning_fits_the_webhooks_limit_with_the_longest_names() {
    let name = "d".repeat(63);
    let longest =
        with(released(), json!({"metadata": {"name": "n".repeat(253)}, "spec": {"database": name}}));
    let line = kept_data_warning(&longest).unwrap().line();
    assert!(line.contains(&name), "{line}");
    assert!(line.ends_with(PASSWORD), "{line}");
    assert!(line.chars().count() <= 250, "{line}");
}

#[test]
fn the_refusal_for_a_bound_database_says_what_its_policy_does() {
    let user = with(existing("shop", "legacy"), json!({"status": {"databaseRef": {"uid": "uid-legacy"}}}));
    for (policy, status, expected) in [
        (Value::Null, json!({"identity": {}}), "is Retain, which keeps the data. First delete the"),
        (
            json!("Delete"),
            json!({"identity": {}}),
            "Tenant drops the data for good. To keep the data, set Retain first",
        ),
        (json!("Delete"), json!({}), "Tenant can drop the data for good. To keep the data, set Retain first"),
        (json!("Archive"), json!({"identity": {}}), "Check reclaimPolicy first"),
    ] {
        let changes = json!({"spec": {"reclaimPolicy": policy}, "status": status});
        let bound = with(bound_to(database("legacy", "a", "a"), "shop"), changes);

        let message = protect(DATABASE, &bound, &world(std::slice::from_ref(&user))).unwrap().message;
        assert!(message.contains(expected), "{message}");
        assert!(message.len() <= 300, "{message}");
    }
}
