//! A password exchange is held across the end of a rotation, a re-opening and a drop.

use harness::lab::{DATABASE, TENANT};
use harness::world::held_login::HeldLogin;
use harness::world::team::rotating_database;
use harness::world::{World, majors, new_database};

use super::assert_ended_by;

#[test]
#[ignore = "slow"]
fn the_login_of_a_retired_role_does_not_outlive_the_rotation() {
    for major in majors() {
        let world = World::builder(&format!("held-rotation-{major}")).major(major).start();
        let owner = HeldLogin::start(&world.server, &world.tenant("shop", &rotating_database()));
        assert_ended_by(&world, &owner, || world.switch_login("shop", "1"));

        // The twin gets LOGIN back only with the rotation after its retirement.
        world.lab.until_quiet();
        let twin = HeldLogin::start(&world.server, &world.secret("shop"));
        assert_ended_by(&world, &twin, || {
            world.switch_login("shop", "2");
            world.switch_login("shop", "3");
        });
    }
}

#[test]
#[ignore = "slow"]
fn the_login_of_the_former_team_does_not_outlive_a_reopening() {
    for major in majors() {
        let world = World::builder(&format!("held-reopening-{major}")).major(major).start();
        world.tenant("shop", &rotating_database());
        world.switch_login("shop", "1");
        let owner = HeldLogin::start(&world.server, &world.switch_login("shop", "2"));

        assert_ended_by(&world, &owner, || world.reopen("shop"));
    }
}

#[test]
#[ignore = "slow"]
fn the_login_of_a_dropped_role_does_not_enter_a_new_database_of_that_name() {
    for major in majors() {
        let world = World::builder(&format!("held-drop-{major}")).major(major).start();
        let login = HeldLogin::start(&world.server, &world.tenant("shop", &new_database()));

        assert_ended_by(&world, &login, || {
            world.lab.until_gone(DATABASE, &world.drop_tenant("shop"));
            world.lab.until_gone(TENANT, "shop");
            world.tenant("shop", &new_database());
        });
    }
}
