//! Starts a [`World`].

use std::sync::{Arc, Mutex};
use std::time::Duration;

use covenant::controller::database::DatabaseController;
use serde_json::json;

use super::wire::Wire;
use super::{LOG_EVERYTHING, World, instance_spec, majors};
use crate::lab::{INSTANCE, Lab};
use crate::postgresql;

#[must_use]
pub struct Builder<'a> {
    id: &'a str,
    major: u32,
    settings: Option<&'a str>,
    has_tls: bool,
    has_instance: bool,
    inspect_interval: Duration,
    is_inspected_often: bool,
}

impl<'a> Builder<'a> {
    pub(super) fn new(id: &'a str) -> Self {
        Self {
            id,
            major: *majors().last().unwrap(),
            settings: None,
            has_tls: true,
            has_instance: true,
            inspect_interval: DatabaseController::INSPECT_INTERVAL,
            is_inspected_often: false,
        }
    }

    pub fn major(self, major: u32) -> Self {
        Self { major, ..self }
    }

    /// Lines for `postgresql.conf`. Without them, a server with TLS logs every statement and connection.
    pub fn settings(self, settings: &'a str) -> Self {
        Self { settings: Some(settings), ..self }
    }

    pub fn without_tls(self) -> Self {
        Self { has_tls: false, ..self }
    }

    pub fn without_instance(self) -> Self {
        Self { has_instance: false, ..self }
    }

    /// How often the controller checks each Instance's server.
    pub fn inspect_interval(self, inspect_interval: Duration) -> Self {
        Self { inspect_interval, ..self }
    }

    /// Once the world is set up, restarts the controller to check the server every two seconds.
    pub fn inspected_often(self) -> Self {
        Self { is_inspected_often: true, ..self }
    }

    pub fn start(self) -> World {
        let server = if self.has_tls {
            postgresql::start(self.major, self.settings.unwrap_or(LOG_EVERYTHING))
        } else {
            postgresql::start_without_tls(self.major, self.settings.unwrap_or_default())
        };
        let mut world = World {
            running: Mutex::default(),
            flags: Mutex::default(),
            inspect_interval: self.inspect_interval,
            server,
            lab: Arc::new(Lab::new(self.id)),
        };
        world.start();
        if self.has_instance {
            world.instance("main", &world.server);
            world.lab.until_reason(INSTANCE, "main", "Ready");
        }
        if self.is_inspected_often {
            world.inspect_interval = Duration::from_secs(2);
            world.restart_controllers();
        }
        world
    }

    /// Like [`Self::start`], but the Instance `main` leads through the fault-injecting proxy [`Wire`], without TLS.
    pub fn start_wired(self) -> (Arc<World>, Wire) {
        let world = self.without_tls().without_instance().start();
        let server = &world.server;
        let wire = Wire::start(server.port);
        let login = json!({"username": server.administrator, "password": server.administrator_password});
        world.admin_secret("main", &login);
        let mut spec = instance_spec("main", wire.port);
        spec["endpoint"]["sslMode"] = "disable".into();
        world.lab.create(INSTANCE, "main", &spec);
        world.lab.until_reason(INSTANCE, "main", "Ready");
        (Arc::new(world), wire)
    }
}
