//! `SimilarSecret`: a reference has the Secret's name as its key, and a key of that Secret as its name.

use super::{Case, Explanation};
use crate::go::quote::quote_bounded;
use crate::scan::{ScanReason, SecretName};

pub(super) fn name_and_key(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    let SecretName { namespace, name } = row.secret;
    if !row.makers.is_empty() || row.presumed.is_some() {
        return None;
    }
    row.required_keys().into_iter().find_map(|key| {
        let meant = SecretName::new(namespace, key);
        let (makers, _) = scope.facts.makers_of(&meant);
        let maker = makers.into_iter().find(|maker| maker.known_keys().contains(name))?;
        let remedy = format!("{meant} has the key {}: are name and key swapped?", quote_bounded(name));
        Some(Explanation::new(ScanReason::SimilarSecret, remedy).related_to(&maker.object))
    })
}
