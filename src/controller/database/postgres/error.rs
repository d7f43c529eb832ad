//! Why a connection or a statement failed: a closed list of kinds, because what to do next depends on the kind alone.
//!
//! A kind never depends on the text of a message, which is in the language of the server.

use std::error::Error;
use std::io;

use tokio_postgres::error::{DbError, SqlState};

/// How long a message may be, in bytes.
const LONGEST_MESSAGE: usize = 1024;

/// What kind of failure it was.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PgErrorKind {
    /// No connection to the address and port, or the server closed it before the login was done.
    Unreachable,
    /// The host name has no address.
    Unresolved,
    /// A connection pooler answers instead of the server.
    Pooler,
    /// No answer in time. The statement was cancelled, and the session is closed.
    TimedOut,
    /// TLS is required, and the server does not offer it.
    NoTls,
    /// The TLS handshake failed, or the CAs cannot be read. The message includes the fix.
    Certificate,
    /// The server asks for the password in clear text, or for none at all. A login there would not verify the password.
    ClearPassword,
    /// Wrong password, no such role, or a role that has expired: servers do not tell them apart.
    PasswordRefused,
    /// The role may not log in, or no line of `pg_hba.conf` lets it in from here.
    LoginNotAllowed,
    /// The server starts, stops or recovers.
    Starting,
    /// The server has no free connection, and has not looked at the password.
    Full,
    /// After a login: the password is correct, but the role or the database is at its connection limit, or the server has only
    /// reserved connections left.
    ConnectionLimit,
    /// The server takes no writes: it is a standby, or was set to read-only.
    ReadOnly,
    /// The server denies permission. After a login: the password is correct, but the role may not connect to the database.
    NotPermitted,
    /// A role or database of that name exists, or it is not the one that was recorded.
    Exists,
    /// No such role, database or extension. After a login: the password is correct, but the database is missing.
    Missing,
    /// Others are connected to the database, and may not be disconnected by us.
    InUse,
    /// A transaction of another session holds a lock on the role or database.
    Locked,
    /// Other objects depend on the role or the database; the message lists them.
    DependedOn,
    /// The server does not have the extension.
    NotAvailable,
    /// After a login: the password is correct, but the database takes no connections.
    DatabaseClosed,
    /// The connection has ended.
    Closed,
    /// Any other error. The message quotes the server.
    Other,
}

/// An error with a message for users. The message has no password or verifier, and is the same on every attempt.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct PgError {
    /// The kind, which decides how to handle the error.
    pub kind: PgErrorKind,
    /// What happened: at most 1 KiB, without control characters.
    pub message: String,
}

impl PgError {
    /// A failure with this message, cleaned and cut.
    pub(super) fn new(kind: PgErrorKind, message: &str) -> Self {
        // A server that quotes a statement must not bring the verifier into our log.
        let message = message.split("SCRAM-SHA-256$").next().unwrap_or_default();
        let words =
            message.split(|c: char| c.is_control() || c.is_whitespace()).filter(|word| !word.is_empty());
        let mut clean = words.collect::<Vec<_>>().join(" ");
        clean.truncate(clean.floor_char_boundary(LONGEST_MESSAGE));
        Self { kind, message: clean }
    }

    /// Whether a login was refused for lack of a connection after its password was accepted.
    pub fn is_connection_limit(&self) -> bool {
        self.kind == PgErrorKind::ConnectionLimit
    }

    /// The failure of a login. `has_sent_password` says whether the server had asked for the password.
    pub(super) fn of_login(error: tokio_postgres::Error, has_sent_password: bool) -> Self {
        // How PgBouncer and RDS Proxy refuse the options that each session starts with. PostgreSQL accepts them.
        let pooler_codes = [SqlState::PROTOCOL_VIOLATION, SqlState::FEATURE_NOT_SUPPORTED];
        let is_pooler = error.code().is_some_and(|code| pooler_codes.contains(code));
        let error = Self::from(error);
        let kind = match error.kind {
            _ if is_pooler => PgErrorKind::Pooler,
            PgErrorKind::Closed => PgErrorKind::Unreachable,
            // A full server refuses before it asks for the password. It checks the limits after it has accepted that.
            PgErrorKind::Full if has_sent_password => PgErrorKind::ConnectionLimit,
            kind => kind,
        };
        Self { kind, ..error }
    }

    /// Prefixes the message with the action that failed.
    pub(super) fn while_trying(self, action: &str) -> Self {
        Self::new(self.kind, &format!("{action}: {}", self.message))
    }

    /// A connection that could not be made, or that broke.
    pub(super) fn broken(kind: PgErrorKind, error: &io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe => {
                Self::new(kind, "the server closed the connection")
            }
            _ => Self::new(kind, &error.to_string()),
        }
    }

    fn answered(error: &DbError) -> Self {
        let kind = kind_of(error.code());
        let mut message = error.message().to_owned();
        // The detail of a deadlock has process IDs, which change from try to try.
        if *error.code() != SqlState::T_R_DEADLOCK_DETECTED {
            for part in [error.detail(), error.hint()].into_iter().flatten() {
                message = format!("{message}; {}", part.trim_end_matches('.'));
            }
        }
        if kind == PgErrorKind::Locked {
            message.push_str(
                "; an open or prepared transaction has changed the role or the database, and must end first",
            );
        }
        Self::new(kind, &message)
    }
}

impl From<tokio_postgres::Error> for PgError {
    fn from(error: tokio_postgres::Error) -> Self {
        if let Some(answer) = error.as_db_error() {
            return Self::answered(answer);
        }
        if error.is_closed() {
            return Self::new(PgErrorKind::Closed, "the server closed the connection");
        }
        let Some(cause) = error.source() else { return Self::new(PgErrorKind::Other, &error.to_string()) };
        let Some(failure) = cause.downcast_ref::<io::Error>() else {
            return Self::new(PgErrorKind::Other, &format!("{error}: {cause}"));
        };
        match failure.get_ref().and_then(|inner| inner.downcast_ref::<Self>()) {
            Some(ours) => ours.clone(),
            None => Self::broken(PgErrorKind::Closed, failure),
        }
    }
}

/// Maps an SQLSTATE to a kind.
fn kind_of(code: &SqlState) -> PgErrorKind {
    match code.code() {
        "28P01" => PgErrorKind::PasswordRefused,
        "28000" => PgErrorKind::LoginNotAllowed,
        "57P03" => PgErrorKind::Starting,
        "53300" => PgErrorKind::Full,
        "25006" => PgErrorKind::ReadOnly,
        "42501" => PgErrorKind::NotPermitted,
        // The loser of a race for a name hits the unique index.
        "42710" | "42P04" | "23505" => PgErrorKind::Exists,
        "42704" | "3D000" => PgErrorKind::Missing,
        "55006" => PgErrorKind::InUse,
        "55P03" => PgErrorKind::Locked,
        "2BP01" => PgErrorKind::DependedOn,
        "0A000" | "58P01" => PgErrorKind::NotAvailable,
        "55000" => PgErrorKind::DatabaseClosed,
        "57014" => PgErrorKind::TimedOut,
        "57P01" | "57P02" => PgErrorKind::Closed,
        _ => PgErrorKind::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_short_and_holds_no_verifier_and_no_control_character() {
        let error =
            PgError::new(PgErrorKind::Other, "near\n\t\u{1b}[31m 'SCRAM-SHA-256$4096:salt$stored:server'");
        assert_eq!(error.message, "near [31m '");
        let long = PgError::new(PgErrorKind::Other, &"ü".repeat(1000));
        assert_eq!(long.message.len(), LONGEST_MESSAGE);
        assert_eq!(
            PgError::new(PgErrorKind::Other, &format!("a{}", "ü".repeat(1000))).message.len(),
            LONGEST_MESSAGE - 1
        );
    }
}
