//! Measures the first grant on a database with many tables, compared with running the same SQL in `psql`.
//!
//! `COVENANT_TEST_TABLES` replaces the number of tables.

use std::sync::mpsc::{TryRecvError, channel};
use std::time::{Duration, Instant};

use covenant::api::Kind;
use covenant::controlplane::postgresql::{PostgreSql, newest};
use harness::{Finished as _, postgresql};
use serde_json::{Value, json};

use super::provisioning::{create, neighbour_waits, register};
use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, on_own_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::waiting::poll_slowly;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "sharing",
        id: "H5",
        class: Class::Medium,
        pass_line: "a first grant on 10,000 tables with sequences: Active in at most 3 times what psql needs for the same \
                    statements, with no table missed; meanwhile no migration fails, and another Tenant becomes Ready",
        check: first_grant,
    }]
}

const TABLES: usize = 10_000;
/// How many tables one transaction creates or one migration run alters. The server limits the locks of a transaction.
const BATCH: usize = 100;
const MAX_RATIO: f64 = 3.0;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_mins(10);

const NAMESPACE: &str = "team";
/// The names of the two Tenants, and of their databases and roles.
const OWNER: &str = "team0";
const GUEST: &str = "team1";
/// The database that `psql` shares, and its role.
const BY_HAND: &str = "by_hand";

fn first_grant(_: &Rig) -> Outcome {
    let tables = std::env::var("COVENANT_TEST_TABLES")
        .map_or(TABLES, |count| count.parse().expect("COVENANT_TEST_TABLES"));
    let server = postgresql::start(newest(), "");
    on_own_cluster(&[], |cluster| {
        for namespace in [NAMESPACE, "neighbour"] {
            cluster.namespace(namespace);
        }
        let run = |port| {
            until_leading(port);
            measure(cluster, &server, tables)
        };
        with_controller_at(cluster, "warn", run).0
    })
}

fn measure(cluster: &Cluster, server: &PostgreSql, tables: usize) -> Outcome {
    register(cluster, server);
    create(cluster, NAMESPACE, 2);
    cluster
        .covenant
        .cluster
        .kubectl(&["wait", "--for=condition=Ready", "pgt", "--all", "-n", NAMESPACE, "--timeout=60s"])
        .success();
    create_tables(server, OWNER, tables);

    let path = |name: &str| format!("{}/{name}", collection(Kind::PostgreSQLTenant, NAMESPACE));
    let edit = |name: &str, spec: Value| {
        cluster.block_on(cluster.rest.patch(&path(name), &json!({"spec": spec}))).success(name)
    };
    let is_active = || {
        cluster.block_on(cluster.rest.get(&path(OWNER))).success(OWNER)["status"]["grants"][0]["state"]
            == "Active"
    };
    edit(GUEST, json!({"delivery": {"database": OWNER}}));
    let mut neighbour = None;
    let (took, migrations) = beside_migrations(server, OWNER, tables, || {
        edit(OWNER, json!({"grants": [{"tenantRef": {"name": GUEST}, "access": "ReadOnly"}]}));
        poll_slowly(TIMEOUT, POLL_INTERVAL, "the first table is granted", || {
            server.psql(OWNER, &count_tables("relacl IS NOT NULL")).success().trim() != "0"
        });
        neighbour = Some((neighbour_waits(cluster), !is_active()));
        poll_slowly(TIMEOUT, POLL_INTERVAL, "the grant is Active", is_active);
    });
    let (waited, is_neighbour_first) = neighbour.unwrap();
    let missed = server
        .psql(OWNER, &count_tables(&format!("NOT has_table_privilege('{GUEST}', oid, 'SELECT')")))
        .success();
    let missed = missed.trim();

    let psql = by_psql(server, tables);
    let ratio = took.div_duration_f64(psql);
    let figure = format!(
        "{tables} tables shared in {took:.1?}, {ratio:.2} times psql's {psql:.1?}; {missed} missed; {} of {} migrations failed; \
         the neighbour was Ready in {waited:.1?}, {} the grant",
        migrations.failed,
        migrations.total,
        if is_neighbour_first { "before" } else { "after" }
    );
    Outcome::of(ratio <= MAX_RATIO && missed == "0" && migrations.failed == 0 && is_neighbour_first, figure)
}

fn count_tables(condition: &str) -> String {
    format!(
        "SELECT count(*) FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'S') AND {condition}"
    )
}

fn create_tables(server: &PostgreSql, owner: &str, tables: usize) {
    let statements: Vec<String> =
        (0..tables).map(|number| format!("CREATE TABLE t{number} (id serial);")).collect();
    for batch in statements.chunks(BATCH) {
        server.psql(owner, &format!("SET ROLE {owner}; BEGIN; {} COMMIT", batch.concat())).success();
    }
}

#[derive(Default)]
struct Migrations {
    total: usize,
    failed: usize,
}

/// Times `grant`, while the owner keeps altering its tables and creating new ones.
fn beside_migrations(
    server: &PostgreSql,
    owner: &str,
    tables: usize,
    grant: impl FnOnce(),
) -> (Duration, Migrations) {
    let migration = |number: usize| {
        // A prime stride spreads the migrations over all tables. The pause keeps each one's lock, and leaves the CPU free.
        let table = number * 7919 % tables;
        format!(
            "BEGIN; ALTER TABLE t{table} ADD c{number} int; CREATE TABLE new{number} (id serial); SELECT pg_sleep(0.01); COMMIT;\n"
        )
    };
    std::thread::scope(|scope| {
        // Dropping the sender stops the migrations, also if `grant` panics.
        let (running, is_running) = channel::<()>();
        let migrations = scope.spawn(move || {
            let mut migrations = Migrations::default();
            while is_running.try_recv() == Err(TryRecvError::Empty) {
                let script: String = (migrations.total..).take(BATCH).map(migration).collect();
                // `psql` stops at the first error.
                if !server.psql(owner, &format!("SET ROLE {owner}; {script}")).is_success() {
                    migrations.failed += 1;
                }
                migrations.total += BATCH;
            }
            migrations
        });
        let begun = Instant::now();
        grant();
        let took = begun.elapsed();
        drop(running);
        (took, migrations.join().unwrap())
    })
}

/// Grants the same privileges in a database of its own. Where Covenant skips a busy table and returns to it, `psql` waits.
fn by_psql(server: &PostgreSql, tables: usize) -> Duration {
    let setup = format!(
        "CREATE ROLE readers; CREATE ROLE writers; CREATE ROLE {BY_HAND}; CREATE DATABASE {BY_HAND} OWNER {BY_HAND}"
    );
    server.psql("postgres", &setup).success();
    create_tables(server, BY_HAND, tables);
    // With `\;`, `psql` sends a whole transaction in one round trip.
    let grant = |number: usize| {
        format!(
            r"BEGIN\; LOCK TABLE ONLY t{number} IN SHARE UPDATE EXCLUSIVE MODE\;
            GRANT SELECT ON t{number} TO readers, writers\; GRANT INSERT, UPDATE, DELETE ON t{number} TO writers\; COMMIT;
            GRANT SELECT ON t{number}_id_seq TO readers, writers\; GRANT USAGE ON t{number}_id_seq TO writers;"
        )
    };
    let script = format!("SET ROLE {BY_HAND};\n{}", (0..tables).map(grant).collect::<Vec<_>>().join("\n"));
    beside_migrations(server, BY_HAND, tables, || drop(server.psql(BY_HAND, &script).success())).0
}
