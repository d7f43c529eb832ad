//! Runs the SQL from messages and from the manual in a database that a team controls. No code of the team may get the rights
//! of the person who runs it.

use harness::statements::{shadow_catalog, statements};
use postgres_protocol::escape::escape_identifier as quoted;

use crate::blocked_drops::Fixture;
use crate::server::servers;

/// A `SECURITY DEFINER` function runs with the rights of its owner, so `who()` returns that owner.
#[tokio::test]
async fn a_function_of_a_dropped_role_never_goes_to_a_privileged_owner() {
    for server in servers() {
        server.sql("postgres", "CREATE ROLE next_door; CREATE DATABASE next_door OWNER next_door");
        // Each row: the owner of the database that holds the function, its privileges, and whether it gets the function.
        for (host, options, host_gets_it) in [
            ("of_team", "", true),
            ("of_superuser", "SUPERUSER", false),
            ("of_creator", "CREATEROLE", false),
            ("of_reader", "IN ROLE pg_read_all_data", false),
            ("of_member", "NOINHERIT IN ROLE next_door", false),
        ] {
            let fixture = Fixture::new(server, host).await;
            let role = quoted(&fixture.names.role);
            server.sql(
                "postgres",
                &format!("CREATE ROLE {host} {options}; CREATE DATABASE {host} OWNER {host}"),
            );
            let objects = format!(
                "GRANT CREATE ON SCHEMA public TO {role}; SET ROLE {role}; CREATE TABLE precious AS SELECT 7;
                 CREATE FUNCTION who() RETURNS name SECURITY DEFINER RETURN current_user"
            );
            server.sql(host, &objects);
            fixture.drop_database().await.unwrap();
            let (_, message) = fixture.report(fixture.drop_role().await).await;

            server.sql(host, &statements(&message).concat());

            fixture.drop_role().await.unwrap();
            assert_eq!(server.sql(host, "TABLE precious"), "7");
            let owner = server.sql(host, "SELECT who()");
            assert!(owner.starts_with(if host_gets_it { host } else { "covenant-kept-" }), "{host}: {owner}");
        }
    }
}

#[tokio::test]
async fn the_admin_role_gets_a_second_database_but_not_the_functions_in_it() {
    for server in servers() {
        let fixture = Fixture::new(server, "second").await;
        let role = quoted(&fixture.names.role);
        server.sql("postgres", &format!("CREATE DATABASE scratch OWNER {role}"));
        let function = "CREATE FUNCTION who() RETURNS name SECURITY DEFINER RETURN current_user";
        server.sql("scratch", &format!("SET ROLE {role}; {function}"));
        fixture.drop_database().await.unwrap();
        let (_, message) = fixture.report(fixture.drop_role().await).await;

        server.sql("scratch", &statements(&message).concat());

        fixture.drop_role().await.unwrap();
        assert!(server.sql("scratch", "SELECT who()").starts_with("covenant-kept-"));
    }
}

#[tokio::test]
async fn the_advice_that_keeps_the_tables_of_a_dropped_role_needs_no_superuser() {
    for server in servers() {
        let fixture = Fixture::new(server, "managed").await;
        let role = quoted(&fixture.names.role);
        fixture.as_administrator("postgres", "CREATE DATABASE of_admin");
        server.sql(
            "of_admin",
            &format!("CREATE TABLE precious AS SELECT 7; ALTER TABLE precious OWNER TO {role}"),
        );
        fixture.drop_database().await.unwrap();
        let (_, message) = fixture.report(fixture.drop_role().await).await;
        assert!(message.contains("CREATE ROLE"), "{message}");

        fixture.as_administrator("of_admin", &statements(&message).concat());

        fixture.drop_role().await.unwrap();
        fixture.as_administrator("of_admin", "TABLE precious");
    }
}

#[tokio::test]
async fn a_privilege_from_a_third_role_is_left_to_its_grantor() {
    for server in servers() {
        let fixture = Fixture::new(server, "passed on").await;
        let role = quoted(&fixture.names.role);
        server.sql("postgres", "CREATE ROLE broker; CREATE DATABASE market");
        server.sql("market", "CREATE TABLE t (); GRANT SELECT ON t TO broker WITH GRANT OPTION");
        server.sql("market", &format!("SET ROLE broker; GRANT SELECT ON t TO {role}"));
        fixture.drop_database().await.unwrap();
        let (_, message) = fixture.report(fixture.drop_role().await).await;
        server.sql("market", &statements(&message).concat());

        let (_, message) = fixture.report(fixture.drop_role().await).await;

        assert!(message.contains("Grantors must revoke any that stay"), "{message}");
        server.sql("market", r#"SET ROLE broker; REVOKE SELECT ON t FROM "covenant-drop-uid-passed on""#);
        fixture.drop_role().await.unwrap();
    }
}

#[tokio::test]
async fn the_advised_sql_quotes_a_name_safely_under_a_shift_jis_client_encoding() {
    for server in servers() {
        let fixture = Fixture::new(server, "encoded").await;
        let database = &fixture.names.database;
        // Read as Shift JIS, the last byte of the first letter and the backslash are one character.
        server.sql(database, r"BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'ぁ\''x'");
        let (_, message) = fixture.report(fixture.drop_database().await).await;

        server.sql(database, &format!("SET client_encoding = SJIS;\n{}", statements(&message).concat()));

        fixture.drop_database().await.unwrap();
    }
}

/// The SQL block of the page about servers that contains `part`.
fn from_the_manual(part: &str) -> &'static str {
    let page = include_str!("../../docs/operate/servers.md");
    page.split("```").filter_map(|block| block.strip_prefix("sql")).find(|sql| sql.contains(part)).unwrap()
}

#[test]
fn the_logins_of_the_manual_ignore_the_search_path_of_a_team() {
    for server in servers() {
        server.sql(
            "postgres",
            "CREATE ROLE platform_admin; CREATE ROLE orders; CREATE DATABASE orders OWNER orders",
        );
        server.sql("orders", &shadow_catalog("orders"));
        assert!(server.psql("orders", "TABLE pg_stat_activity").stderr.contains("the team's code has run"));

        for login in ["watcher", "orders_cdc"] {
            server.sql("orders", from_the_manual(&format!("CREATE ROLE {login}")));
            let output = server.psql_as(login, "replace-this-password", "orders", "TABLE pg_stat_activity");
            assert!(output.is_success(), "{login}: {}", output.stderr);
        }
        server.sql("orders", from_the_manual("pg_terminate_backend"));
    }
}

/// The publication has the tables of every schema, so the first snapshot must be able to read them all.
#[test]
fn the_login_for_change_data_capture_reads_a_later_schema() {
    for server in servers() {
        server.sql("postgres", "CREATE ROLE billing; CREATE DATABASE billing OWNER billing");
        server.sql("billing", &from_the_manual("CREATE ROLE orders_cdc").replace("orders", "billing"));

        server.sql("billing", "SET ROLE billing; CREATE SCHEMA audit; CREATE TABLE audit.log ()");

        let output = server.psql_as("billing_cdc", "replace-this-password", "billing", "TABLE audit.log");
        assert!(output.is_success(), "{}", output.stderr);
    }
}
