//! Tests that damage on a server is found, and shows in the log, in Events and in the gauge.

use std::time::{Duration, Instant};

use covenant::cluster::fence::Fence;
use harness::fault::Fault;
use harness::lab::{INSTANCE, TENANT, controllers};
use harness::running::Running;
use harness::world::traced::TracedController;
use harness::world::{World, database_controller, new_database};
use harness::{PATIENCE, eventually, wait_until, wait_until_or};
use serde_json::{Value, json};

/// The level and reason of each line about the Instance that the default log level shows.
fn lines(controller: &TracedController) -> Vec<String> {
    let mut found = Vec::new();
    for line in controller.output().lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        let is_shown = line["level"] != "DEBUG" && line["level"] != "TRACE";
        if line["kind"] == INSTANCE && line["name"] == "main" && is_shown {
            found.push(format!("{} {}", line["level"], line["reason"]).replace('"', ""));
        }
    }
    found
}

/// How many Events about the Instance have been recorded, repeats included.
fn events(world: &World) -> u64 {
    let instance = world.lab.get(INSTANCE, "main");
    let mut events = world.lab.events_in("default");
    events.retain(|event| event["regarding"]["uid"] == instance["metadata"]["uid"]);
    events.iter().map(|event| event["series"]["count"].as_u64().unwrap_or(1)).sum()
}

/// Replaces the controllers with ones that test each login as often as their pace allows.
fn test_logins_often(world: &World) -> Running {
    world.kill();
    controllers::start_with(&world.lab.proxy.kubeconfig, |client| {
        database_controller(client, Fence::open(), &[]).testing_logins_every(Duration::ZERO)
    })
}

#[test]
fn the_log_tells_why_an_instance_failed_and_when_it_recovered() {
    let world = &World::new("told");
    let server = &world.server;
    world.kill();
    let controller = TracedController::start(world);
    let good = json!({"username": server.administrator, "password": server.administrator_password, "ca.crt": server.authority});
    world.admin_secret("spare", &good);
    for (name, key, value) in [
        ("password", "password", "canary-of-the-admin"),
        ("ca", "ca.crt", world.lab.cluster().authority_pem()),
    ] {
        let mut wrong = good.clone();
        wrong[key] = value.into();
        world.admin_secret(name, &wrong);
    }
    // Each step names another Secret, because a changed Instance is inspected at once.
    let mut expected = Vec::new();
    let mut step = |secret: &str, line: &str| {
        world.patch_spec(INSTANCE, "main", &json!({"adminCredentialRef": {"name": secret}}));
        expected.push(line.to_owned());
        wait_until_or(line, || lines(&controller) == expected, || lines(&controller).join(", "));
        let series = r#"covenant_problem{kind="PostgreSQLInstance",namespace="",name="main",condition="Ready",reason="#;
        let wanted = line.strip_prefix("WARN ").map(|reason| format!("{series}{reason:?}}} 1"));
        let output = controller.output();
        let found: Vec<_> = output.lines().filter(|line| line.starts_with("covenant_problem{")).collect();
        assert_eq!(found, wanted.as_slice());
        assert!(!output.contains("canary"));
        assert!(!output.contains(&server.administrator_password));
    };
    wait_until("the controller answers", || controller.answers());
    step("password", "WARN CredentialRefused");
    step("ca", "WARN ConnectionNotSecure");
    step("main", "INFO Ready");
    world.sql("postgres", &format!("ALTER ROLE {} NOCREATEDB", server.administrator));
    step("spare", "WARN RightsMissing");
    world.sql("postgres", &format!("ALTER ROLE {} CREATEDB", server.administrator));
    step("main", "INFO Ready");
    server.stop().unwrap();
    step("spare", "WARN ServerUnreachable");
    wait_until("one Event for each line", || events(world) == 6);

    drop(controller);
    let controller = TracedController::start(world);
    wait_until("the problem is taken over", || controller.answers() && lines(&controller).len() == 1);
    world.lab.until_quiet();
    assert_eq!(events(world), 6, "the restart has repeated an Event");
    server.restart().unwrap();
    world.patch_spec(INSTANCE, "main", &json!({"adminCredentialRef": {"name": "main"}}));
    eventually("the recovery", || {
        (events(world) == 7 && lines(&controller).last()? == "INFO Ready").then_some(())
    });
}

#[test]
#[ignore = "slow"]
fn routine_logins_are_paced_and_find_damage_while_events_hang() {
    let world = &World::new("routine");
    let _running = test_logins_often(world);
    world.lab.proxy.on_writes(usize::MAX, Fault::Delay(PATIENCE), |write| write.target.contains("/events"));
    let mut spec = new_database();
    spec["extensions"] = json!(["citext"]);
    let [shop, _] = ["shop", "orders"].map(|name| world.tenant(name, &spec));

    let logins = || world.server.log().matches("connection authorized").count();
    let begun = Instant::now();
    let before = logins();
    wait_until("routine logins", || logins() >= before + 12);
    // A busy machine only makes this longer.
    assert!(begun.elapsed() >= Duration::from_secs(4), "12 logins in {:?}", begun.elapsed());

    // On PostgreSQL 14, the schema does not belong to the owner of the database.
    world.sql("shop", "ALTER SCHEMA public OWNER TO pg_database_owner");
    world.sql_as(&shop, "DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    let installed = "SELECT count(*) FROM pg_extension WHERE extname = 'citext'";
    wait_until("the extension is back", || world.sql("shop", installed) == "1");
    world.sql("postgres", "ALTER ROLE orders PASSWORD NULL");
    world.lab.until_reason(TENANT, "orders", "CredentialRefused");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_flapping_server_causes_few_writes() {
        let world = &World::new("flapping");
        let _running = test_logins_often(world);
        world.tenant("shop", &new_database());
        let flap = || {
            world.server.stop().unwrap();
            world.lab.until_reason(INSTANCE, "main", "ServerUnreachable");
            world.server.restart().unwrap();
        };

        for _ in 0..2 {
            flap();
            world.lab.until_reason(INSTANCE, "main", "Ready");
        }
        flap();
        wait_until("three failures and two recoveries", || events(world) == 5);
        world.lab.until_quiet();

        let before = world.lab.proxy.writes();
        let begun = Instant::now();
        while begun.elapsed() < Duration::from_secs(20) {
            flap();
            std::thread::sleep(Duration::from_secs(3));
        }
        assert_eq!(world.lab.proxy.writes(), before);

        world.lab.until_reason(INSTANCE, "main", "Ready");
        wait_until("the recovery is reported once it has lasted", || events(world) == 6);
    }
}
