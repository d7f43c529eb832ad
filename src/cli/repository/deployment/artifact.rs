//! Decides which files are in the *artifact*: the copy of a repository that Flux builds from.

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::LazyLock;

use ignore::gitignore::{Gitignore, GitignoreBuilder};

use crate::api::Message;
use crate::cli::budget;
use crate::cli::input::object::Place;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::glob::without_braces;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::problem::{Problem, ProblemKind};
use crate::cli::repository::segments::{ancestors, below, join};

#[rustfmt::skip]
static DEFAULT_RULES: LazyLock<Gitignore> = LazyLock::new(|| compile(&[
    "*.jpg", "*.jpeg", "*.gif", "*.png", "*.wmv", "*.flv", "*.tar.gz", "*.zip", ".github/", ".circleci/", ".travis.yml",
    ".gitlab-ci.yml", "appveyor.yml", ".drone.yml", "cloudbuild.yaml", "codeship-services.yml", "codeship-steps.yml",
    ".goreleaser.yml", ".sops.yaml", ".flux.yaml",
]));

const BY_RULE: Message = Message::new("Flux ignores the files that match a pattern here", "");
const BY_DEFAULT: Message =
    Message::new("Flux ignores such a file by default", "to keep it, name it after a ! in .sourceignore");
const LINK: Message = Message::new("Flux drops links, and this path has one", "use the link's target");
const NOT_IN_GIT: Message = Message::new("Git ignores this file", "commit it, encrypted if it is secret");

/// How a Flux source packs the repository.
pub(crate) struct Packing {
    /// Whether the source is a GitRepository. Any other is filled by a pipeline, which may add files.
    pub(crate) is_from_git: bool,
    /// Whether the input shows a GitRepository's rules.
    pub(crate) is_known: bool,
    /// The source's `spec.ignore`.
    pub(crate) ignore: Option<Node>,
}

/// One line in the syntax of `.gitignore`.
struct Rule {
    pattern: Gitignore,
    /// The folder that the pattern is relative to.
    folder: String,
    place: Place,
}

/// The rules that were needed so far.
#[derive(Default)]
pub(super) struct Rules {
    /// By the position of their `spec.ignore`.
    of_sources: HashMap<Place, Rc<[Rule]>>,
    /// By the folder of their `.sourceignore`.
    of_folders: HashMap<String, Rc<[Rule]>>,
    is_any_in_a_folder: Option<bool>,
}

pub(super) struct Artifact<'a> {
    pub(super) packing: &'a Packing,
    pub(super) rules: &'a mut Rules,
}

impl Artifact<'_> {
    /// Says why the artifact lacks `file`, which exists here. The links in its path must not be resolved. The kind is
    /// `MayFail` if a source that is not in the input may keep the file.
    pub(super) fn omission(&mut self, loader: &mut Loader<'_>, file: &str) -> Option<Problem> {
        let Packing { is_from_git, is_known, ignore } = self.packing;
        let top = loader.paths.location.source_root();
        if *is_from_git && loader.paths.resolve("", file).is_ok_and(|(real, _)| real != file) {
            return Some(loader.paths.problem(ProblemKind::Remote, file, LINK));
        }
        if *is_from_git && loader.paths.files.is_present_but_ignored(file) {
            return Some(loader.paths.problem(ProblemKind::Remote, file, NOT_IN_GIT));
        }

        // The last rule that matches decides. Those of the source come last, after those of the innermost folder.
        let of_source = ignore.as_ref().map_or_default(|ignore| self.rules.of_source(ignore, top));
        let folders = ancestors(file).skip(1).filter(|folder| below(folder, top).is_some());
        let of_folders: Vec<_> = folders.map(|folder| self.rules.of_folder(loader, folder)).collect();
        let rules = [&of_source].into_iter().chain(&of_folders).flat_map(|rules| rules.iter().rev());
        for rule in rules.take_while(|_| budget::spend(1).is_ok()) {
            let found = rule.pattern.matched_path_or_any_parents(below(file, &rule.folder)?, false);
            if !found.is_none() {
                let place = rule.place.clone();
                return found.is_ignore().then_some(Problem {
                    kind: ProblemKind::Remote,
                    place,
                    message: BY_RULE,
                });
            }
        }

        // In a GitRepository, one rule anywhere turns the default rules off.
        let is_ignored = DEFAULT_RULES.matched_path_or_any_parents(below(file, top)?, false).is_ignore()
            && (!is_from_git || of_source.is_empty() && !self.rules.is_any_in_a_folder(loader));
        let kind = if *is_from_git && !is_known { ProblemKind::MayFail } else { ProblemKind::Remote };
        is_ignored.then(|| loader.paths.problem(kind, file, BY_DEFAULT))
    }
}

impl Rules {
    fn of_source(&mut self, ignore: &Node, top: &str) -> Rc<[Rule]> {
        let read = || parse(ignore.text_at(&[]), top, |_| Place::of(ignore));
        Rc::clone(self.of_sources.entry(Place::of(ignore)).or_insert_with(read))
    }

    fn of_folder(&mut self, loader: &mut Loader<'_>, folder: &str) -> Rc<[Rule]> {
        let read = || match loader.paths.resolve(folder, ".sourceignore") {
            Ok((file, FileKind::File)) => {
                parse(&loader.text(&file).unwrap_or_default(), folder, |line| loader.paths.place(&file, line))
            }
            _ => Rc::default(),
        };
        Rc::clone(self.of_folders.entry(folder.to_owned()).or_insert_with(read))
    }

    fn is_any_in_a_folder(&mut self, loader: &mut Loader<'_>) -> bool {
        let mut pending = vec![loader.paths.location.source_root().to_owned()];
        while self.is_any_in_a_folder.is_none()
            && let Some(folder) = pending.pop()
        {
            if !self.of_folder(loader, &folder).is_empty() {
                self.is_any_in_a_folder = Some(true);
            }
            let inside = loader.paths.list(&folder).into_iter().filter(|(_, kind)| *kind == FileKind::Folder);
            pending.extend(inside.map(|(name, _)| join(&folder, &name)));
        }
        *self.is_any_in_a_folder.get_or_insert(false)
    }
}

fn parse(text: &str, folder: &str, place: impl Fn(u32) -> Place) -> Rc<[Rule]> {
    let lines = text.lines().zip(1..).filter(|(line, _)| !line.starts_with('#') && !line.trim().is_empty());
    let rule =
        |(line, number)| Rule { pattern: compile(&[line]), folder: folder.to_owned(), place: place(number) };
    lines.map(rule).collect()
}

/// As in Flux, an invalid pattern matches nothing.
fn compile(lines: &[&str]) -> Gitignore {
    let mut builder = GitignoreBuilder::new(".");
    for line in lines {
        let _ = builder.add_line(None, &without_braces(line));
    }
    builder.build().unwrap_or_else(|_| Gitignore::empty())
}
