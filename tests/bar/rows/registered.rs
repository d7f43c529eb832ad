//! Checks that the controller reverts edits to the webhook configuration.

use std::time::Duration;

use harness::certificates::{CertificateSetup, drift};

use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

/// How long to watch the idle controller, to check that it makes no further writes.
const REST: Duration = Duration::from_secs(10);

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "configuration-drift",
        id: "D7",
        class: Class::Quick,
        pass_line: "100 edits of the configuration: each put right <= 5 s where optimised, with one write, and none in 10 s of rest",
        check: edits,
    }]
}

fn edits(_: &Rig) -> Outcome {
    let setup = CertificateSetup::new();
    setup.apply_configuration();
    setup.start_webhook(&[]);
    setup.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    setup.until_ready();
    setup.until_strict();
    let before = drift::writes(&setup);
    let mut repairs = drift::hundred(&setup);
    repairs.sort_unstable();
    // Wait for the controller to finish reverting the last edit before counting its writes.
    std::thread::sleep(Duration::from_secs(2));
    let written = drift::writes(&setup) - before;
    std::thread::sleep(REST);
    let at_rest = drift::writes(&setup) - before - written;
    let (median, slowest) = (repairs[repairs.len() / 2], repairs[repairs.len() - 1]);
    let in_time = cfg!(debug_assertions) || slowest <= Duration::from_secs(5);
    Outcome::of(
        in_time && written == drift::EDITS && at_rest == 0,
        format!(
            "{} edits, {written} writes, {at_rest} at rest, put right in {:.1} s in the middle, {:.1} s at most",
            repairs.len(),
            median.as_secs_f64(),
            slowest.as_secs_f64()
        ),
    )
}
