//! Finds out whether the Database in a role's marker still exists.
//!
//! Without its stored credential, which has its name, that takes a list of all Databases. After a restore every Database may
//! have this question, so one list answers it for all markers of the server.

use super::Worker;
use crate::controller::database::credentials::{StoreError, Stored};

impl Worker<'_> {
    /// The name of the PostgreSQLDatabase with this UID, or `None` if there is none. Its stored `credential` allows a lookup
    /// by name. Without one, all Databases are listed, and the pool caches which UIDs are gone.
    pub(in super::super) async fn database_with(
        &self,
        uid: &str,
        credential: Option<&Stored>,
    ) -> Result<Option<String>, StoreError> {
        let store = &self.backend.credentials;
        if credential.is_some() {
            return store.database_with(uid, credential).await;
        }
        if self.pool.is_orphaned(uid) {
            return Ok(None);
        }

        // Covenant writes each Database's UID into its role's comment. Take these UIDs before listing. A Database
        // exists before its role, and UIDs are never reused, so a UID that is missing from the list is gone for good.
        let mut orphaned = self.pool.marked_uids();
        let mut existing = store.database_names().await?;
        orphaned.retain(|marked| !existing.contains_key(marked));
        self.pool.record_orphaned(orphaned);
        Ok(existing.remove(uid))
    }
}
