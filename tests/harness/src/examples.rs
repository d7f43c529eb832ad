//! Reads the examples of `docs/reference/findings.md`, so that other programs than the scan can judge them too.
//!
//! An example starts with a `$ ` command line, followed by files that each begin with a line `# NAME`. Lines marked `-` are
//! only in the broken version, and lines marked `+` only in the corrected version.

use std::collections::BTreeMap;
use std::path::Path;

use covenant::cli::ScanReason;

use crate::repository;

/// One version of an example.
pub struct Example {
    /// The arguments of `covenant`.
    pub arguments: Vec<String>,
    /// The content of each file, by its path.
    pub files: BTreeMap<String, String>,
}

/// The example of `reason` as it is written, with both versions.
pub fn diff(reason: ScanReason) -> String {
    std::fs::read_to_string(repository().join(format!("tests/cli/reference/examples/{reason}.diff"))).unwrap()
}

impl Example {
    pub fn broken(reason: ScanReason) -> Self {
        Self::without('+', reason)
    }

    pub fn corrected(reason: ScanReason) -> Self {
        Self::without('-', reason)
    }

    fn without(mark: char, reason: ScanReason) -> Self {
        let diff = diff(reason);
        let lines = diff.lines().filter(|line| !line.starts_with(mark));
        let text: String = lines.flat_map(|line| [line.get(1..).unwrap_or_default(), "\n"]).collect();

        let mut parts = text.split("\n# ");
        let command = parts.next().unwrap().strip_prefix("$ covenant ").unwrap();
        let files = parts.map(|file| file.split_once('\n').unwrap());
        Self {
            arguments: command.split(' ').map(str::to_owned).collect(),
            files: files.map(|(path, content)| (path.to_owned(), format!("{content}\n"))).collect(),
        }
    }

    pub fn write_to(&self, folder: &Path) {
        for (path, content) in &self.files {
            let path = folder.join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
    }
}
