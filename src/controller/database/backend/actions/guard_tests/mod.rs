//! Tests of the reads and comparisons that precede the backend's changes.

mod identities;
mod reads;
#[cfg(feature = "demo")]
mod servers;

use serde_json::{Value, json};
use tokio::sync::mpsc::unbounded_channel;

use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_instance::effective::SslMode;
use crate::cluster::fake_api::{self, CUSTOM_FAILURES, FAILURES, FakeApi, merged};
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::pool::admin_login::Access;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::backend::worker::{Journal, Worker};
use crate::controller::database::backend::*;
use crate::controller::database::credentials::{Credential, Owner, Password, Stored};
use crate::controller::database::duties::ActionResults;
use crate::controller::database::rotation::Rotation;
use crate::controller::database::server::Catalog;

const DATABASE: &str = "postgresqldatabases/orders";
const TENANT: &str = "postgresqltenants/shop";
const CREDENTIAL: &str = "secrets/d1";
const SECRET: &str = "secrets/main-shop-postgresql";

fn database() -> Value {
    fake_api::stored(&json!({"metadata": {"name": "orders", "uid": "d1"},
        "spec": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop", "source": "Provision",
            "tenantRef": {"namespace": "team", "name": "shop", "uid": "t1"}}}))
}

fn tenant() -> Value {
    fake_api::stored(&json!({"metadata": {"namespace": "team", "name": "shop", "uid": "t1"},
        "spec": {"databaseRef": {"name": "orders"}}}))
}

fn login(username: &str, password: &str) -> Credential {
    Credential {
        username: username.into(),
        password: Password::new(password.into()),
        next: None,
        revoked: Vec::new(),
        rotation: Rotation::default(),
        evidence: Some(ServerIdentity { system_identifier: "7".into(), database_oid: 22, role_oid: 11 }),
        changed_at: jiff::Timestamp::UNIX_EPOCH,
    }
}

/// Settings that lead to no server.
fn access() -> Access {
    let endpoint = Endpoint {
        host: "localhost".into(),
        address: Some([127, 0, 0, 1].into()),
        port: 0,
        ssl_mode: SslMode::Disable,
        authorities: None,
    };
    Access {
        endpoint: Arc::new(endpoint),
        user: "administrator".into(),
        password: Password::new("unused".into()),
        database: "postgres".into(),
    }
}

fn state(stored: Option<Stored>) -> RunState {
    RunState {
        catalog: Catalog::default(),
        stored: Ok(stored),
        predecessors: Vec::new(),
        former_uid: None,
        guests: GuestList::default(),
        results: ActionResults::default(),
        verification: None,
        readings: None,
    }
}

/// A backend whose API server has the Database `orders` and its Tenant `team/shop`.
struct Bench {
    api: FakeApi,
    backend: PostgresBackend,
    job: Job,
    pool: Arc<Pool>,
    journal: Mutex<Journal>,
}

impl Bench {
    fn new() -> Self {
        let api = FakeApi::with(DATABASE, &database());
        api.put(TENANT, &tenant());
        let instance = fake_api::stored(&json!({"metadata": {"name": "main", "uid": "i1"}, "spec": {}}));
        let job = Job {
            database: Database::of_object(&database()),
            instance: Instance::of_object(&instance),
            tenant: Some(Tenant::of_object(&tenant())),
        };
        let backend =
            PostgresBackend::new(api.client(), "own", Fence::open(), CredentialStore::new(api.client()));
        let pool = backend.pool(&job.instance);
        Self { api, backend, job, pool, journal: Mutex::new(Journal::new(unbounded_channel().0)) }
    }

    fn worker(&self) -> Worker<'_> {
        Worker::new(&self.backend, &self.job, Scope::Provision, &self.pool, &self.journal)
    }

    /// A connection that logs in only once it is used.
    async fn connection(&self) -> Connection<'_> {
        self.pool.connection_to_inspect(Arc::new(access())).await
    }

    async fn store(&self, uid: &str, credential: &Credential) -> Stored {
        let scratch = FakeApi::default();
        let owner = Owner { name: "orders", uid };
        let stored = CredentialStore::new(scratch.client()).create(&owner, credential).await.unwrap();
        self.api.put(&format!("secrets/{uid}"), &scratch.last_body());
        stored
    }

    /// Adds an import of the same database through the Instance `alias`. It awaits its drop, and its Tenant is gone.
    fn add_unwanted_namesake(&self, change: &Value) {
        let import = json!({"metadata": {"uid": "d2", "deletionTimestamp": "2026-12-24T18:00:00Z"},
            "spec": {"instanceRef": {"name": "alias"}, "source": "Import", "reclaimPolicy": "Delete",
                "tenantRef": {"name": "importer", "uid": "t2"}},
            "status": {"identity": login("", "").evidence}});
        self.api.put("postgresqldatabases/import", &merged(&merged(&database(), &import), change));
    }
}
