//! Tests that a login which is under way when access ends gets no lasting session.

mod other_endings;
mod stages;

use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::World;
use harness::world::evidence::messages;
use harness::world::held_login::HeldLogin;

/// Whether a status says that Covenant waits for logins.
fn is_waiting(world: &World) -> bool {
    let mut objects = [TENANT, DATABASE].into_iter().flat_map(|kind| world.lab.all(kind));
    objects.any(|object| messages(&object).contains("logins that began earlier"))
}

/// Holds `login` until `ending` has returned, or Covenant says that it waits. Asserts that the login has no session afterwards.
#[track_caller]
fn assert_ended_by<T: Send>(world: &World, login: &HeldLogin, ending: impl FnOnce() -> T + Send) {
    let has_waited = std::thread::scope(|scope| {
        let ending = scope.spawn(ending);
        wait_until("the access has ended, or Covenant waits", || ending.is_finished() || is_waiting(world));
        let has_waited = !ending.is_finished();
        login.resume();
        has_waited
    });
    assert!(!login.works(), "the login has survived");
    assert!(has_waited, "no status has named the wait");
}
