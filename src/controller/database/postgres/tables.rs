//! Finds the tables in a database that are owned by a role other than the database's owner.

use super::session::{SHORT, Session};
use super::{PgError, statements};

impl Session {
    /// Lists the roles other than `role` that own tables, views or sequences in the connected database, with a count for
    /// each.
    pub async fn foreign_owners(&self, role: &str) -> Result<Vec<(String, usize)>, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let mut owners = Vec::new();
            for row in client.query_typed(&statements::foreign_owners(role), &[]).await? {
                owners
                    .push((row.try_get(0)?, usize::try_from(row.try_get::<_, i64>(1)?).unwrap_or_default()));
            }
            Ok(owners)
        };
        self.within(SHORT, "cannot read the owners of the tables", work).await
    }
}
