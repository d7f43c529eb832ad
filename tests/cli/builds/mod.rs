//! Finding and building the roots of a repository, through the library.

mod bad_input;
mod deployments;
#[cfg(feature = "demo")]
mod kubectl;
mod positions;
#[cfg(feature = "demo")]
mod random;
mod roots;

use std::sync::atomic::{AtomicUsize, Ordering};

use covenant::cli::input::object::Object;
use covenant::cli::repository::{self, Location, Problem, Repository, Root, WorkTree};

use crate::check::harness::Folder;

/// A Git work tree for one test.
struct Fixture(Folder);

impl Fixture {
    /// `files` has a line `== PATH` before each file. A line `@Kind name` stands for a core object.
    fn new(files: &str) -> Self {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        let fixture = Self(Folder::new(&format!("builds-{}", NEXT.fetch_add(1, Ordering::Relaxed))));
        fixture.file(".git/HEAD", "");
        let expand = |line: &str| match line.strip_prefix('@').and_then(|rest| rest.split_once(' ')) {
            Some((kind, name)) => {
                format!("---\n{{apiVersion: v1, kind: {kind}, metadata: {{name: \"{name}\"}}}}\n")
            }
            None => format!("{line}\n"),
        };
        for file in format!("\n{files}").split("\n== ").skip(1) {
            let mut lines = file.lines();
            fixture.file(lines.next().unwrap(), &lines.map(expand).collect::<String>());
        }
        fixture
    }

    fn file(&self, path: &str, content: &str) {
        self.0.file(&format!("repository/{path}"), content);
    }

    fn path(&self, path: &str) -> std::path::PathBuf {
        self.0.0.join("repository").join(path)
    }

    fn read(&self) -> Repository {
        self.read_in("", &[])
    }

    fn read_in(&self, folder: &str, excludes: &[&str]) -> Repository {
        let location = Location::of(&self.path(folder)).unwrap();
        let excludes =
            excludes.iter().map(|pattern| location.exclude(pattern, Some(&self.path(""))).unwrap());
        repository::read(&WorkTree::new(&location), &location, &excludes.collect::<Vec<_>>())
    }

    /// Without the path of the work tree.
    fn short(&self, text: &str) -> String {
        text.replace(self.path("").to_str().unwrap(), "")
    }

    /// One line for each root, with its objects and problems, and one for each other problem.
    fn outline(&self, repository: &Repository) -> Vec<String> {
        let problem =
            |Problem { kind, place, .. }: &Problem| format!("{kind:?} at {}:{}", place.file, place.line);
        let root = |root: &Root| {
            let flags =
                [(root.is_deployed, " deployed"), (root.is_stray, " stray"), (root.is_broken, " broken")];
            let flags: String = flags.iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| *flag).collect();
            let objects = root.objects().map(|object| label(&object)).filter(|_| !root.is_broken);
            let parts: Vec<_> = objects.chain(root.problems.iter().map(problem)).collect();
            format!("{}{flags}: {}", root.name, parts.join(", "))
        };
        let lines = repository.roots.iter().map(root).chain(repository.problems.iter().map(problem));
        lines.map(|line| self.short(&line)).collect()
    }
}

/// `namespace/name`, or the name alone.
fn label(object: &Object) -> String {
    object.namespace().into_iter().chain(object.name()).collect::<Vec<_>>().join("/")
}

#[track_caller]
fn assert_outline(files: &str, expected: &[&str]) {
    let fixture = Fixture::new(files);
    assert_eq!(fixture.outline(&fixture.read()), expected);
}
