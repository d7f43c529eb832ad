//! The time of a Database's password, for someone who may read no Secret.

use covenant::api::names::ROTATED_AT_ANNOTATION;
use harness::lab::{DATABASE, TENANT, uid};
use harness::world::World;
use harness::world::evidence::{is_ready, set_time_of_change};
use harness::world::fixtures::import;
use harness::world::team::rotating_database;
use harness::{Finished as _, days_ago};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::user::User;

/// Waits until the status has the time of the stored password, and returns it.
#[track_caller]
fn until_current(world: &World, database: &str) -> Value {
    let name = uid(&world.lab.get(DATABASE, database));
    let credential = world.lab.cluster().get("secret", "covenant-credentials", &name);
    let time = &credential["metadata"]["annotations"][ROTATED_AT_ANNOTATION];
    assert!(time.is_string());
    world.lab.until(DATABASE, database, "dated", |found| found["status"]["passwordTime"] == *time);
    time.clone()
}

#[test]
fn an_upgrade_records_the_true_time_with_one_write() {
    let world = World::new("password-age");
    let lab = &world.lab;
    let admin = User::new(&world, "covenant-resource-admin");
    import(&world);
    let [shop, stale, kept] = ["shop", "stale", "kept"].map(|tenant| world.provision_database(tenant));
    lab.until_quiet();

    // A new Database gets the time in the write that makes it Ready.
    for write in lab.proxy.requests().iter().filter(|it| it.target.contains(&format!("{shop}/status"))) {
        assert_eq!(
            write.body["status"]["passwordTime"].is_string(),
            is_ready(&write.body),
            "{:#}",
            write.body
        );
    }

    for tenant in ["shop", "stale", "kept"] {
        set_time_of_change(&world, tenant, &days_ago(40));
    }
    world.release("kept");
    lab.until_quiet();
    world.kill();
    // An earlier controller has written no time, or has changed the password and left the time of the one before.
    for (database, left) in [(&shop, Value::Null), (&kept, Value::Null), (&stale, json!(days_ago(400)))] {
        lab.patch_status(DATABASE, database, &json!({"passwordTime": left}));
    }
    admin.output("status pgdb/shop").assert_prints("Password age: unknown");

    let before = lab.proxy.writes().len();
    world.start();
    let times = [&shop, &stale, &kept].map(|database| until_current(&world, database));
    lab.until_quiet();
    let writes = lab.proxy.writes().split_off(before);
    for (database, count) in [(shop.as_str(), 1), (&stale, 1), (&kept, 1), ("old", 0)] {
        let path = format!("/postgresqldatabases/{database}");
        assert_eq!(writes.iter().filter(|write| write.contains(&path)).count(), count, "{writes:#?}");
    }

    let table = admin.output("status pgdb").out;
    let wide = lab.cluster().kubectl(&["get", "pgdb", "-o", "wide"]).success();
    let results = admin.output("status -A -o json").json()["results"].take();
    let time_of = |name: &str| {
        let is_it = |result: &&Value| result["kind"] == DATABASE && result["name"] == name;
        results.as_array().unwrap().iter().find(is_it).unwrap()["details"]["passwordTime"].clone()
    };
    for (database, time) in [&shop, &stale, &kept].into_iter().zip(times) {
        assert!(table.contains(&format!("  40d           {database}\n")), "{table}");
        assert!(wide.lines().any(|row| row.starts_with(database) && row.ends_with(" 40d")), "{wide}");
        assert_eq!(time_of(database), time);
    }
    assert!(table.contains("  unknown       old\n"), "{table}");
    assert!(time_of("old").is_null());
}

#[test]
#[ignore = "slow"]
fn the_time_follows_each_new_password_and_is_unknown_for_a_foreign_one() {
    let world = World::new("password-times");
    world.tenant("shop", &rotating_database());
    let database = world.database_of("shop");
    let mut times = vec![until_current(&world, &database)];

    for request in ["1", "2"] {
        world.annotate(TENANT, "shop", "rotate", request);
        world.until_rotated("shop", request);
        times.push(until_current(&world, &database));
    }
    world.revoke("shop", "1");
    times.push(until_current(&world, &database));

    world.sql("postgres", "ALTER ROLE shop PASSWORD 'set by hand'");
    world.restart_controllers();
    let refused = world.lab.until_reason(DATABASE, &database, "CredentialRefused");
    assert!(refused["status"]["passwordTime"].is_null(), "{refused:#}");
    // The Tenant's Secret still has the time of the password that the server refuses.
    world.run_covenant(&["status", &format!("pgdb/{database}")]).assert_prints("Password age: unknown");

    world.release("shop");
    world.run_covenant(&["revoke", &format!("pgdb/{database}"), "--yes"]).assert_code(0);
    times.push(until_current(&world, &database));
    let times: Vec<Timestamp> = times.iter().map(|time| time.as_str().unwrap().parse().unwrap()).collect();
    assert!(times.is_sorted_by(|earlier, later| earlier < later), "{times:?}");
}
