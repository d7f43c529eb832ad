//! Warns about values that do not reach a contract's Secret: Flux empties them, or an ExternalSecret's template drops them.

use super::input_secret::{InputSecret, Writer};
use super::manifest::Purpose;
use super::report::Finding;
use crate::rules::finding::Severity;
use crate::scan::handling::DEFINE_OR_ESCAPE;
use crate::scan::{ScanReason, steps, template};

pub(super) fn warnings(secret: &InputSecret<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for Writer { manifest, maker, .. } in
        secret.writers.iter().filter(|it| it.manifest.purpose == Purpose::Fact)
    {
        let object = manifest.object();
        for (field, problem) in &manifest.flux.emptied {
            let reason = ScanReason::VariableNotDefined.as_str();
            let finding = Finding::new(Severity::Warning, reason, problem, DEFINE_OR_ESCAPE);
            findings.push(finding.in_place(&object.place_of(field)));
        }

        if let Some(message) = template::unread_values(&object.value, &maker.object) {
            let place = object.place_of(steps(template::TEMPLATE).into_iter().flatten());
            let reason = ScanReason::MakerFieldIgnored.as_str();
            findings.push(
                Finding::new(Severity::Warning, reason, &message.summary, &message.remedy).in_place(&place),
            );
        }
    }
    findings
}
