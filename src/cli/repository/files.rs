//! A read-only file system abstraction, so that the same code can read the work tree and a Git revision.

use std::fs::{self, File, FileType};
use std::io;
use std::path::PathBuf;

use super::location::Location;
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
    /// Returns the name and type of each entry in a folder, in any order.
    fn list(&self, folder: &str) -> io::Result<Vec<(String, FileKind)>>;
    /// Reads a file. An implementation may stop reading once it has more than [`source::MAX_BYTES`].
    fn read(&self, file: &str) -> io::Result<Vec<u8>>;
    /// Returns the target of a symbolic link, without resolving it.
    fn read_link(&self, link: &str) -> io::Result<String>;
}

/// The files on disk.
pub struct WorkTree(PathBuf);

impl WorkTree {
    /// Gives access to the files on disk below [`Location::top`].
    pub fn new(location: &Location) -> Self {
        Self(location.top.clone())
    }
}

impl Files for WorkTree {
    fn kind(&self, path: &str) -> Option<FileKind> {
        fs::symlink_metadata(self.0.join(path)).ok().map(|found| kind_of(found.file_type()))
    }

    fn list(&self, folder: &str) -> io::Result<Vec<(String, FileKind)>> {
        let entry = |entry: io::Result<fs::DirEntry>| {
            let entry = entry?;
            Ok((entry.file_name().to_string_lossy().into_owned(), kind_of(entry.file_type()?)))
        };
        fs::read_dir(self.0.join(folder))?.map(entry).collect()
    }

    fn read(&self, file: &str) -> io::Result<Vec<u8>> {
        File::open(self.0.join(file)).and_then(source::bytes)
    }

    fn read_link(&self, link: &str) -> io::Result<String> {
        Ok(fs::read_link(self.0.join(link))?.to_string_lossy().into_owned())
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
