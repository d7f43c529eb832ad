//! An Event loses its advice if its problem is provably over, or if Ready has another reason now.

use serde_json::json;

use super::objects::{NOT_REVOKED, Object, contract, database, event, grant, output, ready, tenant};
use crate::api::Kind;
use crate::api::conditions::{ContractReason, DatabaseReason, InstanceReason, TenantReason};
use crate::api::stored_phrases::DROP_PENDING;

const ADVICE: &str = "kubectl delete secret orders";

/// Whether an Event with `reason` keeps its text. `recovery` is the minute of the Event Ready; the other one is at minute 10.
fn keeps_advice(object: &Object, reason: &str, recovery: Option<u8>) -> bool {
    let uid = object.json["metadata"]["uid"].as_str().unwrap();
    let type_ = if reason == "Released" { "Normal" } else { "Warning" };
    let mut events = vec![event(uid, 10, type_, reason, ADVICE)];
    events.extend(recovery.map(|minute| event(uid, minute, "Normal", "Ready", "It works.")));
    let output = object.output(Some(&events));
    let is_resolved = output.contains(&format!("    {type_} {reason}, 50m ago (resolved)\n"));
    assert_ne!(output.contains(ADVICE), is_resolved, "{output}");
    !is_resolved
}

#[test]
fn a_problem_that_is_over_has_one_line() {
    for (object, reason) in [
        (tenant(), "SecretNameTaken"),
        (tenant(), "RevocationPending"),
        (tenant().with("RotationComplete", "False", "OverlapRunning", "It lasts."), "RotationBlocked"),
        (tenant().set("status", "grants", grant("Active", "Granted")), "PublicCanCreate"),
        (database(), "Released"),
        (database().failing("Released", "It was kept."), "RevocationPending"),
        (contract(), "KeysInvalid"),
        (contract().with("PodsCurrent", "True", "AllPodsCurrent", "All are."), "RolloutStuck"),
    ] {
        assert!(!keeps_advice(&object, reason, None), "{reason}");
    }
}

#[test]
fn a_lasting_or_unproven_problem_keeps_its_text() {
    let edited = tenant().set("metadata", "generation", json!(2));

    for (object, reason) in [
        (database().set("status", "hasGrants", json!(true)), "AccessRemains"),
        (tenant(), "ChangeUnconfirmed"),
        (tenant(), "SecretEditUndone"),
        (tenant(), "OfALaterVersion"),
        (database(), "GroupRetained"),
        (database().failing("Released", "It was kept."), "RetirementPending"),
        (contract().with("PodsCurrent", "True", "AllPodsCurrent", "All are."), "ImmutableSecretReplaced"),
        (database().failing("ServerNotObserved", "It is verified next."), "Released"),
        (tenant().failing("InstanceNotReady", "It is down."), "OfALaterVersion"),
        (tenant().failing("InstanceNotReady", "It is down."), ""),
        (tenant().set("status", "conditions", json!([])), "SecretNameTaken"),
        (edited, "RevocationPending"),
        (tenant().set("status", "conditions", json!([])), "RevocationPending"),
        (tenant().asking("1"), "RevocationPending"),
        (tenant().revoking("RevocationPending", NOT_REVOKED), "NewPasswordPending"),
        // Both Ready and RotationComplete can have this reason.
        (tenant().with("RotationComplete", "False", "RotationBlocked", "It waits."), "DeliveryPending"),
        (tenant().set("status", "grants", grant("Ending", "GrantPending")), "AccessRemains"),
        (database().failing("ServerUnreachable", "It is down."), "AccessRemains"),
        (contract().with("PodsCurrent", "Unknown", "PodsUnreadable", "Denied."), "RolloutStuck"),
        (contract().with("WorkloadsConfigured", "False", "WorkloadNotFound", "None."), "WorkloadNotFound"),
    ] {
        assert!(keeps_advice(&object, reason, None), "{reason}");
    }
}

#[test]
fn a_later_recovery_is_proof_even_if_another_problem_has_followed() {
    let refused = tenant().failing("CredentialRefused", "The password is wrong.");
    assert!(!keeps_advice(&refused, "SecretNameTaken", Some(11)));
    assert!(keeps_advice(&refused, "CredentialRefused", Some(11)));
    assert!(keeps_advice(&refused, "ChangeUnconfirmed", Some(11)));
}

/// The output for `object` with one Warning: when it is named, and in a list.
fn outputs(object: &Object, reason: &str, message: &str) -> [String; 2] {
    let uid = object.json["metadata"]["uid"].as_str().unwrap();
    let events = [event(uid, 10, "Warning", reason, message)];
    let other = ready(Kind::SecretContract, "other");
    [object.output(Some(&events)), output(vec![object.subject(), other.subject()], Some(&events))]
}

#[test]
fn a_replaced_reason_of_ready_loses_its_advice_and_is_not_called_resolved() {
    let kinds: [(Kind, Vec<&str>); 4] = [
        (Kind::SecretContract, ContractReason::ALL.iter().map(|it| it.as_str()).collect()),
        (Kind::PostgreSQLInstance, InstanceReason::ALL.iter().map(|it| it.as_str()).collect()),
        (Kind::PostgreSQLDatabase, DatabaseReason::ALL.iter().map(|it| it.as_str()).collect()),
        (Kind::PostgreSQLTenant, TenantReason::ALL.iter().map(|it| it.as_str()).collect()),
    ];

    for (kind, reasons) in kinds {
        for old in reasons.iter().filter(|reason| **reason != "Released") {
            for new in reasons.iter().filter(|reason| *reason != old) {
                let object = ready(kind, "orders").failing(new, "This is next.");
                for text in outputs(&object, old, ADVICE) {
                    assert!(text.contains(&format!("    Warning {old}, 50m ago\n")), "{text}");
                    assert!(!text.contains(ADVICE), "{text}");
                    assert!(!text.contains("(resolved)"), "{text}");
                }
            }
        }
    }
}

#[test]
fn an_earlier_recovery_or_an_outdated_status_proves_nothing() {
    let refused = tenant().failing("CredentialRefused", "The password is wrong.");
    let edited = tenant().set("metadata", "generation", json!(2));
    let events = [
        event("orders", 9, "Normal", "Ready", "It works."),
        event("orders", 10, "Warning", "SecretNameTaken", ADVICE),
    ];
    for object in [refused, edited] {
        let text = object.output(Some(&events));
        assert!(text.ends_with("    Warning SecretNameTaken, 50m ago\n"), "{text}");
    }
}

#[test]
fn a_blocked_drop_has_its_warning_once_and_twice_for_programs() {
    let [blocked, started, renamed] =
        ["It is blocked.", "It has started.", "It was renamed."].map(|text| format!("{DROP_PENDING} {text}"));
    let object =
        database().failing("DropBlocked", &blocked).with("DropStarted", "True", "Dropping", &started);

    let text = object.output(Some(&[event("orders", 10, "Normal", "RenamedForDrop", &renamed)]));
    assert_eq!(text.matches("undo-a-deletion.md").count(), 1, "{text}");
    assert!(text.contains("\n    It has started.\n"), "{text}");
    assert!(text.ends_with("ago: It was renamed.\n"), "{text}");
    assert_eq!(json!(object.subject().report).to_string().matches(DROP_PENDING).count(), 2);
}
