//! Passes the collected facts of each root through the checks, and then through grading.

use super::base::{Baseline, Change};
use super::checks::{self, Draft, Scope};
use super::collect::row::row_of;
use super::grade::{self, Graded, Ignores};
use super::roots::Roots;
use super::{Estate, Finding, Row, ScanReason};

/// The scan result for one root.
#[derive(Debug)]
pub(crate) struct Evaluated<'a> {
    /// One entry for each Secret that the root uses.
    pub(crate) rows: Vec<Row<'a>>,
    pub(crate) graded: Graded,
}

impl Evaluated<'_> {
    /// Whether the finding's `secret` is the text of a field that may hold a password. It then only locates the finding, and
    /// must not be printed.
    pub(crate) fn is_about_weak_reference(&self, finding: &Finding) -> bool {
        let is_unlisted = finding.secret.as_ref().is_some_and(|secret| row_of(&self.rows, secret).is_none());
        finding.reason == ScanReason::SimilarSecret && is_unlisted
    }
}

impl Roots {
    /// Evaluates each root in turn.
    pub(crate) fn evaluate<'a>(
        &'a self,
        baseline: Option<&'a Baseline>,
        ignore: &'a Ignores,
    ) -> impl Iterator<Item = Evaluated<'a>> {
        let change = baseline.map(|baseline| Change::new(baseline, self));
        self.iter().map(move |root| {
            let mut rows = match &change {
                Some(change) => root.facts().rows_with(&change.base_of(root).weakly_used),
                None => root.facts().rows(),
            };
            for row in &mut rows {
                row.may_be_changed = root.unknowns.may_change_fields()
                    || root.unknowns.may_fail()
                    || row.supplied.is_some_and(|it| it.may_be_changed);
            }

            let scope =
                Scope { facts: root.facts(), rows: &rows, root, roots: self, change: change.as_ref() };
            let graded = grade::grade(&scope, check(&root.estate, &scope), ignore);
            Evaluated { rows, graded }
        })
    }

    /// Evaluates the roots of the base revision, and records what a comparison needs. Stops without `has_room`.
    pub(crate) fn to_baseline(&self, has_room: fn() -> bool) -> Baseline {
        let mut baseline = Baseline::new(self);
        for root in self.iter().take_while(|_| has_room()) {
            let rows = root.facts().rows();
            let scope = Scope { facts: root.facts(), rows: &rows, root, roots: self, change: None };
            baseline.add(self, root, &rows, &grade::select(&scope, check(&root.estate, &scope)));
        }
        baseline
    }
}

fn check<'a>(estate: &Estate, scope: &Scope<'a>) -> Vec<Draft<'a>> {
    let of_objects = estate.object_findings().map(|finding| Draft::new(finding.clone(), &[]));
    of_objects.chain(checks::of_root(scope)).collect()
}
