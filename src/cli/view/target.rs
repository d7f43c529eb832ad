//! Names an object in messages and in suggested commands.

use std::fmt;

use serde_json::Value;

use crate::api::Kind;
use crate::cli::json::{name_of, namespace_of};
use crate::cli::kinds::short_name;
use crate::format::shell::quote;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Target {
    pub(crate) kind: Kind,
    pub(crate) namespace: Option<String>,
    pub(crate) name: String,
}

impl Target {
    pub(crate) fn new(kind: Kind, namespace: &str, name: &str) -> Self {
        Self { kind, namespace: kind.namespaced().then(|| namespace.to_owned()), name: name.to_owned() }
    }

    pub(crate) fn tenant(namespace: &str, name: &str) -> Self {
        Self::new(Kind::PostgreSQLTenant, namespace, name)
    }

    pub(crate) fn of(kind: Kind, object: &Value) -> Self {
        Self::new(kind, namespace_of(object), name_of(object))
    }

    /// The command line that runs `covenant VERB` on this object.
    pub(crate) fn command(&self, verb: &str) -> String {
        let kind = short_name(self.kind);
        let namespace = self.namespace.as_ref().map(|namespace| format!(" --namespace {}", quote(namespace)));
        format!("covenant {verb} {kind}/{}{}", quote(&self.name), namespace.unwrap_or_default())
    }
}

impl fmt::Display for Target {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(formatter, "{} {namespace}/{}", self.kind, self.name),
            None => write!(formatter, "{} {}", self.kind, self.name),
        }
    }
}
