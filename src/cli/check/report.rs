//! The JSON report of `covenant check`, from which the other formats are rendered. Field names and order are stable.

use schemars::JsonSchema;
use serde::Serialize;

use crate::api::conditions::ConditionStatus;
use crate::cli::report;
pub use crate::cli::report::{
    API_VERSION, CheckReason, Condition, Entry, Finding, Part, Verdict, Violation, WorkloadFinding,
};
use crate::rules::finding::Severity;

/// What `covenant check -o json` prints.
#[derive(JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(title = "Report of covenant check", deny_unknown_fields)]
pub struct Report {
    /// Version of the report format.
    #[schemars(extend("const" = API_VERSION))]
    api_version: &'static str,
    /// One entry for each Covenant object, broken document and duplicate Secret or workload, in input order. Then the
    /// cluster's contracts that `--affected` found, without a verdict, and the findings about Secrets and workloads.
    pub results: Vec<Entry>,
    /// The counts.
    pub summary: Summary,
    /// Whether the input has objects that the cluster's contracts may refer to, and `--affected` was not given.
    #[serde(skip)]
    pub suggests_affected: bool,
}

impl Report {
    /// The report of these entries, with the number of objects that were skipped.
    pub fn new(results: Vec<Entry>, skipped: usize) -> Self {
        let with_verdict = |verdict| results.iter().filter(|entry| entry.verdict == Some(verdict)).count();
        let with_ready = |status| results.iter().filter(|entry| entry.ready == Some(status)).count();
        let findings = |severity| results.iter().flat_map(|entry| entry.with_severity(severity)).count();
        let summary = Summary {
            objects: results.iter().filter(|entry| entry.verdict.is_some()).count(),
            valid: with_verdict(Verdict::Valid),
            invalid: with_verdict(Verdict::Invalid),
            errors: findings(Severity::Error),
            warnings: findings(Severity::Warning),
            unknown: with_ready(ConditionStatus::Unknown),
            skipped,
            unreadable: results.iter().filter(|entry| entry.is_unreadable()).count(),
            ready: with_ready(ConditionStatus::True),
            not_ready: with_ready(ConditionStatus::False),
        };
        Self { api_version: API_VERSION, results, summary, suggests_affected: false }
    }

    /// Every finding with its entry.
    pub fn findings(&self) -> impl Iterator<Item = (&Entry, &Finding)> {
        report::findings(&self.results)
    }
}

/// The counts over everything that was read.
#[derive(Clone, Copy, Debug, Default, JsonSchema, PartialEq, Eq, Serialize)]
#[schemars(deny_unknown_fields)]
pub struct Summary {
    /// Objects of our kinds.
    pub objects: usize,
    /// Objects that admission would accept.
    pub valid: usize,
    /// Objects that admission would refuse.
    pub invalid: usize,
    /// Findings of severity error.
    pub errors: usize,
    /// Findings of severity warning.
    pub warnings: usize,
    /// Contracts whose Ready is Unknown.
    pub unknown: usize,
    /// Objects that are not of Covenant's kinds and that no contract can refer to.
    pub skipped: usize,
    /// Documents and files that cannot be read.
    pub unreadable: usize,
    /// Contracts that are Ready.
    #[serde(skip)]
    pub ready: usize,
    /// Contracts whose Ready is False.
    #[serde(skip)]
    pub not_ready: usize,
}
