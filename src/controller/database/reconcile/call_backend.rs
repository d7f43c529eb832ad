//! Calls the backend for a planned action, and records and announces its result.

use std::convert::Infallible;
use std::time::{Duration, Instant};

use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use super::{MAX_STEPS, Reconcile};
use crate::api::Kind;
use crate::api::events::ReplicationEvent;
use crate::api::refs::TenantRef;
use crate::cluster::events::{self, Importance};
use crate::controller::database::backend::{Change, Check, DeliveryAttempt, DutyRequest, Job, Report};
use crate::controller::database::binding::{Delivery, Observation, SecretName, StepName, WantedSecret};
use crate::controller::database::store::{Call, DatabaseCall, Decision, DeliveryResult};
use crate::objects::{Database, Instance, Metadata, Tenant};

/// A write to a Secret that ends within this time changes no condition.
const SLOW_DELIVERY: Duration = Duration::from_secs(2);

impl Reconcile<'_> {
    /// Makes a call to the backend, and records its result in the store.
    pub(super) async fn call_backend(&mut self, call: Call) {
        self.steps += 1;
        // A backend call may wait a long time for PostgreSQL. Release the API server permit, and treat earlier reads as
        // stale.
        self.permit = None;
        self.reads.expire();

        match call {
            Call::Inspect(instance) => self.inspect_instance(&instance).await,
            Call::Fulfil(call) => self.check_database(call).await,
            Call::CheckSecretName(wanted) => self.check_secret_name(&wanted).await,
            Call::Deliver { tenant, job, is_verified, epoch } => {
                self.deliver_to_tenant(&tenant, &job, is_verified, epoch).await;
            }
            Call::Withdraw(tenant) => self.withdraw_delivery(&tenant).await,
        }
        self.planned_at = Instant::now();
    }

    /// Inspects the Instance's server, and records the result in the store.
    async fn inspect_instance(&mut self, instance: &Instance) {
        let shared = self.shared;
        let backend = &shared.controller.backend;
        let inspection = self.publish_changes(&instance.metadata, backend.inspect(instance).await);
        self.attempts.has_inspected = true;
        // After a failed inspection the last known expiry stays, so that an expired CA keeps its alert.
        if let Ok(server) = &inspection.result {
            shared.controller.metrics.objects.set_ca_expiry(&instance.metadata.name, server.ca_expiry);
        }
        shared.update(|store| store.record_inspection(instance, inspection, Instant::now()));
    }

    /// Lets the backend do the work that is due for a Database, as far as `scope` allows, and records the result in the store.
    /// If the job becomes outdated meanwhile, the store cancels `superseded`, and the backend may return early.
    async fn check_database(
        &mut self,
        DatabaseCall { job, scope, grant_facts, namesakes, epoch }: DatabaseCall,
    ) {
        let shared = self.shared;
        let superseded = shared.store.lock().begin_check(&job, grant_facts.clone());
        let (listener, changes) = unbounded_channel();
        let call = shared.controller.backend.fulfil(DutyRequest {
            job: &job,
            scope,
            guests: grant_facts.guests.clone(),
            namesakes,
            superseded: superseded.clone(),
            listener,
        });
        let check = Check { scope, ..self.publish_changes_during(call, &job.database, changes).await };

        // A call that an edit has interrupted does not count towards MAX_STEPS, because the planner is not looping.
        let was_interrupted = superseded.is_cancelled() && check.observation == Observation::Due;
        if was_interrupted {
            self.steps -= 1;
        }
        if let Some(warning) = &check.unconfirmed {
            self.warn_of_unconfirmed(&job.database, warning);
        }
        shared.update(|store| store.record_check(&job, grant_facts, epoch, check, Instant::now()));
    }

    /// Lets the backend write the Tenant's Secret, and records the result in the store. The Tenant's status is kept up to date
    /// while that write is slow.
    async fn deliver_to_tenant(&mut self, tenant: &Tenant, job: &Job, is_verified: bool, epoch: u64) {
        let shared = self.shared;
        let backend = &shared.controller.backend;
        shared.store.lock().begin_delivery(&job.database);
        let delivery = backend.deliver(tenant, job, is_verified);
        let report = tokio::select! {
            biased;
            report = delivery => report,
            never = self.update_status_during_delivery(tenant, epoch) => match never {},
        };

        // An interrupted status update may have left an API server permit and reads behind.
        self.permit = None;
        self.reads.expire();
        let DeliveryAttempt { outcome, written } = self.publish_changes(&tenant.metadata, report);
        let delivery = outcome.unwrap_or_else(|error| {
            self.error = Some(error);
            Some(Delivery::Unknown)
        });

        // Pass on the version of the Secret that was written, so that its watch event is not mistaken for an edit.
        shared.update(|store| store.end_delivery(&job.database, written));
        let result = DeliveryResult::new(tenant, epoch, delivery);
        shared.update(|store| store.record_delivery(&job.database, &result));
        self.attempts.delivery = Some(result);
    }

    /// Tells the planner whether another Secret already has the name that a new Tenant wants for its own.
    async fn check_secret_name(&mut self, wanted: &WantedSecret) {
        let backend = &self.shared.controller.backend;
        self.acquire_permit().await;
        self.context.secret_name = match backend.is_secret_name_taken(wanted).await {
            Ok(true) => SecretName::Taken,
            Ok(false) => SecretName::Free,
            Err(error) => {
                self.error = Some(error);
                SecretName::Unknown
            }
        };
    }

    /// Deletes the Tenant's ExternalSecrets, and tells the planner whether they are gone.
    async fn withdraw_delivery(&mut self, tenant: &Metadata) {
        let shared = self.shared;
        let backend = &shared.controller.backend;
        let withdrawn = backend.withdraw(tenant).await;
        for result in withdrawn.deletions {
            shared.controller.metrics.step(StepName::RemoveDelivery, result);
        }
        self.context.withdrawal = withdrawn.state;
    }

    /// Awaits `call`, and logs and publishes each change as soon as the call reports it, because the whole call may take
    /// minutes.
    async fn publish_changes_during(
        &self,
        mut call: impl Future<Output = Check> + Unpin,
        database: &Database,
        mut changes: UnboundedReceiver<Change>,
    ) -> Check {
        let publish = |change: Change| {
            if let Some(tenant) = &database.tenant_ref {
                self.publish_to_tenant(tenant, &change);
            }
            self.publish_changes(&database.metadata, Report { result: (), changes: vec![change] });
        };

        let check = loop {
            tokio::select! {
                Some(change) = changes.recv() => publish(change),
                check = &mut call => break check,
            }
        };
        while let Ok(change) = changes.try_recv() {
            publish(change);
        }
        check
    }

    /// Updates the Tenant's status periodically while the write to its Secret is slow, for example because of an admission
    /// webhook. The password that is still in the Secret may have been revoked, and Ready must show that. Runs until the
    /// caller drops it.
    async fn update_status_during_delivery(&mut self, tenant: &Tenant, epoch: u64) -> Infallible {
        loop {
            tokio::time::sleep(SLOW_DELIVERY).await;
            // A Tenant that has no Secret yet is not Ready, so its status needs no correction.
            if tenant.status.binding.is_none() {
                continue;
            }
            // Plan as if the delivery had ended with an unknown result, and send the planned writes until none is left or
            // one fails.
            self.attempts.delivery = Some(DeliveryResult::new(tenant, epoch, Some(Delivery::Unknown)));
            while self.steps < MAX_STEPS && self.failed_write.is_none() {
                let Decision::Write(write) = self.plan() else { break };
                if self.read_or_write(&write).await.is_err() {
                    break;
                }
            }
            // Do not hold the API server permit during the sleep, or rely on these reads after it.
            self.permit = None;
            self.reads.expire();
        }
    }

    /// Publishes a Database's change as an Event on its Tenant if it concerns the team, even if that Tenant is already
    /// deleted.
    fn publish_to_tenant(&self, tenant: &TenantRef, Change { kind, message }: &Change) {
        if kind.concerns_team() {
            let regarding =
                events::reference(Kind::PostgreSQLTenant, &tenant.namespace, &tenant.name, &tenant.uid);
            self.shared.controller.events.publish(
                &regarding,
                Importance::Normal,
                "Reconcile",
                *kind,
                message,
            );
        }
    }

    /// Warns that no standby has confirmed a change, so that a failover could undo it: in the log, and with Events on the
    /// Database and its Tenant.
    fn warn_of_unconfirmed(&self, database: &Database, warning: &str) {
        let Metadata { name, uid, .. } = &database.metadata;
        tracing::warn!(kind = self.kind.as_str(), name, "{warning}");
        let mut objects = vec![events::reference(self.kind, "", name, uid)];
        if let Some(tenant) = &database.tenant_ref {
            objects.push(events::reference(
                Kind::PostgreSQLTenant,
                &tenant.namespace,
                &tenant.name,
                &tenant.uid,
            ));
        }

        for regarding in &objects {
            let reason = ReplicationEvent::ChangeUnconfirmed;
            self.shared.controller.events.publish(
                regarding,
                Importance::Warning,
                "Reconcile",
                reason,
                warning,
            );
        }
    }

    /// Reports the changes that a backend call made, and returns the call's result. Each change is logged and counted in a
    /// metric. Some kinds of change also get a Kubernetes Event.
    fn publish_changes<T>(&self, object: &Metadata, report: Report<T>) -> T {
        let controller = &self.shared.controller;
        let Metadata { namespace, name, .. } = object;
        for Change { kind, message } in report.changes {
            let change = kind.as_str();
            tracing::info!(kind = self.kind.as_str(), namespace, name, change, "{message}");
            controller.metrics.change(kind);
            if kind.has_event() {
                let regarding = events::reference(self.kind, namespace, name, &object.uid);
                let importance = if kind.is_warning() { Importance::Warning } else { Importance::Normal };
                controller.events.publish(&regarding, importance, "Reconcile", kind, &message);
            }
        }
        report.result
    }
}
