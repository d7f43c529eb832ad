//! The test environment `World`: an API server, a real PostgreSQL server, and the database controllers running in the test
//! process.

pub mod backup;
mod builder;
mod edits;
pub mod evidence;
pub mod fixtures;
pub mod held_login;
pub mod people;
pub mod restores;
pub mod standby;
pub mod synchronous;
pub mod team;
pub mod traced;
pub mod wire;
pub mod wired;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use clap::Parser as _;
use covenant::cluster::fence::Fence;
use covenant::controller::Flags;
use covenant::controller::database::DatabaseController;
use covenant::controller::database::backend::PostgresBackend;
use covenant::controller::database::credentials::CredentialStore;
use covenant::controlplane::postgresql::{MAJORS, PostgreSql};
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::lab::{DATABASE, INSTANCE, Lab, TENANT, controllers};
use crate::running::Running;
use crate::{Finished as _, postgresql, wait_until};

pub use self::builder::Builder;
pub use crate::postgresql::majors;

const LOG_EVERYTHING: &str = "log_statement = all\nlog_connections = on";

/// Runs `scenario` in a new test environment for each version in `COVENANT_TEST_POSTGRESQL`, or else for the newest.
#[expect(clippy::print_stdout, reason = "shown when it fails")]
pub fn on_each(id: &str, scenario: impl Fn(&World)) {
    for major in postgresql::requested_majors().unwrap_or_else(|| vec![*MAJORS.end()]) {
        println!("{id} on PostgreSQL {major}");
        scenario(&World::builder(&format!("{id}-{major}")).major(major).start());
    }
}

/// Starts a PostgreSQL server with TLS that logs every statement and connection.
pub fn server(major: u32) -> PostgreSql {
    postgresql::start(major, LOG_EVERYTHING)
}

/// Starts a PostgreSQL server without TLS, so that a proxy can read the traffic.
pub fn plain_server(major: u32) -> PostgreSql {
    postgresql::start_without_tls(major, "")
}

/// Builds the credential store that the controller would use with these command-line flags.
pub fn store(client: &kube::Client, flags: &[String]) -> CredentialStore {
    let flags = Flags::try_parse_from([&["covenant-controller".to_owned()], flags].concat()).unwrap();
    match flags.openbao().unwrap() {
        Some(openbao) => CredentialStore::with_openbao(client.clone(), openbao, flags.credential_store),
        None => CredentialStore::new(client.clone()),
    }
}

/// Builds the database controllers with a real backend. `flags` configure the credential store.
pub fn database_controller(client: kube::Client, fence: Fence, flags: &[String]) -> DatabaseController {
    let backend = PostgresBackend::new(client.clone(), "covenant-system", fence, store(&client, flags));
    DatabaseController::new(client, "covenant-system", "lab", Arc::new(backend))
}

/// One test's environment: a PostgreSQL server, a namespace on an API server (`lab`), and the database controllers.
pub struct World {
    running: Mutex<Option<Running>>,
    flags: Mutex<Vec<String>>,
    pub inspect_interval: Duration,
    pub server: PostgreSql,
    pub lab: Arc<Lab>,
}

impl World {
    /// Starts a PostgreSQL server of the newest version under test, the controllers, and the Ready Instance `main`.
    pub fn new(id: &str) -> Self {
        Self::builder(id).start()
    }

    /// Prepares a world that differs from that of [`Self::new`].
    pub fn builder(id: &str) -> Builder<'_> {
        Builder::new(id)
    }

    /// Starts the controllers.
    pub fn start(&self) {
        // Hold the lock until the controllers have started. Otherwise a concurrent `kill` would find nothing to stop.
        let mut running = self.running();
        *running = Some(self.second_replica());
    }

    pub fn restart_controllers(&self) {
        self.kill();
        self.start();
    }

    /// Restarts the controllers with these command-line flags, which configure the credential store.
    pub fn restart_with(&self, flags: Vec<String>) {
        self.kill();
        *self.flags.lock().unwrap() = flags;
        self.start();
    }

    /// Restarts the controllers if a fault has killed them.
    pub fn start_if_killed(&self) {
        if !self.is_running() {
            self.start();
        }
    }

    /// Waits until `holds` returns true, and restarts the controllers whenever a fault has killed them.
    #[track_caller]
    pub fn until_despite_crashes(&self, what: &str, holds: impl Fn() -> bool) {
        wait_until(what, || {
            self.start_if_killed();
            holds()
        });
    }

    pub fn is_running(&self) -> bool {
        self.running().is_some()
    }

    fn running(&self) -> MutexGuard<'_, Option<Running>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts another replica of the controllers, without leader election. It runs until the returned value is dropped.
    pub fn second_replica(&self) -> Running {
        controllers::start_with(&self.lab.proxy.kubeconfig, |client| {
            database_controller(client, Fence::open(), &self.flags.lock().unwrap())
                .inspecting_every(self.inspect_interval)
        })
    }

    pub fn kill(&self) {
        let running = self.running().take();
        drop(running);
    }

    /// Creates or updates a Secret in `covenant-system` for an Instance's `adminCredentialRef`.
    pub fn admin_secret(&self, name: &str, data: &Value) {
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "stringData": data,
            "metadata": {"name": name, "namespace": "covenant-system"}});
        self.lab.cluster().apply(&secret);
    }

    /// Deletes the admin Secret of the Instance `main`.
    pub fn delete_admin_secret(&self) {
        let secrets = self.lab.api("", "v1", "Secret", Some("covenant-system"));
        self.lab.block_on(secrets.delete("main", &DeleteParams::default())).unwrap();
    }

    /// Creates an Instance for `server`, and the Secret with its administrator's credential.
    pub fn instance(&self, name: &str, server: &PostgreSql) {
        let data = json!({"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority});
        self.admin_secret(name, &data);
        self.lab.create(INSTANCE, name, &instance_spec(name, server.port));
    }

    /// Creates a Tenant, waits until it is Ready, and returns its Secret's decoded data.
    #[track_caller]
    pub fn tenant(&self, name: &str, spec: &Value) -> Value {
        self.lab.create(TENANT, name, spec);
        self.lab.until_reason(TENANT, name, "Ready");
        self.secret(name)
    }

    /// Creates a Ready Tenant with a new database, and returns the name of its Database.
    #[track_caller]
    pub fn provision_database(&self, tenant: &str) -> String {
        self.tenant(tenant, &new_database());
        self.database_of(tenant)
    }

    /// Returns the decoded data of a Tenant's Secret. Panics if the Secret does not exist.
    #[track_caller]
    pub fn secret(&self, tenant: &str) -> Value {
        self.find_secret(tenant).expect("the Tenant's Secret")
    }

    /// Returns the decoded data of a Tenant's Secret, or `None` if the Secret does not exist.
    #[track_caller]
    pub fn find_secret(&self, tenant: &str) -> Option<Value> {
        let tenant = self.lab.get(TENANT, tenant);
        let name = tenant["status"]["secretName"].as_str().expect("a Secret's name");
        let secret = self.lab.cluster().find("secret", &self.lab.namespace, name)?;
        let decoded = secret["data"].as_object().unwrap().iter().map(|(key, value)| {
            use base64::Engine as _;
            let bytes = base64::engine::general_purpose::STANDARD.decode(value.as_str().unwrap()).unwrap();
            (key.clone(), String::from_utf8(bytes).unwrap().into())
        });
        Some(Value::Object(decoded.collect()))
    }

    /// The name of the PostgreSQLDatabase of a Tenant.
    pub fn database_of(&self, tenant: &str) -> String {
        let tenant = self.lab.get(TENANT, tenant);
        tenant["status"]["databaseRef"]["name"].as_str().expect("a database").to_owned()
    }

    /// Sets the `rotate` annotation on the Tenant's Database, and waits until the Tenant's Secret has a new password.
    #[track_caller]
    pub fn rotate_through_database(&self, tenant: &str, request: &str) {
        let before = self.secret(tenant)["password"].clone();
        self.annotate(DATABASE, &self.database_of(tenant), "rotate", request);
        wait_until("a new password", || self.secret(tenant)["password"] != before);
        self.lab.until_reason(TENANT, tenant, "Ready");
    }

    /// Runs statements as the superuser, and returns their output.
    #[track_caller]
    pub fn sql(&self, database: &str, statements: &str) -> String {
        self.server.psql(database, statements).success().trim().to_owned()
    }

    /// Whether PostgreSQL accepts the username and password in this Secret data.
    pub fn logs_in(&self, secret: &Value) -> bool {
        self.psql_as(secret, secret["database"].as_str().unwrap(), "SELECT 1").is_success()
    }

    /// Counts the databases and the roles with this name on the server, in that order.
    pub fn databases_and_roles(&self, name: &str) -> (u32, u32) {
        let count = |table: &str, column: &str| {
            self.sql("postgres", &format!("SELECT count(*) FROM {table} WHERE {column} = '{name}'"))
                .parse()
                .unwrap()
        };
        (count("pg_database", "datname"), count("pg_roles", "rolname"))
    }
}

impl Drop for World {
    fn drop(&mut self) {
        self.kill();
    }
}

pub fn instance_spec(secret: &str, port: u16) -> Value {
    json!({"endpoint": {"host": "localhost", "hostaddr": "127.0.0.1", "port": port},
        "adminCredentialRef": {"name": secret}})
}

/// A Tenant spec that provisions a new database on the Instance `main`.
pub fn new_database() -> Value {
    json!({"provision": {"instanceRef": {"name": "main"}}})
}

/// Like [`new_database`], but the Secret leads to another Tenant's `database`.
pub fn guest_of(database: &str) -> Value {
    let mut spec = new_database();
    spec["delivery"] = json!({"database": database});
    spec
}
