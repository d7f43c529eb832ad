//! Creates, changes and drops roles and databases. The caller decides what may be changed. Before an irreversible step, the
//! recorded identity is compared again.

use postgres_protocol::password::scram_sha_256;
use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::inspect::{find, texts};
use super::session::{LONG, SHORT, Session};
use super::{PgError, PgErrorKind, statements};
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::provision::{FoundDatabase, FoundRole, Locale, drop_name, marker};

impl Session {
    /// Makes a role that may log in, and writes the marker as its comment. The server gets a verifier in place of the password.
    pub async fn create_role(&self, role: &str, password: &str, marker: &str) -> Result<(), PgError> {
        let membership = self.membership(role).await?;
        let sql = statements::create_role(role, &scram_sha_256(password.as_bytes()), marker, &membership);
        self.run(SHORT, &format!("cannot create role \"{role}\""), &sql).await
    }

    /// Makes a database that takes no connections until [`Self::open_database`].
    pub async fn create_database(&self, database: &str, role: &str, locale: &Locale) -> Result<(), PgError> {
        let sql = statements::create_database(database, role, locale);
        self.run(LONG, &format!("cannot create database \"{database}\""), &sql).await
    }

    /// Opens a database to its owner only.
    pub async fn open_database(&self, database: &str, role: &str) -> Result<(), PgError> {
        let sql = statements::open_database(database, role);
        self.run(SHORT, &format!("cannot open database \"{database}\" to role \"{role}\""), &sql).await
    }

    /// Replaces the password of a role. The server gets a verifier in place of it.
    pub async fn set_password(&self, role: &str, password: &str) -> Result<(), PgError> {
        let sql = statements::set_password(role, &scram_sha_256(password.as_bytes()));
        self.run(SHORT, &format!("cannot set the password of role \"{role}\""), &sql).await
    }

    /// Replaces the comment on a role.
    pub async fn set_marker(&self, role: &str, marker: &str) -> Result<(), PgError> {
        self.run(
            SHORT,
            &format!("cannot set the comment on role \"{role}\""),
            &statements::set_marker(role, marker),
        )
        .await
    }

    /// Adds an extension to the connected database. The team can update and drop only what its own role has added.
    pub async fn create_extension(&self, extension: &str) -> Result<(), PgError> {
        let sql = statements::create_extension(extension);
        self.run(LONG, &format!("cannot create extension \"{extension}\""), &sql).await
    }

    /// Closes the database, ends the sessions in it, and renames it and its role for the drop. Without a database only the
    /// role is renamed. Nothing changes unless both have the recorded identity: the server is asked again in the transaction
    /// that renames them.
    pub async fn rename_for_drop(
        &self,
        database: Option<&str>,
        role: &str,
        uid: &str,
        identity: &ServerIdentity,
    ) -> Result<(), PgError> {
        let mut client = self.client.lock().await;
        let action = format!("cannot take role \"{role}\" and its database out of use");
        let expected = Expected {
            marker: marker(uid),
            role: identity.role_oid,
            database: database.map(|_| identity.database_oid),
        };
        let work = async {
            self.check_server(&client, identity).await?;
            if let Some(database) = database {
                let found = find(&*client, database, role, uid).await?.database;
                check_prepared(&client, database, found.as_ref()).await?;
                // What is half dropped takes neither connections nor this statement.
                if !found.is_some_and(|found| found.is_half_dropped) {
                    // Committed on its own: until others see it, a busy pool would connect again.
                    let transaction = client.transaction().await?;
                    transaction.batch_execute(&statements::close_database(database)).await?;
                    let found = find(&transaction, database, role, uid).await?;
                    expected.check(found.role, found.database)?;
                    transaction.commit().await?;
                }
                client.query_typed(statements::END_SESSIONS, &[(&identity.database_oid, Type::INT8)]).await?;
            }
            let transaction = client.transaction().await?;
            if let Some(database) = database {
                transaction.batch_execute(&statements::rename_database(database, uid)).await?;
            }
            transaction.batch_execute(&statements::rename_role(role, uid)).await?;
            let found = find(&transaction, "", "", uid).await?;
            expected.check(found.renamed_role, found.renamed_database)?;
            Ok(transaction.commit().await?)
        };
        let result = self.within(LONG, &action, work).await;
        self.name_sessions(&client, database, result).await
    }

    /// Drops the database that [`Self::rename_for_drop`] has renamed, if it is there.
    pub async fn drop_renamed_database(&self, uid: &str) -> Result<(), PgError> {
        let client = self.client.lock().await;
        self.drop_database(&client, &drop_name(uid)).await
    }

    /// Drops the role that [`Self::rename_for_drop`] has renamed, if it is there.
    pub async fn drop_renamed_role(&self, uid: &str) -> Result<(), PgError> {
        let role = drop_name(uid);
        self.run(SHORT, &format!("cannot drop role \"{role}\""), &statements::drop_role(&role)).await
    }

    /// Drops a database under its own name, by the login of the role that owns it, if it still has the recorded identity.
    /// The session must be in another database.
    pub async fn drop_own_database(&self, database: &str, identity: &ServerIdentity) -> Result<(), PgError> {
        let client = self.client.lock().await;
        let query = async {
            self.check_server(&client, identity).await?;
            match find(&*client, database, "", "").await?.database {
                Some(found) if found.oid != identity.database_oid => Err(taken()),
                _ => Ok(()),
            }
        };
        self.within(SHORT, &format!("cannot drop database \"{database}\""), query).await?;
        self.drop_database(&client, database).await
    }

    /// Fails on another server than the recorded one.
    async fn check_server(&self, client: &Client, identity: &ServerIdentity) -> Result<(), PgError> {
        let is_recorded = identity.system_identifier.is_empty()
            || self.system_identifier(client).await? == identity.system_identifier;
        if is_recorded { Ok(()) } else { Err(taken()) }
    }

    async fn drop_database(&self, client: &Client, database: &str) -> Result<(), PgError> {
        let sql = statements::drop_database(database);
        let work = async {
            let found = find(client, database, "", "").await?.database;
            check_prepared(client, database, found.as_ref()).await?;
            if found.is_some_and(|found| found.is_template) {
                client.batch_execute(&statements::clear_template_flag(database)).await?;
            }
            Ok(client.batch_execute(&sql).await?)
        };
        let result = self.within(LONG, &format!("cannot drop database \"{database}\""), work).await;
        self.name_sessions(client, Some(database), result).await
    }

    /// Servers say that a session is in the way, or that it cannot be ended, but not whose it is.
    async fn name_sessions(
        &self,
        client: &Client,
        database: Option<&str>,
        result: Result<(), PgError>,
    ) -> Result<(), PgError> {
        let (Err(error), Some(database)) = (&result, database) else { return result };
        if !matches!(error.kind, PgErrorKind::InUse | PgErrorKind::NotPermitted) {
            return result;
        }
        let query = async {
            let roles = texts(client, statements::CONNECTED_ROLES, &[database]).await?;
            Ok((roles, texts(client, statements::ACTIVE_SLOTS, &[database]).await?))
        };
        match self.within(SHORT, "", query).await {
            Ok((roles, slots)) if !roles.is_empty() => {
                let readers =
                    slots.iter().map(|slot| format!("stop the reader of the replication slot {slot}"));
                let parts = [error.message.clone(), format!("connected as: {}", roles.join(", "))];
                let message = parts.into_iter().chain(readers).collect::<Vec<_>>().join("; ");
                Err(PgError::new(PgErrorKind::InUse, &message))
            }
            _ => result,
        }
    }
}

/// Fails if a prepared transaction would block the drop. It can be ended only from inside the database, so this comes before
/// the database is closed.
async fn check_prepared(
    client: &Client,
    database: &str,
    found: Option<&FoundDatabase>,
) -> Result<(), PgError> {
    let rollbacks = texts(client, statements::PREPARED_TRANSACTIONS, &[database]).await?;
    if rollbacks.is_empty() {
        return Ok(());
    }
    let open = found.filter(|found| !found.allows_connections).map(|_| {
        format!(" (Covenant has closed it: first run ALTER DATABASE \"{database}\" ALLOW_CONNECTIONS true)")
    });
    let message = format!(
        "it has prepared transactions. A superuser connects to the database \"{database}\"{} and runs: {}",
        open.unwrap_or_default(),
        rollbacks.join("; ")
    );
    Err(PgError::new(PgErrorKind::DependedOn, &message))
}

/// What [`Session::rename_for_drop`] must find.
struct Expected {
    marker: String,
    role: i64,
    /// None if only the role is left.
    database: Option<i64>,
}

impl Expected {
    fn check(&self, role: Option<FoundRole>, database: Option<FoundDatabase>) -> Result<(), PgError> {
        let marker = Some(&self.marker);
        let is_role = role.is_some_and(|role| role.oid == self.role && role.comment.as_ref() == marker);
        let is_database = database.as_ref().map(|found| found.oid) == self.database
            && database.is_none_or(|found| found.owner_comment.as_ref() == marker);
        if is_role && is_database { Ok(()) } else { Err(taken()) }
    }
}

fn taken() -> PgError {
    PgError::new(PgErrorKind::Exists, "what has this name now is not what was recorded")
}
