//! Fuzzes kustomizations and their patches, starting from the overlays that are compared with `kubectl kustomize`.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use super::{Builder, finish};
use crate::cli::input::object::Place;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::paths::Paths;
use crate::cli::repository::{FileKind, Files, Location};
use crate::fuzz::{check, samples, with_main_stack};

/// Files in memory, so that no mutated path reaches the disk.
struct FakeFiles(BTreeMap<String, String>);

impl FakeFiles {
    /// A line `== PATH` starts a file, and `@Kind name` stands for a minimal object.
    fn new(text: &str) -> Self {
        let expand = |line: &str| match line.strip_prefix('@').and_then(|rest| rest.split_once(' ')) {
            Some((kind, name)) => {
                format!("---\n{{apiVersion: v1, kind: {kind}, metadata: {{name: {name}}}}}\n")
            }
            None => format!("{line}\n"),
        };
        let text = format!("\n{text}");
        let files = text.split("\n== ").filter_map(|file| file.split_once('\n'));
        Self(files.map(|(path, content)| (path.to_owned(), content.lines().map(expand).collect())).collect())
    }
}

impl Files for FakeFiles {
    fn kind(&self, path: &str) -> Option<FileKind> {
        if self.0.contains_key(path) {
            return Some(FileKind::File);
        }
        self.0.keys().any(|file| Path::new(file).starts_with(path)).then_some(FileKind::Folder)
    }

    fn list(&self, _: &str) -> io::Result<Vec<(String, FileKind)>> {
        Ok(Vec::new())
    }

    fn read(&self, file: &str) -> io::Result<Vec<u8>> {
        Ok(self.0.get(file).ok_or(io::ErrorKind::NotFound)?.clone().into_bytes())
    }

    fn read_link(&self, _: &str) -> io::Result<String> {
        Err(io::ErrorKind::NotFound.into())
    }
}

#[test]
fn a_mutated_overlay_is_built_or_its_problem_names_a_file() {
    with_main_stack(|| check(300, &samples("tests/cli/builds/overlays"), builds));
}

#[test]
fn a_duplicate_beside_an_unreadable_component_names_a_file() {
    let overlay = "== top/kustomization.yaml\nresources: [objects.yaml]\ncomponents: [../component]\n\
        == top/objects.yaml\n@ConfigMap twice\n@ConfigMap twice\n\
        == component/kustomization.yaml\nkind: [Component\n";
    assert!(!builds(overlay.as_bytes()));
}

/// Whether the folder `top` builds. Asserts that each object and each problem has a file and a line.
fn builds(bytes: &[u8]) -> bool {
    let location = Location::of(Path::new("/")).unwrap();
    let files = FakeFiles::new(&String::from_utf8_lossy(bytes));
    let mut builder = Builder::new(Loader::new(Paths::new(&files, &location)));
    let Some(top) = builder.kustomization("top") else { return false };
    let mut build = (*builder.build(&top)).clone();
    if let Err(stop) = finish(&mut build, &mut BTreeMap::new()) {
        build.stop(stop);
    }
    let exists = |place: &Place| place.line > 0 && files.0.contains_key(place.file.trim_start_matches('/'));
    for problem in &build.problems {
        assert!(exists(&problem.place), "{problem:?}");
    }
    for resource in &build.resources {
        assert!(exists(&resource.to_object().place), "{}", resource.describe());
    }
    build.problems.is_empty()
}
