//! Lists the files and dependencies of a chart.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::model::{Chart, Dependency, Source, VALUES};
use super::values::merge;
use super::{guard, version};
use crate::api::Message;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::{FileKind, WorkTree};
use crate::cli::repository::loader::Loader;
use crate::cli::repository::paths::Paths;
use crate::cli::repository::problem::{Problem, ProblemKind};
use crate::cli::repository::segments::join;

/// The limit on the files of a chart with its dependencies. Links and `file://` can multiply them.
const MAX_FILES: usize = 20_000;
const MAX_NESTING: usize = 20;
const TOO_LARGE: Message =
    Message::new("the chart has more than 20,000 files", "move it to a folder of its own");
const CYCLE: Message =
    Message::new("charts depend on each other in a cycle, or more than 20 deep", "remove a dependency");
/// The files that can declare dependencies. Charts for Helm 2 use the second.
pub(crate) const DECLARATIONS: [&str; 2] = ["Chart.yaml", "requirements.yaml"];
const LOCKS: [&str; 2] = ["Chart.lock", "requirements.lock"];

pub(crate) fn is_chart(paths: &mut Paths<'_>, folder: &str) -> bool {
    matches!(guard::resolve(paths, folder, "Chart.yaml"), Ok((_, FileKind::File)))
}

/// Reads the chart in `folder`. The result is cached.
pub(crate) fn chart(loader: &mut Loader<'_>, folder: &str) -> Rc<Chart> {
    nested_chart(loader, folder, 0)
}

fn nested_chart(loader: &mut Loader<'_>, folder: &str, depth: usize) -> Rc<Chart> {
    if let Some(known) = loader.charts.loaded.get(folder) {
        return Rc::clone(known);
    }
    let place = loader.paths.place(&join(folder, "Chart.yaml"), 1);
    let problem = |kind, message| Some(Problem { kind, place: place.clone(), message });
    // A chart that depends on itself finds this entry.
    let cyclic = Rc::new(Chart {
        folder: folder.to_owned(),
        problem: problem(ProblemKind::Render, CYCLE),
        ..Chart::default()
    });
    if depth > MAX_NESTING {
        return cyclic;
    }
    loader.charts.loaded.insert(folder.to_owned(), cyclic);

    let files = list_files(&mut loader.paths, folder);
    let mut chart = Chart { folder: folder.to_owned(), size: files.len(), files, ..Chart::default() };
    chart.metadata = document(loader, &chart, "Chart.yaml");
    chart.dependencies = dependencies(loader, &chart, depth);

    for dependency in &chart.dependencies {
        if let Source::Folder(subchart) = &dependency.source {
            chart.size = chart.size.saturating_add(subchart.size);
            chart.problem = chart.problem.take().or_else(|| subchart.problem.clone());
        }
    }
    chart.defaults = merge(&chart.defaults_of_subcharts(), &document(loader, &chart, VALUES));

    if chart.size > MAX_FILES {
        chart.problem = problem(ProblemKind::Limit, TOO_LARGE);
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
pub(crate) fn document(loader: &mut Loader<'_>, chart: &Chart, path: &str) -> Node {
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

/// Finds each declared dependency in `charts` or at its `file://` address. Helm also renders whatever else is in `charts`.
fn dependencies(loader: &mut Loader<'_>, chart: &Chart, depth: usize) -> Vec<Dependency> {
    let vendored = vendored(loader, &chart.folder, depth);
    let downloaded = downloaded(&loader.paths, &chart.folder);
    let declared = entries(loader, chart, DECLARATIONS);
    let locked = if downloaded.is_empty() { Vec::new() } else { entries(loader, chart, LOCKS) };

    let committed = |entry: &Node| vendored.iter().find(|it| it.name == entry.text_at(&["name"]));
    // Argo CD builds the dependencies only if one is missing. Until then, a committed archive wins over its source.
    let is_built = declared.iter().any(|entry| committed(entry).is_none());

    let mut dependencies = Vec::new();
    for entry in &declared {
        let local = match entry.text_at(&["repository"]).strip_prefix("file://") {
            Some(path) if is_built => guard::resolve(&mut loader.paths, &chart.folder, path).ok(),
            _ => None,
        };
        let source = if let Some((folder, _)) = local
            && is_chart(&mut loader.paths, &folder)
        {
            Source::Folder(nested_chart(loader, &folder, depth + 1))
        } else if let Some(dependency) = committed(entry) {
            dependency.source.clone()
        } else {
            let file = downloaded.iter().find(|file| version::is_archive_of(file, entry, &locked));
            file.cloned().map_or(Source::Absent, Source::Archive)
        };

        dependencies.push(Dependency {
            name: entry.text_at(&["name"]).to_owned(),
            entry: entry.clone(),
            source,
        });
    }

    for subchart in vendored {
        if dependencies.iter().all(|it| it.name != subchart.name) {
            dependencies.push(subchart);
        }
    }
    dependencies
}

fn entries(loader: &mut Loader<'_>, chart: &Chart, files: [&str; 2]) -> Vec<Node> {
    files.iter().flat_map(|file| document(loader, chart, file).items_at(&["dependencies"]).to_vec()).collect()
}

/// Lists the subcharts that the repository has in a chart's `charts` folder.
fn vendored(loader: &mut Loader<'_>, chart: &str, depth: usize) -> Vec<Dependency> {
    let Ok((folder, FileKind::Folder)) = guard::resolve(&mut loader.paths, chart, "charts") else {
        return Vec::new();
    };

    let mut found = Vec::new();
    for (name, _) in loader.paths.list(&folder) {
        if name.starts_with(['.', '_']) {
            continue;
        }
        match guard::resolve(&mut loader.paths, &folder, &name) {
            Ok((file, FileKind::File)) => found.extend(archive(file)),
            Ok((folder, FileKind::Folder)) if is_chart(&mut loader.paths, &folder) => {
                let subchart = nested_chart(loader, &folder, depth + 1);
                let name = subchart.name().to_owned();
                found.push(Dependency { name, entry: Node::default(), source: Source::Folder(subchart) });
            }
            _ => {}
        }
    }
    found
}

/// Lists the archives that `helm dependency build` has put into `charts`, and that Git ignores. They are on disk only, so
/// the base revision uses them too, if it declares the same version.
fn downloaded(paths: &Paths<'_>, chart: &str) -> Vec<String> {
    let disk = WorkTree::unfiltered(paths.location);
    let mut on_disk = Paths::new(&disk, paths.location);
    let folder = join(chart, "charts");
    // A link could lead to any ignored archive.
    if !on_disk.resolve("", &folder).is_ok_and(|(real, _)| real == folder) {
        return Vec::new();
    }
    let files = on_disk.list(&folder).into_iter().filter(|(_, kind)| *kind == FileKind::File);
    files.map(|(name, _)| join(&folder, &name)).filter(|file| paths.files.is_ignored(file)).collect()
}

fn archive(file: String) -> Option<Dependency> {
    let name = version::of_archive(&file)?.0.to_owned();
    Some(Dependency { name, entry: Node::default(), source: Source::Archive(file) })
}
