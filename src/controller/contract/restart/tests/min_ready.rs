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
        (&[], Some(20), MinReady::Chosen),
        (&["helm"], None, MinReady::Chosen),
        (&[CONTROLLER], Some(20), MinReady::Covenant(20)),
        (&[CONTROLLER, "helm"], Some(20), MinReady::Chosen),
    ] {
        let object = json!({"metadata": managed_by(managers), "spec": {"minReadySeconds": seconds}});
        assert_eq!(WorkloadFacts::of_object(&object).rollout.min_ready, expected, "{managers:?}");
    }
}

#[test]
fn it_is_set_if_a_container_takes_the_secret_without_a_probe_and_stays_within_its_limits() {
    let spec = json!({"secretRef": {"name": "db"}, "workloadRefs": [{"kind": "Deployment"}]});
    let contract = EffectiveContract::of_spec(Some(&spec));
    let container = |name: &str, secret: &str, probe: Option<Value>| json!({"name": name, "envFrom": [{"secretRef": {"name": secret}}], "readinessProbe": probe});
    let (bare, probed) = (container("app", "db", None), container("web", "db", Some(json!({}))));

    for (containers, deadline, delay, expected) in [
        (json!([bare]), None, 30, Some(20)),
        (json!([bare]), Some(600), 5, Some(5)),
        (json!([bare]), Some(10), 30, Some(9)),
        (json!([bare]), Some(1), 30, None),
        (json!([probed]), None, 30, None),
        (json!([probed, container("proxy", "other", None)]), None, 30, None),
        (json!([bare, container("proxy", "other", Some(json!({})))]), None, 30, Some(20)),
        (json!([bare, probed]), None, 30, Some(20)),
    ] {
        let spec =
            json!({"progressDeadlineSeconds": deadline, "template": {"spec": {"containers": containers}}});
        let workload = WorkloadFacts::of_object(&json!({"spec": spec}));
        let seconds = to_set(&contract, &contract.workloads[0], &workload, SignedDuration::from_secs(delay));
        assert_eq!(seconds, expected, "{spec}");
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
fn a_workload_that_still_has_it_holds_back_later_ones_without_any_record() {
    let recreated = Rollout { min_ready: MinReady::Covenant(20), ..unavailable(None) };
    let ready_for_now = [TestPod::pending("new", 130).ready_since(195)];
    assert!(!Moment::at(200).lets_queue_go(&recreated, None, &ready_for_now));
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
