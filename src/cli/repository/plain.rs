//! What a file is that lies in a folder and that no kustomization names.

use super::loader::Loader;
use super::paths::{ancestors, file_name, parent};
use super::resource::Resource;
use super::{Problem, ProblemKind};

pub enum Plain {
    /// A manifest, or an encrypted file that may be one.
    Manifest { objects: Vec<Resource>, problems: Vec<Problem> },
    /// A template of the Helm chart in this folder.
    ChartTemplate(String),
    /// It cannot be read as text, so nothing shows that it is meant as a manifest.
    Unreadable(Vec<Problem>),
    /// A file of another tool.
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
    // Chart.yaml has only apiVersion, and a values file may have a kind. A misspelled field is for the caller to report.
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

/// The Helm chart in whose `templates` a file is.
pub fn chart_of<'a>(loader: &mut Loader<'_>, file: &'a str) -> Option<&'a str> {
    let mut charts = ancestors(file).filter(|folder| file_name(folder) == "templates").filter_map(parent);
    charts.find(|chart| loader.paths.resolve(chart, "Chart.yaml").is_ok())
}
