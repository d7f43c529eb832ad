//! The controllers of the three kinds together.

use std::sync::{Arc, Mutex};

use futures::StreamExt as _;
use futures::channel::mpsc;
use futures::future::join_all;
use kube::Client;
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::observe::Observe;
use super::shared::Shared;
use super::{Binding, delivered, watches};
use crate::api::{Kind, names};
use crate::cluster::events::Events;
use crate::controller::database::binding::Resource;
use crate::controller::metrics::Metrics;
use crate::controller::runtime::{crds, engine};
use crate::process::health::Checks;
use crate::rules::Installation;

/// Everything that the controllers of Instance, Database and Tenant stand on.
pub struct BindingProcess {
    pub(crate) client: Client,
    pub(crate) installation: Arc<Installation>,
    /// The controller's own namespace.
    pub(crate) namespace: String,
    /// The namespaces whose Tenants are looked at; none in it for all of them.
    pub(crate) scopes: Vec<Option<String>>,
    pub(crate) readiness: Checks,
    pub(crate) metrics: Metrics,
    pub(crate) events: Events,
    pub(crate) observer: Arc<dyn Observe>,
}

impl BindingProcess {
    /// Controllers for all namespaces, with figures that nobody reads. `identity` is the reporter of Events.
    pub fn new(client: Client, namespace: &str, identity: &str, observer: Arc<dyn Observe>) -> Self {
        Self {
            installation: Arc::default(),
            namespace: namespace.to_owned(),
            scopes: vec![None],
            readiness: Checks::new(),
            metrics: Metrics::register(&mut Registry::default()),
            events: Events::new(client.clone(), names::CONTROLLER, identity),
            observer,
            client,
        }
    }

    /// What must be true before it has seen everything.
    pub fn readiness(&self) -> Checks {
        self.readiness.clone()
    }

    /// Starts all of it; it works until `ending`.
    pub fn start(self, tasks: &TaskTracker, ending: &CancellationToken) {
        let resources = [Resource::Instance, Resource::Database, Resource::Tenant];
        let (senders, queues): (Vec<_>, Vec<_>) = resources.iter().map(|_| mpsc::unbounded()).unzip();
        let shared = Arc::new(Shared::new(self, resources.into_iter().zip(senders).collect()));
        let process = &shared.process;
        for scope in &process.scopes {
            tasks.spawn(delivered::follow(shared.clone(), scope.clone(), ending.clone()));
        }
        for (resource, due) in resources.into_iter().zip(queues) {
            let Some(kind) = resource.kind() else { continue };
            let binding = Binding { kind, resource, shared: shared.clone(), waits: Mutex::default() };
            let (metrics, ending) = (process.metrics.clone(), ending.clone());
            let due = due.map(engine::urgent);
            tasks.spawn(async move { engine::run(kind, &binding, due, &metrics, &ending).await });
        }
        let register = |name| process.readiness.register(name, "not listed yet");
        let (leases, checks) = (register("leases"), Kind::POSTGRESQL.map(|kind| register(kind.plural())));
        let ending = ending.clone();
        tasks.spawn(async move {
            let client = &shared.process.client;
            let objects = async {
                if crds::are_served(client, Kind::PostgreSQLTenant, &checks, &ending).await {
                    let lists = resources.into_iter().zip(checks);
                    join_all(lists.map(|(resource, check)| watches::follow(&shared, resource, check))).await;
                }
            };
            tokio::select! {
                () = ending.cancelled() => {}
                () = watches::follow(&shared, Resource::Lease, leases) => {}
                () = objects => {}
            }
        });
    }
}
