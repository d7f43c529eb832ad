//! Checks that the controller reverts edits to the webhook configuration, and that the documented emergency procedure
//! unblocks writes while the webhook is down.

use std::time::Duration;

use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::support::certificates::{Lab, drift, emergency};

/// How long to watch the idle controller, to check that it makes no further writes.
const REST: Duration = Duration::from_secs(10);

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "configuration-drift",
            id: "D7",
            class: Class::Quick,
            pass_line: "100 edits of the configuration: each put right <= 5 s where optimised, with one write, and none in 10 s of rest",
            check: edits,
        },
        Row {
            name: "emergency-recipe",
            id: "G6",
            class: Class::Quick,
            pass_line: "the documented emergency recipe, word for word, while the webhook is dead: writes pass, and the way back works",
            check: recipe,
        },
    ]
}

/// Starts a control plane for certificate tests. Returns a skip outcome if the Kubernetes binaries are not available.
fn lab() -> Result<Lab, Outcome> {
    match crate::support::binaries() {
        Ok(_) => Ok(Lab::new()),
        Err(why) => Err(Outcome::skip(format!("no control plane: {}", why.replace(['\n', '\t'], " ")))),
    }
}

fn edits(_: &Rig) -> Outcome {
    let lab = match lab() {
        Ok(lab) => lab,
        Err(skipped) => return skipped,
    };
    lab.apply_configuration();
    lab.start_webhook(&[]);
    lab.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    lab.until_ready();
    lab.until_strict();
    let before = drift::writes(&lab);
    let mut repairs = drift::hundred(&lab);
    repairs.sort_unstable();
    // Wait for the controller to finish reverting the last edit before counting its writes.
    std::thread::sleep(Duration::from_secs(2));
    let written = drift::writes(&lab) - before;
    std::thread::sleep(REST);
    let at_rest = drift::writes(&lab) - before - written;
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

fn recipe(_: &Rig) -> Outcome {
    let lab = match lab() {
        Ok(lab) => lab,
        Err(skipped) => return skipped,
    };
    emergency::works(&lab);
    Outcome::of(
        true,
        "refused while dead, let pass by the recipe, not undone by the controller, strict again by the overlay",
    )
}
