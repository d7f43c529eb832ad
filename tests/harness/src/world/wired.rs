//! Guards that hold a statement in the [`Wire`] between the controllers and PostgreSQL.

use std::sync::mpsc::Sender;
use std::sync::{Arc, Weak};

use serde_json::json;

use super::World;
use super::wire::{Fault, Wire};
use crate::fault::Request;
use crate::lab::DATABASE;
use crate::wait_until;

pub fn controller_killer(world: &Weak<World>) -> Arc<dyn Fn() + Send + Sync> {
    let world = world.clone();
    Arc::new(move || {
        if let Some(world) = world.upgrade() {
            world.kill();
        }
    })
}

/// A statement that the server gets when this value is dropped.
#[must_use]
pub struct Held<'a> {
    wire: &'a Wire,
    _release: Sender<()>,
}

impl Drop for Held<'_> {
    fn drop(&mut self) {
        self.wire.resume();
    }
}

/// Runs `start`, and waits until the controller sends `statement`.
#[track_caller]
pub fn hold<'a>(wire: &'a Wire, statement: &str, start: impl FnOnce()) -> Held<'a> {
    let release = wire.hold(statement);
    start();
    wait_until(&format!("{statement:?} is held"), || wire.has_matched());
    // On a slow machine, the controller gives the statement up. Its next attempt must not overtake the test.
    wire.stall();
    Held { wire, _release: release }
}

/// Like [`hold`] for the last of `statements`, after the controller has sent the others in this order.
#[track_caller]
pub fn hold_last<'a>(wire: &'a Wire, statements: &[&str], start: impl FnOnce()) -> Held<'a> {
    let mut held = hold(wire, statements[0], start);
    for statement in &statements[1..] {
        held = hold(wire, statement, || drop(held));
    }
    held
}

/// Releases the held statement, and waits until the work on `database` that sent it has ended. The controller works on one
/// thing at a time for each Database, so it can repair the status only after that.
#[track_caller]
pub fn resume(world: &World, database: &str, held: Held<'_>) {
    world.lab.patch_status(DATABASE, database, &json!({"observedGeneration": null}));
    drop(held);
    world.lab.until(DATABASE, database, "reported again", |database| {
        !database["status"]["observedGeneration"].is_null()
    });
}

/// Like [`resume`], and asserts that the controller does not go on to send `statement`.
#[track_caller]
pub fn resume_and_assert_not_sent(world: &World, database: &str, held: Held<'_>, statement: &str) {
    let wire = held.wire;
    wire.fail(statement, Fault::LoseReply);
    resume(world, database, held);
    assert!(!wire.has_matched(), "{statement:?} was sent");
}

/// Whether the request is about a stored credential.
pub fn is_credential(request: &Request) -> bool {
    request.target.contains("/covenant-credentials/secrets")
}
