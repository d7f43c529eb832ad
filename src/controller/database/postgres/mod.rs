//! The PostgreSQL client: connects, inspects, and runs the few statements that a database needs. What to do is decided in
//! [`provision`](crate::controller::database::provision).
//!
//! A password never leaves this process in clear text: a role gets a SCRAM verifier that is made here, and a login ends when
//! the server asks for the password itself, or for none at all.

mod certificate;
mod drop;
mod error;
mod inspect;
mod logins;
mod manage;
mod ownership;
mod session;
mod settings;
mod statements;
mod stream;
mod x509;

pub use error::{PgError, PgErrorKind};
pub use logins::LoginChange;
pub use session::Session;

/// Who logs in, and to which database.
#[derive(Clone, Copy)]
pub struct Login<'a> {
    /// The name of the role.
    pub user: &'a str,
    /// Its password.
    pub password: &'a str,
    /// The name of the database.
    pub database: &'a str,
}
