//! Creates and changes roles and databases. The caller decides what may be changed.

use postgres_protocol::password::scram_sha_256;

use super::drop::identity_mismatch;
use super::inspect::query_catalog;
use super::session::{LONG, SHORT, Session};
use super::{PgError, statements};
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::server::{CatalogDatabase, CatalogRole, replaced_marker};
use crate::objects::Locale;

impl Session {
    /// Creates a login role with `marker` as its comment. Only a SCRAM verifier of the password is sent to the server.
    pub async fn create_role(&self, role: &str, password: &str, marker: &str) -> Result<(), PgError> {
        let membership = self.membership_grant(role).await?;
        let sql = statements::create_role(role, &scram_sha_256(password.as_bytes()), marker, &membership);
        self.run(SHORT, &format!("cannot create role \"{role}\""), &sql).await
    }

    /// Creates a database that accepts no connections until [`Self::open_database`] is called.
    pub async fn create_database(&self, database: &str, role: &str, locale: &Locale) -> Result<(), PgError> {
        let sql = statements::create_database(database, role, &self.locale_options(locale).await?);
        self.run(LONG, &format!("cannot create database \"{database}\""), &sql).await
    }

    /// Allows connections to `database`, but revokes CONNECT from PUBLIC so that only its owner `role` can connect.
    pub async fn open_database(&self, database: &str, role: &str) -> Result<(), PgError> {
        let sql = statements::open_database(database, role);
        self.run(SHORT, &format!("cannot let role \"{role}\" connect to database \"{database}\""), &sql).await
    }

    /// Writes `uid` into the comment of each of `roles`, in one transaction, which marks them as belonging to that
    /// PostgreSQLDatabase. Fails and changes nothing if the server, or a role's OID or comment, has changed since the
    /// inspection.
    pub(crate) async fn take_over(
        &self,
        roles: &[(&str, &CatalogRole)],
        uid: &str,
        identity: &ServerIdentity,
    ) -> Result<(), PgError> {
        let mut client = self.client.lock().await;
        let work = async {
            self.check_server(&client, identity).await?;
            let transaction = client.transaction().await?;
            for (name, inspected) in roles {
                let no_database = "";
                // Read the comment before it is overwritten.
                let before = query_catalog(&transaction, no_database, name, uid).await?.role;
                let marker = replaced_marker(inspected.comment.as_deref(), uid);

                // Writing the comment locks the role, so the OID that is read next stays valid until the commit.
                transaction.batch_execute(&statements::set_marker(name, &marker)).await?;
                let after = query_catalog(&transaction, no_database, name, uid).await?.role;
                if before.is_none_or(|role| role.comment != inspected.comment)
                    || after.is_none_or(|role| role.oid != inspected.oid)
                {
                    return Err(identity_mismatch());
                }
            }
            Ok(transaction.commit().await?)
        };

        self.within(SHORT, "cannot take the roles over", work).await
    }

    /// Installs an extension in the connected database. The session's role becomes its owner, and only the owner can update
    /// or drop it.
    pub async fn create_extension(&self, extension: &str) -> Result<(), PgError> {
        let sql = statements::create_extension(extension);
        self.run(LONG, &format!("cannot create extension \"{extension}\""), &sql).await
    }

    /// Records `tenant`, given as `namespace/name`, in a line of the comment on the database that was `found`.
    ///
    /// The rest of the comment is the team's. PostgreSQL stores it in the encoding of the database in which it was written, so
    /// it may not be valid text in the administrator's session. It therefore never leaves the server.
    pub(crate) async fn record_tenant(
        &self,
        name: &str,
        found: &CatalogDatabase,
        tenant: &str,
    ) -> Result<(), PgError> {
        let sql = statements::record_tenant(found.oid, found.tenant.as_deref(), tenant);
        self.run(SHORT, &format!("cannot record the tenant in the comment on database \"{name}\""), &sql)
            .await
    }
}
