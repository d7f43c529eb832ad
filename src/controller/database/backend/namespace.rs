//! Reads from the Tenant's namespace: the Secret with the database credentials, and the Pods that use it.

use jiff::Timestamp;
use serde_json::json;

use super::deliver::secret_name;
use super::job::Worker;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::cluster::{stored_secret, workloads};
use crate::controller::database::credentials::{Credential, Password};
use crate::controller::database::postgres::{Login, PgErrorKind};
use crate::controller::database::rotation::{Consumer, twin_name};
use crate::rules::facts::{Lookup, ReadFailure};

/// The login in the Tenant's Secret.
pub(crate) struct DeliveredLogin {
    username: String,
    password: Password,
    /// When the Secret was last written, by the API server's clock.
    pub(crate) written_at: Option<Timestamp>,
}

impl DeliveredLogin {
    pub(crate) fn is(&self, credential: &Credential) -> bool {
        self.username == credential.username && self.password == credential.password
    }
}

impl Worker<'_> {
    /// Reads the username and password from the Tenant's Secret. `None` if they cannot be read.
    pub(crate) async fn delivered_login(&self) -> Option<DeliveredLogin> {
        let tenant = self.tenant?;
        let name = secret_name(tenant, self.instance);
        let read = stored_secret::read(&self.backend.client, &tenant.metadata.namespace, &name).await;
        let Lookup::Found(secret) = read else { return None };
        let text = |key| Some(std::str::from_utf8(secret.value(key)?).ok()?.to_owned());
        Some(DeliveredLogin {
            username: text("username")?,
            password: Password::new(text("password")?),
            written_at: secret.last_write(),
        })
    }

    /// The Pods that use the Secret. They are listed on demand rather than watched, because they are rarely needed.
    pub(crate) async fn consumers(&self) -> Result<Vec<Consumer>, Stop> {
        let Some(tenant) = self.tenant else { return Ok(Vec::new()) };
        let (namespace, secret) = (&tenant.metadata.namespace, secret_name(tenant, self.instance));
        let (all, mut consumers) = (json!({}), Vec::new());
        let each = |pod| consumers.extend(Consumer::of_pod(pod, &secret, &tenant.delivery));
        workloads::for_each_pod(&self.backend.client, namespace, &all, each).await.map_err(|failure| {
            let remedy = match failure {
                ReadFailure::Status(403) => {
                    "an administrator binds the ClusterRole covenant-controller-secrets in this namespace"
                }
                _ => "it is tried again",
            };
            Stop::Failed(
                DatabaseReason::Provisioning,
                format!("The Pods cannot be listed ({failure}): {remedy}"),
            )
        })?;
        Ok(consumers)
    }

    /// After provisioning has failed with `stop`, tests whether the application can still log in with the Tenant's Secret.
    ///
    /// Returns `CredentialRefused` if the server refuses the login, so that the Tenant reports the problem too. Otherwise
    /// returns `stop` unchanged.
    pub(super) async fn with_delivered_login_checked(&self, stop: Stop) -> Stop {
        let Stop::Failed(reason, cause) = &stop else { return stop };
        let may_be_refused = match reason {
            DatabaseReason::DatabaseLost | DatabaseReason::CredentialRefused => false,
            // Test the login only if a password reset was requested. Otherwise the password in the Tenant's Secret should
            // still be valid, and a credential store outage would cause a needless test login for every database.
            DatabaseReason::CredentialStoreFailed => self.planner(None).wants_reset(),
            _ => true,
        };
        let was_delivered = self.tenant.is_some_and(|tenant| tenant.status.binding.is_some());
        if !may_be_refused || !was_delivered {
            return stop;
        }
        let owner = &self.database.login_role;
        let is_ours = |login: &DeliveredLogin| [owner.clone(), twin_name(owner)].contains(&login.username);
        let Some(delivered) = self.delivered_login().await.filter(is_ours) else { return stop };
        let Ok((mut connection, _)) = self.inspect().await else { return stop };
        let (user, password) = (delivered.username.as_str(), delivered.password.expose());
        let is_refused =
            match connection.log_in(&Login { user, password, database: &self.database.database }).await {
                // For the owner role, a successful login is enough. Do not check which role the session acts as, because
                // users may have customized the owner's `role` setting in PostgreSQL.
                Ok(_) if user == owner => false,
                // The second login role, used for rotation, has no privileges of its own. Treat the login as refused unless
                // the session acts as the owner role.
                Ok(session) => session.role_after_reset().await.is_ok_and(|role| role != *owner),
                Err(error) => is_refusal(error.kind),
            };
        if !is_refused {
            return stop;
        }
        let text = format!("The server refuses the login in the delivered Secret. Cause: {cause}");
        Stop::Failed(DatabaseReason::CredentialRefused, text)
    }
}

const fn is_refusal(kind: PgErrorKind) -> bool {
    use PgErrorKind as Kind;
    matches!(
        kind,
        Kind::PasswordRefused
            | Kind::LoginNotAllowed
            | Kind::NotPermitted
            | Kind::DatabaseClosed
            | Kind::Missing
    )
}
