//! Resolves paths without leaving the repository, and walks folders. Paths are those of [`Files`].

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;

use super::{FileKind, Files, Location, Problem, ProblemKind};
use crate::cli::input::object::Place;
use crate::cli::input::source::{self, KUSTOMIZATION_NAMES};

/// How many links one path may go through, as on Linux.
const MAX_LINKS: usize = 40;

pub fn join(folder: &str, name: &str) -> String {
    if folder.is_empty() { name.to_owned() } else { format!("{folder}/{name}") }
}

pub fn parent(path: &str) -> Option<&str> {
    (!path.is_empty()).then(|| path.rsplit_once('/').map_or("", |(parent, _)| parent))
}

pub fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// The path itself, and each folder above it.
pub fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path), |path| parent(path))
}

/// The rest of `path`, if it is `folder` or below it.
pub fn below<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(folder)?;
    if folder.is_empty() || rest.is_empty() { Some(rest) } else { rest.strip_prefix('/') }
}

/// Why a path leads nowhere.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Unresolved {
    Missing,
    Outside,
}

/// A YAML or JSON file, or a kustomization, that a walk found.
#[derive(Clone)]
pub struct Found {
    /// The folder in which it was found.
    pub folder: String,
    /// Its path, with links resolved.
    pub file: String,
}

pub struct Paths<'a> {
    pub files: &'a dyn Files,
    pub location: &'a Location,
    kinds: HashMap<String, Option<FileKind>>,
    /// What a walk could not enter or follow.
    pub problems: BTreeSet<Problem>,
}

impl<'a> Paths<'a> {
    pub fn new(files: &'a dyn Files, location: &'a Location) -> Self {
        Self { files, location, kinds: HashMap::new(), problems: BTreeSet::new() }
    }

    pub fn place(&self, path: &str, line: u32) -> Place {
        Place { file: self.location.display(path).into(), document: 1, line }
    }

    fn kind(&mut self, path: &str) -> Option<FileKind> {
        if let Some(kind) = self.kinds.get(path) {
            return *kind;
        }
        let kind = self.files.kind(path);
        self.kinds.insert(path.to_owned(), kind);
        kind
    }

    /// Where `written` leads from `folder`, and what is there, which is never a link.
    pub fn resolve(&mut self, folder: &str, written: &str) -> Result<(String, FileKind), Unresolved> {
        // Kustomize removes `name/..` before it looks at the disk.
        let mut steps = Vec::new();
        for step in written.split('/') {
            if step == ".." && steps.last().is_some_and(|last| !matches!(*last, "" | "." | "..")) {
                steps.pop();
            } else {
                steps.push(step);
            }
        }
        let mut links_left = MAX_LINKS;
        self.follow(folder, &steps.join("/"), &mut links_left)
    }

    fn follow(
        &mut self,
        folder: &str,
        way: &str,
        links_left: &mut usize,
    ) -> Result<(String, FileKind), Unresolved> {
        let (mut path, way) = if way.starts_with('/') {
            let inside = Path::new(way).strip_prefix(&self.location.top).ok().and_then(Path::to_str);
            (String::new(), inside.ok_or(Unresolved::Outside)?)
        } else {
            (folder.to_owned(), way)
        };
        let mut kind = FileKind::Folder;
        for step in way.split('/').filter(|step| !matches!(*step, "" | ".")) {
            if kind != FileKind::Folder {
                return Err(Unresolved::Missing);
            }
            if step == ".." {
                path.truncate(parent(&path).ok_or(Unresolved::Outside)?.len());
                continue;
            }
            // Git's own folder is no part of the repository's content, and may hold credentials.
            if step == ".git" {
                return Err(Unresolved::Outside);
            }
            let next = join(&path, step);
            (path, kind) = match self.kind(&next).ok_or(Unresolved::Missing)? {
                FileKind::Link => {
                    *links_left = links_left.checked_sub(1).ok_or(Unresolved::Missing)?;
                    let target = self.files.read_link(&next).map_err(|_| Unresolved::Missing)?;
                    self.follow(&path, &target, links_left)?
                }
                kind => (next, kind),
            };
        }
        Ok((path, kind))
    }

    /// The names in a folder, sorted.
    pub fn list(&mut self, folder: &str) -> Vec<(String, FileKind)> {
        let mut names = self.files.list(folder).unwrap_or_else(|error| {
            let place = self.place(folder, 1);
            self.problems.insert(Problem {
                kind: ProblemKind::Syntax,
                place,
                message: source::describe(&error),
            });
            Vec::new()
        });
        names.retain(|(name, _)| name != ".git");
        names.sort_by(|left, right| left.0.cmp(&right.0));
        self.kinds.extend(names.iter().map(|(name, kind)| (join(folder, name), Some(*kind))));
        names
    }

    /// The manifests and kustomizations in and below `top`. `admit` is asked for each path and whether it is a folder.
    /// Each folder is entered once, so a loop of links ends.
    pub fn walk(&mut self, top: &str, mut admit: impl FnMut(&str, bool) -> bool) -> Vec<Found> {
        let (mut found, mut seen, mut pending) = (Vec::new(), HashSet::new(), vec![top.to_owned()]);
        while let Some(folder) = pending.pop() {
            if !seen.insert(folder.clone()) {
                continue;
            }
            let mut folders = Vec::new();
            for (name, kind) in self.list(&folder) {
                let path = join(&folder, &name);
                let is_input =
                    source::has_manifest_ending(Path::new(&name)) || KUSTOMIZATION_NAMES.contains(&&*name);
                let target = if kind == FileKind::Link {
                    self.resolve(&folder, &name)
                } else {
                    Ok((path.clone(), kind))
                };
                let (kind, message) = match target {
                    Ok((real, FileKind::Folder)) => {
                        if admit(&path, true) && (real == path || admit(&real, true)) {
                            folders.push(real);
                        }
                        continue;
                    }
                    Err(Unresolved::Outside) if Path::new(&name).extension().is_none() || is_input => {
                        (ProblemKind::Outside, super::problem::LINK_OUTSIDE)
                    }
                    _ if !is_input => continue,
                    Ok((file, FileKind::File)) => {
                        if admit(&path, false) {
                            found.push(Found { folder: folder.clone(), file });
                        }
                        continue;
                    }
                    Ok(_) => (ProblemKind::Syntax, source::NO_FILE),
                    Err(_) => (ProblemKind::Missing, super::problem::BROKEN_LINK),
                };
                if admit(&path, !is_input) {
                    self.problems.insert(Problem { kind, place: self.place(&path, 1), message });
                }
            }
            pending.extend(folders.into_iter().rev());
        }
        found
    }
}
