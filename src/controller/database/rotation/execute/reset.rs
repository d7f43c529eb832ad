//! Runs a *reset*, which replaces the owner role's password immediately. Users request one with the `rotate` annotation on a
//! Database, or with the `revoke` annotation.

use super::revoke::half_done;
use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::backend::{ChangeKind, Connection, Stop, Worker};
use crate::controller::database::credentials::{Credential, Password, StoreError, Stored};
use crate::controller::database::postgres::{LoginChange, PgError, PgErrorKind};
use crate::controller::database::provision::Found;
use crate::controller::database::rotation::{Method, twin_name};
use crate::process::clock;

impl Worker<'_> {
    /// Generates and stores the new password. This happens before it is set on the server, so that a crash cannot lose it.
    pub(crate) async fn begin_reset(&self, stored: Option<&Stored>, found: &Found) -> Result<Stored, Stop> {
        let before = stored.map(|stored| &stored.credential);
        let (rotation, next) = (self.reset_planner(before, found).begin(), Some(Password::random()?));
        let Some(stored) = stored else {
            let lost = self.new_credential(self.database.status.identity.clone())?;
            return self
                .store_first(&Credential { next: Some(lost.password.clone()), rotation, ..lost })
                .await;
        };
        if !self.is_urgent(rotation.method) {
            self.check_delivery(&stored.credential).await?;
        }
        self.store(stored, Credential { next, rotation, ..stored.credential.clone() }).await
    }

    /// Whether this password reset was requested with the `revoke` annotation. A leaked password must stop working, so such
    /// a reset proceeds even if the new password cannot be written to the Tenant's Secret or moved to another credential
    /// store.
    fn is_urgent(&self, method: Method) -> bool {
        matches!(method, Method::Reset { ends_sessions: true, .. })
            && (self.planner(None).wants_revocation() || self.is_revoking())
    }

    /// Gives the owner role the new password from `begin_reset`, and disables the twin (second login role).
    pub(crate) async fn reset(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        found: &Found,
    ) -> Result<Stored, Stop> {
        let method = stored.credential.rotation.method;
        let Method::Reset { ends_sessions, opens_owner } = method else {
            return Err(StoreError::Conflict.into());
        };
        // Move the credential to the store that `--credential-store` selects. Skip this for a revocation, which must not be
        // delayed. Move before changing the password: after an interruption, the pending change makes the next reconcile run
        // this code again.
        let moved = if self.is_urgent(method) {
            None
        } else {
            self.backend.credentials.relocate(&self.owner(), stored).await?
        };
        let stored = moved.as_ref().unwrap_or(stored);
        let (owner, before) = (self.database.login_role.as_str(), stored.credential.clone());
        let twin = found.own_twin().map(|_| twin_name(owner));
        let roles: Vec<&str> = [owner].into_iter().chain(twin.as_deref()).collect();
        if ends_sessions {
            self.close(connection, &roles, Some(stored)).await?;
            self.revoked(&roles);
        }
        let password = before.next.clone().unwrap_or_else(|| before.password.clone());
        let mut changes = vec![LoginChange::SetPassword { role: owner, password: password.expose() }];
        changes.extend(opens_owner.then_some(LoginChange::Open(owner)));
        changes.extend(twin.as_deref().map(LoginChange::Close));
        match connection.administrator().await?.change_logins(&changes, self.is_current(Some(stored))).await {
            Ok(true) => {}
            Ok(false) => return Err(StoreError::Conflict.into()),
            Err(error) => {
                return Err(self.password_not_set(with_permission_advice(error, &roles), ends_sessions));
            }
        }
        self.changed(ChangeKind::PasswordRotated, format!("Set a new password for role {owner:?}"));
        // Store the new password as the current one without testing it first: the old password no longer works, so there is
        // nothing to fall back to. The login is verified in the next step.
        let rotation = before.rotation.after_reset();
        let (username, changed_at) = (owner.to_owned(), clock::now());
        self.store(stored, Credential { username, password, next: None, rotation, changed_at, ..before })
            .await
    }

    /// Extends the error of a failed password change to say how far the reset got. `is_closed` is true if the logins were
    /// already disabled.
    fn password_not_set(&self, mut error: PgError, is_closed: bool) -> Stop {
        if is_closed {
            error.message = half_done(&error.message);
        } else if error.kind == PgErrorKind::Locked {
            error.message = format!(
                "{}. The old password still works. An open transaction has changed the role: wait for it to end, or end all \
                 sessions: {}",
                error.message,
                Request::Revoke.on_database(&self.database.metadata.name)
            );
        }
        error.into()
    }

    /// Applies `changes` on the server. Fails with a conflict if the credential has changed since `stored` was read.
    pub(super) async fn change_logins(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        changes: &[LoginChange<'_>],
    ) -> Result<(), Stop> {
        let is_done =
            connection.administrator().await?.change_logins(changes, self.is_current(Some(stored))).await?;
        if is_done { Ok(()) } else { Err(StoreError::Conflict.into()) }
    }

    /// Disables `roles`, terminates their sessions, and reports the change.
    pub(super) async fn close_logins(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        roles: &[&str],
    ) -> Result<(), Stop> {
        self.close(connection, roles, Some(stored)).await?;
        self.changed(ChangeKind::LoginClosed, closed(roles));
        Ok(())
    }

    /// Reports that a revocation has disabled `roles`, with advice on disconnecting clients from a connection pooler.
    pub(super) fn revoked(&self, roles: &[&str]) {
        let advice = "Clients that are connected to a pooler stay logged in there, and must be disconnected. In PgBouncer:";
        let database = &self.database.database;
        let advice = format!(" {advice} KILL {database}; RESUME {database};");
        self.changed_with_advice(ChangeKind::LoginClosed, &closed(roles), &advice);
    }

    /// Disables `roles` and terminates their sessions. Fails with a conflict if the credential has changed since `stored`
    /// was read. `stored` is `None` if the credential store is unavailable.
    pub(super) async fn close(
        &self,
        connection: &mut Connection<'_>,
        roles: &[&str],
        stored: Option<&Stored>,
    ) -> Result<(), Stop> {
        let changes: Vec<LoginChange<'_>> = roles.iter().copied().map(LoginChange::Close).collect();
        let session = connection.administrator().await?;
        let mut closed = session.change_logins(&changes, self.is_current(stored)).await;
        // If a role is locked, terminate the sessions of `roles` and try again. Otherwise a client could avoid being
        // disabled forever, by altering its own role in a transaction that it leaves open.
        if closed.as_ref().is_err_and(|error| error.kind == PgErrorKind::Locked)
            && self.is_current(stored).await
        {
            session.end_sessions(roles).await?;
            closed = session.change_logins(&changes, self.is_current(stored)).await;
        }
        if !closed.map_err(|error| with_permission_advice(error, roles))? {
            return Err(StoreError::Conflict.into());
        }
        session.end_sessions_of_closed(roles).await.map_err(|error| {
            let message = format!(
                "The login is closed, but {}. An administrator of the server finds them in pg_stat_activity, and ends them with \
                 pg_terminate_backend(pid)",
                error.message
            );
            PgError { message, ..error }.into()
        })
    }

    /// Whether it is still safe to commit a change on the PostgreSQL server. It is safe if the credential store still holds
    /// the credential in `stored`.
    ///
    /// `stored` is `None` if the credential store is unavailable. This then checks only that this process is still the
    /// leader.
    async fn is_current(&self, stored: Option<&Stored>) -> bool {
        let Some(stored) = stored else { return self.check_leadership().is_ok() };
        let read = self.backend.credentials.read(self.uid()).await;
        matches!(read, Ok(Some(current)) if current.credential == stored.credential)
    }
}

/// Adds the likely fix to a permission error: before PostgreSQL 16, only a superuser may alter a role that has REPLICATION.
fn with_permission_advice(mut error: PgError, roles: &[&str]) -> PgError {
    if error.kind == PgErrorKind::NotPermitted {
        let statements: Vec<String> =
            roles.iter().map(|role| format!("ALTER ROLE {role:?} NOREPLICATION;")).collect();
        error.message = format!(
            "{}. Unless the PostgreSQLInstance names a missing privilege, a superuser runs: {}",
            error.message,
            statements.join(" ")
        );
    }
    error
}

fn closed(roles: &[&str]) -> String {
    let roles: Vec<String> = roles.iter().map(|role| format!("{role:?}")).collect();
    format!("Closed {} and ended all sessions", roles.join(" and "))
}
