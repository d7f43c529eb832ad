//! The statements that end sessions.

use tokio_postgres::types::{ToSql, Type};

use super::super::Commit;
use super::super::statements::{END_ABANDONED_LOGINS, END_STANDBY_WAITS, closing};
use super::*;

/// Opens a session of each guest in each database, runs `action`, and lists the sessions that it has ended.
async fn ended_by(server: &Server, action: impl AsyncFnOnce()) -> String {
    let mut sessions = Vec::new();
    for role in ["guest", "_guest", "guest2"] {
        for database in ["shop", "shop2"] {
            sessions.push((format!("{role}@{database}"), server.log_in(role, database).await));
        }
    }
    action().await;
    let mut ended = Vec::new();
    for (name, session) in sessions {
        if !runs(&session, "SELECT").await {
            ended.push(name);
        }
        session.close().await;
    }
    ended.join(" ")
}

#[tokio::test]
#[ignore = "slow"]
async fn only_the_sessions_of_the_named_roles_and_database_are_ended() {
    let server = &Server::start(*MAJORS.end()).await;
    let admin = &server.superuser;
    let of_role = async || {
        assert_eq!(admin.clients_of("guest").await.unwrap().len(), 1);
        assert!(admin.clients_of("shop").await.unwrap().is_empty());
        admin.end_sessions(&["guest"]).await.unwrap();
    };
    assert_eq!(ended_by(server, of_role).await, "guest@shop guest@shop2");

    let of_closed = async || {
        server.sql("ALTER ROLE _guest NOLOGIN; ALTER ROLE guest2 NOLOGIN").await;
        admin.end_sessions_of_closed(&["guest", "_guest"]).await.unwrap();
        server.sql("ALTER ROLE _guest LOGIN; ALTER ROLE guest2 LOGIN").await;
    };
    assert_eq!(ended_by(server, of_closed).await, "_guest@shop _guest@shop2");

    for (twin, expected) in [("guest", "guest@shop _guest@shop"), ("other", "guest@shop")] {
        server.mark("_guest", twin).await;
        let of_guest = async || admin.disconnect_guest(&reader("guest"), &host("shop")).await.unwrap();
        assert_eq!(ended_by(server, of_guest).await, expected);
    }

    let identity = admin.inspect("shop", "shop", "shop").await.unwrap().identity();
    let of_database = async || admin.rename_for_drop(Some("shop"), "shop", "shop", &identity).await.unwrap();
    assert_eq!(ended_by(server, of_database).await, "guest@shop _guest@shop guest2@shop");
}

#[tokio::test]
#[ignore = "slow"]
async fn the_holder_of_a_lock_is_ended_only_if_it_leaves_that_database() {
    let server = Server::start(*MAJORS.end()).await;
    server.sql("GRANT shop, shop2 TO _guest").await;
    let lock = async |database: &str| {
        let session = server.log_in("_guest", "postgres").await;
        let sql = format!(
            "SET idle_in_transaction_session_timeout = 0; BEGIN; ALTER DATABASE {database} CONNECTION LIMIT 9"
        );
        assert!(runs(&session, &sql).await);
        session
    };
    let bystander = lock("shop2").await;
    let holder = lock("shop").await;

    for (leaving, twin, is_ended) in [
        (reader("guest2"), "guest", false),
        (Membership { host: Some(host("shop2")), ..reader("guest") }, "guest", false),
        (reader("guest"), "other", false),
        (reader("guest"), "guest", true),
    ] {
        server.mark("_guest", twin).await;
        let leaving = [reader("shop2"), leaving];
        server.superuser.end_lock_holder(&host("shop"), &leaving).await.unwrap();
        assert_eq!(runs(&holder, "SELECT").await, !is_ended, "{leaving:?}, {twin}");
    }

    assert!(runs(&bystander, "SELECT").await);
}

/// A temporary table hides the view, so that a session can be in any state. Its process ID is that of no process.
#[tokio::test]
#[ignore = "slow"]
async fn only_covenants_own_stuck_sessions_are_ended() {
    let server = Server::start(*MAJORS.end()).await;
    server.sql("CREATE TEMP TABLE pg_stat_activity (LIKE pg_catalog.pg_stat_activity)").await;
    let show = async |state: &str, change: &str| {
        let sql = format!(
            "DELETE FROM pg_stat_activity;
             INSERT INTO pg_stat_activity (pid, usesysid, usename, datname, application_name, backend_type)
             VALUES (0, 'postgres'::regrole, 'postgres', 'shop', 'covenant', 'client backend');
             UPDATE pg_stat_activity SET {state}, {change}"
        );
        server.sql(&sql).await;
    };
    for (change, logins, waits) in [
        ("pid = 0", 1, 1),
        ("usename = 'shop'", 0, 0),
        ("application_name = 'psql'", 0, 0),
        ("datname = 'shop2'", 0, 1),
    ] {
        show("backend_start = 'infinity'", change).await;
        let login: [(&(dyn ToSql + Sync), Type); 3] =
            [(&"postgres", Type::TEXT), (&"shop", Type::TEXT), (&15_f64, Type::FLOAT8)];
        let row = server.superuser.client.lock().await.query_typed_one(END_ABANDONED_LOGINS, &login).await;
        assert_eq!(row.unwrap().get::<_, i64>(0), logins, "{change}");

        show("wait_event = 'SyncRep', query_start = 'epoch'", change).await;
        let rows = server.superuser.client.lock().await.query_typed(END_STANDBY_WAITS, &login[2..]).await;
        assert_eq!(rows.unwrap().len(), waits, "{change}");
    }
}

/// A temporary table hides the view here too.
#[tokio::test]
#[ignore = "slow"]
async fn a_login_is_signalled_only_in_its_own_process_and_transaction() {
    let server = Server::start(*MAJORS.end()).await;
    server.sql("ALTER ROLE shop NOLOGIN; SET ROLE shop").await;
    server.sql("CREATE TEMP TABLE pg_locks (pid, virtualxid, granted) AS VALUES (0, '3/1', true)").await;
    for (pid, transaction, signals) in [(0_i32, "3/1", 1), (1, "3/1", 0), (0, "3/2", 0)] {
        let login: [(&(dyn ToSql + Sync), Type); 2] = [(&pid, Type::INT4), (&transaction, Type::TEXT)];
        let row = server.superuser.client.lock().await.query_typed_one(closing::END_OWN_LOGIN, &login).await;
        assert_eq!(row.unwrap().get::<_, i64>(0), signals, "{pid}, {transaction}");
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn an_unconfirmed_commit_counts_only_on_the_same_writable_server() {
    let server = Server::start(*MAJORS.end()).await;
    // A warning during the COMMIT is what shows a cancelled wait for the standby.
    let warns = "CREATE FUNCTION public.warn() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE WARNING ''late''; RETURN NULL; END';
        CREATE TABLE public.items ();
        CREATE CONSTRAINT TRIGGER warn AFTER INSERT ON public.items INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.warn();
        INSERT INTO public.items DEFAULT VALUES";
    let commit = server.superuser.change_access(Duration::from_mins(1), "test", warns, async { true }).await;
    let Commit::Cancelled(cancelled) = commit.unwrap() else { panic!("the warning was missed") };
    let session = server.log_in("shop", "shop").await;
    assert!(session.is_on_server_of(&cancelled).await.unwrap());
    assert!(runs(&session, "SET default_transaction_read_only = on").await);
    assert!(!session.is_on_server_of(&cancelled).await.unwrap());
    server.process.restart().unwrap();
    assert!(!server.log_in("shop", "shop").await.is_on_server_of(&cancelled).await.unwrap());
}
