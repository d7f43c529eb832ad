//! An Event loses its advice only if its problem is provably over.

use serde_json::json;

use super::objects::{NOT_REVOKED, Object, contract, database, event, grant, tenant};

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
        (tenant().failing("InstanceNotReady", "It is down."), "SecretNameTaken"),
        (edited.clone(), "SecretNameTaken"),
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
    assert!(keeps_advice(&refused, "SecretNameTaken", Some(9)));
    assert!(keeps_advice(&refused, "CredentialRefused", Some(11)));
    assert!(keeps_advice(&refused, "ChangeUnconfirmed", Some(11)));
}
