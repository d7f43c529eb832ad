//! Creates the missing parts of a database, one at a time. So after a crash, provisioning resumes where it stopped.

use crate::api::conditions::DatabaseReason;
use crate::api::{Kind, raw};
use crate::cluster::objects;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::duties::Creation;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::server::marker;
use crate::objects::Database;
use crate::rules::facts::Lookup;

/// The Tenant repeats this message, so it does not name the other team's role.
const TEMPLATE_HAS_OBJECTS: &str = "The database is not created yet, because it would get a copy of objects that another team \
    has put into template1. Ask the platform team to remove them, as the status of the PostgreSQLInstance says. Covenant \
    retries";

impl Worker<'_> {
    /// Takes one step in creating the database, and gives the connection back. Returns the credential if it has changed.
    pub(in super::super) async fn execute_creation_step(
        &self,
        step: Creation,
        mut connection: Connection<'_>,
        stored: Option<&Stored>,
        ownership: &Ownership,
    ) -> Result<Option<Stored>, Stop> {
        let Database { database: name, login_role: role, locale, .. } = self.database;
        self.check_locale(&mut connection, ownership).await?;
        self.check_leadership()?;

        match step {
            Creation::StoreCredential => {
                drop(connection);
                let mut credential = self.new_credential(None)?;
                credential.rotation.created_by = Some(self.uid().to_owned());
                return self.store_first(&credential).await.map(Some);
            }
            Creation::TakeOver => {
                let mut connection = Box::pin(self.spare_imported_role(connection)).await?;
                return self.take_over(&mut connection, ownership).await;
            }
            Creation::CreateRole => {
                let password = stored.ok_or(Stop::Outdated)?.credential.password.expose();
                connection.admin_session().await?.create_role(role, password, &marker(self.uid())).await?;
                self.report_change(ChangeKind::RoleCreated, format!("Created role {role:?}"));
            }
            Creation::CreateDatabase => {
                let session = connection.admin_session().await?;
                // With a locale or an encoding, the database is copied from `template0`.
                if locale.is_default() && session.has_teams_objects_in_template().await? {
                    return Err(Stop::Failed(DatabaseReason::Provisioning, TEMPLATE_HAS_OBJECTS.to_owned()));
                }
                self.check_leadership()?;
                session.create_database(name, role, locale).await?;
                self.report_change(
                    ChangeKind::DatabaseCreated,
                    format!("Created database {name:?} for role {role:?}"),
                );
            }
            Creation::Open => {
                let session = connection.admin_session().await?;
                session.open_database(name, role).await?;
                // A new database gets its comment here, because `Action::RecordTenant` would read all objects again.
                if let Some(tenant) = self.database.tenant_name()
                    && stored.is_some_and(|stored| stored.credential.rotation.names(&tenant))
                    && let Some(found) = ownership.database.ours()
                    && found.needs_line_for(&tenant)
                {
                    session.record_tenant(name, found, &tenant).await?;
                }
                self.report_change(
                    ChangeKind::DatabaseOpened,
                    format!("Opened database {name:?} to its owner"),
                );
            }
        }
        Ok(None)
    }

    /// Stores the first credential of a database. If the Database was deleted in the meantime, removes the credential again
    /// so that it is not orphaned, and returns an error.
    async fn store_first(&self, credential: &Credential) -> Result<Stored, Stop> {
        let store = &self.backend.credentials;
        let stored = store.create(&self.credential_owner(), credential).await?;
        if !self.is_deleted().await {
            return Ok(stored);
        }
        store.remove(self.uid()).await?;
        Err(Stop::Unreachable("the PostgreSQLDatabase is being deleted".to_owned()))
    }

    /// Whether the Database was deleted during provisioning. This can happen if another controller replica became the
    /// leader. The caller must then drop the database that it just created, because no other reconcile will.
    pub(in super::super) async fn was_dropped_meanwhile(&self) -> Result<bool, Stop> {
        Ok(self.backend.credentials.read(self.uid()).await?.is_none() && self.is_deleted().await)
    }

    /// Whether a live read shows the Database as gone or being deleted. False if the read fails.
    async fn is_deleted(&self) -> bool {
        let databases = objects::collection(Kind::PostgreSQLDatabase, None);
        match objects::read(&self.backend.client, &databases, &self.database.metadata.name).await {
            Lookup::Found(found) => {
                let text = |field: &str| raw::text(raw::object(Some(&found), "metadata"), field);
                text("uid") != Some(self.uid()) || text("deletionTimestamp").is_some()
            }
            Lookup::Absent => true,
            _ => false,
        }
    }
}
