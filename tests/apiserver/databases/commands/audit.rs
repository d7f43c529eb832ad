//! The list of who can get into a database. Each answer is checked by logging in.

use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::evidence::set_time_of_change;
use harness::world::team::rotating_database;
use harness::world::{World, guest_of, on_each};
use harness::{days_ago, eventually};
use serde_json::{Value, json};

use super::user::User;

const ODD_NAME: &str = "a\" Note: \u{1b}[2J\nb";

fn details(admin: &User) -> Value {
    admin.output("status pgdb/shop -o json").json()["results"][0]["details"].take()
}

/// Each entry as its kind, role and the name of its Tenant.
fn entries(details: &Value) -> Vec<String> {
    let roles = details["access"]["roles"].as_array().into_iter().flatten();
    let words = |entry: &Value| {
        let tenant = entry["tenant"].as_str().and_then(|tenant| tenant.rsplit('/').next());
        [entry["kind"].as_str(), entry["role"].as_str(), tenant]
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
            .join(" ")
    };
    roles.map(words).collect()
}

/// Waits until the tool lists exactly `expected` before the two classes that are always there.
#[track_caller]
fn until_listed(admin: &User, expected: &[&str]) -> Value {
    let expected = [expected, &["AdminRole", "Superusers"]].concat();
    eventually(&format!("the list {expected:?}"), || {
        Some(details(admin)).filter(|it| entries(it) == expected)
    })
}

/// The TENANT and PASSWORD-AGE of the database `shop`.
fn row(admin: &User) -> [String; 2] {
    let table = admin.output("status pgdb").out;
    let cells: Vec<_> =
        table.lines().find(|row| row.starts_with("shop ")).unwrap().split_whitespace().collect();
    [cells[2], cells[4]].map(str::to_owned)
}

#[test]
#[ignore = "slow"]
fn the_list_has_each_role_that_can_log_in_until_its_team_has_left() {
    on_each("access-list", |world| {
        let admin = User::new(world, "covenant-resource-admin");
        let (old, guest) = share_with_a_guest(world, &admin);
        let new = rotate_while_a_pod_keeps_the_old_login(world, &admin, &old);
        rotate_the_guest(world, &admin, &guest);
        let_roles_in_by_hand(world, &admin);
        leave(world, &admin, &new);
    });
}

fn share_with_a_guest(world: &World, admin: &User) -> (Value, Value) {
    world.restrict_public_schema();
    let mut spec = rotating_database();
    spec["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    let owner = world.tenant("shop", &spec);
    until_listed(admin, &["Login shop shop"]);

    let mut spec = guest_of("shop");
    spec["rotation"] = json!({"minOverlap": "0s"});
    let guest = world.tenant("reports", &spec);
    until_listed(admin, &["Login shop shop", "Guest reports reports"]);
    assert!(world.logs_in(&owner) && world.logs_in(&guest));

    let own = admin.output(&format!("status pgt/reports -n {}", world.lab.namespace));
    own.assert_prints("Database: shop (as a guest; the Tenant's own is reports)")
        .assert_stdout_lacks("Access");
    (owner, guest)
}

fn rotate_while_a_pod_keeps_the_old_login(world: &World, admin: &User, old: &Value) -> Value {
    set_time_of_change(world, "shop", &days_ago(100));
    world.begin_rotation_held_by_pod("web", "1");
    let details =
        until_listed(admin, &["Login _shop shop", "FormerLogin shop shop", "Guest reports reports"]);
    assert!(world.logs_in(old));
    assert_eq!(row(admin)[1], "100d");
    assert_eq!(details["oldestPasswordTime"], details["access"]["roles"][1]["passwordTime"]);
    assert_eq!(details["passwordTime"], details["access"]["roles"][0]["passwordTime"]);

    // The owner keeps LOGIN, but loses its password.
    world.delete_pod("web");
    let new = world.until_rotated("shop", "1");
    until_listed(admin, &["Login _shop shop", "Guest reports reports"]);
    assert!(!world.logs_in(old) && world.logs_in(&new));
    assert_ne!(row(admin)[1], "100d");
    new
}

fn rotate_the_guest(world: &World, admin: &User, old: &Value) {
    let new = world.switch_login("reports", "1");

    let details = until_listed(admin, &["Login _shop shop", "Guest _reports reports"]);

    assert!(!world.logs_in(old) && world.logs_in(&new));
    assert!(details["access"]["roles"][1]["passwordTime"].is_string());
}

fn let_roles_in_by_hand(world: &World, admin: &User) {
    let odd = ODD_NAME.replace('"', "\"\"").replace('\n', "\\000a");
    let roles = format!(
        "CREATE ROLE staff; CREATE ROLE night IN ROLE staff; GRANT CONNECT ON DATABASE shop TO staff; \
         CREATE ROLE nested LOGIN PASSWORD 'x' IN ROLE night; CREATE ROLE apart LOGIN NOINHERIT PASSWORD 'x' IN ROLE staff; \
         CREATE ROLE U&\"{odd}\" LOGIN IN ROLE reports; CREATE ROLE watchers; CREATE ROLE exporter LOGIN PASSWORD 'x' IN ROLE watchers"
    );
    world.sql("postgres", &roles);
    world.patch_spec(INSTANCE, "main", &json!({"connectRole": "watchers"}));

    let odd = format!("Other {ODD_NAME}");
    until_listed(
        admin,
        &["Login _shop shop", "Guest _reports reports", &odd, "Other nested", "ConnectRole exporter"],
    );
    let logs_in = |role| world.logs_in(&json!({"username": role, "password": "x", "database": "shop"}));
    assert_eq!(["nested", "exporter", "apart"].map(logs_in), [true, true, false]);
    admin.output("status pgdb/shop").assert_prints(r#"    "a\" Note: \u{1b}[2J\nb"  Other  "#);

    let first = world.lab.until_reason(DATABASE, &world.provision_database("blog"), "Bound");
    assert_eq!(
        first["status"]["access"]["roles"][1]["role"], "exporter",
        "the check that admits it lists it"
    );

    world.sql("postgres", "GRANT CONNECT ON DATABASE blog TO reports");
    world.restart_controllers();
    let team = format!("{}/reports", world.lab.namespace);
    world.lab.until(DATABASE, &world.database_of("blog"), "with the team of another role", |blog| {
        let mut roles = blog["status"]["access"]["roles"].as_array().into_iter().flatten();
        roles.any(|entry| entry["kind"] == "Other" && entry["tenant"] == *team)
    });

    let many = "DO $$BEGIN FOR n IN 1..1000 LOOP EXECUTE format('CREATE ROLE r%s LOGIN IN ROLE night', n); END LOOP; END$$";
    world.sql("postgres", many);
    world.restart_controllers();
    world
        .lab
        .until(DATABASE, &world.database_of("shop"), "counted", |it| it["status"]["access"]["count"] == 1007);
    admin
        .output("status pgdb/shop")
        .assert_prints("Superusers")
        .assert_prints("These are the first 64 of 1007.");
    let own = admin.output(&format!("status pgt/shop -n {} -o json", world.lab.namespace));
    own.assert_stdout_lacks("nested").assert_stdout_lacks("passwordHolders");
}

fn leave(world: &World, admin: &User, login: &Value) {
    let team = format!("{}/shop", world.lab.namespace);
    let database = world.release("shop");
    assert!(world.logs_in(login));
    assert_eq!(details(admin)["passwordHolders"], json!([team]));
    admin.run("status pgdb/shop", 1, "revokes its password");

    admin.run(&format!("revoke pgdb/{database} --yes"), 0, "no longer works");
    assert!(!world.logs_in(login));
    assert_eq!(row(admin), [team, "revoked".to_owned()]);
    let report = admin.output("status pgdb/shop").out;
    assert!(!report.split("  Events").next().unwrap().contains("revoke "), "{report}");

    world.server.stop().unwrap();
    world.restart_controllers();
    world.lab.until(DATABASE, &database, "unknown", |it| it["status"]["access"].is_null());
    admin.run("status pgdb/shop", 1, "  Access: unknown;");
    assert!(world.lab.get(TENANT, "reports")["status"]["access"].is_null());
}
