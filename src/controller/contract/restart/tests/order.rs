//! Tests which restart holds back which, and what the waiting ones report.

use super::*;
use crate::api::secret_contract::Block;

fn with_state(state: RestartState) -> Option<Restart> {
    recorded().map(|restart| Restart { state, ..restart })
}

fn ledger(rollout: &Rollout) -> Workload<'_> {
    Workload { kind: "StatefulSet", name: "ledger", waiting_since: Some(at(100)), ..outdated(rollout, None) }
}

fn due(plan: &Plan) -> Option<usize> {
    plan.due.map(|(index, _)| index)
}

#[test]
fn a_stuck_restart_holds_later_workloads_while_its_retry_waits() {
    let stuck = restarted();
    let idle = idle(1);
    let both = [outdated(&stuck, recorded()), ledger(&idle)];
    let waiting = planned(&both, 800, 803);
    assert_eq!(due(&waiting), None);
    let message = &waiting.workloads[1].message;
    assert!(message.contains("waiting for Deployment \"web\""), "{message}");
    assert!(message.contains("correct the Secret"), "{message}");
    assert_eq!(due(&planned(&both, 800, 830)), Some(0));

    let long_interval = Settings { interval: SignedDuration::from_hours(1), ..SETTINGS };
    assert_eq!(due(&plan_with_pods(both.to_vec(), &changed_at(800), long_interval, at(900))), None);
}

#[test]
fn a_retry_whose_patch_was_lost_still_holds_later_workloads() {
    let stuck = restarted();
    let idle = idle(1);
    let mut retry = planned(&[outdated(&stuck, recorded()), ledger(&idle)], 800, 830);
    retry.start();
    let again = planned(&[outdated(&stuck, retry.workloads[0].restart), ledger(&idle)], 800, 831);
    assert_eq!(due(&again), Some(0));
    assert_eq!(again.workloads[0].restart, with_state(RestartState::Stuck));
}

#[test]
fn the_unfinished_restart_of_another_contract_holds_later_workloads() {
    let idle = idle(1);
    let rollout = restarted();
    let first = Workload { is_restarted_by_peer: true, ..outdated(&rollout, None) };
    assert_eq!(due(&planned(&[first.clone(), ledger(&idle)], 100, 200)), None);
    assert_eq!(due(&planned(&[ledger(&idle), first], 100, 200)), Some(0));
}

#[test]
fn a_later_restart_holds_an_earlier_workload_only_until_its_deadline() {
    let unfinished = restarted();
    let idle = idle(1);
    let both = [ledger(&idle), outdated(&unfinished, recorded())];
    assert_eq!([729, 730].map(|now| due(&planned(&both, 100, now))), [None, Some(0)]);

    // Retries for further changes would move that deadline without end.
    let short_interval = Settings { interval: SignedDuration::from_mins(1), ..SETTINGS };
    assert_eq!(due(&plan_with_pods(both.to_vec(), &changed_at(300), short_interval, at(400))), None);
}

#[test]
fn a_revocation_passes_a_stuck_restart_unless_that_can_be_tried_again() {
    let revoked = |changed| Content { replaced_revoked: true, ..changed_at(changed) };
    let stuck = restarted();
    let idle = idle(1);
    let blocked = Workload { is_secret_usable: false, ..outdated(&stuck, recorded()) };
    for (first, changed, expected) in [
        (outdated(&stuck, recorded()), 800, Some(0)),
        (blocked, 800, Some(1)),
        (outdated(&stuck, recorded()), 100, Some(1)),
    ] {
        assert_eq!(
            due(&plan_with_pods(vec![first, ledger(&idle)], &revoked(changed), SETTINGS, at(800))),
            expected
        );
    }
}

#[test]
fn the_wait_for_a_release_counts_from_the_end_of_a_block() {
    let release = Rollout { is_running: true, ..Rollout::default() };
    let repaired = Block { end_time: Some(at(2030)), ..Block::default() };
    let after_block = Workload { other_blocks: vec![("mail".to_owned(), repaired)], ..ledger(&release) };
    let unblocked_time = planned(&[after_block], 100, 2000).workloads[0].unblocked_time;
    let later = [Workload { unblocked_time, ..ledger(&release) }];
    assert_eq!([2030, 2629, 2630].map(|now| due(&planned(&later, 100, now))), [None, None, Some(0)]);
}

#[test]
fn a_release_that_comes_with_the_change_holds_later_workloads_until_its_deadline() {
    let release = Rollout { is_running: true, ..Rollout::default() };
    let idle = idle(1);
    let both = [outdated(&release, None), ledger(&idle)];
    assert_eq!([130, 699, 700].map(|now| due(&planned(&both, 100, now))), [None, None, Some(0)]);
    let waiting = planned(&both, 100, 130);
    assert!(waiting.workloads[1].message.contains("the rollout of Deployment \"web\""));

    let paused = Rollout { obstacle: Some(Obstacle::Paused), ..release.clone() };
    let first = outdated(&release, None);
    for blocked in [
        Workload { is_secret_usable: false, ..first.clone() },
        Workload { emptied_keys: vec!["salt"], ..first.clone() },
        Workload { other_blocks: vec![("mail".to_owned(), Block::default())], ..first.clone() },
        Workload { restarts_off: Some(RestartsOff::NoPermission), ..first.clone() },
        outdated(&paused, None),
    ] {
        assert_eq!(due(&planned(&[blocked, ledger(&idle)], 100, 130)), Some(1));
    }
    // A revocation waits for no release.
    let revoked = Content { replaced_revoked: true, ..changed_at(100) };
    assert_eq!(due(&plan_with_pods(vec![first, ledger(&idle)], &revoked, SETTINGS, at(130))), Some(0));
    assert_eq!(due(&planned(&[ledger(&idle), outdated(&release, None)], 100, 130)), Some(0));
}

#[test]
fn the_restart_command_is_offered_only_if_the_interval_is_the_sole_wait() {
    const COMMAND: &str = "To restart it now: kubectl --namespace shop rollout restart deployment/web";
    let idle = idle(2);
    let release = Rollout { is_running: true, ..Rollout::default() };
    let done = with_state(RestartState::Done);
    let current = Workload { count: Ok(Count::default()), ..ledger(&idle) };
    let unavailable = Rollout::default();

    for (workloads, now, expected, case) in [
        (vec![outdated(&idle, done)], 230, true, "the interval"),
        (vec![outdated(&idle, done)], 229, false, "the delay"),
        (vec![outdated(&release, done)], 230, false, "a rollout"),
        (vec![current.clone(), outdated(&idle, done)], 230, true, "a finished workload"),
        (
            vec![Workload { restart: done, ..ledger(&idle) }, outdated(&idle, done)],
            230,
            false,
            "a waiting one",
        ),
        (
            vec![Workload { rollout: Some(&unavailable), ..current }, outdated(&idle, done)],
            230,
            false,
            "a failing one",
        ),
    ] {
        let plan = planned(&workloads, 200, now);
        assert_eq!(plan.workloads.last().unwrap().message.ends_with(COMMAND), expected, "{case}");
    }

    assert_eq!(planned(&[outdated(&idle, done)], 200, 200).next_change, Some(at(230)));
}
