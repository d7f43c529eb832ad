//! A Tenant whose password has leaked, and two ways to end its sessions.

use std::time::{Duration, Instant};

use covenant::api::{Kind, names};
use covenant::controlplane::postgresql::PostgreSql;
use harness::{Finished as _, PATIENCE, wait_until};
use k8s_openapi::api::core::v1::Secret;
use serde_json::json;
use tokio_postgres::{Client, Config, NoTls};

use crate::cluster::{Cluster, collection};
use crate::waiting::holds_within;

pub(super) const NAMESPACE: &str = "leaked";
/// The name of the Tenant, its database and its role.
pub(super) const NAME: &str = "leaked0";
/// The harness's waits slow down, which would show in the times.
const POLL: Duration = Duration::from_millis(20);

pub(super) struct Leak<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) server: &'a PostgreSql,
    superuser: Client,
}

impl<'a> Leak<'a> {
    pub(super) fn new(cluster: &'a Cluster, server: &'a PostgreSql) -> Self {
        let superuser = connect(cluster, server, "postgres", &server.superuser_password).expect("a session");
        Self { cluster, server, superuser }
    }

    /// Opens `count` sessions with the password in the Secret.
    pub(super) fn open(&self, count: usize) -> Vec<Client> {
        let password = self.password();
        (0..count).map(|_| self.log_in(&password).expect("the Secret works")).collect()
    }

    /// The time from a request until `sessions` are gone and the Secret works again.
    pub(super) fn revoke(&self, sessions: &[Client]) -> Duration {
        self.revoke_and(|| self.until_gone(sessions))
    }

    /// The time from a request until `wait` has returned and the Secret works again.
    pub(super) fn revoke_and(&self, wait: impl FnOnce()) -> Duration {
        let cluster = self.cluster;
        let leaked = self.password();
        let path = format!("{}/{NAME}", collection(Kind::PostgreSQLTenant, NAMESPACE));
        let request = covenant::process::clock::now().as_millisecond().to_string();
        let edit = json!({"metadata": {"annotations": {names::REVOKE_ANNOTATION: request}}});

        let begun = Instant::now();
        cluster.block_on(cluster.rest.patch(&path, &edit)).success("a request");
        wait();
        poll("the Secret has a new password", || self.password() != leaked);
        poll("the Secret works", || self.log_in(&self.password()).is_some());
        let time = begun.elapsed();

        assert!(self.log_in(&leaked).is_none(), "the leaked password works");
        wait_until("the revocation is reported", || {
            cluster.block_on(cluster.rest.get(&path)).body["status"]["login"]["revoked"] == request
        });
        time
    }

    /// The time from the start of `psql` until `sessions` are gone.
    pub(super) fn end_with_psql(&self, sessions: &[Client]) -> Duration {
        let server = self.server;
        let statement =
            format!("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = '{NAME}'");
        let begun = Instant::now();
        server
            .psql_as(&server.administrator, &server.administrator_password, "postgres", &statement)
            .success();
        self.until_gone(sessions);
        begun.elapsed()
    }

    pub(super) fn password(&self) -> String {
        let path = format!("/api/v1/namespaces/{NAMESPACE}/secrets/h2-{NAME}-postgresql");
        let secret = self.cluster.block_on(self.cluster.rest.get(&path)).success("the Secret");
        let secret: Secret = serde_json::from_value(secret).unwrap();
        String::from_utf8(secret.data.unwrap()["password"].0.clone()).unwrap()
    }

    fn log_in(&self, password: &str) -> Option<Client> {
        connect(self.cluster, self.server, NAME, password)
    }

    /// Clients hear of the end before the server's processes have exited, so this asks the server too.
    fn until_gone(&self, sessions: &[Client]) {
        poll("the sessions are closed", || sessions.iter().all(Client::is_closed));
        let filter = format!("usename = '{NAME}' AND application_name <> 'covenant'");
        poll("the sessions are gone", || self.count_sessions(&filter) == 0);
    }

    /// Counts the rows of `pg_stat_activity` that match `filter`.
    pub(super) fn count_sessions(&self, filter: &str) -> usize {
        let query = format!("SELECT pid FROM pg_stat_activity WHERE {filter}");
        self.cluster.block_on(self.superuser.query_typed(&query, &[])).unwrap().len()
    }
}

/// Logs in to the database that has the name of `user`.
fn connect(cluster: &Cluster, server: &PostgreSql, user: &str, password: &str) -> Option<Client> {
    let mut config = Config::new();
    config.host("127.0.0.1").port(server.port).user(user).password(password).dbname(user);
    cluster.block_on(async {
        let (client, connection) = config.connect(NoTls).await.ok()?;
        tokio::spawn(connection);
        Some(client)
    })
}

fn poll(what: &str, holds: impl FnMut() -> bool) {
    assert!(holds_within(PATIENCE, POLL, holds), "{what}: not within {PATIENCE:?}");
}
