//! Reads access that Covenant has not given.

use tokio_postgres::types::{ToSql, Type};

use super::inspect::Lossy;
use super::session::{SHORT, Session};
use super::{PgError, statements};
use crate::controller::database::server::{RelatedRole, RelatedRoles};

type Parameters<'a> = [(&'a (dyn ToSql + Sync), Type)];

impl Session {
    /// Lists the roles that have a session in `database`. Leaves out its `logins`, superusers, and the members of the admin
    /// role and of `connect_role`.
    pub(crate) async fn other_roles_with_sessions(
        &self,
        database: &str,
        logins: &[&str],
        connect_role: Option<&str>,
    ) -> Result<Vec<String>, PgError> {
        let client = self.client.lock().await;
        let parameters: &Parameters<'_> =
            &[(&database, Type::TEXT), (&logins, Type::TEXT_ARRAY), (&connect_role, Type::TEXT)];

        let work = async {
            let rows = client.query_typed(statements::OTHER_ROLES_WITH_SESSIONS, parameters).await?;
            Ok(rows.iter().map(|row| Lossy::text(row, "name")).collect::<Result<_, _>>()?)
        };

        self.within(SHORT, "cannot read who is connected", work).await
    }

    /// Lists the roles that have CONNECT on `database` or are members of one of its `logins`, as `admitted`. For an
    /// imported database, also lists its owner and that role's groups, as `reached`. The session must be the admin role's.
    pub(crate) async fn related_roles(
        &self,
        database: &str,
        logins: &[&str],
        is_import: bool,
    ) -> Result<RelatedRoles, PgError> {
        let parameters: &Parameters<'_> =
            &[(&database, Type::TEXT), (&logins, Type::TEXT_ARRAY), (&is_import, Type::BOOL)];
        self.read_roles(statements::EXPOSURE, parameters).await
    }

    /// Lists the `logins` of `database` and their groups, with their rights elsewhere.
    pub(crate) async fn reached_roles(
        &self,
        database: &str,
        logins: &[&str],
    ) -> Result<Vec<RelatedRole>, PgError> {
        let parameters: &Parameters<'_> = &[(&database, Type::TEXT), (&logins, Type::TEXT_ARRAY)];
        Ok(self.read_roles(statements::REACH, parameters).await?.reached)
    }

    async fn read_roles(&self, query: &str, parameters: &Parameters<'_>) -> Result<RelatedRoles, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let mut roles = RelatedRoles::default();
            for row in client.query_typed(query, parameters).await? {
                let role = RelatedRole {
                    name: Lossy::text(&row, "name")?,
                    is_admin_role: row.try_get("is_admin_role")?,
                    is_superuser: row.try_get("rolsuper")?,
                    power: row.try_get("power")?,
                    other_database: Lossy::optional(&row, "other_database")?,
                    grantee: Lossy::optional(&row, "grantee")?,
                };
                if row.try_get("is_reached")? {
                    roles.reached.push(role);
                } else if role.grantee.is_some() {
                    roles.logins.push(role);
                } else {
                    roles.admitted.push(role);
                }
            }
            Ok(roles)
        };

        self.within(SHORT, "cannot read who may connect", work).await
    }
}
