//! A row (one check) and its outcome.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::rig::Rig;

/// How long the rows of a class may take together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// Every commit: twelve minutes.
    Quick,
    /// Every day: forty minutes.
    Medium,
    /// On demand.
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
    /// This machine cannot run the row; `figure` says why.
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

/// The result of a row.
pub(crate) struct Outcome {
    pub(crate) verdict: Verdict,
    /// One line: what was measured.
    pub(crate) figure: String,
}

impl Outcome {
    /// Passes if `holds` is true.
    pub(crate) fn of(holds: bool, figure: impl Into<String>) -> Self {
        let verdict = if holds { Verdict::Pass } else { Verdict::Fail };
        Self { verdict, figure: figure.into() }
    }

    pub(crate) fn skip(why: impl Into<String>) -> Self {
        Self { verdict: Verdict::Skip, figure: why.into() }
    }
}

/// A row.
pub(crate) struct Row {
    pub(crate) name: &'static str,
    /// A short alias of the name. Rows are sorted by it.
    pub(crate) id: &'static str,
    pub(crate) class: Class,
    /// The pass criterion.
    pub(crate) pass_line: &'static str,
    pub(crate) check: fn(&Rig) -> Outcome,
}

impl Row {
    /// Runs the row. A panic counts as a failure.
    pub(crate) fn run(&self) -> Outcome {
        let checked = catch_unwind(AssertUnwindSafe(|| (self.check)(&Rig::new(self.id))));
        checked.unwrap_or_else(|cause| {
            let text = cause.downcast_ref::<String>().map(String::as_str);
            let text = text.or_else(|| cause.downcast_ref::<&str>().copied()).unwrap_or("it panicked");
            Outcome::of(false, text.replace(['\n', '\t'], " "))
        })
    }
}
