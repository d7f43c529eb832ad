//! Who waits for a server does nothing meanwhile.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use covenant::cluster::fence::Fence;
use covenant::controller::database::binding::{Database, Instance, InstanceObservation, Observation};
use covenant::controller::{Observe, Servers};
use serde_json::json;

use super::world::{World, majors, store};
use crate::binding::lab::{DATABASE, INSTANCE, controllers};

/// Counts the plans that are made for Databases.
struct Counting(Servers, Arc<AtomicUsize>);

impl Observe for Counting {
    fn database(&self, database: &Database, extensions: &[String]) -> Observation {
        self.1.fetch_add(1, Ordering::Relaxed);
        self.0.database(database, extensions)
    }

    fn instance(&self, instance: &Instance) -> InstanceObservation {
        self.0.instance(instance)
    }

    fn servers(&self) -> Option<&Servers> {
        Some(&self.0)
    }
}

#[test]
fn a_database_whose_check_is_overdue_waits_for_its_server() {
    let world = World::new("overdue", *majors().last().unwrap());
    let (lab, plans) = (&world.lab, Arc::<AtomicUsize>::default());
    world.kill();
    let _running = controllers::start(&lab.rig.kubeconfig, |client| {
        let servers = Servers::new(client.clone(), "covenant-system", Fence::open(), store(client, &[]));
        Arc::new(Counting(servers, plans.clone()))
    });
    lab.database("free");
    lab.until_reason(DATABASE, "free", "Available");
    world.server.stop().unwrap();
    let edit = json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/rotate": "1"}}});
    lab.patch(DATABASE, "free", &edit).unwrap();
    lab.until_reason(INSTANCE, "main", "ServerUnreachable");
    plans.store(0, Ordering::Relaxed);
    std::thread::sleep(Duration::from_secs(3));
    let plans = plans.load(Ordering::Relaxed);
    assert!(plans < 30, "{plans} plans in three seconds");
    world.server.restart().unwrap();
    lab.until(DATABASE, "free", "rotated", |database| database["status"]["rotation"] == "1");
}
