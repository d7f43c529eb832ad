//! Applies the settings of a database and of its login roles.
//!
//! A new `ALTER ROLE` goes into [`Worker::configure_role`], which serves both the owner and its twin (second login role).
//! A setting that depends on the database's content goes into [`Worker::configure_database`].

use super::verify::LoginCheck;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::binding::Verification;
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::PgErrorKind;
use crate::controller::database::rotation::Rotation;
use crate::controller::database::server::{CatalogRole, needs_connection_limit, twin_name};
use crate::format::sql::identifier;

impl Worker<'_> {
    /// Checks that the server supports the requested locale. This runs before the role is created, so that a bad locale
    /// leaves nothing behind.
    pub(in super::super) async fn check_locale(
        &self,
        connection: &mut Connection<'_>,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let locale = &self.database.locale;
        if ownership.owner.found.is_some() || locale.is_default() {
            return Ok(());
        }
        connection.admin_session().await?.check_locale(locale).await.map_err(|error| match error.kind {
            PgErrorKind::Other | PgErrorKind::Missing => Stop::Failed(
                DatabaseReason::Provisioning,
                format!(
                    "{}. Nothing was created. Delete the PostgreSQLTenant, and create it again with a locale that the server \
                     has (see collcollate in pg_collation) and an encoding that matches it. If the database or role name \
                     is then still reserved, the new Tenant's status says how to free it",
                    error.message
                ),
            ),
            _ => error.into(),
        })
    }

    /// Applies the settings to each login role that is ours.
    pub(super) async fn configure_roles(
        &self,
        connection: &mut Connection<'_>,
        stored: &mut Stored,
        ownership: &Ownership,
    ) -> Result<(), Stop> {
        let limit = self.database.connection_limit;
        let roles = || ownership.roles().filter_map(|role| Some((&role.name, role.ours()?)));
        // Record a limit before it is set, because the status records it only later.
        if limit.is_some() && roles().any(|(_, found)| found.connection_limit != limit) {
            self.record_own_limit(stored, true).await?;
        }

        for (role, found) in roles() {
            self.configure_role(connection, &stored.credential, role, found).await?;
        }

        // Covenant's limit is gone from all roles now, so a later one was set by hand.
        if limit.is_none() {
            self.record_own_limit(stored, false).await?;
        }
        Ok(())
    }

    /// Stores whether the roles may have a connection limit from Covenant, unless that is stored already.
    async fn record_own_limit(&self, stored: &mut Stored, has_own_limit: bool) -> Result<(), Stop> {
        if stored.credential.rotation.has_own_limit != has_own_limit {
            let rotation = Rotation { has_own_limit, ..stored.credential.rotation.clone() };
            *stored =
                self.update_credential(stored, Credential { rotation, ..stored.credential.clone() }).await?;
        }
        Ok(())
    }

    /// Changes the settings of one login role that differ from the wanted ones. `found` is the role's present state.
    pub(super) async fn configure_role(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        role: &str,
        found: &CatalogRole,
    ) -> Result<(), Stop> {
        let limit = self.database.connection_limit;
        let own = found.connection_limit.filter(|_| credential.rotation.has_own_limit);
        let applied = self.database.status.connection_limit.or(own);
        if needs_connection_limit(limit, applied, found) {
            let session = connection.admin_session().await?;
            self.check_leadership()?;
            session.set_connection_limit(role, limit).await?;
            let limit = limit.map_or("none".to_owned(), |limit| limit.to_string());
            self.report_change(
                ChangeKind::ConnectionLimitSet,
                format!("Set the connection limit of role {role:?} to {limit}"),
            );
        }

        // The twin, the second login role for rotations, gets its privileges as a member of the owner role. It loses that
        // membership if the owner is recreated.
        let owner = &self.database.login_role;
        if role == twin_name(owner) && !found.is_member_of_owner {
            let session = connection.admin_session().await?;
            self.check_leadership()?;
            session.grant_owner_to_twin(owner).await?;
            self.report_change(ChangeKind::RoleAdopted, format!("Made role {role:?} a member of {owner:?}"));
        }
        Ok(())
    }

    /// Finishes the database's setup after the test login that gave `check`: lets the owner of a new database create
    /// tables. Returns the findings for the status.
    pub(super) async fn configure_database(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        ownership: &Ownership,
        mut check: LoginCheck,
    ) -> Result<Verification, Stop> {
        if self.is_new(credential) && check.cannot_create_tables {
            self.grant_public_schema(connection).await?;
            check = self.check_login(connection, credential, ownership).await?;
        }

        Ok(Verification { connection_limit: self.database.connection_limit, ..check.verification })
    }

    /// Grants the owner of a new database the privileges on the schema `public`. If the administrator may not do so, the
    /// error contains the GRANT statement to run by hand.
    async fn grant_public_schema(&self, connection: &mut Connection<'_>) -> Result<(), Stop> {
        let access = connection.access.clone();
        let role = &self.database.login_role;
        let session = connection.log_in(&access.admin_login(&self.database.database)).await?;

        self.check_leadership()?;
        if let Err(error) = session.grant_public_schema(role).await
            && error.kind != PgErrorKind::NotPermitted
        {
            return Err(error.into());
        }

        if session.can_create_tables(role).await? {
            self.report_change(
                ChangeKind::SchemaGranted,
                format!("Granted the schema public to role {role:?}"),
            );
            return Ok(());
        }

        // If the admin role could safely join the schema's owner, advise that, because it fixes all databases.
        let message = match session.public_schema_group().await? {
            Some(group) => missing_membership(&access.user, &group),
            None => self.cannot_create_tables(),
        };
        Err(Stop::Failed(DatabaseReason::Provisioning, message))
    }

    pub(super) fn cannot_create_tables(&self) -> String {
        let role = identifier(&self.database.login_role);
        let database = identifier(&self.database.database);
        format!(
            "Role {role} cannot create tables in the schema public. To allow it, ask the schema's owner or a superuser to run \
             in database {database}: GRANT USAGE, CREATE ON SCHEMA public TO {role}"
        )
    }
}

fn missing_membership(administrator: &str, group: &str) -> String {
    let administrator = identifier(administrator);
    let group = identifier(group);
    format!(
        "Covenant cannot let teams create tables in the schema public, because the admin role {administrator} is not a member \
         of the schema's owner. To fix this for all databases, ask an administrator of the PostgreSQL server to run: GRANT \
         {group} TO {administrator};"
    )
}
