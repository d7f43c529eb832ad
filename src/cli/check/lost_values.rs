//! Warns about values that do not reach a contract's Secret: Flux empties them, or an ExternalSecret's template drops them.

use super::input_secret::{InputSecret, Writer};
use super::manifest::Purpose;
use super::report::Finding;
use crate::api::conditions::{ConditionStatus, ContractCondition};
use crate::cli::input::object::Object;
use crate::rules::facts::{ContractFacts, Lookup};
use crate::rules::finding::Severity;
use crate::rules::secret_contract::state::Report;
use crate::scan::handling::DEFINE_OR_ESCAPE;
use crate::scan::{ScanReason, steps, template};

/// The prefix of the annotations with which `check` marks its own copy of a Secret whose values Flux empties.
pub(super) const EMPTIED_BY_FLUX: &str = "covenant.internal/emptied-by-flux-";

/// Keeps a contract from being Ready with a value that has lost a part. Flux may refuse to apply the Secret instead. What is
/// wrong with the rest of the value stays an error.
pub(super) fn withhold_ready(facts: &mut ContractFacts, judge: impl Fn(&ContractFacts) -> Report) {
    let Lookup::Found(secret) = &facts.secret else { return };
    let fails = || {
        judge(facts).verdict(ContractCondition::Ready).is_some_and(|it| it.status == ConditionStatus::False)
    };
    let is_withheld = secret.annotations.keys().any(|name| name.starts_with(EMPTIED_BY_FLUX)) && !fails();
    if is_withheld {
        facts.produced_keys = Some(secret.data.keys().cloned().collect());
        facts.made_by = Some("Flux's postBuild".to_owned());
        facts.secret = Lookup::NotInInput;
    }
}

pub(super) fn warnings(secret: &InputSecret<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    for Writer { manifest, maker, .. } in
        secret.writers.iter().filter(|it| it.manifest.purpose == Purpose::Fact)
    {
        let object = manifest.object();
        findings.extend(emptied_values(object));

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

fn emptied_values(secret: &Object) -> impl Iterator<Item = Finding> {
    let annotations = secret.lines.entries_at(&["metadata", "annotations"]).iter();
    annotations.filter(|(name, _)| name.starts_with(EMPTIED_BY_FLUX)).map(|(name, problem)| {
        let reason = ScanReason::VariableNotDefined.as_str();
        Finding::new(Severity::Warning, reason, problem.text_at(&[]), DEFINE_OR_ESCAPE)
            .in_place(&secret.place_of(["metadata", "annotations", name]))
    })
}
