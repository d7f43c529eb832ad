//! Paths in the source of a Flux object.

use path_clean::clean;

use crate::cli::input::yaml::Node;

/// Normalizes a path as Flux does. It cannot leave the source, so `../apps` means `apps`.
pub(crate) fn within_source(path: &Node) -> String {
    let absolute = clean(format!("/{}", path.text_at(&[])));
    absolute.to_string_lossy().trim_start_matches('/').to_owned()
}
