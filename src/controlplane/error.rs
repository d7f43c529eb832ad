//! Errors in starting a local server.

use std::path::Path;

/// Why a server or one of its programs is unavailable.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The user has to install or set something first.
    #[error("{0}")]
    Missing(String),
    /// A process ended or did not become ready. The text ends with the last lines of its log.
    #[error("{0}")]
    NotReady(String),
    /// A certificate could not be made.
    #[error(transparent)]
    Certificate(#[from] crate::pki::Error),
    /// Anything else.
    #[error("{0}")]
    Failed(String),
}

impl Error {
    /// A file error with its path, for `map_err`.
    pub fn file(path: impl AsRef<Path>) -> impl FnOnce(std::io::Error) -> Self {
        move |error| Self::Failed(format!("{}: {error}", path.as_ref().display()))
    }
}
