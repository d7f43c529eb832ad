//! `ClusterUncertain`: a Secret has a maker, but the files do not say whether it goes to the cluster of the Secret's users.

use super::Scope;
use super::wording::needed;
use crate::scan::collect::links::Doubt;
use crate::scan::{Evaluation, Finding, Row, ScanReason};

pub(super) fn check(&Scope { root, change, .. }: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    let (Some(Doubt { supplier, cause }), Some((user, _))) = (row.doubt(), row.most_affected()) else {
        return Vec::new();
    };
    let secret = root.unhashed(row.secret);
    let before = change.and_then(|change| change.base_of(root).references_of(&user.object));
    let is_older = before.unwrap_or_default().iter().any(|it| it.secret == secret && !it.is_evaluated);
    let is_new = |key| change.is_some_and(|change| change.spellings.is_new_key(&secret, key));
    if is_older && !row.required_keys().into_iter().any(is_new)
        || row.evaluation() != Evaluation::MakerPresumed
    {
        return Vec::new();
    }

    let summary = format!("{supplier} makes {}, but {cause}", needed(row, user));
    let remedy = format!(
        "make sure that each cluster gets the Secret with the keys in use, {}",
        cause.way_to_certainty("scan", root.placement())
    );
    vec![Finding::note(ScanReason::ClusterUncertain, &user.object, summary, &remedy).about(row.secret, None)]
}
