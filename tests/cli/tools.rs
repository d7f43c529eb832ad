//! The other programs that these tests run. The first use of one checks that none is missing.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use covenant::controlplane::binaries;
use covenant::controlplane::prerequisites::{self, Need};

const NEEDS: &[Need] = &[
    Need::Kubectl,
    Need::Helm(3),
    Need::Helm(4),
    Need::Program("bash"),
    Need::Program("git"),
    Need::Program("script"),
];

pub(crate) static KUBECTL: LazyLock<PathBuf> = LazyLock::new(|| {
    prerequisites::require(NEEDS);
    binaries::kubectl().unwrap()
});

/// The folders of the two `helm` programs.
pub(crate) static HELMS: LazyLock<[PathBuf; 2]> = LazyLock::new(|| {
    prerequisites::require(NEEDS);
    [3, 4].map(|major| binaries::helm(major).unwrap().parent().unwrap().to_owned())
});

/// The `PATH`, with `programs` in front.
pub(crate) fn path_with(programs: &Path) -> String {
    format!("{}:{}", programs.display(), std::env::var("PATH").unwrap())
}
