//! Counts the references of a scan, for its summary.

use super::row::{Evaluation, Row};

/// Counts the references that were checked and, by reason, those that were not. All uses of one Secret by one object count
/// as one reference.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, schemars::JsonSchema, serde::Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub(crate) struct Tally {
    /// References that were checked against the Secret, or against the objects that create it.
    pub(crate) evaluated: usize,
    /// References to a key that may or may not exist, because only some of the Secret's keys are known.
    pub(crate) keys_unknown: usize,
    /// References to a Secret whose source could only be guessed.
    pub(crate) maker_presumed: usize,
    /// References to a Secret that nothing in the input creates.
    pub(crate) no_maker: usize,
    /// Optional references to a Secret that nothing creates.
    pub(crate) optional: usize,
    /// References to a Secret that could not be read from the cluster.
    pub(crate) not_readable: usize,
    /// References that a skipped build step may change, or whose Secret it may change.
    pub(crate) step_skipped: usize,
}

impl Tally {
    /// Counts the references in `rows` by whether they could be checked.
    pub(crate) fn add(&mut self, rows: &[Row<'_>]) {
        for row in rows {
            for user in &row.users {
                *match row.evaluation_of(std::slice::from_ref(user)) {
                    Evaluation::Compared => &mut self.evaluated,
                    Evaluation::KeysUnknown => &mut self.keys_unknown,
                    Evaluation::MakerPresumed => &mut self.maker_presumed,
                    Evaluation::StepSkipped => &mut self.step_skipped,
                    Evaluation::NoMaker => &mut self.no_maker,
                    Evaluation::Optional => &mut self.optional,
                    Evaluation::NotReadable => &mut self.not_readable,
                } += 1;
            }
        }
    }
}
