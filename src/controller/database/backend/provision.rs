//! Creates a database and its role if they are missing, and verifies the login. Each step inspects the server, asks the
//! planner for one action, and carries it out. So after a crash, provisioning resumes where it stopped.

use super::ChangeKind;
use super::job::Worker;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::{Kind, raw};
use crate::cluster::objects;
use crate::controller::database::binding::{Database, Observation};
use crate::controller::database::credentials::{Credential, Password, Stored};
use crate::controller::database::provision::{Action, DropCause, Found, StoredState, Wanted, marker};
use crate::process::clock;
use crate::rules::facts::Lookup;

/// The limit on iterations of the provisioning loop. A new database takes six, and a password reset two more.
const MAX_STEPS: usize = 12;

impl Worker<'_> {
    /// Creates the role and the database if they are missing, carries out pending password changes, and verifies the login.
    pub(super) async fn ensure(&self) -> Result<Observation, Stop> {
        let (store, database) = (&self.backend.credentials, self.database);
        let Database { database: name, login_role: role, .. } = database;
        let wanted = Wanted { uid: self.uid(), former_uid: None, database: name, role };
        let mut stored = store.read(self.uid()).await?;
        let mut former_uid = database.former_uid.clone();
        let (mut has_created, mut created) = (false, None);
        for _ in 0..MAX_STEPS {
            stored = self.drop_foreign_answers(stored).await?;
            let (mut connection, found) = self.inspect().await?;
            if std::mem::take(&mut has_created) {
                created =
                    found.database.as_ref().map(|found| DropCause::Creation { database_oid: found.oid });
            }
            former_uid = self.marked_former_uid(&found).or(former_uid);
            let former_uid = former_uid.as_deref();
            // The credential may be restored later than the Database. Look for it before any request is considered, because
            // it records which `rotate` and `revoke` annotations are already answered.
            let is_marked = found.role.as_ref().is_some_and(|role| role.comment == Some(marker(self.uid())));
            if stored.is_none() && is_marked {
                stored = self.restored_credential(&mut connection, &found).await?;
                if stored.is_some() {
                    continue;
                }
            }
            let state = self.stored_state(stored.as_ref(), &found);
            let wanted = Wanted { former_uid, ..wanted };
            let action = if database.is_being_handed_back() {
                wanted.next_for_hand_back(&state, &found)
            } else {
                wanted.next(&state, &found)
            };
            let action = action.map_err(|blocker| Stop::blocker(blocker, database))?;
            self.check_locale(&mut connection, &found).await?;
            let is_complete = matches!(action, Action::LogIn | Action::RotateLogin);
            if !is_complete && state.evidence.is_none() && database.status.attempt.is_none() {
                return Ok(Observation::Clear);
            }
            self.check_leadership()?;
            match (action, &mut stored) {
                (Action::StoreCredential, _) => {
                    drop(connection);
                    stored = Some(self.store_first(&self.new_credential(None)?).await?);
                }
                (Action::BeginReset, before) => {
                    drop(connection);
                    stored = Some(self.begin_reset(before.as_ref(), &found).await?);
                }
                (Action::TakeOver, _) => {
                    stored = self
                        .take_over(&mut connection, &found, former_uid.unwrap_or_default(), stored)
                        .await?;
                }
                (Action::CreateRole, Some(stored)) => {
                    let password = stored.credential.password.expose();
                    connection
                        .administrator()
                        .await?
                        .create_role(role, password, &marker(self.uid()))
                        .await?;
                    self.changed(ChangeKind::RoleCreated, format!("Created role {role:?}"));
                }
                (Action::CreateDatabase, _) => {
                    connection.administrator().await?.create_database(name, role, &database.locale).await?;
                    has_created = true;
                    self.changed(
                        ChangeKind::DatabaseCreated,
                        format!("Created database {name:?} for role {role:?}"),
                    );
                }
                (Action::Open, _) => {
                    connection.administrator().await?.open_database(name, role).await?;
                    self.changed(
                        ChangeKind::DatabaseOpened,
                        format!("Opened database {name:?} to its owner"),
                    );
                }
                (Action::FinishReset, Some(before)) => {
                    stored = Some(self.reset(&mut connection, before, &found).await?);
                }
                (Action::LogIn | Action::RotateLogin, Some(stored)) => {
                    let verified = match self.verify(&mut connection, stored, &found, former_uid).await {
                        Ok(verification) if action == Action::RotateLogin => {
                            self.rotate_login(&mut connection, stored, &found, verification).await
                        }
                        verified => verified,
                    };
                    drop(connection);
                    if let (Err(_), Some(cause)) = (&verified, created)
                        && self.was_dropped_meanwhile().await?
                    {
                        return self.drop_database(cause).await;
                    }
                    return verified.map(|verification| self.verified(verification));
                }
                (Action::CreateRole | Action::FinishReset | Action::LogIn | Action::RotateLogin, None) => {
                    break;
                }
            }
        }
        Err(Stop::Failed(
            DatabaseReason::Provisioning,
            "The database changes while it is being created; it is tried again.".to_owned(),
        ))
    }

    /// Stores the first credential of a database. If the Database was deleted in the meantime, removes the credential again
    /// so that it is not orphaned, and returns an error.
    pub(crate) async fn store_first(&self, credential: &Credential) -> Result<Stored, Stop> {
        let store = &self.backend.credentials;
        let stored = store.create(&self.owner(), credential).await?;
        if !self.is_deleted().await {
            return Ok(stored);
        }
        store.remove(self.uid()).await?;
        Err(Stop::Unreachable("the PostgreSQLDatabase is being deleted".to_owned()))
    }

    /// Whether the Database was deleted during provisioning. This can happen if another controller replica became the
    /// leader. The caller must then drop the database that it just created, because no other reconcile will.
    async fn was_dropped_meanwhile(&self) -> Result<bool, Stop> {
        Ok(self.backend.credentials.read(self.uid()).await?.is_none() && self.is_deleted().await)
    }

    /// Whether a live read shows the Database as gone or being deleted. False if the read fails.
    async fn is_deleted(&self) -> bool {
        let databases = objects::collection(Kind::PostgreSQLDatabase, None);
        match objects::read(&self.backend.client, &databases, &self.database.metadata.name).await {
            Lookup::Found(found) => {
                let text = |field: &str| raw::text(raw::object(Some(&found), "metadata"), field);
                text("uid") != Some(self.uid()) || text("deletionTimestamp").is_some()
            }
            Lookup::Absent => true,
            _ => false,
        }
    }

    fn stored_state<'a>(&'a self, stored: Option<&'a Stored>, found: &Found) -> StoredState<'a> {
        let credential = stored.map(|stored| &stored.credential);
        StoredState {
            has_credential: credential.is_some(),
            reset: self.reset_planner(credential, found).reset(),
            is_rotating: self.planner(credential).is_rotating(),
            // If the stored credential is lost, fall back to the server identity and OIDs in the Database's status.
            evidence: credential.and_then(|credential| credential.evidence.as_ref()).or(self
                .database
                .status
                .identity
                .as_ref()),
        }
    }

    /// Generates a credential with a new password. All current `rotate` and `revoke` requests are marked as done in it.
    pub(crate) fn new_credential(&self, evidence: Option<ServerIdentity>) -> Result<Credential, Stop> {
        Ok(Credential {
            username: self.database.login_role.clone(),
            password: Password::random()?,
            next: None,
            rotation: self.planner(None).answered(),
            evidence,
            changed_at: clock::now(),
        })
    }
}
