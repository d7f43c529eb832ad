//! The controllers under test, inside the test process, and what they are told of servers.

use std::collections::HashSet;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use covenant::controller::database::DatabaseController;
use covenant::controller::database::backend::Unusable;
use covenant::controller::database::binding::{Database, Instance, Observation, Verification};
use covenant::controller::database::provision::ServerInfo;
use kube::Client;

use super::fake::{FakeBackend, FakeServers};
use crate::binding::invariants::Verified;
use crate::support::PATIENCE;
use crate::support::running::Running;

/// What the test says that was seen on servers.
#[derive(Default)]
pub struct Observer {
    /// The UIDs of the Instances whose databases are verified, each in its present generation.
    verified: Mutex<Vec<String>>,
    /// What was said to be verified so far; nothing while nobody has asked.
    said: Mutex<Option<HashSet<Verified>>>,
}

impl Observer {
    /// What counts as verified.
    pub fn verified_mut(&self) -> MutexGuard<'_, Vec<String>> {
        self.verified.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Everything that was ever said to be verified; nothing where nobody has asked, because controllers of a test's own
    /// ask somebody else.
    pub fn said(&self) -> Option<HashSet<Verified>> {
        self.said_mut().clone()
    }

    fn said_mut(&self) -> MutexGuard<'_, Option<HashSet<Verified>>> {
        self.said.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl FakeServers for Observer {
    fn database(&self, database: &Database) -> Observation {
        let verified = self.verified_mut().first().cloned();
        let mut said = self.said_mut();
        let said = said.get_or_insert_default();
        let Some(instance_uid) = verified else { return Observation::NotObserved };
        let generation = database.metadata.generation;
        said.insert((database.metadata.uid.clone(), generation, instance_uid.clone()));
        Observation::Verified { generation, instance_uid, verification: Verification::default() }
    }

    fn instance(&self, _: &Instance) -> Option<Result<ServerInfo, Unusable>> {
        Some(Ok(ServerInfo::default()))
    }

    fn state(&self) -> String {
        self.verified_mut().concat()
    }
}

/// Starts them on fake servers.
pub fn start_fake(kubeconfig: &Path, servers: Arc<dyn FakeServers>) -> Running {
    start_with(kubeconfig, |client| FakeBackend::controller(client, servers))
}

/// Starts them, and waits until they have listed everything.
pub fn start_with(kubeconfig: &Path, controller: impl FnOnce(Client) -> DatabaseController) -> Running {
    Running::start(kubeconfig, async |client, tasks, stop| {
        let process = controller(client);
        let readiness = process.readiness();
        process.start(tasks, stop);
        let ready = async {
            while !readiness.all_pass() {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(PATIENCE, ready).await.expect("the controllers are ready");
    })
}
