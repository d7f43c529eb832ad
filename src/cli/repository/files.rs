//! The source of files. The same code reads the work tree and a Git revision through it.

use std::fs::{self, File, FileType};
use std::io;
use std::path::PathBuf;

use super::Location;
use crate::cli::input::source;

/// What a path is. A link is not followed.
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

/// A tree of files. Paths are relative to [`Location::top`], which itself is `""`. They are separated by `/`, and have
/// no `..` and no link in a parent.
pub trait Files {
    /// `None` if the path does not exist.
    fn kind(&self, path: &str) -> Option<FileKind>;
    /// The names in a folder, in any order.
    fn list(&self, folder: &str) -> io::Result<Vec<(String, FileKind)>>;
    /// The content of a file. It may be cut off after more than [`source::MAX_BYTES`].
    fn read(&self, file: &str) -> io::Result<Vec<u8>>;
    /// The target of a link, as it is written.
    fn read_link(&self, link: &str) -> io::Result<String>;
}

/// The files on disk.
pub struct WorkTree(PathBuf);

impl WorkTree {
    /// The files below the top of `location`.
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
