//! Measures how long it takes to provision databases for many Tenants, compared with running the same SQL in `psql`.
//!
//! Here the API server and etcd share the cores with PostgreSQL, which they do not in a real cluster. So the limit on time
//! leaves out their share, and a limit on requests keeps Covenant from giving them more work.

mod cost;
mod psql;
mod single;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use covenant::api::{Kind, names};
use covenant::controlplane::postgresql::PostgreSql;
use futures::future::join_all;
use harness::health::has_metric_line;
use harness::{Finished as _, eventually_within, postgresql};
use serde_json::json;

use self::cost::Cost;
use self::psql::Baseline;
use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, object, on_own_cluster};
use crate::figures::{memory, mib};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::poll_slowly;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "provisioning",
        id: "H2",
        class: Class::Medium,
        pass_line: "1,000 Tenants created at once: all Ready in at most 1.75 times what psql needs for the same statements over two \
                    connections, logins included, without the control plane's share; at most 36 API requests and 1.25 \
                    logins each; the controller uses at most 0.405 times the CPU time of psql and its PostgreSQL (0.58 without \
                    SHA instructions), and for each Tenant 1.25 times that at 100, in the best of three runs; a Tenant of another \
                    namespace Ready within a twentieth of the time; at most three connections, and one more while a session is \
                    replaced; a single Tenant costs at most 16 reads and 16 writes",
        check,
    }]
}

const TENANTS: usize = 1_000;
/// The number of Tenants in a small batch. Comparing it with a batch of `TENANTS` shows whether the cost per Tenant grows
/// with the batch size.
const FEW: usize = 100;
const MAX_REQUESTS_EACH: f64 = 36.0;
const MAX_LOGINS_EACH: f64 = 1.25;
/// The controller's CPU time, against that of `psql` and PostgreSQL together.
const MAX_CPU_RATIO: f64 = 0.405;
/// Hashing passwords is a larger part of the controller's work than of the baseline's, so slow hashing raises the ratio.
const MAX_CPU_RATIO_WITHOUT_SHA: f64 = 0.58;
/// The controller's CPU time for each of `TENANTS`, against that for each of `FEW`.
const MAX_GROWTH: f64 = 1.25;
const GROWTH_RUNS: usize = 3;
/// One connection tests logins. An inspection opens another before it closes the session that it replaces.
const MAX_CONNECTIONS: usize = CONNECTIONS + 2;
const MAX_SINGLE_READS: usize = 16;
const MAX_SINGLE_WRITES: usize = 16;
/// The number of concurrent `psql` clients. The controller creates databases with as many connections.
const CONNECTIONS: usize = 2;
/// How often the controller's metrics are polled. Keep this slow: each scrape uses controller CPU time, which inflates the
/// cost per Tenant.
pub(super) const SCRAPE_INTERVAL: Duration = Duration::from_millis(500);
const TIMEOUT: Duration = Duration::from_mins(10);

/// Creates the Instance for `server`, and waits until it is Ready.
pub(super) fn register(cluster: &Cluster, server: &PostgreSql) {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "h2", "namespace": names::NAMESPACE},
        "stringData": {"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority}});
    cluster.covenant.cluster.kubectl_with_input(&["apply", "-f", "-"], &secret.to_string()).success();
    let spec = json!({"endpoint": {"host": "localhost", "hostaddr": "127.0.0.1", "port": server.port},
        "adminCredentialRef": {"name": "h2"}});
    let instance = object(Kind::PostgreSQLInstance, "", "h2", &spec);
    cluster
        .block_on(cluster.rest.post(&collection(Kind::PostgreSQLInstance, ""), &instance))
        .success("an Instance");
    cluster
        .covenant
        .cluster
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
    cluster.block_on(join_all((0..16).map(user)));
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

/// Waits until the controller that serves metrics on `port` counts this many Ready Tenants.
pub(super) fn until_ready(port: u16, count: usize) {
    let wanted = format!("covenant_tenants{{phase=\"Ready\"}} {count}");
    poll_slowly(TIMEOUT, SCRAPE_INTERVAL, &wanted, || has_metric_line(port, &wanted));
}

fn max_cpu_ratio() -> f64 {
    let processor = std::fs::read_to_string("/proc/cpuinfo").unwrap();
    // The flag is `sha_ni` on x86-64, and `sha2` on Arm.
    let has_sha = processor.split_whitespace().any(|flag| flag == "sha_ni" || flag == "sha2");
    if has_sha { MAX_CPU_RATIO } else { MAX_CPU_RATIO_WITHOUT_SHA }
}

fn start_server() -> PostgreSql {
    postgresql::start(*postgresql::majors().last().unwrap(), "log_connections = on")
}

fn check(_: &Rig) -> Outcome {
    let [reads, writes] = single::requests();
    let ((holds, figure), growth) = after_burst(|burst| (against_psql(burst), burst.growth()));
    let mut growths = vec![growth];
    let is_linear = |growths: &[f64]| growths.iter().any(|growth| *growth <= MAX_GROWTH);
    // The best run counts, so further ones could not change a pass. Each takes minutes.
    while growths.len() < GROWTH_RUNS && !is_linear(&growths) {
        growths.push(after_burst(Burst::growth));
    }
    Outcome::of(
        holds && is_linear(&growths) && reads <= MAX_SINGLE_READS && writes <= MAX_SINGLE_WRITES,
        format!(
            "{figure}; the controller's CPU time for each against that at {FEW}, by run: {growths:.2?}; a single Tenant: {reads} \
             reads, {writes} writes"
        ),
    )
}

/// The measurements of a small batch, and of the large one that follows it.
struct Burst {
    few: Cost,
    many: Cost,
    /// The time until the Tenant of another namespace was Ready.
    waited: Duration,
    connections: usize,
    /// The controller's peak memory in MiB.
    peak: f64,
}

impl Burst {
    fn growth(&self) -> f64 {
        let [many, few] = [TENANTS, FEW].map(|count| u32::try_from(count).unwrap());
        (self.many.controller_cpu / many).div_duration_f64(self.few.controller_cpu / few)
    }
}

/// Runs a burst on new servers, and calls `evaluate` while they still run.
fn after_burst<T>(evaluate: impl FnOnce(&Burst) -> T) -> T {
    let server = start_server();
    on_own_cluster(&[], |cluster| {
        for namespace in ["few", "many", "neighbour"] {
            cluster.namespace(namespace);
        }
        with_controller_at(cluster, "warn", |port| evaluate(&burst(cluster, &server, port))).0
    })
}

fn burst(cluster: &Cluster, server: &PostgreSql, port: u16) -> Burst {
    until_leading(port);
    register(cluster, server);
    let few = Cost::of(cluster, server, || {
        create(cluster, "few", FEW);
        until_ready(port, FEW);
    });
    let (is_over, mut waited) = (AtomicBool::new(false), Duration::MAX);
    let (many, connections) = std::thread::scope(|scope| {
        let connections = scope.spawn(|| most_connections(server, &is_over));
        let many = Cost::of(cluster, server, || {
            create(cluster, "many", TENANTS);
            waited = neighbour_waits(cluster);
            until_ready(port, FEW + TENANTS + 1);
        });
        is_over.store(true, Ordering::Relaxed);
        (many, connections.join().unwrap())
    });
    let peak = mib(memory(cluster.pid("covenant-controller"), "VmHWM"));
    Burst { few, many, waited, connections, peak }
}

/// Returns whether a burst keeps all limits but that on growth, and the measurements.
fn against_psql(burst: &Burst) -> (bool, String) {
    let Burst { ref many, waited, connections, peak, .. } = *burst;
    let Baseline { time: psql, psql_cpu, server_cpu } = Baseline::measure(TENANTS);

    let tenants = u32::try_from(TENANTS).unwrap();
    let Cost { time, controller_cpu, requests, logins, .. } = *many;
    let [ratio, own_ratio] =
        [time, many.time_without_control_plane()].map(|time| time.div_duration_f64(psql));
    assert!(logins >= tenants, "logins are not counted");
    let [requests_each, logins_each] = [requests, logins].map(|count| f64::from(count) / f64::from(tenants));
    let cpu_ratio = controller_cpu.div_duration_f64(psql_cpu + server_cpu);
    let figure = format!(
        "{TENANTS} Ready in {time:.1?}, {ratio:.2} times psql's {psql:.1?}, {own_ratio:.2} without the control plane; \
         {requests_each:.1} requests and {logins_each:.2} logins each; CPU: {}; the controller's is {cpu_ratio:.3} times that of \
         psql ({psql_cpu:.1?}) and its PostgreSQL ({server_cpu:.1?}); {peak:.0} MiB at most; the neighbour waited \
         {waited:.1?}; {connections} connections",
        many.cpu_figure()
    );
    let is_prompt = own_ratio <= 1.75 && waited <= time / 20;
    let keeps_counts = requests_each <= MAX_REQUESTS_EACH
        && logins_each <= MAX_LOGINS_EACH
        && connections <= MAX_CONNECTIONS;
    (is_prompt && keeps_counts && cpu_ratio <= max_cpu_ratio(), figure)
}

/// Creates one Tenant in the namespace `neighbour`, and returns how long it takes to become Ready.
pub(super) fn neighbour_waits(cluster: &Cluster) -> Duration {
    let begun = Instant::now();
    create(cluster, "neighbour", 1);
    let path = format!("{}/neighbour0", collection(Kind::PostgreSQLTenant, "neighbour"));
    let is_ready = || {
        let tenant = cluster.block_on(cluster.rest.get(&path)).success("the Tenant");
        (tenant["status"]["phase"] == "Ready").then_some(())
    };
    eventually_within(TIMEOUT, "the neighbour is Ready", is_ready, String::new);
    begun.elapsed()
}
