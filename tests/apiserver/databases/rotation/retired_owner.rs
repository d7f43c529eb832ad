//! Tests the database's owner role after a rotation has switched the Secret to the second login role (the *twin*). The owner
//! keeps LOGIN but has no password, so its scheduled jobs still run while no client can log in as it.
//!
//! These tests need the Debian or Ubuntu packages of pg_cron and PgBouncer.

use std::path::Path;

use covenant::controlplane::postgresql::MAJORS;
use covenant::controlplane::{Output, Processes, free_port};
use harness::environment::Command;
use harness::lab::TENANT;
use harness::world::World;
use harness::world::team::rotating_database;
use harness::{eventually, eventually_or, wait_until};
use serde_json::{Value, json};

const PGBOUNCER: &str = "/usr/sbin/pgbouncer";

/// Returns whether the role `shop` has LOGIN and whether it has a password, as psql prints them, for example `t|f`.
fn owner_login_and_password(world: &World) -> String {
    world.sql("postgres", "SELECT rolcanlogin, rolpassword IS NOT NULL FROM pg_authid WHERE rolname = 'shop'")
}

/// Rotates `shop`, and returns its Secret. The last step, which gives a retired owner LOGIN again, may follow the Tenant's
/// report.
fn rotate(world: &World, request: &str) -> Value {
    let secret = world.switch_login("shop", request);
    wait_until("the owner has LOGIN", || owner_login_and_password(world).starts_with('t'));
    secret
}

#[test]
#[ignore = "slow"]
fn the_retired_owner_has_login_without_a_password_unless_the_team_is_locked_out() {
    let world = World::new("owner-login");
    let first = world.tenant("shop", &rotating_database());
    let twin = rotate(&world, "1");
    assert_eq!(owner_login_and_password(&world), "t|f");
    assert!(!world.logs_in(&first));
    assert_eq!(world.sql_as(&twin, "SELECT usename FROM pg_user WHERE usename = current_user"), "shop");

    // Earlier Covenant versions left the owner role with NOLOGIN. The controller must restore LOGIN even while a rotation is
    // blocked.
    world.kill();
    world.sql("postgres", "ALTER ROLE shop NOLOGIN PASSWORD 'set by the team'");
    world.create_pod("chart", &["password"]);
    world.annotate(TENANT, "shop", "rotate", "2");
    world.start();
    world.until_rotation("shop", "RotationBlocked", "chart");
    assert_eq!(owner_login_and_password(&world), "t|f");

    world.kill();
    world.sql("postgres", "ALTER ROLE _shop NOLOGIN; ALTER ROLE shop NOLOGIN");
    world.start();
    world.lab.until_reason(TENANT, "shop", "CredentialRefused");
    assert_eq!(owner_login_and_password(&world), "f|f");
}

/// A PgBouncer in transaction pooling mode. It fetches passwords from PostgreSQL through `auth_user`.
struct Pooler<'a> {
    world: &'a World,
    port: u16,
    processes: Processes,
}

impl<'a> Pooler<'a> {
    fn start(world: &'a World) -> Self {
        assert!(Path::new(PGBOUNCER).exists(), "the package pgbouncer is not installed");
        let (server, port, processes) = (&world.server, free_port().unwrap(), Processes::new().unwrap());
        server.write("users.txt", &format!("\"postgres\" \"{}\"\n", server.superuser_password)).unwrap();
        let settings = format!(
            "[databases]\nshop = host=127.0.0.1 port={}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\n\
             unix_socket_dir =\nauth_type = scram-sha-256\nauth_user = postgres\nauth_file = {}\n\
             pool_mode = transaction\nserver_tls_sslmode = require\nserver_idle_timeout = 1\nquery_wait_timeout = 20\n",
            server.port,
            server.data().join("users.txt").display()
        );
        server.write("pgbouncer.ini", &settings).unwrap();
        let mut command = Command::cleaned(server.program(PGBOUNCER));
        command.arg(server.data().join("pgbouncer.ini"));
        processes.start("pgbouncer", command).unwrap();
        Self { world, port, processes }
    }

    fn current_user(&self, secret: &Value) -> Output {
        let text = |key: &str| secret[key].as_str().unwrap();
        let mut psql = Command::new(self.world.server.programs().join("psql"));
        psql.args([
            "--no-psqlrc",
            "--no-password",
            "-At",
            "--host=127.0.0.1",
            "--port",
            &self.port.to_string(),
            "shop",
        ]);
        psql.env_clear().env("PGUSER", text("username")).env("PGPASSWORD", text("password"));
        self.processes.output(psql, "SELECT current_user").unwrap()
    }
}

#[test]
#[ignore = "slow"]
fn pgbouncer_refuses_a_retired_password() {
    let world = World::new("pgbouncer");
    let mut before = world.tenant("shop", &rotating_database());
    let pooler = Pooler::start(&world);
    let admits = |secret: &Value| (pooler.current_user(secret).stdout.trim() == "shop").then_some(());
    eventually_or("PgBouncer answers", || admits(&before), || pooler.processes.last_lines("pgbouncer"));

    for request in ["1", "2", "3"] {
        let secret = rotate(&world, request);
        eventually("the new login works", || admits(&secret));

        let refused = pooler.current_user(&before);
        // PgBouncer reports "no such user" for the role `_shop` after it was disabled, so accept either error.
        let is_refused =
            ["authentication failed", "no such user"].iter().any(|why| refused.stderr.contains(why));
        assert!(is_refused, "{request}: {}", refused.stderr);
        before = secret;
    }

    assert_eq!(owner_login_and_password(&world), "t|f");
    // PgBouncer represents a missing password as "md5". Check that neither this string nor an empty password logs in.
    for password in ["", "md5"] {
        assert!(admits(&json!({"username": "shop", "password": password})).is_none(), "{password:?}");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn pg_cron_runs_the_teams_job_through_three_rotations() {
        let has_pg_cron =
            |major: &u32| Path::new(&format!("/usr/lib/postgresql/{major}/lib/pg_cron.so")).exists();
        let major =
            MAJORS.rev().find(has_pg_cron).expect("the package postgresql-<version>-cron is installed");
        let world = World::builder("pg-cron").major(major).start();
        let (server, first) = (&world.server, world.tenant("shop", &rotating_database()));
        let configure = |statements: &str| {
            world.sql("postgres", statements);
            server.restart().unwrap();
        };
        server
            .write("pg_hba.conf", "local all all trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n")
            .unwrap();
        configure("ALTER SYSTEM SET shared_preload_libraries = pg_cron");
        configure(&format!(
            "ALTER SYSTEM SET cron.database_name = shop; ALTER SYSTEM SET cron.host = '{0}';
             ALTER SYSTEM SET unix_socket_directories = '{0}'",
            server.data().display()
        ));
        world.sql("shop", "CREATE EXTENSION pg_cron; GRANT USAGE ON SCHEMA cron TO shop");
        // pg_cron 1.4 runs a job at most once a minute. To avoid waiting, use `@reboot` jobs and restart the server to trigger
        // them.
        world.sql_as(
            &first,
            "CREATE TABLE runs (role name); SELECT cron.schedule('@reboot', 'INSERT INTO runs VALUES (current_user)');
             SELECT cron.schedule('@reboot', 'SELECT pg_sleep(3600)')",
        );
        let runs = || world.sql("shop", "SELECT count(*) FROM runs WHERE role = 'shop'");
        let run_jobs = |in_background_workers: bool| {
            let before = runs();
            configure(&format!("ALTER SYSTEM SET cron.use_background_workers = {in_background_workers}"));
            let sleeping =
                "SELECT count(*) FROM pg_stat_activity WHERE usename = 'shop' AND wait_event = 'PgSleep'";
            let have_run = || (runs() != before && world.sql("postgres", sleeping) == "1").then_some(());
            eventually_or("the jobs run", have_run, || world.sql("shop", "TABLE cron.job_run_details"));
        };

        // Rotate from `shop` to `_shop` twice, each time while a pg_cron job is running as `shop`. The job uses a normal
        // connection the first time, and a background worker the second time.
        run_jobs(false);
        let mut before = first;
        for (request, username, in_background_workers) in
            [("1", "_shop", false), ("2", "shop", true), ("3", "_shop", true)]
        {
            let secret = rotate(&world, request);
            assert_eq!(secret["username"], username);
            assert!(!world.logs_in(&before));
            run_jobs(in_background_workers);
            before = secret;
        }
    }
}
