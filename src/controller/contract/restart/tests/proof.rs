//! Tests the wait for a Pod that stays ready. The Secret changes at second 100, and the proof takes 20 seconds.

use super::*;
use crate::api::conditions::PodsReason;
use crate::api::secret_contract::WorkloadStatus;

/// A rollout whose Pods are all available at this moment.
fn complete(restarted_for: Option<i64>) -> Rollout {
    Rollout { is_complete: true, ..unavailable(restarted_for) }
}

/// The plan for `web`, which someone else has rolled out with the change, followed by an idle `queue`.
fn after_release(now: i64, rollout: &Rollout, pods: &[TestPod]) -> Plan {
    let moment = Moment::at(now);
    let mut web = moment.web(rollout, None, pods);
    web.workload.unproven_since = Some(at(100));
    moment.plan(vec![web, moment.queue(&idle(1), None)])
}

#[test]
fn a_restart_runs_and_keeps_its_slot_until_a_pod_has_stayed_ready_since_its_last_start() {
    let rollout = complete(Some(100));
    let mut back_unnoticed = TestPod::of_restart(131).ready_since(140).after_a_crash();
    back_unnoticed.0["status"]["conditions"][0]["lastTransitionTime"] = json!(at(131));

    for pod in [TestPod::of_restart(131).ready_since(140), back_unnoticed] {
        let pods = [pod, TestPod::of_restart(131).ready_since(155).after_a_crash()];
        let waiting = Moment::at(159).plan_behind(&rollout, recorded(), &pods);
        assert_eq!((outcome(&waiting), waiting.next_change), (("RestartRunning", None), Some(at(160))));
        assert!(slot_until(&waiting.workloads, at(159)).is_some());
        assert!(waiting.workloads[1].message.contains("list a server before its client"), "{waiting:?}");

        assert!(Moment::at(160).lets_queue_go(&rollout, recorded(), &pods), "one Pod is enough");
    }
}

#[test]
fn at_the_deadline_a_crashing_restart_is_stuck_but_a_pod_that_was_ready_in_time_gets_its_wait() {
    let rollout = complete(Some(100));
    let reason = |now, pod: TestPod| outcome(&Moment::at(now).plan_behind(&rollout, recorded(), &[pod]));

    assert_eq!(reason(744, TestPod::of_restart(131).ready_since(725)), ("RestartRunning", None));
    assert_eq!(reason(745, TestPod::of_restart(131).ready_since(725)).1, Some(1));
    assert_eq!(
        reason(745, TestPod::of_restart(131).ready_since(740).after_a_crash()),
        ("RolloutStuck", None)
    );
}

#[test]
fn a_further_change_neither_ends_nor_prevents_the_proof_of_a_restart() {
    let rollout = complete(Some(100));
    let states = [159, 160].map(|now| {
        let moment = Moment { content: changed_at(150), now: at(now) };
        let plan = moment.plan_behind(&rollout, recorded(), &[TestPod::of_restart(131).ready_since(140)]);
        plan.workloads[0].restart.unwrap().state
    });
    assert_eq!(states, [RestartState::Running, RestartState::Done]);
}

#[test]
fn no_proof_is_needed_after_a_revocation_without_pods_or_a_second_time() {
    let young = [TestPod::of_restart(131).ready_since(139)];
    let state = |plan: Plan| plan.workloads[0].restart.unwrap().state;
    let rollout = complete(Some(100));
    assert_eq!(
        state(Moment::after_revocation(100, 140).plan_behind(&rollout, recorded(), &young)),
        RestartState::Done
    );

    let scaled_down = Rollout { wants_no_pods: true, ..rollout.clone() };
    assert!(Moment::at(140).lets_queue_go(&scaled_down, recorded(), &[]));
    assert_eq!(outcome(&after_release(140, &scaled_down, &[])).1, Some(1));

    let done = recorded().map(|restart| Restart { state: RestartState::Done, ..restart });
    assert!(Moment::at(140).lets_queue_go(&rollout, done, &young));
}

#[test]
fn the_restart_of_another_contract_holds_until_its_proof() {
    let (rollout, idle) = (complete(Some(100)), idle(1));
    let due = [159, 160].map(|now| {
        let moment = Moment::at(now);
        let mut web = moment.web(&rollout, None, &[TestPod::of_restart(131).ready_since(140)]);
        web.workload.is_restarted_by_peer = true;
        moment.due(vec![web, moment.queue(&idle, None)])
    });
    assert_eq!(due, [None, Some(1)]);
}

#[test]
fn a_release_with_the_change_holds_later_workloads_until_its_proof_but_at_most_an_hour() {
    let rollout = complete(None);
    let ready_since = |second| [TestPod::pending("new", 101).ready_since(second)];
    let first =
        |plan: Plan| -> (WorkloadStatus, Option<usize>) { (plan.workloads[0].clone(), outcome(&plan).1) };

    for (ready, held, free) in [(120, 139, 140), (3695, 3699, 3700)] {
        let (web, due) = first(after_release(held, &rollout, &ready_since(ready)));
        assert_eq!((web.reason.as_str(), web.unproven_since, due), ("AllPodsCurrent", Some(at(100)), None));

        let (web, due) = first(after_release(free, &rollout, &ready_since(ready)));
        assert_eq!((web.unproven_since, due), (None, Some(1)));
    }
}

#[test]
fn a_workload_that_cannot_be_restarted_is_not_waited_for() {
    let on_delete = Rollout { obstacle: Some(Obstacle::OnDelete), ..complete(None) };
    let young = [TestPod::pending("new", 101).ready_since(135)];
    assert_eq!(outcome(&after_release(140, &on_delete, &young)).1, Some(1));
}

#[test]
fn a_workload_that_fails_only_after_the_change_is_still_waited_for() {
    let crashed_in_place = [TestPod::pending("old", 1).ready_since(135).after_a_crash()];
    let plan = after_release(140, &complete(None), &crashed_in_place);
    assert_eq!(outcome(&plan).1, None);
    assert!(plan.workloads[1].message.contains("Pod \"web-old\" has crashed"), "{plan:?}");
}

#[test]
fn a_restart_whose_pods_cannot_be_counted_ends_with_its_rollout_unless_that_is_only_for_now() {
    let (rollout, moment) = (complete(Some(100)), Moment::at(140));
    let states = [false, true].map(|is_unread| {
        let mut web = Entry { is_unread, ..moment.web(&rollout, recorded(), &[]) };
        web.workload.count = Err((PodsReason::NotEvaluated, String::new()));
        moment.plan(vec![web]).workloads[0].restart.unwrap().state
    });
    assert_eq!(states, [RestartState::Done, RestartState::Running]);
}

#[test]
fn a_workload_was_failing_only_if_it_has_an_old_pod_and_none_that_has_stayed_ready() {
    let flapping = |created| TestPod::pending("old", created).ready_since(95).after_a_crash();
    for (pods, expected) in
        [(vec![flapping(1)], true), (vec![flapping(1), TestPod::old()], false), (vec![flapping(90)], false)]
    {
        let evidence = Moment::at(100).web(&idle(1), None, &pods).pods;
        assert_eq!(evidence.was_failing(at(100), at(100)), expected);
    }
}
