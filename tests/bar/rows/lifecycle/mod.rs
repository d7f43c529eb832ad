//! The checks in this module create, update and delete objects on a real API server. The garbage collector and the namespace
//! controller are running.

mod dry_run;
mod installing;
mod never_blocked;
mod outage;
mod ratchet;
mod same_verdict;

use crate::row::{Class, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "never-blocks",
            id: "D1",
            class: Class::Medium,
            pass_line: ">= 60 never-block cells (valid and invalid stored x 11 operations x up, down, 10 s slow): all pass",
            check: never_blocked::check,
        },
        Row {
            name: "ratcheting",
            id: "D2",
            class: Class::Quick,
            pass_line: "every rule about an object: a new fault is refused, the same and a moved one pass with a warning, a worse one is \
                        refused alone, a mended one is not named; as the table on file",
            check: ratchet::check,
        },
        Row {
            name: "same-verdict",
            id: "D3",
            class: Class::Quick,
            pass_line: "creation, PUT, three kinds of patches, each also as a dry run: the same causes",
            check: same_verdict::check,
        },
        Row {
            name: "dry-run",
            id: "D4",
            class: Class::Quick,
            pass_line: "every operation as a dry run: no object in the store has another revision, no Event, no review counted as real",
            check: dry_run::check,
        },
        Row {
            name: "install",
            id: "D5",
            class: Class::Medium,
            pass_line: "20 installations in one apply with objects of ours beside it: nobody reads that the webhook cannot be reached; taken \
                        away in 6 orders: all gone <= 60 s",
            check: installing::check,
        },
        Row {
            name: "webhook-outage",
            id: "D6",
            class: Class::Quick,
            pass_line: "webhook gone, API server and etcd restarted: >= 9 foreign kinds written, own kinds deleted",
            check: outage::check,
        },
    ]
}
