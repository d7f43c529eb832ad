//! Makes the server full for the controller: its sessions go on, and each new login is refused.
//!
//! The test must still log in as the teams. So the proxy leads the controller's logins to a second server, which is really full.
//! That is the worst case, in which another client takes each place as soon as it is free.

use covenant::controlplane::postgresql::PostgreSql;
use harness::lab::INSTANCE;
use harness::postgresql;
use tokio_postgres::Client;

use super::run::Run;
use super::waiting::{is_ready, require};

const PLACES: usize = 3;

pub struct FullServer {
    _sessions: Vec<Client>,
    server: PostgreSql,
}

impl FullServer {
    fn refusals(&self) -> usize {
        postgresql::fatal_errors(&self.server, "53300")
    }
}

impl Run<'_> {
    /// Returns once the controller has been refused.
    pub fn fill_server(&mut self) {
        let now = self.clients.as_superuser("postgres", "SELECT now()").remove(0);
        let major = self
            .clients
            .as_superuser("postgres", "SELECT current_setting('server_version_num')::int / 10000");
        let settings = format!("max_connections = {PLACES}\nsuperuser_reserved_connections = 0");
        let server = postgresql::start_without_tls(major[0].parse().unwrap(), &settings);
        let sessions = (0..PLACES).map(|_| self.clients.session_on(&server)).collect();
        let full = FullServer { _sessions: sessions, server };

        // An older session may be that of a controller that the last step has killed.
        let query = format!(
            "SELECT pid FROM pg_stat_activity WHERE usename = '{}' AND state = 'idle' AND backend_start > '{now}'",
            self.world.server.administrator
        );
        self.until(|run, _| {
            require(is_ready(&run.world.lab.get(INSTANCE, "main")), "the Instance is Ready")?;
            require(!run.clients.as_superuser("postgres", &query).is_empty(), "the controller has a session")
        });

        let before = full.refusals();
        self.wire.redirect(full.server.port);
        self.full_server = Some(full);
        self.until(|run, _| {
            require(
                run.full_server.as_ref().is_none_or(|full| full.refusals() > before),
                "a login is refused",
            )
        });
    }

    pub fn make_room(&mut self) {
        self.wire.redirect(self.world.server.port);
        self.full_server = None;
    }
}
