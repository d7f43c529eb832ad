//! Deprecated items, used only by code written for earlier versions of this crate.
#![expect(deprecated, reason = "that is what is tested")]

use covenant::api::conditions::{ConditionStatus, ContractCondition, ContractReason};
use covenant::api::names;
use covenant::api::postgresql_tenant::rotation::Requests;
use covenant::api::secret_contract::EffectiveContract;
use covenant::controller::database::provision::{Method, Reset, Rotation, RotationPlanner, switch_blockers};
use covenant::rules::facts::{ContractFacts, Lookup, SecretBytes, SecretFacts};
use covenant::rules::field::FieldPath;
use covenant::rules::finding::Finding;
use covenant::rules::id::RuleId;
use covenant::rules::secret_contract::state::{Evaluator, Report, Settings};
use jiff::Timestamp;
use serde_json::json;

#[test]
fn the_verbs_keep_their_names() {
    assert_eq!([names::BIND_VERB, names::REOPEN_VERB], ["bind", "reopen"]);
}

#[test]
fn a_finding_takes_a_borrowed_string() {
    let detail = "set it".to_owned();
    let finding = Finding::required(RuleId::ContractMaxAge, FieldPath::root("spec"), &detail);
    assert_eq!(finding.line(), "spec: Required value: set it");
}

#[test]
fn a_pending_report_has_every_condition_unknown() {
    let report = Report::pending("Not evaluated yet.");
    assert_eq!(report.conditions.len(), ContractCondition::ALL.len());
    for (_, verdict) in &report.conditions {
        assert_eq!((verdict.status, verdict.reason), (ConditionStatus::Unknown, ContractReason::Pending));
        assert_eq!(verdict.message(), "Not evaluated yet.");
    }
}

#[test]
fn judge_cheaply_gives_up_when_the_patterns_cost_more_than_its_steps() {
    let spec =
        json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "KEY", "pattern": "^[a-z]+$"}]});
    let contract = EffectiveContract::of_spec(Some(&spec));
    let secret = SecretFacts {
        name: "web".to_owned(),
        uid: String::new(),
        resource_version: String::new(),
        type_: "Opaque".to_owned(),
        annotations: [].into(),
        terminating: false,
        immutable: false,
        owner_references: Vec::new(),
        data: [("KEY".to_owned(), SecretBytes::new(vec![b'a'; 1_000]))].into(),
    };

    let facts = ContractFacts::of_secret(Lookup::Found(secret));
    let (evaluator, now) = (Evaluator::new(Settings::default()), Timestamp::UNIX_EPOCH);
    let whole = evaluator.judge(&contract, &facts, now);
    assert_eq!(evaluator.judge_cheaply(&contract, &facts, now, 100_000), Some(whole));
    assert_eq!(evaluator.judge_cheaply(&contract, &facts, now, 10), None);
}

#[test]
fn the_rotation_planner_still_plans_a_reset() {
    let revoke = Requests { rotate: None, revoke: Some("leak".to_owned()) };
    let planner = RotationPlanner {
        database: &revoke,
        tenant: None,
        tenant_uid: None,
        policy: None,
        is_taken: true,
        stored: &Rotation::default(),
        has_next: false,
        uses_twin: false,
    };

    assert_eq!(planner.reset(), Reset::Requested);
    assert_eq!(RotationPlanner { database: &Requests::default(), ..planner }.reset(), Reset::NotRequested);

    let begun = planner.begin_reset(false);
    assert_eq!(begun.method, Method::Reset { ends_sessions: true, opens_owner: false });
    assert_eq!(begun.database, revoke);
}

#[test]
fn switch_blockers_takes_the_names_of_settings() {
    assert_eq!(switch_blockers("shop", "db", &[], &[]), [""; 0]);
    let blockers = switch_blockers("shop", "db", &["jit".to_owned()], &[]);
    assert_eq!(blockers, [r#"The roles "shop" and "_shop" differ in jit."#]);
}
