//! Takes back the admin role's membership of a team's role. Before PostgreSQL 16, the team can revoke it, and the admin role
//! can grant it again.
//!
//! A membership also brings the role's groups. A group such as `rds_iam`, or one that `pg_hba.conf` rejects, would lock the
//! admin role out. So only a drop commits the grant, and only if all of those groups are Covenant's.

use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Transaction};

use super::session::{ACCESS_CHANGE, SHORT, Session};
use super::statements::{self, closing};
use super::{PgError, PgErrorKind};
use crate::controller::database::server::marker;

struct LostMembership {
    /// The statement that takes it back.
    grant: String,
    has_foreign_group: bool,
}

impl Session {
    /// Runs `query`, which ends and counts sessions of `roles`. Borrows their membership if the server refuses.
    pub(super) async fn terminate_as_member(
        &self,
        roles: &[&str],
        query: &str,
        parameters: &[(&(dyn ToSql + Sync), Type)],
    ) -> Result<i64, PgError> {
        let mut client = self.client.lock().await;
        let work = async {
            let refusal = match client.query_typed_one(query, parameters).await.map_err(PgError::from) {
                Err(error) if error.kind == PgErrorKind::NotPermitted => error,
                ended => return Ok(ended?.try_get(0)?),
            };
            let Ok(transaction) = begin_as_member(&mut client, roles).await else { return Err(refusal) };
            let ended = transaction.query_typed_one(query, parameters).await?;
            transaction.rollback().await?;
            Ok(ended.try_get(0)?)
        };
        self.within(ACCESS_CHANGE, &format!("cannot end the sessions of {}", roles.join(" and ")), work).await
    }

    /// Takes a lost membership of `role` back for its drop, if that is safe.
    pub(crate) async fn regain_membership(&self, role: &str) -> Result<(), PgError> {
        let client = self.client.lock().await;
        let work = async {
            for lost in lost_memberships(&client, &[role]).await? {
                if !lost.has_foreign_group {
                    client.batch_execute(&lost.grant).await?;
                }
            }
            Ok(())
        };
        self.within(SHORT, &format!("cannot become a member of role \"{role}\""), work).await
    }
}

/// Begins a transaction in which the admin role has its lost memberships of `roles`. It must be rolled back.
pub(super) async fn begin_as_member<'a>(
    client: &'a mut Client,
    roles: &[&str],
) -> Result<Transaction<'a>, PgError> {
    let memberships = lost_memberships(client, roles).await?;
    let transaction = client.transaction().await?;
    for lost in memberships {
        transaction.batch_execute(&lost.grant).await?;
    }
    Ok(transaction)
}

async fn lost_memberships(client: &Client, roles: &[&str]) -> Result<Vec<LostMembership>, PgError> {
    let prefix = marker("");
    let parameters: [(&(dyn ToSql + Sync), Type); 2] = [(&roles, Type::TEXT_ARRAY), (&prefix, Type::TEXT)];
    let mut lost = Vec::new();
    for row in client.query_typed(closing::LOST_MEMBERSHIPS, &parameters).await? {
        let grant = statements::grant_role(row.try_get(0)?, row.try_get(1)?, true);
        lost.push(LostMembership { grant, has_foreign_group: row.try_get(2)? });
    }
    Ok(lost)
}
