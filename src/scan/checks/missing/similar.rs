//! `SimilarSecret`: another Secret has a similar name, the same name in another namespace, or the referenced keys.

use std::collections::{BTreeMap, BTreeSet};

use super::{Case, Explanation};
use crate::go::quote::quote_bounded;
use crate::scan::collect::Facts;
use crate::scan::makers::{Maker, Reach};
use crate::scan::similar::{Candidate, Candidates};
use crate::scan::{Row, ScanReason, SecretName, redact, without_hash};

pub(super) fn secret(&Case { scope, row, candidates }: &Case<'_>) -> Option<Explanation> {
    let facts = scope.facts;
    let secret = row.secret;
    let has_maker = !row.makers.is_empty() || !row.ineffective.is_empty() || row.presumed.is_some();
    if has_maker || facts.is_unknown_text(&secret.name) {
        return None;
    }

    let (user, reference) = row.most_affected()?;
    let maker_of =
        |other: &SecretName| facts.own_makers(other).first().copied().or(facts.links.unused.get(other));
    let fits = |other: &SecretName| {
        let keys = facts.expected_keys(other).or_else(|| facts.links.unused.get(other)?.keys.clone());
        // A Secret of the same name in another namespace is worth knowing about, whatever its type.
        let type_ = if other.name == secret.name {
            None
        } else {
            maker_of(other).and_then(|maker| maker.type_.as_deref())
        };
        row.is_served_by(keys.as_ref(), type_) && !facts.is_unknown_text(&other.name)
    };

    let has_namespace = (user.has_namespace && !reference.origin.assumes_namespace)
        || secret.namespace != user.object.namespace;
    let meant = candidates.similar(secret, &row.required_keys(), has_namespace).into_iter().find(fits)?;
    let maker = maker_of(&meant);

    let explanation = Explanation::new(
        ScanReason::SimilarSecret,
        suggestion(secret, &meant, maker, candidates.is_used(&meant)),
    );
    let Some(Maker { object, .. }) = maker else { return Some(explanation) };
    // A Secret that another root uses has its own purpose, so the similar name is probably not a typo.
    let is_used_elsewhere = facts.makers.of_object(object).iter().any(|it| scope.roots.is_used_elsewhere(it));
    Some(explanation.related_to(object).only_advice_if(is_used_elsewhere))
}

/// Collects the Secrets that can be suggested in place of the `missing` ones.
pub(super) fn candidates<'a>(
    facts: &'a Facts,
    rows: &'a [Row<'_>],
    missing: &[&'a Row<'_>],
) -> Candidates<'a> {
    let mut candidates = Candidates::for_secrets(missing.iter().map(|row| row.secret));
    if missing.is_empty() {
        return candidates;
    }

    let used: BTreeMap<&SecretName, &Row<'_>> = rows.iter().map(|row| (row.secret, row)).collect();
    let is_reserved = |secret: &SecretName| {
        facts.cluster.reserved.contains(secret)
            || facts.cluster.reserved.contains(&SecretName::new(SecretName::ANY_NAMESPACE, &secret.name))
    };

    // Suggest a Secret from the cluster only if nothing else owns or uses it. Otherwise the suggestion would give the
    // workload someone else's credentials.
    if !facts.cluster.has_unread_users {
        for secret in &facts.cluster.listed {
            if candidates.concerns(secret) && !used.contains_key(secret) && !is_reserved(secret) {
                candidates.insert(secret, Candidate { has_namespace: true, ..Candidate::default() });
            }
        }
    }

    let made: BTreeSet<_> =
        facts.makers.iter().filter(|it| it.reach == Reach::Namespace).map(Maker::slot).collect();
    for secret in made
        .iter()
        .filter(|it| !facts.settings.is_cluster && !facts.cluster.listed.contains(it) && !is_reserved(it))
    {
        let Some(secret) = facts.makers.slots_named(&secret.name).find(|slot| *slot == secret) else {
            continue;
        };

        let makers = if candidates.concerns(secret) { facts.own_makers(secret) } else { Vec::new() };
        if !makers.is_empty() {
            let candidate = Candidate {
                taken: used.get(secret).map(|row| row.required_keys()),
                keys: facts.expected_keys(secret).unwrap_or_default(),
                is_byproduct: makers.iter().all(|maker| maker.is_byproduct),
                has_namespace: makers.iter().any(|maker| maker.namespace.is_some()),
            };
            candidates.insert(secret, candidate);
        }
    }

    // Also suggest Secrets from other parts of the repository, but only for a similar name. Their keys are not compared:
    // in a large repository, unrelated Secrets often have the same keys.
    for secret in facts.links.unused.keys().filter(|it| !made.contains(it) && !used.contains_key(it)) {
        candidates.insert(secret, Candidate { has_namespace: true, ..Candidate::default() });
    }
    candidates
}

fn suggestion(secret: &SecretName, meant: &SecretName, maker: Option<&Maker>, is_used: bool) -> String {
    let made = maker.map_or_else(|| "the cluster has".to_owned(), |maker| format!("{} makes", maker.object));
    if meant.namespace == secret.namespace && without_hash(&meant.name) == Some(&secret.name) {
        format!(
            "it is generated as {}, but kustomize did not add the hash suffix to this reference, because it \
             only updates fields that it knows: check this field's place, or set the generator's options.disableNameSuffixHash",
            quote_bounded(redact::name(&meant.name))
        )
    } else if meant.namespace == secret.namespace {
        let users = if is_used { "which others use" } else { "which nothing uses" };
        // A manifest names a generated Secret without its hash, and kustomize adds it.
        let name = without_hash(&meant.name).unwrap_or(&meant.name);
        format!("{made} {}, {users}: did you mean that?", quote_bounded(redact::name(name)))
    } else {
        format!(
            "{made} it in namespace {}, where nothing uses it: did you mean that namespace?",
            quote_bounded(&meant.namespace)
        )
    }
}
