//! Gives a Secret the values that Flux leaves of it, if they use variables that no source defines.

use super::resource::Resource;
use super::root::Root;
use crate::cli::budget;
use crate::cli::input::object::Object;
use crate::cli::input::yaml::Node;
use crate::scan::{ObjectRef, steps};

/// What Flux's `postBuild` does to the values of a Secret.
#[derive(Default)]
pub(crate) struct FluxValues {
    /// Whether it fills a value in from a source that was not read.
    pub(crate) is_filled: bool,
    /// The path of each value that loses an undefined variable, with a description of that.
    pub(crate) emptied: Vec<(Vec<String>, String)>,
}

impl Root {
    /// Each object as its deployer applies it.
    pub(crate) fn applied_objects(&self) -> impl Iterator<Item = (Object, FluxValues)> {
        let fitting =
            self.resources.iter().take_while(|object| budget::make_room(object.node.weight()).is_ok());
        fitting.map(|object| {
            let mut node = object.node.clone();
            let mut values = FluxValues::default();
            if object.kind() == "Secret" {
                values.is_filled = has_unknown_value(object);
                values.emptied = self.empty_undefined_variables(object, &mut node);
            }
            (object.to_object_with(node), values)
        })
    }

    /// Removes the undefined variables of `secret` from the values in `node`. Returns [`FluxValues::emptied`].
    fn empty_undefined_variables(&self, secret: &Resource, node: &mut Node) -> Vec<(Vec<String>, String)> {
        let substitution = secret.substitution.as_ref().filter(|_| !self.unknowns.may_change_objects());
        let Some(substitution) = substitution else { return Vec::new() };
        let reference = ObjectRef {
            api_version: secret.api_version().to_owned(),
            kind: secret.kind().to_owned(),
            name: secret.name().to_owned(),
            ..ObjectRef::default()
        };

        let mut emptied = Vec::new();
        for value in substitution.emptied_values(&reference) {
            let field: Vec<_> = steps(value.field).into_iter().flatten().collect();
            let path: Vec<_> = field.iter().map(String::as_str).collect();
            let Some(old) = node.field(&path) else { continue };

            let without = |text: String, name: &&str| text.replace(&format!("${{{name}}}"), "");
            let text = value.variables.iter().fold(old.text_at(&[]).to_owned(), without);
            *node = node.with_field(&path, old.with_text(&text));
            emptied.push((field, value.summary(&reference, &substitution.sources)));
        }
        emptied
    }
}

fn has_unknown_value(secret: &Resource) -> bool {
    let is_unknown =
        |text: &str| secret.unknown_variables.iter().any(|name| text.contains(&format!("${{{name}")));
    let mut entries = ["data", "stringData"].into_iter().flat_map(|map| secret.node.entries_at(&[map]));
    entries.any(|(_, value)| value.text().is_some_and(is_unknown))
}
