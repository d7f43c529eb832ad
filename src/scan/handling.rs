//! Describes which tool applies an object, and how.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::SecretName;
use super::redraw::Redrawn;
use crate::api::postgresql_tenant::delivery::placeholders;

/// How the Flux Kustomization that deploys an object treats it. All is false if no Kustomization is known to deploy it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Handling {
    /// The Kustomization has `force: true`.
    pub(crate) is_forced: bool,
    /// The Kustomization has no `decryption`.
    pub(crate) lacks_decryption: bool,
    /// The Kustomization's `postBuild` takes a placeholder in a Tenant's `delivery.keys` for its own variable.
    pub(crate) loses_placeholders: bool,
}

/// The tool that applies a root. It decides what hooks and waves mean.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Installer {
    /// Hooks and waves mean nothing, as in a Flux Kustomization.
    #[default]
    Unordered,
    Helm,
    ArgoCd,
    /// Nothing deploys the chart. Helm is assumed, except for objects with annotations of Argo CD.
    AnyForChart,
    /// Nothing deploys the folder. Only annotations of Argo CD count.
    AnyForFolder,
    /// Like `AnyForChart`, for files from the command line. They may hold several releases.
    Unknown,
}

/// How one manifest reaches the cluster.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Deployment<'a> {
    /// The kind and name of the object that applies the manifest. Empty if none is known.
    pub(crate) by: &'a str,
    pub(crate) handling: Handling,
    /// Whether the object is a Secret that SOPS encrypted, and that is applied without decryption.
    pub(crate) stays_encrypted: bool,
    pub(crate) substitution: Option<&'a Substitution>,
    pub(crate) redrawn: Option<&'a Redrawn>,
}

/// The variables that Flux misses in one manifest. Only recorded if all keys of all sources are known.
#[derive(Debug)]
pub(crate) struct Substitution {
    /// The variables that the manifest names, with or without a default, and that no source defines.
    pub(crate) undefined: BTreeSet<String>,
    /// The variables that Secrets define, each with its Secret.
    pub(crate) secret_keys: Rc<BTreeMap<String, SecretName>>,
}

/// Whether Flux would substitute one of Covenant's placeholders in `template`. It does not if the `$` is doubled.
pub(crate) fn has_exposed_placeholder(template: &str) -> bool {
    let unescaped = template.replace("$$", "");
    placeholders().any(|name| unescaped.contains(&format!("${{{name}}}")))
}
