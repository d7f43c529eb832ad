//! The owner's part in sharing a database: the groups' privileges on schemas, tables and sequences.
//!
//! The session must be logged in with the owner's credential. In an administrator's session, a function of the owner could
//! undo `SET ROLE`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio_postgres::Row;
use tokio_postgres::types::{ToSql, Type};

use super::PgError;
use super::session::{SHORT, Session};
use super::statements::grants;
use crate::api::postgresql_tenant::grants::Access;
use crate::controller::database::server::{DatabasePrivileges, Relation, Unshared, group_name};

/// How long one batch may keep a connection that all teams share.
const BATCH_TIME: Duration = Duration::from_secs(1);
/// The most objects in one batch.
const BATCH_SIZE: i64 = 5000;

/// Transactions by their ID, each with its process unless it is prepared.
pub(crate) type Transactions = BTreeMap<String, Option<i32>>;

/// How a batch has ended.
pub(crate) enum Batch {
    /// The groups have their privileges on all objects.
    Complete,
    /// Some objects are done, and others are left.
    Partial,
    /// No object could be done. This is the error of the first.
    Stalled(PgError),
}

impl Session {
    /// Reads the privileges that matter for sharing the connected database: the schemas in which every role may create
    /// objects, and what the reader and writer groups of `owner` still lack.
    pub(crate) async fn read_privileges(&self, owner: &str) -> Result<DatabasePrivileges, PgError> {
        let open_schemas = self.open_schemas().await?;
        let readers = self.missing_privileges(owner, Access::ReadOnly).await?;
        let writers = self.missing_privileges(owner, Access::ReadWrite).await?;
        // A default privilege counts as a privilege, so the usual check needs no further query.
        let has_only_public_schema =
            !readers.future_kinds.is_empty() && self.has_only_public_schema(owner).await?;
        Ok(DatabasePrivileges { open_schemas, readers, writers, has_only_public_schema })
    }

    async fn has_only_public_schema(&self, owner: &str) -> Result<bool, PgError> {
        let readers = group_name(owner, Access::ReadOnly);
        let writers = group_name(owner, Access::ReadWrite);
        let schemas = self
            .query_strings(
                "cannot read the privileges",
                grants::HAS_ONLY_PUBLIC_SCHEMA,
                &[&readers, &writers, owner],
            )
            .await?;
        Ok(!schemas.is_empty())
    }

    /// The schemas of the connected database in which every role may create objects.
    pub(crate) async fn open_schemas(&self) -> Result<Vec<String>, PgError> {
        self.query_strings("cannot read the schemas", grants::OPEN_SCHEMAS, &[]).await
    }

    /// Reads which privileges the reader or writer group of `owner` lacks: the first relation that it cannot use, and the
    /// kinds of object for which it has no default privileges.
    async fn missing_privileges(&self, owner: &str, access: Access) -> Result<Unshared, PgError> {
        let action = "cannot read the privileges";
        let group = group_name(owner, access);
        let future_kinds = self.query_strings(action, grants::UNSHARED_KINDS, &[&group, owner]).await?;
        let writes = access == Access::ReadWrite;
        let client = self.client.lock().await;
        let work = async {
            let parameters: [(&(dyn ToSql + Sync), Type); 3] =
                [(&group, Type::TEXT), (&writes, Type::BOOL), (&owner, Type::TEXT)];
            let rows = client.query_typed(grants::FIRST_WITHHELD, &parameters).await?;
            Ok(Unshared { relation: rows.first().map(relation).transpose()?, future_kinds })
        };
        self.within(SHORT, action, work).await
    }

    /// Makes the session act as `owner`, with settings for the many small transactions that grant privileges to its groups.
    pub(crate) async fn begin_preparation(&self, owner: &str) -> Result<(), PgError> {
        self.run(SHORT, "cannot act as the owner", &grants::begin_preparation(owner)).await
    }

    /// Sets default privileges, so that the reader and writer groups can use what `owner` creates from now on. They do not
    /// cover objects that [open transactions](Self::writing_transactions) have already created.
    pub(crate) async fn grant_on_future_objects(&self, owner: &str) -> Result<(), PgError> {
        self.run(SHORT, "cannot set the default privileges", &grants::grant_on_future_objects(owner)).await
    }

    /// The unfinished transactions that have written to the database.
    pub(crate) async fn writing_transactions(&self) -> Result<Transactions, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let rows = client.query_typed(grants::WRITING_TRANSACTIONS, &[]).await?;
            rows.iter().map(|row| Ok((row.try_get("id")?, row.try_get("pid")?))).collect()
        };
        self.within(SHORT, "cannot read the transactions", work).await
    }

    /// Gives the groups their privileges on a batch of objects, with one transaction for each. An object that is busy, or was
    /// renamed meanwhile, is left for the next batch.
    ///
    /// Returns `Complete` if nothing was left to grant, `Stalled` if every attempted GRANT has failed, and otherwise
    /// `Partial`.
    pub(crate) async fn grant_on_existing_objects(&self, owner: &str) -> Result<Batch, PgError> {
        let statements = self.missing_grants(owner).await?;

        let started = Instant::now();
        let mut done = 0;
        let mut first_error = None;
        for sql in &statements {
            match self.run(SHORT, "cannot grant a privilege", sql).await {
                Ok(()) => done += 1,
                Err(error) if self.is_closed() => return Err(error),
                Err(error) => first_error = first_error.or(Some(error)),
            }
            if started.elapsed() > BATCH_TIME {
                break;
            }
        }

        if done == 0
            && let Some(error) = first_error
        {
            return Ok(Batch::Stalled(error));
        }
        // Even if every GRANT has succeeded, one may have hit the wrong table because a migration swapped two names. So the
        // work is complete only when a call finds nothing to grant.
        Ok(if statements.is_empty() { Batch::Complete } else { Batch::Partial })
    }

    /// Builds the GRANT statements for up to [`BATCH_SIZE`] objects on which the groups of `owner` lack privileges.
    async fn missing_grants(&self, owner: &str) -> Result<Vec<String>, PgError> {
        let client = self.client.lock().await;
        let readers = group_name(owner, Access::ReadOnly);
        let writers = group_name(owner, Access::ReadWrite);

        let work = async {
            let parameters: [(&(dyn ToSql + Sync), Type); 4] = [
                (&readers, Type::TEXT),
                (&writers, Type::TEXT),
                (&BATCH_SIZE, Type::INT8),
                (&owner, Type::TEXT),
            ];
            let rows = client.query_typed(grants::UNSHARED_OBJECTS, &parameters).await?;
            rows.iter().map(|row| grant_on(owner, row)).collect()
        };
        self.within(SHORT, "cannot list the tables", work).await
    }
}

fn relation(row: &Row) -> Result<Relation, tokio_postgres::Error> {
    Ok(Relation {
        schema: row.try_get("nspname")?,
        name: row.try_get("relname")?,
        is_sequence: row.try_get("is_sequence")?,
        is_schema_shared: row.try_get("is_schema_shared")?,
    })
}

/// Builds the GRANT statement for the schema or relation in a row of the query `UNSHARED_OBJECTS`.
fn grant_on(owner: &str, object: &Row) -> Result<String, PgError> {
    let schema = object.try_get("nspname")?;
    Ok(match object.try_get("relation")? {
        Some(relation) => {
            let is_sequence = object.try_get("is_sequence")?;
            let can_be_locked = object.try_get("can_be_locked")?;
            grants::grant_on_relation(owner, schema, relation, is_sequence, can_be_locked)
        }
        None => grants::grant_on_schema(owner, schema),
    })
}
