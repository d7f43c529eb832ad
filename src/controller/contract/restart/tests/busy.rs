//! Tests the order of restarts while the first workload, or the list of its Pods, cannot be read for now.

use super::*;
use crate::api::conditions::PodsReason;

fn unread(rollout: &Rollout, restart: Option<Restart>) -> Entry<'_> {
    let count = Err((PodsReason::PodsUnreadable, "status 429".to_owned()));
    let workload = Workload { count, ..outdated(rollout, restart) };
    Entry { workload, pods: count::Evidence::default(), refusal: None, is_unread: true }
}

#[test]
fn an_unread_workload_holds_back_only_later_ones_and_is_named() {
    let idle = idle(1);
    let moment = Moment::at(100_000);
    let web = unread(&idle, None);
    let queue = moment.queue(&idle, None);
    for (entries, due) in
        [(vec![web.clone(), queue.clone()], None), (vec![queue.clone(), web.clone()], Some(0))]
    {
        let plan = moment.plan(entries);
        assert_eq!(outcome(&plan), ("RestartPending", due));
        let message = plan::condition(&plan).unwrap().message;
        assert!(message.contains("Deployment \"web\": status 429"), "{message}");
    }
    assert_eq!(moment.due(vec![Entry { is_unread: false, ..web }, queue]), Some(1), "a 403 holds nothing");
}

#[test]
fn a_workload_that_was_unread_during_a_change_keeps_its_place_at_the_next() {
    let idle = idle(1);
    let first = Moment::at(110);
    let stored = first.plan(vec![unread(&idle, None), first.queue(&idle, None)]).workloads;
    let second = Moment { content: changed_at(200), now: at(230) };
    let mut entries = vec![second.web(&idle, None, &[TestPod::old()]), second.queue(&idle, None)];
    for (entry, stored) in entries.iter_mut().zip(stored) {
        entry.workload.waiting_since = stored.waiting_since;
    }
    assert_eq!(second.due(entries), Some(0));
}

#[test]
fn a_revocation_waits_for_an_unread_workload_only_while_that_may_be_trying_the_new_password() {
    let idle = idle(1);
    for (restart, revoked, now, expected) in [
        (None, 100, 100, Some(1)),
        (recorded(), 200, 200, Some(1)),
        (recorded(), 100, 729, None),
        (recorded(), 100, 730, Some(1)),
    ] {
        let moment = Moment::after_revocation(revoked, now);
        let mut web = unread(&idle, restart);
        web.workload.rollout = None;
        assert_eq!(moment.due(vec![web, moment.queue(&idle, None)]), expected, "at {now}");
    }
}
