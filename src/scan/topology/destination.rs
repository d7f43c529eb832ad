//! The cluster to which an object of Flux or Argo CD deploys.

use std::mem::discriminant;

use serde_json::Value;

use super::Selection;
use crate::scan::word;

/// A cluster, as a deployer names it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Destination {
    /// The cluster that has the deployer.
    Local,
    /// Argo CD's `destination.name`.
    Name(String),
    /// Argo CD's `destination.server`.
    Server(String),
    /// Flux's `kubeConfig`, as JSON. Its Secret is in `namespace`, so the same name may mean another cluster elsewhere.
    KubeConfig { config: String, namespace: String },
    /// The clusters of a generator that was not run.
    Selected(Selection),
    /// A destination that is missing or has a placeholder, as it is written.
    Unreadable(String),
}

/// Any cluster.
impl Default for Destination {
    fn default() -> Self {
        Self::Selected(Selection::default())
    }
}

impl Destination {
    /// Reads `spec.destination` of an Application. `selection` is set if a generator that was not run fills it in.
    pub(crate) fn of_application(destination: Option<&Value>, selection: Option<Selection>) -> Self {
        let known = |field| word(destination, field).filter(|text| !text.contains(['{', '$', '<']));
        let server = known("server").map(|url| url.trim_end_matches('/').trim_end_matches(":443"));
        match (server, known("name")) {
            (Some("https://kubernetes.default.svc" | "https://kubernetes.default.svc.cluster.local"), _)
            | (_, Some("in-cluster")) => Self::Local,
            (Some(server), _) => Self::Server(server.to_owned()),
            (None, Some(name)) => Self::Name(name.to_owned()),
            (None, None) => {
                let written = word(destination, "server").or(word(destination, "name")).unwrap_or_default();
                selection.map_or_else(|| Self::Unreadable(written.to_owned()), Self::Selected)
            }
        }
    }

    /// Reads `spec.kubeConfig` of an object of Flux in `namespace`.
    pub(crate) fn of_flux(config: Option<&Value>, namespace: &str) -> Self {
        config.map_or(Self::Local, |it| Self::KubeConfig {
            config: it.to_string(),
            namespace: namespace.to_owned(),
        })
    }

    /// Argo CD's name or server of the cluster.
    pub(crate) fn name(&self) -> Option<&str> {
        match self {
            Self::Name(name) | Self::Server(name) => Some(name),
            _ => None,
        }
    }

    /// Whether this is one cluster, and the deployer says which.
    pub(crate) const fn is_known(&self) -> bool {
        !matches!(self, Self::Selected(_) | Self::Unreadable(_))
    }

    /// Whether both can mean one cluster. The manifests do not say which name belongs to which server.
    pub(super) fn may_be(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Selected(own), Self::Selected(other)) => own.may_overlap(other),
            (Self::Unreadable(_), _) | (_, Self::Unreadable(_)) => self == other,
            (Self::Selected(_), _) | (_, Self::Selected(_)) => true,
            (Self::KubeConfig { config, .. }, Self::KubeConfig { config: other, .. }) => config == other,
            (Self::Local, _) | (_, Self::Local) => self == other,
            _ => self == other || discriminant(self) != discriminant(other),
        }
    }

    /// Whether each is one remote cluster, but they are written in different ways, as a name and a server are.
    pub(super) fn differs_in_form_from(&self, other: &Self) -> bool {
        let is_remote = |it: &Self| it.is_known() && *it != Self::Local;
        is_remote(self) && is_remote(other) && discriminant(self) != discriminant(other)
    }

    /// Whether both may be one cluster after all. A deployer's own cluster has other names too, a cluster can have two
    /// kubeconfigs, and a placeholder can become anything.
    pub(super) const fn may_be_alias_of(&self, other: &Self) -> bool {
        matches!(
            (self, other),
            (Self::Local | Self::Unreadable(_), _)
                | (_, Self::Local | Self::Unreadable(_))
                | (Self::KubeConfig { .. }, Self::KubeConfig { .. })
        )
    }
}
