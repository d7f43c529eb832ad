//! How the tools that show findings in a repository name its files: relative to its root, with `/`.

use std::path::{Component, Path, PathBuf};

/// What the names of files are relative to.
pub struct Files {
    /// Where the process runs.
    folder: PathBuf,
    /// Root of the repository: what the workflow says, else the folder itself.
    root: PathBuf,
    /// Whether GitHub's own action uploads what is written about them.
    pub in_workflow: bool,
}

impl Files {
    /// Those of this process, in a GitHub Actions workflow or anywhere else.
    pub fn of_process() -> Self {
        let folder = std::env::current_dir().unwrap_or_default();
        let root = std::env::var_os("GITHUB_WORKSPACE").filter(|root| !root.is_empty());
        let in_workflow = root.is_some();
        Self { root: root.map_or_else(|| folder.clone(), PathBuf::from), folder, in_workflow }
    }

    /// The name of a file as the repository knows it; none for standard input and for the cluster. A file outside keeps
    /// its whole path.
    pub fn name(&self, file: &str) -> Option<String> {
        if file == "-" || file.is_empty() {
            return None;
        }
        let path = straight(&self.folder.join(file));
        let inside = path.strip_prefix(straight(&self.root)).unwrap_or(&path);
        Some(inside.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/"))
    }
}

/// The path without `.` and `..`, as it is written: links are not followed.
fn straight(path: &Path) -> PathBuf {
    let mut straight = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => {
                straight.pop();
            }
            other => straight.push(other),
        }
    }
    straight
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_named_from_the_root_of_the_repository() {
        let files = Files {
            folder: PathBuf::from("/checkout/app/deploy"),
            root: PathBuf::from("/checkout/app/"),
            in_workflow: true,
        };
        for (given, named) in [
            ("web.yaml", "deploy/web.yaml"),
            ("./a/./b.yaml", "deploy/a/b.yaml"),
            ("../top.yaml", "top.yaml"),
            ("/checkout/app/deploy/x.yaml", "deploy/x.yaml"),
            ("/etc/other.yaml", "/etc/other.yaml"),
            ("../../beside/x.yaml", "/checkout/beside/x.yaml"),
        ] {
            assert_eq!(files.name(given).as_deref(), Some(named), "{given}");
        }
        assert_eq!(files.name("-"), None);
    }
}
