//! The work outside Covenant's objects: on PostgreSQL servers, in the credential store, and in the Tenant's namespace.
//!
//! [`Backend`] is the interface, and [`PostgresBackend`] the implementation. Each method takes objects and returns a result; it
//! knows neither the store nor the queue, and is safe to repeat.

mod access;
mod change;
mod deliver;
mod drop;
mod import;
mod inspect;
mod job;
mod namespace;
mod pool;
mod provision;
mod requests;
mod settings;
mod stop;
mod verify;

use std::collections::HashMap;
use std::sync::Arc;

use async_trait::async_trait;
use kube::Client;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

pub use self::change::{Change, ChangeKind, Report};
pub(crate) use self::job::Worker;
pub(crate) use self::pool::Connection;
use self::pool::Pool;
pub(crate) use self::stop::Stop;
use super::binding::{Database, Delivery, Instance, Metadata, Observation, Tenant};
use super::credentials::CredentialStore;
use super::delivery::{self, Withdrawn};
use super::provision::{DropCause, Endpoint, ServerInfo};
use crate::api::conditions::{DatabaseReason, InstanceReason};
use crate::cluster::fence::Fence;
use crate::cluster::request::RequestError;
use crate::rules::Installation;

/// What a reconcile can do outside Covenant's objects.
#[async_trait]
pub trait Backend: Send + Sync + 'static {
    /// Connects to the server of an Instance, and finds out what it is and what it permits.
    async fn inspect(&self, instance: &Instance) -> Report<Inspection>;

    /// Creates what is missing of a database, and verifies its login. An import is only verified.
    async fn provision(&self, job: &Job) -> Report<Observation>;

    /// Drops a database.
    async fn drop_database(&self, job: &Job) -> Report<Observation>;

    /// Makes the Tenant's Secret hold the verified credential. `None` if there is no such credential to compare with.
    async fn deliver(
        &self,
        tenant: &Tenant,
        job: &Job,
        is_verified: bool,
    ) -> Report<Result<Option<Delivery>, RequestError>>;

    /// Deletes the ExternalSecrets of a Tenant.
    async fn withdraw(&self, tenant: &Metadata) -> Withdrawn;

    /// Closes the connections of an Instance that was deleted.
    fn disconnect(&self, instance: &str);
}

/// A database to work on.
#[derive(Clone, Debug)]
pub struct Job {
    /// The Database.
    pub database: Database,
    /// Its Instance.
    pub instance: Instance,
    /// The Tenant that it is bound to, if that exists.
    pub tenant: Option<Tenant>,
}

/// The result of [`Backend::inspect`].
#[derive(Clone, Debug)]
pub struct Inspection {
    /// How the server is reached; `None` if the administrator's Secret could not be read.
    pub endpoint: Option<Endpoint>,
    /// The server's details, or why it cannot be used.
    pub result: Result<ServerInfo, Unusable>,
}

/// Why a server cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unusable {
    /// The reason of the Instance's Ready condition.
    pub reason: InstanceReason,
    /// The cause and the remedy.
    pub message: String,
    /// Whether the server's certificate was refused. Applications get the same host and CA, so they cannot connect either.
    pub is_certificate_refused: bool,
}

impl Unusable {
    /// A cause that need not affect applications.
    pub const fn new(reason: InstanceReason, message: String) -> Self {
        Self { reason, message, is_certificate_refused: false }
    }
}

/// Works on real PostgreSQL servers. Each has a pool of its own, so a slow or dead one delays only the databases on it.
pub struct PostgresBackend {
    client: Client,
    /// The controller's own namespace, which has the administrators' Secrets.
    namespace: String,
    /// Closed once this process has lost its Lease.
    fence: Fence,
    pub(super) credentials: CredentialStore,
    installation: Arc<Installation>,
    /// By the name of the Instance.
    pools: Mutex<HashMap<String, Arc<Pool>>>,
    /// Set once the admission policy was seen to restrict this controller to its own Secrets.
    guarded: OnceCell<()>,
}

impl PostgresBackend {
    /// A backend without connections.
    pub fn new(client: Client, namespace: &str, fence: Fence, credentials: CredentialStore) -> Self {
        Self {
            client,
            namespace: namespace.to_owned(),
            fence,
            credentials,
            installation: Arc::default(),
            pools: Mutex::default(),
            guarded: OnceCell::new(),
        }
    }

    /// The same backend for an installation with other API versions of ExternalSecrets than the default.
    pub(crate) fn with_installation(self, installation: Arc<Installation>) -> Self {
        Self { installation, ..self }
    }

    fn pool(&self, instance: &Instance) -> Arc<Pool> {
        self.pools.lock().entry(instance.metadata.name.clone()).or_default().clone()
    }
}

#[async_trait]
impl Backend for PostgresBackend {
    async fn inspect(&self, instance: &Instance) -> Report<Inspection> {
        self.inspect_server(instance).await
    }

    async fn provision(&self, job: &Job) -> Report<Observation> {
        let worker = Worker::new(self, job);
        let result = if job.database.is_import() { worker.import().await } else { worker.ensure().await };
        let result = match result {
            Err(Stop::Failed(DatabaseReason::CredentialStoreFailed, cause)) if worker.is_revoking() => {
                worker.revoke_without_store(&cause).await
            }
            Err(stop) => Err(worker.with_delivered_login_checked(stop).await),
            observed => observed,
        };
        worker.report(result)
    }

    async fn drop_database(&self, job: &Job) -> Report<Observation> {
        let worker = Worker::new(self, job);
        let result = worker.drop_database(DropCause::Deletion).await;
        worker.report(result)
    }

    async fn deliver(
        &self,
        tenant: &Tenant,
        job: &Job,
        is_verified: bool,
    ) -> Report<Result<Option<Delivery>, RequestError>> {
        let mut changes = Vec::new();
        let result = self.deliver_secret(tenant, job, is_verified, &mut changes).await;
        Report { result, changes }
    }

    async fn withdraw(&self, tenant: &Metadata) -> Withdrawn {
        delivery::withdraw(&self.client, &self.installation.external_secret_api_versions, tenant).await
    }

    fn disconnect(&self, instance: &str) {
        self.pools.lock().remove(instance);
    }
}
