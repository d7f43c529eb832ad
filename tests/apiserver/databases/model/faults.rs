//! Injects faults into the controller's API requests: an outage of the credential store, refusals by admission policies, and
//! crashes. Also collects the Events that the controller sends.

use std::sync::{Arc, Mutex, MutexGuard};

use harness::fault::{Fault, Request};
use harness::world::World;
use harness::world::backup::CREDENTIALS;
use serde_json::Value;

#[derive(Default)]
pub struct Plan {
    /// How many more writes the credential store accepts before it starts failing. `None` means that no outage is planned.
    pub store_writes: Option<u32>,
    /// Whether the credential store fails, whatever `store_writes` says.
    pub is_store_down: bool,
    /// The planned crash: the number of writes until it happens, and whether the last write still reaches the API server.
    pub crash: Option<(u32, bool)>,
    pub refuses_deletions: bool,
    /// The names of the Secrets that may not be written.
    pub refused_secrets: Vec<String>,
    /// The Events that have not been checked yet.
    pub events: Vec<Value>,
    /// The number of writes so far.
    pub writes: usize,
}

impl Plan {
    fn fails_in_store(&mut self, request: &Request) -> bool {
        if !request.target.contains(&format!("/namespaces/{CREDENTIALS}/")) {
            return false;
        }
        if self.is_store_down {
            return true;
        }
        let Some(left) = &mut self.store_writes else { return false };
        let fails = *left == 0;
        *left = left.saturating_sub((request.method != "GET").into());
        fails
    }

    fn refuses(&self, write: &Request) -> bool {
        match write.resource().as_slice() {
            ["postgresqldatabases", _] => self.refuses_deletions && write.method == "DELETE",
            ["secrets", name] => self.refused_secrets.iter().any(|refused| refused == name),
            ["secrets"] => {
                self.refused_secrets.iter().any(|refused| write.body["metadata"]["name"] == *refused)
            }
            _ => false,
        }
    }

    fn crashes(&mut self, write: &Request, is_applied: bool) -> bool {
        let counts =
            |(_, applied): &&mut (u32, bool)| *applied == is_applied && !write.target.contains("/events");
        let Some((left, _)) = self.crash.as_mut().filter(counts) else { return false };
        *left -= 1;
        self.crash.take_if(|(left, _)| *left == 0).is_some()
    }

    fn record(&mut self, write: &Request) {
        self.writes += 1;
        if write.resource() == ["events"] {
            self.events.push(write.body.clone());
        }
    }
}

pub struct Faults {
    plan: Arc<Mutex<Plan>>,
    /// Kills the controller.
    pub kill: Arc<dyn Fn() + Send + Sync>,
}

impl Faults {
    pub fn install(world: &Arc<World>) -> Self {
        let (plan, proxy) = (Arc::<Mutex<Plan>>::default(), &world.lab.proxy);
        let rule = |matches: fn(&mut Plan, &Request) -> bool| {
            let plan = plan.clone();
            move |request: &Request| matches(&mut plan.lock().unwrap(), request)
        };
        // Only the first rule sees every write.
        let refusal = rule(|plan, write| {
            plan.record(write);
            plan.refuses(write)
        });
        proxy.on_writes(
            usize::MAX,
            Fault::Say(403, "an admission policy denied the request".to_owned()),
            refusal,
        );
        proxy.on_writes(usize::MAX, Fault::Answer(503), rule(Plan::fails_in_store));
        proxy.on_reads(usize::MAX, Fault::Answer(503), rule(Plan::fails_in_store));
        let world = Arc::downgrade(world);
        let kill = Arc::new(move || drop(world.upgrade().inspect(|world| world.kill())));
        proxy.on_writes(
            usize::MAX,
            Fault::KillBefore(kill.clone()),
            rule(|plan, write| plan.crashes(write, false)),
        );
        proxy.on_writes(
            usize::MAX,
            Fault::KillAfter(kill.clone()),
            rule(|plan, write| plan.crashes(write, true)),
        );
        Self { plan, kill }
    }

    pub fn plan(&self) -> MutexGuard<'_, Plan> {
        self.plan.lock().unwrap()
    }
}
