//! Applies what the scan could not read. A finding that rests on an unknown is dropped, and an error that a skipped step could
//! change becomes a warning.

use crate::rules::finding::Severity;
use crate::scan::checks::{Premise, Scope};
use crate::scan::{Finding, ScanReason, SecretName};

/// Whether no unknown refutes any of the premises of a finding about this Secret and key.
pub(super) fn hold(
    &Scope { root, roots, change, .. }: &Scope<'_>,
    premises: &[Premise],
    secret: Option<&SecretName>,
    key: Option<&str>,
) -> bool {
    premises.iter().all(|premise| match premise {
        Premise::RootIsKnown => !root.unknowns.affect_findings(),
        Premise::MakersAreKnown => !root.unknowns.may_add_makers(),
        Premise::FilesAreRead => !roots.has_unread_input(root, secret),
        Premise::NamesAreKnown => !roots.may_hide_names(root, secret),
        Premise::BaseIsKnown => change.is_none_or(|change| !change.unknowns.may_have_hidden(secret, key)),
    })
}

pub(super) fn lower_if_uncertain(scope: &Scope<'_>, finding: &mut Finding) {
    if finding.severity == Severity::Error && may_be_changed(scope, finding) {
        finding.severity = Severity::Warning;
        finding.text.summary += " (unless a build step that the scan skipped changes this)";
    }
}

/// Whether a skipped file or step could change what the finding says.
fn may_be_changed(&Scope { facts, root, roots, change, .. }: &Scope<'_>, finding: &Finding) -> bool {
    if root.unknowns.may_change_secrets() {
        return true;
    }

    let Some(secret) = finding.secret.as_ref().filter(|it| facts.own_makers(it).is_empty()) else {
        return false;
    };
    if finding.reason == ScanReason::MakerRemoved
        && let Some((_, Some(holder))) = change.and_then(|change| change.base_maker(root, secret))
        && holder.unknowns.affect_findings()
    {
        return true;
    }

    // The root does not define the Secret, unless it does so in a file that was not read.
    let supplier = roots.foreign_maker(root, secret).filter(|(_, supplier)| root.can_use(supplier));
    root.unknowns.affect_findings()
        || supplier.is_some_and(|(_, supplier)| supplier.unknowns.may_change_objects())
}
