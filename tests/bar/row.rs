//! Defines a `cargo bar` check and its outcome. A check is called a "row", because it prints one row of the result table.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::rig::Rig;

/// A group of checks that run together. The class determines how long they may take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// All quick checks together may take twelve minutes.
    Quick,
    /// All medium checks together may take forty minutes.
    Medium,
    /// These checks have no time budget.
    Nightly,
}

impl Class {
    pub(crate) fn parse(word: &str) -> Option<Self> {
        match word {
            "quick" | "q" => Some(Self::Quick),
            "medium" | "m" => Some(Self::Medium),
            "nightly" | "n" => Some(Self::Nightly),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Pass,
    Fail,
    /// The check cannot run on this machine. [`Outcome::figure`] holds the reason.
    Skip,
}

impl Verdict {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Pass => "PASS",
            Self::Fail => "FAIL",
            Self::Skip => "SKIP",
        }
    }
}

/// The result of one check.
pub(crate) struct Outcome {
    pub(crate) verdict: Verdict,
    /// A one-line summary of the measurements, or the reason for a skip.
    pub(crate) figure: String,
}

impl Outcome {
    /// Builds an outcome that passes if `holds` is true and fails otherwise.
    pub(crate) fn of(holds: bool, figure: impl Into<String>) -> Self {
        let verdict = if holds { Verdict::Pass } else { Verdict::Fail };
        Self { verdict, figure: figure.into() }
    }

    pub(crate) fn skip(why: impl Into<String>) -> Self {
        Self { verdict: Verdict::Skip, figure: why.into() }
    }
}

/// One check of `cargo bar`.
pub(crate) struct Row {
    pub(crate) name: &'static str,
    /// A short alias for `name`, such as `A1`. Checks run in the order of their ids.
    pub(crate) id: &'static str,
    pub(crate) class: Class,
    /// The pass criterion in words, printed next to the result.
    pub(crate) pass_line: &'static str,
    pub(crate) check: fn(&Rig) -> Outcome,
}

impl Row {
    /// Runs the check with a new fixture. A panic counts as a failure.
    pub(crate) fn run(&self) -> Outcome {
        let checked = catch_unwind(AssertUnwindSafe(|| (self.check)(&Rig::new(self.id))));
        checked.unwrap_or_else(|cause| {
            let text = cause.downcast_ref::<String>().map(String::as_str);
            let text = text.or_else(|| cause.downcast_ref::<&str>().copied()).unwrap_or("it panicked");
            Outcome::of(false, text.replace(['\n', '\t'], " "))
        })
    }
}
