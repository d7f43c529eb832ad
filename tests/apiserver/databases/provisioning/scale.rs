//! Tests provisioning while other servers or the API server are slow, and checks that no output contains a password.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::api::names;
use harness::fault::{Cut, Fault, Request};
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::postgresql::Frozen;
use harness::world::traced::TracedController;
use harness::world::wire::Wire;
use harness::world::{World, instance_spec, majors, new_database, on_each, plain_server, server};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

/// The number of Tenants to create on the healthy server.
const MANY: usize = 60;

fn on(instance: &str) -> Value {
    json!({"provision": {"instanceRef": {"name": instance}}})
}

/// Counts Covenant's open connections to the PostgreSQL server.
fn connections(world: &World) -> u32 {
    let count = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'covenant'";
    world.sql("postgres", count).parse().unwrap()
}

#[test]
#[ignore = "slow"]
fn no_output_contains_a_password() {
    on_each("canary", |world| {
        world.kill();
        let controller = TracedController::start(world);
        let first = world.tenant("shop", &new_database());
        world.rotate_through_database("shop", "1");
        let second = world.secret("shop");

        // Make the controller's login fail. The controller copies PostgreSQL's error into the status, which must not leak a
        // password.
        let database = world.database_of("shop");
        world.server.psql("postgres", "ALTER ROLE shop PASSWORD 'canary of the team'").success();
        // This edit only triggers a check.
        world.annotate(DATABASE, &database, "former-uid", "x");
        world.lab.until_reason(DATABASE, &database, "CredentialRefused");

        let objects = [TENANT, DATABASE, INSTANCE].iter().flat_map(|kind| world.lab.all(kind));
        let events = [world.lab.events(), world.lab.events_in("default")].concat();
        assert!(!events.is_empty());
        let output =
            objects.chain(events).collect::<Value>().to_string() + &controller.output() + &world.server.log();

        assert!(output.contains("CREATE ROLE"), "the server's log is there");
        assert!(output.contains("CreateDatabase done"), "the controller's log is there");
        for secret in [&first["password"], &second["password"], &json!(world.server.administrator_password)] {
            let secret = secret.as_str().unwrap();
            assert!(!output.contains(secret));
            assert!(!output.contains(&STANDARD.encode(secret)));
        }
    });
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn many_tenants_become_ready_over_three_connections_beside_a_dead_and_a_slow_server() {
        let major = *majors().last().unwrap();
        let world = World::builder("many").major(major).start();
        let dead = server(major);
        world.instance("dead", &dead);

        let slow = plain_server(major);
        let wire = Wire::start(slow.port);
        world.admin_secret(
            "slow",
            &json!({"username": slow.administrator, "password": slow.administrator_password}),
        );
        let mut spec = instance_spec("slow", wire.port);
        spec["endpoint"]["sslMode"] = "disable".into();
        world.lab.create(INSTANCE, "slow", &spec);
        for instance in ["dead", "slow"] {
            world.lab.until_reason(INSTANCE, instance, "Ready");
        }

        let frozen = Frozen::new(&dead);
        // A query consists of five messages, and the seven queries of an inspection must end within ten seconds.
        wire.delay(Duration::from_millis(200));
        for number in 0..5 {
            world.lab.create(TENANT, &format!("dead{number}"), &on("dead"));
            world.lab.create(TENANT, &format!("slow{number}"), &on("slow"));
        }

        let (most, is_over) = (AtomicU32::new(0), AtomicBool::new(false));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                while !is_over.load(Ordering::Relaxed) {
                    most.fetch_max(connections(&world), Ordering::Relaxed);
                }
            });
            for number in 0..MANY {
                world.lab.create(TENANT, &format!("t{number}"), &new_database());
            }
            for number in 0..MANY {
                world.lab.until_reason(TENANT, &format!("t{number}"), "Ready");
            }
            is_over.store(true, Ordering::Relaxed);
        });

        assert!((1..=3).contains(&most.into_inner()), "three connections at most");
        for number in 0..5 {
            world.lab.until_reason(TENANT, &format!("slow{number}"), "Ready");
            let late = world.lab.get(TENANT, &format!("dead{number}"));
            assert_eq!(late["status"]["phase"], "Bound", "its server does not answer");
        }

        drop(frozen);
        for number in 0..5 {
            world.lab.until_reason(TENANT, &format!("dead{number}"), "Ready");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_slow_api_server_causes_no_further_checks() {
        let world = World::new("slow-api");
        let (proxy, reads_of) = (&world.lab.proxy, |path| move |read: &Request| read.target.contains(path));
        // This is longer than the pause before the second check of a database that is not verified.
        proxy.on_reads(usize::MAX, Fault::Delay(Duration::from_secs(1)), reads_of("/postgresqldatabases/"));
        // Each check begins by reading the stored credential. The zero delay only counts those reads.
        let checks =
            proxy.on_reads(usize::MAX, Fault::Delay(Duration::ZERO), reads_of(names::CREDENTIALS_NAMESPACE));

        // Stop after the first check has been reported.
        let is_report = |write: &Request| write.body.pointer("/status/attempt").is_some();
        let report = proxy.on_writes(1, proxy.cut_at(Cut::Everything), is_report);

        world.lab.create(TENANT, "shop", &new_database());
        wait_until("the first check is reported", || proxy.hits(report) > 0);
        assert_eq!(proxy.hits(checks), 1);

        proxy.clear();
        proxy.heal();
    }
}
