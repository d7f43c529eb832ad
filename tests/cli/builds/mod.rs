//! Tests how the library finds and builds the roots of a repository. A "root" is a set of objects that are applied together,
//! such as a kustomize overlay or a folder of plain manifests.

mod argo;
mod bad_input;
mod flux;
#[cfg(feature = "demo")]
mod kubectl;
mod positions;
#[cfg(feature = "demo")]
mod random;
mod roots;

use covenant::cli::input::object::Object;
use covenant::cli::repository::{self, Location, Problem, Repository as Built, Root, WorkTree};

use crate::repository::Repository;

impl Repository {
    /// Creates the files that `files` describes. A line `== PATH` starts a new file. A line `@Kind name` expands to a
    /// minimal `v1` object of that kind and name.
    fn with_files(files: &str) -> Self {
        let repository = Self::without_git("builds");
        // The library needs only this mark of a work tree.
        repository.file(".git/HEAD", "");

        let expand = |line: &str| match line.strip_prefix('@').and_then(|rest| rest.split_once(' ')) {
            Some((kind, name)) => {
                format!("---\n{{apiVersion: v1, kind: {kind}, metadata: {{name: \"{name}\"}}}}\n")
            }
            None => format!("{line}\n"),
        };
        for file in format!("\n{files}").split("\n== ").skip(1) {
            let mut lines = file.lines();
            repository.file(lines.next().unwrap(), &lines.map(expand).collect::<String>());
        }
        repository
    }

    fn read(&self) -> Built {
        self.read_in("", &[])
    }

    fn read_in(&self, folder: &str, excludes: &[&str]) -> Built {
        let location = Location::of(&self.path(folder)).unwrap();
        let excludes =
            excludes.iter().map(|pattern| location.exclude(pattern, Some(&self.path(""))).unwrap());
        repository::read(&WorkTree::new(&location), &location, &excludes.collect::<Vec<_>>(), None)
    }

    /// Removes the work tree's absolute path from `text`, so that file names become relative.
    fn short(&self, text: &str) -> String {
        text.replace(self.path("").to_str().unwrap(), "")
    }

    /// Summarizes a repository for assertions. Each root (a set of objects that are applied together) gets one line with its
    /// objects and problems. Each problem that belongs to no root gets a separate line.
    fn outline(&self, built: &Built) -> Vec<String> {
        let problem =
            |Problem { kind, place, .. }: &Problem| format!("{kind:?} at {}:{}", place.file, place.line);
        let root = |root: &Root| {
            let flags = [(root.is_stray, " stray"), (root.is_broken, " broken")];
            let flags: String = flags.iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| *flag).collect();
            let objects = root.objects().map(|object| label(&object)).filter(|_| !root.is_broken);
            let parts: Vec<_> = objects.chain(root.problems.iter().map(problem)).collect();
            format!("{}{flags}: {}", root.name, parts.join(", "))
        };
        let lines = built.roots.iter().map(root).chain(built.problems.iter().map(problem));
        lines.map(|line| self.short(&line)).collect()
    }
}

/// Formats an object as `namespace/name`, or as `name` if it has no namespace.
fn label(object: &Object) -> String {
    object.namespace().into_iter().chain(object.name()).collect::<Vec<_>>().join("/")
}

#[track_caller]
fn assert_outline(files: &str, expected: &[&str]) {
    let repository = Repository::with_files(files);
    assert_eq!(repository.outline(&repository.read()), expected);
}
