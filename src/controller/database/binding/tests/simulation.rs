//! Simulates two controllers against the model API server. Their reconciles interleave at every read and write, with user edits,
//! failures and lost replies in between. The invariants are checked at every controller write.

use std::collections::{BTreeMap, BTreeSet};

use super::build::now;
use super::model::Server;
use super::world::{after_check, database_step, plan_instance};
use crate::controller::database::binding::{
    self, Context, Crds, Graph, InstanceObservation, LiveReads, Object, Observation, Operation, Outcome,
    Read, ReadyEvidence, Step, StepName, Tried, Verification, Withdrawal, Write,
};
use crate::objects::{Database, ObjectKey, ObjectName, Resource};

/// A seeded random number generator, so that failures are reproducible.
pub(super) struct Random(u64);

impl Random {
    pub(super) fn new(seed: u64) -> Self {
        Self(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1)
    }

    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 >> 11
    }

    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.next() % limit
    }

    pub(super) fn chance(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    pub(super) fn pick<T: Clone>(&mut self, items: &[T]) -> Option<T> {
        let at = usize::try_from(self.below(items.len().max(1) as u64)).unwrap();
        items.get(at).cloned()
    }
}

/// Which disturbances a simulation injects.
#[derive(Clone, Copy)]
pub(super) struct SimulationConfig {
    /// The chance, in percent, that a read fails, a write is refused, or a write or its reply is lost.
    pub(super) faults: u64,
    /// The chance, in percent, that other events happen just before a read or write.
    pub(super) interruptions: u64,
    /// Whether users bypass admission to edit statuses and `spec.tenantRef`.
    pub(super) tampering: bool,
    /// Whether the simulated backend reports every Database as verified on its server.
    pub(super) verified: bool,
    /// Whether the watches lag behind.
    pub(super) lagging: bool,
}

pub(super) struct Simulation {
    pub(super) server: Server,
    /// The object cache of each of the two controllers.
    graphs: [Graph; 2],
    pub(super) random: Random,
    pub(super) config: SimulationConfig,
    pub(super) writes: u64,
    pub(super) log: Vec<String>,
    pub(super) steps: Vec<StepName>,
    /// The `namespace/name` of each Tenant whose `status.databaseRef` was forged. Some invariants are not checked for them.
    pub(super) forged: Vec<String>,
    /// The UIDs of Databases whose finalizers were removed by force.
    pub(super) forced: Vec<String>,
    /// Which Tenant each Database belongs to, as a map from Database UID to Tenant UID. The simulation asserts that no other
    /// Tenant gets the Database, even if the references between the two objects are erased. An entry is removed when the
    /// Database's status records the Tenant's deletion.
    pub(super) owed: BTreeMap<String, String>,
    /// The UIDs of the Tenants that a controller has seen being deleted.
    pub(super) deleted: BTreeSet<String>,
    /// The Tenants that are being reconciled.
    reconciling: Vec<String>,
    /// A reconcile crashes after this many writes.
    pub(super) crash_after_writes: usize,
    depth: u32,
}

impl Simulation {
    pub(super) fn new(seed: u64, config: SimulationConfig) -> Self {
        let mut server = Server::default();
        server.create_instance();
        Self {
            server,
            graphs: [Graph::default(), Graph::default()],
            random: Random::new(seed),
            config,
            writes: 0,
            log: Vec::new(),
            steps: Vec::new(),
            forged: Vec::new(),
            forced: Vec::new(),
            owed: BTreeMap::new(),
            deleted: BTreeSet::new(),
            reconciling: Vec::new(),
            crash_after_writes: 16,
            depth: 0,
        }
    }

    fn interrupt(&mut self) {
        if self.depth < 3 && self.random.chance(self.config.interruptions) {
            self.depth += 1;
            // Sometimes a request is delayed while many other things happen.
            let events = if self.random.chance(2) { 30 } else { 1 };
            (0..events).for_each(|_| self.anything());
            self.depth -= 1;
        }
    }

    /// Runs one random event.
    pub(super) fn anything(&mut self) {
        if self.config.lagging && self.random.chance(25) {
            let controller = usize::from(self.random.chance(50));
            self.watch(controller);
        }
        match self.random.below(10) {
            0 | 1 => self.user(),
            2 if self.config.tampering => self.tamper(),
            3 => self.server.collect_garbage(),
            _ => self.reconcile_any(),
        }
    }

    /// Updates a controller's cache to the server's current state.
    pub(super) fn watch(&mut self, controller: usize) {
        self.graphs[controller] = self.server.graph();
    }

    fn reconcile_any(&mut self) {
        let keys: Vec<ObjectKey> = self.server.graph().keys().into_iter().collect();
        if let Some(key) = self.random.pick(&keys) {
            self.pass(&key);
        }
    }

    /// Reconciles every object once. Returns whether anything was written.
    pub(super) fn round(&mut self) -> bool {
        let before = self.writes;
        self.server.collect_garbage();
        for key in self.server.graph().keys() {
            self.pass(&key);
        }
        before != self.writes
    }

    fn fails(&mut self) -> bool {
        self.interrupt();
        self.random.chance(self.config.faults)
    }

    fn observation(&self, database: Option<&Database>) -> Observation {
        match self.server.instances.get("main").filter(|_| self.config.verified) {
            Some(instance) => Observation::Verified {
                generation: database.map_or(0, |database| database.metadata.generation),
                instance_uid: instance.metadata.uid.clone(),
                verification: Verification {
                    is_locked_out: database
                        .is_some_and(|it| it.tenant_ref.is_none() && it.status.last_release.is_some()),
                    ..Verification::default()
                },
            },
            None => Observation::NotObserved,
        }
    }

    fn plan(&self, graph: &Graph, key: &ObjectKey, tried: Option<Tried>) -> Step {
        let context = |database: Option<&Database>| Context {
            observation: self.observation(database),
            withdrawal: Withdrawal::Done,
            crds: Crds::Installed,
            tried,
            ..Context::default()
        };
        match graph.get(key) {
            Some(Object::Tenant(tenant)) => {
                // The simulated backend delivers no Secret and ends no login.
                let context = context(graph.database_of(tenant));
                let evidence = after_check(ReadyEvidence::default(), &context.observation);
                binding::tenant::plan(tenant, graph, &context, &evidence, now())
            }
            Some(Object::Database(database)) => {
                database_step(database, graph, &context(Some(database)), now())
            }
            Some(Object::Instance(instance)) => {
                plan_instance(instance, graph, &InstanceObservation::NotObserved, Crds::Installed, now())
            }
            Some(Object::Lease(_)) | None => Step::Idle,
        }
    }

    pub(super) fn pass_tenant(&mut self, key: &str) -> Step {
        let (namespace, name) = key.split_once('/').unwrap();
        self.pass(&(Resource::Tenant, ObjectName::new(namespace, name)))
    }

    pub(super) fn pass_database(&mut self, name: &str) -> Step {
        self.pass(&(Resource::Database, ObjectName::new("", name)))
    }

    /// Runs one reconcile like the real controller, and returns its last step.
    fn pass(&mut self, key: &ObjectKey) -> Step {
        let place = format!("{}/{}", key.1.namespace, key.1.name);
        self.reconciling.push(place);
        let controller = usize::from(self.random.chance(50));
        let step = self.steps_of(controller, key);
        self.reconciling.pop();
        step
    }

    fn steps_of(&mut self, controller: usize, key: &ObjectKey) -> Step {
        let (mut reads, mut tried, mut refused) = (LiveReads::new(key.clone()), None, None);
        let mut writes = 0;
        while writes < self.crash_after_writes {
            if !self.config.lagging {
                self.watch(controller);
            }
            let step = self.plan(&self.graphs[controller], key, tried.clone());
            let Some(write) = step.as_write().cloned() else { return step };
            if refused == Some(write.name) {
                return Step::Wait;
            }
            while let Some(read) = reads.next(&self.graphs[controller]) {
                if self.fails() {
                    return Step::Wait;
                }
                self.server.answer(&read, &mut self.graphs[controller]);
                reads.done(read, &self.graphs[controller]);
            }
            if self.plan(&self.graphs[controller], key, tried.clone()) != step {
                continue;
            }
            let tenants = self.graphs[controller].objects(Resource::Tenant).map(Object::metadata);
            self.deleted.extend(tenants.filter(|tenant| tenant.is_deleting).map(|tenant| tenant.uid.clone()));
            writes += 1;
            match self.execute(&write) {
                None => {
                    self.store_response(controller, &write);
                    reads.written(&write, &self.graphs[controller]);
                    (tried, refused) = (None, None);
                }
                Some(outcome) => {
                    reads.invalidate();
                    if outcome != Outcome::Changed {
                        refused = (outcome != Outcome::Admitted).then_some(write.name);
                        tried = Some(Tried { step: write.name, outcome });
                    }
                }
            }
        }
        Step::Wait
    }

    /// Stores a write's response in the cache of the controller that sent it.
    fn store_response(&mut self, controller: usize, write: &Write) {
        let key = match &write.operation {
            Operation::Update { object, .. }
            | Operation::HandBack { object, .. }
            | Operation::ReplaceStatus { object, .. } => object.key(),
            Operation::Create { resource, body } => resource.key(body["metadata"]["name"].as_str().unwrap()),
            Operation::Delete { .. } => return,
        };
        self.server.answer(&Read::Object(key), &mut self.graphs[controller]);
    }

    /// Whether the Tenant will notice a change to its Database: it exists, and no reconcile of it is in progress.
    pub(super) fn will_notice(&self, uid: &str) -> bool {
        let mut tenants = self.server.tenants.iter();
        tenants.any(|(key, tenant)| tenant.metadata.uid == uid && !self.reconciling.contains(key))
    }

    /// Applies a write, unless a failure is injected. Returns `None` on success, otherwise the outcome that the controller
    /// sees.
    fn execute(&mut self, write: &Write) -> Option<Outcome> {
        self.interrupt();
        if self.random.chance(self.config.faults) {
            return Some(Outcome::Unavailable);
        }
        if self.random.chance(self.config.faults) {
            return Some(Outcome::Refused { message: "quota".to_owned() });
        }
        if write.is_dry_run {
            return Some(Outcome::Admitted);
        }
        if let Err(outcome) = self.server.admit(&write.operation) {
            return Some(outcome);
        }
        self.writes += 1;
        self.steps.push(write.name);
        let step = Step::Write(Box::new(write.clone()));
        self.log.push(format!("{} {}", super::build::shown(&step), target(&write.operation)));
        self.check(&self.server, write.name, &write.operation);
        self.note(write.name, &write.operation);
        self.server.apply(&write.operation);
        self.random.chance(self.config.faults).then_some(Outcome::Unavailable)
    }
}

fn target(operation: &Operation) -> String {
    match operation {
        Operation::Update { object, .. }
        | Operation::HandBack { object, .. }
        | Operation::ReplaceStatus { object, .. }
        | Operation::Delete { object } => format!("{}/{}", object.name, object.uid),
        Operation::Create { body, .. } => body["metadata"]["name"].to_string(),
    }
}
