//! Recognises manifests of which only some state their namespace, as `helm template --namespace` prints them.

use std::collections::BTreeSet;

use super::{Case, Explanation};
use crate::format::{is_dns_label, shell};
use crate::go::quote::quote_bounded;
use crate::scan::makers::Reach;
use crate::scan::topology::Role;
use crate::scan::{ScanReason, SecretName};

/// The Secret is missing only because its user or its maker was put into the default namespace.
pub(super) fn assumed(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    let root = scope.root;
    if root.role != Role::Named || !root.assumes_namespace || !row.lacks_maker() {
        return None;
    }

    let (user, _) = row.most_affected().filter(|(user, _)| user.object.namespace == row.secret.namespace)?;
    let mut makers = scope.facts.makers.of_secret(SecretName::ANY_NAMESPACE, &row.secret.name);
    makers.retain(|maker| maker.reach == Reach::Namespace && maker.namespace.is_some() != user.has_namespace);
    let maker = makers.first()?;
    let stated: BTreeSet<_> =
        makers.iter().map(|it| it.namespace.as_ref().unwrap_or(&user.object.namespace)).collect();
    let namespace = stated.first().filter(|it| stated.len() == 1 && is_dns_label(it))?;

    let unplaced = if user.has_namespace { &maker.object } else { &user.object };
    let remedy = format!(
        "{unplaced} states no namespace; if you apply it to namespace {namespace}, scan again with -n {}",
        shell::quote(namespace)
    );
    let opening = format!("nothing in namespace {} makes", quote_bounded(&row.secret.namespace));
    Some(Explanation::new(ScanReason::MakerUnknown, remedy).opening_with(opening).related_to(&maker.object))
}
