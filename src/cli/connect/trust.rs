//! Chooses the file of CAs against which the program verifies the server. libpq reads them only from a file.

use std::env;
use std::fs::{DirBuilder, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

use super::login::{Login, verifies};
use crate::api::postgresql_instance::effective::SslMode;
use crate::cli::exit::Failure;
use crate::process::cache;

/// Where operating systems keep their CAs: Debian and Arch; Fedora; openSUSE; macOS and Alpine. libpq's own word for them,
/// `system`, needs version 16.
const SYSTEM_BUNDLES: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

pub(super) enum Trust {
    /// The server's certificate is verified against this file.
    File(PathBuf),
    /// The certificate is not verified.
    Unverified,
    /// The certificate is not to be verified, but libpq would find the user's `~/.postgresql/root.crt`. With `require`, it
    /// verifies against any CA file that exists.
    HideDefaultFile,
}

impl Trust {
    /// Chooses the file, and writes it if the CAs come from the Secret.
    pub(super) fn of(login: &Login) -> Result<Self, Failure> {
        if let Some(certificates) = &login.certificates {
            return store(certificates).map(Self::File);
        }
        if verifies(login.ssl_mode) {
            return users_bundle().map(Self::File);
        }

        let has_default_file = env::home_dir().is_some_and(|home| home.join(".postgresql/root.crt").exists());
        if login.ssl_mode == SslMode::Require && has_default_file {
            return Ok(Self::HideDefaultFile);
        }
        Ok(Self::Unverified)
    }
}

/// The CAs that the user trusts.
fn users_bundle() -> Result<PathBuf, Failure> {
    let chosen = ["PGSSLROOTCERT", "SSL_CERT_FILE"].into_iter().filter_map(env::var_os);
    let chosen = chosen.filter(|path| !path.is_empty()).map(PathBuf::from);
    let installed = SYSTEM_BUNDLES.into_iter().map(PathBuf::from).filter(|path| path.is_file());

    chosen.chain(installed).next().ok_or_else(|| {
        Failure::new(
            "the Secret has no CA to verify the server with, and this system's CAs were not found",
            "set PGSSLROOTCERT to a file with the CA of the server's certificate",
        )
    })
}

/// Writes the certificates to the cache, or else to the temporary folder. Nobody is left to delete the file after the
/// program, so it is named by its content, and the next call takes the same name.
fn store(certificates: &str) -> Result<PathBuf, Failure> {
    let name = format!("ca-{:.32}.crt", HEXLOWER.encode(&Sha256::digest(certificates)));

    if let Some(folder) = cache::folder()
        && let Ok(path) = replace(&folder, &name, certificates)
    {
        return Ok(path);
    }

    // The temporary folder is shared, and one user cannot replace another's file.
    let name = format!("covenant-{}-{name}", rustix::process::geteuid().as_raw());
    let folder = env::temp_dir();
    replace(&folder, &name, certificates).map_err(|error| {
        Failure::new(
            format!("cannot write the server's CA to the cache folder, or to {}: {error}", folder.display()),
            "set XDG_CACHE_HOME to a folder that you can write to",
        )
    })
}

/// Writes a new file and renames it to `name`. So an existing file is never trusted, a link is not followed, and a program
/// that starts meanwhile reads a whole file.
fn replace(folder: &Path, name: &str, content: &str) -> io::Result<PathBuf> {
    let folder = std::path::absolute(folder)?;
    DirBuilder::new().recursive(true).mode(0o755).create(&folder)?;

    let mut draft =
        tempfile::Builder::new().permissions(Permissions::from_mode(0o644)).tempfile_in(&folder)?;
    draft.write_all(content.as_bytes())?;
    draft.persist(folder.join(name))?;
    Ok(folder.join(name))
}
