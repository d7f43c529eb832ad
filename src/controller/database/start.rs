//! Starts the watches and reconcilers for Instances, Databases and Tenants.

use std::sync::Arc;
use std::time::Instant;

use futures::StreamExt as _;
use futures::channel::mpsc;
use futures::future::join_all;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::controller::{DatabaseController, Shared};
use super::reconcile::KindReconciler;
use super::store::LOGIN_PAUSE;
use super::{uninstall, watches};
use crate::api::Kind;
use crate::controller::runtime::{crds, engine};
use crate::objects::Resource;
use crate::process::health::Check;

/// The reconciled kinds, in the order of [`Kind::POSTGRESQL`].
const RESOURCES: [Resource; 3] = [Resource::Instance, Resource::Database, Resource::Tenant];

impl DatabaseController {
    /// Spawns the controller's timers, reconcilers and watches, which run until `stop` is cancelled.
    pub fn start(self, tasks: &TaskTracker, stop: &CancellationToken) {
        // Each kind has a work queue. The watches send to it, and the kind's reconciler receives from it.
        let (senders, queues): (Vec<_>, Vec<_>) = RESOURCES.iter().map(|_| mpsc::unbounded()).unzip();
        let shared = Arc::new(Shared::new(self, RESOURCES.into_iter().zip(senders).collect()));
        let controller = &shared.controller;

        // Publishes an Event when a step becomes overdue or a problem settles. This task covers SecretContracts too.
        let report_problems = controller.metrics.problems.clone().follow_time(controller.events.clone());
        tasks.spawn(stop.clone().run_until_cancelled_owned(report_problems));
        tasks.spawn(stop.clone().run_until_cancelled_owned(pace_routine_checks(shared.clone())));
        for scope in &controller.scopes {
            let secrets = watches::delivered_secrets(shared.clone(), scope.clone());
            tasks.spawn(stop.clone().run_until_cancelled_owned(secrets));
        }

        for (resource, queue) in RESOURCES.into_iter().zip(queues) {
            let Some(kind) = resource.kind() else { continue };
            let reconciler = KindReconciler { kind, resource, shared: shared.clone() };
            let metrics = controller.metrics.clone();
            let stop = stop.clone();
            let queue = queue.map(engine::urgent);
            tasks.spawn(async move { engine::run(kind, &reconciler, queue, &metrics, &stop).await });
        }
        spawn_object_watches(shared, tasks, stop);
    }
}

/// Spawns the watches of Instances, Databases, Tenants and Leases. Each has a readiness check, which passes once the watch
/// has listed its objects.
fn spawn_object_watches(shared: Arc<Shared>, tasks: &TaskTracker, stop: &CancellationToken) {
    let controller = &shared.controller;
    let register = |name| controller.readiness.register(name, "not listed yet");
    let leases = register("leases");
    let checks = Kind::POSTGRESQL.map(|kind| register(kind.plural()));
    for check in checks.iter().chain([&leases]) {
        controller.metrics.stalled.follow(check);
    }

    let stop = stop.clone();
    tasks.spawn(async move {
        tokio::select! {
            () = stop.cancelled() => {}
            () = watches::objects(&shared, Resource::Lease, leases) => {}
            () = watch_custom_resources(&shared, checks, &stop) => {}
        }
    });
}

/// Waits until the PostgreSQL CRDs are served, and then watches Instances, Databases and Tenants. While it waits, it removes
/// the finalizers of deleted objects, because a CRD may be missing due to an uninstall.
async fn watch_custom_resources(shared: &Shared, checks: [Check; 3], stop: &CancellationToken) {
    let client = &shared.controller.client;
    let are_served = tokio::select! {
        are_served = crds::are_served(client, Kind::PostgreSQLTenant, &checks, stop) => are_served,
        // This future never completes. It only runs during the wait.
        () = uninstall::finalize_deleted_objects(shared) => false,
    };
    if are_served {
        let kinds = RESOURCES.into_iter().zip(checks);
        join_all(kinds.map(|(resource, check)| watches::objects(shared, resource, check))).await;
    }
}

/// Enqueues the periodic checks of healthy databases at a steady rate. Never returns.
async fn pace_routine_checks(shared: Arc<Shared>) {
    loop {
        tokio::time::sleep(LOGIN_PAUSE).await;
        shared.update(|store| store.start_routine_checks(shared.controller.login_interval, Instant::now()));
    }
}
