//! The last stage of a scan: decides which results of the checks are reported, and how severe they are.

mod base;
mod ignore;
mod missing;
mod unknowns;

use std::collections::BTreeSet;

pub(crate) use self::ignore::{Ignore, Ignores};
use super::checks::{Draft, Scope, stale_pods};
use super::{Finding, ScanReason, SecretName};
use crate::rules::finding::Severity;

/// The findings of one root.
#[derive(Debug, Default)]
pub(crate) struct Graded {
    /// The findings to report.
    pub(crate) findings: Vec<Finding>,
    /// The findings that the base revision has too.
    pub(crate) older: Vec<Finding>,
    /// The findings that the repository's settings accept.
    pub(crate) ignored: Vec<Finding>,
    /// The Secrets for which there is nothing new to report since the base revision.
    pub(crate) unchanged: BTreeSet<SecretName>,
}

pub(super) fn grade(scope: &Scope<'_>, drafts: Vec<Draft<'_>>, ignore: &Ignores) -> Graded {
    let findings = select(scope, drafts);
    let mut graded = match scope.change {
        Some(change) => base::compare(scope, change, findings),
        None => Graded { findings, ..Graded::default() },
    };
    for finding in &mut graded.findings {
        lower_if_guessed(scope, finding);
        unknowns::lower_if_uncertain(scope, finding);
    }
    let is_ignored = |finding: &mut Finding| !ignore.accepting(finding).is_empty();
    graded.ignored = graded.findings.extract_if(.., is_ignored).collect();
    graded
}

/// Turns an error about a Secret's content into a warning if it is only a guess that the Secret is in that cluster.
fn lower_if_guessed(scope: &Scope<'_>, finding: &mut Finding) {
    let supplied = finding.secret.as_ref().and_then(|secret| scope.facts.links.supplied.get(secret));
    if finding.severity == Severity::Error
        && matches!(finding.reason, ScanReason::KeyNotMade | ScanReason::PullSecretIgnored)
        && supplied.is_some_and(|supplied| supplied.rests_on_guess)
    {
        finding.severity = Severity::Warning;
        finding.text.summary += " (if the destinations of the two are the same cluster)";
    }
}

/// Keeps the findings whose premises hold, and one explanation for each missing Secret. Sorts them by object.
pub(super) fn select(scope: &Scope<'_>, drafts: Vec<Draft<'_>>) -> Vec<Finding> {
    let mut explainer = missing::Explainer::new(scope);
    let to_finding = |draft| match draft {
        Draft::Finding(finding, premises) => {
            unknowns::hold(scope, premises, finding.secret.as_ref(), finding.key.as_deref())
                .then_some(*finding)
        }
        Draft::Missing(secret) => explainer.finding(secret),
    };
    let mut findings: Vec<_> = drafts.into_iter().filter_map(to_finding).collect();
    // Whether a restart is good advice depends on all the other findings.
    findings.extend(stale_pods::check(scope.facts, &findings));
    findings.sort_by_key(|finding| finding.object.id);
    findings
}
