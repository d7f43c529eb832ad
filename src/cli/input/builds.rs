//! Recognizes kustomize patches and Helm templates among plain input files. They are not complete objects, so they are not
//! validated. The [`repository`](crate::cli::repository) module builds kustomizations.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::{source, yaml};
use crate::api::Message;
use crate::format::shell;

/// The Helm chart whose `templates` folder contains `file`, quoted as a shell argument.
pub(crate) fn chart_of(file: &Path) -> Option<String> {
    let is_of_chart =
        |folder: &&Path| folder.ends_with("templates") && folder.with_file_name("Chart.yaml").is_file();
    Some(argument(file.ancestors().find(is_of_chart)?.parent()?))
}

/// Whether `file` is a chart's template or archive.
pub(crate) fn is_in_chart(file: &Path) -> bool {
    chart_of(file).is_some() || file.extension().is_some_and(|extension| extension == "tgz")
}

/// If `file` is a Helm template, returns a note that tells the user to render the chart first.
pub(crate) fn template_note(file: &Path) -> Option<Message> {
    let chart = chart_of(file)?;
    Some(Message {
        summary: format!("templates of the chart {chart} cannot be checked until they are rendered").into(),
        remedy: format!("check what Helm builds: helm template {chart} | covenant check -").into(),
    })
}

/// Quotes a folder as a shell argument.
pub(crate) fn argument(folder: &Path) -> String {
    match folder.to_string_lossy().as_ref() {
        "" => ".".to_owned(),
        // A leading dash would be parsed as a flag.
        path if path.starts_with('-') => shell::quote(&format!("./{path}")).into_owned(),
        path => shell::quote(path).into_owned(),
    }
}

/// Caches the patch files that each kustomization file lists.
#[derive(Default)]
pub(crate) struct Kustomizations(HashMap<PathBuf, HashSet<PathBuf>>);

impl Kustomizations {
    /// If `file` is a kustomize patch, returns a note that tells the user to build the kustomization first. Only the nearest
    /// kustomization in or above the file's folder is checked.
    pub(crate) fn patch_note(&mut self, file: &Path) -> Option<Message> {
        let mut candidates = file
            .parent()?
            .ancestors()
            .flat_map(|folder| source::KUSTOMIZATION_NAMES.map(|name| folder.join(name)));
        let path = candidates.find(|path| path.is_file())?;
        let command = format!("kubectl kustomize {}", argument(path.parent()?));

        let patches = self.0.entry(path.clone()).or_insert_with(|| patches(&path));
        if !patches.contains(file) {
            return None;
        }

        Some(Message {
            summary: format!("patches of {} are not checked by themselves", path.display()).into(),
            remedy: format!("check what kustomize builds: {command} | covenant check -").into(),
        })
    }
}

/// Lists the patch files of a kustomization. Read errors are ignored here; they are reported when that file is read as
/// input.
fn patches(kustomization: &Path) -> HashSet<PathBuf> {
    let text = source::read(kustomization).unwrap_or_default();
    let root = yaml::documents(&text).next().and_then(|document| document.root.ok());
    let value = root.map_or_default(|root| root.value);
    let lists = ["patches", "patchesStrategicMerge", "patchesJson6902"];
    let patches = lists.iter().filter_map(|list| value.get(list)?.as_array()).flatten();
    let paths = patches.filter_map(|patch| patch.get("path").unwrap_or(patch).as_str());
    paths.map(|path| kustomization.with_file_name(path)).collect()
}
