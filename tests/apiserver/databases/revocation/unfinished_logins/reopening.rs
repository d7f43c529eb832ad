//! A Database is deleted while the lock-out of its former team waits for a login.

use harness::lab::{DATABASE, TENANT, uid};
use harness::world::World;
use harness::world::fixtures::until_event;
use harness::world::held_login::HeldLogin;
use harness::world::team::rotating_database;

use super::{NEVER, WAITING, set_authentication_timeout};

#[test]
#[ignore = "slow"]
fn a_deletion_during_a_lock_out_warns_of_the_disabled_owner() {
    let world = World::new("deleted-reopening");
    set_authentication_timeout(&world, NEVER);
    for name in ["reopened", "rotated"] {
        world.tenant(name, &rotating_database());
        let secret = world.switch_login(name, "1");
        let tenant = uid(&world.lab.get(TENANT, name));
        let database = world.release(name);
        let _stalled = HeldLogin::start(&world.server, &secret);
        if name == "reopened" {
            world.lab.reopen(&database, &tenant).unwrap();
        } else {
            world.annotate(DATABASE, &database, "rotate", "1");
        }
        world.until_message(DATABASE, &database, WAITING);

        world.lab.delete(DATABASE, &database);

        world.lab.until_gone(DATABASE, &database);
        assert!(!world.role_has_login(name));
        until_event(&world, &database, "the owner role may be disabled");
    }
}
