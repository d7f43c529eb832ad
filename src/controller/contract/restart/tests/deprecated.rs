//! Tests the functions that only code for earlier versions of this crate calls.
#![expect(deprecated, reason = "that is what is tested")]

use super::*;

#[test]
fn old_callers_can_still_count_plan_and_refuse() {
    let content = changed_at(100);
    let mut count = Count::default();
    count.add(&serde_json::from_value(TestPod::old().0).unwrap(), &["app"], &content, at(200));
    let rollout = idle(1);
    let workload = Workload { count: Ok(count), ..outdated(&rollout, None) };
    let mut plan = plan::plan(vec![workload], &content, SETTINGS, at(200));
    assert_eq!(outcome(&plan), ("RestartPending", Some(0)));
    plan.refuse("frozen", false);
    assert_eq!(outcome(&plan), ("RestartBlocked", None));
}
