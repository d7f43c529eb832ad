//! A backend without PostgreSQL, for the tests of the binding protocol: the test says what the servers answer.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use covenant::api::conditions::DatabaseReason;
use covenant::api::postgresql_instance::effective::SslMode;
use covenant::cluster::request::RequestError;
use covenant::controller::database::DatabaseController;
use covenant::controller::database::backend::{Backend, Inspection, Job, Report, Unusable};
use covenant::controller::database::binding::{Database, Delivery, Instance, Metadata, Observation, Tenant};
use covenant::controller::database::delivery::{self, Withdrawn};
use covenant::controller::database::provision::{Endpoint, ServerInfo};
use covenant::rules::Installation;
use kube::Client;

/// How soon the controller notices that the test has changed an answer.
const INTERVAL: Duration = Duration::from_millis(100);

/// What the servers answer.
pub trait FakeServers: Send + Sync + 'static {
    fn database(&self, database: &Database) -> Observation;

    /// `None` while the server is silent.
    fn instance(&self, instance: &Instance) -> Option<Result<ServerInfo, Unusable>>;

    /// A text that changes whenever an answer about a database does.
    fn state(&self) -> String;
}

pub struct FakeBackend {
    client: Client,
    servers: Arc<dyn FakeServers>,
}

impl FakeBackend {
    pub fn controller(client: Client, servers: Arc<dyn FakeServers>) -> DatabaseController {
        let backend = Arc::new(Self { client: client.clone(), servers });
        DatabaseController::new(client, "covenant-system", "lab", backend).inspecting_every(INTERVAL)
    }
}

fn unchanged<T>(result: T) -> Report<T> {
    Report { result, changes: Vec::new() }
}

#[async_trait]
impl Backend for FakeBackend {
    async fn inspect(&self, instance: &Instance) -> Report<Inspection> {
        loop {
            // A changed state looks like a new endpoint, which makes the controller check all databases
            // again.
            let endpoint = Endpoint {
                host: self.servers.state(),
                address: None,
                port: 5432,
                ssl_mode: SslMode::Disable,
                authorities: None,
            };
            match self.servers.instance(instance) {
                Some(result) => return unchanged(Inspection { endpoint: Some(endpoint), result }),
                None => tokio::time::sleep(INTERVAL).await,
            }
        }
    }

    async fn provision(&self, job: &Job) -> Report<Observation> {
        unchanged(self.servers.database(&job.database))
    }

    async fn drop_database(&self, _: &Job) -> Report<Observation> {
        let message = "a fake server drops nothing".to_owned();
        unchanged(Observation::Failed { reason: DatabaseReason::ConflictOnDelete, message })
    }

    async fn deliver(&self, _: &Tenant, _: &Job, _: bool) -> Report<Result<Option<Delivery>, RequestError>> {
        unchanged(Ok(Some(Delivery::NotYet)))
    }

    /// This needs no server, so it is the real thing.
    async fn withdraw(&self, tenant: &Metadata) -> Withdrawn {
        delivery::withdraw(&self.client, &Installation::default().external_secret_api_versions, tenant).await
    }

    fn disconnect(&self, _: &str) {}
}
