//! Looks up the sources of an Application, and their repositories.

use crate::cli::input::yaml::Node;
use crate::cli::repository::deployment::{Origin, stated};
use crate::cli::repository::resource::Resource;

/// Argo CD ignores `source` if there are `sources`.
pub(crate) fn sources(spec: &Node) -> &[Node] {
    match spec.items_at(&["sources"]) {
        [] => spec.get("source").map_or_default(std::slice::from_ref),
        sources => sources,
    }
}

pub(crate) fn origin(source: &Node) -> Origin {
    Origin::of_url(source.text_at(&["repoURL"]))
}

/// The `path` of a source that takes a folder from Git.
pub(crate) fn git_path(source: &Node) -> Option<&Node> {
    if stated(source, &["chart"]).is_some() {
        return None;
    }
    stated(source, &["path"])
}

/// Splits a path such as `$values/web/values.yaml` into the repository of the source with that `ref`, and the path there.
pub(crate) fn referenced_file<'a>(application: &Resource, written: &'a str) -> Option<(Origin, &'a str)> {
    let (name, path) = written.strip_prefix('$')?.split_once('/')?;
    let source = sources(application.node.get("spec")?).iter().find(|it| it.text_at(&["ref"]) == name)?;
    Some((origin(source), path))
}
