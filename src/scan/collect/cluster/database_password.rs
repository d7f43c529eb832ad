//! Recognises the Secrets from which a database takes its password.
//!
//! The images of PostgreSQL, MySQL, MariaDB and MongoDB read that variable only when their volume is empty. If the Secret
//! changes later, the database keeps its old password, and a restart gives its clients a password that does not work.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::scan::{ObjectRef, SecretName, items_at, word_at};

/// What to do before a restart, if a database takes its password from the Secret.
pub(crate) const CHANGE_PASSWORD_FIRST: &str = "a database takes its password from this Secret, but keeps the old one in \
    its volume. If the password changed, first set it in the database or restore the old one, and only then restart";

const VARIABLE_PREFIXES: [&str; 4] = ["POSTGRES_", "MYSQL_", "MARIADB_", "MONGO_INITDB_"];
const IMAGES: [&str; 4] = ["postgres", "mysql", "mariadb", "mongo"];

/// For each Secret, the keys that a workload with a persistent volume takes as a database's password. `None` stands for all
/// keys, as with `envFrom`.
#[derive(Debug, Default)]
pub(crate) struct DatabasePasswords(BTreeMap<SecretName, BTreeSet<Option<String>>>);

impl DatabasePasswords {
    pub(crate) fn add(&mut self, object: &Value, reference: &ObjectRef) {
        if !matches!(reference.kind.as_str(), "Deployment" | "StatefulSet") || !is_persistent(object) {
            return;
        }
        for (name, key) in items_at(object, "/spec/template/spec/containers").flat_map(passwords) {
            let secret = SecretName::new(&reference.namespace, name);
            self.0.entry(secret).or_default().insert(key.map(str::to_owned));
        }
    }

    /// Whether any key of `secret` is a database's password.
    pub(crate) fn are_in(&self, secret: &SecretName) -> bool {
        self.0.contains_key(secret)
    }

    pub(crate) fn has_key(&self, secret: &SecretName, key: &str) -> bool {
        let is_it = |taken: &Option<String>| taken.as_ref().map_or_else(|| is_password(key), |it| it == key);
        self.0.get(secret).is_some_and(|taken| taken.iter().any(is_it))
    }
}

fn is_persistent(workload: &Value) -> bool {
    let mut volumes = items_at(workload, "/spec/template/spec/volumes");
    items_at(workload, "/spec/volumeClaimTemplates").next().is_some()
        || volumes.any(|volume| volume.get("persistentVolumeClaim").is_some())
}

/// The Secrets and keys that `container` takes as a database's password.
fn passwords(container: &Value) -> Vec<(&str, Option<&str>)> {
    let mut found = Vec::new();
    for variable in items_at(container, "/env") {
        if word_at(variable, "/name").is_some_and(is_password)
            && let Some(name) = word_at(variable, "/valueFrom/secretKeyRef/name")
        {
            found.push((name, word_at(variable, "/valueFrom/secretKeyRef/key")));
        }
    }

    // `envFrom` does not show the names of the variables, so the image has to tell.
    let image = word_at(container, "/image").and_then(|image| image.rsplit('/').next()).unwrap_or_default();
    if IMAGES.iter().any(|database| image.starts_with(database)) {
        let names = items_at(container, "/envFrom").filter_map(|source| word_at(source, "/secretRef/name"));
        found.extend(names.map(|name| (name, None)));
    }
    found
}

fn is_password(variable: &str) -> bool {
    variable.ends_with("_PASSWORD") && VARIABLE_PREFIXES.iter().any(|prefix| variable.starts_with(prefix))
}
