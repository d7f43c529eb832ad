//! Runs a rotation with overlap: switches between the owner role and its twin (second login role), and disables the old role
//! when nothing uses it.
//!
//! This runs after the current login was verified. A failed step blocks the rotation, but the database still counts as
//! verified.

use jiff::Timestamp;

use crate::controller::database::backend::{ChangeKind, Connection, Stop, Worker};
use crate::controller::database::binding::Verification;
use crate::controller::database::credentials::{Credential, Password, StoreError, Stored};
use crate::controller::database::postgres::{Login, LoginChange, PgError, PgErrorKind};
use crate::controller::database::provision::{Found, marker, twin_tables_note};
use crate::controller::database::rotation::{
    Logins, Method, Overlap, OverlapStep, Retirement, Rotation, Waiting, name_blocker, switch_blockers,
    twin_name,
};
use crate::process::clock;

/// The maximum number of rotation steps in one call. It is enough to finish one rotation and begin the next.
const MAX_STEPS: usize = 8;

/// The result of a rotation step: the updated credential, or the reason why the step has to wait.
type Outcome = Result<Stored, Waiting>;

impl Worker<'_> {
    /// Runs the rotation steps that are due, and returns `verification` updated with the rotation's progress.
    pub(crate) async fn rotate_login(
        &self,
        connection: &mut Connection<'_>,
        stored: &mut Stored,
        found: &Found,
        verification: Verification,
    ) -> Result<Verification, Stop> {
        let verification = verification.with_note(self.twin_tables_note(connection, found).await);
        let rotation_waits = self.advance_rotation(connection, stored, found).await?;
        let credential = &stored.credential;
        let due = || self.planner(Some(credential)).due_time(credential.changed_at);
        Ok(Verification {
            recheck_at: rotation_waits.as_ref().map(|waiting| waiting.until).or_else(due),
            rotation_waits,
            // Update `twin_role`: the rotation may have created the twin after `verification` was built.
            twin_role: self
                .uses_twin(credential)
                .then(|| credential.username.clone())
                .or(verification.twin_role),
            is_password_inherited: self.is_password_inherited(credential),
            credential_url: stored.url(),
            ..verification
        })
    }

    /// Returns a warning if the twin owns tables. Reuses the session that verified the login. Errors are ignored, because
    /// the next verification checks again.
    async fn twin_tables_note(&self, connection: &Connection<'_>, found: &Found) -> Option<String> {
        found.own_twin()?;
        let owner = &self.database.login_role;
        twin_tables_note(owner, &connection.login_session()?.foreign_owners(owner).await.ok()?)
    }

    /// Runs all rotation steps that are possible now, and updates `stored`. Returns why the rotation has to wait, or `None`
    /// if it is complete.
    async fn advance_rotation(
        &self,
        connection: &mut Connection<'_>,
        stored: &mut Stored,
        found: &Found,
    ) -> Result<Option<Waiting>, Stop> {
        let blocked = |cause| Ok(Some(Waiting::blocked(&[cause], clock::now())));
        if self.planner(None).policy.is_some()
            && let Some(cause) = name_blocker(&self.database.login_role)
        {
            return blocked(cause);
        }
        let mut found = found.clone();
        for _ in 0..MAX_STEPS {
            let credential = &stored.credential;
            let planner = self.planner(Some(credential));
            let outcome = match planner.overlap_step(credential.changed_at, clock::now()) {
                _ if planner.owner_needs_login(&found) => self.restore_owner_login(connection, stored).await,
                OverlapStep::Done => return Ok(None),
                OverlapStep::Switch => self.switch(connection, stored, &found).await,
                OverlapStep::Abandon => self.abandon(stored).await,
                OverlapStep::AwaitDelivery => self.record_delivery(stored).await,
                OverlapStep::Retire { previous, delivered_at } => {
                    self.retire(connection, stored, &found, &previous, delivered_at).await
                }
            };
            match outcome {
                Ok(Ok(changed)) => *stored = changed,
                Ok(Err(waiting)) => return Ok(Some(waiting)),
                Err(Stop::Failed(_, cause)) => return blocked(format!("{}.", cause.trim_end_matches('.'))),
                Err(unreachable) => return Err(unreachable),
            }
            found = self.find(connection).await?;
        }
        blocked("The stored login keeps changing; it is tried again.".to_owned())
    }

    fn other_login(&self, credential: &Credential) -> String {
        let owner = &self.database.login_role;
        if self.uses_twin(credential) { owner.clone() } else { twin_name(owner) }
    }

    async fn switch(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        found: &Found,
    ) -> Result<Outcome, Stop> {
        self.check_leadership()?;
        let blockers = self.prepare_switch(connection, &stored.credential, found).await?;
        if !blockers.is_empty() {
            return Ok(Err(Waiting::blocked(&blockers, clock::now())));
        }
        let before = &stored.credential;
        let Some(password) = before.next.clone() else {
            let rotation = Rotation { method: Method::Overlap, ..before.rotation.clone() };
            let next = Some(Password::random()?);
            return self.store(stored, Credential { next, rotation, ..before.clone() }).await.map(Ok);
        };
        let moved = self.backend.credentials.relocate(&self.owner(), stored).await?;
        let stored = moved.as_ref().unwrap_or(stored);
        let (owner, role) = (&self.database.login_role, self.other_login(before));
        let mut changes = vec![
            LoginChange::SetPassword { role: &role, password: password.expose() },
            LoginChange::Open(&role),
        ];
        changes.extend((role != *owner).then_some(LoginChange::ActAsOwner(owner)));
        self.change_logins(connection, stored, &changes).await?;
        self.changed(ChangeKind::LoginOpened, format!("Opened role {role:?} with a new password"));
        if let Some(cause) = self.try_login(connection, &role, &password).await? {
            return Ok(Err(Waiting::blocked(&[cause], clock::now())));
        }
        let what = format!("Switched the login from role {:?} to {role:?}", before.username);
        let rotation = self.planner(Some(before)).switched(&before.username);
        let changed_at = clock::now();
        let switched =
            Credential { username: role, password, next: None, rotation, changed_at, ..before.clone() };
        let stored = self.store(stored, switched).await?;
        self.changed(ChangeKind::PasswordRotated, what);
        Ok(Ok(stored))
    }

    /// Creates the twin if it is missing. Returns a message for each problem that prevents switching logins.
    async fn prepare_switch(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        found: &Found,
    ) -> Result<Vec<String>, Stop> {
        let (owner, database) = (&self.database.login_role, &self.database.database);
        let (twin, session) = (twin_name(owner), connection.administrator().await?);
        if found.twin.is_none() {
            session.create_twin(owner, &marker(self.uid())).await?;
            self.changed(ChangeKind::RoleCreated, format!("Created role {twin:?}"));
            if let Some(limit) = self.database.connection_limit {
                session.set_connection_limit(&twin, Some(limit)).await?;
            }
        }
        let pods = self.consumers().await?;
        if found.twin.is_some() && found.own_twin().is_none() {
            return Ok(switch_blockers(owner, None, &pods));
        }
        let current = &session.role_settings(&credential.username, database).await?;
        let next = &session.role_settings(&self.other_login(credential), database).await?;
        Ok(switch_blockers(owner, Some(Logins { database, owner, current, next }), &pods))
    }

    /// Tests the new login before switching to it. Returns an error message if the application would not be able to use it.
    async fn try_login(
        &self,
        connection: &mut Connection<'_>,
        role: &str,
        password: &Password,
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
                "The server ignores the setting role of {role:?}, so new tables would not belong to {owner:?}. Some releases of \
                 2024 do that, among them 16.4 and 16.5: an administrator updates the server to its latest minor release."
            )),
            Err(PgError { kind: PgErrorKind::LoginNotAllowed, message }) => Some(format!(
                "The server refuses the next login ({message}): an administrator of the server admits both roles in \
                 pg_hba.conf, with the user +{owner} in a line for the database."
            )),
            Err(PgError { message, .. }) => {
                Some(format!("The next login cannot be verified, and is tried again ({message})."))
            }
        })
    }

    async fn abandon(&self, stored: &Stored) -> Result<Outcome, Stop> {
        let credential = stored.credential.clone();
        let rotation = credential.rotation.abandoned(&self.other_login(&credential));
        self.store(stored, Credential { next: None, rotation, ..credential }).await.map(Ok)
    }

    /// Stores the time at which the Tenant's Secret received the new login, or waits until it does. `minOverlap` and
    /// `maxOverlap` count from that time.
    async fn record_delivery(&self, stored: &Stored) -> Result<Outcome, Stop> {
        let mut credential = stored.credential.clone();
        let delivered = self.delivered_login().await.filter(|delivered| delivered.is(&credential));
        let Some(delivered) = delivered else {
            return Ok(Err(Waiting::undelivered(credential.changed_at, clock::now())));
        };
        if let Some(Overlap { delivered_at, .. }) = &mut credential.rotation.overlap {
            *delivered_at = Some(delivered.written_at.unwrap_or_else(clock::now));
        }
        self.store(stored, credential).await.map(Ok)
    }

    async fn retire(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        found: &Found,
        previous: &str,
        delivered_at: Timestamp,
    ) -> Result<Outcome, Stop> {
        let mut credential = stored.credential.clone();
        let role = if previous == self.database.login_role { found.role.as_ref() } else { found.own_twin() };
        let limits = self.planner(Some(&credential)).limits();
        let retirement = Retirement { previous, delivered_at, limits, now: clock::now() };
        // Wait until nothing uses the old login role. Skip the wait after `maxOverlap`, or if the role already has NOLOGIN,
        // as it does after an interrupted attempt to disable it.
        if role.is_some_and(|role| role.can_login) && !retirement.is_overdue() {
            let clients = connection.administrator().await?.clients_of(previous).await?;
            if let Some(waiting) = retirement.waiting(&self.consumers().await?, &clients) {
                return Ok(Err(waiting));
            }
        }
        if role.is_some() {
            self.check_leadership()?;
            self.close_logins(connection, stored, &[previous]).await?;
        }
        credential.rotation.overlap = None;
        self.store(stored, credential).await.map(Ok)
    }

    /// Gives the disabled owner role LOGIN again, without a password, so that scheduled jobs can run.
    ///
    /// This must be a separate step after [`Self::retire`], which disables the role. `retire` terminates sessions only while
    /// the role has NOLOGIN. After a crash, NOLOGIN also shows `retire` that it had already begun.
    async fn restore_owner_login(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
    ) -> Result<Outcome, Stop> {
        self.check_leadership()?;
        let owner = &self.database.login_role;
        self.change_logins(connection, stored, &[LoginChange::OpenWithoutPassword(owner)]).await?;
        self.changed(ChangeKind::LoginOpened, format!("Gave role {owner:?} LOGIN without a password"));
        Ok(Ok(self.backend.credentials.read(self.uid()).await?.ok_or(StoreError::Conflict)?))
    }
}
