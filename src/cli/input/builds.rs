//! Recognizes patches and Helm templates among files that are read as one input. They are only parts of objects.
//! To build them, see [`repository`](crate::cli::repository).

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::{source, yaml};
use crate::api::Message;
use crate::format::shell;

/// The Helm chart whose `templates` folder contains `file`, quoted as a shell argument.
pub fn chart_of(file: &Path) -> Option<String> {
    let is_of_chart =
        |folder: &&Path| folder.ends_with("templates") && folder.with_file_name("Chart.yaml").is_file();
    Some(argument(file.ancestors().find(is_of_chart)?.parent()?))
}

/// The note about a file in the `templates` of a Helm chart.
pub fn template_note(file: &Path) -> Option<Message> {
    let chart = chart_of(file)?;
    Some(Message {
        summary: format!("templates of the chart {chart} are not checked by themselves").into(),
        remedy: format!("check what Helm builds: helm template {chart} | covenant check -").into(),
    })
}

/// Quotes a folder as a shell argument.
pub fn argument(folder: &Path) -> String {
    match folder.to_string_lossy().as_ref() {
        "" => ".".to_owned(),
        // A leading dash would be parsed as a flag.
        path if path.starts_with('-') => shell::quote(&format!("./{path}")).into_owned(),
        path => shell::quote(path).into_owned(),
    }
}

/// The patches of each kustomization that was read.
#[derive(Default)]
pub struct Kustomizations(HashMap<PathBuf, HashSet<PathBuf>>);

impl Kustomizations {
    /// The note for a file that the nearest kustomization, in its folder or above, lists as a patch.
    pub fn patch_note(&mut self, file: &Path) -> Option<Message> {
        let mut candidates = file
            .parent()?
            .ancestors()
            .flat_map(|folder| source::KUSTOMIZATION_NAMES.map(|name| folder.join(name)));
        let path = candidates.find(|path| path.is_file())?;
        let command = format!("kubectl kustomize {}", argument(path.parent()?));
        let patches = self.0.entry(path.clone()).or_insert_with(|| patches(&path));
        patches.contains(file).then(|| Message {
            summary: format!("patches of {} are not checked by themselves", path.display()).into(),
            remedy: format!("check what kustomize builds: {command} | covenant check -").into(),
        })
    }
}

/// The patch files of a kustomization. An unreadable one has none; its error is reported when the file itself is
/// read.
fn patches(kustomization: &Path) -> HashSet<PathBuf> {
    let text = source::read(kustomization).unwrap_or_default();
    let root = yaml::documents(&text).next().and_then(|document| document.root.ok());
    let value = root.map(|root| root.value).unwrap_or_default();
    let lists = ["patches", "patchesStrategicMerge", "patchesJson6902"];
    let patches = lists.iter().filter_map(|list| value.get(list)?.as_array()).flatten();
    let paths = patches.filter_map(|patch| patch.get("path").unwrap_or(patch).as_str());
    paths.map(|path| kustomization.with_file_name(path)).collect()
}
