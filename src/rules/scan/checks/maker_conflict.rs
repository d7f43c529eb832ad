//! `MakerConflict`: two objects want to write the same Secret, and their keys are not merged.

use std::collections::BTreeSet;

use super::Scope;
use crate::rules::finding::Severity;
use crate::rules::scan::collect::Facts;
use crate::rules::scan::makers::{Maker, Reach, Role};
use crate::rules::scan::unknown::may_be;
use crate::rules::scan::{Finding, Presence, Row, ScanReason};

pub(super) fn check(scope: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    Vec::from_iter(second_owner(scope.facts, row))
}

/// Reports two objects that both want to own the same Secret. The one that is applied second fails, and the scan cannot
/// tell which that will be.
fn second_owner(facts: &Facts, row: &Row<'_>) -> Option<Finding> {
    if row.presence != Presence::Made || row.secret.is_anywhere() {
        return None;
    }
    let is_owner = |maker: &&Maker| maker.role == Role::Owns && maker.reach == Reach::Namespace;
    let (mut owners, others): (Vec<_>, Vec<_>) = facts.own_makers(row.secret).into_iter().partition(is_owner);
    owners.sort_by_key(|maker| maker.object.id);
    let [first, second, ..] = owners.as_slice() else { return None };
    let uses = row.users.iter().flat_map(|(_, uses)| uses);
    let taken = uses.filter(|used| !used.optional && used.severity() == Severity::Error);
    let taken: BTreeSet<_> = taken.filter_map(|used| used.key.as_ref()).collect();
    let suffices = |owner: &&Maker| {
        let has = |key: &&String| {
            let may_have = |keys: &BTreeSet<String>| keys.iter().any(|written| may_be(written, key));
            others.iter().chain([owner]).any(|it| it.keys.as_ref().is_none_or(may_have))
        };
        taken.iter().all(has)
    };
    let (severity, effect) = if owners.iter().any(suffices) {
        (Severity::Warning, "")
    } else {
        (Severity::Error, ", and neither has all the keys that are taken")
    };
    let summary = format!(
        "{} and {} both own {}. Only one of them can write it{effect}",
        second.object, first.object, row.secret
    );
    let remedy = "combine them, give each its own Secret, or let one merge its keys into the other's";
    let finding = Finding::error(ScanReason::MakerConflict, &second.object, summary, remedy);
    Some(finding.with_severity(severity).about(row.secret, None).related_to(Some(&first.object)))
}
