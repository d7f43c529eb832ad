//! Classifies input objects by `apiVersion` and `kind`.

use super::describe;
use super::report::{CheckReason, Finding};
use crate::api::Kind;
use crate::cli::input::object::Object;
use crate::cli::input::yaml::lookalike_before;
use crate::go::quote::quote_bounded;
use crate::rules::field::FieldPath;
use crate::rules::finding::{self, Severity, Shown};
use crate::rules::id::RuleId;
use crate::rules::suggestion::nearest;

/// The kinds that a SecretContract can refer to, as (`apiVersion`, kind). An `apiVersion` that ends in `/` matches every
/// version of that API group.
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

/// How `check` treats an object.
pub(crate) enum Class {
    /// One of Covenant's kinds, which is validated.
    Ours(Kind),
    /// One of Covenant's kinds with a typo in `apiVersion` or `kind`. It is reported, because skipping it would hide the
    /// typo.
    Misspelled(Finding),
    /// One of Covenant's kind names in a foreign API group. This is only a warning, because another project may have the kind.
    ForeignGroup(Finding),
    /// An object that contracts can refer to, such as a Secret or a workload.
    Fact,
    /// A Secret, workload or similar object with a typo in `apiVersion` or `kind`.
    MisspelledFact(Finding),
    /// Any other object, which is skipped.
    Other,
}

/// Decides from `apiVersion` and `kind` how `check` treats an object.
pub(crate) fn classify(object: &Object) -> Class {
    let api_version = object.api_version();
    let kind = object.kind();
    if let Some(kind) = Kind::of(api_version, kind) {
        Class::Ours(kind)
    } else if let Some(finding) = misspelled(object) {
        Class::Misspelled(finding)
    } else if let Some(finding) = foreign_group(object) {
        Class::ForeignGroup(finding)
    } else if is_fact(api_version, kind) {
        Class::Fact
    } else {
        misspelled_fact(object).map_or(Class::Other, Class::MisspelledFact)
    }
}

fn misspelled(object: &Object) -> Option<Finding> {
    let api_version = object.api_version();
    let kind = object.kind();
    let named = Kind::ALL.into_iter().find(|known| known.as_str() == kind);
    let group = api_version.split('/').next().unwrap_or_default();

    // Tell a wrong `apiVersion` from another project's kind that has the same name as one of ours. Assume a mistake only if
    // the API group is missing or resembles one of Covenant's.
    let is_meant =
        |_: &Kind| !api_version.contains('/') || Kind::ALL.iter().any(|known| is_near(group, known.group()));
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

fn foreign_group(object: &Object) -> Option<Finding> {
    let meant = Kind::ALL.into_iter().find(|known| known.as_str() == object.kind())?;
    let problem = format!(
        "apiVersion {} is not Covenant's, so the object is not checked",
        quote_bounded(object.api_version())
    );
    let remedy = format!("write {}, unless this is another project's {meant}", meant.api_version());
    let finding = Finding::new(Severity::Warning, CheckReason::ForeignGroup.as_str(), &problem, &remedy);
    Some(finding.at(object.place_of(["apiVersion"]).line))
}

/// Returns an error if the object looks like a Secret, SealedSecret, ExternalSecret or workload with a typo in `kind` or
/// `apiVersion`.
pub(crate) fn misspelled_fact(object: &Object) -> Option<Finding> {
    let api_version = object.api_version();
    let kind = object.kind();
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

    let remedy = lookalike_before(given).map_or_else(|| format!("did you mean \"{meant}\"?"), String::from);
    let problem = format!("{field} {} does not exist", quote_bounded(given));
    Some(Finding::unreadable_at(&object.place_of([field]), &problem, &remedy))
}

fn is_fact(api_version: &str, kind: &str) -> bool {
    FACTS.iter().any(|(of_version, of_kind)| kind == *of_kind && is_of(api_version, of_version))
}

/// Whether `api_version` matches `wanted`, which is an exact version (`apps/v1`) or a whole API group (`bitnami.com/`).
fn is_of(api_version: &str, wanted: &str) -> bool {
    if wanted.ends_with('/') { api_version.starts_with(wanted) } else { api_version == wanted }
}

fn is_near(word: &str, known: &str) -> bool {
    nearest(word, std::iter::once(known)).is_some()
}
