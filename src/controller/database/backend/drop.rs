//! Drops a database. One that Covenant created is first renamed, with its role, so that the drop cannot hit a successor. An
//! imported one is dropped by the login of its own role.

use super::ChangeKind;
use super::job::Worker;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::binding::{Database, Observation};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind, Session};
use crate::controller::database::provision::{DropAction, Found, drop_name, marker, next_drop_action};
use crate::controller::database::rotation::twin_name;

/// The most steps: a drop takes four, and two more with a twin.
const MAX_STEPS: usize = 8;

impl Worker<'_> {
    /// Drops until nothing is left, then forgets the credential.
    pub(super) async fn drop_provisioned(&self) -> Result<Observation, Stop> {
        let uid = self.uid();
        let Database { database: name, login_role: role, .. } = self.database;
        let twin = twin_name(role);
        for _ in 0..MAX_STEPS {
            let (connection, found) = self.inspect().await?;
            let Some(session) = connection.session() else { continue };
            self.check_leadership()?;
            let unlocked = async |result| self.unlock_after(result, session, &found).await;
            match next_drop_action(uid, role, &found) {
                DropAction::CloseTwin => {
                    unlocked(session.remove_twin(role, uid, false).await).await?;
                    self.changed(ChangeKind::LoginClosed, format!("Closed {twin:?}"));
                }
                DropAction::DropTwin => {
                    session.end_sessions_of_closed(&[&twin]).await.map_err(not_dropped)?;
                    session.remove_twin(role, uid, true).await.map_err(not_dropped)?;
                    self.changed(ChangeKind::RoleDropped, format!("Dropped role {twin:?}"));
                }
                DropAction::Rename { with_database, evidence } => {
                    let renamed =
                        session.rename_for_drop(with_database.then_some(name), role, uid, &evidence).await;
                    unlocked(renamed).await?;
                    let what = format!("Renamed role {role:?} and its database to {:?}", drop_name(uid));
                    self.changed(ChangeKind::RenamedForDrop, what);
                }
                DropAction::DropDatabase => {
                    session.drop_renamed_database(uid).await.map_err(not_dropped)?;
                    self.changed(ChangeKind::DatabaseDropped, format!("Dropped database {name:?}"));
                }
                DropAction::DropRole => {
                    session.drop_renamed_role(uid).await.map_err(not_dropped)?;
                    self.changed(ChangeKind::RoleDropped, format!("Dropped role {role:?}"));
                }
                DropAction::Done => {
                    drop(connection);
                    self.backend.credentials.remove(uid).await?;
                    return Ok(Observation::Dropped { kept_role: None });
                }
            }
        }
        Err(Stop::Failed(
            DatabaseReason::ConflictOnDelete,
            "The database changes while it is being dropped; it is tried again.".to_owned(),
        ))
    }

    /// A team's transaction can hold the lock on its role or database for ever. Ends the team's sessions if a step met such a
    /// lock, so that the next try passes.
    async fn unlock_after(
        &self,
        result: Result<(), PgError>,
        session: &Session,
        found: &Found,
    ) -> Result<(), Stop> {
        if result.as_ref().is_err_and(|error| error.kind == PgErrorKind::Locked) {
            let owner = &self.database.login_role;
            let (twin, marker) = (twin_name(owner), Some(marker(self.uid())));
            for (name, role) in [(owner, &found.role), (&twin, &found.twin)] {
                if role.as_ref().is_some_and(|role| role.comment == marker) {
                    session.end_sessions(&[name]).await?;
                }
            }
        }
        result.map_err(not_dropped)
    }

    pub(super) async fn drop_imported(&self) -> Result<Observation, Stop> {
        let database = self.database;
        let (Some(place), Some(evidence)) = (&database.credential, &database.status.identity) else {
            return Ok(Observation::Dropped { kept_role: None });
        };
        let credential = self.backend.credentials.imported(&place.mount, &place.path).await?.credential;
        let (mut connection, found) = self.inspect().await?;
        // What has the name by now is another database.
        if found.database.is_some_and(|found| found.oid == evidence.database_oid) {
            self.check_leadership()?;
            let (user, password) = (credential.username.as_str(), credential.password.expose());
            let login = Login { user, password, database: &connection.access.database.clone() };
            let session = connection.log_in(&login).await;
            let session = session.map_err(|error| Stop::login(error, database))?;
            session.drop_own_database(&database.database, evidence).await.map_err(not_dropped)?;
            self.changed(ChangeKind::DatabaseDropped, format!("Dropped database {:?}", database.database));
        }
        Ok(Observation::Dropped { kept_role: Some(database.login_role.clone()) })
    }
}

fn not_dropped(error: PgError) -> Stop {
    match error.kind {
        PgErrorKind::NotPermitted
        | PgErrorKind::InUse
        | PgErrorKind::Locked
        | PgErrorKind::DependedOn
        | PgErrorKind::Other => Stop::Failed(DatabaseReason::ConflictOnDelete, error.message),
        _ => error.into(),
    }
}
