//! Tests the Events and metrics of the database controller.

use std::time::Duration;

use covenant::cluster::fence::Fence;
use harness::fault::{Fault, point};
use harness::lab::{DATABASE, INSTANCE, TENANT, controllers};
use harness::running::Running;
use harness::world::{World, database_controller, new_database};
use harness::{eventually, wait_until};
use prometheus_client::registry::Registry;

/// A test environment whose controller reports its metrics to `registry`.
struct Measured {
    // Declared first, so that the controller stops before `world` is dropped.
    _running: Running,
    registry: Registry,
    world: World,
}

impl Measured {
    fn new(id: &str) -> Self {
        let (world, mut registry) = (World::new(id), Registry::default());
        world.kill();
        let running = controllers::start_with(&world.lab.proxy.kubeconfig, |client| {
            database_controller(client, Fence::open(), &[]).with_metrics(&mut registry)
        });
        Self { _running: running, registry, world }
    }

    fn value(&self, series: &str) -> u32 {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &self.registry).unwrap();
        text.lines().find_map(|line| line.strip_prefix(series)?.trim().parse().ok()).unwrap_or_default()
    }

    #[track_caller]
    fn until_counted(&self, series: &str) {
        wait_until(series, || self.value(series) > 0);
    }
}

#[test]
fn every_change_is_counted_and_the_main_ones_are_events() {
    let measured = Measured::new("changes");
    let (world, lab) = (&measured.world, &measured.world.lab);
    let password = world.tenant("shop", &new_database())["password"].as_str().unwrap().to_owned();
    let database = world.database_of("shop");

    world.rotate_through_database("shop", "1");
    lab.until(TENANT, "shop", "rotated", |tenant| tenant["status"]["rotation"] == "1");
    assert_eq!(lab.get(TENANT, "shop")["status"]["reclaimPolicy"], "Retain");

    world.lab.set_reclaim_policy(&database, "Delete");
    lab.until(TENANT, "shop", "the policy follows", |tenant| tenant["status"]["reclaimPolicy"] == "Delete");
    let table = world.kubectl_in_namespace(&["get", "pgt"]);
    assert!(table.contains(" POLICY "), "{table}");
    assert!(table.contains(" Delete "), "{table}");

    lab.delete(TENANT, "shop");
    lab.until_gone(DATABASE, &database);

    let changes =
        |change: &str| measured.value(&format!("covenant_database_changes_total{{change=\"{change}\"}}"));
    for change in [
        "RoleCreated",
        "DatabaseCreated",
        "DatabaseOpened",
        "PasswordRotated",
        "DatabaseDropped",
        "RoleDropped",
    ] {
        assert_eq!(changes(change), 1, "{change}");
    }
    assert_eq!(changes("SecretDelivered"), 2);

    for (name, reason, note) in [
        (
            database.as_str(),
            "DatabaseCreated",
            r#"Created database "shop" for role "shop" on PostgreSQLInstance "main"."#,
        ),
        ("shop", "SecretDelivered", r#"Secret "main-shop-postgresql" has the login for database "shop"."#),
        (&database, "PasswordRotated", r#"Set a new password for role "shop" on PostgreSQLInstance "main"."#),
        (&database, "DatabaseDropped", r#"Dropped database "shop" on PostgreSQLInstance "main"."#),
    ] {
        let event = eventually(reason, || {
            let mut events = lab.events().into_iter().chain(lab.events_in("default"));
            events.find(|event| event["reason"] == reason && event["regarding"]["name"] == name)
        });
        assert_eq!(event["note"], note);
        assert!(!event.to_string().contains(&password));
    }

    for reason in ["PasswordRotated", "LoginClosed", "DatabaseDropped"] {
        let is_it =
            |event: &serde_json::Value| event["reason"] == reason && event["regarding"]["name"] == "shop";
        eventually(reason, || lab.events().into_iter().find(is_it));
    }
    let events = lab.events();
    assert!(events.iter().all(|event| event["type"] == "Normal"), "{events:?}");
}

#[test]
#[ignore = "slow"]
fn ca_expiry_and_pending_revocation_have_gauges() {
    let measured = Measured::new("on-call");
    let world = &measured.world;
    world.tenant("shop", &new_database());
    let expiry = measured.value("covenant_instance_ca_expiry_timestamp_seconds");
    assert!(i64::from(expiry) > covenant::process::clock::now().as_second(), "{expiry}");

    let pending = r#"covenant_pending_revocations{kind="PostgreSQLTenant"}"#;
    world.server.stop().unwrap();
    world.annotate(TENANT, "shop", "revoke", "leak");
    measured.until_counted(pending);
    world.server.restart().unwrap();
    wait_until("the revocation is complete", || measured.value(pending) == 0);
}

#[test]
#[ignore = "slow"]
fn a_failed_reconcile_is_counted_and_retried() {
    let measured = Measured::new("failures");
    let lab = &measured.world.lab;
    lab.proxy.on_writes(1, Fault::Say(503, "busy".to_owned()), |write| point(write) == "AddTenantFinalizer");
    measured.world.tenant("shop", &new_database());
    assert_eq!(
        measured.value(r#"covenant_reconcile_errors_total{kind="PostgreSQLTenant",class="server"}"#),
        1
    );
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_rotation_that_waits_has_a_gauge_until_it_is_complete() {
        let measured = Measured::new("gauge");
        let (world, series) =
            (&measured.world, r#"covenant_oldest_rotation_start_timestamp_seconds{reason="PodsOutdated"}"#);
        world.tenant("shop", &harness::world::team::rotating_database());
        world.create_pod("api", &["uri"]);
        world.annotate(TENANT, "shop", "rotate", "1");
        measured.until_counted(series);
        world.delete_pod("api");
        wait_until("the series is gone", || measured.value(series) == 0);
    }

    #[test]
    #[ignore = "slow"]
    fn a_rotation_waits_for_a_stopped_server_without_a_busy_loop() {
        let measured = Measured::new("overdue");
        let (world, lab) = (&measured.world, &measured.world.lab);
        lab.database("free");
        lab.until_reason(DATABASE, "free", "Available");

        world.server.stop().unwrap();
        world.annotate(DATABASE, "free", "rotate", "1");
        lab.until_reason(INSTANCE, "main", "ServerUnreachable");
        measured.until_counted(r#"covenant_not_ready{kind="PostgreSQLInstance",reason="ServerUnreachable"}"#);

        let reconciles = || measured.value(r#"covenant_reconcile_seconds_count{kind="PostgreSQLDatabase"}"#);
        let before = reconciles();
        std::thread::sleep(Duration::from_secs(3));
        let since = reconciles() - before;
        assert!(before > 0 && since < 30, "{since} reconciles in three seconds");

        world.server.restart().unwrap();
        lab.until(DATABASE, "free", "rotated", |database| database["status"]["rotation"] == "1");
    }
}
