//! The Instance's `connectRole`, set up as the manual says.

use covenant::controlplane::Processes;
use harness::environment::Command;
use harness::lab::{DATABASE, INSTANCE, TENANT, ready_reason};
use harness::world::{World, majors, new_database, on_each};
use harness::{eventually, health, wait_until};
use serde_json::json;

use super::{
    READ, blocks, create_owner, may_run, owner_and_reader, recheck, set_grants, until_ended, until_state,
};

fn may_connect(world: &World, role: &str, database: &str) -> bool {
    world.sql("postgres", &format!("SELECT has_database_privilege('{role}', '{database}', 'CONNECT')")) == "t"
}

#[track_caller]
fn until_connects(world: &World, role: &str, database: &str) {
    wait_until("CONNECT is granted", || may_connect(world, role, database));
}

#[test]
#[ignore = "slow"]
fn a_former_connect_role_loses_connect_but_a_grant_by_hand_stays() {
    let world = &World::new("former-connect-role");
    let set_role = |role: Option<&str>| world.patch_spec(INSTANCE, "main", &json!({"connectRole": role}));
    world.restrict_public_schema();
    world.sql("postgres", "CREATE ROLE first; CREATE ROLE second; CREATE ROLE friend");
    set_role(Some("first"));
    world.lab.until_idle();
    world.tenant("shop", &new_database());
    world.lab.until_idle();
    assert!(may_connect(world, "first", "shop"));
    assert_eq!(world.server.log().matches("connection authorized: user=shop ").count(), 1);
    world.sql("postgres", "GRANT CONNECT ON DATABASE shop TO friend");

    world.kill();
    set_role(Some("second"));
    world.start();

    until_connects(world, "second", "shop");
    assert!(!may_connect(world, "first", "shop"));

    // The team cannot keep the role in by locking Covenant out.
    world.sql("postgres", "ALTER ROLE shop PASSWORD 'theirs'");
    set_role(None);

    wait_until("CONNECT is revoked", || !may_connect(world, "second", "shop"));
    assert!(may_connect(world, "friend", "shop"));
}

#[test]
#[ignore = "slow"]
fn a_former_connect_role_loses_its_sessions_or_the_status_says_so() {
    on_each("former-sessions", |world| {
        let set_role = |role: &str| world.patch_spec(INSTANCE, "main", &json!({"connectRole": role}));
        world.restrict_public_schema();
        world.sql("postgres", "CREATE ROLE first; CREATE ROLE second");
        set_role("first");
        world.tenant("shop", &new_database());
        until_connects(world, "first", "shop");
        let _sessions = [("leaving", "first"), ("staying", "first, second"), ("friend", "first")].map(
            |(name, groups)| {
                world.sql("postgres", &format!("CREATE ROLE {name} LOGIN PASSWORD 'other' IN ROLE {groups}"));
                world.open_session(&json!({"username": name, "password": "other"}), "shop", "SELECT 1")
            },
        );
        world.sql("postgres", "GRANT CONNECT ON DATABASE shop TO friend");
        let connected = "SELECT string_agg(usename, ' ' ORDER BY usename) FROM pg_stat_activity \
            WHERE usename IN ('leaving', 'staying', 'friend')";

        set_role("second");

        world.until_message(TENANT, "shop", "must end its members' sessions");
        assert!(!may_connect(world, "first", "shop"));

        world.sql("postgres", &format!("GRANT pg_signal_backend TO {}", world.server.administrator));
        world.check_again("shop");
        until_connects(world, "second", "shop");
        wait_until("one session has ended", || world.sql("postgres", connected) == "friend staying");
    });
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_connect_role_that_cannot_be_admitted_gets_a_note_and_tenants_stay_ready() {
        const ODD: &str = "a\"; b";
        let world = &World::builder("connect-role").major(majors()[0]).inspected_often().start();
        let set_role =
            |role: &str| world.lab.patch(INSTANCE, "main", &json!({"spec": {"connectRole": role}}));
        let (owner, reader) = owner_and_reader(world);
        assert!(set_role("public").is_err());
        assert!(set_role("PUBLIC").is_err());
        // The admin role, a group of guests and a Tenant's role cannot be the connect role.
        for role in ["administrator", "orders-readers", "orders"] {
            set_role(role).unwrap();
            world.until_message(INSTANCE, "main", &format!("spec.connectRole {role:?} is ignored"));
        }
        world.tenant("open", &new_database());
        assert!(!may_connect(world, "orders", "open"));
        set_role(ODD).unwrap();
        world.until_message(INSTANCE, "main", "does not exist");
        world.tenant("busy", &new_database());

        // One obstacle each: everyone may create objects in `open`, the owner of `busy` cannot log in, and `orders` is locked.
        world.sql("open", "GRANT CREATE ON SCHEMA public TO PUBLIC; ALTER ROLE busy CONNECTION LIMIT 0");
        world.sql("postgres", "ALTER DATABASE busy SET default_transaction_read_only = on");
        let lock = world.open_session(&owner, "orders", "BEGIN; ALTER DATABASE orders CONNECTION LIMIT 50");
        world.sql("postgres", r#"CREATE ROLE "a""; b" ROLE reports"#);
        let [note, ..] = ["open", "busy", "orders"].map(|tenant| {
            let note = world.until_message(TENANT, tenant, "has no CONNECT yet");
            assert_eq!(ready_reason(&world.lab.get(TENANT, tenant)), "Ready");
            assert!(!may_connect(world, ODD, tenant));
            note
        });
        drop(lock);
        world.follow_sql("open", &note, "ALTER SCHEMA");
        world.sql("postgres", "ALTER ROLE busy CONNECTION LIMIT -1");
        for database in ["open", "busy", "orders"] {
            until_connects(world, ODD, database);
        }

        // A former guest that is a member of the connect role can still connect, and the status must say so.
        set_grants(world, &[]);
        let message = until_state(world, "reports", "Ending", "AccessRemains");
        assert!(message.contains(r#"as a member of "a""; b""#), "{message}");
        assert!(world.logs_in(&reader));
        assert!(!may_run(world, &reader, READ));
        world.sql("postgres", r#"REVOKE "a""; b" FROM reports"#);
        world.patch_spec(INSTANCE, "main", &json!({"connectRole": null}));
        recheck(world);
        until_ended(world, "reports", &reader);
        wait_until("CONNECT is revoked", || !may_connect(world, ODD, "orders"));
    }

    #[test]
    #[ignore = "slow"]
    fn postgres_exporter_discovers_old_and_new_databases() {
        on_each("exporter", |world| {
            let [create, name, end] = blocks("Monitoring logins");
            create_owner(world);
            assert!(!world.server.log().contains("makeaclitem"), "a role was looked for without the field");
            world.sql("postgres", &create.replace("platform_admin", &world.server.administrator));
            world.lab.run_command(name);
            until_connects(world, "watcher", "orders");
            world.sql_as(&world.tenant("later", &new_database()), "CREATE TABLE items ()");

            let processes = Processes::new().unwrap();
            // The exporter runs this query in each database that it discovers.
            let query = json!({"seen": {"query": "SELECT current_database() AS datname, count(*) AS tables FROM pg_stat_user_tables",
                "metrics": [{"datname": {"usage": "LABEL"}}, {"tables": {"usage": "GAUGE", "description": "Tables"}}]}});
            std::fs::write(processes.folder().join("queries.yaml"), query.to_string()).unwrap();
            let port = health::free_port();
            let source = format!(
                "postgresql://watcher:replace-this-password@127.0.0.1:{}/postgres",
                world.server.port
            );
            let mut exporter = Command::new("prometheus-postgres-exporter");
            // Older exporters ask for columns of pg_stat_bgwriter that PostgreSQL 17 has removed.
            exporter.args([
                "--auto-discover-databases",
                "--extend.query-path=queries.yaml",
                "--no-collector.bgwriter",
            ]);
            exporter.arg(format!("--web.listen-address=127.0.0.1:{port}")).env("DATA_SOURCE_NAME", source);
            processes.start("exporter", exporter).unwrap();
            let metrics = eventually("the exporter answers", || health::ask(port, "/metrics")).body;
            let log = std::fs::read_to_string(processes.log_file("exporter")).unwrap();
            for line in [
                r#"seen_tables{datname="orders""#,
                r#"seen_tables{datname="later""#,
                "pg_exporter_last_scrape_error 0",
            ] {
                assert!(metrics.contains(line), "{line}: {log}");
            }
            assert!(!log.to_lowercase().contains("level=error"), "{log}");

            let watcher =
                json!({"username": "watcher", "password": "replace-this-password", "database": "orders"});
            assert!(world.logs_in(&watcher));
            assert!(!may_run(world, &watcher, READ));
            let _sessions =
                ["orders", "later"].map(|database| world.open_session(&watcher, database, "SELECT 1"));
            world.lab.until_gone(DATABASE, &world.drop_tenant("later"));
            assert_eq!(world.databases_and_roles("later"), (0, 0));

            world.sql("postgres", end);
            assert!(!world.logs_in(&watcher));
            wait_until("its session has ended", || world.session_count() == "0");
        });
    }
}
