//! The cluster to which an object of Flux or Argo CD deploys.

use std::mem::discriminant;

use serde_json::Value;

use crate::rules::scan::word;

/// A cluster, as a deployer names it.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Destination {
    /// The cluster that has the deployer.
    #[default]
    Local,
    /// Argo CD's `destination.name`.
    Name(String),
    /// Argo CD's `destination.server`.
    Server(String),
    /// Flux's `kubeConfig`, as JSON.
    KubeConfig(String),
    /// The manifests do not name the cluster. Holds the parameters that an ApplicationSet took from the names of folders,
    /// such as `prod` for the path `apps/{{name}}`.
    Unknown(Vec<String>),
}

impl Destination {
    /// Reads `spec.destination` of an Application. See [`Self::Unknown`] for `parameters`.
    pub(crate) fn of_application(destination: Option<&Value>, parameters: &[String]) -> Self {
        let known = |field| word(destination, field).filter(|text| !text.contains(['{', '$', '<']));
        match (known("server"), known("name")) {
            (Some("https://kubernetes.default.svc"), _) | (_, Some("in-cluster")) => Self::Local,
            (Some(server), _) => Self::Server(server.trim_end_matches('/').to_owned()),
            (None, Some(name)) => Self::Name(name.to_owned()),
            (None, None) => Self::Unknown(parameters.to_vec()),
        }
    }

    /// Whether both can mean one cluster. The manifests do not say which name belongs to which server.
    pub(crate) fn may_be(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Unknown(_), _) | (_, Self::Unknown(_)) => true,
            (Self::Local, _) | (_, Self::Local) => self == other,
            _ => self == other || discriminant(self) != discriminant(other),
        }
    }
}
