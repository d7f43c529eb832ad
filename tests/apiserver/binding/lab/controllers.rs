//! The controllers under test, inside the test process, and what they are told of servers.

use std::collections::HashSet;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use covenant::controller::database::binding::{
    Database, Instance, InstanceObservation, Observation, Verification,
};
use covenant::controller::{BindingProcess, Observe};
use kube::Client;

use crate::binding::invariants::Verified;
use crate::support::PATIENCE;
use crate::support::running::Running;

/// What the test says that was seen on servers: the port that a data plane will fill.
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

impl Observe for Observer {
    fn database(&self, database: &Database, _: &[String]) -> Observation {
        let verified = self.verified_mut().first().cloned();
        let mut said = self.said_mut();
        let said = said.get_or_insert_default();
        let Some(instance_uid) = verified else { return Observation::NotObserved };
        let generation = database.metadata.generation;
        said.insert((database.metadata.uid.clone(), generation, instance_uid.clone()));
        Observation::Verified { generation, instance_uid, proof: Verification::default() }
    }

    fn instance(&self, _: &Instance) -> InstanceObservation {
        InstanceObservation::NotObserved
    }
}

/// Starts them with what `observer` makes, and waits until they have seen everything.
pub fn start(kubeconfig: &Path, observer: impl FnOnce(&Client) -> Arc<dyn Observe>) -> Running {
    Running::start(kubeconfig, async |client, tasks, stop| {
        let observer = observer(&client);
        let process = BindingProcess::new(client, "covenant-system", "lab", observer);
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
