//! Keeps each folder of the backend from importing a higher one.
//!
//! A call of a method needs no import, so this test does not see it. The compiler refuses such a call only if the method is
//! private to its folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::{imports, modules_in};

const BACKEND: &str = "controller/database/backend";

/// The parts of the backend, lowest first. All of them may use the types in its `mod.rs`.
const LAYERS: &[&str] = &["pool", "inspect", "worker", "secret", "logins", "actions", "run"];

/// The position in `LAYERS` of the part that `module` is in. `None` for the backend's own `mod.rs`.
fn layer_of(module: &Path) -> Option<usize> {
    let part = module.strip_prefix(BACKEND).ok()?.iter().next()?.to_str()?;
    let found = LAYERS.iter().position(|layer| *layer == part);
    Some(found.unwrap_or_else(|| panic!("move {part} into a folder of the backend, or add it to LAYERS")))
}

fn upward_imports(code_of: &BTreeMap<PathBuf, String>) -> Vec<String> {
    let mut wrong = Vec::new();
    for (module, used) in imports(code_of) {
        let Some(own) = layer_of(module) else { continue };
        for other in used {
            if layer_of(other).is_some_and(|layer| layer > own) {
                wrong.push(format!("{} must not use {}", module.display(), other.display()));
            }
        }
    }
    wrong
}

#[test]
fn the_folders_of_the_backend_use_only_lower_layers() {
    let wrong = upward_imports(&modules_in(BACKEND));
    assert!(wrong.is_empty(), "move the shared item to a lower layer:\n{}", wrong.join("\n"));
}

#[test]
fn an_import_from_a_higher_folder_is_found() {
    for (module, import, expected) in [
        ("worker/state", "use crate::controller::database::backend::actions::duplicates::Readings;", 1),
        ("pool", "use super::{worker::Worker, Job};", 1),
        ("logins/disable", "fn queue() { super::super::run::queue::connect() }", 1),
        ("run/queue", "use crate::controller::database::backend::pool::Connection;", 0),
    ] {
        let mut code_of = modules_in(BACKEND);
        code_of.values_mut().for_each(String::clear);
        code_of.insert(Path::new(BACKEND).join(module), import.to_owned());
        assert_eq!(upward_imports(&code_of).len(), expected, "{import}");
    }
}
