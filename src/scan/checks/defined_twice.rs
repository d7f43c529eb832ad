//! `MakerDefinedTwice`: two manifests define the same maker with different content, so at most one takes effect.

use super::Scope;
use crate::scan::collect::definitions::Redefinition;
use crate::scan::{Finding, ScanReason};

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    scope.facts.definitions.redefinitions.iter().map(finding).collect()
}

fn finding(Redefinition { earlier, later, secret, loses_secret }: &Redefinition) -> Finding {
    let loss = if *loses_secret { format!(", so {secret} may never be made") } else { String::new() };
    let summary = format!(
        "{later} is defined twice with different content. At most one of the definitions takes effect{loss}"
    );
    Finding::warning(ScanReason::MakerDefinedTwice, later, summary, "rename or remove one of them")
        .about(secret, None)
        .related_to(Some(earlier))
}
