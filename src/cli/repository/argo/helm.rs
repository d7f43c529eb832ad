//! Reads the `helm` settings of an Application's source.

use super::source::referenced_file;
use super::value_files;
use crate::cli::input::yaml::Node;
use crate::cli::repository::chart::{Release, Values};
use crate::cli::repository::deployment::{Reader, stated};
use crate::cli::repository::resource::Resource;
use crate::scan::redraw::Updater;

pub(crate) const FIELDS: &[&str] = &[
    "apiVersions",
    "fileParameters",
    "ignoreMissingValueFiles",
    "kubeVersion",
    "namespace",
    "parameters",
    "releaseName",
    "valueFiles",
    "values",
    "valuesObject",
    // These do not change the objects that use or make Secrets.
    "passCredentials",
    "skipCrds",
    "skipSchemaValidation",
    "skipTests",
    "version",
];

/// Returns the release of the local chart in `folder`.
pub(crate) fn release(
    reader: &mut Reader<'_, '_>,
    application: &Resource,
    source: &Node,
    folder: &str,
) -> Release {
    let helm = source.get("helm").cloned().unwrap_or_default();
    let destination = stated(&application.node, &["spec", "destination", "namespace"]);
    Release {
        chart: folder.to_owned(),
        at: source.nearest(["path"]).clone(),
        name: stated(&helm, &["releaseName"]).and_then(Node::text).unwrap_or(application.name()).to_owned(),
        namespace: stated(&helm, &["namespace"]).or(destination).cloned(),
        values: values(reader, application, &helm, Some(folder)),
        api_versions: helm.items_at(&["apiVersions"]).iter().filter_map(Node::scalar).collect(),
        kube_version: helm.get("kubeVersion").and_then(Node::scalar).filter(|version| !version.is_empty()),
        is_generated: reader.is_generated,
        updater: reader.loader.charts.are_rendered_for_scan().then(|| updater(&application.node)),
        ..Release::default()
    }
}

pub(super) fn updater(application: &Node) -> Updater {
    let options = application.items_at(&["spec", "syncPolicy", "syncOptions"]);
    let options: Vec<_> = options.iter().filter_map(Node::text).collect();
    let ignored: Vec<_> =
        application.items_at(&["spec", "ignoreDifferences"]).iter().map(Node::to_value).collect();
    Updater::of_application(&options, &ignored)
}

/// Returns the values in Argo CD's order of precedence, the weakest first. `chart` is the folder of a local chart.
pub(crate) fn values(
    reader: &mut Reader<'_, '_>,
    application: &Resource,
    helm: &Node,
    chart: Option<&str>,
) -> Vec<Values> {
    let is_optional = helm.get("ignoreMissingValueFiles").is_some_and(Node::is_true);
    let mut files = Vec::new();
    for entry in helm.items_at(&["valueFiles"]) {
        files.push(match locate(reader, application, entry, chart) {
            Some((folder, path)) => Values::File { folder, path, is_optional },
            None => Values::Unknown(entry.clone()),
        });
    }
    let mut values = value_files::expand(&mut reader.loader.paths, files);

    // `valuesObject` replaces `values`. The two are not merged.
    // In an Application that a chart has rendered, `values` is already parsed.
    let map = |field| helm.get(field).filter(|values| values.is_map());
    let inline = map("valuesObject").or_else(|| map("values")).or_else(|| stated(helm, &["values"]));
    values.extend(inline.cloned().map(Values::Inline));

    for parameter in helm.items_at(&["parameters"]) {
        let text = parameter.get("value").and_then(Node::scalar).unwrap_or_default();
        values.push(Values::Set {
            name: parameter.text_at(&["name"]).to_owned(),
            value: parameter.nearest(["value"]).with_text(&with_build_environment(&text, application)),
            is_string: parameter.get("forceString").is_some_and(Node::is_true),
        });
    }

    for parameter in helm.items_at(&["fileParameters"]) {
        let name = parameter.text_at(&["name"]).to_owned();
        values.push(match locate(reader, application, parameter.nearest(["path"]), chart) {
            Some((folder, path)) => Values::SetFile { name, folder, path },
            None => Values::Unknown(parameter.clone()),
        });
    }
    values
}

/// Returns the folder that the file in `entry` is relative to, and its path from there. `None` if the file is in a remote chart
/// or in another repository, or if its path has a placeholder.
fn locate(
    reader: &Reader<'_, '_>,
    application: &Resource,
    entry: &Node,
    chart: Option<&str>,
) -> Option<(String, Node)> {
    let top = reader.loader.paths.location.source_root();
    let written = with_build_environment(entry.text()?, application);
    let (folder, path) = if let Some((origin, path)) = referenced_file(application, &written) {
        if !reader.origins.is_local(&origin) {
            return None;
        }
        (top, path)
    } else {
        let chart = chart?;
        match written.strip_prefix('/') {
            Some(path) => (top, path),
            None => (chart, written.as_str()),
        }
    };

    if path.contains(['$', '{']) {
        return None;
    }
    Some((folder.to_owned(), entry.with_text(path)))
}

/// Substitutes the variables that Argo CD sets for a build, such as `$ARGOCD_APP_NAME`. One whose value is not in the files
/// becomes a placeholder.
fn with_build_environment(text: &str, application: &Resource) -> String {
    let namespace = application.node.text_at(&["spec", "destination", "namespace"]);
    let known = [("ARGOCD_APP_NAME", application.name()), ("ARGOCD_APP_NAMESPACE", namespace)];

    let mut parts = text.split('$');
    let mut result = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find(|character: char| !character.is_ascii_alphanumeric() && character != '_');
        let braced = part.strip_prefix('{').and_then(|inside| inside.split_once('}'));
        let (name, rest) = braced.unwrap_or_else(|| part.split_at(end.unwrap_or(part.len())));
        match known.iter().find(|(variable, value)| *variable == name && !value.is_empty()) {
            Some((_, value)) => result.extend([*value, rest]),
            None if name.starts_with("ARGOCD_") => result.extend(["${", name, "}", rest]),
            None => result.extend(["$", part]),
        }
    }
    result
}
