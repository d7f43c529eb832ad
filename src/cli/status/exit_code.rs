//! Which objects make `covenant status` exit with code 1.

use super::advice::Problem;
use super::alarm::Alarm;
use super::report::Report;
use crate::api::conditions::PodsReason;

impl Report {
    /// Outdated Pods and a restart in progress are no failure, because `covenant status && deploy` would then hold up their
    /// cure.
    pub(super) fn fails(&self) -> bool {
        let is_revoking =
            |alarm: &Alarm| matches!(alarm, Alarm::NotRevoked | Alarm::LoginsClosed | Alarm::Undelivered);
        let has_stopped = |problem: &Problem| {
            matches!(
                PodsReason::from_word(&problem.reason),
                Some(PodsReason::RolloutStuck | PodsReason::RestartBlocked | PodsReason::RestartReverted)
            )
        };
        !self.is_ready() || self.alarms.iter().any(is_revoking) || self.problems.iter().any(has_stopped)
    }
}
