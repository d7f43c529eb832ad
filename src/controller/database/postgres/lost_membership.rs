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
    /// Runs `query`, which terminates sessions of `roles` and returns their number.
    ///
    /// The admin role must be a member of `roles` for this, and before PostgreSQL 16 a team can revoke that membership. So
    /// if permission is denied, this grants the membership in a transaction, repeats the query, and rolls the grant back.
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
            // If the membership cannot be granted, report the original permission error.
            let Ok(transaction) = begin_as_member(&mut client, roles).await else { return Err(refusal) };
            let ended = transaction.query_typed_one(query, parameters).await?;
            transaction.rollback().await?;
            Ok(ended.try_get(0)?)
        };
        self.within(ACCESS_CHANGE, &format!("cannot end the sessions of {}", roles.join(" and ")), work).await
    }

    /// Makes the admin role a member of `role` again if the team has revoked that membership, which a drop needs.
    ///
    /// Does nothing if `role` is in a group that Covenant does not manage. Joining a group such as `rds_iam` could lock the
    /// admin role out.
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

/// Begins a transaction, and in it grants the admin role each membership of `roles` that a team has revoked. The caller
/// must roll the transaction back, so that the grants do not last.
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

/// Finds the `roles` of which the admin role is no longer a member, and builds the GRANT that restores each membership.
async fn lost_memberships(client: &Client, roles: &[&str]) -> Result<Vec<LostMembership>, PgError> {
    let comment_prefix = marker("");
    let parameters: [(&(dyn ToSql + Sync), Type); 2] =
        [(&roles, Type::TEXT_ARRAY), (&comment_prefix, Type::TEXT)];
    let mut lost = Vec::new();
    for row in client.query_typed(closing::LOST_MEMBERSHIPS, &parameters).await? {
        let with_admin_option = true;
        let grant = statements::grant_role(row.try_get("role")?, row.try_get("grantee")?, with_admin_option);
        lost.push(LostMembership { grant, has_foreign_group: row.try_get("has_foreign_group")? });
    }
    Ok(lost)
}
