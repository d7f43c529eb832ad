//! Tests the order of restarts in a cluster that is not well, where it depends on what the Pods show.
//!
//! The Secret changes at second 100 unless a test says otherwise, and a progress deadline is 600 seconds.

use super::*;

fn refused(entry: Entry<'_>) -> Entry<'_> {
    Entry { refusal: Some("frozen".to_owned()), ..entry }
}

#[test]
fn a_stuck_restart_lets_go_once_a_new_pod_has_stayed_ready_and_none_was_created_for_a_deadline() {
    let rollout = unavailable(Some(100));
    for (ready, created, expected) in [(200, 150, 800), (150, 300, 900)] {
        let pods = [TestPod::of_restart(131).ready_since(ready), TestPod::of_restart(created)];
        let waiting = Moment::at(expected - 1).plan_behind(&rollout, recorded(), &pods);
        assert_eq!((outcome(&waiting), waiting.next_change), (("RolloutStuck", None), Some(at(expected))));
        assert!(Moment::at(expected).lets_queue_go(&rollout, recorded(), &pods));
    }
}

#[test]
fn the_stuck_restart_of_another_contract_lets_go_in_the_same_way() {
    let rollout = unavailable(Some(100));
    let idle = idle(1);
    let pods = [TestPod::of_restart(131).ready_since(200), TestPod::of_restart(131)];
    let due = [799, 800].map(|now| {
        let moment = Moment::at(now);
        let mut web = moment.web(&rollout, None, &pods);
        web.workload.is_restarted_by_peer = true;
        moment.due(vec![web, moment.queue(&idle, None)])
    });
    assert_eq!(due, [None, Some(1)]);
}

#[test]
fn only_a_steady_pod_of_the_restart_proves_the_content() {
    let mut undated = TestPod::of_restart(131).ready_since(140);
    undated.0["status"]["conditions"][0]["lastTransitionTime"] = Value::Null;
    for (pod, case) in [
        (TestPod::of_restart(131).ready_since(9990), "it flaps"),
        (TestPod::of_restart(131).crashing(), "it crashes"),
        (TestPod::of_restart(131).ready_since(140).with_grace_until(9999), "it is terminating"),
        (TestPod::old(), "it is old"),
        (TestPod::pending("old", 131).ready_since(140), "it has the earlier template"),
        (undated, "nothing says since when it is ready"),
    ] {
        let pods = [pod, TestPod::of_restart(131)];
        assert!(!Moment::at(10_000).lets_queue_go(&restarted(), recorded(), &pods), "{case}");
    }
}

#[test]
fn a_proof_covers_neither_the_next_change_nor_the_next_restart() {
    let rollout = unavailable(Some(100));
    let pods = [TestPod::of_restart(131).ready_since(140), TestPod::of_restart(131)];
    let changed_again = Moment { content: changed_at(5000), now: at(5010) };
    let plan = changed_again.plan_behind(&rollout, recorded(), &pods);
    assert!(
        plan.workloads[1].message.contains("waiting for Deployment \"web\" to finish restarting"),
        "{plan:?}"
    );

    let listed = Moment::at(5000).web(&rollout, recorded(), &pods).pods;
    assert_eq!(listed.restart_ready_since(&rollout), Some(at(140)));
    assert_eq!(listed.restart_ready_since(&unavailable(Some(4999))), None);
}

#[test]
fn a_release_that_leaves_a_workload_down_holds_for_an_hour_if_its_pods_have_started() {
    let rollout = unavailable(None);
    let new = TestPod::pending("new", 105);
    for (pods, end, case) in [
        (vec![new.clone().crashing()], 3700, "it crashes"),
        (vec![new.clone().with_failing_init_container()], 3700, "its init container fails"),
        (vec![TestPod::pending("new", 40).crashing()], 3700, "the change was dated late"),
        (vec![new], 700, "it is not scheduled"),
        (vec![TestPod::old().with_grace_until(130)], 700, "the old Pod is still shutting down"),
        (Vec::new(), 700, "it has no Pod yet"),
    ] {
        let waiting = Moment::at(end - 1).plan_behind(&rollout, None, &pods);
        let expected = format!("waits until {} for the rollout of Deployment \"web\"", at(end));
        assert!(waiting.workloads[1].message.contains(&expected), "{case}: {waiting:?}");
        assert_eq!(waiting.next_change, Some(at(end)), "{case}");

        assert!(Moment::at(end).lets_queue_go(&rollout, None, &pods), "{case}");
        assert!(Moment::after_revocation(100, 130).lets_queue_go(&rollout, None, &pods), "{case}");
    }

    let one_is_ready =
        [TestPod::pending("new", 105).ready_since(110), TestPod::pending("new", 105).crashing()];
    assert!(Moment::at(130).lets_queue_go(&rollout, None, &one_is_ready));
}

#[test]
fn a_workload_that_has_always_crashed_or_was_never_scheduled_holds_nothing_back() {
    for pod in [TestPod::pending("old", 1).crashing(), TestPod::pending("old", 1)] {
        assert!(Moment::at(130).lets_queue_go(&unavailable(None), None, &[pod]));
    }
    // Pods that are created again and again do not renew the hour.
    let recent = [TestPod::pending("old", 3690).crashing()];
    assert!(Moment::at(3700).lets_queue_go(&unavailable(None), None, &recent));
}

#[test]
fn each_new_pod_renews_the_wait_for_a_rollout_that_began_after_the_change() {
    let rollout = Rollout { is_running: true, ..unavailable(None) };
    for (first_start, expected) in [(110, 1200), (90, 700)] {
        let pods = [
            TestPod::old(),
            TestPod::pending("new", first_start).ready_since(first_start),
            TestPod::pending("new", 600),
        ];
        let due = [expected - 1, expected]
            .map(|now| outcome(&Moment::at(now).plan_behind(&rollout, None, &pods)).1);
        assert_eq!(due, [None, Some(0)], "its first Pod started at {first_start}");
    }
}

#[test]
fn a_revocation_waits_for_an_earlier_restart_until_it_has_a_ready_pod_or_is_stuck() {
    let starting = [TestPod::old(), TestPod::of_restart(131)];
    let working = [TestPod::old(), TestPod::of_restart(131).ready_since(135)];
    let goes = |now, pods: &[TestPod]| {
        Moment::after_revocation(100, now).lets_queue_go(&restarted(), recorded(), pods)
    };
    assert_eq!([goes(140, &starting), goes(140, &working)], [false, true]);
    assert_eq!([goes(729, &starting), goes(730, &starting)], [false, true]);
    assert!(!Moment::at(140).lets_queue_go(&restarted(), recorded(), &working), "without a revocation");
}

#[test]
fn a_revocation_does_not_wait_for_a_later_restart() {
    let running = restarted();
    let idle = idle(1);
    let moment = Moment::after_revocation(200, 200);
    let entries = vec![moment.web(&idle, None, &[TestPod::old()]), moment.queue(&running, recorded())];
    assert_eq!(moment.due(entries), Some(0));
}

#[test]
fn a_refused_restart_holds_back_only_later_workloads_and_no_revocation() {
    let idle = idle(1);
    let moment = Moment { content: changed_at(200), now: at(300) };
    let web = moment.web(&idle, None, &[TestPod::old()]);
    let mut queue = moment.queue(&idle, None);
    queue.workload.waiting_since = Some(at(100));
    assert_eq!(moment.due(vec![web.clone(), queue.clone()]), Some(1), "it has waited longest");
    assert_eq!(moment.due(vec![web.clone(), refused(queue.clone())]), Some(0));

    let held = moment.plan(vec![refused(queue.clone()), web.clone()]);
    assert_eq!(outcome(&held), ("RestartBlocked", None));
    assert!(held.workloads[0].message.ends_with("; frozen"), "{held:?}");
    assert!(held.workloads[1].message.contains("StatefulSet \"queue\", which restarts first"), "{held:?}");
    assert_eq!(Moment::after_revocation(200, 300).due(vec![refused(queue), web]), Some(1));
}

#[test]
fn a_pod_that_is_terminating_a_minute_after_its_grace_period_is_named() {
    const NAMED: &str =
        "Pod \"web-old\" is still terminating after its grace period: check its node and its finalizers.";
    let done = Rollout { restarted_for: Some(at(100)), ..idle(2) };
    let pods = [TestPod::old().with_grace_until(160), TestPod::of_restart(131).ready_since(135)];
    let plan = |now| {
        let moment = Moment::at(now);
        moment.plan(vec![moment.web(&done, recorded(), &pods)])
    };
    assert_eq!((outcome(&plan(219)).0, plan(219).next_change), ("RestartRunning", Some(at(220))));
    let overdue = plan::condition(&plan(220)).unwrap();
    assert_eq!(overdue.reason, "RestartBlocked");
    assert!(overdue.message.ends_with(NAMED), "{}", overdue.message);
}

#[test]
fn a_stateful_set_that_is_stuck_behind_a_terminating_pod_gets_no_advice_to_delete_it() {
    let rollout = restarted();
    let moment = Moment::at(800);
    let lost = TestPod::old().with_grace_until(160);
    let never_started = TestPod::pending("old", 1).with_grace_until(160);
    for pods in [vec![lost, TestPod::old()], vec![never_started]] {
        let mut queue = moment.web(&rollout, recorded(), &pods);
        queue.workload.kind = "StatefulSet";
        let condition = plan::condition(&moment.plan(vec![queue])).unwrap();
        assert_eq!(condition.reason, "RolloutStuck");
        let message = condition.message;
        assert!(message.contains("Pod \"web-old\""), "{message}");
        assert!(!message.contains("delete"), "{message}");
    }
}

#[test]
fn the_pods_are_listed_again_within_two_minutes_while_one_is_named_as_overdue() {
    let rollout = restarted();
    let moment = Moment::at(10_000);
    let current = TestPod::of_restart(131).ready_since(135).with_grace_until(160);
    for pods in
        [vec![TestPod::old().with_grace_until(160)], vec![current.clone(), TestPod::old()], vec![current]]
    {
        let plan = moment.plan(vec![moment.web(&rollout, recorded(), &pods)]);
        assert!(plan.workloads[0].message.contains("still terminating"), "{plan:?}");
        assert_eq!(plan.next_change, Some(at(10_120)), "{plan:?}");
    }
}
