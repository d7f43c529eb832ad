//! Classifies a *plain* file: a YAML or JSON file that no kustomization lists.

use super::loader::Loader;
use super::problem::{Problem, ProblemKind};
use super::resource::Resource;
use super::segments::{ancestors, file_name, parent};

pub enum Plain {
    /// A manifest, or an encrypted file that may be one.
    Manifest { objects: Vec<Resource>, problems: Vec<Problem> },
    /// A Helm template. Holds the folder of its chart.
    ChartTemplate(String),
    /// A file that cannot be read as text, so it is unknown whether it is a manifest.
    Unreadable(Vec<Problem>),
    /// A file that is not a Kubernetes manifest, such as another tool's configuration.
    Other,
}

pub fn read(loader: &mut Loader<'_>, file: &str) -> Plain {
    let chart = chart_of(loader, file);
    if let Some(chart) = chart.filter(|_| loader.text(file).is_ok_and(|text| text.contains("{{"))) {
        return Plain::ChartTemplate(chart.to_owned());
    }
    let Some(parsed) = loader.parse_found(file) else { return Plain::Other };
    let (mut objects, problems) = parsed.objects();
    if !parsed.is_manifest && !problems.iter().any(|problem| problem.kind != ProblemKind::Syntax) {
        return if problems.is_empty() { Plain::Other } else { Plain::Unreadable(problems) };
    }
    // Treat a document as an object if it has two of these three fields. One is not enough: Chart.yaml has apiVersion, and a
    // values file may have kind. Requiring all three would hide a misspelled field, which the caller should report.
    let is_field_of_object =
        |key: &str| ["apiVersion", "kind", "metadata"].iter().any(|field| field.eq_ignore_ascii_case(key));
    objects
        .retain(|object| object.node.entries().iter().filter(|(key, _)| is_field_of_object(key)).count() > 1);
    if objects.is_empty() && problems.is_empty() {
        Plain::Other
    } else {
        Plain::Manifest { objects, problems }
    }
}

/// If `file` is in the `templates` folder of a Helm chart, returns the chart's folder.
pub fn chart_of<'a>(loader: &mut Loader<'_>, file: &'a str) -> Option<&'a str> {
    let mut charts = ancestors(file).filter(|folder| file_name(folder) == "templates").filter_map(parent);
    charts.find(|chart| loader.paths.resolve(chart, "Chart.yaml").is_ok())
}
