//! Collects the files that Helm gets.

use std::io;

use super::load::{DECLARATIONS, document};
use super::model::{Chart, Source, VALUES};
use crate::cli::helm::ChartFiles;
use crate::cli::input::source::MAX_BYTES;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::{Files as _, WorkTree};
use crate::cli::repository::loader::Loader;
use crate::cli::repository::segments::{file_name, join};

/// Reads the files of the private copy: the chart, with its dependencies in `charts`.
///
/// A file that only `.Files` can reach is left out if nothing mentions that object. A change to the values file of one
/// environment then leaves the renders of the others valid. Values can mention it too, for `tpl`.
pub(crate) fn contents(
    loader: &mut Loader<'_>,
    chart: &Chart,
    values_use_files: bool,
) -> io::Result<ChartFiles> {
    let mut collector = Collector { loader, files: ChartFiles::new(), extras: ChartFiles::new(), bytes: 0 };
    collector.add_chart(chart, "")?;
    let Collector { mut files, extras, .. } = collector;
    let has_archive = chart.archives().next().is_some();
    if values_use_files || has_archive || files.values().any(|content| may_use_files(content)) {
        files.extend(extras);
    }
    Ok(files)
}

pub(crate) fn may_use_files(text: &[u8]) -> bool {
    const NAME: &[u8] = b"Files";
    text.windows(NAME.len()).any(|word| word == NAME)
}

/// Whether a render depends on this path in a chart, even without `.Files`.
fn is_essential(path: &str) -> bool {
    path.starts_with("templates/") || DECLARATIONS.contains(&path) || [VALUES, ".helmignore"].contains(&path)
}

struct Collector<'a, 'b> {
    loader: &'a mut Loader<'b>,
    files: ChartFiles,
    /// The files that are not essential.
    extras: ChartFiles,
    bytes: usize,
}

impl Collector<'_, '_> {
    fn add_chart(&mut self, chart: &Chart, folder: &str) -> io::Result<()> {
        for (path, file) in &chart.files {
            let content = self.read(file)?;
            let files = if is_essential(path) { &mut self.files } else { &mut self.extras };
            files.insert(join(folder, path), content);
        }
        self.strike_absent_dependencies(chart, folder);

        let subcharts = join(folder, "charts");
        for (index, dependency) in chart.dependencies.iter().enumerate() {
            // A chart that is declared under several aliases is copied once.
            if chart.dependencies.iter().take(index).any(|earlier| earlier.name == dependency.name) {
                continue;
            }
            match &dependency.source {
                // Helm ignores the folder's name. A number cannot lead anywhere else, as a chart's name could.
                Source::Folder(subchart) => {
                    self.add_chart(subchart, &join(&subcharts, &index.to_string()))?;
                }
                Source::Archive(file) => {
                    let content = self.read(file)?;
                    self.files.insert(join(&subcharts, file_name(file)), content);
                }
                Source::Absent => {}
            }
        }
        Ok(())
    }

    fn read(&mut self, file: &str) -> io::Result<Vec<u8>> {
        let paths = &self.loader.paths;
        let is_download = paths.files.is_ignored(file);
        let content = if is_download {
            WorkTree::unfiltered(paths.location).read(file)?
        } else {
            paths.files.read(file)?
        };
        self.bytes += content.len();
        if self.bytes > MAX_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        Ok(content)
    }

    /// Helm refuses a chart that lacks a declared dependency, even a disabled one.
    fn strike_absent_dependencies(&mut self, chart: &Chart, folder: &str) {
        let is_absent = |entry: &Node| {
            chart.dependencies.iter().any(|it| matches!(it.source, Source::Absent) && it.entry == *entry)
        };
        for path in DECLARATIONS {
            let declarations = document(self.loader, chart, path);
            let entries = declarations.items_at(&["dependencies"]);
            if entries.iter().any(is_absent) {
                let present = declarations.with_items(entries.iter().filter(|it| !is_absent(it)).cloned());
                let json = declarations.with("dependencies", present).to_value().to_string();
                self.files.insert(join(folder, path), json.into_bytes());
            }
        }
    }
}
