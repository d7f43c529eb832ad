//! Tells by `apiVersion` and `kind` what `check` does with an object.

use super::describe;
use super::report::Finding;
use crate::api::Kind;
use crate::cli::input::object::Object;
use crate::cli::input::yaml::lookalike_before;
use crate::go::quote::quote_bounded;
use crate::rules::field::FieldPath;
use crate::rules::finding::{self, Shown};
use crate::rules::id::RuleId;
use crate::rules::suggestion::nearest;

/// The kinds that contracts may refer to: the built-in ones in the version that API
/// servers serve, the others in any version of their group.
const FACTS: [(&str, &str); 8] = [
    ("v1", "Secret"),
    ("bitnami.com/", "SealedSecret"),
    ("external-secrets.io/", "ExternalSecret"),
    ("apps/v1", "Deployment"),
    ("apps/v1", "StatefulSet"),
    ("apps/v1", "DaemonSet"),
    ("batch/v1", "CronJob"),
    ("batch/v1", "Job"),
];

/// What an object is for `check`.
pub enum Class {
    /// One of Covenant's kinds: it is judged.
    Ours(Kind),
    /// Meant as one of them, but no cluster knows its version or kind. Skipping it would look like approval.
    Misspelled(Finding),
    /// Contracts may refer to it.
    Fact,
    /// Meant as a fact, but no cluster knows its version or kind.
    MisspelledFact(Finding),
    /// It is skipped.
    Other,
}

/// Classifies an object.
pub fn classify(object: &Object) -> Class {
    let (api_version, kind) = (object.api_version(), object.kind());
    if let Some(kind) = Kind::of(api_version, kind) {
        Class::Ours(kind)
    } else if let Some(finding) = misspelled(object) {
        Class::Misspelled(finding)
    } else if is_fact(api_version, kind) {
        Class::Fact
    } else {
        misspelled_fact(object).map_or(Class::Other, Class::MisspelledFact)
    }
}

fn misspelled(object: &Object) -> Option<Finding> {
    let (api_version, kind) = (object.api_version(), object.kind());
    let named = Kind::ALL.into_iter().find(|known| known.as_str() == kind);
    let group = api_version.split('/').next().unwrap_or_default();
    // Nobody else has one of our kinds without a group, or in a group that is a typing error of ours.
    let is_meant = |named: &Kind| !api_version.contains('/') || is_near(group, named.group());
    let (meant, field, given, supported) = if let Some(meant) = named.filter(is_meant) {
        (meant, "apiVersion", api_version, vec![meant.api_version()])
    } else {
        let of_group: Vec<_> = Kind::ALL.into_iter().filter(|kind| kind.group() == group).collect();
        (*of_group.first()?, "kind", kind, of_group.iter().map(Kind::to_string).collect())
    };
    let path = FieldPath::root(field);
    let found = if given.is_empty() {
        finding::Finding::required(RuleId::FieldRequired, path, format!("must be {}", supported.join(" or ")))
    } else {
        finding::Finding::not_supported(RuleId::FieldEnum, path, Shown::text(given), &supported)
    };
    Some(describe::finding(meant, &found, object))
}

/// The error about a Secret, a maker of one or a workload whose kind or version is mistyped.
pub fn misspelled_fact(object: &Object) -> Option<Finding> {
    let (api_version, kind) = (object.api_version(), object.kind());
    if is_fact(api_version, kind) {
        return None;
    }
    let (field, given, meant) = FACTS.iter().find_map(|(of_version, of_kind)| {
        if is_of(api_version, of_version) && is_near(kind, of_kind) {
            Some(("kind", kind, *of_kind))
        } else if kind == *of_kind && !of_version.ends_with('/') && is_near(api_version, of_version) {
            Some(("apiVersion", api_version, *of_version))
        } else {
            None
        }
    })?;
    let remedy = lookalike_before(given).map_or_else(|| format!("is \"{meant}\" meant?"), String::from);
    let problem = format!("{field} {} does not exist", quote_bounded(given));
    Some(Finding::unreadable_at(&object.place_of([field]), &problem, &remedy))
}

fn is_fact(api_version: &str, kind: &str) -> bool {
    FACTS.iter().any(|(of_version, of_kind)| kind == *of_kind && is_of(api_version, of_version))
}

/// Whether a version is the one of [`FACTS`], or one of its group.
fn is_of(api_version: &str, wanted: &str) -> bool {
    if wanted.ends_with('/') { api_version.starts_with(wanted) } else { api_version == wanted }
}

fn is_near(word: &str, known: &str) -> bool {
    nearest(word, std::iter::once(known)).is_some()
}
