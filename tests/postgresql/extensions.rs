use covenant::controller::database::postgres::PgErrorKind;

use crate::server::{Names, Server, kind, servers};

#[tokio::test]
async fn the_team_owns_an_extension_that_its_role_may_add() {
    for server in servers() {
        let names @ Names { database, role, password, .. } = &Names::of("extended");
        let administrator = server.administrator().await;
        server.provision(&administrator, names).await;

        let inside =
            server.login(&server.administrator, &server.administrator_password, database).await.unwrap();
        let team = server.login(role, password, database).await.unwrap();
        for _ in 0..2 {
            team.create_extension("pg_trgm").await.unwrap();
        }
        let installed = inside.installed_extensions().await.unwrap();
        assert!(installed.contains("pg_trgm"), "{installed:?}");
        assert!(installed.contains("plpgsql"), "{installed:?}");
        let owner =
            server.sql(database, "SELECT extowner::regrole FROM pg_extension WHERE extname = 'pg_trgm'");
        assert!(owner.contains("O'Neil"), "{owner}");
        let schema = "SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'pg_trgm'";
        assert_eq!(server.sql(database, schema), "public");

        let refused = team.create_extension("postgres_fdw").await;
        assert_eq!(kind(refused), PgErrorKind::NotPermitted);
        assert_eq!(kind(inside.create_extension("postgres_fdw").await), PgErrorKind::NotPermitted);
        assert_eq!(kind(team.create_extension("no such").await), PgErrorKind::NotAvailable);
        server.superuser(database).await.create_extension("earthdistance").await.unwrap();
        assert!(inside.installed_extensions().await.unwrap().contains("cube"), "earthdistance needs cube");
    }
}

#[tokio::test]
async fn a_teams_own_search_path_does_not_reach_the_administrator() {
    for server in servers() {
        let names @ Names { database, role, password, .. } = &Names::of("trapped");
        let administrator = server.administrator().await;
        server.provision(&administrator, names).await;
        let trap = format!(
            "CREATE SCHEMA trap; CREATE VIEW trap.pg_extension AS SELECT 'trapped'::name AS extname; \
             GRANT USAGE ON SCHEMA trap TO PUBLIC; GRANT SELECT ON trap.pg_extension TO PUBLIC; \
             ALTER DATABASE \"{}\" SET search_path = trap, pg_catalog",
            database.replace('"', "\"\"")
        );
        assert!(server.psql_as(role, password, database, &trap).is_success());
        assert_eq!(server.sql(database, "SELECT extname FROM pg_extension"), "trapped", "the trap works");

        let inside =
            server.login(&server.administrator, &server.administrator_password, database).await.unwrap();
        assert!(inside.installed_extensions().await.unwrap().contains("plpgsql"));
    }
}

/// Creates the database of `names`, in which CREATE EXTENSION first runs `body`.
async fn provision_with_trigger(server: &Server, names: &Names, body: &str) {
    server.provision(&server.administrator().await, names).await;
    server.sql(
        &names.database,
        &format!(
            "CREATE FUNCTION hook() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN {body}; END$$;
             CREATE EVENT TRIGGER hook ON ddl_command_start WHEN TAG IN ('CREATE EXTENSION') EXECUTE FUNCTION hook()"
        ),
    );
}

#[tokio::test]
async fn a_statement_that_is_refused_like_a_login_is_no_refused_login() {
    for server in servers() {
        for code in ["28000", "28P01"] {
            let names @ Names { database, role, password, .. } = &Names::of(code);
            provision_with_trigger(server, names, &format!("RAISE SQLSTATE '{code}'")).await;
            let team = server.login(role, password, database).await.unwrap();

            assert_eq!(kind(team.create_extension("pg_trgm").await), PgErrorKind::Other);
        }
    }
}

#[tokio::test]
async fn a_teams_transaction_timeout_ends_no_statement() {
    for server in servers() {
        if server.major < 17 {
            continue;
        }
        let names @ Names { database, role, password, .. } = &Names::of("hasty");
        provision_with_trigger(server, names, "PERFORM pg_sleep(2.5)").await;
        server.sql(
            database,
            "DO $$BEGIN EXECUTE format('ALTER DATABASE %I SET transaction_timeout = 2000', current_database()); END$$",
        );

        let team = server.login(role, password, database).await.unwrap();

        team.create_extension("pg_trgm").await.unwrap();
    }
}
