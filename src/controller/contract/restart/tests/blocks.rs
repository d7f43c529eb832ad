//! Tests the blocks after a failed read, for Pods that the injection webhook would refuse, and for a Secret that is gone or going.

use super::super::observation::Observation;
use super::super::unread::Uncounted;
use super::*;
use crate::api::conditions::PodsReason;
use crate::api::names::{CONTRACTS_ANNOTATION, INJECT_LABEL};
use crate::api::secret_contract::{Block, WorkloadStatus};
use crate::objects::ObjectName;
use crate::rules::facts::{ContractFacts, Lookup, ReadFailure};
use crate::rules::injection::Coverage;
use crate::rules::secret_contract::state::{self, Report};

const BUSY: ReadFailure = ReadFailure::Status(429);

/// The facts of the contract `db`, whose workload has this label and annotation. They show no fault of the Secret.
fn facts(label: &str, contracts: &str) -> ContractFacts {
    let template = json!({"metadata": {"labels": {INJECT_LABEL: label}, "annotations": {CONTRACTS_ANNOTATION: contracts}},
        "spec": {"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": "db"}}]}]}});
    let mut facts = ContractFacts::of_secret(Lookup::NotInInput);
    facts.workloads.push(Lookup::Found(WorkloadFacts::of_object(&json!({"spec": {"template": template}}))));
    facts.injection.coverage = Lookup::Found(Coverage::Covered);
    facts.injection.contracts =
        [("deleted", Lookup::Absent), ("busy", Lookup::Failed(BUSY)), ("forbidden", Lookup::Forbidden)]
            .map(|(name, lookup)| (name.to_owned(), lookup))
            .into();
    facts
}

fn with_coverage(coverage: Lookup<Coverage>) -> ContractFacts {
    let mut facts = facts("true", "db,deleted");
    facts.injection.coverage = coverage;
    facts
}

/// The block at second 200. `pods` is how the list of the Pods has failed.
fn block(facts: &ContractFacts, pods: Option<ReadFailure>, stored: Option<&Block>) -> Option<Block> {
    let object = &json!({"metadata": {"name": "db"}, "spec": {"secretRef": {"name": "db"}, "injection": {"mode": "EnvVars"},
        "workloadRefs": [{"kind": "Deployment", "name": "web", "containers": ["app"]}]}});
    let contract = &EffectiveContract::of_object(object);
    let workload = WorkloadStatus {
        kind: "Deployment".into(),
        name: "web".into(),
        block: stored.cloned(),
        ..WorkloadStatus::default()
    };
    let observed = Observation {
        key: &ObjectName::default(),
        object,
        contract,
        stored: &SecretContractStatus { workloads: vec![workload], ..SecretContractStatus::default() },
        report: &Report::default(),
        facts: Some(facts),
        secret: None,
        now: at(200),
        was_watching: true,
    };
    let listed = match pods {
        Some(failure) => Err(Uncounted::failed(PodsReason::PodsUnreadable, "", failure)),
        None => Ok(Listed::default()),
    };
    observed.plan_input(&contract.workloads[0], listed, Some(&changed_at(100)), SETTINGS.delay).workload.block
}

#[test]
fn a_stored_block_stays_with_its_end_time_after_any_failed_read_but_a_403_or_404() {
    let unrepaired = Block { message: "a fault".into(), prevents_start: true, end_time: None };
    let ending = |second| Block { end_time: Some(at(second)), ..Block::default() };
    let sound = || facts("true", "db");

    for (facts, pods, case) in [
        (ContractFacts { secret: Lookup::Failed(BUSY), ..sound() }, None, "the Secret"),
        (
            ContractFacts { workloads: vec![Lookup::Failed(ReadFailure::Timeout)], ..sound() },
            None,
            "the workload",
        ),
        (sound(), Some(ReadFailure::Status(500)), "the Pods"),
        (facts("true", "db,busy"), None, "another contract"),
        (with_coverage(Lookup::Failed(BUSY)), None, "the webhook's configuration"),
    ] {
        for stored in [None, Some(&unrepaired), Some(&ending(201))] {
            assert_eq!(block(&facts, pods, stored).as_ref(), stored, "{case}");
        }
        assert_eq!(block(&facts, pods, Some(&ending(200))), None, "{case}");
    }

    for code in [403, 404] {
        assert_eq!(block(&sound(), Some(ReadFailure::Status(code)), Some(&unrepaired)), None);
    }
    assert_eq!(block(&sound(), None, Some(&unrepaired)), Some(ending(230)));
    let worse = block(&facts("true", "db,deleted"), Some(BUSY), Some(&ending(201)));
    assert!(worse.unwrap().prevents_start, "a new fault counts");
}

#[test]
fn injection_blocks_only_if_the_pods_are_known_to_be_refused() {
    let mut unlabelled = facts("false", "db");
    unlabelled.injection.coverage = Lookup::Found(Coverage::NotInstalled);
    for (facts, is_blocked, case) in [
        (facts("true", "db,deleted"), true, "a deleted contract"),
        (facts("true", "busy,deleted"), true, "beside errors that refuse nothing"),
        (facts("ture", "db"), true, "a mistyped label"),
        (facts("true", ""), true, "no annotation"),
        (facts("false", "db,deleted"), false, "no label"),
        (facts("true", "forbidden"), false, "not named, and an unreadable contract"),
        (with_coverage(Lookup::Found(Coverage::NotInstalled)), true, "not installed"),
        (unlabelled, false, "not installed, and no label"),
        (with_coverage(Lookup::Found(Coverage::Excluded)), false, "excluded"),
        (with_coverage(Lookup::Forbidden), false, "perhaps not installed"),
    ] {
        let prevents_start = block(&facts, None, None).map(|block| block.prevents_start);
        assert_eq!(prevents_start, is_blocked.then_some(true), "{case}");
    }
}

#[test]
fn the_block_for_a_missing_container_allows_for_another_webhook() {
    let template = json!({"metadata": {"labels": {INJECT_LABEL: "true"}, "annotations": {CONTRACTS_ANNOTATION: "db"}},
        "spec": {"containers": [{"name": "other"}]}});
    let mut facts = facts("true", "db");
    facts.workloads = vec![Lookup::Found(WorkloadFacts::of_object(&json!({"spec": {"template": template}})))];
    let message = block(&facts, None, None).unwrap().message;
    assert!(message.contains("lists, unless another webhook adds it first; correct"), "{message}");
}

#[test]
fn a_workload_keeps_its_own_record_until_it_is_known_to_be_gone() {
    let object = &json!({"spec": {"workloadRefs": [{"kind": "Deployment", "name": "web"}]}});
    let contract = &EffectiveContract::of_object(object);

    for (kind, name, lookup, is_kept) in [
        ("Deployment", "web", Lookup::Forbidden, true),
        ("Deployment", "web", Lookup::Failed(ReadFailure::Status(503)), true),
        ("Deployment", "web", Lookup::Absent, false),
        ("StatefulSet", "web", Lookup::Forbidden, false),
        ("Deployment", "other", Lookup::Forbidden, false),
    ] {
        let case = format!("{kind} {name}: {lookup:?}");
        let record = WorkloadStatus {
            kind: kind.into(),
            name: name.into(),
            restart: recorded(),
            ..WorkloadStatus::default()
        };
        let observed = Observation {
            key: &ObjectName::default(),
            object,
            contract,
            stored: &SecretContractStatus { workloads: vec![record], ..SecretContractStatus::default() },
            report: &Report::default(),
            facts: Some(&ContractFacts { workloads: vec![lookup], ..facts("false", "") }),
            secret: None,
            now: at(200),
            was_watching: true,
        };

        let entry = observed.plan_input(&contract.workloads[0], Ok(Listed::default()), None, SETTINGS.delay);
        assert_eq!(entry.workload.restart.is_some(), is_kept, "{case}");
    }
}

#[test]
fn a_missing_secret_blocks_only_a_workload_that_takes_it() {
    for (name, secret, is_blocked) in
        [("db", Lookup::Absent, true), ("other", Lookup::Absent, false), ("db", Lookup::Forbidden, false)]
    {
        let pod =
            json!({"spec": {"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": name}}]}]}});
        let workloads = vec![Lookup::Found(WorkloadFacts::of_object(&json!({"spec": {"template": pod}})))];
        let facts = ContractFacts { secret, workloads, ..facts("false", "") };
        assert_eq!(block(&facts, None, None).is_some(), is_blocked, "{name}");
    }
}

#[test]
fn a_secret_that_is_being_deleted_is_not_rolled_out() {
    let object = &json!({"spec": {"secretRef": {"name": "mail"}, "workloadRefs": [{"kind": "Deployment", "name": "web"}]}});
    let contract = &EffectiveContract::of_object(object);

    for terminating in [false, true] {
        let secret = || SecretFacts { terminating, ..late_secret::secret(&[("token", "made-up")]) };
        let facts = &ContractFacts { secret: Lookup::Found(secret()), ..facts("false", "") };
        let observed = Observation {
            key: &ObjectName::default(),
            object,
            contract,
            stored: &SecretContractStatus::default(),
            report: &Report::judge(contract, facts, &state::Settings::default(), at(200)),
            facts: Some(facts),
            secret: Some(&secret()),
            now: at(200),
            was_watching: true,
        };

        let entry = observed.plan_input(&contract.workloads[0], Ok(Listed::default()), None, SETTINGS.delay);
        assert_eq!(entry.workload.is_secret_usable, !terminating);
    }
}
