//! Tests the helper that starts PostgreSQL servers for the other tests.

use std::net::TcpStream;
use std::process::Stdio;
use std::time::Duration;

use covenant::controlplane::Output;
use covenant::controlplane::postgresql::{Options, PostgreSql};
use harness::environment::Command;
use harness::postgresql::{Frozen, majors, start, start_without_tls};
use harness::{eventually, wait_until};

/// The environment variable that a test sets when it runs this test binary as a child process. Its value is a file path. The
/// child starts a PostgreSQL server, writes the server's port to that file, and waits to be killed.
const HOLDER: &str = "COVENANT_TEST_HOLDER";

/// Answers once the data folder has the file `released`. The timeout keeps a failed test from hanging.
const UNTIL_RELEASED: &str = "SET statement_timeout = '5min';
    DO $$ BEGIN WHILE pg_read_file('released', 0, 0, true) IS NULL LOOP PERFORM pg_sleep(0.1); END LOOP; END $$;
    SELECT 'old'";

#[track_caller]
fn rows(output: Output) -> String {
    assert!(output.is_success(), "{output:#?}");
    output.stdout
}

#[test]
fn a_server_has_tls_scram_and_an_administrator_without_superuser() {
    for major in majors() {
        let settings = "log_statement = all\nlog_error_verbosity = verbose\nmax_connections = 12".to_owned();
        let server = PostgreSql::start(major, Options { settings, tls: true }).unwrap();
        assert_eq!(rows(server.psql("postgres", "SHOW server_version_num")).trim().len(), 6);
        assert!(rows(server.psql("postgres", "SHOW server_version")).starts_with(&major.to_string()));
        assert_eq!(rows(server.psql("postgres", "SHOW max_connections")), "12\n");
        assert_eq!(rows(server.psql("postgres", "SHOW lc_messages")), "C\n");
        let password = &server.administrator_password;
        let administrator = |sql: &str| server.psql_as(&server.administrator, password, "postgres", sql);
        let attributes = "SELECT rolsuper, rolcanlogin, rolinherit, rolcreatedb, rolcreaterole, \
                      (SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()) \
                      FROM pg_roles WHERE rolname = current_user";
        assert_eq!(rows(administrator(attributes)), "f|t|t|t|t|t\n");
        let verifiers = "SELECT count(*) FROM pg_authid WHERE rolpassword LIKE 'SCRAM-SHA-256$%'";
        assert_eq!(rows(server.psql("postgres", verifiers)), "2\n");
        assert!(administrator("SELECT * FROM pg_authid").stderr.contains("42501"));

        let refused = server.psql_as(&server.administrator, "wrong", "postgres", "SELECT 1");
        let log = server.log();
        assert!(!refused.is_success(), "{refused:#?}");
        assert!(log.contains("28P01"), "{refused:#?}");
        assert!(log.contains("SHOW max_connections"), "{log}");
        assert!(!log.contains(password), "a password is logged");
        assert!(!log.contains(&server.superuser_password), "a password is logged");
    }
}

#[test]
fn data_settings_and_port_outlive_a_restart() {
    for major in majors() {
        let server = start(major, "");
        let port = server.port;
        rows(server.psql("postgres", "CREATE DATABASE kept; ALTER SYSTEM SET max_connections = 9"));
        server.stop().unwrap();
        assert!(TcpStream::connect(("127.0.0.1", port)).is_err(), "a stopped server takes connections");
        server.write("pg_hba.conf", "hostssl all all 127.0.0.1/32 trust\n").unwrap();
        server.restart().unwrap();
        assert_eq!(server.port, port);
        let output = server.psql_as("postgres", "none", "kept", "SHOW max_connections");
        assert_eq!(rows(output), "9\n", "the new pg_hba.conf asks for no password");
    }
}

#[test]
fn the_first_server_of_a_test_is_a_clean_copy_and_a_second_has_another_identifier() {
    let identifier = |server: &PostgreSql| {
        rows(server.psql("postgres", "SELECT system_identifier FROM pg_control_system()"))
    };
    let (first, second) = (start(majors()[0], ""), start(majors()[0], ""));
    let copied = identifier(&first);
    assert_ne!(identifier(&second), copied);

    rows(first.psql("postgres", "CREATE TABLE leftover ()"));
    drop(first);
    let next = start(majors()[0], "");
    assert_eq!(identifier(&next), copied);
    assert!(next.psql("postgres", "TABLE leftover").stderr.contains("42P01"));
}

#[test]
fn server_can_start_without_tls() {
    let server = start_without_tls(majors()[0], "");
    assert_eq!(rows(server.psql("postgres", "SHOW ssl")), "off\n");
}

#[test]
#[ignore = "slow"]
fn a_frozen_server_answers_nobody_until_it_is_thawed() {
    let server = start(majors()[0], "");
    std::thread::scope(|scope| {
        // Open a session before freezing the server, to check that existing sessions hang too.
        let old = scope.spawn(|| server.psql("postgres", UNTIL_RELEASED));
        let sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
        while rows(server.psql("postgres", sleeping)) == "0\n" {
            assert!(!old.is_finished(), "the session ended before it was seen");
        }

        let frozen = Frozen::new(&server);
        server.write("released", "").unwrap();
        let new = scope.spawn(|| server.psql("postgres", "SELECT 'new'"));
        std::thread::sleep(Duration::from_secs(5));
        assert!(!old.is_finished(), "a frozen server answered an open session");
        assert!(!new.is_finished(), "a frozen server answered a new session");

        drop(frozen);
        assert_eq!(rows(old.join().unwrap()), "old\n");
        assert_eq!(rows(new.join().unwrap()), "new\n");
    });
}

#[test]
fn a_server_ends_when_the_process_that_started_it_is_killed() {
    if let Ok(file) = std::env::var(HOLDER) {
        let server = start(majors()[0], "");
        std::fs::write(format!("{file}.new"), server.port.to_string()).unwrap();
        std::fs::rename(format!("{file}.new"), file).unwrap();
        loop {
            std::thread::park();
        }
    }

    let file = std::env::temp_dir().join(format!("covenant-test-postgresql-{}", std::process::id()));
    let name = "starter::a_server_ends_when_the_process_that_started_it_is_killed";
    let mut holder = Command::downloading(std::env::current_exe().unwrap());
    holder.args(["--exact", name]).env(HOLDER, &file).stdout(Stdio::null()).stderr(Stdio::null());
    let mut holder = holder.spawn().unwrap();
    wait_until("the holder has a server", || {
        assert!(holder.try_wait().unwrap().is_none(), "the holder has ended");
        file.exists()
    });

    let port: u16 = std::fs::read_to_string(&file).unwrap().parse().unwrap();
    std::fs::remove_file(&file).unwrap();
    assert!(TcpStream::connect(("127.0.0.1", port)).is_ok());

    holder.kill().unwrap();
    holder.wait().unwrap();
    eventually("the server ends with its parent", || TcpStream::connect(("127.0.0.1", port)).err());
}
