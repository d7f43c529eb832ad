//! Finds out whether a failover or a restore of the server has undone a revocation.
//!
//! A refusal of the stored password is no proof. An administrator may have set another one, or the stored credential may come
//! from a backup of the cluster, and a new password would then let a former team in.

use std::collections::HashMap;

use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::credentials::{Credential, RevokedLogin};
use crate::controller::database::duties::LoginDigest;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{Login, PgErrorKind};

/// The revoked logins that were tried since the server has started. After a failover or a restore, it has another start time,
/// and may give other answers.
#[derive(Default)]
pub(in super::super) struct TriedLogins {
    server_start: String,
    /// Those that were refused since the stored login last worked.
    pub(super) refused: Vec<LoginDigest>,
    /// Those that have worked, each with the login that was stored then.
    accepted: HashMap<LoginDigest, LoginDigest>,
}

impl TriedLogins {
    /// Whether to try `login` while `stored` is refused.
    fn is_due(&mut self, login: LoginDigest, stored: LoginDigest, server_start: &str) -> bool {
        if self.server_start != server_start {
            *self = Self { server_start: server_start.to_owned(), ..Self::default() };
        }
        // If a repetition has not helped, logins reach another server than the admin's session does, as behind a proxy. Each
        // further one would only change the Secret again.
        let is_in_vain = self.accepted.get(&login).is_some_and(|before| *before != stored);
        !is_in_vain && !self.refused.contains(&login)
    }
}

impl Worker<'_> {
    /// Whether the server accepts a login that a revocation has ended. Call this after it has refused `credential`.
    ///
    /// A refused login is not tried at each retry, because it would look like an attack with the leaked password.
    pub(super) async fn is_revocation_undone(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
    ) -> bool {
        let stored = LoginDigest::of(&credential.username, credential.password.expose());
        for RevokedLogin { username, password } in &credential.revoked {
            if !ownership.our_role(username).is_some_and(|role| role.can_login) {
                continue;
            }

            let Ok(session) = connection.admin_session().await else { return false };
            let Ok(start) = session.server_start().await else { return false };
            let revoked = LoginDigest::of(username, password.expose());
            if !self.memory().tried_logins.is_due(revoked, stored, &start.started_at) {
                continue;
            }

            let login =
                Login { user: username, password: password.expose(), database: &self.database.database };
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
                    self.memory().tried_logins.accepted.insert(revoked, stored);
                    return true;
                }
                Some(PgErrorKind::PasswordRefused | PgErrorKind::LoginNotAllowed) => {
                    self.memory().tried_logins.refused.push(revoked);
                }
                // The server has not answered the question, so the next check asks again.
                Some(_) => {}
            }
        }
        false
    }
}
