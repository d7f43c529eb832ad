//! Starts the watches and reconcilers for Instances, Databases and Tenants.

use std::sync::Arc;
use std::time::Instant;

use futures::StreamExt as _;
use futures::channel::mpsc;
use futures::future::join_all;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::controller::{DatabaseController, Shared};
use super::objects::Resource;
use super::reconcile::KindReconciler;
use super::store::LOGIN_PAUSE;
use super::{uninstall, watches};
use crate::api::Kind;
use crate::controller::runtime::{crds, engine};

impl DatabaseController {
    /// Spawns the controller's tasks, which run until `stop` is cancelled.
    pub fn start(self, tasks: &TaskTracker, stop: &CancellationToken) {
        let resources = [Resource::Instance, Resource::Database, Resource::Tenant];
        let (senders, queues): (Vec<_>, Vec<_>) = resources.iter().map(|_| mpsc::unbounded()).unzip();
        let shared = Arc::new(Shared::new(self, resources.into_iter().zip(senders).collect()));
        let controller = &shared.controller;
        // The contracts share these metrics, so this one task serves all four kinds.
        let problems = controller.metrics.problems.clone().follow_time(controller.events.clone());
        tasks.spawn(stop.clone().run_until_cancelled_owned(problems));
        tasks.spawn(stop.clone().run_until_cancelled_owned(pace_routine_checks(shared.clone())));
        for scope in &controller.scopes {
            let secrets = watches::delivered_secrets(shared.clone(), scope.clone());
            tasks.spawn(stop.clone().run_until_cancelled_owned(secrets));
        }
        for (resource, queue) in resources.into_iter().zip(queues) {
            let Some(kind) = resource.kind() else { continue };
            let reconciler = KindReconciler { kind, resource, shared: shared.clone() };
            let metrics = controller.metrics.clone();
            let stop = stop.clone();
            let queue = queue.map(engine::urgent);
            tasks.spawn(async move { engine::run(kind, &reconciler, queue, &metrics, &stop).await });
        }
        let register = |name| controller.readiness.register(name, "not listed yet");
        let leases = register("leases");
        let checks = Kind::POSTGRESQL.map(|kind| register(kind.plural()));
        for check in checks.iter().chain([&leases]) {
            controller.metrics.stalled.follow(check);
        }
        let stop = stop.clone();
        tasks.spawn(async move {
            let objects = async {
                let client = &shared.controller.client;
                let are_served = tokio::select! {
                    are_served = crds::are_served(client, Kind::PostgreSQLTenant, &checks, &stop) => are_served,
                    () = uninstall::finalize_deleted_objects(&shared) => false,
                };
                if are_served {
                    let kinds = resources.into_iter().zip(checks);
                    join_all(kinds.map(|(resource, check)| watches::objects(&shared, resource, check))).await;
                }
            };
            tokio::select! {
                () = stop.cancelled() => {}
                () = watches::objects(&shared, Resource::Lease, leases) => {}
                () = objects => {}
            }
        });
    }
}

async fn pace_routine_checks(shared: Arc<Shared>) {
    loop {
        tokio::time::sleep(LOGIN_PAUSE).await;
        shared.update(|store| store.start_routine_checks(shared.controller.login_interval, Instant::now()));
    }
}
