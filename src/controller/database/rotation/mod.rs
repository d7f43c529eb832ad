//! Password rotation. `duties` decides each step, and `execute` carries it out on the server and in the credential store.
//! The other modules hold the rules that `duties` uses, without I/O.
//!
//! A database can have two login roles: its owner and the owner's [twin](twin_name). There are two ways to change a
//! password. A *reset* replaces the owner's password immediately. Users request it with the annotation `revoke`, or with
//! `rotate` on a Database. A rotation with *overlap* switches to the other role, and disables the old role when nothing uses
//! it:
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
//! | `requests` | which `rotate` and `revoke` values are new |
//! | `blockers` | whether it is safe to switch to the other login |
//! | `differences` | how to give both logins the same settings |
//! | `retirement` | whether the old login can be disabled |
//! | `consumers` | which Pods may still use the old login, and which would break if the user name changed |

mod blockers;
mod consumers;
pub(super) mod deprecated;
mod differences;
#[cfg(feature = "controller")]
mod execute;
mod requests;
mod retirement;
mod state;
mod waiting;

pub use blockers::{name_blocker, switch_blockers};
pub use consumers::Consumer;
#[doc(hidden)]
#[expect(deprecated, reason = "the released path")]
pub use deprecated::{OverlapStep, Reset, ResetPlanner};
pub use differences::{Logins, Parameter, RoleSettings};
pub use requests::RotationPlanner;
pub use retirement::Retirement;
pub use state::{Method, Overlap, Rotation};
pub use waiting::Waiting;

/// How many Pods or addresses a message lists.
const MAX_LISTED: usize = 5;

/// Returns the name of the *twin*, the second login role of `owner`. No other Tenant can take this name, because Tenants
/// cannot request names that begin with `_`.
pub fn twin_name(owner: &str) -> String {
    format!("_{owner}")
}

/// Returns the login role of `owner` that `current` is not: the twin for the owner, and the owner for the twin.
pub(crate) fn other_login(owner: &str, current: &str) -> String {
    if current == owner { twin_name(owner) } else { owner.to_owned() }
}
