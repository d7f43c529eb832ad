//! Paths in the source of a Flux object.

use crate::cli::input::yaml::Node;

/// Normalizes a path as Flux does. It cannot leave the source, so `../apps` means `apps`.
pub(crate) fn within_source(path: &Node) -> String {
    let mut steps = Vec::new();
    for step in path.text_at(&[]).split('/') {
        match step {
            "" | "." => {}
            ".." => drop(steps.pop()),
            _ => steps.push(step),
        }
    }
    steps.join("/")
}
