//! Tests the checks that stand between a decision and its effect. Most tests hold a statement or a request of the running
//! controller, change the facts meanwhile, and then let it go on.

mod drops;
mod logins;
mod readiness;
mod roles;

use std::sync::Arc;
use std::sync::mpsc::{self, Sender};

use serde_json::json;

use super::crashes;
use super::wire::{Fault, Wire};
use super::world::{World, majors};
use crate::binding::lab::DATABASE;
use crate::fault::Write;
use crate::support::eventually;

fn world(id: &str) -> World {
    World::new(id, *majors().last().unwrap())
}

pub(super) fn wired_world(id: &str) -> (Arc<World>, Wire) {
    crashes::world(id, *majors().last().unwrap())
}

/// A statement that the server gets when this value is dropped.
#[must_use]
pub(super) struct Held<'a> {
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
pub(super) fn hold<'a>(wire: &'a Wire, statement: &str, start: impl FnOnce()) -> Held<'a> {
    let (release, released) = mpsc::channel();
    wire.hold(statement, released);
    start();
    eventually(&format!("{statement:?} is held"), || wire.is_over().then_some(()));
    // On a slow machine, the controller gives the statement up. Its next attempt must not overtake the test.
    wire.stall(0);
    Held { wire, _release: release }
}

/// Releases the held statement, and waits until the work on `database` that sent it has ended. The controller works on one
/// thing at a time for each Database, so it can repair the status only after that.
#[track_caller]
fn resume(world: &World, database: &str, held: Held<'_>) {
    world.lab.patch_status(DATABASE, database, &json!({"observedGeneration": null}));
    drop(held);
    world.lab.until(DATABASE, database, "reported again", |database| {
        !database["status"]["observedGeneration"].is_null()
    });
}

/// Like [`resume`], and asserts that the controller does not go on to send `statement`.
#[track_caller]
pub(super) fn resume_without(world: &World, database: &str, held: Held<'_>, statement: &str) {
    let wire = held.wire;
    wire.fail(statement, Fault::LoseReply);
    resume(world, database, held);
    assert!(!wire.is_over(), "{statement:?} was sent");
}

/// Whether the request is about a stored credential.
fn is_credential(request: &Write) -> bool {
    request.target.contains("/covenant-credentials/secrets")
}
