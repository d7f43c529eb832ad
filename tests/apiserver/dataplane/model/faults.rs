//! Injects two kinds of fault into the controller's API requests: an outage of the credential store, and a controller crash.

use std::sync::{Arc, Mutex};

use crate::dataplane::accidents::CREDENTIALS;
use crate::dataplane::world::World;
use crate::fault::{Fault, Write};

#[derive(Default)]
struct Plan {
    /// How many more writes the credential store accepts before it starts failing. `None` means that no outage is planned.
    store_writes: Option<u32>,
    /// The planned crash: the number of writes until it happens, and whether the last write still reaches the API server.
    crash: Option<(u32, bool)>,
}

impl Plan {
    fn fails_in_store(&mut self, request: &Write) -> bool {
        match &mut self.store_writes {
            Some(left) if request.target.contains(&format!("/namespaces/{CREDENTIALS}/")) => {
                let fails = *left == 0;
                *left = left.saturating_sub((request.method != "GET").into());
                fails
            }
            _ => false,
        }
    }

    fn crashes(&mut self, write: &Write, is_applied: bool) -> bool {
        let counts =
            |(_, applied): &&mut (u32, bool)| *applied == is_applied && !write.target.contains("/events");
        let Some((left, _)) = self.crash.as_mut().filter(counts) else { return false };
        *left -= 1;
        self.crash.take_if(|(left, _)| *left == 0).is_some()
    }
}

pub struct Faults(Arc<Mutex<Plan>>);

impl Faults {
    pub fn install(world: &Arc<World>) -> Self {
        let (plan, rig) = (Arc::<Mutex<Plan>>::default(), &world.lab.rig);
        let in_store = || {
            let plan = plan.clone();
            move |request: &Write| plan.lock().unwrap().fails_in_store(request)
        };
        rig.on(usize::MAX, Fault::Answer(503), in_store());
        rig.on_reads(usize::MAX, Fault::Answer(503), in_store());
        let world = Arc::downgrade(world);
        let kill = Arc::new(move || drop(world.upgrade().inspect(|world| world.kill())));
        for (fault, is_applied) in [(Fault::KillBefore(kill.clone()), false), (Fault::KillAfter(kill), true)]
        {
            let plan = plan.clone();
            rig.on(usize::MAX, fault, move |write| plan.lock().unwrap().crashes(write, is_applied));
        }
        Self(plan)
    }

    pub fn fail_store(&self, after_writes: u32) {
        self.0.lock().unwrap().store_writes = Some(after_writes);
    }

    pub fn heal_store(&self) {
        self.0.lock().unwrap().store_writes = None;
    }

    pub fn crash(&self, at_write: u32, is_applied: bool) {
        self.0.lock().unwrap().crash = Some((at_write, is_applied));
    }
}
