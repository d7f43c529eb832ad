//! Times a revocation beside other work on its server, against one on an idle server. All cases share a cluster and a server.

mod distant;
mod leak;

use std::time::Duration;

use covenant::api::Kind;
use covenant::controlplane::Signal;
use covenant::controlplane::postgresql::PostgreSql;
use harness::postgresql::Paused;
use harness::{Finished as _, PATIENCE, postgresql, wait_until};
use serde_json::json;

use self::leak::Leak;
use super::provisioning::{create, register, until_ready};
use super::security::{until_leading, with_controller_at};
use crate::cluster::{collection, on_own_cluster};
use crate::figures::size;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "revocation",
        id: "H9",
        class: Class::Medium,
        pass_line: "from the request until the old sessions are gone and the Secret works, best of three, against an idle server with \
                    one session (counted as at least a second): at most 2 times beside three drops that hang; 10 times beside \
                    300 new Tenants, or their checks after a restart; with 200 sessions, 2 times plus twice what psql needs to \
                    end them; beside eight clients that reconnect over a round trip of 250 ms, each of 30 revocations at most \
                    3 times, and no session survives",
        check,
    }]
}

const ROUNDS: usize = 3;
const DROPS: usize = 3;
const SESSIONS: usize = 200;
const MIN_BASELINE: Duration = Duration::from_secs(1);

fn check(_: &Rig) -> Outcome {
    let settings = format!("log_connections = on\nmax_connections = {}", SESSIONS + 20);
    let server = postgresql::start(*postgresql::majors().last().unwrap(), &settings);
    // The controller uses TLS, but this check's own client has none.
    server.write("pg_hba.conf", "host all all 127.0.0.1/32 scram-sha-256\n").unwrap();
    server.restart().unwrap();
    on_own_cluster(&[], |cluster| {
        with_controller_at(cluster, "warn", |port| measure(&Leak::new(cluster, &server), port)).0
    })
}

fn measure(leak: &Leak<'_>, port: u16) -> Outcome {
    let cluster = leak.cluster;
    let tenants = size("COVENANT_TEST_TENANTS", 300) as usize;
    until_leading(port);
    register(cluster, leak.server);
    create(cluster, &cluster.namespace(leak::NAMESPACE), 1);
    create(cluster, &cluster.namespace("dropped"), DROPS);
    until_ready(port, 1 + DROPS);

    let idle = best(|| leak.revoke(&leak.open(1)));
    let crowded = best(|| leak.revoke(&leak.open(SESSIONS)));
    let psql = best(|| leak.end_with_psql(&leak.open(SESSIONS)));
    let distant = distant::revocations(leak, size("COVENANT_TEST_ROUNDS", 30) as usize);
    let survived = distant.iter().filter(|revocation| revocation.has_survivor).count();
    let slowest = distant.iter().map(|revocation| revocation.time).max().unwrap();
    let drops = beside_drops(leak);
    let burst = beside_new_tenants(leak, tenants);
    until_ready(port, 1 + tenants);
    let restart = best(|| after_restart(leak, tenants));

    let baseline = idle.max(MIN_BASELINE);
    let cases = [
        (format!("beside {DROPS} drops"), drops, baseline * 2),
        (format!("beside {tenants} new Tenants"), burst, baseline * 10),
        ("beside their checks".to_owned(), restart, baseline * 10),
        (format!("with {SESSIONS} sessions"), crowded, (baseline + psql) * 2),
        (format!("slowest beside {} distant clients", distant::CLIENTS), slowest, baseline * 3),
    ];
    let holds = survived == 0 && cases.iter().all(|(_, time, limit)| time <= limit);
    let figures = cases.map(|(case, time, limit)| format!("{case} {time:.2?} (limit {limit:.2?})"));
    let survivors = format!("a session survived {survived} of {} revocations", distant.len());
    Outcome::of(
        holds,
        format!(
            "idle {idle:.2?}; {}; {survivors}; psql ends {SESSIONS} sessions in {psql:.2?}",
            figures.join("; ")
        ),
    )
}

fn best(round: impl FnMut() -> Duration) -> Duration {
    std::iter::repeat_with(round).take(ROUNDS).min().unwrap()
}

fn beside_drops(leak: &Leak<'_>) -> Duration {
    let cluster = leak.cluster;
    let databases = collection(Kind::PostgreSQLDatabase, "");
    // DROP DATABASE waits for a checkpoint.
    let checkpointer = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'";
    let paused = Paused::new(&[leak.server.psql("postgres", checkpointer).success().trim().to_owned()]);
    for number in 0..DROPS {
        let path = format!("{}/dropped{number}", collection(Kind::PostgreSQLTenant, "dropped"));
        let tenant = cluster.block_on(cluster.rest.get(&path)).success("a Tenant");
        let database = format!("{databases}/{}", tenant["status"]["databaseRef"]["name"].as_str().unwrap());
        cluster
            .block_on(cluster.rest.patch(&database, &json!({"spec": {"reclaimPolicy": "Delete"}})))
            .success("a policy");
        cluster.block_on(cluster.rest.delete(&path)).success("a deletion");
    }
    let time = best(|| {
        // The third waits for one of their connections.
        wait_until("two drops hang", || {
            leak.count_sessions("state = 'active' AND query ~ '^DROP DATABASE'") >= 2
        });
        leak.revoke(&leak.open(1))
    });
    drop(paused);
    wait_until("the drops are complete", || {
        cluster.block_on(cluster.rest.get(&databases)).success("a list")["items"].as_array().unwrap().len()
            == 1
    });
    time
}

/// The rounds share one burst. A revocation that waits for it would leave the next an idle server, so a round counts only if
/// it begins in the first half.
fn beside_new_tenants(leak: &Leak<'_>, tenants: usize) -> Duration {
    create(leak.cluster, &leak.cluster.namespace("many"), tenants);
    wait_until("the burst has reached the server", || {
        leak.server
            .psql("postgres", "SELECT count(*) FROM pg_database WHERE datname ~ '^many'")
            .success()
            .trim()
            != "0"
    });
    let mut times = Vec::new();
    while times.len() < ROUNDS && tested_logins(leak.server) <= tenants / 2 {
        times.push(leak.revoke(&leak.open(1)));
    }
    times.into_iter().min().expect("half of the Tenants were verified before the first request")
}

fn after_restart(leak: &Leak<'_>, tenants: usize) -> Duration {
    let processes = leak.cluster.covenant.cluster.processes();
    let sessions = leak.open(1);
    processes.stop("controller", Signal::TERM, PATIENCE).unwrap();
    let before = tested_logins(leak.server);
    processes.start_again("controller").unwrap();
    wait_until("the checks have begun", || tested_logins(leak.server) > before);
    assert!(
        tested_logins(leak.server) - before <= tenants / 2,
        "half of the checks were over before the request"
    );
    leak.revoke(&sessions)
}

/// How often the controller has logged in as a Tenant of the burst.
fn tested_logins(server: &PostgreSql) -> usize {
    server.log().matches("connection authorized: user=many").count()
}
