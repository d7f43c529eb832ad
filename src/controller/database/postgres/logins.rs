//! Opens and closes the logins of a database: its owner and the owner's twin.

use postgres_protocol::password::scram_sha_256;
use tokio_postgres::types::{ToSql, Type};

use super::session::{LONG, SHORT, Session};
use super::{PgError, PgErrorKind, statements};
use crate::controller::database::rotation::{Parameter, RoleSettings, twin_name};

/// How often the sessions of a closed role are ended. One that was logging in is missed by the first round.
const MAX_ROUNDS: usize = 10;

/// A change to a login role.
#[derive(Clone, Copy)]
pub enum LoginChange<'a> {
    /// Replaces the password. The server gets a verifier in place of it.
    SetPassword {
        /// The role.
        role: &'a str,
        /// Its new password.
        password: &'a str,
    },
    /// Lets the role log in.
    Open(&'a str),
    /// Lets a scheduler on the server run jobs as the role. No password logs in.
    OpenWithoutPassword(&'a str),
    /// Makes the twin of this owner act as the owner. The twin can remove that setting itself.
    ActAsOwner(&'a str),
    /// Refuses new logins, and removes the password. Sessions go on, but cannot undo it.
    Close(&'a str),
}

impl LoginChange<'_> {
    fn statement(self) -> String {
        match self {
            Self::SetPassword { role, password } => {
                statements::set_password(role, &scram_sha_256(password.as_bytes()))
            }
            Self::Open(role) => statements::open_login(role),
            Self::OpenWithoutPassword(role) => statements::open_without_password(role),
            Self::ActAsOwner(owner) => statements::act_as_owner(owner),
            Self::Close(role) => statements::close_login(role),
        }
    }
}

impl Session {
    /// Makes the changes in one transaction, and commits it only if `is_still_wanted` says so. Returns whether it did.
    ///
    /// By then the transaction holds the locks on the roles, so the change of a later leader comes after it. That keeps a former
    /// leader from closing a login that is in use again, or from setting a password that was replaced.
    pub async fn change_logins(
        &self,
        changes: &[LoginChange<'_>],
        is_still_wanted: impl Future<Output = bool>,
    ) -> Result<bool, PgError> {
        let sql: Vec<String> = changes.iter().map(|change| change.statement()).collect();
        let mut client = self.client.lock().await;
        let work = async {
            let transaction = client.transaction().await?;
            transaction.batch_execute(&sql.join("; ")).await?;
            let is_wanted = is_still_wanted.await;
            if is_wanted {
                transaction.commit().await?;
            } else {
                transaction.rollback().await?;
            }
            Ok(is_wanted)
        };
        self.within(LONG, "cannot change the login", work).await
    }

    /// Creates the twin of `owner`, closed, with the owner's marker.
    pub async fn create_twin(&self, owner: &str, marker: &str) -> Result<(), PgError> {
        let twin = twin_name(owner);
        let sql = statements::create_twin(owner, marker, &self.membership(&twin).await?);
        self.run(SHORT, &format!("cannot create role \"{twin}\""), &sql).await
    }

    /// Makes the twin a member of `owner` again.
    pub async fn grant_owner_to_twin(&self, owner: &str) -> Result<(), PgError> {
        let twin = twin_name(owner);
        let action = format!("cannot grant role \"{owner}\" to role \"{twin}\"");
        self.run(SHORT, &action, &statements::grant_role(owner, &twin, false)).await
    }

    /// Ends the sessions that these roles have now, in any database.
    pub async fn end_sessions(&self, roles: &[&str]) -> Result<(), PgError> {
        self.terminate(roles, true).await.map(drop)
    }

    /// Ends the sessions of those of the roles that are closed, until two rounds in a row find none.
    pub async fn end_sessions_of_closed(&self, roles: &[&str]) -> Result<(), PgError> {
        let mut found_some = true;
        for _ in 0..MAX_ROUNDS {
            let ended = self.terminate(roles, false).await?;
            if ended == 0 && !found_some {
                return Ok(());
            }
            found_some = ended > 0;
        }
        Err(PgError::new(PgErrorKind::InUse, &format!("the sessions of {} do not end", roles.join(" and "))))
    }

    async fn terminate(&self, roles: &[&str], even_if_open: bool) -> Result<i64, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let parameters: [(&(dyn ToSql + Sync), Type); 2] =
                [(&roles, Type::TEXT_ARRAY), (&even_if_open, Type::BOOL)];
            Ok(client.query_typed_one(statements::END_SESSIONS_OF_ROLES, &parameters).await?.try_get(0)?)
        };
        self.within(LONG, &format!("cannot end the sessions of {}", roles.join(" and ")), work).await
    }

    /// The addresses from which clients are connected as a role. Schedulers on the server do not count.
    pub async fn clients_of(&self, role: &str) -> Result<Vec<String>, PgError> {
        self.texts("cannot read the sessions", statements::CLIENTS_OF_ROLE, &[role]).await
    }

    /// The parameters and attributes that apply to a role's sessions in this database.
    pub async fn role_settings(&self, role: &str, database: &str) -> Result<RoleSettings, PgError> {
        let client = self.client.lock().await;
        let work = async {
            let attributes =
                client.query_typed_one(statements::ROLE_ATTRIBUTES, &[(&role, Type::TEXT)]).await?;
            let names: [(&(dyn ToSql + Sync), Type); 2] = [(&role, Type::TEXT), (&database, Type::TEXT)];
            let mut parameters = Vec::new();
            for row in client.query_typed(statements::ROLE_PARAMETERS, &names).await? {
                parameters.push(Parameter {
                    name: row.try_get(0)?,
                    value: row.try_get(1)?,
                    is_in_database: row.try_get(2)?,
                    context: row.try_get(3)?,
                });
            }
            Ok(RoleSettings {
                role: role.to_owned(),
                parameters,
                connection_limit: attributes.try_get(0)?,
                valid_until: attributes.try_get(1)?,
                has_replication: attributes.try_get(2)?,
                needs_superuser: attributes.try_get(3)?,
            })
        };
        self.within(SHORT, &format!("cannot read the settings of role \"{role}\""), work).await
    }

    /// The role that this session acts as, also after a pooler has reset it for its next client.
    pub async fn role_after_reset(&self) -> Result<String, PgError> {
        self.run(SHORT, "cannot reset the session", statements::RESET_SESSION).await?;
        let roles = self.texts("cannot read the current role", statements::CURRENT_ROLE, &[]).await?;
        Ok(roles.concat())
    }
}
