//! A `World` whose controllers reach PostgreSQL through a [`Wire`], and guards that hold a statement in it.

use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Weak};

use serde_json::json;

use super::wire::{Fault, Wire};
use super::{World, instance_spec, majors, plain_server};
use crate::fault::Request;
use crate::lab::{DATABASE, INSTANCE};
use crate::wait_until;

/// Creates a test environment whose controllers reach PostgreSQL through the fault-injecting proxy `Wire`.
pub fn wired_world_on(id: &str, major: u32) -> (Arc<World>, Wire) {
    let world = Arc::new(World::without_instance(id, plain_server(major)));
    let wire = wired_instance(&world);
    (world, wire)
}

/// Creates the Instance `main` for a `Wire` in front of the world's server, and waits until it is Ready.
pub fn wired_instance(world: &World) -> Wire {
    let server = &world.server;
    let wire = Wire::start(server.port);
    world.admin_secret(
        "main",
        &json!({"username": server.administrator, "password": server.administrator_password}),
    );
    let mut spec = instance_spec("main", wire.port);
    spec["endpoint"]["sslMode"] = "disable".into();
    world.lab.create(INSTANCE, "main", &spec);
    world.lab.until_reason(INSTANCE, "main", "Ready");
    wire
}

pub fn killer(world: &Weak<World>) -> Arc<dyn Fn() + Send + Sync> {
    let world = world.clone();
    Arc::new(move || {
        if let Some(world) = world.upgrade() {
            world.kill();
        }
    })
}

pub fn wired_world(id: &str) -> (Arc<World>, Wire) {
    wired_world_on(id, *majors().last().unwrap())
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
    let (release, released) = mpsc::channel();
    wire.hold(statement, released);
    start();
    wait_until(&format!("{statement:?} is held"), || wire.has_matched());
    // On a slow machine, the controller gives the statement up. Its next attempt must not overtake the test.
    wire.stall(0);
    Held { wire, _release: release }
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
pub fn resume_without(world: &World, database: &str, held: Held<'_>, statement: &str) {
    let wire = held.wire;
    wire.fail(statement, Fault::LoseReply);
    resume(world, database, held);
    assert!(!wire.has_matched(), "{statement:?} was sent");
}

/// Whether the request is about a stored credential.
pub fn is_credential(request: &Request) -> bool {
    request.target.contains("/covenant-credentials/secrets")
}
