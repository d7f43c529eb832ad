//! Ends the access of an old password: disables the roles, terminates their sessions, and waits for the login attempts in
//! progress. A `revoke` request asks for that, and so does re-opening a Database. `replace_password` then sets a new one.

use crate::api::conditions::DatabaseReason;
use crate::api::texts::AWAITS_LOGINS;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::logins::await_attempts::{LOGIN_WAIT, Progress};
use crate::controller::database::backend::logins::disable::{Record, disabled_message};
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::Stored;
use crate::controller::database::duties::{is_revocation_requested, login_advice};
use crate::controller::database::ownership::Ownership;

impl Worker<'_> {
    /// Disables login for `roles`, terminates their sessions, and waits for the login attempts that were in progress. With
    /// `was_open`, first records that login was enabled, which allows Covenant to enable it again.
    pub(super) async fn revoke_access(
        &self,
        connection: &mut Connection<'_>,
        state: &mut RunState,
        ownership: &Ownership,
        roles: &[String],
        was_open: bool,
    ) -> Result<(), Stop> {
        let is_requested = is_revocation_requested(&self.cluster(), &state.server(ownership));
        self.disable_for_revocation(connection, state.stored(), ownership, roles, was_open, is_requested)
            .await?;
        self.await_revoked_logins(connection, ownership, roles).await?;
        state.results.safeguards.record_access_ended();
        Ok(())
    }

    /// Disables login for `roles` and terminates their sessions, unless an earlier call has done so and is still waiting for
    /// login attempts. This works even if the credential store is down. `is_requested` is false if a former team is locked
    /// out without a `revoke` request.
    async fn disable_for_revocation(
        &self,
        connection: &mut Connection<'_>,
        stored: Option<&Stored>,
        ownership: &Ownership,
        roles: &[String],
        was_open: bool,
        is_requested: bool,
    ) -> Result<(), Stop> {
        let roles: Vec<&str> = roles.iter().map(String::as_str).collect();
        if self.is_closing(&roles) {
            return Ok(());
        }

        // With `was_open`, persist that login was enabled before the revocation, so that Covenant enables it again with the
        // new password. Without such a record, a NOLOGIN that an administrator has set stays in place.
        let record = if was_open { Record::RevokedLogin } else { Record::Nothing };
        self.disable_roles(connection, &roles, stored, ownership, record).await?;

        // This is repeated until the new password can be set. Report the change only once.
        if ownership.has_open_login() {
            let advice = pooler_advice(&self.database.database, self.shared_database());
            let mut what = disabled_message(&roles);
            if is_requested {
                what.push_str(" to revoke the password");
            }
            self.report_change_with_advice(ChangeKind::LoginClosed, &what, &advice);
        }
        Ok(())
    }

    /// Waits briefly for the login attempts that were in progress when a revocation disabled `roles`. Fails with
    /// `AwaitsLogins` while some are left, so that a later call continues.
    async fn await_revoked_logins(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
        roles: &[String],
    ) -> Result<(), Stop> {
        let roles: Vec<&str> = roles.iter().map(String::as_str).collect();
        if self.await_logins(connection, &roles, LOGIN_WAIT).await? != Progress::Waiting {
            return Ok(());
        }

        // Claim that login is disabled only if that is true of every role. A role that is not known to be Covenant's is
        // left alone, and may still accept a delivered password.
        if !ownership.owner.is_ours() || ownership.disputed_logins().next().is_some() {
            return Err(Stop::AwaitsLogins(DatabaseReason::Provisioning, AWAITS_LOGINS.to_owned()));
        }
        self.journal.lock().has_closed_logins = true;
        Err(Stop::AwaitsLogins(DatabaseReason::CredentialRefused, login_advice::revocation_awaits_logins()))
    }
}

/// The advice on disconnecting a connection pooler's clients after a revocation: from the Tenant's `own` database, and from
/// the `shared` database of another Tenant if its Secret names one.
fn pooler_advice(own: &str, shared: Option<&str>) -> String {
    let advice = format!(
        " Clients that are connected to a pooler stay logged in there, and must be disconnected. In PgBouncer: KILL {own}; \
         RESUME {own};"
    );
    let Some(shared) = shared else { return advice };
    format!(
        "{advice} If this Tenant has access to spec.delivery.database, do the same there, which also disconnects all its \
         other clients: KILL {shared}; RESUME {shared};"
    )
}
