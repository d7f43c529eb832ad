//! A revocation meets a login at each of its stages.

use harness::lab::TENANT;
use harness::wait_until;
use harness::world::held_login::HeldLogin;
use harness::world::team::{Session, rotating_database};
use harness::world::{World, guest_of, majors, new_database};
use serde_json::json;

use super::is_waiting;

fn lock_shop(world: &World) -> Session {
    world.lab.until_quiet();
    world.open_session(&world.administrator(), "postgres", "BEGIN; ALTER DATABASE shop RENAME TO other")
}

/// Lets `login` pass the checks of its password and of LOGIN, after which it asks for the lock of the database `shop`.
fn advance_to_shop(world: &World, login: &HeldLogin) {
    let query = "SELECT count(*) FROM pg_locks JOIN pg_database d ON classid = d.tableoid AND objid = d.oid
                  WHERE datname = 'shop'";
    let before = world.sql("postgres", query);
    login.resume();
    wait_until("the login has reached its database", || world.sql("postgres", query) != before);
}

/// Waits only for the Secret, because Covenant cannot test the new password in a locked database.
fn revoke_behind_lock(world: &World, tenant: &str) {
    let leaked = world.secret(tenant);
    world.annotate(TENANT, tenant, "revoke", "1");
    wait_until("the Secret has a new password", || world.secret(tenant)["password"] != leaked["password"]);
}

#[test]
fn a_revocation_ends_an_open_session_and_a_password_exchange() {
    for major in majors() {
        let world = World::builder(&format!("held-exchange-{major}")).major(major).start();
        let leaked = world.tenant("shop", &new_database());
        assert!(HeldLogin::start(&world.server, &leaked).works());
        let _session = world.open_session(&leaked, "shop", "SELECT 1");
        let login = HeldLogin::start(&world.server, &leaked);
        let is_revoked = || world.lab.get(TENANT, "shop")["status"]["login"]["revoked"] == "1";

        world.annotate(TENANT, "shop", "revoke", "1");

        wait_until("the revocation is done, or waits", || is_revoked() || is_waiting(&world));
        assert_eq!(world.session_count(), "0");
        assert!(!world.logs_in(&leaked));
        assert!(!login.works(), "the login has survived");
        wait_until("the revocation is done", is_revoked);
        world.until_usable("shop");
    }
}

#[test]
#[ignore = "slow"]
fn a_revocation_ends_the_logins_of_owner_and_twin_behind_a_lock() {
    for major in majors() {
        let world = World::builder(&format!("held-lock-{major}")).major(major).start();
        let owner = world.tenant("shop", &rotating_database());
        world.begin_rotation_held_by_pod("worker", "1");
        let lock = lock_shop(&world);
        let logins = [owner, world.secret("shop")].map(|secret| HeldLogin::start(&world.server, &secret));
        for login in &logins {
            advance_to_shop(&world, login);
        }

        revoke_behind_lock(&world, "shop");

        drop(lock);
        assert_eq!(logins.map(|login| login.works()), [false, false], "a login has survived");
    }
}

#[test]
#[ignore = "slow"]
fn a_revocation_of_a_guest_ends_only_its_login_behind_the_lock_of_the_shared_database() {
    for major in majors() {
        let world = World::builder(&format!("held-guest-{major}")).major(major).start();
        // On PostgreSQL 14, grants wait for this.
        world.restrict_public_schema();
        let mut sharing = new_database();
        sharing["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
        let reading = guest_of("shop");
        let secrets = [world.tenant("shop", &sharing), world.tenant("reports", &reading)];
        let lock = lock_shop(&world);
        let [owner, guest] = secrets.map(|secret| HeldLogin::start(&world.server, &secret));
        advance_to_shop(&world, &owner);
        advance_to_shop(&world, &guest);

        revoke_behind_lock(&world, "reports");

        drop(lock);
        assert!(!guest.works(), "the login has survived");
        assert!(owner.works());
    }
}

#[test]
#[ignore = "slow"]
fn a_revocation_ends_a_login_that_starts_slowly() {
    for major in majors() {
        let world = World::builder(&format!("held-start-{major}")).major(major).start();
        let leaked = world.tenant("shop", &new_database());
        world.lab.until_quiet();
        let login = HeldLogin::with_options(&world.server, &leaked, "-c post_auth_delay=100");
        advance_to_shop(&world, &login);

        world.revoke("shop", "1");

        assert!(!login.works(), "the login has survived");
    }
}
