//! Collects the variables that Flux cannot substitute, and the variables that containers get from Secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use crate::scan::handling::Substitution;
use crate::scan::{ObjectRef, SecretName, word, word_at};

/// Empty unless Flux substitutes variables in the root.
#[derive(Debug, Default)]
pub(crate) struct Substitutions {
    /// The objects that use a variable which no known source defines, by `ObjectRef::id`.
    pub(crate) incomplete: BTreeMap<usize, (ObjectRef, Rc<Substitution>)>,
    /// The Secrets from which each variable is taken with `secretKeyRef`, in a Pod template or in Helm values.
    pub(crate) from_keys: BTreeMap<String, BTreeSet<SecretName>>,
    /// The names of the Secrets whose keys `envFrom` takes with a prefix, each with its prefixes.
    pub(crate) prefixes: BTreeMap<String, BTreeSet<String>>,
}

impl Substitutions {
    pub(crate) fn add(&mut self, object: &Value, reference: &ObjectRef, substitution: &Rc<Substitution>) {
        if !substitution.undefined.is_empty() {
            self.incomplete.insert(reference.id, (reference.clone(), Rc::clone(substitution)));
        }
        let namespace = word_at(object, "/spec/targetNamespace").unwrap_or(&reference.namespace);
        self.add_variables("", object, namespace);
    }

    /// Whether `object` uses the variable `name`, and no known source defines it.
    pub(crate) fn is_undefined_in(&self, object: &ObjectRef, name: &str) -> bool {
        self.incomplete.get(&object.id).is_some_and(|(_, it)| it.undefined.contains_key(name))
    }

    /// Searches `value`, whose key in its parent is `field`. Many charts take a variable's name from that key.
    fn add_variables(&mut self, field: &str, value: &Value, namespace: &str) {
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.add_variables("", item, namespace)),
            Value::Object(fields) => {
                let source = fields.get("valueFrom").unwrap_or(value);
                if let Some(secret) = word(source.get("secretKeyRef"), "name") {
                    let name = word(Some(value), "name").unwrap_or(field);
                    self.from_keys
                        .entry(name.to_owned())
                        .or_default()
                        .insert(SecretName::new(namespace, secret));
                } else if let Some(secret) = word(fields.get("secretRef"), "name")
                    && let Some(prefix) = word(Some(value), "prefix")
                {
                    self.prefixes.entry(secret.to_owned()).or_default().insert(prefix.to_owned());
                } else {
                    fields.iter().for_each(|(field, value)| self.add_variables(field, value, namespace));
                }
            }
            _ => {}
        }
    }
}
