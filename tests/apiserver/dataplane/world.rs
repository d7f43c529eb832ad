//! A lab whose controllers work on real PostgreSQL servers.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use clap::Parser as _;
use covenant::cluster::fence::Fence;
use covenant::controller::Flags;
use covenant::controller::database::DatabaseController;
use covenant::controller::database::backend::PostgresBackend;
use covenant::controller::database::credentials::CredentialStore;
use covenant::controlplane::postgresql::{Options, PostgreSql};
use serde_json::{Value, json};

use crate::binding::lab::{DATABASE, INSTANCE, Lab, TENANT, controllers};
pub use crate::support::postgresql::majors;
use crate::support::running::Running;
use crate::support::{Finished as _, eventually};

/// Runs a scenario on a server of each major version.
#[expect(clippy::print_stdout, reason = "shown when it fails")]
pub fn on_each(id: &str, scenario: impl Fn(&World)) {
    for major in majors() {
        println!("{id} on PostgreSQL {major}");
        scenario(&World::new(&format!("{id}-{major}"), major));
    }
}

/// A production-like server that logs every statement and connection.
pub fn server(major: u32) -> PostgreSql {
    let settings = "log_statement = all\nlog_connections = on".to_owned();
    PostgreSql::start(major, Options { settings, ..Options::default() }).expect("a PostgreSQL server")
}

/// A server without TLS, so that a proxy can read the traffic.
pub fn plain_server(major: u32) -> PostgreSql {
    PostgreSql::start(major, Options { tls: false, ..Options::default() }).expect("a PostgreSQL server")
}

/// The store of a controller with these flags.
pub fn store(client: &kube::Client, flags: &[String]) -> CredentialStore {
    let flags = Flags::try_parse_from([&["covenant-controller".to_owned()], flags].concat()).unwrap();
    match flags.openbao().unwrap() {
        Some(openbao) => CredentialStore::with_openbao(client.clone(), openbao, flags.credential_store),
        None => CredentialStore::new(client.clone()),
    }
}

/// One test's environment: a lab and a PostgreSQL server.
pub struct World {
    running: Mutex<Option<Running>>,
    flags: Mutex<Vec<String>>,
    inspect_interval: Duration,
    pub server: PostgreSql,
    pub lab: Arc<Lab>,
}

impl World {
    /// The controllers run, and there is no Instance yet.
    pub fn without_instance(id: &str, server: PostgreSql) -> Self {
        Self::inspected_every(DatabaseController::INSPECT_INTERVAL, id, server)
    }

    /// Like `without_instance`, with a custom inspection interval.
    pub fn inspected_every(inspect_interval: Duration, id: &str, server: PostgreSql) -> Self {
        let (running, flags, lab) = (Mutex::default(), Mutex::default(), Arc::new(Lab::new(id)));
        let world = Self { running, flags, inspect_interval, server, lab };
        world.start();
        world
    }

    /// The controllers run, and the Instance `main` is Ready on a server of its own.
    pub fn new(id: &str, major: u32) -> Self {
        let world = Self::without_instance(id, server(major));
        world.instance("main", &world.server);
        world.lab.until_reason(INSTANCE, "main", "Ready");
        world
    }

    /// Like `new`, but the server is inspected every two seconds.
    pub fn inspected_often(id: &str, major: u32) -> Self {
        let mut world = Self::new(id, major);
        world.inspect_interval = Duration::from_secs(2);
        world.restart_with(Vec::new());
        world
    }

    /// Starts the controllers.
    pub fn start(&self) {
        // Hold the lock, so that a kill fault during startup waits until there is something to kill.
        let mut running = self.running();
        *running = Some(self.second());
    }

    /// Starts them again, with these flags for their credential store.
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

    pub fn is_running(&self) -> bool {
        self.running().is_some()
    }

    fn running(&self) -> MutexGuard<'_, Option<Running>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts a second replica, without leader election.
    pub fn second(&self) -> Running {
        controllers::start_with(&self.lab.rig.kubeconfig, |client| {
            let store = store(&client, &self.flags.lock().unwrap());
            let backend = PostgresBackend::new(client.clone(), "covenant-system", Fence::open(), store);
            DatabaseController::new(client, "covenant-system", "lab", Arc::new(backend))
                .inspecting_every(self.inspect_interval)
        })
    }

    pub fn kill(&self) {
        let running = self.running().take();
        drop(running);
    }

    /// The Secret with the administrator's credential.
    pub fn admin_secret(&self, name: &str, data: &Value) {
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "stringData": data,
            "metadata": {"name": name, "namespace": "covenant-system"}});
        self.lab.kubectl(&["apply", "-f", "-"], Some(&secret.to_string()));
    }

    /// An Instance for a server.
    pub fn instance(&self, name: &str, server: &PostgreSql) {
        let data = json!({"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority});
        self.admin_secret(name, &data);
        self.lab.create(INSTANCE, name, &instance_spec(name, server.port));
    }

    /// A Tenant that is Ready, with its Secret's content.
    #[track_caller]
    pub fn tenant(&self, name: &str, spec: &Value) -> Value {
        self.lab.create(TENANT, name, spec);
        self.lab.until_reason(TENANT, name, "Ready");
        self.secret(name)
    }

    /// The content of a Tenant's Secret.
    #[track_caller]
    pub fn secret(&self, tenant: &str) -> Value {
        self.find_secret(tenant).expect("the Tenant's Secret")
    }

    /// The content of a Tenant's Secret, if it exists.
    #[track_caller]
    pub fn find_secret(&self, tenant: &str) -> Option<Value> {
        let tenant = self.lab.get(TENANT, tenant);
        let name = tenant["status"]["secretName"].as_str().expect("a Secret's name");
        let get = ["get", "secret", name, "-n", &self.lab.namespace, "--ignore-not-found", "-o", "json"];
        let secret: Value = serde_json::from_str(&self.lab.kubectl(&get, None)).ok()?;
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

    /// Asks for a new password, and waits until it was delivered.
    #[track_caller]
    pub fn rotate(&self, tenant: &str, request: &str) {
        let before = self.secret(tenant)["password"].clone();
        let edit = json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/rotate": request}}});
        self.lab.patch(DATABASE, &self.database_of(tenant), &edit).unwrap();
        eventually("a new password", || (self.secret(tenant)["password"] != before).then_some(()));
        self.lab.until_reason(TENANT, tenant, "Ready");
    }

    /// Runs statements as the superuser, and returns their output.
    #[track_caller]
    pub fn sql(&self, database: &str, statements: &str) -> String {
        self.server.psql(database, statements).success().trim().to_owned()
    }

    /// Whether the login in a delivered Secret works.
    pub fn logs_in(&self, secret: &Value) -> bool {
        let text = |key: &str| secret[key].as_str().unwrap();
        let (user, password) = (text("username"), text("password"));
        self.server.psql_as(user, password, text("database"), "SELECT 1").is_success()
    }

    /// How many databases and roles of this name there are.
    pub fn count(&self, name: &str) -> (u32, u32) {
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

/// A new database on `main`.
pub fn new_database() -> Value {
    json!({"provision": {"instanceRef": {"name": "main"}}})
}
