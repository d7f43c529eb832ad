//! `MakerUnknown`: a Secret has a maker, but the files do not say whether it goes to the cluster of the Secret's users.

use super::Scope;
use super::wording::needed;
use crate::rules::scan::collect::links::Doubt;
use crate::rules::scan::{Evaluation, Finding, Row, ScanReason};

pub(super) fn check(&Scope { root, change, .. }: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    let (Some(Doubt { lender, rival }), Some((user, _))) = (row.doubt(), row.most_affected()) else {
        return Vec::new();
    };
    let secret = root.unhashed(row.secret);
    let before = change.and_then(|change| change.base_of(root).references_of(&user.object));
    let is_older = before.unwrap_or_default().iter().any(|it| it.secret == secret && !it.is_evaluated);
    if is_older || row.evaluation() != Evaluation::MakerPresumed {
        return Vec::new();
    }

    let instead = rival.as_ref().map(|rival| format!(", or {rival}, which lacks the Secret or a key"));
    let summary = format!(
        "{lender} makes {}, but the files do not say whether that cluster gets {lender}{}",
        needed(row, user),
        instead.unwrap_or_default()
    );
    let remedy =
        "make sure that each cluster gets the Secret with the keys in use, or look it up with --server";
    vec![Finding::note(ScanReason::MakerUnknown, &user.object, summary, remedy).about(row.secret, None)]
}
