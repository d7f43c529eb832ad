//! Notes about access that Covenant has not given.

use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::fixtures::import;
use harness::world::restores::claim;
use harness::world::team::{condition, rotating_database};
use harness::world::{World, guest_of, majors, new_database, on_each};
use serde_json::json;

const FRIEND_NOTE: &str = "other roles could connect: \"friend\".";
const LET_FRIEND_IN: &str = "CREATE ROLE friend LOGIN; GRANT CONNECT ON DATABASE shop TO friend";
const UNKNOWN: &str = "could not check for access that was given by hand";

/// Has the Database checked now, instead of within minutes, and returns its message.
fn check(world: &World, database: &str) -> String {
    // Any change of this annotation causes a check. A value that is no OID confirms nothing.
    let version = &world.lab.get(DATABASE, database)["metadata"]["resourceVersion"];
    world.annotate(DATABASE, database, "confirm-database", &format!("none-{version}"));
    world.lab.until_idle();
    message(&world.lab.get(DATABASE, database))
}

#[track_caller]
fn assert_says(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in: {text}");
}

#[track_caller]
fn assert_no_note(text: &str) {
    assert!(!text.contains("Note:"), "{text}");
}

#[test]
#[ignore = "slow"]
fn only_the_database_says_how_an_imported_login_reaches_its_neighbours() {
    for major in majors() {
        let world = &World::builder(&format!("reach-{major}")).major(major).start();
        import(world);
        world.tenant("legacy", &claim("old"));
        let after = |statements: &str| {
            world.sql("postgres", statements);
            let on_database = check(world, "old");
            assert_no_note(&message(&world.lab.until_reason(TENANT, "legacy", "Ready")));
            on_database
        };

        let with_createrole = after("REVOKE ALL ON DATABASE old FROM PUBLIC; ALTER ROLE old CREATEROLE");
        if major < 16 {
            assert_says(&with_createrole, "as \"old\" (CREATEROLE).");
        } else {
            assert_no_note(&with_createrole);
        }
        assert_no_note(&after("ALTER ROLE old NOCREATEROLE; CREATE ROLE staff NOINHERIT ROLE old"));
        let neighbour = "CREATE ROLE shop ROLE staff;\nCREATE DATABASE shop OWNER shop;";
        assert_says(&after(neighbour), "as \"shop\" (rights in database \"shop\").");
        let admin = format!("REVOKE staff FROM old; GRANT {} TO old", world.server.administrator);
        assert_says(&after(&admin), "as the admin role.");
        assert_says(&after("REVOKE EXECUTE ON FUNCTION aclexplode FROM PUBLIC"), UNKNOWN);
    }
}

#[test]
#[ignore = "slow"]
fn a_grant_to_public_is_noted_once_and_left_alone() {
    on_each("granted-to-public", |world| {
        let lab = &world.lab;
        world.sql_as(&world.tenant("shop", &new_database()), "GRANT ALL ON DATABASE shop TO PUBLIC");
        let database = world.database_of("shop");

        assert_says(&check(world, &database), "Every role of the server may connect");
        let note = message(&lab.until_reason(TENANT, "shop", "Ready"));

        let writes = lab.proxy.writes();
        check(world, &database);
        assert_eq!(lab.proxy.writes(), writes);
        assert!(lab.events().iter().all(|event| event["type"] == "Normal"));

        world.follow_sql("postgres", &note, "REVOKE");
        assert_no_note(&check(world, &database));
        assert_no_note(&message(&lab.get(TENANT, "shop")));
    });
}

#[test]
#[ignore = "slow"]
fn a_login_of_the_former_team_is_named_at_each_step_to_the_next_team() {
    on_each("former-login", |world| {
        let lab = &world.lab;
        let database = world.provision_database("shop");
        lab.until_idle();
        world.sql("postgres", LET_FRIEND_IN);

        world.release("shop");

        world.until_message(DATABASE, &database, FRIEND_NOTE);
        let reopen = format!("covenant reopen pgdb/{database} --access-checked");
        assert_says(&lab.run_command(&format!("{reopen} --dry-run")), FRIEND_NOTE);
        assert_says(&lab.run_command(&format!("covenant revoke pgdb/{database}")), FRIEND_NOTE);
        assert_says(&lab.run_command(&reopen), FRIEND_NOTE);
        assert_says(&message(&lab.until_reason(DATABASE, &database, "Available")), FRIEND_NOTE);

        world.sql("postgres", "REVOKE CONNECT ON DATABASE shop FROM friend");
        assert_no_note(&check(world, &database));
    });
}

#[test]
#[ignore = "slow"]
fn reopen_names_a_late_login_and_keeps_the_waiting_tenant_away() {
    on_each("late-login", |world| {
        let lab = &world.lab;
        world.tenant("shop", &new_database());
        let database = world.release("shop");
        lab.create(TENANT, "next", &claim(&database));
        lab.until_idle();
        world.sql("postgres", LET_FRIEND_IN);

        let output =
            lab.run_command(&format!("! covenant reopen pgdb/{database} --for {}/next 2>&1", lab.namespace));

        assert_says(&output, FRIEND_NOTE);
        assert!(lab.get(DATABASE, &database)["spec"]["tenantRef"].is_null());
    });
}

#[test]
#[ignore = "slow"]
fn a_revocation_names_members_of_both_logins_but_no_twin_guest_or_connect_role() {
    on_each("expected-roles", |world| {
        let lab = &world.lab;
        let schema =
            "ALTER SCHEMA public OWNER TO pg_database_owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC";
        world.sql("template1", schema);
        world.sql("postgres", "CREATE ROLE watcher LOGIN");
        world.patch_spec(INSTANCE, "main", &json!({"connectRole": "watcher"}));
        let mut owner = rotating_database();
        owner["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadWrite"}]);
        world.tenant("shop", &owner);
        world.tenant("reports", &guest_of("shop"));
        world.switch_login("shop", "1");
        let database = world.database_of("shop");
        world.sql("postgres", r#"CREATE ROLE "a"" Note: b" IN ROLE shop; CREATE ROLE friend IN ROLE _shop"#);
        assert_no_note(&check(world, &database));
        assert_no_note(&message(&lab.get(TENANT, "shop")));

        let output = lab.run_command(&format!("covenant revoke pgt/shop -n {}", lab.namespace));

        assert_says(&output, r#"could connect: "a\" Note: b", "friend"."#);
        world.sql("postgres", r#"DROP ROLE "a"" Note: b", friend"#);
        assert_no_note(&check(world, &database));
        assert_no_note(&message(&lab.get(TENANT, "shop")));
        assert_eq!(world.sql("postgres", "SELECT has_database_privilege('watcher', 'shop', 'CONNECT')"), "t");
    });
}

#[test]
#[ignore = "slow"]
fn during_an_outage_a_released_database_keeps_its_note_or_says_that_access_is_unchecked() {
    on_each("released-in-outage", |world| {
        let [shop, blog] = ["shop", "blog"].map(|tenant| {
            world.tenant(tenant, &new_database());
            world.database_of(tenant)
        });
        world.sql("postgres", LET_FRIEND_IN);
        world.release("shop");
        let before = world.until_message(DATABASE, &shop, FRIEND_NOTE);

        world.server.stop().unwrap();
        world.kill();
        world.store_status_of_0_1_4(&shop);
        world.start();
        world.release("blog");

        world.until_message(DATABASE, &blog, UNKNOWN);
        assert_eq!(check(world, &shop), before);
        let others = |database| condition(&world.lab.get(DATABASE, database), "OtherRolesCanConnect");
        assert_eq!([&others(&shop)["status"], &others(&shop)["reason"]], ["True", "RolesAdmitted"]);
        assert_eq!([&others(&blog)["status"], &others(&blog)["reason"]], ["Unknown", "AccessNotChecked"]);
        world.server.restart().unwrap();
        world.lab.until(DATABASE, &blog, "without a note", |database| !message(database).contains("Note:"));
        assert!(others(&blog).is_null());
    });
}

#[test]
#[ignore = "slow"]
fn an_unreadable_catalog_stops_only_a_reopening_and_is_reported() {
    on_each("unreadable-access", |world| {
        let lab = &world.lab;
        world.sql("postgres", "REVOKE EXECUTE ON FUNCTION aclexplode FROM PUBLIC");
        let leaked = world.tenant("shop", &new_database());
        let database = world.database_of("shop");

        assert_says(&lab.run_command(&format!("covenant revoke pgt/shop -n {}", lab.namespace)), UNKNOWN);
        assert!(!world.logs_in(&leaked), "the revoked password");
        assert!(world.logs_in(&world.secret("shop")), "the new password");
        world.release("shop");
        assert_says(&check(world, &database), UNKNOWN);
        lab.start_command(&format!("covenant reopen pgdb/{database}"));
        assert_says(&message(&lab.until_reason(DATABASE, &database, "FormerAccessRemains")), UNKNOWN);
        assert_says(&lab.run_command(&format!("covenant reopen pgdb/{database} --access-checked")), UNKNOWN);
    });
}

#[test]
#[ignore = "slow"]
fn reading_who_can_connect_costs_a_new_tenant_one_statement_and_no_login() {
    on_each("exposure-cost", |world| {
        world.tenant("shop", &new_database());
        world.lab.until_idle();

        let log = world.server.log();
        let count = |part: &str| log.matches(part).count();
        assert_eq!(count("WITH RECURSIVE reached"), 1, "queries for the roles that can connect");
        assert_eq!(count("connection authorized: user=shop "), 1);
        let inspections = count("FROM pg_available_extensions");
        assert_eq!(
            count(&format!("connection authorized: user={} ", world.server.administrator)),
            inspections
        );
    });
}

#[test]
#[ignore = "slow"]
fn the_instance_warns_of_an_open_template1_before_postgresql_15() {
    for major in majors() {
        let world = World::builder(&format!("open-template-{major}")).major(major).start();
        let note = message(&world.lab.get(INSTANCE, "main"));
        if major >= 15 {
            assert_no_note(&note);
            continue;
        }
        assert_says(&note, "every team may connect to template1");

        world.follow_sql("postgres", &note, "REVOKE");

        world.restart_controllers();
        world.lab.until(INSTANCE, "main", "without a note", |instance| !message(instance).contains("Note:"));
        assert!(world.logs_in(&world.tenant("shop", &new_database())));
    }
}
