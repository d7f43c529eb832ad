//! Reads what can be known of a release without Helm.
//!
//! Values that no template has consumed become an object of kind `HelmValues`, which is never applied. The names of their
//! fields often tell what they refer to.

use serde_json::json;

use super::model::{Chart, Dependency, Source};
use super::release::Release;
use crate::cli::input::yaml::{Dialect, Node};
use crate::cli::repository::kustomize::Build;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::problem::{ProblemKind, message};
use crate::cli::repository::resource::Resource;
use crate::go::quote::quote_bounded;

/// An enabled dependency that is not in the repository.
pub(crate) struct Absent<'a> {
    dependency: &'a Dependency,
    /// The keys that lead to its values.
    path: Vec<&'a str>,
}

impl<'a> Absent<'a> {
    /// The paths of the values for which the dependency may have defaults, including those that its parent imports.
    pub(crate) fn paths_of_defaults(&self) -> Vec<Vec<&'a str>> {
        let parent = self.path.split_last().map_or_default(|(_, parent)| parent);
        let imports = self.dependency.entry.items_at(&["import-values"]).iter().map(|import| {
            let target = import.text_at(&["parent"]).split('.').filter(|key| !key.is_empty());
            parent.iter().copied().chain(target).collect()
        });
        imports.chain([self.path.clone()]).collect()
    }
}

/// Finds the enabled dependencies that are not in the repository, at any depth. `values` includes the chart's defaults.
pub(crate) fn absent_dependencies<'a>(chart: &'a Chart, values: &Node) -> Vec<Absent<'a>> {
    let mut absent = Vec::new();
    for (chart, path) in chart.enabled_charts(values) {
        for dependency in chart.enabled_dependencies(values, &path) {
            if matches!(dependency.source, Source::Absent) {
                absent.push(Absent { dependency, path: [path.as_slice(), &[dependency.key()]].concat() });
            }
        }
    }
    absent
}

/// Adds the values of the absent dependencies to a rendered release, and a note for each.
pub(crate) fn add_absent(build: &mut Build, release: &Release, values: &Node, absent: &[Absent<'_>]) {
    let mut unconsumed = values.with_entries([]);
    for Absent { dependency, path } in absent {
        let name = quote_bounded(&dependency.name);
        let summary = format!(
            "the dependency {name} is not in the repository, so only its values are read, and its templates are not checked"
        );
        build.report(
            ProblemKind::Dependency,
            &dependency.entry,
            message(summary, "run helm dependency build first"),
        );
        if let Some(own) = values.field(path) {
            unconsumed = unconsumed.with_field(path, own.clone());
        }
    }
    if !absent.is_empty() {
        build.resources.push(values_object(release, unconsumed, absent));
    }
}

/// Whether all objects of the chart can be read without Helm, apart from those of absent dependencies.
pub(crate) fn is_plain(loader: &Loader<'_>, chart: &Chart) -> bool {
    chart.dependencies.iter().all(|it| matches!(it.source, Source::Absent))
        && chart.templates().all(|file| is_plain_template(loader, file))
}

fn is_plain_template(loader: &Loader<'_>, file: &str) -> bool {
    loader.text(file).is_ok_and(|text| !text.contains("{{"))
}

/// Adds all values of a release, and the objects of those templates that are plain YAML.
pub(crate) fn add_all(
    loader: &mut Loader<'_>,
    build: &mut Build,
    release: &Release,
    chart: &Chart,
    values: &Node,
) {
    for file in chart.templates() {
        if is_plain_template(loader, file) {
            let (objects, problems) = loader.parse_as(file, Dialect::Helm).objects();
            build.resources.extend(objects);
            if problems.is_empty() {
                build.mark_read(loader.paths.location.display(file));
            }
        }
    }
    build.resources.push(values_object(release, values.clone(), &absent_dependencies(chart, values)));
}

/// Adds an object without values for a release that has no other. It shows the namespace that the release ends up in.
pub(crate) fn add_empty(build: &mut Build, release: &Release) {
    build.resources.push(values_object(release, release.at.with_entries([]), &[]));
}

fn values_object(release: &Release, values: Node, absent: &[Absent<'_>]) -> Resource {
    let names = absent.iter().flat_map(|it| [it.dependency.name.as_str(), it.dependency.key()]);
    let object = json!({
        "apiVersion": "builtin",
        "kind": "HelmValues",
        "metadata": {"name": release.name},
        "releaseName": release.name,
        "absentCharts": names.collect::<Vec<_>>(),
    });
    Resource::generated(release.at.with_value(object).with("values", values))
}
