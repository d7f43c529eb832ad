//! A read-only file system abstraction, so that the same code can read the work tree and a Git revision.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs::{self, File, FileType};
use std::io;
use std::path::Path;

use super::checkout::Checkout;
use super::location::Location;
use super::segments::join;
use crate::cli::input::source;

/// The type of a directory entry. Symbolic links are not followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// A regular file.
    File,
    /// A folder.
    Folder,
    /// A symbolic link.
    Link,
    /// A pipe, a socket, a device or a submodule.
    Other,
}

/// A read-only tree of files. Paths are separated by `/` and relative to [`Location::top`], whose own path is `""`. Callers
/// pass resolved paths: no `..`, and no symbolic link before the last component.
pub trait Files {
    /// Returns the type of the entry at `path`, or `None` if it does not exist.
    fn kind(&self, path: &str) -> Option<FileKind>;
    /// Returns the name and type of each entry in a folder, in any order. An implementation may omit entries that are not
    /// part of the repository's content. The other methods still reach those, for when a manifest names one.
    fn list(&self, folder: &str) -> io::Result<Vec<(String, FileKind)>>;
    /// Reads a file. An implementation may stop reading once it has more than [`source::MAX_BYTES`].
    fn read(&self, file: &str) -> io::Result<Vec<u8>>;
    /// Returns the target of a symbolic link, without resolving it.
    fn read_link(&self, link: &str) -> io::Result<String>;
    /// Whether Git ignores `path` and does not track it. The path need not exist.
    fn is_ignored(&self, _path: &str) -> bool {
        false
    }
    /// Like [`Self::is_ignored`], for a path that exists.
    fn is_present_but_ignored(&self, _path: &str) -> bool {
        false
    }
    /// Whether `path` is left out by a sparse checkout, or is in a submodule that is not checked out.
    fn is_outside_checkout(&self, _path: &str) -> bool {
        false
    }
}

/// The files on disk. In a Git repository, listing a folder omits nested checkouts, and the folders and manifests that Git
/// ignores.
pub struct WorkTree {
    location: Location,
    checkout: Option<Checkout>,
    /// The paths that `list` has omitted so far.
    skipped: RefCell<BTreeSet<String>>,
}

impl WorkTree {
    /// Gives access to the files on disk below [`Location::top`].
    pub fn new(location: &Location) -> Self {
        Self { checkout: Checkout::of(location), ..Self::unfiltered(location) }
    }

    /// Like [`new`](Self::new), but omits nothing.
    pub(crate) fn unfiltered(location: &Location) -> Self {
        Self { location: location.clone(), checkout: None, skipped: RefCell::default() }
    }

    pub(crate) const fn checkout(&self) -> Option<&Checkout> {
        self.checkout.as_ref()
    }

    /// Returns the paths that listings have omitted since the last call.
    pub(crate) fn take_skipped(&self) -> BTreeSet<String> {
        self.skipped.take()
    }

    /// The folder of such a submodule counts as absent, so that it is not taken for one without manifests.
    fn is_empty_submodule(&self, path: &str) -> bool {
        self.checkout().is_some_and(|checkout| checkout.empty_submodules.contains(path))
    }

    fn skips(&self, folder: &str, name: &str, kind: FileKind) -> bool {
        let Some(checkout) = &self.checkout else { return false };
        let path = join(folder, name);
        let is_ignored = checkout.ignored.contains(&path);
        match kind {
            FileKind::Folder => is_ignored || self.location.top.join(path).join(".git").exists(),
            FileKind::Link => is_ignored,
            FileKind::File | FileKind::Other => {
                // Naming a subfolder on the command line asks for the files in it, such as rendered manifests.
                let is_asked_for = !folder.is_empty() && folder == self.location.folder;
                is_ignored && !is_asked_for && source::is_input(Path::new(name))
            }
        }
    }
}

impl Files for WorkTree {
    fn kind(&self, path: &str) -> Option<FileKind> {
        if self.is_empty_submodule(path) {
            return None;
        }
        fs::symlink_metadata(self.location.top.join(path)).ok().map(|found| kind_of(found.file_type()))
    }

    fn list(&self, folder: &str) -> io::Result<Vec<(String, FileKind)>> {
        let entry = |entry: io::Result<fs::DirEntry>| {
            let entry = entry?;
            Ok((entry.file_name().to_string_lossy().into_owned(), kind_of(entry.file_type()?)))
        };
        let mut entries: Vec<_> =
            fs::read_dir(self.location.top.join(folder))?.map(entry).collect::<io::Result<_>>()?;

        entries.retain(|(name, kind)| {
            *kind != FileKind::Folder || !self.is_empty_submodule(&join(folder, name))
        });
        entries.retain(|(name, kind)| {
            let is_skipped = self.skips(folder, name, *kind);
            if is_skipped {
                self.skipped.borrow_mut().insert(join(folder, name));
            }
            !is_skipped
        });
        Ok(entries)
    }

    fn read(&self, file: &str) -> io::Result<Vec<u8>> {
        File::open(self.location.top.join(file)).and_then(source::bytes)
    }

    fn read_link(&self, link: &str) -> io::Result<String> {
        Ok(fs::read_link(self.location.top.join(link))?.to_string_lossy().into_owned())
    }

    fn is_ignored(&self, path: &str) -> bool {
        self.checkout().is_some_and(|checkout| checkout.ignores(path))
    }

    fn is_present_but_ignored(&self, path: &str) -> bool {
        self.checkout().is_some_and(|checkout| checkout.ignores_present(path))
    }

    fn is_outside_checkout(&self, path: &str) -> bool {
        self.checkout().is_some_and(|checkout| checkout.leaves_out(path))
    }
}

fn kind_of(kind: FileType) -> FileKind {
    if kind.is_file() {
        FileKind::File
    } else if kind.is_dir() {
        FileKind::Folder
    } else if kind.is_symlink() {
        FileKind::Link
    } else {
        FileKind::Other
    }
}
