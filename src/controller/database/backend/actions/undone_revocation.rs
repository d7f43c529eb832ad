//! Finds out whether a failover or a restore of the server has undone the last revocation.
//!
//! A refusal of the stored password is no proof. An administrator may have set another one, or the stored credential may come
//! from a backup of the cluster, and a new password would then let a former team in.

use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::credentials::{Credential, RevokedLogin};
use crate::controller::database::duties::LoginDigest;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{Login, PgErrorKind};

/// A revoked login that was tried on a server.
#[derive(PartialEq, Eq)]
pub(in super::super) struct TriedLogin {
    login: LoginDigest,
    /// After a failover or a restore, the server has another start time, and may give another answer.
    server_start: String,
}

impl Worker<'_> {
    /// Whether the server accepts the login that the last revocation has ended. Call this after it has refused `credential`.
    ///
    /// A refused login is not tried at each retry, because it would look like an attack with the leaked password.
    pub(super) async fn is_revocation_undone(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
    ) -> bool {
        let Some(RevokedLogin { username, password }) = &credential.revoked else { return false };
        if !ownership.our_role(username).is_some_and(|role| role.can_login) {
            return false;
        }

        let Ok(session) = connection.admin_session().await else { return false };
        let Ok(start) = session.server_start().await else { return false };
        let attempt = TriedLogin {
            login: LoginDigest::of(username, password.expose()),
            server_start: start.started_at,
        };
        if self.memory().refused_login.as_ref() == Some(&attempt) {
            return false;
        }

        // If a repetition has not helped, logins reach another server than the admin's session does, as behind a proxy. Each
        // further one would only change the Secret again.
        let stored = LoginDigest::of(&credential.username, credential.password.expose());
        let is_in_vain = |(tried, before): &(TriedLogin, LoginDigest)| *tried == attempt && *before != stored;
        if self.memory().accepted_login.as_ref().is_some_and(is_in_vain) {
            return false;
        }

        let login = Login { user: username, password: password.expose(), database: &self.database.database };
        let error = connection.log_in(&login).await.err();
        connection.log_out().await;
        match error.map(|error| error.kind) {
            // The server gives these errors only after it has accepted the password, which opens other databases too.
            None
            | Some(
                PgErrorKind::ConnectionLimit
                | PgErrorKind::NotPermitted
                | PgErrorKind::DatabaseClosed
                | PgErrorKind::NotAvailable,
            ) => {
                self.memory().accepted_login = Some((attempt, stored));
                true
            }
            Some(PgErrorKind::PasswordRefused | PgErrorKind::LoginNotAllowed) => {
                self.memory().refused_login = Some(attempt);
                false
            }
            // The server has not answered the question, so the next check asks again.
            Some(_) => false,
        }
    }
}
