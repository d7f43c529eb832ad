//! Validates the keys of a Tenant's Secret. Anyone who may edit the Secret can write them, and libpq gives some values a
//! power beyond the login. No I/O.

use zeroize::Zeroizing;

use super::address::{Address, is_host, parse_port};
use crate::api::postgresql_instance::effective::SslMode;
use crate::cluster::stored_secret::StoredSecret;
use crate::pki::Certificate;
use crate::rules::is_identifier;

/// What a client needs to log in. It has no `Debug`, because of the password.
pub(super) struct Login {
    pub(super) address: Address,
    pub(super) database: String,
    pub(super) username: String,
    pub(super) password: Zeroizing<String>,
    pub(super) ssl_mode: SslMode<'static>,
    /// The certificates of `ca.crt` in PEM, if it has content and the mode verifies the server.
    pub(super) certificates: Option<String>,
}

/// A key that is missing or unfit. It does not hold the value.
#[derive(Clone, Copy, Debug)]
pub(super) struct BadKey {
    pub(super) key: &'static str,
    /// Completes the sentence "The key must hold".
    pub(super) expected: &'static str,
}

impl Login {
    /// Reads the single keys. `uri` is of no use here, because it can name a CA file that exists only in Pods.
    pub(super) fn of(secret: &StoredSecret) -> Result<Self, Vec<BadKey>> {
        let host = read(secret, "host", "one DNS name or IP address", |text| is_host(text).then_some(text));
        let port = read(secret, "port", "one port number", parse_port);

        // libpq's programs can take a database's name for a connection string, whose options write files.
        let database = read(secret, "database", "the plain name of a database", |text| {
            is_identifier(text).then_some(text)
        });
        let username =
            read(secret, "username", "the plain name of a role", |text| is_role(text).then_some(text));
        let password = read(secret, "password", "a password", |text| is_password(text).then_some(text));

        let ssl_mode = read(secret, "sslmode", "disable, require, verify-ca or verify-full", parse_ssl_mode);
        let certificates = if ssl_mode.is_ok_and(verifies) { certificates(secret) } else { Ok(None) };

        let (Ok(host), Ok(port), Ok(database), Ok(username), Ok(password), Ok(ssl_mode), Ok(certificates)) =
            (host, port, database, username, password, ssl_mode, certificates.clone())
        else {
            let errors =
                [host.err(), port.err(), database.err(), username.err(), password.err(), ssl_mode.err()];
            return Err(errors.into_iter().flatten().chain(certificates.err()).collect());
        };
        Ok(Self {
            address: Address { host: host.to_owned(), port },
            database: database.to_owned(),
            username: username.to_owned(),
            password: Zeroizing::new(password.to_owned()),
            ssl_mode,
            certificates,
        })
    }
}

/// Whether a client in this mode verifies the server's certificate.
pub(super) const fn verifies(mode: SslMode<'_>) -> bool {
    matches!(mode, SslMode::VerifyCa | SslMode::VerifyFull)
}

fn read<'a, T>(
    secret: &'a StoredSecret,
    key: &'static str,
    expected: &'static str,
    parse: impl FnOnce(&'a str) -> Option<T>,
) -> Result<T, BadKey> {
    let text = secret.value(key).and_then(|value| str::from_utf8(value).ok());
    text.and_then(parse).ok_or(BadKey { key, expected })
}

/// Whether `name` can be that of an owner, or of its twin.
fn is_role(name: &str) -> bool {
    is_identifier(name.strip_prefix('_').unwrap_or(name))
}

/// With an empty password, libpq would send the server one from the user's `~/.pgpass`.
fn is_password(text: &str) -> bool {
    !text.is_empty() && !text.contains('\0')
}

fn parse_ssl_mode(text: &str) -> Option<SslMode<'static>> {
    SslMode::VALUES.iter().find(|known| **known == text).map(|known| SslMode::from_word(known))
}

/// The certificates of `ca.crt`, without anything else that it holds.
fn certificates(secret: &StoredSecret) -> Result<Option<String>, BadKey> {
    const KEY: &str = "ca.crt";
    let bundle = secret.value(KEY).unwrap_or_default();
    if bundle.trim_ascii().is_empty() {
        return Ok(None);
    }

    let certificates: String = Certificate::all_in(bundle).iter().map(Certificate::pem).collect();
    if certificates.is_empty() {
        return Err(BadKey { key: KEY, expected: "a certificate in PEM" });
    }
    Ok(Some(certificates))
}
