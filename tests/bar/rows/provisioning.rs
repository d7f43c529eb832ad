//! Measures how long it takes to provision databases for many Tenants, compared with running the same SQL in `psql`.
//!
//! Here the API server and etcd share the cores with PostgreSQL, which they do not in a real cluster. So the limit on time
//! leaves out their share, and a limit on requests keeps Covenant from giving them more work.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use covenant::api::{Kind, names};
use covenant::controlplane::postgresql::PostgreSql;
use futures::future::join_all;
use harness::health::ask;
use harness::{Finished as _, eventually_within, postgresql};
use serde_json::json;

use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, object, on_own_cluster};
use crate::figures::cpu;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "provisioning",
        id: "H2",
        class: Class::Medium,
        pass_line: "1,000 Tenants created at once: all Ready in at most 1.75 times what psql needs for the same statements over two \
                    connections, logins included, without the control plane's share; at most 38 API requests each; the \
                    controller uses at most 0.3 times the API server's CPU time, and for each Tenant 1.25 times that at 100; a \
                    Tenant of another namespace Ready within a twentieth of the time; never more than three connections",
        check: many,
    }]
}

const TENANTS: usize = 1_000;
/// The number of Tenants in a small batch. Comparing it with a batch of `TENANTS` shows whether the cost per Tenant grows
/// with the batch size.
const FEW: usize = 100;
const MAX_REQUESTS_EACH: f64 = 38.0;
/// The number of concurrent `psql` clients. The controller works with as many connections, and has one more to test logins.
const CONNECTIONS: usize = 2;
/// How often the controller's metrics are polled. Keep this slow: each scrape uses controller CPU time, which inflates the
/// cost per Tenant.
pub(super) const SCRAPE_INTERVAL: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_mins(10);

/// Builds the `psql` script that creates one role and its database. The script connects as the administrator, and ends with
/// a test login as the new role.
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

/// Creates the Instance for `server`, and waits until it is Ready.
pub(super) fn register(cluster: &Cluster, server: &PostgreSql) {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "h2", "namespace": names::NAMESPACE},
        "stringData": {"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority}});
    cluster.covenant.plane.kubectl_with_input(&["apply", "-f", "-"], &secret.to_string()).success();
    let spec = json!({"endpoint": {"host": "localhost", "hostaddr": "127.0.0.1", "port": server.port},
        "adminCredentialRef": {"name": "h2"}});
    let instance = object(Kind::PostgreSQLInstance, "", "h2", &spec);
    cluster
        .wait(cluster.rest.post(&collection(Kind::PostgreSQLInstance, ""), &instance))
        .success("an Instance");
    cluster
        .covenant
        .plane
        .kubectl(&["wait", "--for=condition=Ready", "postgresqlinstance/h2", "--timeout=60s"])
        .success();
}

/// Creates `count` Tenants, named `<namespace>0`, `<namespace>1` and so on.
pub(super) fn create(cluster: &Cluster, namespace: &str, count: usize) {
    let tenants = collection(Kind::PostgreSQLTenant, namespace);
    let spec = json!({"provision": {"instanceRef": {"name": "h2"}}});
    let user = |user: usize| {
        let (tenants, spec) = (&tenants, &spec);
        async move {
            for number in (user..count).step_by(16) {
                let tenant = object(Kind::PostgreSQLTenant, namespace, &format!("{namespace}{number}"), spec);
                cluster.rest.post(tenants, &tenant).await.success("a Tenant");
            }
        }
    };
    cluster.wait(join_all((0..16).map(user)));
}

/// Samples the number of Covenant's PostgreSQL connections every second until `is_over` is set. Returns the maximum.
fn most_connections(server: &PostgreSql, is_over: &AtomicBool) -> usize {
    let most = AtomicUsize::new(0);
    while !is_over.load(Ordering::Relaxed) {
        let count = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'covenant'";
        let count = server.psql("postgres", count).success().trim().parse().unwrap();
        most.fetch_max(count, Ordering::Relaxed);
        std::thread::sleep(Duration::from_secs(1));
    }
    most.into_inner()
}

/// What a batch of Tenants has cost until all were Ready.
struct Cost {
    time: Duration,
    controller_cpu: Duration,
    api_server_cpu: Duration,
    etcd_cpu: Duration,
    /// The requests of all clients of the API server.
    requests: u32,
}

impl Cost {
    fn of(cluster: &Cluster, work: impl FnOnce()) -> Self {
        let requests_before = requests(cluster);
        let pids = ["covenant-controller", "kube-apiserver", "etcd"].map(|program| cluster.pid(program));
        let (before, begun) = (pids.map(|pid| (pid, cpu(pid))), Instant::now());
        work();
        let time = begun.elapsed();
        let [controller_cpu, api_server_cpu, etcd_cpu] =
            before.map(|(pid, before)| cpu(pid).saturating_sub(before));
        Self { time, controller_cpu, api_server_cpu, etcd_cpu, requests: requests(cluster) - requests_before }
    }

    fn time_without_control_plane(&self) -> Duration {
        let cores = u32::try_from(std::thread::available_parallelism().unwrap().get()).unwrap();
        self.time.saturating_sub((self.api_server_cpu + self.etcd_cpu) / cores)
    }
}

fn requests(cluster: &Cluster) -> u32 {
    let metrics = cluster.covenant.plane.kubectl(&["get", "--raw=/metrics"]).success();
    let series = metrics.lines().filter(|line| line.starts_with("apiserver_request_total{"));
    series.map(|line| line.rsplit_once(' ').unwrap().1.parse::<u32>().unwrap()).sum()
}

fn many(_: &Rig) -> Outcome {
    let server = postgresql::start(*postgresql::majors().last().unwrap(), "");
    on_own_cluster(&[], |cluster| {
        for namespace in ["few", "many", "neighbour"] {
            cluster.namespace(namespace);
        }
        with_controller_at(cluster, "warn", |port| measure(cluster, &server, port)).0
    })
}

fn measure(cluster: &Cluster, server: &PostgreSql, port: u16) -> Outcome {
    until_leading(port);
    register(cluster, server);
    let ready = || {
        let text = ask(port, "/metrics").unwrap_or_default().1;
        let count = |line: &str| line.strip_prefix("covenant_tenants{phase=\"Ready\"}")?.trim().parse().ok();
        text.lines().find_map(count).unwrap_or(0_usize)
    };
    let until_ready = |count: usize| {
        let are_ready = || {
            std::thread::sleep(SCRAPE_INTERVAL);
            (ready() == count).then_some(())
        };
        eventually_within(TIMEOUT, "all Tenants are Ready", are_ready, String::new);
    };
    let few = Cost::of(cluster, || {
        create(cluster, "few", FEW);
        until_ready(FEW);
    });
    let (is_over, mut waited) = (AtomicBool::new(false), Duration::MAX);
    let (many, connections) = std::thread::scope(|scope| {
        let connections = scope.spawn(|| most_connections(server, &is_over));
        let many = Cost::of(cluster, || {
            create(cluster, "many", TENANTS);
            waited = neighbour_waits(cluster);
            until_ready(FEW + TENANTS + 1);
        });
        is_over.store(true, Ordering::Relaxed);
        (many, connections.join().unwrap())
    });
    let psql = by_psql(server);

    let [tenants, few_tenants] = [TENANTS, FEW].map(|count| u32::try_from(count).unwrap());
    let Cost { time, controller_cpu, api_server_cpu, etcd_cpu, requests } = many;
    let [ratio, own_ratio] =
        [time, many.time_without_control_plane()].map(|time| time.div_duration_f64(psql));
    let requests_each = f64::from(requests) / f64::from(tenants);
    let growth = (controller_cpu / tenants).div_duration_f64(few.controller_cpu / few_tenants);
    let figure = format!(
        "{TENANTS} Ready in {time:.1?}, {ratio:.2} times psql's {psql:.1?}, {own_ratio:.2} without the control plane; \
         {requests_each:.1} requests each; CPU: controller {controller_cpu:.1?} (for each {growth:.2} times that at {FEW}), API \
         server {api_server_cpu:.1?}, etcd {etcd_cpu:.1?}; the neighbour waited {waited:.1?}; {connections} connections"
    );
    let is_cheap =
        requests_each <= MAX_REQUESTS_EACH && controller_cpu <= api_server_cpu.mul_f64(0.3) && growth <= 1.25;
    Outcome::of(
        own_ratio <= 1.75 && is_cheap && waited <= time / 20 && connections <= CONNECTIONS + 1,
        figure,
    )
}

/// Creates one Tenant in the namespace `neighbour`, and returns how long it takes to become Ready.
pub(super) fn neighbour_waits(cluster: &Cluster) -> Duration {
    let begun = Instant::now();
    create(cluster, "neighbour", 1);
    let path = format!("{}/neighbour0", collection(Kind::PostgreSQLTenant, "neighbour"));
    let is_ready = || {
        let tenant = cluster.wait(cluster.rest.get(&path)).success("the Tenant");
        (tenant["status"]["phase"] == "Ready").then_some(())
    };
    eventually_within(TIMEOUT, "the neighbour is Ready", is_ready, String::new);
    begun.elapsed()
}
