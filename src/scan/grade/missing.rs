//! Turns the explanations of a missing Secret into at most one finding.
//!
//! A Secret is *certainly* missing if the cluster does not have it, or if `--complete` says that the input has all makers. The
//! finding is then `SecretNotMade`, and the explanation only supplies the remedy.

use super::unknowns;
use crate::rules::finding::Severity;
use crate::scan::checks::missing::{Explanation, MissingSecret};
use crate::scan::checks::wording::{consequence, needed};
use crate::scan::checks::{Premise, Scope};
use crate::scan::{Finding, Presence, Row, ScanReason, Use, User, Way};

/// Grades the missing Secrets of one root.
pub(super) struct Explainer<'a> {
    scope: &'a Scope<'a>,
    /// Whether a note already asks for a namespace. One is enough, because one flag mends them all.
    has_note: bool,
}

impl<'a> Explainer<'a> {
    pub(crate) const fn new(scope: &'a Scope<'a>) -> Self {
        Self { scope, has_note: false }
    }

    pub(crate) fn finding(
        &mut self,
        MissingSecret { row, explanations }: MissingSecret<'_>,
    ) -> Option<Finding> {
        if row.lacks_maker() && self.may_hide_base_maker(row) {
            return None;
        }
        let is_absent = row.presence == Presence::Absent && row.presumed.is_none();
        let is_certain = is_absent || self.scope.facts.settings.is_complete && row.presence != Presence::Made;
        let (reason, explanation) = explanations.into_iter().find_map(|(explanation, premises)| {
            Some((self.reason(row, &explanation, premises, is_certain)?, explanation))
        })?;
        self.has_note |= reason == ScanReason::MakerUnknown;

        let (user, reference) = row.most_affected()?;
        let opening = if is_absent { "the cluster does not have" } else { &explanation.opening };
        let effect = match reason {
            ScanReason::SecretNotMade | ScanReason::MakerRemoved => consequence(user, reference, false),
            _ => "",
        };
        let summary = format!("{opening} {}{effect}", needed(row, user));
        let finding = Finding::error(reason, &user.object, summary, &explanation.remedy)
            .with_severity(self.severity(reason, user, reference));
        Some(finding.about(row.secret, None).related_to(explanation.related.as_ref()))
    }

    /// The reason with which to report an explanation. `None` to try the next one.
    fn reason(
        &self,
        row: &Row<'_>,
        explanation: &Explanation,
        premises: &[Premise],
        is_certain: bool,
    ) -> Option<ScanReason> {
        if is_certain && explanation.reason != Some(ScanReason::MakerRemoved) {
            return Some(ScanReason::SecretNotMade);
        }
        let reason = explanation.reason?;
        if reason == ScanReason::MakerUnknown && self.has_note {
            return None;
        }
        unknowns::hold(self.scope, premises, Some(row.secret), None).then_some(reason)
    }

    fn severity(&self, reason: ScanReason, user: &User, reference: &Use) -> Severity {
        let Scope { facts, root, change, .. } = self.scope;
        let is_new_root = change.is_some_and(|change| !change.baseline.roots.contains_key(&root.id));
        match reason {
            // The custom resource is ready without the Secret. Its operator may look elsewhere, or may not need it.
            ScanReason::SecretNotMade if reference.way == Way::Field && user.is_running => Severity::Warning,
            // A new root may never be applied. For example, a kustomize base becomes a root when its last overlay is deleted.
            ScanReason::MakerRemoved if is_new_root && !facts.settings.is_complete => Severity::Warning,
            ScanReason::SecretNotMade | ScanReason::MakerRemoved => reference.severity(),
            ScanReason::MakerUnknown => Severity::Note,
            _ => Severity::Warning,
        }
    }

    /// Whether the Secret had a maker in the base revision, and that maker may still be there unseen.
    fn may_hide_base_maker(&self, row: &Row<'_>) -> bool {
        let Scope { root, change: Some(change), .. } = self.scope else { return false };
        let maker = change.base_maker(root, row.secret);
        maker.is_some_and(|(_, holder)| change.unknowns.may_hide_maker(root, row, holder))
    }
}
