//! Gives a Secret the values that Flux leaves of it, if they use variables that no source defines.

use super::root::Root;
use crate::scan::{ObjectRef, steps};

impl Root {
    /// Removes the undefined variables from the values of each Secret. For each such value, the Secret gets an annotation whose
    /// name begins with `prefix`. It has the value's position, and describes the problem.
    pub(crate) fn empty_undefined_variables(&mut self, prefix: &str) {
        if self.unknowns.may_change_objects() {
            return;
        }
        for secret in self.resources.iter_mut().filter(|object| object.kind() == "Secret") {
            let Some(substitution) = secret.substitution.clone() else { continue };
            let reference = ObjectRef {
                api_version: secret.api_version().to_owned(),
                kind: secret.kind().to_owned(),
                name: secret.name().to_owned(),
                ..ObjectRef::default()
            };

            for (index, value) in substitution.emptied_values(&reference).iter().enumerate() {
                let path: Vec<_> = steps(value.field).into_iter().flatten().collect();
                let path: Vec<_> = path.iter().map(String::as_str).collect();
                let Some(old) = secret.node.field(&path).cloned() else { continue };

                let without = |text: String, name: &&str| text.replace(&format!("${{{name}}}"), "");
                let text = value.variables.iter().fold(old.text_at(&[]).to_owned(), without);
                let mark = ["metadata", "annotations", &format!("{prefix}{index}")];
                let problem = old.with_text(&value.summary(&reference, &substitution.sources));
                secret.node = secret.node.with_field(&path, old.with_text(&text)).with_field(&mark, problem);
            }
        }
    }
}
