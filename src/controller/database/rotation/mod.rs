//! Password rotation: the decisions are in this folder and are pure, and `execute` carries them out.
//!
//! There are two ways to a new password. A *reset* replaces the owner's password at once, for `rotate` on a Database and for
//! `revoke`. A rotation with *overlap* opens the other of two logins, the owner or its [twin](twin_name), and closes the old one
//! when nothing uses it:
//!
//! ```text
//!             due, no blockers          the Secret has the new login
//! one login ------------------> switched ---------------------------> delivered
//!     ^                                                                   |
//!     +-------------------------------------------------------------------+
//!               no Pod or session uses the old login, or maxOverlap is over
//! ```
//!
//! | File | Decides |
//! |---|---|
//! | `state` | what is stored with the credential |
//! | `reset` | whether a reset is due |
//! | `plan` | which requests are new, and whether a step of an overlap is due |
//! | `blockers` | whether it is safe to switch to the other login |
//! | `differences` | how to make the settings of both logins alike |
//! | `retirement` | whether the old login can be closed |
//! | `consumers` | which Pods are outdated, and which cannot take another user name |

mod blockers;
mod consumers;
pub(super) mod deprecated;
mod differences;
#[cfg(feature = "controller")]
mod execute;
mod plan;
mod reset;
mod retirement;
mod state;
mod waiting;

pub use blockers::{name_blocker, switch_blockers};
pub use consumers::Consumer;
pub use differences::{Logins, Parameter, RoleSettings};
pub use plan::{OverlapStep, RotationPlanner};
pub use reset::{Reset, ResetPlanner};
pub use retirement::Retirement;
pub use state::{Method, Overlap, Rotation};
pub use waiting::Waiting;

/// How many Pods or addresses a message lists.
const MAX_LISTED: usize = 5;

/// The name of the second login of `owner`. No Tenant can ask for a name that begins with `_`, so it needs no claim.
pub fn twin_name(owner: &str) -> String {
    format!("_{owner}")
}
