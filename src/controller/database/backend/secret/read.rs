//! Reads from the Tenant's namespace: the Secret with the database credentials, and the Pods that use it.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde_json::json;

use super::deliver::secret_name;
use crate::api::conditions::DatabaseReason;
use crate::cluster::{injection, stored_secret, workloads};
use crate::controller::database::backend::Check;
use crate::controller::database::backend::pool::{Connection, LOGIN_TESTS, Priority};
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::binding::Observation;
use crate::controller::database::credentials::{Credential, Password};
use crate::controller::database::duties::{Duty, LoginDigest, SecretLogin};
use crate::controller::database::postgres::{Login, PgErrorKind};
use crate::controller::database::rotation::{Clients, Consumer, PasswordReader};
use crate::controller::database::server::{other_login, twin_name};
use crate::rules::facts::{Lookup, ReadFailure};
use crate::rules::injection::Contracts;

/// The login in the Tenant's Secret.
struct DeliveredLogin {
    username: String,
    password: Password,
    /// When the Secret was last written, by the API server's clock.
    written_at: Option<Timestamp>,
}

impl DeliveredLogin {
    fn of(secret: &stored_secret::StoredSecret) -> Option<Self> {
        let text = |key| Some(std::str::from_utf8(secret.value(key)?).ok()?.to_owned());
        Some(Self {
            username: text("username")?,
            password: Password::new(text("password")?),
            written_at: secret.last_write(),
        })
    }
}

fn not_listed(what: &str, failure: ReadFailure) -> Stop {
    let remedy = match failure {
        ReadFailure::Status(403) => {
            "ask a cluster administrator to bind the ClusterRole covenant-controller-secrets to the controller in this \
             namespace"
        }
        _ => "Covenant retries",
    };
    Stop::Failed(DatabaseReason::Provisioning, format!("The {what} cannot be listed ({failure}): {remedy}"))
}

impl Worker<'_> {
    /// Reads the login from the Tenant's Secret. `None` if the Secret is gone or has none.
    async fn delivered_login(&self) -> Result<Option<DeliveredLogin>, String> {
        let Some(tenant) = self.tenant else { return Ok(None) };
        let namespace = &tenant.metadata.namespace;
        let name = secret_name(tenant, self.instance);

        let cause = match stored_secret::read(&self.backend.client, namespace, &name).await {
            Lookup::Found(secret) => return Ok(DeliveredLogin::of(&secret)),
            Lookup::Absent => return Ok(None),
            Lookup::Failed(failure) => format!("{failure}. This is retried"),
            Lookup::Forbidden | Lookup::NotInInput | Lookup::NotServed => format!(
                "{}. Ask a cluster administrator to bind the ClusterRole covenant-controller-delivery to the controller in that \
                 namespace",
                ReadFailure::Status(403)
            ),
        };
        Err(format!("Covenant cannot tell which credentials Secret {namespace}/{name} has, because {cause}."))
    }

    /// Reads the Tenant's Secret, and compares its user and password with the `stored` ones. A rotation alternates between
    /// two roles. If the Secret names the role that is not the stored one, `tries_other` also tests whether its password
    /// works. It counts as working unless the server refuses it.
    pub(in super::super) async fn read_secret(
        &self,
        connection: &mut Connection<'_>,
        stored: Option<&Credential>,
        tries_other: bool,
    ) -> SecretLogin {
        // Whether the Secret had the stored credentials at this process's last delivery. This is known even if the read
        // fails.
        let was_current =
            stored.is_some_and(|stored| self.in_secret_since(&stored.username, &stored.password).is_some());
        let DeliveredLogin { username, password, written_at } = match self.delivered_login().await {
            Ok(Some(login)) => login,
            Ok(None) => return SecretLogin::default(),
            Err(cause) => return SecretLogin { unread: Some(cause), was_current, ..SecretLogin::default() },
        };

        let is_current =
            stored.is_some_and(|stored| stored.username == username && stored.password == password);
        let is_other =
            stored.is_some_and(|stored| other_login(&self.database.login_role, &stored.username) == username);
        let is_other_working =
            tries_other && is_other && !self.is_refused(connection, &username, &password).await;
        let seen_at = self.in_secret_since(&username, &password);
        SecretLogin { username, is_current, is_other_working, written_at, seen_at, unread: None, was_current }
    }

    /// When this process first saw this user and password in the Tenant's Secret. `None` unless the Secret had them at
    /// this process's last delivery.
    fn in_secret_since(&self, username: &str, password: &Password) -> Option<Timestamp> {
        let login = LoginDigest::of(username, password.expose());
        self.memory().tested.first_seen(login)
    }

    /// The Pods that use the Secret. They are listed on demand rather than watched, because they are rarely needed.
    pub(in super::super) async fn list_consumer_pods(&self) -> Result<Vec<Consumer>, Stop> {
        let Some(tenant) = self.tenant else { return Ok(Vec::new()) };
        let namespace = &tenant.metadata.namespace;
        let secret = secret_name(tenant, self.instance);

        let all = json!({});
        let mut consumers = Vec::new();
        let each = |pod| consumers.extend(Consumer::of_pod(pod, &secret));
        let listed = workloads::for_each_pod(&self.backend.client, namespace, &all, each).await;
        listed.map_err(|failure| not_listed("Pods", failure))?;
        Ok(consumers)
    }

    /// Finds the workloads and Pods that could not follow a change of the user name. `None` without a Tenant.
    pub(in super::super) async fn list_clients(&self) -> Result<Option<Clients<'_>>, Stop> {
        let Some(tenant) = self.tenant else { return Ok(None) };
        let client = &self.backend.client;
        let namespace = &tenant.metadata.namespace;
        let secret = secret_name(tenant, self.instance);

        let mut readers = Vec::new();
        let mut examine = |kind: &'static str, object, contracts: &Contracts| {
            readers.extend(PasswordReader::of(kind, object, &secret, &tenant.delivery, contracts));
        };

        // Workloads with injected variables are kept until their contracts are read.
        let mut injected = Vec::new();
        let mut names = BTreeSet::new();
        let each = |kind, mut object| {
            let injecting = PasswordReader::injecting(kind, &mut object);
            if injecting.is_empty() {
                examine(kind, object, &Contracts::new());
            } else {
                names.extend(injecting);
                injected.push((kind, object));
            }
        };
        let listed = workloads::for_each_workload(client, namespace, each).await;
        listed.map_err(|failure| not_listed("workloads", failure))?;
        let contracts = self.read_contracts(namespace, names).await?;
        for (kind, object) in injected {
            examine(kind, object, &contracts);
        }

        // A Pod has its variables already.
        let each = |pod| examine("Pod", pod, &Contracts::new());
        let listed = workloads::for_each_pod(client, namespace, &json!({}), each).await;
        listed.map_err(|failure| not_listed("Pods", failure))?;
        Ok(Some(Clients { namespace, tenant: &tenant.metadata.name, delivery: &tenant.delivery, readers }))
    }

    /// Reads those of the contracts `names` that exist and inject variables.
    async fn read_contracts(&self, namespace: &str, names: BTreeSet<String>) -> Result<Contracts, Stop> {
        let mut contracts = Contracts::new();
        for name in names {
            let read =
                injection::contract(&self.backend.client, namespace, &name, &self.backend.installation);
            let failure = match read.await {
                Lookup::Found(contract) => {
                    contracts.insert(name, contract);
                    continue;
                }
                Lookup::Forbidden => ReadFailure::Status(403),
                Lookup::Failed(failure) => failure,
                Lookup::Absent | Lookup::NotInInput | Lookup::NotServed => continue,
            };
            let message = format!(
                "A SecretContract that injects variables cannot be read ({failure}): Covenant retries"
            );
            return Err(Stop::Failed(DatabaseReason::Provisioning, message));
        }
        Ok(contracts)
    }

    /// After provisioning has failed with `stop`, tests whether the application can still log in with the Tenant's Secret.
    /// Reports `CredentialRefused` if it cannot, so that the Tenant reports the problem too. Otherwise reports `stop`.
    ///
    /// `may_have_ended_login` means that an attempt to disable the role or replace its password has failed, possibly after
    /// its commit. Only then is the test also made after `Unreachable` or `Outdated`.
    pub(in super::super) async fn test_secret_after_failure(
        &self,
        stop: Stop,
        may_have_ended_login: bool,
    ) -> Check {
        let is_accepted = match &stop {
            Stop::Failed(reason, _) | Stop::AwaitsLogins(reason, _) => {
                self.try_delivered_login(*reason).await
            }
            // These two have no reason of their own. Pass one that does not skip the test.
            Stop::Unreachable(_) | Stop::Outdated if may_have_ended_login => {
                self.try_delivered_login(DatabaseReason::Provisioning).await
            }
            Stop::Unreachable(_) | Stop::Outdated | Stop::Postponed => None,
        };

        // `None` means untested or inconclusive. The previous result then stays, unless this call may have invalidated it.
        if is_accepted.is_some() || may_have_ended_login {
            self.set_login_confirmed(is_accepted == Some(true));
        }
        if is_accepted == Some(false) {
            let message =
                format!("The server refuses the credentials in the Secret. Cause: {}", stop.message());
            return Observation::Failed { reason: DatabaseReason::CredentialRefused, message }.into();
        }

        // While the credential store fails, credentials that work may still differ from the stored ones.
        let is_store_failure = matches!(
            stop,
            Stop::Failed(DatabaseReason::CredentialStoreFailed, _)
                | Stop::AwaitsLogins(DatabaseReason::CredentialStoreFailed, _)
        );
        let is_delivered_login_accepted = is_accepted == Some(true) && !is_store_failure;
        Check { is_delivered_login_accepted, ..Observation::from(stop).into() }
    }

    /// After a check has failed with the reason `failure`, tests whether the server accepts the credentials in the Tenant's
    /// Secret. Returns `None` if the test is unnecessary, impossible or inconclusive.
    async fn try_delivered_login(&self, failure: DatabaseReason) -> Option<bool> {
        let needs_test = match failure {
            // These reasons already say that the application cannot log in.
            DatabaseReason::DatabaseLost | DatabaseReason::CredentialRefused => false,
            // Test the login only if a password reset was requested. Otherwise the password in the Tenant's Secret should
            // still be valid, and a credential store outage would cause a needless test login for every database.
            DatabaseReason::CredentialStoreFailed => self.cluster().asks_for(Duty::SetPassword),
            _ => true,
        };

        // Without `status.binding`, no Secret was delivered yet.
        if !needs_test || self.tenant?.status.binding.is_none() {
            return None;
        }
        let owner = &self.database.login_role;
        let is_ours = |login: &DeliveredLogin| [owner.clone(), twin_name(owner)].contains(&login.username);
        let delivered = self.delivered_login().await.ok()?.filter(is_ours)?;

        // This test is urgent, because a failed revocation is not retried until it is over.
        let mut connection = self.pool.connection(self.instance, LOGIN_TESTS, Priority::Urgent).await.ok()?;
        // This fails if the endpoint now leads to another server.
        self.read_catalog(&mut connection).await.ok()?;
        self.accepts(&mut connection, &delivered.username, &delivered.password).await
    }

    /// Whether the server refuses this login. False if it does not answer.
    pub(super) async fn is_refused(
        &self,
        connection: &mut Connection<'_>,
        user: &str,
        password: &Password,
    ) -> bool {
        self.accepts(connection, user, password).await == Some(false)
    }

    /// Whether the server accepts this login. `None` if it does not say.
    async fn accepts(
        &self,
        connection: &mut Connection<'_>,
        user: &str,
        password: &Password,
    ) -> Option<bool> {
        let owner = &self.database.login_role;
        let database = &self.database.database;
        match connection.log_in(&Login { user, password: password.expose(), database }).await {
            // For the owner role, a successful login is enough. Do not check which role the session acts as, because users
            // may have customized the owner's `role` setting in PostgreSQL.
            Ok(_) if user == owner => Some(true),
            // The second login role, used for rotation, has no privileges of its own. Treat the login as refused unless the
            // session acts as the owner role.
            Ok(session) => session.role_after_reset().await.ok().map(|role| role == *owner),
            Err(error) => is_refusal(error.kind).then_some(false),
        }
    }
}

/// Whether a login error means that the server has rejected this user or database, rather than being unavailable.
pub(in super::super) const fn is_refusal(kind: PgErrorKind) -> bool {
    use PgErrorKind as Kind;
    matches!(
        kind,
        Kind::PasswordRefused
            | Kind::LoginNotAllowed
            | Kind::NotPermitted
            | Kind::DatabaseClosed
            | Kind::Missing
            | Kind::NotAvailable
    )
}
