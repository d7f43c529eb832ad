//! The only access to the wall clock. Rules and planners take `now` as an argument.

use jiff::Timestamp;

/// The current wall-clock time.
#[expect(clippy::disallowed_methods, reason = "this is the one clock")]
pub fn now() -> Timestamp {
    Timestamp::now()
}
