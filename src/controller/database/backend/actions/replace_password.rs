//! Carries out a *reset*, which replaces the owner role's password immediately. Users request one with the `rotate`
//! annotation on a Database, with the `revoke` annotation, or by re-opening a Database.

use crate::api::postgresql_tenant::requests::Request;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::logins::disable::with_permission_advice;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::{Credential, Password, RevokedLogin, Stored};
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{LoginChange, PgError, PgErrorKind};
use crate::controller::database::rotation::{Method, Rotation};
use crate::controller::database::server::twin_name;
use crate::format::rfc3339;
use crate::objects::Database;
use crate::process::clock;

impl Worker<'_> {
    /// Generates a new password, and stores it as pending (`next`), together with `rotation`. If the credential was lost,
    /// creates one in which the new password is both the current and the pending one.
    pub(super) async fn store_next(
        &self,
        stored: Option<&Stored>,
        rotation: Rotation,
    ) -> Result<Stored, Stop> {
        let Some(stored) = stored else {
            let lost = self.new_credential(self.database.status.identity.clone())?;
            let credential = Credential { next: Some(lost.password.clone()), rotation, ..lost };
            return Ok(self.backend.credentials.create(&self.credential_owner(), &credential).await?);
        };
        self.update_credential(
            stored,
            Credential { next: Some(Password::random()?), rotation, ..stored.credential.clone() },
        )
        .await
    }

    /// Gives the owner role the stored new password, and disables the twin (second login role), in one transaction. With
    /// `opens_owner`, also gives the owner LOGIN. Then stores the new password as the current one.
    pub(super) async fn set_password(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        ownership: &Ownership,
        opens_owner: bool,
        is_revocation: bool,
    ) -> Result<Stored, Stop> {
        let owner = self.database.login_role.as_str();
        let before = stored.credential.clone();
        let twin = ownership.twin.ours().map(|_| twin_name(owner));
        let password = before.next.clone().ok_or(Stop::Outdated)?;

        // A change that ends no session does not end an earlier survivor's either.
        let mut rotation = before.rotation.after_reset();
        let mut revoked = before.revoked.clone();
        if matches!(before.rotation.method, Method::Reset { ends_sessions: true, .. }) {
            rotation.missed_logins = self.missed_logins_of(owner);
            revoked = revoked_logins(self.database, &before);
        }

        let mut changes = vec![LoginChange::SetPassword { role: owner, password: password.expose() }];
        if opens_owner {
            // The end of a rotation may have disabled the owner. Login attempts with its old password must be over before
            // it gets LOGIN again.
            if before.rotation.overlap.as_ref().is_some_and(|overlap| overlap.previous == owner) {
                self.await_retired_logins(connection, owner).await?;
            }
            changes.push(LoginChange::Open(owner));
        }
        changes.extend(twin.as_deref().map(LoginChange::Close));

        let result = self.change_logins(connection, stored, &changes).await?;
        if let Err(error) =
            self.confirm_on_primary(connection, result, format!("the new password of {owner:?}")).await
        {
            if let Some(error) = self.with_prepared_transaction(connection, &error).await {
                return Err(error.into());
            }
            let error = self.with_open_transaction(connection, error).await;
            let is_open = ownership.has_open_login();
            return Err(self.with_lock_advice(with_permission_advice(error, ownership), is_open).into());
        }

        // New login attempts may begin now, so an earlier wait for the owner's attempts no longer counts.
        self.forget_closing_of(owner);
        self.record_test(owner, &password);
        let what = if before.rotation.is_repeated {
            "Revoked the old password again, because a failover or restore had brought it back, and set a new one"
        } else if is_revocation {
            "Revoked the old password, and set a new one"
        } else {
            "Set a new password"
        };
        self.report_change(ChangeKind::PasswordRotated, format!("{what} for role {owner:?}"));

        // Store the new password as the current one without testing it first: the old password no longer works, so there is
        // nothing to fall back to. The login is verified in the next step.
        let username = owner.to_owned();
        let changed_at = clock::now();
        let write = self.update_credential(
            stored,
            Credential { username, password, next: None, revoked, rotation, changed_at, ..before },
        );
        connection.release_if_slow(write).await
    }

    /// Appends advice to a lock timeout of a password change, if login is still enabled (`is_open`).
    fn with_lock_advice(&self, mut error: PgError, is_open: bool) -> PgError {
        if is_open && error.kind == PgErrorKind::Locked {
            error.message = format!(
                "{}. The old password still works. Wait for that transaction to end. Or, to revoke the password and end \
                 all sessions: {}",
                error.message,
                Request::Revoke.on_database(&self.database.metadata.name)
            );
        }
        error
    }
}

/// The revoked logins to keep after a revocation of `credential`: those that a Tenant has had, newest first, and then others.
fn revoked_logins(database: &Database, credential: &Credential) -> Vec<RevokedLogin> {
    let Credential { username, password, next, rotation, changed_at, .. } = credential;
    let mut logins = credential.revoked.clone();
    // The server did not have this login: it has lost an earlier revocation, or the credential was lost and is new.
    if rotation.is_repeated || next.as_ref() == Some(password) {
        return logins;
    }

    // No Tenant has had a password that was set after the last one was deleted.
    let status = &database.status;
    let release = if database.tenant_ref.is_some() { &status.release } else { &status.last_release };
    let released_at = release.as_ref().and_then(|release| rfc3339::parse(release.released_at.as_deref()?));
    let is_undelivered = released_at.is_some_and(|time| time.as_second() < changed_at.as_second());

    let position = if is_undelivered { logins.len() } else { 0 };
    logins.insert(position, RevokedLogin { username: username.clone(), password: password.clone() });
    logins.truncate(RevokedLogin::KEYS.len());
    logins
}
