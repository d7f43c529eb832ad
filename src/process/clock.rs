//! The only place where Covenant reads the wall clock. Pure code, such as the validation rules, takes `now` as an argument.

use jiff::Timestamp;

/// The current wall-clock time.
#[expect(clippy::disallowed_methods, reason = "this is the one clock")]
pub fn now() -> Timestamp {
    Timestamp::now()
}
