//! Tests when a restart sets `minReadySeconds`, and when the field is removed.

use super::super::min_ready::{is_spent, to_set};
use super::*;
use crate::api::names::CONTROLLER;
use crate::rules::facts::MinReady;

fn managed_by(managers: &[&str]) -> Value {
    let entry = |manager| json!({"manager": manager, "fieldsV1": {"f:spec": {"f:minReadySeconds": {}}}});
    json!({"managedFields": managers.iter().map(entry).collect::<Value>()})
}

#[test]
fn the_field_is_covenants_only_if_no_other_manager_has_it() {
    for (managers, seconds, expected) in [
        (&[][..], None, MinReady::Unset),
        (&[], Some(20), MinReady::Chosen(20)),
        (&["helm"], None, MinReady::Chosen(0)),
        (&[CONTROLLER], Some(20), MinReady::Covenant(20)),
        (&[CONTROLLER, "helm"], Some(20), MinReady::Chosen(20)),
    ] {
        let object = json!({"metadata": managed_by(managers), "spec": {"minReadySeconds": seconds}});
        assert_eq!(WorkloadFacts::of_object(&object).rollout.min_ready, expected, "{managers:?}");
    }
}

#[test]
fn it_is_set_whatever_the_probes_are_and_stays_within_its_limits() {
    let containers = json!([{"name": "app", "readinessProbe": {}}]);
    for (deadline, delay, expected) in
        [(None, 30, Some(20)), (Some(600), 5, Some(5)), (Some(10), 30, Some(9)), (Some(1), 30, None)]
    {
        let spec =
            json!({"progressDeadlineSeconds": deadline, "template": {"spec": {"containers": containers}}});
        let rollout = WorkloadFacts::of_object(&json!({"spec": spec})).rollout;
        assert_eq!(to_set(&rollout, SignedDuration::from_secs(delay)), expected, "{spec}");
    }
}

#[test]
fn while_old_pods_remain_only_an_available_pod_with_the_current_content_ends_it() {
    let waiting = Rollout { min_ready: MinReady::Covenant(20), ..restarted() };
    let advancing = Rollout { has_available_new_pod: true, ..waiting.clone() };
    let pods = [TestPod::old(), TestPod::of_restart(130).ready_since(130)];

    for (rollout, changed, now, expected, case) in [
        (&advancing, 100, 150, true, "proven"),
        (&advancing, 100, 149, false, "not ready for long enough"),
        (&waiting, 100, 150, false, "Kubernetes does not agree"),
        (&advancing, 140, 170, false, "the Pod has an earlier value"),
        (&advancing, 50, 170, false, "another contract's restart"),
    ] {
        let moment = Moment { content: changed_at(changed), now: at(now) };
        let entry = moment.web(rollout, None, &pods);
        assert_eq!(is_spent(&entry, &moment.content, moment.now), expected, "{case}");
    }
}

#[test]
fn a_release_of_a_stateful_set_ends_it_only_if_no_good_pod_is_left() {
    let crashing = TestPod::of_restart(130).crashing().after_a_crash();
    let between_crashes = TestPod::of_restart(130).ready_since(195).after_a_crash();
    let moment = Moment::at(200);

    for (revision, pods, expected, advice) in [
        ("new", vec![crashing.clone()], false, "correct the Secret or the workload"),
        ("repaired", vec![crashing.clone()], true, "delete it"),
        ("repaired", vec![between_crashes], true, "delete it"),
        ("repaired", vec![crashing, TestPod::old()], false, "delete it"),
    ] {
        let revision = Some(revision.to_owned());
        let rollout = Rollout { min_ready: MinReady::Covenant(20), revision, ..restarted() };
        let entry = moment.web(&rollout, recorded(), &pods);
        assert_eq!(is_spent(&entry, &moment.content, moment.now), expected, "{entry:?}");
        let message = &moment.plan(vec![entry]).workloads[0].message;
        assert!(message.contains(&format!("Pod \"web-new\" has crashed: {advice}")), "{message}");
    }

    let begun = Rollout { min_ready: MinReady::Covenant(20), revision: Some("new".into()), ..restarted() };
    let unready = moment.web(&begun, recorded(), &[TestPod::pending("old", 1)]);
    assert!(!is_spent(&unready, &moment.content, moment.now), "only the restart has changed the template");
}

#[test]
fn a_workload_that_still_has_it_holds_back_later_ones_without_any_record() {
    let rollout = Rollout { min_ready: MinReady::Covenant(20), ..restarted() };
    let pods = [TestPod::old(), TestPod::of_restart(130).ready_since(195).after_a_crash()];
    assert!(!Moment::at(200).lets_queue_go(&rollout, None, &pods));
}

#[test]
fn a_revocation_ends_it_only_while_a_pod_has_the_revoked_password() {
    let rollout = Rollout { min_ready: MinReady::Covenant(20), ..restarted() };
    let moment = Moment::after_revocation(100, 900);
    let after_undo = TestPod::of_restart(890).ready_since(890);

    for (pod, expected) in [(TestPod::old(), true), (after_undo, false)] {
        let entry = moment.web(&rollout, None, &[pod]);
        assert_eq!(is_spent(&entry, &moment.content, moment.now), expected);
    }
}
