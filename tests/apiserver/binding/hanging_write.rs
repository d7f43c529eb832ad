//! The controller waits for a write as long as admission webhooks may hold it, and then sends it again.

use std::time::{Duration, Instant};

use harness::fault::Fault;
use harness::lab::Lab;

/// The API server ends a write after this time, however many webhooks are left to call.
const LONGEST_ADMISSION: Duration = Duration::from_secs(34);

/// A write that is answered just in time would fail on a busy machine, so this one is never answered.
#[test]
#[ignore = "slow"]
fn a_write_is_not_given_up_before_the_api_server_would_end_it() {
    let lab = Lab::running("hanging-write");
    let hanging = lab.proxy.inject_once("BindDatabase", Fault::Delay(Duration::from_hours(1)));
    let begun = Instant::now();
    lab.bound_tenant("shop");
    assert_eq!(lab.proxy.hits(hanging), 1);
    // A busy machine only makes this longer.
    assert!(begun.elapsed() >= LONGEST_ADMISSION, "it was sent again within {:?}", begun.elapsed());
}
