//! The first line of an object has the worst thing about it.

use serde_json::json;

use super::objects::{NOT_REVOKED, OUTAGE, Object, contract, database, grant, ready, tenant};
use crate::api::Kind;
use crate::api::stored_phrases::DROP_PENDING;

const OPEN: &str = ": its revocation is not done, and the old password may still work";
const CLOSED: &str = ": its revocation has disabled login, but has set no new password yet";
const REVOKED: &str = ": its password is revoked, but the new one is not in the Secret yet";
const ACCESS: &str = ": a grant has not ended yet, so its access may remain";

/// The reader may not list Events, and has read no other object.
#[track_caller]
fn assert_first_lines<const N: usize>(cases: [(Object, &str); N]) {
    for (object, expected) in cases {
        let output = object.output(None);
        let title = object.subject().report.title();
        assert_eq!(output.lines().next().unwrap(), format!("{title}{expected}"), "{output}");
    }
}

fn undelivered() -> Object {
    tenant()
        .failing("DeliveryFailed", "A policy denies it.")
        .revoking("NewPasswordPending", "it awaits its delivery.")
        .with("OldPasswordEnded", "True", "AwaitingDelivery", "It is replaced.")
}

#[test]
fn a_revocation_is_open_until_the_server_has_confirmed_it() {
    let closed = |object: Object| {
        object.failing("CredentialRefused", "No login.").with(
            "OldPasswordEnded",
            "True",
            "LoginsClosed",
            "They are closed.",
        )
    };
    // A controller that does not know OldPasswordEnded has left it behind, and has reported a later revocation.
    let mut left_behind = closed(tenant()).revoking("RevocationPending", NOT_REVOKED);
    for condition in left_behind.json["status"]["conditions"].as_array_mut().unwrap() {
        let hour = if condition["type"] == "OldPasswordEnded" { 7 } else { 8 };
        condition["lastTransitionTime"] = json!(format!("2026-10-10T0{hour}:00:00Z"));
    }
    let half_done = "the revocation is not done until there is a new password.";
    let restored = tenant().failing("Conflict", "Whose?");
    let mut restored = restored.revoking("RevocationPending", "it cannot be confirmed.");
    restored.json["status"].as_object_mut().unwrap().remove("binding");

    assert_first_lines([
        (tenant().revoking("RevocationPending", NOT_REVOKED), OPEN),
        (ready(Kind::PostgreSQLTenant, &"long".repeat(60)).revoking("RevocationPending", NOT_REVOKED), OPEN),
        (database().failing("ServerUnreachable", OUTAGE).revoking("RevocationPending", NOT_REVOKED), OPEN),
        (tenant().asking("1"), OPEN),
        (database().asking("1").set("status", "conditions", json!([])), OPEN),
        (
            tenant().asking("1").set("status", "login", json!({"username": "orders", "revoked": "1"})),
            " is Ready",
        ),
        (restored, " is not Ready: Conflict"),
        (closed(tenant()).revoking("RevocationPending", half_done), CLOSED),
        (closed(database()).revoking("NewPasswordPending", "the new password is not verified yet."), CLOSED),
        (left_behind, OPEN),
        (closed(tenant()).asking("1"), OPEN),
        (undelivered(), REVOKED),
        // These conditions are about an earlier request.
        (undelivered().asking("2"), OPEN),
        (tenant().revoking("NewPasswordPending", "the requested rotation is not done."), OPEN),
        // Fields that this version cannot read.
        (tenant().asking("1").set("status", "credentialURL", json!(3)), OPEN),
        (tenant().asking("1").set("status", "binding", json!(3)), OPEN),
    ]);
}

#[test]
fn other_dangers_come_before_ready_too() {
    let dropping = || database().failing("ServerUnreachable", DROP_PENDING);
    assert_first_lines([
        (database().with("GrantsEnding", "True", "AccessRemains", "PUBLIC may connect."), ACCESS),
        (database().with("GrantsEnding", "False", "Granted", "No grant ends."), " is Ready"),
        (tenant().set("status", "grants", grant("Ending", "GrantPending")), ACCESS),
        (dropping(), ": its data will be dropped"),
        (dropping().revoking("RevocationPending", NOT_REVOKED), OPEN),
        (
            tenant().with("LoginMaySurvive", "True", "LoginNotEnded", "It has the pid 7."),
            ": a login attempt with an old password may have survived",
        ),
    ]);
}

#[test]
fn a_ready_object_names_its_worst_problem() {
    let rotating = |reason| tenant().with("RotationComplete", "False", reason, "It waits.");

    assert_first_lines([
        (rotating("OverlapRunning"), " is Ready"),
        (rotating("RotationBlocked"), " is Ready, but RotationComplete is False (RotationBlocked)"),
        (
            rotating("RotationBlocked").with("ServerReachable", "False", "ServerUnreachable", OUTAGE),
            " is Ready, but ServerReachable is False (ServerUnreachable)",
        ),
        (
            database().with(
                "PasswordChangePending",
                "True",
                "RetirementPending",
                "an old role stays enabled.",
            ),
            " is Ready, but PasswordChangePending is True (RetirementPending)",
        ),
        (
            tenant().set("status", "grants", grant("Waiting", "GrantFailed")),
            " is Ready, but a grant is not in effect",
        ),
        (tenant().set("status", "grants", grant("Active", "Granted")), " is Ready"),
        (contract().with("Ready", "Unknown", "APIError", "No answer."), ": Ready is Unknown: APIError"),
    ]);
}

#[test]
fn conditions_that_are_true_when_wrong_are_problems_beside_ready() {
    for (type_, reason) in [
        ("PasswordChangePending", "RevocationPending"),
        ("GrantsEnding", "GrantFailed"),
        ("DropStarted", "Dropping"),
    ] {
        for (object, is_ready) in
            [(database(), true), (database().failing("Released", "It was kept."), false)]
        {
            let report = object.with(type_, "True", reason, "Why.").subject().report;

            assert_eq!((report.is_ready(), report.problems.len()), (is_ready, if is_ready { 1 } else { 2 }));
            let expected = json!({"condition": type_, "status": "True", "reason": reason, "countsForReady": false,
                "faults": ["Why."], "remedy": null});
            let mut problem = json!(report.problems.last());
            assert_eq!(problem["remedy"].take().is_string(), reason == "RevocationPending");
            assert_eq!(problem, expected);
        }
    }
}

#[test]
fn a_revocation_is_stated_once_and_stays_in_the_notes_for_programs() {
    let reported = tenant().revoking("RevocationPending", NOT_REVOKED);
    assert_eq!(
        reported.output(Some(&[])),
        format!(
            "PostgreSQLTenant shop/orders{OPEN}\n  It is Ready\n  PasswordChangePending is True (RevocationPending); it \
             does not affect Ready\n    {NOT_REVOKED}\n    → Covenant keeps trying, so you need not ask again. If this lasts, \
             give the message to the\n      platform team\n"
        )
    );
    for object in [reported, tenant().asking("1")] {
        assert_eq!(object.output(None).matches("may still work").count(), 2);
        let report = object.subject().report;
        assert!(report.is_ready());
        assert_eq!(report.problems.len(), 1);
        assert!(report.notes[0].contains("may still work"));
    }
    assert!(!undelivered().output(None).contains("may still work"));

    let noted = tenant().with("Ready", "True", "Ready", "All is well. Note: the CA expires.");
    assert!(
        noted.revoking("RevocationPending", NOT_REVOKED).output(Some(&[])).ends_with("the CA expires.\n")
    );
}
