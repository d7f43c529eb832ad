//! The context that a field inherits during the walk, and what it means for the names and namespaces written there.

use super::Confidence;
use super::grammar::Meaning;
use crate::format::is_dns_label;
use crate::scan::SecretName;

/// The context that a field inherits from its enclosing fields.
#[derive(Clone, Copy, Default)]
pub(super) struct Scope<'a> {
    /// The API group of the object that has the field. An embedded manifest has its own.
    pub(super) group: &'a str,
    pub(super) namespace: &'a str,
    /// The name of the Helm release, set only inside Helm values.
    pub(super) release: Option<&'a str>,
    pub(super) may_be_unused: bool,
    pub(super) below: Below,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Below {
    #[default]
    Other,
    /// Inside a cloud provider's secret store settings, where a "secret" is not a Kubernetes Secret.
    OtherStore,
    /// Inside a `configMaps` field, where `{name, key}` refers to a ConfigMap.
    ConfigMaps,
    /// Inside a field that describes outputs, where every name is a Secret that the object writes.
    Output,
}

pub(super) const fn confidence(meaning: Meaning, scope: Scope<'_>) -> Confidence {
    match meaning {
        Meaning::Sure if scope.may_be_unused => Confidence::MaybeUnused,
        Meaning::Sure => Confidence::Sure,
        Meaning::SecretOrConfigMap => Confidence::SecretOrConfigMap,
        Meaning::Weak | Meaning::Output => Confidence::Weak,
    }
}

/// Resolves a namespace that is written in a manifest. Returns `ANY_NAMESPACE` for an invalid name, such as an unexpanded
/// variable.
pub(super) fn valid_namespace<'a>(written: &'a str, scope: Scope<'a>) -> &'a str {
    if written == scope.namespace || written.contains(".Release.Namespace") {
        scope.namespace
    } else if is_dns_label(written) {
        written
    } else {
        SecretName::ANY_NAMESPACE
    }
}

/// Replaces `{{ .Release.Name }}`, which many charts expand in their values.
pub(super) fn expand_release_name(name: &str, scope: Scope<'_>) -> String {
    let filled = || {
        let (before, rest) = name.split_once("{{")?;
        let (action, after) = rest.split_once("}}")?;
        if action.trim_matches([' ', '-', '$']) != ".Release.Name" {
            return None;
        }
        Some(format!("{before}{}{after}", scope.release?))
    };
    filled().unwrap_or_else(|| name.to_owned())
}
