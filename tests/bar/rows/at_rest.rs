//! Measures what Tenants cost while nothing changes: logins, writes to the API server, and the controller's CPU time.
//!
//! `COVENANT_BAR_BASELINE` is the absolute path of another `covenant-controller`, which then runs on the same objects.

use std::time::{Duration, Instant};

use covenant::api::Kind;
use covenant::controlplane::postgresql::PostgreSql;
use harness::health::metric;
use harness::{Finished as _, postgresql};
use serde_json::json;

use super::provisioning::{SCRAPE_INTERVAL, create, register};
use super::security::{until_leading, with_controller_at, with_controller_binary};
use crate::cluster::{Cluster, collection, object, on_own_cluster};
use crate::figures::{cpu, size};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::poll_slowly;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "at-rest",
        id: "H6",
        class: Class::Nightly,
        pass_line: "1,000 Tenants on one server, 300 of them owners, writers and readers: logins are tested, at most two a second \
                    with the administrator's; no write to the API server; no more CPU time than COVENANT_BAR_BASELINE, if set",
        check,
    }]
}

const TIMEOUT: Duration = Duration::from_mins(20);
/// How long after its last check a login is tested again.
const INTERVAL: Duration = Duration::from_mins(5);
/// Enough for an inspection to see the last new grant, and for the checks that follow.
const SETTLING: Duration = Duration::from_secs(90);

fn create_group(cluster: &Cluster, number: u32) {
    let grant = |guest: &str, access: &str| json!({"tenantRef": {"name": format!("{guest}{number}")}, "access": access});
    let guest = json!({"delivery": {"database": format!("owner{number}")}});
    let owner = json!({"grants": [grant("writer", "ReadWrite"), grant("reader", "ReadOnly")]});
    for (name, mut spec) in [("owner", owner), ("writer", guest.clone()), ("reader", guest)] {
        spec["provision"] = json!({"instanceRef": {"name": "h2"}});
        let tenant = object(Kind::PostgreSQLTenant, "rest", &format!("{name}{number}"), &spec);
        cluster
            .block_on(cluster.rest.post(&collection(Kind::PostgreSQLTenant, "rest"), &tenant))
            .success("a Tenant");
    }
}

/// Counts the writes to Covenant's kinds, Secrets and Events. The leader's Lease is renewed all the time, and the
/// test request to the webhook is a dry run.
fn writes(cluster: &Cluster) -> u32 {
    let metrics = cluster.covenant.cluster.kubectl(&["get", "--raw=/metrics"]).success();
    let write = r#"apiserver_request_total\{.*\bdry_run="".*\bresource="(?:postgresql\w+|secrets|events)".*verb="(?:POST|PUT|PATCH|APPLY|DELETE)".* (\d+)"#;
    let write = regex::Regex::new(write).unwrap();
    write.captures_iter(&metrics).map(|found| found[1].parse::<u32>().unwrap()).sum()
}

fn logins(server: &PostgreSql, user: &str) -> u32 {
    server.log().matches(&format!("connection authorized: user={user}")).count().try_into().unwrap()
}

struct Cost {
    logins_a_second: f64,
    tenant_logins: u32,
    writes: u32,
    cpu: Duration,
}

impl Cost {
    fn measure(cluster: &Cluster, server: &PostgreSql, time: Duration) -> Self {
        let pid = cluster.pid("covenant-controller");
        let writes_before = writes(cluster);
        assert!(writes_before > 0, "writes are not counted");
        let begun = Instant::now();
        let [all_before, admin_before] = ["", &server.administrator].map(|user| logins(server, user));
        let cpu_before = cpu(pid);
        std::thread::sleep(time);
        let admin = logins(server, &server.administrator) - admin_before;
        let all = logins(server, "") - all_before;
        Self {
            logins_a_second: f64::from(all) / begun.elapsed().as_secs_f64(),
            tenant_logins: all - admin,
            cpu: cpu(pid).saturating_sub(cpu_before),
            writes: writes(cluster) - writes_before,
        }
    }

    fn figure(&self) -> String {
        let Self { logins_a_second, tenant_logins, writes, cpu } = self;
        format!(
            "{logins_a_second:.2} logins a second, {tenant_logins} of Tenants, {writes} writes, {cpu:.2?} of CPU"
        )
    }
}

fn check(_: &Rig) -> Outcome {
    let tenants = size("COVENANT_TEST_TENANTS", 1_000);
    let time = Duration::from_secs(size("COVENANT_TEST_IDLE_SECONDS", 300).into());
    let groups = tenants / 10;
    let plain = tenants - 3 * groups;
    let server = &postgresql::start(*postgresql::majors().last().unwrap(), "log_connections = on");
    on_own_cluster(&[], |cluster| {
        cluster.namespace("rest");
        let (cost, _) = with_controller_at(cluster, "info", |port| {
            until_leading(port);
            register(cluster, server);
            let begun = Instant::now();
            (0..groups).for_each(|number| create_group(cluster, number));
            create(cluster, "rest", plain.try_into().unwrap());
            poll_slowly(TIMEOUT, SCRAPE_INTERVAL, "all are Ready", || {
                metric(port, "covenant_tenants{phase=\"Ready\"}") >= f64::from(tenants)
            });
            std::thread::sleep(SETTLING);
            let before = logins(server, "rest");
            poll_slowly(TIMEOUT, SCRAPE_INTERVAL, "the routine checks begin", || {
                logins(server, "rest") > before
            });
            assert!(begun.elapsed() >= INTERVAL, "a login was tested again too early");
            Cost::measure(cluster, server, time)
        });
        let figure = format!("{tenants} Tenants for {time:?}: {}", cost.figure());
        let holds = cost.tenant_logins > 0 && cost.logins_a_second <= 2.0 && cost.writes == 0;
        let Ok(binary) = std::env::var("COVENANT_BAR_BASELINE") else { return Outcome::of(holds, figure) };
        let before = logins(server, "rest");
        let (baseline, _) = with_controller_binary(cluster, &binary, "info", |_| {
            poll_slowly(TIMEOUT, SCRAPE_INTERVAL, "the first checks are done", || {
                logins(server, "rest") >= before + plain
            });
            std::thread::sleep(SETTLING);
            Cost::measure(cluster, server, time)
        });
        Outcome::of(holds && cost.cpu <= baseline.cpu, format!("{figure}; baseline: {}", baseline.figure()))
    })
}
