//! Finds the Secrets that an object of any kind reads and writes, by the names and shapes of its fields.
//!
//! `grammar` has the rules as data, `walk` applies them to an object, and `schema` to the schema of a kind.

mod grammar;
mod keys;
mod schema;
mod walk;

use serde_json::Value;

pub(crate) use self::grammar::is_skipped_kind;
pub(crate) use self::schema::Schema;
use super::makers::Maker;
use super::{ObjectRef, SecretName};

/// How certain it is that a field refers to a Secret, and that the reference matters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Grade {
    /// The object needs the Secret.
    #[default]
    Sure,
    /// The field names a Secret, but may have no effect: it is in Helm values or in a template for other objects.
    MaybeIdle,
    /// The field may hold something else, even a password. It counts, and is shown, only if such a Secret is made or stored.
    Weak,
    /// Like `Weak`, and it does not count if a ConfigMap has the name.
    SecretOrConfigMap,
}

/// A field that names a Secret.
#[derive(Debug)]
pub(super) struct Reference {
    /// The name may be one that no Secret can have, such as a template.
    pub(super) secret: SecretName,
    /// JSON pointer to the name.
    pub(super) path: String,
    /// The keys that are named beside it, each with its JSON pointer.
    pub(super) keys: Vec<(String, String)>,
    pub(super) grade: Grade,
    pub(super) is_optional: bool,
    /// Whether the namespace is only assumed to be that of the object.
    pub(super) assumes_namespace: bool,
    /// Whether the field is `imagePullSecrets`.
    pub(super) is_for_kubelet: bool,
}

/// What the fields of one object say about Secrets.
#[derive(Debug, Default)]
pub(super) struct Mentions {
    pub(super) references: Vec<Reference>,
    /// The Secrets that its fields, annotations and embedded objects make.
    pub(super) outputs: Vec<Maker>,
    /// The SecretProviderClasses that it mounts.
    pub(super) mounted_classes: Vec<SecretName>,
}

impl Mentions {
    pub(super) fn of_object(object: &Value, reference: &ObjectRef) -> Self {
        walk::walk(object, reference)
    }
}

#[cfg(test)]
mod tests;
