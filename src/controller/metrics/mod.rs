//! The controller's metrics. Only the series of problems and of Instances name an object.

mod objects;
mod unreachable;

use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use serde_json::Value;

use self::objects::ObjectGauges;
use crate::api::Kind;
use crate::api::conditions::ConditionStatus;
use crate::api::secret_contract::RestartState;
use crate::cluster::request::FailureClass;
use crate::controller::certificates;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::binding::StepName;
use crate::controller::problems::Problems;
use crate::process::metrics::{Labels, add};
use crate::process::stalled::Stalled;

/// Histogram buckets for reconcile durations and queue waits, in seconds.
const BUCKETS: [f64; 10] = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 10.0, 30.0];

/// All metrics of the controller. Clones share them.
#[derive(Clone)]
pub(crate) struct Metrics {
    seconds: Family<Labels<1>, Histogram, fn() -> Histogram>,
    queue_seconds: Family<Labels<1>, Histogram, fn() -> Histogram>,
    errors: Family<Labels<2>, Counter>,
    writes: Family<Labels<1>, Counter>,
    contracts: Family<Labels<1>, Gauge>,
    restarts: Family<Labels<1>, Counter>,
    leader: Gauge,
    bundle_in_sync: Gauge,
    test_request: Family<Labels<1>, Gauge>,
    certificate_steps: Family<Labels<2>, Counter>,
    configuration_repairs: Family<Labels<1>, Counter>,
    steps: Family<Labels<2>, Counter>,
    claim_conflicts: Counter,
    changes: Family<Labels<1>, Counter>,
    pub(crate) objects: ObjectGauges,
    pub(crate) problems: Problems,
    pub(crate) stalled: Stalled,
}

impl Metrics {
    /// Creates and registers the metrics.
    pub(super) fn register(registry: &mut Registry) -> Self {
        let histogram: fn() -> Histogram = || Histogram::new(BUCKETS);
        let seconds = Family::new_with_constructor(histogram);
        registry.register("covenant_reconcile_seconds", "Time of one reconcile, by kind", seconds.clone());
        let queue_seconds = Family::new_with_constructor(histogram);
        registry.register(
            "covenant_queue_seconds",
            "Time from a change to the start of its reconcile, by kind",
            queue_seconds.clone(),
        );

        let metrics = Self {
            queue_seconds,
            seconds,
            errors: add(registry, "covenant_reconcile_errors", "Failed reconciles, by kind and class"),
            writes: add(registry, "covenant_status_writes", "Status updates, by kind"),
            contracts: add(
                registry,
                "covenant_contracts",
                "Number of SecretContracts; the label ready has the status of their Ready condition",
            ),
            steps: add(
                registry,
                "covenant_binding_steps",
                "Writes while binding Tenants to Databases, by step and result",
            ),
            claim_conflicts: add(
                registry,
                "covenant_claim_conflicts",
                "Attempts to reserve a database or role name that another Database had reserved first",
            ),
            changes: add(
                registry,
                "covenant_database_changes",
                "Changes that Covenant made on PostgreSQL servers and to Tenants' Secrets, by kind of change",
            ),
            bundle_in_sync: add(
                registry,
                "covenant_ca_bundle_in_sync",
                "1 while every caBundle of the webhook configuration is correct",
            ),
            certificate_steps: add(
                registry,
                "covenant_certificate_steps",
                "Changes to the webhook's certificate and configuration, by step and result",
            ),
            configuration_repairs: add(
                registry,
                "covenant_webhook_configuration_repairs",
                "Corrections of drift in the webhook configuration, by field",
            ),
            restarts: add(
                registry,
                "covenant_restarts",
                "Restarts of workloads, by the state that they reached: Running, Done, Stuck or Reverted",
            ),
            leader: add(registry, "covenant_leader", "1 while this process is the leader"),
            stalled: add(
                registry,
                "covenant_stalled",
                "1 while the leader cannot list or watch one of Covenant's kinds, or the Leases that reserve names",
            ),
            test_request: add(
                registry,
                "covenant_test_request",
                "Result of the leader's last test request to the webhook: reached, unreachable or unknown. The current \
                 result has the value 1",
            ),
            objects: ObjectGauges::register(registry),
            problems: add(
                registry,
                "covenant_problem",
                "1 for each problem, by kind, namespace, name, condition and reason; at most 50 for each kind and \
                 namespace. Databases and Tenants also have the labels database, instance_name, tenant, tenant_namespace \
                 and tenant_uid",
            ),
        };

        metrics.start_at_zero();
        metrics
    }

    /// Initializes the series to 0, so that the first occurrence shows as an increase.
    fn start_at_zero(&self) {
        for field in certificates::plan::FIELDS {
            drop(self.configuration_repairs.get_or_create(&[("field", field)]));
        }
        for state in [RestartState::Running, RestartState::Done, RestartState::Stuck, RestartState::Reverted]
        {
            drop(self.restarts.get_or_create(&[("state", state.as_str())]));
        }
        for kind in Kind::POSTGRESQL.into_iter().chain([Kind::SecretContract]) {
            drop(
                self.errors
                    .get_or_create(&[("kind", kind.as_str()), ("class", FailureClass::Internal.as_str())]),
            );
        }
        for change in ChangeKind::ALL {
            drop(self.changes.get_or_create(&[("change", change.as_str())]));
        }
        for status in [ConditionStatus::True, ConditionStatus::False, ConditionStatus::Unknown] {
            self.contracts.get_or_create(&[("ready", status.as_str())]).set(0);
        }
    }

    /// Records the duration of a reconcile.
    pub(super) fn reconciled(&self, kind: Kind, time: Duration) {
        self.seconds.get_or_create(&[("kind", kind.as_str())]).observe(time.as_secs_f64());
    }

    /// Records how long an urgent reconcile waited in the queue.
    pub(super) fn dequeued(&self, kind: Kind, time: Duration) {
        self.queue_seconds.get_or_create(&[("kind", kind.as_str())]).observe(time.as_secs_f64());
    }

    /// Counts a failed reconcile.
    pub(super) fn failed(&self, kind: Kind, class: FailureClass) {
        self.errors.get_or_create(&[("kind", kind.as_str()), ("class", class.as_str())]).inc();
    }

    /// Counts a status write.
    pub(super) fn wrote(&self, kind: Kind) {
        self.writes.get_or_create(&[("kind", kind.as_str())]).inc();
    }

    /// Counts a write by the database controller, by step name and result.
    pub(super) fn step(&self, step: StepName, result: &'static str) {
        self.steps.get_or_create(&[("step", step.as_str()), ("result", result)]).inc();
        if step == StepName::TakeClaim && result == "overtaken" {
            self.claim_conflicts.inc();
        }
    }

    /// Counts a change to a PostgreSQL server or to a Tenant's Secret.
    pub(super) fn change(&self, kind: ChangeKind) {
        self.changes.get_or_create(&[("change", kind.as_str())]).inc();
    }

    /// Counts a workload restart that reached `state`.
    pub(super) fn restart(&self, state: RestartState) {
        self.restarts.get_or_create(&[("state", state.as_str())]).inc();
    }

    /// Records whether this process is the leader.
    pub(super) fn leads(&self, leads: bool) {
        self.leader.set(i64::from(leads));
    }

    /// Records whether every `caBundle` in the webhook configuration is up to date.
    pub(super) fn bundle_in_sync(&self, is_in_sync: bool) {
        self.bundle_in_sync.set(i64::from(is_in_sync));
    }

    /// Records whether the last test request to the webhook had this `result`.
    pub(super) fn test_request(&self, result: &'static str, is_last: bool) {
        self.test_request.get_or_create(&[("result", result)]).set(i64::from(is_last));
    }

    /// Counts a step of the certificates controller, by result.
    pub(super) fn certificate_step(&self, step: &'static str, result: &'static str) {
        self.certificate_steps.get_or_create(&[("step", step), ("result", result)]).inc();
    }

    /// Counts a correction of `field` in the webhook configuration.
    pub(super) fn configuration_repaired(&self, field: &'static str) {
        self.configuration_repairs.get_or_create(&[("field", field)]).inc();
    }

    /// Updates `covenant_contracts` when a contract's Ready status changes. `before` is `None` for a new contract, and `now`
    /// is `None` for a deleted contract.
    pub(super) fn contract(&self, before: Option<ConditionStatus>, now: Option<ConditionStatus>) {
        let gauge =
            |status: ConditionStatus| self.contracts.get_or_create(&[("ready", status.as_str())]).clone();
        if let Some(before) = before {
            gauge(before).dec();
        }
        if let Some(now) = now {
            gauge(now).inc();
        }
    }
}

/// The condition of this type in the status of `object`. The CRDs allow each type only once.
fn find_condition<'a>(object: &'a Value, type_: &str) -> Option<&'a Value> {
    let conditions = object.pointer("/status/conditions")?.as_array()?;
    conditions.iter().find(|condition| condition["type"] == type_)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metric_names_match_the_documentation() {
        let mut registry = Registry::default();
        let metrics = Metrics::register(&mut registry);

        metrics.reconciled(Kind::SecretContract, Duration::from_millis(3));
        metrics.failed(Kind::SecretContract, FailureClass::AccessDenied);
        metrics.wrote(Kind::PostgreSQLTenant);
        metrics.leads(true);
        let (ready, not_ready) = (Some(ConditionStatus::True), Some(ConditionStatus::False));
        for (before, now) in [(None, ready), (None, ready), (ready, not_ready), (ready, None)] {
            metrics.contract(before, now);
        }
        metrics.step(StepName::TakeClaim, "overtaken");
        metrics.bundle_in_sync(true);
        metrics.certificate_step("IssueLeaf", "done");
        metrics.configuration_repaired("rules");

        let name = crate::objects::ObjectName::new("team", "shop");
        let count = |kind, phase: &str, reason: &str| {
            let ready = serde_json::json!({"type": "Ready", "status": "False", "reason": reason});
            let object = serde_json::json!({"status": {"phase": phase, "conditions": [ready]}});
            metrics.objects.count(kind, &name, &object);
        };
        count(Kind::PostgreSQLTenant, "Binding", "Binding");
        count(Kind::PostgreSQLTenant, "Bound", "DatabaseLost");
        count(Kind::PostgreSQLDatabase, "written by anybody", "written by anybody");
        metrics.change(ChangeKind::DatabaseDropped);

        let text = crate::process::metrics::text(&registry);
        for line in [
            "covenant_reconcile_seconds_count{kind=\"SecretContract\"} 1",
            "covenant_reconcile_errors_total{kind=\"SecretContract\",class=\"access-denied\"} 1",
            "covenant_status_writes_total{kind=\"PostgreSQLTenant\"} 1",
            "covenant_contracts{ready=\"True\"} 0",
            "covenant_contracts{ready=\"False\"} 1",
            "covenant_leader 1",
            "covenant_ca_bundle_in_sync 1",
            "covenant_certificate_steps_total{step=\"IssueLeaf\",result=\"done\"} 1",
            "covenant_webhook_configuration_repairs_total{field=\"rules\"} 1",
            "covenant_webhook_configuration_repairs_total{field=\"caBundle\"} 0",
            "covenant_binding_steps_total{step=\"TakeClaim\",result=\"overtaken\"} 1",
            "covenant_claim_conflicts_total 1",
            "covenant_tenants{phase=\"Binding\"} 0",
            "covenant_tenants{phase=\"Bound\"} 1",
            "covenant_databases{phase=\"Pending\"} 1",
            "covenant_not_ready{kind=\"PostgreSQLTenant\",reason=\"Binding\"} 0",
            "covenant_not_ready{kind=\"PostgreSQLTenant\",reason=\"DatabaseLost\"} 1",
            "covenant_database_changes_total{change=\"DatabaseDropped\"} 1",
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
        }
        assert!(!text.contains("anybody"), "{text}");
    }
}
