//! Reconnects a restored Database to its role and its stored credential. Both are tied to the Database's UID, which a restore
//! from backup changes.
//!
//! Two records lead to the former UID. The role's comment has the UID of the last Database that used the role. The annotation
//! `credential-uid` has the UID that the Database had when it was backed up. They differ if the backup was restored before.

use serde_json::{Value, json};

use super::ChangeKind;
use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::api::{Kind, names, raw};
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::postgres::{Login, PgErrorKind};
use crate::controller::database::server::{Catalog, marked_uid, marker, twin_name};

impl Worker<'_> {
    /// The UID in the role's comment, if this Database is being handed back and the comment names another Database.
    pub(super) fn marked_former_uid(&self, found: &Catalog) -> Option<String> {
        let marked = marked_uid(found.role.as_ref()?.comment.as_deref()?)?;
        (self.database.is_being_handed_back() && marked != self.uid()).then(|| marked.to_owned())
    }

    /// Takes over the role and the stored credential of an earlier Database, which had the UID `former_uid`. If this Database
    /// already has a credential (`own`), it keeps that one. Returns the credential if it is new.
    pub(super) async fn take_over(
        &self,
        connection: &mut Connection<'_>,
        found: &Catalog,
        former_uid: &str,
        own: Option<&Stored>,
    ) -> Result<Option<Stored>, Stop> {
        let store = &self.backend.credentials;
        let former = store.read(former_uid).await?;
        self.check_succession(former_uid, former.as_ref()).await?;
        let stored = match (own, former) {
            (Some(_), _) => None,
            (None, Some(former)) => Some(store.create(&self.owner(), &former.credential).await?),
            (None, None) => self.restored_credential(connection, found).await?,
        };
        // Mark the owner role last, because the planner takes its comment as the sign that the takeover is done.
        let role = &self.database.login_role;
        let twin = found.own_twin().map(|_| twin_name(role));
        for role in twin.iter().chain([role]) {
            connection.administrator().await?.set_marker(role, &marker(self.uid())).await?;
        }
        self.changed(ChangeKind::RoleAdopted, format!("Adopted role {role:?}"));
        Ok(stored)
    }

    /// Fails unless this Database may succeed the one with `former_uid`, whose stored credential is `former`.
    async fn check_succession(&self, former_uid: &str, former: Option<&Stored>) -> Result<(), Stop> {
        let role = &self.database.login_role;
        if let Some(name) = self.backend.credentials.database_with(former_uid, former).await? {
            let text = format!(
                "the role {role:?} belongs to the PostgreSQLDatabase {name}, which still exists, so it is not taken over"
            );
            return Err(Stop::Failed(DatabaseReason::Conflict, text));
        }
        // The former Database must have had the same name, as after a restore from backup. An administrator can override this
        // check with the `former-uid` annotation.
        if let Some((name, _)) = former.and_then(Stored::owner)
            && name != self.database.metadata.name
            && self.database.former_uid.as_deref() != Some(former_uid)
        {
            let text = format!(
                "the role {role:?} was created for the PostgreSQLDatabase {name}, so it is not handed back to this one. If its \
                 data is for this one, annotate this PostgreSQLDatabase with {}={former_uid}",
                names::FORMER_UID_ANNOTATION
            );
            return Err(Stop::Failed(DatabaseReason::Conflict, text));
        }
        Ok(())
    }

    /// The UID that this Database had when it was backed up. `None` except during a hand-back, because without an
    /// administrator's request a new object inherits nothing.
    fn backed_up_uid(&self) -> Option<&str> {
        let uid = self.database.credential_uid.as_deref()?;
        (self.database.is_being_handed_back() && uid != self.uid()).then_some(uid)
    }

    /// Stores a copy of the credential that was backed up with this Database, and returns it.
    ///
    /// Anyone who may edit the Database can change the annotation that leads to that credential. So the credential must have
    /// been stored for a Database of this name that is gone, be for this very database and role, and log in.
    pub(super) async fn restored_credential(
        &self,
        connection: &mut Connection<'_>,
        found: &Catalog,
    ) -> Result<Option<Stored>, Stop> {
        let store = &self.backend.credentials;
        let Some(uid) = self.backed_up_uid() else { return Ok(None) };
        let Some(restored) = store.read(uid).await? else { return Ok(None) };
        let credential = &restored.credential;
        let role = &self.database.login_role;
        let is_for_this_database =
            restored.owner().is_some_and(|(name, _)| name == self.database.metadata.name)
                && (credential.username == *role || credential.username == twin_name(role))
                && credential.evidence == Some(found.identity());
        if !is_for_this_database
            || store.database_with(uid, Some(&restored)).await?.is_some()
            || !self.is_accepted(connection, credential).await?
        {
            return Ok(None);
        }
        self.check_leadership()?;
        Ok(Some(store.create(&self.owner(), credential).await?))
    }

    /// Whether the server accepts the password. Fails if the server gives no verdict on it.
    async fn is_accepted(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
    ) -> Result<bool, Stop> {
        let database = &self.database.database;
        let login = Login { user: &credential.username, password: credential.password.expose(), database };
        match connection.log_in(&login).await {
            Ok(_) => Ok(true),
            // The server checks connection limits after the password.
            Err(error) if error.is_connection_limit() => Ok(true),
            Err(error) if error.kind == PgErrorKind::PasswordRefused => Ok(false),
            Err(error) => Err(Stop::login(error, self.database)),
        }
    }

    /// Prepares a verified Database for its next restore, by pointing `credential-uid` at its own credential. Deletes the
    /// restored credential that the annotation led to before.
    ///
    /// A failure is only logged. The database works without the annotation, and the next verification tries again.
    pub(super) async fn record_credential_uid(&self) {
        let database = self.database;
        if database.is_import() || database.credential_uid.as_deref() == Some(self.uid()) {
            return;
        }
        let store = &self.backend.credentials;
        if let Some(uid) = self.backed_up_uid()
            && let Ok(Some(own)) = store.read(self.uid()).await
            && let Err(error) = store.forget_former(uid, &own.credential).await
        {
            tracing::warn!(name = database.metadata.name, %error, "cannot delete the restored credential");
        }
        if let Err(error) = self.annotate().await {
            let annotation = names::CREDENTIAL_UID_ANNOTATION;
            tracing::warn!(name = database.metadata.name, %error, "cannot set the annotation {annotation}");
        }
    }

    async fn annotate(&self) -> Result<(), RequestError> {
        let client = &self.backend.client;
        let path = objects::collection(Kind::PostgreSQLDatabase, None);
        let name = &self.database.metadata.name;
        let mut object = objects::get(client, &path, name).await?;
        let is_same_object = raw::text(object.get("metadata"), "uid") == Some(self.uid());
        let recorded = raw::text(object.pointer("/metadata/annotations"), names::CREDENTIAL_UID_ANNOTATION);
        if !is_same_object || recorded == Some(self.uid()) {
            return Ok(());
        }
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            // The API server keeps managedFields if they are omitted.
            metadata.remove("managedFields");
            if let Value::Object(annotations) = metadata.entry("annotations").or_insert_with(|| json!({})) {
                annotations.insert(names::CREDENTIAL_UID_ANNOTATION.to_owned(), self.uid().into());
            }
        }
        objects::replace(client, &path, name, None, &object, false).await.map(drop)
    }
}
