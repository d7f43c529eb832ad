//! How long many Tenants wait for their databases, beside what `psql` needs for the same statements on the same server.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use covenant::api::{Kind, names};
use covenant::controlplane::postgresql::{Options, PostgreSql, newest};
use futures::future::join_all;
use serde_json::json;

use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, object, on_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::support::health::ask;
use crate::support::{Finished as _, eventually};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "provisioning",
        id: "H2",
        class: Class::Medium,
        pass_line: "200 Tenants made at once: all Ready in at most twice the time that psql needs for the same statements over two \
                    connections, logins included; never more than two connections",
        check: many,
    }]
}

const TENANTS: usize = 200;
/// How many make Tenants, and how many run `psql`, at the same time.
const CONNECTIONS: usize = 2;
const PATIENCE: Duration = Duration::from_mins(10);
const NAMESPACE: &str = "provisioned";

/// What `psql` is told for one database. It connects anew as the role, as an application would, and back.
fn script(server: &PostgreSql, name: &str) -> String {
    let (administrator, password) = (&server.administrator, &server.administrator_password);
    format!(
        "\\c postgres {administrator}
        BEGIN; CREATE ROLE {name} LOGIN PASSWORD '{password}'; COMMENT ON ROLE {name} IS 'psql'; GRANT {name} TO CURRENT_USER; COMMIT;
        CREATE DATABASE {name} OWNER {name} ALLOW_CONNECTIONS false;
        BEGIN; SET LOCAL ROLE {name}; REVOKE CONNECT, TEMPORARY ON DATABASE {name} FROM PUBLIC;
        ALTER DATABASE {name} ALLOW_CONNECTIONS true; COMMIT;
        \\c {name} {name}
        SELECT 1;\n"
    )
}

fn by_psql(server: &PostgreSql) -> Duration {
    let begun = Instant::now();
    std::thread::scope(|scope| {
        for user in 0..CONNECTIONS {
            scope.spawn(move || {
                let numbers = (user..TENANTS).step_by(CONNECTIONS);
                let text: String = numbers.map(|number| script(server, &format!("psql{number}"))).collect();
                let (user, password) = (&server.administrator, &server.administrator_password);
                server.psql_as(user, password, "postgres", &text).success();
            });
        }
    });
    begun.elapsed()
}

fn register(cluster: &Cluster, server: &PostgreSql) {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "h2", "namespace": names::NAMESPACE},
        "stringData": {"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority}});
    cluster.covenant.kubectl_with_input(&["apply", "-f", "-"], &secret.to_string()).success();
    let spec = json!({"endpoint": {"host": "localhost", "hostaddr": "127.0.0.1", "port": server.port},
        "adminCredentialRef": {"name": "h2"}});
    let instance = object(Kind::PostgreSQLInstance, "", "h2", &spec);
    cluster
        .wait(cluster.rest.post(&collection(Kind::PostgreSQLInstance, ""), &instance))
        .success("an Instance");
}

fn make(cluster: &Cluster) {
    let tenants = collection(Kind::PostgreSQLTenant, NAMESPACE);
    let spec = json!({"provision": {"instanceRef": {"name": "h2"}}});
    let user = |user: usize| {
        let (tenants, spec) = (&tenants, &spec);
        async move {
            for number in (user..TENANTS).step_by(16) {
                let tenant = object(Kind::PostgreSQLTenant, NAMESPACE, &format!("shop{number}"), spec);
                cluster.rest.post(tenants, &tenant).await.success("a Tenant");
            }
        }
    };
    cluster.wait(join_all((0..16).map(user)));
}

/// The highest number of connections of ours until `is_over`.
fn most_connections(server: &PostgreSql, is_over: &AtomicBool) -> usize {
    let most = AtomicUsize::new(0);
    while !is_over.load(Ordering::Relaxed) {
        let count = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'covenant'";
        let count = server.psql("postgres", count).success().trim().parse().unwrap();
        most.fetch_max(count, Ordering::Relaxed);
        std::thread::sleep(Duration::from_millis(200));
    }
    most.into_inner()
}

fn many(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let server = match PostgreSql::start(newest(), Options::default()) {
            Ok(server) => server,
            Err(why) => return Outcome::skip(format!("no PostgreSQL: {why}")),
        };
        cluster.namespace(NAMESPACE);
        let (outcome, _) = with_controller_at(cluster, "warn", |port| {
            until_leading(port);
            register(cluster, &server);
            let ready = |series: &str| {
                let text = ask(port, "/metrics").unwrap_or_default().1;
                let count =
                    text.lines().find_map(|line| line.strip_prefix(series)?.trim().parse::<usize>().ok());
                count.unwrap_or_default()
            };
            let is_ready = ["wait", "--for=condition=Ready", "postgresqlinstance/h2", "--timeout=60s"];
            cluster.covenant.kubectl(&is_ready).success();
            let psql = by_psql(&server);
            let is_over = AtomicBool::new(false);
            let (took, most) = std::thread::scope(|scope| {
                let most = scope.spawn(|| most_connections(&server, &is_over));
                let begun = Instant::now();
                make(cluster);
                eventually_within(|| ready("covenant_tenants{phase=\"Ready\"}") == TENANTS);
                let took = begun.elapsed();
                is_over.store(true, Ordering::Relaxed);
                (took, most.join().unwrap())
            });
            let figure = format!(
                "{TENANTS} Ready in {:.1} s, psql {:.1} s, {most} connections",
                took.as_secs_f64(),
                psql.as_secs_f64()
            );
            let all = [Kind::PostgreSQLTenant.plural(), "--all", "--namespace", NAMESPACE];
            cluster.covenant.kubectl(&[&["delete"], &all[..]].concat()).success();
            eventually("they go", || (ready("covenant_tenants{phase=\"Ready\"}") == 0).then_some(()));
            Outcome::of(took <= psql * 2 && most <= CONNECTIONS, figure)
        });
        outcome
    })
}

/// Looks until something is so. Looking costs the API server nothing.
fn eventually_within(holds: impl Fn() -> bool) {
    let begun = Instant::now();
    while !holds() {
        assert!(begun.elapsed() < PATIENCE, "not within {} s", PATIENCE.as_secs());
        std::thread::sleep(Duration::from_millis(50));
    }
}
