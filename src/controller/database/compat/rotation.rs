//! The former items of `rotation`.

pub use super::overlap::OverlapStep;
pub use super::reset::{Reset, ResetPlanner};
use crate::controller::database::rotation::{Rotation, RotationPlanner};
pub use crate::controller::database::server::twin_name;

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
