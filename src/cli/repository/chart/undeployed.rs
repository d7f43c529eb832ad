//! Makes up the releases of a chart that nothing in the repository deploys.

use std::collections::{BTreeSet, HashSet};

use super::load;
use super::model::VALUES;
use super::release::{DEFAULTS, Release, Values};
use crate::cli::input::yaml::Node;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::segments::{ancestors, below, join};
use crate::scan::roots::DEFAULT_RELEASE;

/// The kinds of Argo CD and Flux that deploy something.
const DEPLOYERS: [&str; 3] = ["kind: Application", "kind: HelmRelease", "kustomize.toolkit.fluxcd.io/"];

/// Selects the charts that can be installed by themselves: no libraries, and no dependencies of another chart in `folders`.
pub(crate) fn top_level(loader: &mut Loader<'_>, folders: BTreeSet<String>) -> Vec<String> {
    let charts: Vec<_> = folders.iter().map(|folder| load::chart(loader, folder)).collect();
    let subcharts = charts.iter().flat_map(|chart| chart.with_subcharts().into_iter().skip(1));
    let subcharts: HashSet<&str> = subcharts.map(|chart| chart.folder.as_str()).collect();
    let installable = charts.iter().filter(|chart| {
        chart.metadata.text_at(&["type"]) != "library" && !subcharts.contains(chart.folder.as_str())
    });
    installable.map(|chart| chart.folder.clone()).collect()
}

/// Whether `file` is read as part of a chart, and so is not a manifest of its own.
pub(crate) fn is_part(loader: &mut Loader<'_>, file: &str) -> bool {
    ancestors(file).skip(1).any(|folder| {
        let path = below(file, folder).unwrap_or_default();
        let is_chart_file =
            path.starts_with("templates/") || matches!(path, "Chart.yaml" | VALUES) || is_variant(path);
        is_chart_file && load::is_chart(&mut loader.paths, folder)
    })
}

/// Whether rendering the chart may yield objects that deploy other charts or folders.
pub(crate) fn may_deploy(loader: &mut Loader<'_>, folder: &str) -> bool {
    let chart = load::chart(loader, folder);
    let mut files = chart.with_subcharts().into_iter().flat_map(|it| it.templates().chain(it.helpers()));
    files.any(|file| loader.text(file).is_ok_and(|text| DEPLOYERS.iter().any(|kind| text.contains(kind))))
}

/// Whether the chart has values files for environments or tests.
pub(crate) fn has_variants(loader: &mut Loader<'_>, folder: &str) -> bool {
    load::chart(loader, folder).files.keys().any(|path| is_variant(path))
}

/// Whether the chart has a `values-*.yaml`. Its bare defaults are then probably no environment.
pub(crate) fn has_environments(loader: &mut Loader<'_>, folder: &str) -> bool {
    load::chart(loader, folder).files.keys().any(|path| is_variant(path) && !path.contains('/'))
}

/// Returns one release with the chart's defaults, and one for each values file of an environment or a test.
pub(crate) fn undeployed(loader: &mut Loader<'_>, folder: &str) -> Vec<Release> {
    let chart = load::chart(loader, folder);
    let defaults = Release {
        chart: folder.to_owned(),
        at: Node::in_file(loader.paths.location.display(&join(folder, "Chart.yaml"))),
        // A release that is named after its chart would hide mistakes in the names of objects.
        name: DEFAULT_RELEASE.to_owned(),
        // A bootstrap chart may name this one, but with an environment that comes from outside the repository.
        namespace: loader.charts.used.get(folder).cloned().flatten(),
        can_look_up: true,
        variant: Some(DEFAULTS.to_owned()),
        ..Release::default()
    };

    let mut variants: Vec<_> = chart.files.iter().filter(|(path, _)| is_variant(path)).collect();
    // Of several links to one file, keep the one next to `values.yaml`.
    variants.sort_by_key(|(path, _)| path.contains('/'));

    let mut seen: HashSet<&String> = chart.files.get(VALUES).into_iter().collect();
    let mut releases = vec![defaults.clone()];
    for (path, file) in variants.into_iter().filter(|(_, file)| seen.insert(file)) {
        let at = Node::in_file(loader.paths.location.display(file));
        let values = Values::File { folder: folder.to_owned(), path: at.with_text(path), is_optional: false };
        releases.push(Release { values: vec![values], variant: Some(path.clone()), ..defaults.clone() });
    }
    releases
}

/// Whether a path in a chart is `values-*.yaml` or `ci/*values.yaml`.
pub(crate) fn is_variant(path: &str) -> bool {
    let Some(stem) = path.strip_suffix(".yaml").or_else(|| path.strip_suffix(".yml")) else { return false };
    match stem.split_once('/') {
        None => stem.starts_with("values-"),
        Some((folder, name)) => folder == "ci" && name.ends_with("values") && !name.contains('/'),
    }
}
