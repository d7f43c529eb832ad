//! Gathers the facts about access that Covenant has not given.

use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::credentials::Credential;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::server::{Exposure, ExposureFacts, KnownRoles};
use crate::process::clock;

impl Worker<'_> {
    /// Finds out who can connect to the database without Covenant having granted it, such as PUBLIC or roles added by hand,
    /// and records that for a note in the status. A failed query also becomes a note. Also records everyone who can log in.
    ///
    /// Call this before testing a login, which returns the admin role's session to the pool.
    pub(in super::super) async fn record_exposure(
        &self,
        connection: &Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
    ) {
        let database = self.database;
        let mut logins = vec![database.login_role.as_str()];
        // Include the second login role, if Covenant manages one.
        if ownership.twin.is_ours() {
            logins.push(&ownership.twin.name);
        }
        let mut roles = None;
        if let Some(session) = connection.session() {
            roles = session.related_roles(&database.database, &logins, database.is_import()).await.ok();
        }

        let rotation = &credential.rotation;
        let is_owner_cleared = rotation.overlap.is_none() && self.pool.has_cleared_owner(self.uid());
        let known = KnownRoles {
            own: &logins,
            login: &credential.username,
            former_password_time: rotation.overlap.as_ref().and_then(|overlap| overlap.password_time),
            cleared: is_owner_cleared.then_some(&database.login_role),
            guests: &database.status.guest_roles,
            connect_role: self.instance.spec.connect_role.as_deref(),
            is_public: ownership.database.found.as_ref().is_some_and(|found| found.is_public),
        };
        self.journal.lock().access = roles.as_ref().map(|roles| known.list(&roles.logins));

        let guests = known.guests.iter().map(String::as_str).chain(known.connect_role);
        // The stored credential remembers the last `revoke` request on the Tenant, and on the Database. If there was one, and
        // the last password change invalidated the old password at once (`is_reset`), count that change as a revocation.
        let is_revoked =
            rotation.is_reset && (rotation.tenant.revoke.is_some() || rotation.database.revoke.is_some());
        let exposure = Exposure::of(&ExposureFacts {
            database: &database.database,
            is_public: known.is_public,
            roles,
            expected: guests.chain(logins.iter().copied()).collect(),
            has_tenant: self.tenant.is_some(),
            since_revocation: is_revoked.then(|| clock::now().duration_since(credential.changed_at)),
            missed_logins: rotation.missed_logins.as_ref(),
        });
        self.journal.lock().exposure = Some(exposure);
    }
}
