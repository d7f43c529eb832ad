//! The paths on the command line of `scan` and `check`: folders are read as repositories, the rest as files.

use std::path::{Path, PathBuf};

use super::config::Config;
use super::exit::Failure;
use super::input::{source, yaml};
use super::repository::{self, Exclude, Files, Location, Repository, WorkTree};
use crate::go::quote::quote_bounded;
use crate::rules::scan::roots::Holdings;
use crate::rules::text::first_of;

/// How many roots are offered to choose from.
const OFFERED: usize = 20;

/// What a path names.
pub enum Named {
    /// A file, standard input, or something that does not exist.
    File(PathBuf),
    /// A folder.
    Folder(Folder),
}

/// A folder, and what is excluded from it.
pub struct Folder {
    /// As it was named.
    pub path: PathBuf,
    /// Its place in its repository.
    pub location: Location,
    excludes: Vec<Exclude>,
}

impl Named {
    /// Classifies a path. A folder gets the patterns of `--exclude` and of the configuration file.
    pub fn new(path: &Path, exclude: &[String], config: &Config) -> Result<Self, Failure> {
        // If a folder cannot be opened, reading it as a file reports why.
        let is_folder = path.as_os_str() != "-" && path.read_dir().is_ok();
        let Some(location) = is_folder.then(|| Location::of(path).ok()).flatten() else {
            return Ok(Self::File(path.to_owned()));
        };
        let flags = exclude.iter().map(|pattern| (pattern, None, "--exclude".to_owned()));
        let listed = config.exclude.iter().map(|entry| {
            (
                &entry.value,
                Some(config.folder.as_path()),
                format!("{}:{}:", entry.place.file, entry.place.line),
            )
        });
        let excludes = flags.chain(listed).map(|(pattern, base, origin)| {
            let failure = |error| Failure::unusable(format!("{origin} {}: {error}", quote_bounded(pattern)));
            location.exclude(pattern, base).map_err(failure)
        });
        let excludes = excludes.collect::<Result<_, _>>()?;
        Ok(Self::Folder(Folder { path: path.to_owned(), location, excludes }))
    }

    /// The folder, if it is one.
    pub const fn folder(&self) -> Option<&Folder> {
        if let Self::Folder(folder) = self { Some(folder) } else { None }
    }
}

impl Folder {
    /// Finds and builds its roots in the work tree.
    pub fn read(&self) -> Repository {
        self.read_from(&WorkTree::new(&self.location))
    }

    /// Like [`read`](Self::read), but from other files, such as those of a Git revision.
    pub fn read_from(&self, files: &dyn Files) -> Repository {
        repository::read(files, &self.location, &self.excludes)
    }

    /// Whether the folder holds no document. That is an error, so that missing input does not pass unnoticed.
    pub fn is_empty(repository: &Repository) -> bool {
        let Repository { roots, problems, charts, left_out, plain_files, .. } = repository;
        let has_no_document =
            |file: &PathBuf| source::read(file).is_ok_and(|text| yaml::documents(&text).next().is_none());
        roots.is_empty()
            && problems.is_empty()
            && charts.is_empty()
            && left_out.is_empty()
            && plain_files.iter().all(has_no_document)
    }

    /// An id for a root that is unique among all folders.
    pub fn id_of(&self, root: &repository::Root) -> String {
        format!("{}\0{}", self.location.top.display(), root.id)
    }
}

/// Fails if some of the roots, each given with its name, are alternatives: `flag` works on one environment.
pub fn require_one_environment(flag: &str, roots: &[(&str, &Holdings)]) -> Result<(), Failure> {
    let have_alternatives = Holdings::have_alternatives(roots.iter().map(|(_, holdings)| *holdings));
    let names =
        roots.iter().zip(have_alternatives).filter(|(_, has)| *has).map(|((name, _), _)| (*name).to_owned());
    let names: Vec<_> = names.collect();
    if names.is_empty() {
        return Ok(());
    }
    let names = first_of(names.into_iter(), OFFERED);
    Err(Failure::new(
        format!(
            "{flag} needs one environment, but these roots are alternatives that hold the same objects: {names}"
        ),
        "name the folders of one environment, or leave the others out with --exclude",
    ))
}
