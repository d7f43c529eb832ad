//! Reads the files of a Git revision for `--base`, using the `git` command. It does not change the work tree or the index,
//! run hooks, or fetch.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Output, Stdio};

use crate::cli::exit::Failure;
use crate::cli::input::source::MAX_BYTES;
use crate::cli::repository::{Checkout, FileKind, Files, git};
use crate::go::quote::quote_bounded;

/// The file tree of one Git commit. It lacks the paths that a sparse checkout leaves out of the work tree, so that they do
/// not seem deleted.
pub(crate) struct Revision<'a> {
    name: String,
    /// `None` in a repository without commits.
    commit: Option<String>,
    checkout: Option<&'a Checkout>,
    /// The entries of each folder by name, each with its file type and Git object ID.
    folders: HashMap<String, BTreeMap<String, (FileKind, String)>>,
    blobs: RefCell<Blobs>,
}

/// A running `git cat-file --batch`.
struct Blobs {
    git: Child,
    answers: BufReader<ChildStdout>,
    /// The first file whose content Git could not provide.
    missing: Option<String>,
}

impl<'a> Revision<'a> {
    /// Opens the revision `name` of the repository whose work tree is `top`.
    pub(crate) fn open(top: &Path, name: &str, checkout: Option<&'a Checkout>) -> Result<Self, Failure> {
        let mut folders = HashMap::from([(String::new(), BTreeMap::new())]);
        let commit = resolve(top, name)?;
        if let Some(commit) = &commit {
            let tree = run(top, &["ls-tree", "-r", "-t", "-z", "--full-tree", commit])?;
            if !tree.status.success() {
                return Err(incomplete(name, "its list of files"));
            }

            for (path, kind, object) in String::from_utf8_lossy(&tree.stdout).split('\0').filter_map(entry) {
                if checkout.is_some_and(|checkout| checkout.leaves_out(path)) {
                    continue;
                }
                let (folder, name) = split(path);
                folders
                    .entry(folder.to_owned())
                    .or_default()
                    .insert(name.to_owned(), (kind, object.to_owned()));
            }
        }

        let mut command = git::command(top, &["cat-file", "--batch"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut git = command.spawn().map_err(not_started)?;
        let answers =
            BufReader::new(git.stdout.take().ok_or_else(|| Failure::internal("git has no output"))?);

        Ok(Self {
            name: name.to_owned(),
            commit,
            checkout,
            folders,
            blobs: RefCell::new(Blobs { git, answers, missing: None }),
        })
    }

    /// Fails if any file could not be read. Comparing with an incomplete revision could miss objects that the change
    /// removes.
    pub(crate) fn require_complete(&self) -> Result<(), Failure> {
        let missing = self.blobs.borrow_mut().missing.take();
        missing
            .map_or(Ok(()), |file| Err(incomplete(&self.name, &format!("its file {}", quote_bounded(&file)))))
    }

    /// Lists the tracked files that may differ from this revision. Git compares only their sizes and times, so some may be
    /// unchanged. Returns `None` if Git fails.
    pub(crate) fn possibly_changed(&self, top: &Path) -> Option<Vec<String>> {
        match &self.commit {
            Some(commit) => git::paths(
                top,
                &["diff-index", "-z", "--name-only", "--no-renames", "--ignore-submodules", commit, "--"],
            ),
            None => git::paths(top, &["ls-files", "-z"]),
        }
    }

    /// Whether this revision is known not to be an ancestor of `HEAD`. A shallow clone may lack the commits between them.
    pub(crate) fn has_diverged(&self, top: &Path) -> bool {
        if self.name == "HEAD" {
            return false;
        }
        let Some(commit) = &self.commit else { return false };
        run(top, &["merge-base", commit, "HEAD"])
            .is_ok_and(|it| it.status.success() && text(&it.stdout) != *commit)
    }

    fn entry(&self, path: &str) -> Option<&(FileKind, String)> {
        let (folder, name) = split(path);
        self.folders.get(folder)?.get(name)
    }
}

impl Files for Revision<'_> {
    fn kind(&self, path: &str) -> Option<FileKind> {
        if path.is_empty() { Some(FileKind::Folder) } else { self.entry(path).map(|(kind, _)| *kind) }
    }

    fn list(&self, folder: &str) -> io::Result<Vec<(String, FileKind)>> {
        let entries = self.folders.get(folder).ok_or(io::ErrorKind::NotFound)?;
        Ok(entries.iter().map(|(name, (kind, _))| (name.clone(), *kind)).collect())
    }

    fn read(&self, file: &str) -> io::Result<Vec<u8>> {
        let is_blob = |(kind, _): &&(FileKind, String)| matches!(kind, FileKind::File | FileKind::Link);
        let (_, object) = self.entry(file).filter(is_blob).ok_or(io::ErrorKind::NotFound)?;
        let mut blobs = self.blobs.borrow_mut();
        blobs.read(object).inspect_err(|_| {
            blobs.missing.get_or_insert_with(|| file.to_owned());
        })
    }

    fn read_link(&self, link: &str) -> io::Result<String> {
        String::from_utf8(self.read(link)?).map_err(io::Error::other)
    }

    fn is_ignored(&self, path: &str) -> bool {
        self.kind(path).is_none() && self.checkout.is_some_and(|checkout| checkout.ignores(path))
    }

    fn is_outside_checkout(&self, path: &str) -> bool {
        self.checkout.is_some_and(|checkout| checkout.leaves_out(path))
    }
}

impl Blobs {
    /// Reads a Git blob. Content beyond `MAX_BYTES` + 1 is discarded; the extra byte lets the caller detect an oversized
    /// file.
    fn read(&mut self, object: &str) -> io::Result<Vec<u8>> {
        self.git
            .stdin
            .as_mut()
            .ok_or(io::ErrorKind::BrokenPipe)?
            .write_all(format!("{object}\n").as_bytes())?;

        let mut header = String::new();
        self.answers.read_line(&mut header)?;
        // The header line is "OBJECT blob SIZE", or "OBJECT missing".
        let size = header.split_whitespace().nth(2).and_then(|size| size.parse::<u64>().ok());
        let size = size.ok_or(io::ErrorKind::NotFound)?;

        let kept = size.min(MAX_BYTES as u64 + 1);
        let mut content = Vec::new();
        self.answers.by_ref().take(kept).read_to_end(&mut content)?;
        // Discard the rest of the content and the line break that Git prints after it.
        let rest = size - kept + 1;
        if io::copy(&mut self.answers.by_ref().take(rest), &mut io::sink())? < rest {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(content)
    }
}

impl Drop for Blobs {
    fn drop(&mut self) {
        let _ = self.git.kill();
        let _ = self.git.wait();
    }
}

/// Resolves `name` to a commit ID. Returns `None` for `HEAD` in a repository without commits, so that a pre-commit hook
/// treats everything as new.
fn resolve(top: &Path, name: &str) -> Result<Option<String>, Failure> {
    let found =
        run(top, &["rev-parse", "--verify", "--quiet", "--end-of-options", &format!("{name}^{{commit}}")])?;
    if found.status.success() {
        return Ok(Some(text(&found.stdout)));
    }

    let shallow = run(top, &["rev-parse", "--is-shallow-repository"])?;
    if !shallow.status.success() {
        let what = format!("--base: git cannot read the repository {}", top.display());
        return Err(Failure::new(what, text(&shallow.stderr)));
    }
    if name == "HEAD" && run(top, &["symbolic-ref", "--quiet", "HEAD"])?.status.success() {
        return Ok(None);
    }

    let name = quote_bounded(name);
    Err(if text(&shallow.stdout) == "true" {
        Failure::new(
            format!("--base: this clone is shallow, and does not have the revision {name}"),
            "get it with git fetch --unshallow origin '+refs/heads/*:refs/remotes/origin/*'; in CI, set fetch-depth: 0 (GitHub) or GIT_DEPTH: 0 (GitLab)",
        )
    } else {
        Failure::new(
            format!("--base: the repository has no revision {name}"),
            "correct the name, or get it with git fetch; a remote branch is named like origin/main",
        )
    })
}

fn run(top: &Path, arguments: &[&str]) -> Result<Output, Failure> {
    git::command(top, arguments).output().map_err(not_started)
}

fn not_started(error: io::Error) -> Failure {
    Failure::new(
        format!("--base: git cannot be started: {}", error.kind()),
        "install it, and put it on the PATH",
    )
}

fn incomplete(name: &str, lacking: &str) -> Failure {
    let what = format!("--base: this clone has the revision {}, but not {lacking}", quote_bounded(name));
    Failure::new(what, "clone without --filter, or check that revision out once so that git fetches it")
}

fn text(output: &[u8]) -> String {
    String::from_utf8_lossy(output).trim().to_owned()
}

/// Parses a line of `git ls-tree`, "MODE TYPE OBJECT", a tab and the path, into path, file type and object ID.
fn entry(line: &str) -> Option<(&str, FileKind, &str)> {
    let (fields, path) = line.split_once('\t')?;
    let mut fields = fields.split(' ');
    let kind = match (fields.next()?, fields.next()?) {
        ("120000", _) => FileKind::Link,
        (_, "blob") => FileKind::File,
        (_, "tree") => FileKind::Folder,
        _ => FileKind::Other,
    };
    Some((path, kind, fields.next()?))
}

/// Splits a path into its folder and its file name.
fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}
