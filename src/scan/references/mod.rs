//! Finds the Secrets that an object reads and writes. It works for any kind, because it looks only at the names and shapes
//! of fields.
//!
//! `grammar` defines the rules. `walk` applies them to an object. `schema` applies them to a kind's OpenAPI schema.

mod grammar;
mod ingress;
mod keys;
mod schema;
mod scope;
mod walk;

use serde_json::Value;

pub(crate) use self::grammar::is_skipped_kind;
pub(super) use self::grammar::usual_namespace;
pub(crate) use self::schema::Schema;
use super::makers::Maker;
use super::{ObjectRef, SecretName};

/// How certain it is that a field refers to a Secret, and that the reference matters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Confidence {
    /// The object needs the Secret.
    #[default]
    Sure,
    /// The field names a Secret, but may have no effect, for example because it is in Helm values or in a template.
    MaybeUnused,
    /// The field may hold something else, even a password. It counts as a reference, and is printed, only if a Secret of
    /// that name exists or will be created.
    Weak,
    /// Like `Weak`, but the reference is ignored if a ConfigMap has the same name.
    SecretOrConfigMap,
}

/// A field that names a Secret.
#[derive(Debug)]
pub(super) struct Reference {
    /// The referenced Secret. Its name is not validated, and may be an unexpanded template.
    pub(super) secret: SecretName,
    /// JSON pointer to the field that holds the Secret's name.
    pub(super) path: String,
    /// The Secret keys that the reference asks for, each with its JSON pointer.
    pub(super) keys: Vec<(String, String)>,
    pub(super) confidence: Confidence,
    pub(super) is_optional: bool,
    /// Whether the Secret's namespace is a guess: the reference states none, so the object's own namespace is assumed.
    pub(super) assumes_namespace: bool,
    /// Whether the field is `imagePullSecrets`.
    pub(super) is_for_kubelet: bool,
}

/// The Secrets that one object reads or creates, as found by searching its fields.
#[derive(Debug, Default)]
pub(super) struct Mentions {
    pub(super) references: Vec<Reference>,
    /// The Secrets that the object creates, according to its fields, annotations and embedded manifests.
    pub(super) outputs: Vec<Maker>,
    /// The SecretProviderClasses that the object mounts.
    pub(super) mounted_classes: Vec<SecretName>,
}

impl Mentions {
    pub(super) fn of_object(object: &Value, reference: &ObjectRef) -> Self {
        walk::walk(object, reference)
    }
}

#[cfg(test)]
mod tests;
