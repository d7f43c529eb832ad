//! Long tests of restarts.

mod refusals;

/// A crash before a write leaves the same objects as a crash after the previous one.
#[test]
#[ignore = "slow"]
fn one_change_causes_one_restart_despite_a_crash_before_each_write() {
    super::assert_one_restart_despite_crashes(false);
}
