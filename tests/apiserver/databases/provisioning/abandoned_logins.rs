//! Tests that a login which hangs inside the server does not keep its connection after Covenant has given it up.

use covenant::controlplane::postgresql::MAJORS;
use harness::lab::{DATABASE, TENANT};
use harness::world::{World, new_database};
use harness::{eventually, wait_until};
use serde_json::json;

const TRIGGER: &str = "
CREATE FUNCTION hang() RETURNS event_trigger LANGUAGE plpgsql AS
    $$BEGIN IF current_setting('application_name') = 'covenant' THEN PERFORM pg_sleep(3600); END IF; END$$;
CREATE EVENT TRIGGER hang ON login EXECUTE FUNCTION hang()";

/// Login triggers need PostgreSQL 17 or later.
fn world_with_quiet_shop(id: &str) -> World {
    let world = World::builder(id).major(*MAJORS.end()).start();
    world.tenant("shop", &new_database());
    world.lab.until_quiet();
    world
}

/// Makes the controller test the login, by setting the role's connection `limit`. Returns the ID of the process that hangs.
fn hang_login(world: &World, limit: u32) -> String {
    world.sql("shop", TRIGGER);
    let edit = json!({"spec": {"connectionLimit": limit}});
    world.lab.patch(DATABASE, &world.database_of("shop"), &edit).unwrap();
    eventually("a login hangs", || {
        let pids = world.sql("postgres", "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
        pids.lines().next().map(str::to_owned)
    })
}

fn until_ended(world: &World, pid: &str) {
    let count = format!("SELECT count(*) FROM pg_stat_activity WHERE pid = {pid}");
    wait_until("the login is ended", || world.sql("postgres", &count) == "0");
}

#[test]
#[ignore = "slow"]
fn a_login_that_times_out_is_ended_on_the_server() {
    let world = world_with_quiet_shop("timed-out-login");
    let ready = world.lab.get(TENANT, "shop");
    let _application = world.open_session(&world.secret("shop"), "shop", "SELECT 1");

    let pid = hang_login(&world, 50);

    until_ended(&world, &pid);
    assert_eq!(world.session_count(), "1", "the application's session must stay");
    world.assert_ready_unchanged(&ready);
}

#[test]
#[ignore = "slow"]
fn a_login_from_before_a_crash_is_ended_when_it_holds_the_last_connection() {
    let world = world_with_quiet_shop("crashed-login");
    let pid = hang_login(&world, 1);
    world.kill();
    world.sql("shop", "DROP EVENT TRIGGER hang");

    world.start();

    until_ended(&world, &pid);
    wait_until("the application can log in", || world.logs_in(&world.secret("shop")));
}
