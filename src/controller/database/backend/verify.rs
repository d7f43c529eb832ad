//! Verifies a database by logging in as its role, and installs the extensions that are missing.

use super::ChangeKind;
use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::controller::database::binding::{Observation, Verification};
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::controller::database::provision::Found;

impl Worker<'_> {
    /// Logs in, adds what extensions are missing, and records what identifies the database.
    pub(super) async fn verify(
        &self,
        connection: &mut Connection<'_>,
        stored: &Stored,
        found: &Found,
        former_uid: Option<&str>,
    ) -> Result<Observation, Stop> {
        let credential = &stored.credential;
        self.apply_connection_limit(connection, found).await?;
        let mut verification = self.log_in(connection, credential, true).await?;
        let is_new = credential.evidence.is_none() && self.database.status.identity.is_none();
        if is_new && verification.note.is_some() {
            self.grant_public_schema(connection).await?;
            verification = self.log_in(connection, credential, true).await?;
        }
        let identity = found.identity();
        if credential.evidence.as_ref() != Some(&identity) {
            let credential = Credential { evidence: Some(identity.clone()), ..credential.clone() };
            self.backend.credentials.replace(&self.owner(), stored, &credential).await?;
        }
        if let Some(former) = former_uid.filter(|former| *former != self.uid()) {
            // What cannot be removed now is removed at the next verification.
            let _ = self.backend.credentials.forget_former(former, credential).await;
        }
        Ok(self.verified(Verification {
            identity: Some(identity),
            rotation: credential.rotation.clone(),
            credential_url: stored.url(),
            connection_limit: self.database.connection_limit,
            ..verification
        }))
    }

    pub(super) fn verified(&self, verification: Verification) -> Observation {
        Observation::Verified {
            generation: self.database.metadata.generation,
            instance_uid: self.instance.metadata.uid.clone(),
            verification,
        }
    }

    /// Verifies the credential. Returns the wanted extensions that are installed, and a message about the others. The note
    /// is set if the role cannot create a table.
    pub(super) async fn log_in(
        &self,
        connection: &mut Connection<'_>,
        credential: &Credential,
        adds: bool,
    ) -> Result<Verification, Stop> {
        let database = &self.database.database;
        let login = Login { user: &credential.username, password: credential.password.expose(), database };
        let opened = connection.log_in(&login).await;
        let session = opened.map_err(|error| Stop::login(error, self.database))?;
        let note =
            (!session.can_create_tables(&credential.username).await?).then(|| self.cannot_create_tables());
        if self.extensions.is_empty() {
            return Ok(Verification { note, ..Verification::default() });
        }
        let installed = session.installed_extensions().await?;
        let is_missing = |name: &&String| !installed.contains(*name);
        let mut errors: Vec<(&String, PgError)> = Vec::new();
        let created = |name: &str| {
            self.changed(
                ChangeKind::ExtensionCreated,
                format!("Created extension {name:?} in database {database:?}"),
            );
        };
        for name in self.extensions.iter().filter(is_missing) {
            if adds {
                self.check_leadership()?;
                match session.create_extension(name).await {
                    Ok(()) => created(name),
                    Err(error) => errors.push((name, error)),
                }
            } else {
                let message = "an imported database is not changed".to_owned();
                errors.push((name, PgError { kind: PgErrorKind::Other, message }));
            }
        }
        // The team controls what runs inside its database, so the administrator logs in only for what the role may not do.
        if errors.iter().any(|(_, error)| error.kind == PgErrorKind::NotPermitted) {
            let access = connection.access.clone();
            let session = connection.log_in(&access.administrator(database)).await?;
            for (name, error) in &mut errors {
                if error.kind == PgErrorKind::NotPermitted {
                    match session.create_extension(name).await {
                        Ok(()) => {
                            created(name);
                            error.kind = PgErrorKind::Exists;
                        }
                        Err(again) => *error = again,
                    }
                }
            }
            errors.retain(|(_, error)| error.kind != PgErrorKind::Exists);
        }
        let is_there = |name: &&String| !errors.iter().any(|(missing, _)| missing == name);
        let there = self.extensions.iter().filter(is_there).cloned().collect();
        let text = errors.iter().map(|(name, error)| missing_extension(name, error, database));
        let text = text.collect::<Vec<_>>().join("; ");
        Ok(Verification {
            extensions: there,
            missing_extensions: (!text.is_empty()).then_some(text),
            note,
            ..Verification::default()
        })
    }
}

fn missing_extension(name: &str, error: &PgError, database: &str) -> String {
    let remedy = match error.kind {
        PgErrorKind::NotAvailable | PgErrorKind::Missing => {
            "the server does not have it: an administrator of the server installs it, or it is taken out of spec.extensions".to_owned()
        }
        _ => format!("an administrator of the server runs CREATE EXTENSION {name:?} in the database {database:?}"),
    };
    format!("Extension {name:?} is not installed ({}): {remedy}", error.message)
}
