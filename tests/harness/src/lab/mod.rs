//! The environment of the tests that bind Tenants to Databases. A [`Lab`] has a control plane, in-process controllers, and a
//! proxy between the two that records requests and injects faults.
//!
//! `controllers` starts the controllers, `objects` reads and writes objects, `waiting`
//! polls for conditions, `idle` waits until the controllers have finished, and `definitions` changes CRDs and webhooks.

pub mod controllers;
mod definitions;
pub mod fake;
pub mod history;
mod idle;
pub mod invariants;
mod objects;
mod waiting;

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kube::Client;
use serde_json::Value;
use tokio::runtime::Runtime;

use crate::fault::{Fault, Proxy};
use crate::running::Running;
use crate::{Cluster, ClusterGuard, admin_client, eventually, wait_until};
use controllers::Observer;
use history::History;

pub use definitions::{Narrowing, WebhookOutage};
pub use waiting::{message, ready, ready_reason, ready_status, uid};

pub const GROUP: &str = "database.ayatori.ddupan.top";
pub const TENANT: &str = "PostgreSQLTenant";
pub const DATABASE: &str = "PostgreSQLDatabase";
pub const INSTANCE: &str = "PostgreSQLInstance";

/// One test's environment: a control plane, a namespace, in-process controllers, and their fault-injecting proxy.
pub struct Lab {
    pub namespace: String,
    pub proxy: Proxy,
    pub observer: Arc<Observer>,
    history: History,
    running: Mutex<Option<Running>>,
    admin: Client,
    runtime: Runtime,
    cluster: ClusterGuard,
}

impl Lab {
    /// Creates a test environment without starting its controllers. `id` is the prefix of its namespace's name.
    pub fn new(id: &str) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        // Add a counter to the name, because files such as the proxy's kubeconfig are named after it.
        let namespace = format!("{}-{}", id.to_lowercase(), COUNT.fetch_add(1, Ordering::Relaxed));
        let cluster = ClusterGuard::take();
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let proxy = Proxy::start(cluster.as_static(), "covenant-controller", &namespace);
        let admin = runtime.block_on(admin_client(&cluster));
        let history = History::follow(&runtime, admin.clone());
        cluster.create_namespace(&namespace);
        Self {
            namespace,
            proxy,
            observer: Arc::default(),
            history,
            running: Mutex::new(None),
            admin,
            runtime,
            cluster,
        }
    }

    /// Creates a test environment with an Instance named `main`, and starts its controllers.
    pub fn running(id: &str) -> Self {
        let lab = Self::new(id);
        lab.instance("main");
        lab.start();
        lab
    }

    fn running_lock(&self) -> MutexGuard<'_, Option<Running>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts the controllers behind the fault-injecting proxy.
    ///
    /// Holds the lock until the controllers' handle is stored. Otherwise, a fault that kills them during startup would find
    /// nothing to kill.
    pub fn start(&self) {
        let mut running = self.running_lock();
        assert!(running.is_none(), "they run already");
        *running = Some(controllers::start_fake(&self.proxy.kubeconfig, self.observer.clone()));
    }

    /// Starts a second replica of the controllers. There is no leader election, so both replicas are active.
    pub fn second_replica(&self) -> Running {
        controllers::start_fake(&self.proxy.kubeconfig, self.observer.clone())
    }

    /// Whether the controllers started by [`Lab::start`] are still running.
    pub fn is_running(&self) -> bool {
        self.running_lock().is_some()
    }

    /// Stops the controllers abruptly, to simulate a crash.
    pub fn kill(&self) {
        if let Some(running) = self.running_lock().take() {
            running.kill();
        }
    }

    /// Kills the controllers and starts them again.
    pub fn restart(&self) {
        self.kill();
        self.start();
    }

    /// Returns a fault that kills the controllers before their write reaches the API server.
    pub fn kill_before_write(self: &Arc<Self>) -> Fault {
        Fault::KillBefore(self.callback(Self::kill))
    }

    /// Returns a fault that kills the controllers after the API server has stored their write.
    pub fn kill_after_write(self: &Arc<Self>) -> Fault {
        Fault::KillAfter(self.callback(Self::kill))
    }

    fn callback(
        self: &Arc<Self>,
        act: impl Fn(&Self) + Send + Sync + 'static,
    ) -> Arc<dyn Fn() + Send + Sync> {
        let lab = Arc::downgrade(self);
        Arc::new(move || {
            if let Some(lab) = lab.upgrade() {
                act(&lab);
            }
        })
    }

    /// Runs `act` just before the next write of `step` reaches the API server. Returns the ID of the proxy's rule.
    pub fn just_before(
        self: &Arc<Self>,
        step: &'static str,
        act: impl Fn(&Self) + Send + Sync + 'static,
    ) -> usize {
        self.proxy.inject_once(step, Fault::First(self.callback(act)))
    }

    /// Makes the fake server report every Database as verified on the current Instance `main`.
    pub fn fake_verified(&self) {
        let uid = uid(&self.get(INSTANCE, "main"));
        *self.observer.verified_mut() = vec![uid];
    }

    /// Makes the fake server stop reporting Databases as verified, and waits until the status of `database` shows the
    /// change. The wait is needed because the controller only notices at its next poll of the server.
    #[track_caller]
    pub fn fake_unverified(&self, database: &str) {
        self.observer.verified_mut().clear();
        self.until_reason(DATABASE, database, "ServerNotObserved");
    }

    pub fn cluster(&self) -> &'static Cluster {
        self.cluster.as_static()
    }

    pub fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    /// The controllers' writes so far, in order, as step names such as `BindDatabase`.
    pub fn write_steps(&self) -> Vec<String> {
        let points = self.proxy.writes().into_iter().map(|write| write.split(' ').next().unwrap().to_owned());
        points.filter(|point| point != "other").collect()
    }

    pub fn has_sent(&self, step: &str) -> bool {
        self.write_steps().iter().any(|sent| sent == step)
    }

    /// Waits until the controllers are idle, then checks all invariants against the recorded object history and requests.
    #[track_caller]
    pub fn assert_invariants(&self) {
        self.until_quiet();
        self.assert_invariants_now();
    }

    /// Like [`Self::assert_invariants`], for controllers that cannot become idle.
    #[track_caller]
    pub fn assert_invariants_now(&self) {
        let living = || [self.all(DATABASE), self.all(TENANT)].concat();
        wait_until("the history is complete", || self.history.ends_with(&living()));
        let requests = self.proxy.requests();
        let outside = invariants::outside(&requests);
        assert!(outside.is_empty(), "{outside:#?}");
        self.history.check(&requests, self.observer.said().as_ref());
    }

    /// Checks the invariants, then relaxes them so that the test can forge or clear a Tenant's `status.databaseRef`.
    #[track_caller]
    pub fn allow_forged_status(&self) {
        self.assert_invariants();
        self.history.forges();
    }

    /// The sequence of phases that a Tenant in this test's namespace has gone through.
    pub fn phases_of(&self, tenant: &str) -> Vec<String> {
        let versions = self.history.versions();
        let of_tenant = versions.iter().map(|version| &version.object).filter(|object| {
            object["metadata"]["name"] == tenant && object["metadata"]["namespace"] == self.namespace.as_str()
        });
        let mut phases: Vec<String> = of_tenant
            .map(|object| object["status"]["phase"].as_str().unwrap_or_default().to_owned())
            .collect();
        phases.dedup();
        phases
    }

    /// Every version that an object has had, from `first` to the current one.
    #[track_caller]
    pub fn versions_since(&self, first: &Value) -> Vec<Value> {
        let revision = |object: &Value| -> u64 {
            object["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap()
        };
        let now = self.get(first["kind"].as_str().unwrap(), first["metadata"]["name"].as_str().unwrap());
        eventually("the history is complete", || {
            let mut versions: Vec<Value> =
                self.history.versions().into_iter().map(|version| version.object).collect();
            versions.retain(|object| uid(object) == uid(first) && revision(object) >= revision(first));
            (revision(versions.last()?) >= revision(&now)).then_some(versions)
        })
    }

    /// Counts the recorded versions of Tenants and Databases that were written by the controllers.
    pub fn own_versions(&self) -> usize {
        invariants::own(&self.history.versions(), &self.proxy.requests())
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.kill();
        self.history.stop();
    }
}

/// Starts a test environment with an unbound Database `orders` in phase Available.
pub fn lab_with_available_orders(id: &str) -> Arc<Lab> {
    let lab = Arc::new(Lab::running(id));
    lab.fake_verified();
    lab.available_database("orders");
    lab
}

/// Like [`lab_with_available_orders`], but then binds a Tenant `shop` to `orders`.
pub fn lab_with_orders_bound_to_shop(id: &str) -> Arc<Lab> {
    let lab = lab_with_available_orders(id);
    lab.bound_tenant_for("shop", "orders");
    lab
}

/// Starts a test environment with a Tenant `shop` and its new Database, both in phase Bound. Also returns the Database's
/// name.
pub fn lab_with_bound_shop(id: &str) -> (Arc<Lab>, String) {
    let lab = Arc::new(Lab::running(id));
    let shop = lab.bound_tenant("shop");
    let name = shop["status"]["databaseRef"]["name"].as_str().unwrap().to_owned();
    lab.until_phase(DATABASE, &name, "Bound");
    (lab, name)
}

/// Like [`lab_with_bound_shop`], but relaxes the invariants so that the test can forge or clear the Tenant's `status.databaseRef`.
pub fn lab_with_forgeable_shop(id: &str) -> (Arc<Lab>, String) {
    let (lab, name) = lab_with_bound_shop(id);
    lab.allow_forged_status();
    (lab, name)
}
