//! Observes Covenant as an application would: records every login that appears in a Tenant's Secret, and tests which of them
//! PostgreSQL accepts.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use covenant::controlplane::postgresql::PostgreSql;
use futures::StreamExt as _;
use harness::world::World;
use harness::{admin_client, eventually, wait_until};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use kube::runtime::{WatchStreamExt as _, watcher};
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, NoTls, SimpleQueryMessage};

/// The name of a helper Secret. `catch_up` writes it and waits for the event, to make sure that the watch is up to date.
const BOOKMARK: &str = "bookmark";
/// The errors of two transactions that change the same role. "tuple concurrently updated" counts as an internal error.
const COLLISIONS: [SqlState; 2] = [SqlState::INTERNAL_ERROR, SqlState::T_R_DEADLOCK_DETECTED];

/// A username and password, and the name of the Tenant's Secret that contained them.
#[derive(Clone, Debug)]
pub struct Login {
    pub secret: String,
    pub username: String,
    pub password: String,
    pub database: String,
    pub port: u16,
}

impl Login {
    fn of(secret: &Secret) -> Option<Self> {
        let text = |key: &str| String::from_utf8(secret.data.as_ref()?.get(key)?.0.clone()).ok();
        Some(Self {
            secret: secret.metadata.name.clone()?,
            username: text("username")?,
            password: text("password")?,
            database: text("database")?,
            port: text("port")?.parse().ok()?,
        })
    }
}

#[derive(Default)]
struct Watched {
    /// Every login seen in a Secret, oldest first, with one entry per password.
    logins: Vec<Login>,
    /// The name of every Secret that has had a login, oldest first, with one entry per UID.
    secrets: Vec<String>,
    /// The logins that came back to a Secret after it had replaced them.
    relapses: Vec<Login>,
    /// The Secrets for which that is expected, because the test restores them from an older backup.
    restored: Vec<String>,
    /// The current port in each Secret, by the Secret's UID.
    ports: HashMap<Option<String>, u16>,
    /// The Secrets whose port was changed, each with its former port.
    redirections: Vec<(String, u16)>,
    bookmark: Option<String>,
}

impl Watched {
    fn see(&mut self, secret: Secret) {
        let Some(login) = Login::of(&secret) else {
            self.bookmark = secret.metadata.resource_version;
            return;
        };
        if !self.ports.contains_key(&secret.metadata.uid) {
            self.secrets.push(login.secret.clone());
        }
        let former_port =
            self.ports.insert(secret.metadata.uid, login.port).filter(|port| *port != login.port);
        self.redirections.extend(former_port.map(|port| (login.secret.clone(), port)));
        let last = self.logins.iter().rfind(|known| known.secret == login.secret);
        if self.logins.iter().all(|known| known.password != login.password) {
            self.logins.push(login);
        } else if last.is_some_and(|last| last.password != login.password)
            && !self.restored.contains(&login.secret)
        {
            self.relapses.push(login);
        }
    }
}

/// A role of a team.
#[derive(Clone, PartialEq, Eq)]
pub struct Role {
    pub oid: String,
    pub name: String,
    /// The row version (`xmin`), which each `ALTER ROLE` changes.
    version: String,
    pub can_login: bool,
    /// The SCRAM verifier of its password.
    pub verifier: Option<String>,
}

/// A snapshot of the PostgreSQL server's roles and databases.
#[derive(Clone, Default)]
pub struct Catalog {
    pub roles: Vec<Role>,
    /// The name of each database, by its OID.
    pub databases: HashMap<String, String>,
}

impl Catalog {
    /// The owner role with this name, and its twin.
    pub fn roles_of(&self, owner: &str) -> Vec<Role> {
        self.roles.iter().filter(|role| role.name.trim_start_matches('_') == owner).cloned().collect()
    }
}

pub struct Clients {
    port: u16,
    superuser_password: String,
    superuser: Option<Client>,
    /// The passwords that were tried with each version of a role, and whether they logged in.
    attempts: HashMap<(String, String), HashMap<String, bool>>,
    watched: Arc<Mutex<Watched>>,
    secrets: Api<Secret>,
    pods: Api<Pod>,
    runtime: Runtime,
}

impl Clients {
    pub fn start(world: &World) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let client = runtime.block_on(admin_client(world.lab.cluster()));
        let secrets: Api<Secret> = Api::namespaced(client.clone(), &world.lab.namespace);
        let watched = Arc::<Mutex<Watched>>::default();
        let (versions, record) = (watcher(secrets.clone(), watcher::Config::default()), watched.clone());
        runtime.spawn(versions.applied_objects().for_each(move |secret| {
            if let Ok(secret) = secret {
                record.lock().unwrap().see(secret);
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
        wait_until("the watch of Secrets is current", || {
            self.watched.lock().unwrap().bookmark == written.metadata.resource_version
        });
    }

    /// Returns every login that the named Secrets have ever contained, oldest first.
    pub fn delivered(&self, secrets: &[String]) -> Vec<Login> {
        let watched = self.watched.lock().unwrap();
        watched.logins.iter().filter(|login| secrets.contains(&login.secret)).cloned().collect()
    }

    pub fn secret_count(&self) -> usize {
        self.watched.lock().unwrap().secrets.len()
    }

    /// Whether a Secret with this name has appeared since [`Self::secret_count`] was `count`.
    pub fn has_secret_after(&self, count: usize, name: &str) -> bool {
        self.watched.lock().unwrap().secrets[count..].iter().any(|secret| secret == name)
    }

    /// Returns a login that came back to a Secret after another had replaced it.
    pub fn relapse(&self) -> Option<Login> {
        self.watched.lock().unwrap().relapses.first().cloned()
    }

    pub fn allow_relapses(&self, secrets: &[String]) {
        self.watched.lock().unwrap().restored.extend_from_slice(secrets);
    }

    /// Returns the name of a Secret in which `port` was overwritten.
    pub fn redirected_from(&self, port: u16) -> Option<String> {
        let watched = self.watched.lock().unwrap();
        watched.redirections.iter().find(|(_, former)| *former == port).map(|(secret, _)| secret.clone())
    }

    /// Reads the Secret from the API server and returns its current login.
    pub fn login_in(&self, secret: &str) -> Option<Login> {
        Login::of(&self.secret(secret)?)
    }

    pub fn secret(&self, name: &str) -> Option<Secret> {
        self.runtime.block_on(self.secrets.get_opt(name)).unwrap()
    }

    /// Applies a merge patch to the metadata of a Secret, if it exists.
    pub fn patch_secret(&self, name: &str, metadata: &Value) {
        let patch = Patch::Merge(json!({"metadata": metadata}));
        ignore_missing(self.runtime.block_on(self.secrets.patch(name, &PatchParams::default(), &patch)));
    }

    pub fn delete_secret(&self, name: &str) {
        ignore_missing(self.runtime.block_on(self.secrets.delete(name, &DeleteParams::default())));
    }

    pub fn delete_pod(&self, name: &str) {
        self.runtime.block_on(self.pods.delete(name, &DeleteParams::default())).unwrap();
    }

    fn try_connect(
        &self,
        user: &str,
        password: &str,
        database: &str,
    ) -> Result<Client, tokio_postgres::Error> {
        self.try_connect_at(self.port, user, password, database)
    }

    /// Opens a session of the superuser on another server.
    pub fn session_on(&self, server: &PostgreSql) -> Client {
        eventually("the server has room", || {
            self.try_connect_at(server.port, "postgres", &server.superuser_password, "postgres").ok()
        })
    }

    fn try_connect_at(
        &self,
        port: u16,
        user: &str,
        password: &str,
        database: &str,
    ) -> Result<Client, tokio_postgres::Error> {
        let mut config = tokio_postgres::Config::new();
        config.host("127.0.0.1").port(port).user(user).password(password).dbname(database);
        // Only the controller is to wait for an absent standby.
        config.options("-c synchronous_commit=local");
        let (client, connection) = self.runtime.block_on(config.connect(NoTls))?;
        self.runtime.spawn(connection);
        Ok(client)
    }

    /// Opens a PostgreSQL session. Returns `None` if the server refuses the login.
    pub fn connect(&self, user: &str, password: &str, database: &str) -> Option<Client> {
        // Only authentication, permission and unknown-database errors count as a refusal. Retry on any other error, such as
        // a session that is terminated during startup.
        let is_refused = |code: &str| code.starts_with("28") || ["3D000", "42501"].contains(&code);
        eventually("the server accepts or refuses a login", || {
            match self.try_connect(user, password, database) {
                Ok(client) => Some(Some(client)),
                Err(error) => error.code().is_some_and(|code| is_refused(code.code())).then_some(None),
            }
        })
    }

    /// Returns the marker row of `database`, if `login` can read it.
    pub fn read_marker(&self, login: &Login, database: &str) -> Option<String> {
        let session = self.try_connect(&login.username, &login.password, database).ok()?;
        self.query(&session, "TABLE marker").ok()?.pop()
    }

    /// Runs a query as the superuser. Returns `None` if the database is gone or closed, or if the session is ended.
    pub fn try_as_superuser(&self, database: &str, query: &str) -> Option<Vec<String>> {
        let session = self.try_connect("postgres", &self.superuser_password, database).ok()?;
        self.query(&session, query).ok()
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

    pub fn superuser_session(&self, database: &str) -> Client {
        self.connect("postgres", &self.superuser_password, database).expect("the database exists")
    }

    /// Runs the statements in one transaction. Retries if they collide with a change by the controller.
    #[track_caller]
    pub fn as_superuser(&self, database: &str, statements: &str) -> Vec<String> {
        let session = self.superuser_session(database);
        eventually(statements, || match self.query(&session, statements) {
            Err(error) if error.code().is_some_and(|code| COLLISIONS.contains(code)) => None,
            result => Some(result.expect(statements)),
        })
    }

    pub fn catalog(&mut self) -> Catalog {
        let query = "SELECT concat_ws(' ', oid, rolname, xmin, rolcanlogin, rolpassword) FROM pg_authid \
                     WHERE NOT rolcreaterole AND rolname !~ '^pg_' \
                     UNION ALL SELECT concat_ws(' ', oid, datname) FROM pg_database ORDER BY 1";
        let rows = self.superuser.as_ref().and_then(|session| self.query(session, query).ok());
        let rows = rows.unwrap_or_else(|| {
            let session = self.superuser_session("postgres");
            let rows = self.query(&session, query).unwrap();
            self.superuser = Some(session);
            rows
        });
        let mut catalog = Catalog::default();
        for row in rows {
            match row.split(' ').map(str::to_owned).collect::<Vec<_>>().as_slice() {
                [oid, name] => drop(catalog.databases.insert(oid.clone(), name.clone())),
                [oid, name, version, can_login, verifier @ ..] => catalog.roles.push(Role {
                    oid: oid.clone(),
                    name: name.clone(),
                    version: version.clone(),
                    can_login: can_login == "t",
                    verifier: verifier.first().cloned(),
                }),
                _ => unreachable!("{row}"),
            }
        }
        catalog
    }

    /// Whether the role or its twin has the privilege to connect to `database`. Call [`Self::catalog`] first.
    pub fn may_connect(&self, role: &str, database: &str) -> bool {
        let query = format!(
            "SELECT rolname FROM pg_roles, pg_database WHERE ltrim(rolname, '_') = '{role}' AND datname = '{database}' \
             AND datallowconn AND has_database_privilege(pg_roles.oid, pg_database.oid, 'CONNECT')"
        );
        !self.query(self.superuser.as_ref().unwrap(), &query).unwrap().is_empty()
    }

    /// Returns the roles that accept this password. It connects to the database `postgres`, so that a valid password is
    /// detected even if the team's database was dropped.
    pub fn roles_with(&mut self, password: &str, catalog: &Catalog) -> Vec<String> {
        let open = catalog.roles.iter().filter(|role| role.can_login && role.verifier.is_some());
        open.filter(|role| self.logs_in(role, password)).map(|role| role.name.clone()).collect()
    }

    /// Call this after a failover, because the new server uses the lost row versions again.
    pub fn forget_attempts(&mut self) {
        self.attempts.clear();
    }

    /// Logins take most of the test's time, so this tries one only if earlier attempts leave the result open.
    fn logs_in(&mut self, role: &Role, password: &str) -> bool {
        let version = (role.oid.clone(), role.version.clone());
        let tried = self.attempts.entry(version.clone()).or_default();
        if let Some(logs_in) = tried.get(password) {
            return *logs_in;
        }
        // A role has only one password.
        let logs_in = !tried.values().any(|logs_in| *logs_in)
            && self.connect(&role.name, password, "postgres").is_some();
        self.attempts.entry(version).or_default().insert(password.to_owned(), logs_in);
        logs_in
    }
}

fn ignore_missing<T>(result: Result<T, kube::Error>) {
    match result {
        Err(kube::Error::Api(status)) if status.code == 404 => {}
        result => drop(result.unwrap()),
    }
}
