//! The baseline: `psql` creates the same roles and databases, and tests their logins.

use std::time::{Duration, Instant};

use covenant::controlplane::postgresql::PostgreSql;
use harness::Finished as _;

use super::cost::server_cpu;
use super::{CONNECTIONS, FEW, start_server};
use crate::figures::cpu_of_ended_children;

pub(super) struct Baseline {
    pub(super) time: Duration,
    pub(super) psql_cpu: Duration,
    pub(super) server_cpu: Duration,
}

impl Baseline {
    /// Uses a new server with as many databases as the controller's burst found, because each role makes the next one slower.
    pub(super) fn measure(databases: usize) -> Self {
        let server = &start_server();
        provision(server, &(0..FEW).map(|number| format!("few{number}")).collect::<Vec<_>>());
        let psql_before = cpu_of_ended_children(std::process::id());
        let server_before = server_cpu(server);
        let begun = Instant::now();
        std::thread::scope(|scope| {
            for client in 0..CONNECTIONS {
                let numbers = (client..databases).step_by(CONNECTIONS);
                let names: Vec<String> = numbers.map(|number| format!("psql{number}")).collect();
                scope.spawn(move || provision(server, &names));
            }
        });
        Self {
            time: begun.elapsed(),
            psql_cpu: cpu_of_ended_children(std::process::id()).saturating_sub(psql_before),
            server_cpu: server_cpu(server).saturating_sub(server_before),
        }
    }
}

/// The logins come last, so that `psql` keeps the administrator's session, as the controller does.
fn provision(server: &PostgreSql, names: &[String]) {
    let password = &server.administrator_password;
    let creations = names.iter().map(|name| creation(name, password));
    let logins = names.iter().map(|name| format!("\\c {name} {name}\nSELECT 1;\n"));
    let script: String = creations.chain(logins).collect();
    server.psql_as(&server.administrator, password, "postgres", &script).success();
}

fn creation(name: &str, password: &str) -> String {
    format!(
        "BEGIN; CREATE ROLE {name} LOGIN PASSWORD '{password}'; COMMENT ON ROLE {name} IS 'psql'; GRANT {name} TO CURRENT_USER; COMMIT;
        CREATE DATABASE {name} OWNER {name} ALLOW_CONNECTIONS false;
        BEGIN; SET LOCAL ROLE {name}; REVOKE CONNECT, TEMPORARY ON DATABASE {name} FROM PUBLIC;
        ALTER DATABASE {name} ALLOW_CONNECTIONS true; COMMIT;\n"
    )
}
