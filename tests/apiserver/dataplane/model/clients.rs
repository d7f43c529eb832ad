//! Observes Covenant as an application would: records every login that appears in a Tenant's Secret, and tests which of them
//! PostgreSQL accepts.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use futures::StreamExt as _;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use kube::runtime::{WatchStreamExt as _, watcher};
use serde_json::json;
use tokio::runtime::Runtime;
use tokio_postgres::{Client, NoTls, SimpleQueryMessage};

use crate::dataplane::world::World;
use crate::support::{admin_client, eventually};

/// The name of a helper Secret. `catch_up` writes it and waits for the event, to make sure that the watch is up to date.
const BOOKMARK: &str = "bookmark";

/// A username and password, and the name of the Tenant's Secret that contained them.
#[derive(Clone, Debug)]
pub struct Login {
    pub secret: String,
    pub username: String,
    pub password: String,
}

impl Login {
    fn of(secret: &Secret) -> Option<Self> {
        let text = |key: &str| String::from_utf8(secret.data.as_ref()?.get(key)?.0.clone()).ok();
        Some(Self {
            secret: secret.metadata.name.clone()?,
            username: text("username")?,
            password: text("password")?,
        })
    }
}

#[derive(Default)]
struct Watched {
    /// Every login seen in a Secret, oldest first, with one entry per password.
    logins: Vec<Login>,
    bookmark: Option<String>,
}

/// A snapshot of the PostgreSQL server's roles and databases.
pub struct Catalog {
    /// The name and row version (`xmin`) of every role that has LOGIN, except administrators.
    roles: Vec<(String, String)>,
    /// The OIDs of all roles and databases.
    pub oids: Vec<String>,
}

pub struct Clients {
    port: u16,
    superuser_password: String,
    superuser: Option<Client>,
    /// Cached results of login attempts. The key is the role, its row version (`xmin`) and the password. `ALTER ROLE`
    /// changes the row version, so the login is then tried again.
    attempts: HashMap<(String, String, String), bool>,
    watched: Arc<Mutex<Watched>>,
    secrets: Api<Secret>,
    pods: Api<Pod>,
    runtime: Runtime,
}

impl Clients {
    pub fn start(world: &World) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let client = runtime.block_on(admin_client(world.lab.plane()));
        let secrets: Api<Secret> = Api::namespaced(client.clone(), &world.lab.namespace);
        let watched = Arc::<Mutex<Watched>>::default();
        let (versions, record) = (watcher(secrets.clone(), watcher::Config::default()), watched.clone());
        runtime.spawn(versions.applied_objects().for_each(move |secret| {
            let mut record = record.lock().unwrap();
            match secret.map(|secret| (Login::of(&secret), secret.metadata)) {
                Ok((Some(login), _))
                    if record.logins.iter().all(|known| known.password != login.password) =>
                {
                    record.logins.push(login);
                }
                Ok((None, metadata)) => record.bookmark = metadata.resource_version,
                _ => {}
            }
            std::future::ready(())
        }));
        let clients = Self {
            port: world.server.port,
            superuser_password: world.server.superuser_password.clone(),
            superuser: None,
            attempts: HashMap::new(),
            watched,
            secrets,
            pods: Api::namespaced(client, &world.lab.namespace),
            runtime,
        };
        clients.catch_up();
        clients
    }

    /// Waits until the watch has seen all Secret writes made before this call, so that [`Self::delivered`] is up to date.
    pub fn catch_up(&self) {
        let now = covenant::process::clock::now().to_string();
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": BOOKMARK}, "stringData": {"time": now}});
        let (parameters, patch) = (PatchParams::apply("model").force(), Patch::Apply(secret));
        let written = self.runtime.block_on(self.secrets.patch(BOOKMARK, &parameters, &patch)).unwrap();
        eventually("the watch of Secrets is current", || {
            (self.watched.lock().unwrap().bookmark == written.metadata.resource_version).then_some(())
        });
    }

    /// Returns every login that the named Secrets have ever contained, oldest first.
    pub fn delivered(&self, secrets: &[String]) -> Vec<Login> {
        let watched = self.watched.lock().unwrap();
        watched.logins.iter().filter(|login| secrets.contains(&login.secret)).cloned().collect()
    }

    /// Reads the Secret from the API server and returns its current login.
    pub fn login_in(&self, secret: &str) -> Option<Login> {
        Login::of(&self.runtime.block_on(self.secrets.get_opt(secret)).unwrap()?)
    }

    pub fn delete_pod(&self, name: &str) {
        self.runtime.block_on(self.pods.delete(name, &DeleteParams::default())).unwrap();
    }

    /// Opens a PostgreSQL session. Returns `None` if the server refuses the login.
    pub fn connect(&self, user: &str, password: &str, database: &str) -> Option<Client> {
        let mut config = tokio_postgres::Config::new();
        config.host("127.0.0.1").port(self.port).user(user).password(password).dbname(database);
        // Only authentication, permission and unknown-database errors count as a refusal. Retry on any other error, such as
        // a session that is terminated during startup.
        eventually("the server accepts or refuses a login", || {
            match self.runtime.block_on(config.connect(NoTls)) {
                Ok((client, connection)) => {
                    self.runtime.spawn(connection);
                    Some(Some(client))
                }
                Err(error) => {
                    let is_refused =
                        |code: &str| code.starts_with("28") || ["3D000", "42501"].contains(&code);
                    error.code().is_some_and(|code| is_refused(code.code())).then_some(None)
                }
            }
        })
    }

    /// Runs the statements and returns the first column of each result row.
    pub fn query(&self, session: &Client, statements: &str) -> Result<Vec<String>, tokio_postgres::Error> {
        let first_column = |message| match message {
            SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
            _ => None,
        };
        Ok(self
            .runtime
            .block_on(session.simple_query(statements))?
            .into_iter()
            .filter_map(first_column)
            .collect())
    }

    #[track_caller]
    pub fn as_superuser(&self, database: &str, statements: &str) -> Vec<String> {
        let session =
            self.connect("postgres", &self.superuser_password, database).expect("the database exists");
        self.query(&session, statements).expect(statements)
    }

    pub fn catalog(&mut self) -> Catalog {
        if self.superuser.as_ref().is_none_or(Client::is_closed) {
            self.superuser = self.connect("postgres", &self.superuser_password, "postgres");
        }
        let query = "SELECT xmin::text || ' ' || rolname FROM pg_authid WHERE rolcanlogin AND NOT rolcreaterole \
                     UNION ALL SELECT oid::text FROM pg_authid UNION ALL SELECT oid::text FROM pg_database";
        let mut catalog = Catalog { roles: Vec::new(), oids: Vec::new() };
        for row in self.query(self.superuser.as_ref().unwrap(), query).unwrap() {
            match row.split_once(' ') {
                Some((version, role)) => catalog.roles.push((role.to_owned(), version.to_owned())),
                None => catalog.oids.push(row),
            }
        }
        catalog
    }

    /// Returns the roles that accept this password. It connects to the database `postgres`, so that a valid password is
    /// detected even if the team's database was dropped.
    pub fn roles_with(&mut self, password: &str, catalog: &Catalog) -> Vec<String> {
        let mut roles = Vec::new();
        for (role, version) in &catalog.roles {
            let attempt = (role.clone(), version.clone(), password.to_owned());
            let known = self.attempts.get(&attempt).copied();
            let logs_in = known.unwrap_or_else(|| self.connect(role, password, "postgres").is_some());
            self.attempts.insert(attempt, logs_in);
            roles.extend(logs_in.then(|| role.clone()));
        }
        roles
    }
}
