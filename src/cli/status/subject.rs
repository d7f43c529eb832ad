//! An object that `covenant status` has read from the cluster.

use serde_json::Value;

use super::report::Report;
use crate::api::Kind;

/// An object from the cluster, with the report on its status.
pub(super) struct Subject {
    pub(super) kind: Kind,
    pub(super) object: Value,
    pub(super) report: Report,
    /// Whether the object was named on the command line. If so, its Events are shown even if it is Ready.
    pub(super) is_named: bool,
    /// Whether the object must be Ready for the command to exit with code 0.
    pub(super) counts: bool,
}

/// The objects that were read, and what fails the command whatever they say, for the last line.
pub(super) type Subjects = (Vec<Subject>, Option<String>);

impl Subject {
    pub(super) fn new(kind: Kind, object: Value) -> Self {
        Self { kind, report: Report::of(kind, &object), object, is_named: false, counts: true }
    }
}
