//! A login role's credential, and what is known with it.

use std::fmt;

use aws_lc_rs::rand;
use jiff::Timestamp;
use serde_json::json;
use zeroize::Zeroizing;

use super::StoreError;
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::rotation::Rotation;

/// What a random password is made of: nothing that a shell, a URI or a configuration file would have to escape.
const LETTERS: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
/// Letters of a random password: 238 bits.
const LENGTH: usize = 40;

/// A password. It is overwritten when dropped, and `Debug` shows nothing of it.
#[derive(Clone, PartialEq, Eq)]
pub struct Password(Zeroizing<String>);

impl Password {
    /// Takes over a password that exists.
    pub fn new(text: String) -> Self {
        Self(Zeroizing::new(text))
    }

    /// A new random password.
    pub fn random() -> Result<Self, StoreError> {
        let mut password = Zeroizing::new(String::with_capacity(LENGTH));
        let mut bytes = Zeroizing::new([0; 64]);
        while password.len() < LENGTH {
            rand::fill(bytes.as_mut_slice()).map_err(|_| {
                StoreError::Unavailable("the system gives no random numbers for a password".to_owned())
            })?;
            // Every letter has four values of a byte; what is left over is not used, so that all are equally likely.
            let letters = bytes.iter().filter(|byte| **byte < 248);
            let letters = letters.filter_map(|byte| LETTERS.get(usize::from(byte % 62)));
            let missing = LENGTH - password.len();
            password.extend(letters.take(missing).copied().map(char::from));
        }
        Ok(Self(password))
    }

    /// The password, to log in with it or to hand it on.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Password")
    }
}

/// The credential of a database's login role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credential {
    /// The role's name.
    pub username: String,
    /// The password that is in use.
    pub password: Password,
    /// The password that takes its place, while a rotation is under way.
    pub next: Option<Password>,
    /// Which requests were answered, and how far a rotation is.
    pub rotation: Rotation,
    /// What identifies the database on its server, from the moment it was first seen whole.
    pub evidence: Option<ServerIdentity>,
    /// When `password` came into use.
    pub changed_at: Timestamp,
}

impl Rotation {
    /// The two texts that it is stored as. The Database's `rotate` request stands apart, where every release reads it. The rest is
    /// JSON, and absent as long as there is nothing to say.
    pub(super) fn to_record(&self) -> (Option<String>, Option<String>) {
        let mut rest = self.clone();
        let request = rest.database.rotate.take();
        (request, (rest != Self::default()).then(|| json!(rest).to_string()))
    }

    /// Reads back what [`Self::to_record`] gave. None if the JSON is damaged.
    pub(super) fn of_record(request: Option<String>, rest: Option<&str>) -> Option<Self> {
        let mut rotation: Self = serde_json::from_str(rest.unwrap_or("{}")).ok()?;
        rotation.database.rotate = request;
        Some(rotation)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_random_password_is_long_plain_and_new() {
        let (one, other) = (Password::random().unwrap(), Password::random().unwrap());
        assert_eq!(one.expose().len(), LENGTH);
        assert!(one.expose().bytes().all(|byte| byte.is_ascii_alphanumeric()));
        assert_ne!(one, other);
    }

    #[test]
    fn debug_shows_no_password() {
        let credential = Credential {
            username: "shop".into(),
            password: Password::new("canary".into()),
            next: Some(Password::new("canary".into())),
            rotation: Rotation::default(),
            evidence: None,
            changed_at: Timestamp::UNIX_EPOCH,
        };
        let shown = format!("{credential:?}");
        assert!(shown.contains("shop") && !shown.contains("canary"), "{shown}");
    }
}
