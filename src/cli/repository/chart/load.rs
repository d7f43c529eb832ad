//! Lists the files and dependencies of a chart, and collects them for the private copy.

use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;

use super::guard;
use super::model::{Chart, Dependency, Source};
use super::values::merge;
use crate::api::Message;
use crate::cli::helm::ChartFiles;
use crate::cli::input::source::MAX_BYTES;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::paths::Paths;
use crate::cli::repository::problem::{Problem, ProblemKind};
use crate::cli::repository::segments::{file_name, join};

/// The limit on the files of a chart with its dependencies. Links and `file://` can multiply them.
const MAX_FILES: usize = 20_000;
const MAX_NESTING: usize = 20;
const TOO_LARGE: Message =
    Message::new("the chart has more than 20,000 files", "move it to a folder of its own");
const CYCLE: Message =
    Message::new("charts depend on each other in a cycle, or more than 20 deep", "remove a dependency");
/// The files that can declare dependencies. Charts for Helm 2 use the second.
const DECLARATIONS: [&str; 2] = ["Chart.yaml", "requirements.yaml"];

pub fn is_chart(paths: &mut Paths<'_>, folder: &str) -> bool {
    matches!(guard::resolve(paths, folder, "Chart.yaml"), Ok((_, FileKind::File)))
}

/// Reads the chart in `folder`. The result is cached.
pub fn chart(loader: &mut Loader<'_>, folder: &str) -> Rc<Chart> {
    nested_chart(loader, folder, 0)
}

fn nested_chart(loader: &mut Loader<'_>, folder: &str, depth: usize) -> Rc<Chart> {
    if let Some(known) = loader.charts.loaded.get(folder) {
        return Rc::clone(known);
    }
    let place = loader.paths.place(&join(folder, "Chart.yaml"), 1);
    let problem = |message| Some(Problem { kind: ProblemKind::Render, place: place.clone(), message });
    // A chart that depends on itself finds this entry.
    let cyclic = Rc::new(Chart { folder: folder.to_owned(), problem: problem(CYCLE), ..Chart::default() });
    if depth > MAX_NESTING {
        return cyclic;
    }
    loader.charts.loaded.insert(folder.to_owned(), cyclic);

    let files = list_files(&mut loader.paths, folder);
    let mut chart = Chart { folder: folder.to_owned(), size: files.len(), files, ..Chart::default() };
    chart.metadata = document(loader, &chart, "Chart.yaml");
    chart.dependencies = dependencies(loader, &chart, depth);
    let mut defaults = chart.metadata.with_entries([]);
    for dependency in &chart.dependencies {
        if let Source::Folder(subchart) = &dependency.source {
            defaults = defaults.with(dependency.key(), subchart.defaults.clone());
            chart.size = chart.size.saturating_add(subchart.size);
            chart.problem = chart.problem.take().or_else(|| subchart.problem.clone());
        }
    }
    chart.defaults = merge(&defaults, &document(loader, &chart, "values.yaml"));
    if chart.size > MAX_FILES {
        chart.problem = problem(TOO_LARGE);
    }
    if chart.problem.is_some() {
        // Nothing may walk a tree of dependencies that is beyond the limits.
        chart.dependencies.clear();
        chart.defaults = chart.metadata.with_entries([]);
    }
    let chart = Rc::new(chart);
    loader.charts.loaded.insert(folder.to_owned(), Rc::clone(&chart));
    chart
}

/// Parses one of the chart's files. Errors are left to Helm, which reads the file too.
fn document(loader: &mut Loader<'_>, chart: &Chart, path: &str) -> Node {
    let Some(file) = chart.files.get(path) else { return Node::default().with_entries([]) };
    let parsed = loader.parse(file);
    let map = parsed.documents.iter().map(|tree| &tree.node).find(|node| node.is_map());
    map.cloned().unwrap_or_else(|| Node::in_file(loader.paths.location.display(file)).with_entries([]))
}

/// Maps each path in the chart, outside `charts`, to its file. Links are resolved, or left out if Helm may not see their
/// target. Stops soon after [`MAX_FILES`].
fn list_files(paths: &mut Paths<'_>, top: &str) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    // Each item is a path in the chart, and the real folders on the way to it.
    let mut pending = vec![(String::new(), vec![top.to_owned()])];
    let mut folders_left = MAX_FILES;
    while let Some((inside, way)) = pending.pop() {
        let Some(folder) = way.last() else { continue };
        if files.len() > MAX_FILES || folders_left == 0 {
            break;
        }
        folders_left -= 1;
        for (name, _) in paths.list(folder) {
            let path = join(&inside, &name);
            match guard::resolve(paths, folder, &name) {
                Ok((file, FileKind::File)) => drop(files.insert(path, file)),
                Ok((real, FileKind::Folder)) if path != "charts" && !way.contains(&real) => {
                    pending.push((path, [way.clone(), vec![real]].concat()));
                }
                _ => {}
            }
        }
    }
    files
}

/// Finds each declared dependency at its `file://` address or in `charts`. Helm also renders whatever else is in `charts`.
fn dependencies(loader: &mut Loader<'_>, chart: &Chart, depth: usize) -> Vec<Dependency> {
    let vendored = vendored(loader, &chart.folder, depth);
    let mut dependencies = Vec::new();
    for declarations in DECLARATIONS {
        for entry in document(loader, chart, declarations).items_at(&["dependencies"]) {
            let name = entry.text_at(&["name"]);
            let path = entry.text_at(&["repository"]).strip_prefix("file://");
            let source = match path.map(|path| guard::resolve(&mut loader.paths, &chart.folder, path)) {
                Some(Ok((folder, _))) if is_chart(&mut loader.paths, &folder) => {
                    Source::Folder(nested_chart(loader, &folder, depth + 1))
                }
                _ => {
                    vendored.iter().find(|it| it.name == name).map_or(Source::Absent, |it| it.source.clone())
                }
            };
            dependencies.push(Dependency { name: name.to_owned(), entry: entry.clone(), source });
        }
    }
    for subchart in vendored {
        if dependencies.iter().all(|it| it.name != subchart.name) {
            dependencies.push(subchart);
        }
    }
    dependencies
}

/// Lists the subcharts in a chart's `charts` folder.
fn vendored(loader: &mut Loader<'_>, chart: &str, depth: usize) -> Vec<Dependency> {
    let Ok((folder, FileKind::Folder)) = loader.paths.resolve(chart, "charts") else { return Vec::new() };
    let is_own_folder = folder == join(chart, "charts");
    let mut found = Vec::new();
    for (name, kind) in loader.paths.list(&folder) {
        let target = match guard::resolve(&mut loader.paths, &folder, &name) {
            _ if name.starts_with(['.', '_']) => continue,
            Ok(target) => target,
            // `helm dependency build` puts archives here, and Git usually ignores them.
            Err(_) if is_own_folder && kind == FileKind::File => (join(&folder, &name), kind),
            Err(_) => continue,
        };
        let (name, source) = match (target, name.strip_suffix(".tgz")) {
            ((file, FileKind::File), Some(stem)) => (without_version(stem).to_owned(), Source::Archive(file)),
            ((folder, FileKind::Folder), _) if is_chart(&mut loader.paths, &folder) => {
                let subchart = nested_chart(loader, &folder, depth + 1);
                (subchart.name().to_owned(), Source::Folder(subchart))
            }
            _ => continue,
        };
        found.push(Dependency { name, entry: Node::default(), source });
    }
    found
}

/// Cuts the version from an archive's name, such as `cert-manager-v1.2.3-rc.1`.
fn without_version(stem: &str) -> &str {
    let is_version = |text: &str| {
        text.trim_start_matches('v').split_once('.').is_some_and(|(major, _)| major.parse::<u64>().is_ok())
    };
    let mut splits =
        stem.match_indices('-').filter_map(|(at, _)| Some((stem.get(..at)?, stem.get(at + 1..)?)));
    splits.find(|(_, rest)| is_version(rest)).map_or(stem, |(name, _)| name)
}

/// Reads the files of the private copy: the chart, with its dependencies in `charts`.
pub fn contents(loader: &mut Loader<'_>, chart: &Chart) -> io::Result<ChartFiles> {
    let mut copy = Copy { loader, files: ChartFiles::new(), bytes: 0 };
    copy.add_chart(chart, "")?;
    Ok(copy.files)
}

struct Copy<'a, 'b> {
    loader: &'a mut Loader<'b>,
    files: ChartFiles,
    bytes: usize,
}

impl Copy<'_, '_> {
    fn add_chart(&mut self, chart: &Chart, folder: &str) -> io::Result<()> {
        for (path, file) in &chart.files {
            self.add_file(join(folder, path), file)?;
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
                    self.add_chart(subchart, &join(&subcharts, &index.to_string()))?
                }
                Source::Archive(file) => self.add_file(join(&subcharts, file_name(file)), file)?,
                Source::Absent => {}
            }
        }
        Ok(())
    }

    fn add_file(&mut self, path: String, file: &str) -> io::Result<()> {
        let content = self.loader.paths.files.read(file)?;
        self.bytes += content.len();
        if self.bytes > MAX_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.files.insert(path, content);
        Ok(())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_is_named_after_its_chart() {
        for (stem, name) in [
            ("redis-1.2.3", "redis"),
            ("cert-manager-v1.2.3-rc.1", "cert-manager"),
            ("s3-2-sync-0.1.0-4.5", "s3-2-sync"),
            ("redis", "redis"),
        ] {
            assert_eq!(without_version(stem), name);
        }
    }
}
