//! A drop without the standby. Each step times out, but has taken effect on the primary.

use harness::lab::DATABASE;
use harness::wait_until;
use harness::world::synchronous::require_standby;
use harness::world::{new_database, on_each};

/// Leaves a commit without an answer, as a timeout would after up to two minutes.
const END_WAITS: &str = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

#[test]
#[ignore = "slow"]
fn each_attempt_of_a_drop_goes_on_from_the_last() {
    on_each("unconfirmed-drop", |world| {
        world.tenant("shop", &new_database());
        require_standby(&world.server, "gone");
        let closings = || {
            let is_closing = |line: &&str| line.contains("LOG:") && line.contains("ALLOW_CONNECTIONS false");
            world.server.log().lines().filter(is_closing).count()
        };
        let before = closings();

        let database = world.drop_tenant("shop");

        wait_until("the drop is complete", || {
            world.sql("postgres", END_WAITS);
            assert!(closings() <= before + 1, "the database was closed again");
            world.lab.find(DATABASE, &database).is_none()
        });
        assert_eq!(closings(), before + 1);
        assert_eq!(world.sql("postgres", "SELECT datname FROM pg_database WHERE datname ~ 'shop|drop'"), "");
    });
}
