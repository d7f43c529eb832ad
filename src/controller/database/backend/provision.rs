//! Makes a database and its role, or what is missing of them, and proves that they can be used. Each round looks at the server
//! and at the stored credential, asks for the one next thing, and does it: so it goes on wherever a crash has left it.

use super::connections::Turn;
use super::job::Job;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::{Kind, names, raw};
use crate::cluster::objects;
use crate::controller::database::binding::{Database, Observation, Verification};
use crate::controller::database::credentials::{Credential, Owner, Password, StoreError, Stored};
use crate::controller::database::postgres::{Login, PgError, PgErrorKind};
use crate::controller::database::provision::{
    Action, Found, StoredState, Wanted, import_faults, is_still_imported, marked_uid, marker,
};
use crate::process::clock;
use crate::rules::facts::Lookup;

/// The most rounds: a new database takes six, a rotation two more.
const ROUNDS: usize = 12;

impl Job<'_> {
    /// Makes and proves a database.
    pub(super) async fn ensure(&self) -> Result<Observation, Stop> {
        let (store, database) = (&self.servers.store, self.database);
        let Database { database: name, login_role: role, .. } = database;
        let wanted = Wanted {
            uid: self.uid(),
            former_uid: None,
            database: name,
            role,
            rotation: database.rotation.as_deref(),
        };
        // The identity in the status outlives the loss of the credential.
        let recorded = database.status.identity.as_ref();
        let mut stored = store.read(self.uid()).await?;
        let mut former_uid = database.former_uid.clone();
        for _ in 0..ROUNDS {
            let (mut turn, found) = self.look().await?;
            // After a restore, only the role's marker still has the UID that the Database had.
            if database.is_being_handed_back() {
                let marked = found.role.as_ref().and_then(|role| marked_uid(role.comment.as_deref()?));
                former_uid = marked.filter(|uid| *uid != self.uid()).map(str::to_owned).or(former_uid);
            }
            let former_uid = former_uid.as_deref();
            let credential = stored.as_ref().map(|stored| &stored.credential);
            let kept = StoredState {
                has_credential: credential.is_some(),
                has_next: credential.is_some_and(|credential| credential.next.is_some()),
                rotation: match credential {
                    Some(credential) => credential.rotation.as_deref(),
                    None => database.status.rotation.as_deref(),
                },
                evidence: credential.and_then(|credential| credential.evidence.as_ref()).or(recorded),
            };
            let action = Wanted { former_uid, ..wanted }.next(&kept, &found);
            let action = action.map_err(|obstacle| Stop::obstacle(obstacle, database))?;
            if action != Action::LogIn && kept.evidence.is_none() && database.status.attempt.is_none() {
                return Ok(Observation::Clear);
            }
            self.may_write()?;
            match (action, &stored) {
                (Action::StoreCredential, _) => {
                    drop(turn);
                    stored = Some(self.keep(&new_credential(database, None)?).await?);
                }
                (Action::StoreNext, None) => {
                    drop(turn);
                    let credential = new_credential(database, recorded.cloned())?;
                    let next = Some(credential.password.clone());
                    stored = Some(self.keep(&Credential { next, ..credential }).await?);
                }
                (Action::StoreNext, Some(before)) => {
                    drop(turn);
                    store.check_delivery().await?;
                    let next = Some(Password::random()?);
                    let credential =
                        Credential { next, rotation: database.rotation.clone(), ..before.credential.clone() };
                    stored = Some(store.replace(&self.owner(), before, &credential).await?);
                }
                (Action::TakeOver, _) => {
                    stored = self.take_over(former_uid.unwrap_or_default(), stored).await?;
                    turn.administrator().await?.set_marker(role, &marker(self.uid())).await?;
                }
                (Action::CreateRole, Some(stored)) => {
                    let password = stored.credential.password.expose();
                    turn.administrator().await?.create_role(role, password, &marker(self.uid())).await?;
                }
                (Action::CreateDatabase, _) => {
                    turn.administrator().await?.create_database(name, role).await?;
                }
                (Action::Open, _) => turn.administrator().await?.open_database(name, role).await?,
                (Action::Rotate, Some(before)) => stored = Some(self.rotate(&mut turn, before).await?),
                (Action::LogIn, Some(stored)) => {
                    let is_new = stored.credential.evidence.is_none();
                    let proved = self.prove(&mut turn, stored, &found, former_uid).await;
                    drop(turn);
                    // Another leader has deleted it while it was being made here: nobody else would ever drop it.
                    if is_new && proved.is_err() && store.read(self.uid()).await?.is_none() {
                        return self.leave().await;
                    }
                    return proved;
                }
                (Action::CreateRole | Action::Rotate | Action::LogIn, None) => break,
            }
        }
        Err(Stop::Failed(
            DatabaseReason::Provisioning,
            "The database changes while it is being made; it is tried again.".to_owned(),
        ))
    }

    /// Keeps the first credential, unless the Database is going: whoever deletes it has looked for a credential already, and
    /// nobody would ever remove this one.
    async fn keep(&self, credential: &Credential) -> Result<Stored, Stop> {
        let (store, client) = (&self.servers.store, &self.servers.client);
        let stored = store.create(&self.owner(), credential).await?;
        let databases = objects::collection(Kind::PostgreSQLDatabase, None);
        let is_here = match objects::read(client, &databases, &self.database.metadata.name).await {
            Lookup::Found(found) => {
                let text = |field: &str| raw::text(raw::object(Some(&found), "metadata"), field);
                text("uid") == Some(self.uid()) && text("deletionTimestamp").is_none()
            }
            Lookup::Absent => false,
            // What cannot be read is not gone.
            _ => true,
        };
        if is_here {
            return Ok(stored);
        }
        store.remove(self.uid()).await?;
        Err(Stop::Away("the PostgreSQLDatabase is being deleted".to_owned()))
    }

    fn owner(&self) -> Owner<'_> {
        Owner { name: &self.database.metadata.name, uid: self.uid() }
    }

    /// Takes over the credential that was kept under the former UID, unless a Database with that UID exists.
    async fn take_over(&self, former_uid: &str, own: Option<Stored>) -> Result<Option<Stored>, Stop> {
        let former = self.servers.store.read(former_uid).await?;
        if let Some(name) = self.servers.store.database_with(former_uid, former.as_ref()).await? {
            let text = format!(
                "the role {:?} belongs to the PostgreSQLDatabase {name}, which still exists, so it is not taken over",
                self.database.login_role
            );
            return Err(Stop::Failed(DatabaseReason::Conflict, text));
        }
        match (own, former) {
            (None, Some(former)) => {
                Ok(Some(self.servers.store.create(&self.owner(), &former.credential).await?))
            }
            (own, _) => Ok(own),
        }
    }

    /// Gives the role the next password, and keeps it as the present one once a login has proved it.
    async fn rotate(&self, turn: &mut Turn<'_>, stored: &Stored) -> Result<Stored, Stop> {
        // A move that is interrupted here is taken up again, because the next password is still waiting.
        let moved = self.servers.store.relocate(&self.owner(), stored).await?;
        let stored = moved.as_ref().unwrap_or(stored);
        let (role, before) = (&self.database.login_role, stored.credential.clone());
        let password = before.next.clone().unwrap_or_else(|| before.password.clone());
        turn.administrator().await?.set_password(role, password.expose()).await?;
        let login = Login { user: role, password: password.expose(), database: &self.database.database };
        turn.log_in(&login).await.map_err(|fault| Stop::login(fault, self.database))?;
        let credential = Credential { password, next: None, changed_at: clock::now(), ..before };
        Ok(self.servers.store.replace(&self.owner(), stored, &credential).await?)
    }

    /// Logs in, adds what extensions are missing, and records what identifies the database.
    async fn prove(
        &self,
        turn: &mut Turn<'_>,
        stored: &Stored,
        found: &Found,
        former_uid: Option<&str>,
    ) -> Result<Observation, Stop> {
        let credential = &stored.credential;
        let (extensions, missing_extensions) = self.log_in(turn, credential, true).await?;
        let evidence = found.identity();
        if credential.evidence.as_ref() != Some(&evidence) {
            let credential = Credential { evidence: Some(evidence.clone()), ..credential.clone() };
            self.servers.store.replace(&self.owner(), stored, &credential).await?;
        }
        if let Some(former) = former_uid.filter(|former| *former != self.uid()) {
            // What cannot be removed now is removed with the next proof.
            let _ = self.servers.store.forget_former(former, credential).await;
        }
        Ok(self.verified(Verification {
            identity: Some(evidence),
            rotation: credential.rotation.clone(),
            credential_url: stored.url(),
            extensions,
            missing_extensions,
        }))
    }

    fn verified(&self, proof: Verification) -> Observation {
        Observation::Verified {
            generation: self.database.metadata.generation,
            instance_uid: self.instance.metadata.uid.clone(),
            proof,
        }
    }

    /// An imported database is only looked at.
    pub(super) async fn import(&self) -> Result<Observation, Stop> {
        let database = self.database;
        let refused = |text: String| Stop::Failed(DatabaseReason::ImportRefused, text);
        let Some(place) = &database.credential else {
            return Err(refused("spec.credentialRef is needed to import a database".to_owned()));
        };
        let stored = match self.servers.store.imported(&place.mount, &place.path).await {
            Err(StoreError::Refused(text)) => return Err(refused(text)),
            stored => stored?,
        };
        let credential = &stored.credential;
        let (mut turn, found) = self.look().await?;
        if let Some(recorded) = &database.status.identity
            && !is_still_imported(recorded, &found)
        {
            let lost = |text| Err(Stop::Failed(DatabaseReason::DatabaseLost, text));
            let (name, object) = (&database.database, &database.metadata.name);
            let Some(oid) = found.database.as_ref().map(|found| found.oid.to_string()) else {
                return lost(format!("the imported database {name:?} does not exist any more"));
            };
            // It may be another team's database by now, which reclaimPolicy Delete would drop.
            if database.confirmed_database.as_ref() != Some(&oid) {
                return lost(format!(
                    "the imported database {name:?} was dropped and created again. If it was restored from a dump, an \
                     administrator with the verb reopen confirms it: kubectl annotate --overwrite pgdb {object} {}={oid}",
                    names::CONFIRMED_DATABASE_ANNOTATION
                ));
            }
        }
        let mut faults = import_faults(&database.database, &database.login_role, &turn.access.user, &found);
        if credential.username != database.login_role {
            faults.push(format!(
                "the credential is for the role {:?}, and spec.loginRole is {:?}",
                credential.username, database.login_role
            ));
        }
        if !faults.is_empty() {
            return Err(refused(format!("It cannot be imported: {}.", faults.join("; "))));
        }
        let (extensions, missing_extensions) = self.log_in(&mut turn, credential, false).await?;
        Ok(self.verified(Verification {
            identity: Some(found.identity()),
            rotation: None,
            credential_url: stored.url(),
            extensions,
            missing_extensions,
        }))
    }

    /// Proves the credential, and gives the wanted extensions that are there, with a text on the others.
    async fn log_in(
        &self,
        turn: &mut Turn<'_>,
        credential: &Credential,
        adds: bool,
    ) -> Result<(Vec<String>, Option<String>), Stop> {
        let database = &self.database.database;
        let login = Login { user: &credential.username, password: credential.password.expose(), database };
        let opened = turn.log_in(&login).await;
        let session = opened.map_err(|fault| Stop::login(fault, self.database))?;
        if self.extensions.is_empty() {
            return Ok((Vec::new(), None));
        }
        let installed = session.installed_extensions().await?;
        let is_missing = |name: &&String| !installed.contains(*name);
        let mut faults: Vec<(&String, PgError)> = Vec::new();
        for name in self.extensions.iter().filter(is_missing) {
            if adds {
                self.may_write()?;
                faults.extend(session.create_extension(name).await.err().map(|fault| (name, fault)));
            } else {
                let message = "an imported database is not changed".to_owned();
                faults.push((name, PgError { kind: PgErrorKind::Other, message }));
            }
        }
        // Inside the database the administrator is a guest, and comes only for what the role may not do.
        if faults.iter().any(|(_, fault)| fault.kind == PgErrorKind::NotPermitted) {
            let access = turn.access.clone();
            let session = turn.log_in(&access.administrator(database)).await?;
            for (name, fault) in &mut faults {
                if fault.kind == PgErrorKind::NotPermitted {
                    match session.create_extension(name).await {
                        Ok(()) => fault.kind = PgErrorKind::Exists,
                        Err(again) => *fault = again,
                    }
                }
            }
            faults.retain(|(_, fault)| fault.kind != PgErrorKind::Exists);
        }
        let is_there = |name: &&String| !faults.iter().any(|(missing, _)| missing == name);
        let there = self.extensions.iter().filter(is_there).cloned().collect();
        let text = faults.iter().map(|(name, fault)| missing_extension(name, fault, database));
        let text = text.collect::<Vec<_>>().join("; ");
        Ok((there, (!text.is_empty()).then_some(text)))
    }
}

fn missing_extension(name: &str, fault: &PgError, database: &str) -> String {
    let remedy = match fault.kind {
        PgErrorKind::NotAvailable | PgErrorKind::Missing => {
            "the server does not have it: an administrator of the server installs it, or it is taken out of spec.extensions".to_owned()
        }
        _ => format!("an administrator of the server runs CREATE EXTENSION {name:?} in the database {database:?}"),
    };
    format!("Extension {name:?} is not installed ({}): {remedy}", fault.message)
}

fn new_credential(database: &Database, evidence: Option<ServerIdentity>) -> Result<Credential, Stop> {
    Ok(Credential {
        username: database.login_role.clone(),
        password: Password::random()?,
        next: None,
        rotation: database.rotation.clone(),
        evidence,
        changed_at: clock::now(),
    })
}
