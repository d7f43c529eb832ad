//! Creates many Tenants at once, and measures the time and cost of binding each to a Database. Runs the real webhook and
//! controller binaries.

use std::time::{Duration, Instant};

use covenant::api::Kind;
use futures::future::join_all;
use harness::audit::{self, audit};
use harness::eventually;
use harness::health::ask;
use serde_json::{Value, json};

use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, object, on_own_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::holds_within;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "binding",
        id: "H1",
        class: Class::Medium,
        pass_line: "1,000 Tenants made at once by 16 users: all bound in <= 15 times what making them takes without a controller, \
                    <= 6 writes to Tenant and Database each",
        check: many,
    }]
}

const TENANTS: usize = 1_000;
/// How many clients create Tenants concurrently.
const USERS: usize = 16;
/// Binding a Tenant takes about twelve requests, and making it takes one.
const MAX_RATIO: f64 = 15.0;
/// A generous timeout, so that a slow machine still produces a measurement.
const TIMEOUT: Duration = Duration::from_mins(10);
const NAMESPACE: &str = "many";

/// Reads counters from the controller's metrics endpoint on this port.
struct Counts(u16);

impl Counts {
    /// Sums the values of all series for which `matches` returns true.
    fn sum(&self, matches: impl Fn(&str) -> bool) -> usize {
        let text = ask(self.0, "/metrics").unwrap_or_default().body;
        let values =
            text.lines().filter_map(|line| line.rsplit_once(' ')).filter(|(series, _)| matches(series));
        values.filter_map(|(_, value)| value.parse::<usize>().ok()).sum()
    }

    fn bound(&self) -> usize {
        self.sum(|series| series == "covenant_tenants{phase=\"Bound\"}")
    }

    /// Counts the controller's writes to Tenants and Databases, from the metric `covenant_binding_steps_total`. That metric
    /// also counts writes to Leases. Their series contain `Claim`, and are skipped.
    fn writes(&self) -> usize {
        self.sum(|series| {
            series.starts_with("covenant_binding_steps_total")
                && series.contains("result=\"done\"")
                && !series.contains("Claim")
        })
    }

    fn reconciles(&self) -> usize {
        self.sum(|series| {
            series.starts_with("covenant_reconcile_seconds_count") && series.contains("kind=\"PostgreSQL")
        })
    }
}

/// Polls until `holds` returns true. Returns an error on timeout.
fn within(timeout: Duration, holds: impl Fn() -> bool) -> Result<(), String> {
    if !holds_within(timeout, Duration::from_millis(50), holds) {
        return Err(format!("not within {} s", timeout.as_secs()));
    }
    Ok(())
}

/// Counts the controller's API requests so far, from the audit log.
fn requests(cluster: &Cluster) -> usize {
    let events = audit(&cluster.covenant.cluster);
    events.iter().filter(|event| event.user_agent.starts_with("covenant-controller")).count()
}

fn create_tenants(cluster: &Cluster) {
    let tenants = collection(Kind::PostgreSQLTenant, NAMESPACE);
    let spec = json!({"provision": {"instanceRef": {"name": "main"}}});
    let user = |user: usize| {
        let (tenants, spec) = (&tenants, &spec);
        async move {
            for number in (user..TENANTS).step_by(USERS) {
                let tenant = object(Kind::PostgreSQLTenant, NAMESPACE, &format!("shop{number}"), spec);
                cluster.rest.post(tenants, &tenant).await.success("a Tenant");
            }
        }
    };
    cluster.block_on(join_all((0..USERS).map(user)));
}

/// How long the API server and the webhook alone need to store the Tenants.
fn time_without_controller() -> Duration {
    on_own_cluster(&audit::FLAGS, |cluster| {
        cluster.namespace(NAMESPACE);
        let begun = Instant::now();
        create_tenants(cluster);
        begun.elapsed()
    })
}

fn many(_: &Rig) -> Outcome {
    let baseline = time_without_controller();
    on_own_cluster(&audit::FLAGS, |cluster| {
        cluster.namespace(NAMESPACE);
        let spec = json!({
            "endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"},
            "adminCredentialRef": {"name": "admin"},
        });
        let instance: Value = object(Kind::PostgreSQLInstance, "", "main", &spec);
        cluster
            .block_on(cluster.rest.post(&collection(Kind::PostgreSQLInstance, ""), &instance))
            .success("an Instance");
        let (outcome, _) = with_controller_at(cluster, "warn", |port| {
            until_leading(port);
            eventually("it has seen everything", || {
                ask(port, "/readyz").filter(|response| response.code == 200)
            });
            let counts = Counts(port);
            let (writes, reconciles, requests_before) =
                (counts.writes(), counts.reconciles(), requests(cluster));
            let begun = Instant::now();
            create_tenants(cluster);
            let all = within(TIMEOUT, || counts.bound() == TENANTS);
            let took = begun.elapsed();
            let writes = counts.writes() - writes;
            let ratio = took.div_duration_f64(baseline);
            let figure = format!(
                "{} bound in {:.1} s, {ratio:.1} times the {baseline:.1?} to make them; \
                 {writes} writes, {} requests, {} passes",
                counts.bound(),
                took.as_secs_f64(),
                requests(cluster) - requests_before,
                counts.reconciles() - reconciles,
            );
            Outcome::of(all.is_ok() && ratio <= MAX_RATIO && writes <= 6 * TENANTS, figure)
        });
        outcome
    })
}
