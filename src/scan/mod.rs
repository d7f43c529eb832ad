//! The rules of `covenant scan`, which finds broken references to Secrets without needing a SecretContract.
//!
//! - A *user* is an object that refers to a Secret, such as a Deployment.
//! - A *maker* is an object that creates a Secret or writes keys into it, such as an ExternalSecret.
//! - The *input* is the scanned manifests. A *stored* object comes from the cluster instead.
//! - A *root* is a set of manifests that is applied as one unit. An [`Estate`] holds the objects of one root.
//! - A [`Row`] has the users and makers of one Secret.
//!
//! Data passes once through three stages, which `evaluate` connects:
//!
//! 1. **Collect** facts. `collect` reads each object, `roots` links the roots of a repository, and `base` compares them with
//!    an earlier revision. None of them makes a finding.
//! 2. **Check.** Each module in `checks` reads the facts and reports one kind of mistake. No check sees another's findings.
//! 3. **Grade.** `grade` alone drops a finding or changes its severity, for unknowns, `--base`, `--complete` and `ignore`.
//!
//! Malformed manifests, such as a Secret with invalid base64, are errors of the input. The caller reports and grades those.

pub(crate) mod base;
mod checks;
pub(crate) mod collect;
mod contracts;
mod declaration;
mod estate;
mod evaluate;
mod finding;
pub(crate) mod grade;
pub(crate) mod handling;
pub(crate) mod makers;
mod pointer;
pub(crate) mod redact;
pub(crate) mod redraw;
pub(crate) mod references;
pub(crate) mod roots;
mod similar;
pub(crate) mod sops;
pub(crate) mod template;
pub(crate) mod topology;
pub(crate) mod unknown;

use std::fmt;

use serde_json::Value;

pub(crate) use self::collect::Settings;
pub(crate) use self::collect::row::{Evaluation, Presence, Row};
pub(crate) use self::collect::tally::Tally;
pub(crate) use self::collect::user::{Use, User, Way};
pub(crate) use self::contracts::{Contract, Generated, Omission, generate};
pub(crate) use self::declaration::{Declaration, Declarations};
pub(crate) use self::estate::Estate;
pub(crate) use self::evaluate::Evaluated;
pub(crate) use self::finding::Finding;
pub use self::finding::ScanReason;
pub(crate) use self::pointer::{step, steps, value_at};
pub(crate) use self::similar::without_hash;
use crate::api::Kind;
use crate::api::raw::{self, word};
use crate::go::quote::{quote_bounded, visible};

/// Namespace and name of a Secret.
#[derive(Clone, Debug, serde::Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub(crate) struct SecretName {
    /// The Secret's namespace, or [`Self::ANY_NAMESPACE`] if it is unknown.
    pub(crate) namespace: String,
    /// The Secret's name.
    pub(crate) name: String,
}

impl SecretName {
    /// The placeholder for an unknown namespace. For example, an operator may read a Secret from its own namespace, which
    /// the reference does not state.
    pub(crate) const ANY_NAMESPACE: &'static str = "*";

    /// Whether the Secret's namespace is unknown.
    pub(crate) fn is_anywhere(&self) -> bool {
        self.namespace == Self::ANY_NAMESPACE
    }

    /// Identifies the Secret `name` in `namespace`.
    pub(crate) fn new(namespace: &str, name: &str) -> Self {
        Self { namespace: namespace.to_owned(), name: name.to_owned() }
    }
}

/// Formats the name as `Secret "web"`, without the namespace.
impl fmt::Display for SecretName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Secret {}", quote_bounded(redact::name(&self.name)))
    }
}

/// Identifies a scanned object, from a manifest or from the cluster.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub(crate) struct ObjectRef {
    /// The object's namespace.
    pub(crate) namespace: String,
    /// The object's kind.
    pub(crate) kind: String,
    /// The object's name, or its `generateName` if it has no name.
    pub(crate) name: String,
    /// The object's `apiVersion`.
    pub(crate) api_version: String,
    /// A number that the caller assigns, and later uses to look up the object's file and line.
    pub(crate) id: usize,
}

impl ObjectRef {
    /// Creates a reference to `object`. `namespace` is the default for an object that does not set one.
    pub(crate) fn new(object: &Value, namespace: &str, id: usize) -> Self {
        let metadata = raw::object(Some(object), "metadata");
        Self {
            namespace: word(metadata, "namespace").unwrap_or(namespace).to_owned(),
            kind: raw::string(Some(object), "kind"),
            name: word(metadata, "name").map_or_else(|| raw::string(metadata, "generateName"), str::to_owned),
            api_version: raw::string(Some(object), "apiVersion"),
            id,
        }
    }

    /// The object's API group; empty for the core group.
    pub(crate) fn group(&self) -> &str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }

    pub(crate) fn printable_name(&self) -> &str {
        redact::object_name(&self.kind, &self.name)
    }

    /// Whether SOPS has encrypted a part of the object's identity.
    fn is_encrypted(&self) -> bool {
        [&self.api_version, &self.kind, &self.namespace, &self.name].iter().any(|text| text.contains("ENC["))
    }

    fn is_tenant(&self) -> bool {
        Kind::of(&self.api_version, &self.kind) == Some(Kind::PostgreSQLTenant)
    }

    /// Whether this is an ExternalSecret of the External Secrets Operator.
    fn is_external_secret(&self) -> bool {
        self.kind == "ExternalSecret" && self.group() == "external-secrets.io"
    }

    /// The object's API group, kind, namespace and name. Manifests with the same identity define the same object.
    pub(crate) fn identity(&self) -> Identity {
        [self.group(), &self.kind, &self.namespace, &self.name].map(str::to_owned)
    }
}

/// An object's API group, kind, namespace and name.
pub(crate) type Identity = [String; 4];

/// Formats the reference as `Deployment "web"`, without the namespace.
impl fmt::Display for ObjectRef {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", visible(&self.kind), quote_bounded(self.printable_name()))
    }
}

/// The string at a JSON pointer; `None` if it is missing or empty.
fn word_at<'a>(value: &'a Value, pointer: &str) -> Option<&'a str> {
    value_at(value, pointer)?.as_str().filter(|text| !text.is_empty())
}

/// The items of the list at a JSON pointer.
fn items_at<'a>(value: &'a Value, pointer: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    value_at(value, pointer).and_then(Value::as_array).into_iter().flatten()
}

/// The entries of the map at a JSON pointer.
fn entries_at<'a>(
    value: &'a Value,
    pointer: &str,
) -> impl Iterator<Item = (&'a String, &'a Value)> + use<'a> {
    value_at(value, pointer).and_then(Value::as_object).into_iter().flatten()
}

/// The keys of the map at a JSON pointer.
fn keys_at<'a>(value: &'a Value, pointer: &str) -> impl Iterator<Item = &'a String> + use<'a> {
    entries_at(value, pointer).map(|(key, _)| key)
}

fn is_true(value: &Value, pointer: &str) -> bool {
    value_at(value, pointer) == Some(&Value::Bool(true))
}
