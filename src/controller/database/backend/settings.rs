//! Applies the settings of a database, and verifies that its role can create a table.

use super::ChangeKind;
use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::ownership::{Ownership, Role};
use crate::controller::database::postgres::PgErrorKind;
use crate::controller::database::server::{needs_connection_limit, twin_name};
use crate::format::sql::identifier;

impl Worker<'_> {
    /// Checks that the server supports the requested locale. This runs before the role is created, so that a bad locale
    /// leaves nothing behind.
    pub(super) async fn check_locale(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let locale = &self.database.locale;
        if ownership.owner.found.is_some() || locale.is_default() {
            return Ok(());
        }
        connection.administrator().await?.check_locale(locale).await.map_err(|error| match error.kind {
            PgErrorKind::Other | PgErrorKind::Missing => Stop::Failed(
                DatabaseReason::Provisioning,
                format!(
                    "{}. Nothing was created. Delete the PostgreSQLTenant, and create it again with a locale that the server \
                     has (see collcollate in pg_collation) and an encoding that matches it. If its names are still reserved, \
                     its message then says how to free them",
                    error.message
                ),
            ),
            _ => error.into(),
        })
    }

    /// Applies the Database's connection limit to the owner role and, if it exists, to the second login role used for
    /// rotation.
    pub(super) async fn apply_connection_limit(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let (wanted, applied) = (self.database.connection_limit, self.database.status.connection_limit);
        for Role { name: role, found, .. } in ownership.our_roles() {
            if found.as_ref().is_some_and(|found| needs_connection_limit(wanted, applied, found)) {
                connection.administrator().await?.set_connection_limit(role, wanted).await?;
                let limit = wanted.map_or("none".to_owned(), |limit| limit.to_string());
                self.changed(
                    ChangeKind::ConnectionLimitSet,
                    format!("Set the connection limit of role {role:?} to {limit}"),
                );
            }
        }
        Ok(())
    }

    /// Makes the second login role (twin) a member of the owner role again. The membership is lost if the owner is
    /// recreated.
    pub(super) async fn restore_twin_membership(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        if ownership.twin.ours().is_some_and(|twin| !twin.is_member_of_owner) {
            let owner = &self.database.login_role;
            connection.administrator().await?.grant_owner_to_twin(owner).await?;
            self.changed(
                ChangeKind::RoleAdopted,
                format!("Made role {:?} a member of {owner:?}", twin_name(owner)),
            );
        }
        Ok(())
    }

    /// Grants the owner of a new database the privileges on the schema `public`. If the administrator may not do so, the
    /// error contains the GRANT statement to run by hand.
    pub(super) async fn grant_public_schema(&self, connection: &mut Connection<'_>) -> Result<(), Stop> {
        self.check_leadership()?;
        let (access, role) = (connection.access.clone(), &self.database.login_role);
        let session = connection.log_in(&access.administrator(&self.database.database)).await?;
        match session.grant_public_schema(role).await {
            Err(error) if error.kind != PgErrorKind::NotPermitted => Err(error.into()),
            _ if session.can_create_tables(role).await? => {
                self.changed(
                    ChangeKind::SchemaGranted,
                    format!("Granted the schema public to role {role:?}"),
                );
                Ok(())
            }
            _ => Err(Stop::Failed(DatabaseReason::Provisioning, self.cannot_create_tables())),
        }
    }

    pub(super) fn cannot_create_tables(&self) -> String {
        let (role, database) = (identifier(&self.database.login_role), identifier(&self.database.database));
        format!(
            "The role {role} cannot create tables in the schema public. To allow it, the schema's owner or a superuser runs \
             in the database {database}: GRANT USAGE, CREATE ON SCHEMA public TO {role}"
        )
    }
}
