//! Writes the *Tenant record*: a line in a database's comment that names the Tenant to which it was last given.
//!
//! The rest of the comment is the team's. PostgreSQL stores it in the encoding of the database in which it was written, so
//! it may not be valid text in the administrator's session. It therefore never leaves the server.

use super::session::{SHORT, Session};
use super::{PgError, statements};
use crate::controller::database::server::CatalogDatabase;

impl Session {
    /// Records `tenant`, given as `namespace/name`, on the database that was `found`.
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
