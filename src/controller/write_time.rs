//! Bounds the time at which a write took effect. The API server stamps a write before admission, so readers can still get
//! the old content for a while after the stamp.

use jiff::{SignedDuration, Timestamp};

/// The longest time for which the API server works on a write, including admission.
const LONGEST_WRITE: SignedDuration = SignedDuration::from_mins(1);

/// The time from which every reader gets the content of a write, given its `stamp` and when Covenant first saw it.
pub(super) fn visible_from(stamp: Timestamp, seen_at: Timestamp) -> Timestamp {
    let latest = stamp.checked_add(LONGEST_WRITE).unwrap_or(Timestamp::MAX);
    seen_at.clamp(stamp, latest)
}
