//! Carries out the steps of a rotation with overlap, which alternates between the owner role and its twin (second login
//! role).

use std::time::Duration;

use jiff::Timestamp;

use crate::api::conditions::DatabaseReason;
use crate::api::texts::AWAITS_LOGINS;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::logins::await_attempts::Progress;
use crate::controller::database::backend::logins::disable::{Record, disabled_message};
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::commit::unconfirmed_switch;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::{Credential, Password, Stored};
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{Durability, Login, LoginChange, PgError, PgErrorKind};
use crate::controller::database::rotation::{Logins, Rotation, switch_blockers};
use crate::controller::database::server::{CatalogRole, marker, other_login, twin_name};
use crate::process::clock;

/// How long the end of a rotation waits for logins in one call. It is short, because a revocation may be next.
const RETIREMENT_WAIT: Duration = Duration::from_millis(200);

impl Worker<'_> {
    /// Of the two roles between which a rotation alternates, the one that `credential` does not use.
    fn other_login(&self, credential: &Credential) -> String {
        other_login(&self.database.login_role, &credential.username)
    }

    /// Prepares a rotation to the other login role: creates the twin (second login role) if it is missing, and compares the
    /// two roles' settings. Returns a message for each problem with the roles or the Pods that prevents the switch.
    pub(super) async fn prepare_switch(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
    ) -> Result<Vec<String>, Stop> {
        let owner = &self.database.login_role;
        let shared = self.shared_database();
        let database = shared.unwrap_or(&self.database.database);
        let twin = twin_name(owner);

        if ownership.twin.found.is_none() {
            connection.admin_session().await?.create_twin(owner, &marker(self.uid())).await?;
            self.report_change(ChangeKind::RoleCreated, format!("Created role {twin:?}"));
            let created = CatalogRole { is_member_of_owner: true, ..CatalogRole::default() };
            self.configure_role(connection, credential, &twin, &created).await?;
        }

        let session = connection.admin_session().await?;
        let clients =
            self.list_clients().await?.and_then(|clients| clients.blocker(owner, &credential.username));
        // Someone else's role has the twin's name. `None` reports that, instead of comparing settings.
        if ownership.twin.found.is_some() && !ownership.twin.is_ours() {
            return Ok(switch_blockers(owner, None, clients));
        }

        let current = &session.role_settings(&credential.username, database).await?;
        let next = &session.role_settings(&self.other_login(credential), database).await?;
        let logins = Logins { database, is_shared: shared.is_some(), owner, current, next };
        Ok(switch_blockers(owner, Some(logins), clients))
    }

    /// Rotates to the login role that is not in use: enables it with the stored new password, tests it, and stores it as the
    /// current credential. The previous role keeps working.
    pub(super) async fn switch(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        ownership: &Ownership,
    ) -> Result<Stored, Stop> {
        let before = &stored.credential;
        let password = before.next.clone().ok_or(Stop::Outdated)?;
        let owner = &self.database.login_role;
        let role = self.other_login(before);

        let mut changes = vec![
            LoginChange::SetPassword { role: &role, password: password.expose() },
            LoginChange::Open(&role),
        ];
        // Sessions of the second login role must act as the owner, so that new tables belong to the owner.
        if role != *owner {
            changes.push(LoginChange::ActAsOwner(owner));
        }

        let result = self.change_logins(connection, stored, &changes).await?;
        // Do not switch without a standby's confirmation: a failover could undo the new password, and the current one still
        // works.
        match connection.resolve_commit(result).await {
            Ok(Durability::Confirmed) => {}
            Ok(Durability::Unconfirmed) => {
                return Err(Stop::Failed(DatabaseReason::Provisioning, unconfirmed_switch()));
            }
            Err(error) => return Err(self.with_blocking_transaction(connection, error).await.into()),
        }
        self.report_change(ChangeKind::LoginOpened, format!("Opened role {role:?} with a new password"));

        if let Some(cause) = self.try_login(connection, &role, &password, ownership).await? {
            return Err(Stop::Failed(DatabaseReason::Provisioning, cause));
        }
        // The Secret may name another Tenant's database, so test the new role there too. A failed test is an error, unless that
        // database also refuses the previous role. Only then is the result true: no application can be using that role.
        let is_previous_unused = self.check_next_login(connection, before, &role, &password).await?;

        // The login may have taken long, and the rotation can still be cancelled.
        self.check_objects().await?;
        self.record_test(&role, &password);

        let what = format!("Switched the login from role {:?} to {role:?}", before.username);
        let rotation =
            self.cluster().requests(&before.rotation, None).switched(&before.username, before.changed_at);
        let rotation = Rotation { is_previous_unused, ..rotation };
        let changed_at = clock::now();
        let switched =
            Credential { username: role, password, next: None, rotation, changed_at, ..before.clone() };

        let stored = self.update_credential(stored, switched).await?;
        self.report_change(ChangeKind::PasswordRotated, what);
        Ok(stored)
    }

    /// Tests the next login in the Tenant's own database. Returns a message if the application could not use it.
    async fn try_login(
        &self,
        connection: &mut Connection<'_>,
        role: &str,
        password: &Password,
        ownership: &Ownership,
    ) -> Result<Option<String>, Stop> {
        let owner = &self.database.login_role;
        let login = Login { user: role, password: password.expose(), database: &self.database.database };
        let acts_as = match connection.log_in(&login).await {
            Ok(session) => session.role_after_reset().await,
            Err(error) => Err(error),
        };

        Ok(match acts_as {
            // Accept the login if new tables would belong to the owner role: a session of the second login role must act as
            // the owner. A login as the owner itself is always accepted.
            Ok(acts_as) if role == owner || acts_as == *owner => None,
            Ok(_) => Some(format!(
                "The server ignores the \"role\" setting of {role:?}, so new tables would not belong to {owner:?}. Some \
                 PostgreSQL releases of 2024 do that, among them 16.4 and 16.5. Ask an administrator of the PostgreSQL server \
                 to update it to the latest minor release."
            )),
            // The password was accepted, and only the connection limit of the role or database is reached.
            Err(error) if self.is_own_limit(&error, ownership) => None,
            Err(PgError { kind: PgErrorKind::LoginNotAllowed, message }) => Some(format!(
                "The server refuses a login by the role that the rotation switches to ({message}): ask an administrator \
                 of the PostgreSQL server to add a pg_hba.conf line for the database with the user +{owner} (which covers \
                 the old and the new role)."
            )),
            Err(PgError { message, .. }) => {
                Some(format!("Covenant could not test the new credentials, and retries ({message})."))
            }
        })
    }

    /// Cancels a rotation: discards the stored new password, and schedules the other role to be disabled, since it may have
    /// that password already.
    pub(super) async fn cancel_switch(&self, stored: &Stored) -> Result<Stored, Stop> {
        let credential = stored.credential.clone();
        let rotation = credential.rotation.abandoned(&self.other_login(&credential));
        self.update_credential(stored, Credential { next: None, rotation, ..credential }).await
    }

    /// Stores when the Tenant's Secret received the new credentials. The rotation's overlap is measured from then.
    pub(super) async fn record_delivery(&self, stored: &Stored, at: Timestamp) -> Result<Stored, Stop> {
        let mut credential = stored.credential.clone();
        if let Some(overlap) = &mut credential.rotation.overlap {
            overlap.delivered_at = Some(at);
        }
        self.update_credential(stored, credential).await
    }

    /// Ends a rotation: disables the previous `role`, and waits for its login attempts in progress. Then stores that the
    /// overlap, in which both roles worked, is over. Returns the credential if it has changed.
    ///
    /// `role` is `None` if the previous role is gone or is not Covenant's. Without a `stored` credential, the role is still
    /// disabled.
    pub(super) async fn retire(
        &self,
        connection: &mut Connection<'_>,
        stored: Option<&Stored>,
        ownership: &Ownership,
        role: Option<&str>,
    ) -> Result<Option<Stored>, Stop> {
        if let Some(role) = role {
            let was_disabled_by_earlier_call = self.is_closing(&[role]);
            if !was_disabled_by_earlier_call {
                // A revocation records that it has disabled login, so that it may enable it again. The end of a rotation is not
                // undone, so nothing is recorded.
                self.disable_roles(connection, &[role], stored, ownership, Record::Nothing).await?;
                self.report_change(ChangeKind::LoginClosed, disabled_message(&[role]));
            }

            if let Err(stop) = self.await_retired_logins(connection, role).await {
                // Pods that still use the previous role are locked out already. If `maxOverlap` has passed, record that
                // now, because their restart depends on this record.
                if let Some(stored) = stored
                    && let Some(expired) = self.with_expiry_recorded(&stored.credential)
                {
                    self.update_credential(stored, expired).await?;
                }
                return Err(stop);
            }
        }

        let Some(stored) = stored.filter(|stored| stored.credential.rotation.overlap.is_some()) else {
            return Ok(None);
        };
        let mut credential =
            self.with_expiry_recorded(&stored.credential).unwrap_or_else(|| stored.credential.clone());
        credential.rotation.overlap = None;
        self.update_credential(stored, credential).await.map(Some)
    }

    /// Returns `credential` with `expired_at` set to now, if `maxOverlap` has passed and applications may have been using the
    /// previous role. Returns `None` otherwise, or if this rotation's expiry is already recorded. The Tenant's Secret
    /// reports `expired_at` as the time of a revocation, so a second value would look like a second revocation.
    fn with_expiry_recorded(&self, credential: &Credential) -> Option<Credential> {
        let rotation = &credential.rotation;
        let now = clock::now();
        let overlap_limits = self.cluster().requests(rotation, None).limits();
        let max_overlap_end = Rotation { limits: overlap_limits, ..rotation.clone() }.overlap_end()?;
        let is_recorded = rotation.expired_at.is_some_and(|time| time > credential.changed_at);
        if now < max_overlap_end || is_recorded || rotation.is_previous_unused {
            return None;
        }
        let rotation = Rotation { expired_at: Some(now), ..rotation.clone() };
        Some(Credential { rotation, ..credential.clone() })
    }

    /// Waits briefly for the login attempts that were in progress when a rotation disabled `role`. Fails with `AwaitsLogins`
    /// while some are left, so that a later call continues.
    pub(super) async fn await_retired_logins(
        &self,
        connection: &mut Connection<'_>,
        role: &str,
    ) -> Result<(), Stop> {
        if self.await_logins(connection, &[role], RETIREMENT_WAIT).await? == Progress::Waiting {
            let message = format!("The old role {role:?} is disabled. {AWAITS_LOGINS}");
            return Err(Stop::AwaitsLogins(DatabaseReason::Provisioning, message));
        }
        Ok(())
    }

    /// Gives the retired owner role LOGIN without a password, so that only its scheduled jobs can run.
    ///
    /// This must be a separate step after [`Self::retire`], which ends sessions only while the role has NOLOGIN. After a
    /// crash, NOLOGIN also shows that the retirement had already begun.
    pub(super) async fn clear_owner_password(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let owner = &self.database.login_role;
        let result =
            self.change_logins(connection, stored, &[LoginChange::OpenWithoutPassword(owner)]).await?;
        let change = format!("the removal of the password of {owner:?}");
        if let Err(error) = self.confirm_on_primary(connection, result, change).await {
            return Err(self.with_blocking_transaction(connection, error).await.into());
        }

        if ownership.owner.found.as_ref().is_some_and(|role| !role.can_login) {
            self.report_change(
                ChangeKind::LoginOpened,
                format!("Gave role {owner:?} LOGIN without a password"),
            );
        }
        Ok(())
    }
}
