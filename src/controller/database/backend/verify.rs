//! Verifies a database by logging in as its role, and installs the extensions that are missing.

use super::ChangeKind;
use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::controller::database::binding::{Observation, Verification};
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::controller::database::provision::Found;
use crate::controller::database::rotation::twin_name;

impl Worker<'_> {
    /// Logs in, adds what extensions are missing, and records what identifies the database.
    pub(super) async fn verify(
        &self,
        connection: &mut Connection<'_>,
        stored: &mut Stored,
        found: &Found,
        former_uid: Option<&str>,
    ) -> Result<Verification, Stop> {
        self.apply_connection_limit(connection, found).await?;
        self.restore_twin_membership(connection, found).await?;
        let mut verification = self.log_in(connection, &stored.credential, true).await?;
        let is_new = stored.credential.evidence.is_none() && self.database.status.identity.is_none();
        if is_new && verification.note.is_some() {
            self.grant_public_schema(connection).await?;
            verification = self.log_in(connection, &stored.credential, true).await?;
        }
        let identity = Some(found.identity());
        if stored.credential.evidence != identity {
            let credential = Credential { evidence: identity.clone(), ..stored.credential.clone() };
            *stored = self.store(stored, credential).await?;
        }
        if let Some(former) = former_uid.filter(|former| *former != self.uid()) {
            // What cannot be removed now is removed at the next verification.
            let _ = self.backend.credentials.forget_former(former, &stored.credential).await;
        }
        Ok(Verification {
            identity,
            answered: stored.credential.rotation.database.clone(),
            tenant_revocation: stored.credential.rotation.tenant.revoke.clone(),
            is_password_inherited: self.is_password_inherited(&stored.credential),
            twin_role: found.own_twin().map(|_| twin_name(&self.database.login_role)),
            credential_url: stored.url(),
            connection_limit: self.database.connection_limit,
            ..verification
        })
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
        let session = match connection.log_in(&login).await {
            // This is the normal state of a busy pool, and the password was accepted.
            Err(error) if error.is_connection_limit() => return Ok(self.at_connection_limit()),
            opened => opened.map_err(|error| Stop::login(error, self.database))?,
        };
        let wanted = self.tenant.map_or(&[][..], |tenant| &tenant.extensions);
        let note = (!session.can_create_tables(&self.database.login_role).await?)
            .then(|| self.cannot_create_tables());
        if wanted.is_empty() {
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
        for name in wanted.iter().filter(is_missing) {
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
        let there = wanted.iter().filter(is_there).cloned().collect();
        let text = errors.iter().map(|(name, error)| missing_extension(name, error, database));
        let text = text.collect::<Vec<_>>().join("; ");
        Ok(Verification {
            extensions: there,
            missing_extensions: (!text.is_empty()).then_some(text),
            note,
            ..Verification::default()
        })
    }

    /// All that can be said without a session. The extensions stay as they were last seen.
    fn at_connection_limit(&self) -> Verification {
        let extensions = self.tenant.map(|tenant| tenant.status.installed_extensions.clone());
        let note = "The password was accepted, but the role or its database is at its connection limit.";
        Verification {
            extensions: extensions.unwrap_or_default(),
            note: Some(note.to_owned()),
            ..Verification::default()
        }
    }
}

fn missing_extension(name: &str, error: &PgError, database: &str) -> String {
    let remedy = match error.kind {
        PgErrorKind::NotAvailable | PgErrorKind::Missing => {
            "the server does not have it: an administrator of the server installs it, or it is taken out of spec.extensions".to_owned()
        }
        _ => format!("an administrator of the server runs CREATE EXTENSION {name:?} CASCADE in the database {database:?}"),
    };
    format!("Extension {name:?} is not installed ({}): {remedy}", error.message)
}
