//! Where the scanned folder is in its repository, and what the user calls the files around it.

use std::io;
use std::path::{Path, PathBuf};

use super::Exclude;
use super::paths::below;
use crate::api::Message;

/// A folder that was named on the command line.
#[derive(Clone, Debug)]
pub struct Location {
    /// The top of the Git work tree, or else `/`. Nothing outside it is read.
    pub top: PathBuf,
    /// Whether the folder is in a Git work tree.
    pub is_git: bool,
    /// The folder, relative to `top`.
    pub folder: String,
    named: PathBuf,
    working_directory: Option<PathBuf>,
}

impl Location {
    /// Looks up the folder and the Git work tree around it.
    pub fn of(named: &Path) -> io::Result<Self> {
        let real = named.canonicalize()?;
        let git = real.ancestors().find(|folder| folder.join(".git").exists());
        let top = git.or_else(|| real.ancestors().last()).unwrap_or(&real);
        Ok(Self {
            top: top.to_owned(),
            is_git: git.is_some(),
            folder: real.strip_prefix(top).unwrap_or(&real).to_string_lossy().into_owned(),
            named: named.to_owned(),
            working_directory: Path::new(".").canonicalize().ok(),
        })
    }

    /// What the user would call `path`, which is relative to `top`.
    pub fn display(&self, path: &str) -> String {
        let shown = match (below(path, &self.folder), &self.working_directory) {
            (Some(""), _) => self.named.clone(),
            (Some(rest), _) => self.named.join(rest),
            (None, Some(from)) if self.named.is_relative() => relative(&self.top.join(path), from),
            (None, _) => self.top.join(path),
        };
        shown.to_string_lossy().into_owned()
    }

    /// Reads a pattern as in `.gitignore`, relative to the folder `base`. Without one it is relative to the working
    /// directory, or to the scanned folder if that is somewhere else.
    pub fn exclude(&self, pattern: &str, base: Option<&Path>) -> Result<Exclude, Message> {
        let scanned = self.top.join(&self.folder);
        let base = base.map_or_else(|| self.working_directory.clone(), |base| base.canonicalize().ok());
        let base = base.filter(|base| scanned.starts_with(base)).unwrap_or(scanned);
        match base.strip_prefix(&self.top) {
            Ok(base) => Exclude::new(pattern, &base.to_string_lossy(), ""),
            Err(_) => Exclude::new(pattern, "", &relative(&self.top, &base).to_string_lossy()),
        }
    }

    /// The folder that the paths of Flux and Argo CD are relative to.
    pub(super) fn source_root(&self) -> &str {
        if self.is_git { "" } else { &self.folder }
    }
}

/// The way from the folder `from` to `path`. Both are absolute.
fn relative(path: &Path, from: &Path) -> PathBuf {
    let common = path.iter().zip(from).take_while(|(left, right)| left == right).count();
    let up = from.iter().skip(common).map(|_| "..".as_ref());
    let way: PathBuf = up.chain(path.iter().skip(common)).collect();
    if way.as_os_str().is_empty() { ".".into() } else { way }
}
