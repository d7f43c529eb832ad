//! Lets the Instance's `connectRole` into a database, and locks a former one out.
//!
//! Only the role in the Database's `status.connectRole` gets CONNECT. So no crash can leave a grant that nothing records, and
//! grants to other roles are someone else's.

use crate::api::conditions::DatabaseReason;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::binding::Verification;
use crate::controller::database::credentials::Credential;
use crate::controller::database::grants::open_schema;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::server::ConnectRole;
use crate::objects::Database;

impl Worker<'_> {
    /// Revokes CONNECT from the recorded role and ends its sessions, if the Instance no longer names it. This needs no login of
    /// the team.
    pub(super) async fn dismiss_former_connect_role(
        &self,
        connection: &mut Connection<'_>,
    ) -> Result<(), Stop> {
        let Database { database, login_role: owner, status, .. } = self.database;
        let wanted = self.instance.spec.connect_role.as_ref();
        let Some(role) = status.connect_role.as_ref().filter(|role| Some(*role) != wanted) else {
            return Ok(());
        };

        let access = connection.access.clone();
        let session = connection.admin_session().await?;
        let found = session.connect_role(role, &access.user, Some(database)).await?;
        let ConnectRole::Usable { databases } = found else { return Ok(()) };

        self.check_leadership()?;
        if databases.contains(database) {
            session.revoke_connect_role(role, database, owner).await?;
            self.report_change(
                ChangeKind::ConnectRevoked,
                format!("Revoked CONNECT on database {database:?} from role {role:?}"),
            );
        }
        Ok(session.disconnect_members(role, wanted.map(String::as_str), database).await?)
    }

    /// Admits the Instance's `connectRole` if the status records it, and adds the role to record to `verification`.
    /// `dismissal` is the result of [`Self::dismiss_former_connect_role`]. The team's login works either way, so a failure is
    /// only a note.
    pub(super) async fn follow_connect_role(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
        dismissal: Result<(), Stop>,
        verification: Verification,
    ) -> Verification {
        let recorded = &self.database.status.connect_role;
        if let Err(stop) = dismissal {
            let note = format!("The Instance's former connectRole still has access: {}", stop.message());
            return Verification { connect_role: recorded.clone(), ..verification.with_note(Some(note)) };
        }

        let wanted = &self.instance.spec.connect_role;
        let mut note = None;
        if let Some(role) = wanted
            && recorded == wanted
            && let Err(stop) = self.admit_connect_role(connection, credential, ownership, role).await
        {
            note =
                Some(format!("The Instance's connectRole {role:?} has no CONNECT yet: {}", stop.message()));
        }
        Verification { connect_role: wanted.clone(), ..verification.with_note(note) }
    }

    /// Grants CONNECT to `role`, the Instance's `connectRole`, unless that would also let it create objects. A role that cannot
    /// be used at all is skipped here, and reported on the Instance.
    async fn admit_connect_role(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
        role: &str,
    ) -> Result<(), Stop> {
        let Database { database, login_role: owner, .. } = self.database;
        let access = connection.access.clone();
        let session = match connection.login_session() {
            Some(session) => session,
            None => connection.admin_session().await?,
        };

        // Nothing to do if the role has CONNECT already, or cannot be used.
        if !session.connect_role(role, &access.user, Some(database)).await?.awaits(database) {
            return Ok(());
        }

        let waits = |cause| Err(Stop::Failed(DatabaseReason::Provisioning, cause));
        // The schemas are visible only from inside the database, so this needs the session that the test login left open.
        // There is none if a connection limit refused that login.
        let Some(session) = connection.login_session() else {
            return waits("Covenant needs a free connection to check the schemas.".to_owned());
        };
        // If every role may create objects in a schema, CONNECT would let this role do so too.
        if let Some(schema) = session.open_schemas().await?.first() {
            return waits(open_schema(schema, database).message);
        }

        self.check_leadership()?;
        session.grant_connect(role, database, owner).await?;
        self.report_change(
            ChangeKind::ConnectGranted,
            format!("Let role {role:?} connect to database {database:?}"),
        );

        // The list of access was read before the grant. Without a session, it becomes unknown.
        let _ = connection.admin_session().await;
        self.record_exposure(connection, credential, ownership).await;
        Ok(())
    }
}
