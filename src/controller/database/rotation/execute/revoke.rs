//! Revokes access while the credential store is unavailable. Disabling the logins needs only the PostgreSQL server. The new
//! password is set later, when the store works again.

use crate::api::conditions::DatabaseReason;
use crate::controller::database::backend::{Stop, Worker};
use crate::controller::database::binding::{Observation, Tenant};
use crate::controller::database::provision::marker;
use crate::controller::database::rotation::twin_name;

impl Worker<'_> {
    /// Whether the status of the Database or its Tenant shows an unfinished revocation.
    pub(crate) fn is_revoking(&self) -> bool {
        let database = self.database;
        !database.is_import()
            && (database.awaits_revocation()
                || database.status.login_was_open
                || self.tenant.is_some_and(Tenant::awaits_revocation))
    }

    /// Disables both login roles and terminates their sessions, while the credential store is down. `cause` is the store's
    /// error.
    ///
    /// If a login is enabled, this takes two calls. The first only returns [`Observation::LoginOpen`], so that the
    /// reconciler sets `status.loginWasOpen`. The second disables the roles.
    ///
    /// Covenant needs that status field to restore access later. Without it, Covenant would assume that an administrator had
    /// disabled the roles, and would leave them disabled.
    pub(crate) async fn revoke_without_store(&self, cause: &str) -> Result<Observation, Stop> {
        let (owner, status) = (self.database.login_role.as_str(), &self.database.status);
        let (mut connection, found) = self.inspect().await?;
        if found.role.as_ref().is_none_or(|role| role.comment != Some(marker(self.uid()))) {
            return Err(Stop::Failed(DatabaseReason::CredentialStoreFailed, cause.to_owned()));
        }
        let login = self.tenant.and_then(|tenant| tenant.status.login.as_ref());
        if found.is_open(login.is_some_and(|login| login.username != owner)) && !status.login_was_open {
            return Ok(Observation::LoginOpen);
        }
        let twin = found.own_twin().map(|_| twin_name(owner));
        let roles: Vec<&str> = [owner].into_iter().chain(twin.as_deref()).collect();
        self.close(&mut connection, &roles, None).await?;
        // This function runs on every retry until the credential store recovers. Report the change only the first time.
        if found.role.iter().chain(found.own_twin()).any(|role| role.can_login) {
            self.revoked(&roles);
        }
        Err(Stop::Failed(DatabaseReason::CredentialRefused, half_done(cause)))
    }
}

/// Builds the message for a revocation that has disabled the logins but cannot set the new password yet.
pub(super) fn half_done(cause: &str) -> String {
    format!(
        "The revocation has closed the logins and ended their sessions. The new password is still to come: {cause}"
    )
}
