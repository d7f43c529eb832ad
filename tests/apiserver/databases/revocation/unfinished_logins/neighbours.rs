//! What the other users of a server can delay, and what they keep.

use std::process::Stdio;

use harness::environment::Command;
use harness::lab::TENANT;
use harness::wait_until;
use harness::world::held_login::HeldLogin;
use harness::world::{World, majors, new_database, on_each};

use super::{
    NEVER, WAITING, begin_waiting_revocation, blocked_login, lock_lobby, set_authentication_timeout,
};

#[test]
#[ignore = "slow"]
fn a_stalled_login_delays_only_the_new_passwords_of_any_number_of_revocations() {
    on_each("stalled-neighbour", |world| {
        set_authentication_timeout(world, NEVER);
        // As many as the controller has connections to the server.
        let others = ["first", "second", "third"];
        for name in others {
            world.tenant(name, &new_database());
        }
        let leaked = world.tenant("shop", &new_database());
        let _session = world.open_session(&leaked, "shop", "SELECT 1");
        let stalled = HeldLogin::start(&world.server, &world.administrator());
        for name in others {
            world.annotate(TENANT, name, "revoke", "1");
        }
        for name in others {
            world.until_message(TENANT, name, WAITING);
        }

        begin_waiting_revocation(world, "shop");

        assert!(!world.logs_in(&leaked));
        assert_eq!(world.session_count(), "0");
        assert!(world.secret("shop") == leaked);
        // `works()` lets the stalled login finish, which ends the wait.
        assert!(stalled.works());
        for name in others.into_iter().chain(["shop"]) {
            world.until_usable(name);
        }
    });
}

#[test]
#[ignore = "slow"]
fn the_work_of_others_is_neither_awaited_nor_ended() {
    for major in majors() {
        let settings = "max_prepared_transactions = 2\nautovacuum = on\nautovacuum_naptime = 1";
        let world = World::builder(&format!("busy-neighbour-{major}"))
            .major(major)
            .settings(settings)
            .without_instance()
            .start();
        world.instance("main", &world.server);
        set_authentication_timeout(&world, NEVER);
        world.tenant("shop", &new_database());
        let blog = world.tenant("blog", &new_database());
        start_slow_autovacuum(&world);
        let standby = start_replication(&world);
        let _open = world.open_session(&blog, "postgres", "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1");
        // The open transaction keeps this one's read locks, with the ID of a process that is gone.
        world.sql(
            "postgres",
            "BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO big SELECT max(n) FROM big; COMMIT",
        );
        world.sql("postgres", "BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'open'");
        let lock = lock_lobby(&world);
        let login = blocked_login(&world, &blog, "lobby");

        world.revoke("shop", "1");

        assert_eq!(world.session_count(), "2");
        drop(lock);
        assert!(login.works());
        world.server.stop().unwrap();
        standby.wait_with_output().unwrap();
    }
}

fn start_slow_autovacuum(world: &World) {
    world.sql(
        "postgres",
        "CREATE TABLE big WITH (autovacuum_vacuum_cost_delay = 100, autovacuum_vacuum_cost_limit = 1, fillfactor = 10)
             AS SELECT generate_series(1, 50000) AS n",
    );
    let workers = "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'autovacuum:%big'";
    wait_until("autovacuum runs", || world.sql("postgres", workers) == "1");
}

/// Streams the server's log as a standby does, until the server stops.
fn start_replication(world: &World) -> std::process::Child {
    let server = &world.server;
    let rules =
        "host all all 127.0.0.1/32 scram-sha-256\nhost replication postgres 127.0.0.1/32 scram-sha-256\n";
    server.write("pg_hba.conf", rules).unwrap();
    world.sql("postgres", "SELECT pg_reload_conf()");
    let mut receiver = Command::cleaned(server.program("pg_receivewal"));
    receiver.args([
        "--no-loop",
        "--synchronous",
        "--host=127.0.0.1",
        "--username=postgres",
        "--port",
        &server.port.to_string(),
    ]);
    receiver.arg("--directory").arg(server.data()).env("PGPASSWORD", &server.superuser_password);
    let receiver = receiver.stderr(Stdio::null()).spawn().unwrap();
    wait_until("the log is streamed", || {
        world.sql("postgres", "SELECT count(*) FROM pg_stat_replication") == "1"
    });
    receiver
}

#[test]
#[ignore = "slow"]
fn a_login_to_a_database_that_the_role_cannot_enter_is_not_awaited() {
    on_each("locked-neighbour", |world| {
        set_authentication_timeout(world, NEVER);
        world.tenant("shop", &new_database());
        let blog = world.tenant("blog", &new_database());
        // Now no refused signal can show whose the login is.
        world.sql("postgres", "GRANT pg_signal_backend TO shop");
        world.lab.until_quiet();
        let lock = world.open_session(
            &world.administrator(),
            "postgres",
            "BEGIN; ALTER DATABASE blog RENAME TO other",
        );
        let login = blocked_login(world, &blog, "blog");

        world.revoke("shop", "1");

        drop(lock);
        assert!(login.works());
    });
}
