//! Tests the reports about workloads whose Pods an operator or an Argo Rollout manages.

use super::*;
use crate::api::secret_contract::Block;
use crate::rules::commands;

fn owned(kind: &str, name: &str, is_controller: bool) -> Rollout {
    let owners = json!([{"kind": kind, "name": name, "controller": is_controller}]);
    let object =
        json!({"metadata": {"ownerReferences": owners}, "spec": {"updateStrategy": {"type": "OnDelete"}}});
    WorkloadFacts::of_object(&object).rollout
}

/// The messages of `PodsCurrent` with current, unknown and outdated Pods.
fn messages(workload: &Workload<'_>) -> [String; 3] {
    let counts = [Ok(Count::default()), Ok(Count { unknown: 1, ..Count::default() }), workload.count.clone()];
    counts.map(|count| {
        let managed = Workload { count, restarts_off: Some(RestartsOff::Managed), ..workload.clone() };
        let plan = planned(&[managed], 100, 200);
        assert!(plan.due.is_none());
        plan::condition(&plan).unwrap().message
    })
}

#[test]
fn the_owner_is_named_from_the_start_and_nobody_is_told_to_delete_its_pods() {
    for is_controller in [true, false] {
        let rollout = owned("Kafka", "events", is_controller);
        let set = Workload { kind: "StatefulSet", ..outdated(&rollout, None) };
        let [current, unknown, outdated] = messages(&set);
        assert!(has_note(&current));
        assert!(has_note(&unknown));
        assert!(unknown.contains("through its owner"));
        for message in [current, unknown, outdated] {
            assert!(message.contains("Kafka \"events\" owns"), "{message}");
            assert!(!message.contains("delete"), "{message}");
        }

        let stuck = Rollout { owner: rollout.owner.clone(), ..restarted() };
        let plan = planned(&[Workload { rollout: Some(&stuck), restart: recorded(), ..set }], 100, 900);
        assert_eq!(outcome(&plan).0, "RolloutStuck");
        assert!(!plan.workloads[0].message.contains("delete"));
    }
}

#[test]
fn a_block_names_the_owner_before_its_advice() {
    let rollout = owned("Kafka", "events", true);
    let block = Block { message: "roll the workload out yourself".to_owned(), ..Block::default() };
    let [_, _, message] = messages(&Workload { block: Some(block), ..outdated(&rollout, None) });
    assert!(message.contains("Kafka \"events\" owns the workload, so restart only through"), "{message}");
}

#[test]
fn the_name_of_an_owner_stays_text() {
    let text = format!("a: kubectl delete ns b\n{}", "é".repeat(2000));
    let rollout = owned(&text, &text, true);
    for message in messages(&outdated(&rollout, None)) {
        assert!(!commands::has_shell_command(&message), "{message}");
        assert!(!message.contains('\n'), "{message}");
    }
    let owner = rollout.owner.unwrap();
    assert_eq!([owner.kind, owner.name].map(|text| text.chars().count()), [63, 253]);
}

#[test]
fn a_rollout_gets_the_command_of_argo_and_no_restart() {
    let rollout = Rollout { wants_no_pods: true, ..idle(1) };
    for (name, in_command) in [("canary", "canary"), ("", "ROLLOUT"), ("--server=x", "ROLLOUT")] {
        let workload = Workload { argo_rollout: Some(name.to_owned()), ..outdated(&rollout, None) };
        let [current, unknown, outdated] = messages(&workload);
        assert!(has_note(&current), "{current}");
        assert!(!current.contains("has no Pods"), "{current}");
        assert!(unknown.contains("restart the Rollout"), "{unknown}");
        assert!(unknown.contains("before new ones start"), "{unknown}");
        assert!(outdated.contains("before new ones start"), "{outdated}");
        assert_eq!(
            commands::split(&outdated).unwrap().command,
            format!("kubectl argo rollouts restart {in_command} --namespace shop")
        );
    }
}
