//! Counts the references of a scan, for its summary.

use std::ops::AddAssign;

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
    pub(crate) fn of(rows: &[Row<'_>]) -> Self {
        let mut tally = Self::default();
        for row in rows {
            for user in &row.users {
                *match row.evaluation_of(std::slice::from_ref(user)) {
                    Evaluation::Compared => &mut tally.evaluated,
                    Evaluation::KeysUnknown => &mut tally.keys_unknown,
                    Evaluation::MakerPresumed => &mut tally.maker_presumed,
                    Evaluation::StepSkipped => &mut tally.step_skipped,
                    Evaluation::NoMaker => &mut tally.no_maker,
                    Evaluation::Optional => &mut tally.optional,
                    Evaluation::NotReadable => &mut tally.not_readable,
                } += 1;
            }
        }
        tally
    }
}

impl AddAssign for Tally {
    fn add_assign(&mut self, other: Self) {
        self.evaluated += other.evaluated;
        self.keys_unknown += other.keys_unknown;
        self.maker_presumed += other.maker_presumed;
        self.no_maker += other.no_maker;
        self.optional += other.optional;
        self.not_readable += other.not_readable;
        self.step_skipped += other.step_skipped;
    }
}
