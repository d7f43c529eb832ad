//! Sets the variables by which libpq and most other clients find a database.

use std::env;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use super::address::Address;
use super::login::Login;
use super::trust::Trust;
use crate::format::uri::escape;

/// The user's variables that could lead to another server, or change how this one is verified or accepted. All others are
/// kept: PGOPTIONS, for example, may ask for a read-only session.
const REMOVED: [&str; 4] = ["PGSERVICE", "PGHOSTADDR", "PGCHANNELBINDING", "PGTARGETSESSIONATTRS"];
const REMOVED_PREFIXES: [&str; 3] = ["PGSSL", "PGREQUIRE", "PGGSS"];

/// A path that nobody can create, because its parent is no folder.
const MISSING_FILE: &str = "/dev/null/root.crt";

/// Gives `command` the login. The password is only in PGPASSWORD, because programs print URLs and put them on command lines.
pub(super) fn set(command: &mut Command, login: &Login, tunnel: Option<SocketAddr>, trust: &Trust) {
    for (name, _) in env::vars_os() {
        if name.to_str().is_some_and(is_removed) {
            command.env_remove(name);
        }
    }
    if env::var_os("PGCONNECT_TIMEOUT").is_none_or(|seconds| seconds.is_empty()) {
        command.env("PGCONNECT_TIMEOUT", "10");
    }

    // libpq prefers GSS encryption to the TLS that `sslmode` asks for. But lib/pq 1.11 and later refuse to connect if this
    // variable is set at all, so an unknown program gets it only from the user.
    if is_postgresql_client(command) || env::var_os("PGGSSENCMODE").is_some_and(|mode| mode == "disable") {
        command.env("PGGSSENCMODE", "disable");
    }

    // With PGHOSTADDR, libpq uses the host only to verify the certificate.
    if let Some(tunnel) = tunnel {
        command.env("PGHOSTADDR", tunnel.ip().to_string());
    }

    let address = address(login, tunnel);
    command.env("PGHOST", &address.host);
    command.env("PGPORT", address.port.to_string());
    command.env("PGDATABASE", &login.database);
    command.env("PGUSER", &login.username);
    command.env("PGPASSWORD", login.password.as_str());
    command.env("PGSSLMODE", login.ssl_mode.as_str());
    command.env("DATABASE_URL", url(login, tunnel, trust));

    match trust {
        Trust::File(path) => _ = command.env("PGSSLROOTCERT", path),
        Trust::HideDefaultFile => _ = command.env("PGSSLROOTCERT", MISSING_FILE),
        Trust::Unverified => {}
    }
}

fn is_removed(name: &str) -> bool {
    REMOVED.contains(&name) || REMOVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

fn is_postgresql_client(command: &Command) -> bool {
    let name = Path::new(command.get_program()).file_name();
    name.is_some_and(|name| name == "psql" || name == "pg_dump" || name == "pg_restore")
}

/// The server's real name, with the port that the program connects to.
pub(super) fn address(login: &Login, tunnel: Option<SocketAddr>) -> Address {
    let port = tunnel.map_or(login.address.port, |tunnel| tunnel.port());
    Address { host: login.address.host.clone(), port }
}

/// The login as a URL, without its password. The names are plain identifiers, so they need no escaping.
fn url(login: &Login, tunnel: Option<SocketAddr>, trust: &Trust) -> String {
    let Login { username, database, ssl_mode, .. } = login;
    let address = address(login, tunnel);
    let url = format!("postgresql://{username}@{address}/{database}?sslmode={}", ssl_mode.as_str());

    let Trust::File(path) = trust else { return url };
    format!("{url}&sslrootcert={}", escape(&path.to_string_lossy()).replace("%2F", "/"))
}
