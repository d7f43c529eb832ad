//! Tests the rotation of the Tenant `shop`, whose Secret names the database `orders` of another team.

use harness::lab::TENANT;
use harness::world::team::{rotating_database, rotation};
use harness::world::{World, on_each};
use serde_json::{Value, json};

use super::{admit, check_now};

const BY_NAME: [&str; 2] = ["hostssl shop all", "hostssl orders shop"];

pub(super) fn reader(world: &World) -> Value {
    world.sql("postgres", "CREATE DATABASE orders");
    let mut spec = rotating_database();
    spec["delivery"] = json!({"database": "orders"});
    world.tenant("shop", &spec)
}

fn until_blocked(world: &World, part: &str) -> String {
    let text = |tenant: &Value| rotation(tenant)["message"].as_str().unwrap_or_default().to_owned();
    text(&world.lab.until(TENANT, "shop", part, |tenant| {
        rotation(tenant)["reason"] == "RotationBlocked" && text(tenant).contains(part)
    }))
}

#[test]
#[ignore = "slow"]
fn a_reader_keeps_the_only_login_that_its_database_admits() {
    let world = World::builder("reader-admitted").inspected_often().start();
    let first = reader(&world);
    admit(&world, &BY_NAME);
    world.annotate(TENANT, "shop", "rotate", "1");
    let blocked = until_blocked(&world, "with the user ");
    assert_eq!(world.secret("shop"), first);
    assert!(world.logs_in(&first));

    let user = blocked.split_once("with the user ").unwrap().1.split(' ').next().unwrap();
    let advised = ["hostssl shop all", &format!("hostssl orders {user}")];
    world.create_pod("old", &["uri"]);
    admit(&world, &advised);
    check_now(&world);
    world.until_rotation("shop", "PodsOutdated", "old");

    // The twin loses its access during the overlap.
    world.kill();
    admit(&world, &BY_NAME);
    world.delete_pod("old");
    world.start();
    until_blocked(&world, "The old role stays enabled");
    assert!(world.logs_in(&first));
    admit(&world, &advised);
    check_now(&world);
    let twin = world.until_rotated("shop", "1");
    assert!(world.logs_in(&twin), "the new login");
    assert!(!world.logs_in(&first), "the retired login");

    // A grant to the Secret's user name does not cover the owner.
    world.sql(
        "postgres",
        "GRANT CONNECT ON DATABASE orders TO _shop; REVOKE CONNECT ON DATABASE orders FROM PUBLIC",
    );
    world.annotate(TENANT, "shop", "rotate", "2");
    let blocked = until_blocked(&world, "GRANT CONNECT");
    assert_eq!(world.secret("shop"), twin);
    assert!(world.logs_in(&twin));
    world.follow_sql("orders", &blocked, "GRANT CONNECT");
    check_now(&world);
    assert!(world.logs_in(&world.until_rotated("shop", "2")));
}

#[test]
#[ignore = "slow"]
fn a_reader_rotates_at_a_connection_limit_and_without_any_access() {
    let world = World::builder("reader-exceptions").inspected_often().start();
    reader(&world);
    world.sql("postgres", "ALTER DATABASE orders CONNECTION LIMIT 0; ALTER DATABASE shop CONNECTION LIMIT 0");
    world.annotate(TENANT, "shop", "rotate", "1");
    assert_eq!(world.until_rotated("shop", "1")["username"], "_shop");

    admit(&world, &["hostssl shop all"]);
    world.annotate(TENANT, "shop", "rotate", "2");
    assert_eq!(world.until_rotated("shop", "2")["username"], "shop");
    world.lab.until_reason(TENANT, "shop", "DatabaseNotAccessible");
    assert_eq!(world.open_logins(), "shop");
}

#[test]
#[ignore = "slow"]
fn a_reader_keeps_its_settings_in_the_delivered_database() {
    on_each("reader-settings", |world| {
        let first = reader(world);
        world.sql_as(&first, r#"ALTER ROLE shop IN DATABASE orders SET search_path = "It's, a\b", public"#);
        world.sql_as(&first, "ALTER ROLE shop SET work_mem = '9MB'");
        let settings = |secret| world.sql_as(secret, "SHOW search_path; SHOW work_mem");
        let before = settings(&first);
        world.annotate(TENANT, "shop", "rotate", "1");
        let blocked = until_blocked(world, "search_path");
        assert!(!blocked.contains("ALTER DATABASE"), "{blocked}");
        world.follow_sql("postgres", &blocked, "ALTER ROLE");
        check_now(world);
        let twin = world.until_rotated("shop", "1");
        assert_eq!(settings(&twin), before);
    });
}
