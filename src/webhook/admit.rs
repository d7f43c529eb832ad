//! From a review to a decision: which chain of rules judges it.
//!
//! No rule lives here, and no network, file or clock: the same review gets the same decision every time.

use json_patch::Patch;

use super::review::{Operation, Review};
use crate::api::kind::Kind;
use crate::cluster::view::View;
use crate::rules::finding::{Fault, Findings};
use crate::rules::protection::{self, Refusal};
use crate::rules::{self, Installation, shape};

/// What was decided, for the answer, the log and the metrics.
#[derive(Debug, Default)]
pub struct Decision {
    /// The kind whose rules decided. None where the request passes without them.
    pub kind: Option<Kind>,
    /// What was found in the object.
    pub findings: Findings,
    /// How many errors became warnings because the stored object has them too.
    pub ratcheted: usize,
    /// Why a deletion or a Pod is refused.
    pub refusal: Option<Refusal>,
    /// The identifiers of the rules that found something, joined by commas.
    pub rule_ids: String,
    /// What is added to a Pod.
    pub patch: Patch,
    /// Whether a Pod is refused for a contract that is not known.
    pub misses_contract: bool,
}

impl Decision {
    /// Whether the request passes.
    pub fn is_allowed(&self) -> bool {
        self.refusal.is_none() && !self.findings.has_errors()
    }

    /// Whether it misses another object. The API server may have told the caller of that object before it has told us.
    pub fn misses_another_object(&self) -> bool {
        self.misses_contract || self.findings.errors().any(|finding| finding.fault == Fault::NotFound)
    }
}

/// Judges a review of CREATE or UPDATE. Everything that is not an object of ours passes: a webhook that is asked about
/// something it does not know must not stand in its way.
pub fn validate(review: &Review, installation: &Installation, view: &View) -> Decision {
    if !review.sub_resource.is_empty() || !matches!(review.operation, Operation::Create | Operation::Update) {
        return Decision::default();
    }
    let (Some(kind), Some(object)) = (review.our_kind(), &review.object) else { return Decision::default() };
    let mut findings = shape(kind, object, installation);
    let found = findings.error_count();
    let old = review.old_object.as_ref().filter(|_| review.operation == Operation::Update);
    if let Some(old) = old
        && found > 0
    {
        findings = findings.ratcheted(&shape(kind, old, installation));
    }
    let ratcheted = found - findings.error_count();
    if rules::stands_beside_others(kind) {
        // The view is locked during the look, so nothing else is done in it.
        findings.extend(view.look(|world| rules::beside(kind, object, old, world)));
        findings = findings.in_document_order(rules::order(kind));
    }
    let rule_ids = rule_ids(kind, &findings);
    Decision { kind: Some(kind), findings, ratcheted, rule_ids, ..Decision::default() }
}

/// Each rule once, in the order of the findings.
fn rule_ids(kind: Kind, findings: &Findings) -> String {
    let mut rules = Vec::new();
    for finding in findings {
        if !rules.contains(&finding.rule) {
            rules.push(finding.rule);
        }
    }
    rules.iter().map(|rule| rule.identifier(kind)).collect::<Vec<_>>().join(",")
}

/// Judges a review of DELETE.
pub fn protect(review: &Review, _: &Installation, view: &View) -> Decision {
    if review.operation == Operation::Delete
        && review.sub_resource.is_empty()
        && let (Some(kind), Some(old)) = (review.our_kind(), &review.old_object)
        && let Some(refusal) = view.look(|world| protection::protect(kind, old, world))
    {
        let rule_ids = refusal.rule.identifier(kind);
        return Decision { kind: Some(kind), refusal: Some(refusal), rule_ids, ..Decision::default() };
    }
    Decision::default()
}
