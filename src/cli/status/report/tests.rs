//! Tests which problems and next steps a report shows.

use super::remedies::next_step;
use super::*;
use crate::api::conditions::{DatabaseReason, InstanceReason, WorkloadFindingReason};
use crate::api::stored_phrases::DROP_PENDING;
use crate::cli::status::advice::Remedy;

#[test]
fn every_reason_that_is_not_true_has_a_next_step() {
    let of = |kind, word: &str, meaning: &str| {
        let step = next_step(kind, word);
        let holds = !meaning.contains("False") && !meaning.contains("Unknown");
        assert!(!step.is_empty() || holds, "{kind} {word}: {meaning}");
        assert!(!step.ends_with('.'), "{word}: {step}");
    };

    for word in ContractReason::ALL {
        of(Kind::SecretContract, word.as_str(), word.explain());
    }
    for word in InstanceReason::ALL {
        of(Kind::PostgreSQLInstance, word.as_str(), word.explain());
    }
    for word in DatabaseReason::ALL {
        of(Kind::PostgreSQLDatabase, word.as_str(), word.explain());
    }
    for word in TenantReason::ALL {
        of(Kind::PostgreSQLTenant, word.as_str(), word.explain());
    }

    assert!(next_step(Kind::SecretContract, "OfALaterVersion").contains("newer controller"));
}

#[test]
fn remedy_offers_the_database_back_before_the_alternatives() {
    for reason in ["Conflict", "NotAvailable", "DatabaseLost"] {
        let (first, _) = next_step(Kind::PostgreSQLTenant, reason).split_once(" or ").unwrap();
        assert!(first.contains(" back"), "{reason}: {first}");
    }
}

#[test]
fn a_refused_password_is_not_to_be_revoked_if_it_is_imported() {
    for (is_import, part) in [(false, "with covenant revoke"), (true, "to the platform team")] {
        let ready = serde_json::json!({"type": "Ready", "status": "False", "reason": "CredentialRefused"});
        let tenant = serde_json::json!({"status": {"imported": is_import, "conditions": [ready]}});

        let report = Report::of(Kind::PostgreSQLTenant, &tenant);

        let step = report.problems[0].remedy.as_ref().unwrap().step;
        assert!(step.contains(part), "{step}");
        assert_ne!(step.contains("revoke"), is_import, "{step}");
    }
}

#[test]
fn no_remedy_contradicts_the_opening_of_a_message() {
    for (kind, reason, message, part) in [
        (Kind::PostgreSQLDatabase, "ServerUnreachable", DROP_PENDING, "undo-a-deletion.md"),
        (Kind::PostgreSQLTenant, "Conflict", DROP_PENDING, "undo-a-deletion.md"),
        (
            Kind::PostgreSQLTenant,
            "ExtensionPending",
            crate::api::stored_phrases::LAST_SEEN,
            "the last check failed",
        ),
    ] {
        let ready =
            serde_json::json!({"type": "Ready", "status": "False", "reason": reason, "message": message});

        let report = Report::of(kind, &serde_json::json!({"status": {"conditions": [ready]}}));

        let remedy = report.problems[0].remedy.as_ref().unwrap();
        assert!(remedy.is_in_messages, "{remedy:?}");
        assert!(remedy.step.contains(part), "{remedy:?}");
    }
}

#[test]
fn a_deletion_that_waits_for_the_controller_warns_of_its_drop() {
    use crate::api::names::{ABANDON_ANNOTATION, DATABASE_FINALIZER, TENANT_FINALIZER};
    let is_warned = |kind, policy: &str, annotations: Value| {
        let object = serde_json::json!({
            "metadata": {"generation": 2, "deletionTimestamp": "then", "annotations": annotations,
                "finalizers": [TENANT_FINALIZER, DATABASE_FINALIZER]},
            "spec": {"reclaimPolicy": policy},
            "status": {"reclaimPolicy": policy, "attempt": {},
                "conditions": [{"type": "Ready", "status": "True", "reason": "Ready", "observedGeneration": 1}]},
        });
        Report::of(kind, &object).problems[0].faults == [DROP_PENDING]
    };

    for kind in [Kind::PostgreSQLTenant, Kind::PostgreSQLDatabase] {
        assert!(is_warned(kind, "Delete", Value::Null));
        assert!(!is_warned(kind, "Retain", Value::Null));
    }
    assert!(!is_warned(Kind::PostgreSQLDatabase, "Delete", serde_json::json!({ABANDON_ANNOTATION: "true"})));
}

#[test]
fn a_missing_secret_points_to_the_external_secret_of_the_contract() {
    let object = serde_json::json!({
        "spec": {"secretRef": {"name": "web"}, "externalSecretRef": {"name": "source"}},
        "status": {"conditions": [{"type": "Ready", "status": "False", "reason": "SecretNotFound"}]},
    });
    let expected = Remedy {
        step: "check the ExternalSecret that should create it",
        command: Some("kubectl --namespace default describe externalsecret source".to_owned()),
        is_in_messages: true,
    };
    assert_eq!(Report::of(Kind::SecretContract, &object).problems[0].remedy, Some(expected));
}

#[test]
fn listed_workload_findings_choose_the_remedy() {
    for (reasons, expected) in [
        (["Shadowed", "Shadowed"], Some(WorkloadFindingReason::Shadowed.next_step())),
        (["Shadowed", "ReferenceMissing"], Some("do what each finding says")),
        (["Shadowed", "MountFails"], Some(ContractReason::ReferenceMissing.next_step())),
        (["NotInjected", "NotInjected"], None),
    ] {
        let findings = reasons.map(|reason| serde_json::json!({"reason": reason, "message": reason}));
        let message = message_of_findings(reasons.map(str::to_owned), 2);
        let object = serde_json::json!({"status": {
            "workloadFindings": findings,
            "workloadFindingCount": 2,
            "conditions": [
                {"type": "Ready", "status": "True", "reason": "ContractSatisfied"},
                {"type": "WorkloadsConfigured", "status": "False", "reason": "ReferenceMissing", "message": message},
            ],
        }});

        let report = Report::of(Kind::SecretContract, &object);

        assert_eq!(report.problems[0].faults, reasons);
        let remedy = report.problems[0].remedy.as_ref();
        assert_eq!(remedy.map(|remedy| remedy.step), expected);
        assert!(remedy.is_none_or(|remedy| remedy.is_in_messages));
    }
}

#[test]
fn the_remedy_of_a_tenant_is_shown_only_if_it_adds_to_the_message() {
    for (reason, is_in_messages) in [("CredentialRefused", false), ("Conflict", true)] {
        let ready = serde_json::json!({"type": "Ready", "status": "False", "reason": reason});
        let object = serde_json::json!({"status": {"conditions": [ready]}});
        let step = next_step(Kind::PostgreSQLTenant, reason);
        let expected = Remedy { step, command: None, is_in_messages };
        assert_eq!(Report::of(Kind::PostgreSQLTenant, &object).problems[0].remedy, Some(expected));
    }
}

#[test]
fn ready_tenant_still_reports_an_unreachable_server() {
    let condition = |type_: &str, status: &str, reason: &str| serde_json::json!({"type": type_, "status": status, "reason": reason, "message": "no answer"});
    let conditions =
        [condition("Ready", "True", "Ready"), condition("ServerReachable", "False", "ServerUnreachable")];
    let report =
        Report::of(Kind::PostgreSQLTenant, &serde_json::json!({"status": {"conditions": conditions}}));
    assert!(report.is_ready());
    let [problem] = report.problems.as_slice() else { panic!("{report:?}") };
    assert_eq!((problem.condition.as_str(), problem.counts_for_ready), ("ServerReachable", false));
    assert_eq!((problem.faults.as_slice(), &problem.remedy), (&["no answer".to_owned()][..], &None));
}

#[test]
fn advice_about_the_controller_assumes_no_namespace() {
    let ready = serde_json::json!({"type": "Ready", "status": "Unknown", "reason": "APIError"});
    let report = Report::of(Kind::SecretContract, &serde_json::json!({"status": {"conditions": [ready]}}));
    let of_log = report.problems[0].remedy.as_ref().unwrap();
    assert!(of_log.step.ends_with("in the namespace where Covenant is installed"), "{of_log:?}");

    let deployment = include_str!("../../../../manifests/controller/deployment.yaml");
    let (metadata, _) = deployment.split_once("\nspec:").unwrap();
    let deleted = serde_json::json!({"metadata": {"deletionTimestamp": "then", "finalizers": [crate::api::names::TENANT_FINALIZER]}});
    for remedy in [of_log, &advice::waiting_deletion(&deleted).unwrap().remedy.unwrap()] {
        let selector =
            remedy.command.as_ref().unwrap().strip_prefix("kubectl get deployment -A -l ").unwrap();
        assert!(selector.split(',').all(|label| metadata.contains(&label.replace('=', ": "))), "{selector}");
    }
}
