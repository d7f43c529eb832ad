//! Recognises manifests of which only some state their namespace, as `helm template --namespace` prints them.

use std::collections::BTreeSet;

use super::{Role, Root, lacks_maker, unmade};
use crate::format::{dns_label, shell};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::makers::Reach;
use crate::rules::scan::{Finding, Row, ScanReason, SecretName};

/// Reports a Secret that is missing only because its user or its maker was put into the default namespace.
pub(super) fn finding(root: &Root, row: &Row<'_>) -> Option<Finding> {
    if root.role != Role::Named || !root.assumes_namespace || !lacks_maker(row) {
        return None;
    }
    let (user, _) = row.neediest().filter(|(user, _)| user.object.namespace == row.secret.namespace)?;
    let mut makers = root.estate.makers.of_secret(SecretName::ANY_NAMESPACE, &row.secret.name);
    makers.retain(|maker| maker.reach == Reach::Namespace && maker.namespace.is_some() != user.has_namespace);
    let maker = makers.first()?;
    let stated: BTreeSet<_> =
        makers.iter().map(|it| it.namespace.as_ref().unwrap_or(&user.object.namespace)).collect();
    let namespace = stated.first().filter(|it| stated.len() == 1 && dns_label(it).is_empty())?;
    let unplaced = if user.has_namespace { &maker.object } else { &user.object };
    let remedy = format!(
        "{unplaced} states no namespace; if it is applied to {namespace}, pass -n {}",
        shell::quote(namespace)
    );
    let start = format!("nothing in namespace {} makes", quote_bounded(&row.secret.namespace));
    let finding = if root.estate.is_complete() {
        unmade(row, ScanReason::SecretNotMade, &start, &remedy)?
    } else {
        unmade(row, ScanReason::MakerUnknown, &start, &remedy)?.with_severity(Severity::Note)
    };
    Some(finding.related_to(Some(&maker.object)))
}
