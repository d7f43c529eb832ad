//! Items that Covenant no longer uses, kept for code written against earlier versions of this crate.
#![expect(deprecated, reason = "these items use each other")]

mod overlap;
mod reset;

pub use self::overlap::OverlapStep;
pub use self::reset::{Reset, ResetPlanner};
use super::blockers::username_blocker;
use super::{Consumer, Rotation, RotationPlanner, twin_name};

impl RotationPlanner<'_> {
    /// Whether a password reset is requested or in progress, without regard to the roles on the server.
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn reset(&self) -> Reset {
        self.reset_planner(true).reset()
    }

    /// The rotation state to store with the new password when a password reset begins. `is_open` is whether either of the
    /// database's two login roles may log in.
    #[deprecated(note = "the controller lists a Database's duties instead")]
    pub fn begin_reset(&self, is_open: bool) -> Rotation {
        self.reset_planner(is_open).begin()
    }

    const fn reset_planner(&self, is_open: bool) -> ResetPlanner<'_> {
        ResetPlanner { rotation: *self, former_tenant: None, has_twin: false, is_open, was_open: false }
    }
}

/// Returns a message for each problem that blocks a switch to the other role. `differences` are the names of the settings
/// in which the two roles differ.
#[deprecated(note = "use `rotation::switch_blockers`, which also gives the statements that fix a difference")]
pub fn switch_blockers(
    owner: &str,
    _database: &str,
    differences: &[String],
    pods: &[Consumer],
) -> Vec<String> {
    let (twin, names) = (twin_name(owner), differences.join(", "));
    let settings =
        (!names.is_empty()).then(|| format!("The roles {owner:?} and {twin:?} differ in {names}."));
    username_blocker(pods).into_iter().chain(settings).collect()
}
