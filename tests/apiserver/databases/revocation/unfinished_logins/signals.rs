//! Logins that Covenant cannot end with `pg_terminate_backend` (the *signal*), or must not.

use harness::lab::{DATABASE, TENANT, message};
use harness::world::fixtures::until_event;
use harness::world::team::condition;
use harness::world::{World, new_database, on_each};

use super::{begin_waiting_revocation, blocked_login, blocked_pids, lock_lobby, set_authentication_timeout};

/// Runs `covenant revoke`, which must succeed, and returns all that it prints.
#[track_caller]
fn revoke(world: &World, target: &str) -> String {
    let result = world.run_covenant(&["revoke", target, "-n", &world.lab.namespace, "--yes"]);
    assert_eq!(result.code, 0, "{}", result.err);
    result.out + &result.err
}

#[test]
#[ignore = "slow"]
fn revoke_names_a_login_that_could_not_be_ended_and_a_second_revoke_ends_it() {
    on_each("survivor", |world| {
        let leaked = world.tenant("shop", &new_database());
        // The signal now fails with the same SQLSTATE as for another role's login.
        world.sql(
            "postgres",
            "REVOKE SELECT ON pg_locks FROM PUBLIC; GRANT SELECT ON pg_locks TO administrator",
        );
        let lock = lock_lobby(world);
        let login = blocked_login(world, &leaked, "lobby");
        let warning = format!("may survive: pid {}.", blocked_pids(world));
        set_authentication_timeout(world, "3s");

        let output = revoke(world, "pgt/shop");

        assert!(output.contains(&warning), "{output}");
        assert!(output.contains("revoke again"), "{output}");
        until_event(world, &world.database_of("shop"), &warning);
        drop(lock);
        assert!(login.works());

        // Neither a new controller nor a new password ends that session, so the warning stays.
        world.restart_controllers();
        world.rotate_through_database("shop", "1");
        world.lab.until_idle();
        let database = world.database_of("shop");
        let objects = || [world.lab.get(TENANT, "shop"), world.lab.get(DATABASE, &database)];
        for object in objects() {
            assert_eq!(condition(&object, "LoginMaySurvive")["reason"], "LoginNotEnded", "{object:#}");
            assert!(message(&object).contains(&warning), "{object:#}");
        }

        let output = revoke(world, "pgt/shop");

        world.lab.until_idle();
        assert!(objects().iter().all(|object| condition(object, "LoginMaySurvive").is_null()));
        assert!(!output.contains("may survive"), "{output}");
        assert!(!login.works());
    });
}

#[test]
#[ignore = "slow"]
fn revoking_a_role_with_pg_signal_backend_spares_a_neighbours_login_and_warns() {
    on_each("signaller", |world| {
        world.tenant("shop", &new_database());
        let database = world.release("shop");
        world.sql("postgres", "GRANT pg_signal_backend TO shop");
        let lock = lock_lobby(world);
        let neighbour = blocked_login(world, &world.administrator(), "lobby");
        set_authentication_timeout(world, "3s");

        let output = revoke(world, &format!("pgdb/{database}"));

        drop(lock);
        assert!(neighbour.works());
        assert!(output.contains("may survive"), "{output}");
    });
}

#[test]
#[ignore = "slow"]
fn a_login_is_awaited_if_the_admin_role_cannot_act_as_its_role() {
    let world = World::builder("no-set-role").major(18).start();
    let leaked = world.tenant("shop", &new_database());
    world.sql("postgres", "REVOKE SET OPTION FOR shop FROM administrator GRANTED BY administrator");
    let lock = lock_lobby(&world);
    let login = blocked_login(&world, &leaked, "lobby");

    begin_waiting_revocation(&world, "shop");

    drop(lock);
    world.until_usable("shop");
    assert!(!login.works());
}
