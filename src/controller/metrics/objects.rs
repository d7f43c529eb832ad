//! Gauges that count Instances, Databases and Tenants by their stored status, and the expiry of the servers' CAs.

use std::collections::HashMap;
use std::sync::Arc;

use jiff::Timestamp;
use parking_lot::Mutex;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use serde_json::Value;

use super::find_condition;
use super::unreachable::UnreachableDatabases;
use crate::api::conditions::{
    DatabaseCondition, DatabaseReason, InstanceReason, READY, RotationReason, TenantReason,
};
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::{Kind, raw};
use crate::controller::problems::awaits_revocation;
use crate::format::rfc3339;
use crate::objects::ObjectName;
use crate::process::metrics::{Labels, add};

/// The metric labels of one object. Only known phases and reasons become labels, because users can write arbitrary text to a
/// status and could otherwise create unlimited series.
#[derive(Clone, Copy)]
struct Counted {
    phase: &'static str,
    not_ready: Option<&'static str>,
    /// Why the password rotation is incomplete, and since when (in Unix seconds). Both come from the RotationComplete
    /// condition. `None` if that condition is True or absent.
    rotation: Option<(RotationReason, i64)>,
    awaits_revocation: bool,
}

impl Counted {
    fn of(kind: Kind, object: &Value) -> Self {
        let phase = raw::text(object.get("status"), "phase").unwrap_or_default();
        let phase = match kind {
            Kind::PostgreSQLTenant => TenantPhase::from_word(phase).map(TenantPhase::as_str),
            _ => DatabasePhase::from_word(phase).map(DatabasePhase::as_str),
        };

        let failing = |type_: &str| find_condition(object, type_).filter(|found| found["status"] != "True");
        let rotation = failing(DatabaseCondition::RotationComplete.as_str());
        let since =
            raw::text(rotation, "lastTransitionTime").and_then(rfc3339::parse).map(Timestamp::as_second);
        let rotation = raw::text(rotation, "reason").and_then(RotationReason::from_word).zip(since);
        let not_ready = raw::text(failing(READY), "reason").and_then(|reason| match kind {
            Kind::PostgreSQLTenant => TenantReason::from_word(reason).map(TenantReason::as_str),
            Kind::PostgreSQLDatabase => DatabaseReason::from_word(reason).map(DatabaseReason::as_str),
            _ => InstanceReason::from_word(reason).map(InstanceReason::as_str),
        });

        Self {
            phase: phase.unwrap_or("Pending"),
            not_ready,
            rotation,
            awaits_revocation: awaits_revocation(kind, object),
        }
    }
}

/// The gauges for Instances, Databases and Tenants. Clones share the same gauges.
#[derive(Clone)]
pub(crate) struct ObjectGauges {
    tenants: Family<Labels<1>, Gauge>,
    databases: Family<Labels<1>, Gauge>,
    not_ready: Family<Labels<2>, Gauge>,
    rotations: Family<Labels<1>, Gauge>,
    revocations: Family<Labels<1>, Gauge>,
    ca_expiry: Gauge,
    server_ca_expiry: Family<Labels<1, String>, Gauge>,
    unreachable: UnreachableDatabases,
    counted: Arc<Mutex<HashMap<(Kind, ObjectName), Counted>>>,
    /// When the CA of each Instance expires, by the Instance's name.
    ca_expiries: Arc<Mutex<HashMap<String, Timestamp>>>,
}

impl ObjectGauges {
    pub(super) fn register(registry: &mut Registry) -> Self {
        Self {
            tenants: add(registry, "covenant_tenants", "PostgreSQLTenants, by phase"),
            databases: add(registry, "covenant_databases", "PostgreSQLDatabases, by phase"),
            not_ready: add(
                registry,
                "covenant_not_ready",
                "Instances, Databases and Tenants that are not Ready, by kind and reason",
            ),
            rotations: add(
                registry,
                "covenant_oldest_rotation_start_timestamp_seconds",
                "When the oldest incomplete password rotation began, by the reason why it is waiting",
            ),
            revocations: add(
                registry,
                "covenant_pending_revocations",
                "Tenants and Databases whose password is still to be revoked, by kind",
            ),
            ca_expiry: add(
                registry,
                "covenant_instance_ca_expiry_timestamp_seconds",
                "The earliest expiry among the CAs of all PostgreSQL servers, in seconds since the epoch; 0 if none is \
                 known",
            ),
            server_ca_expiry: add(
                registry,
                "covenant_server_ca_expiry_timestamp_seconds",
                "When the CA of each PostgreSQL server expires, by the name of its Instance",
            ),
            unreachable: add(
                registry,
                "covenant_unreachable_databases",
                "Databases that Covenant could not reach at its last attempt, by the name of their Instance",
            ),
            counted: Arc::default(),
            ca_expiries: Arc::default(),
        }
    }

    /// Updates the gauges for a new or changed object.
    pub(crate) fn count(&self, kind: Kind, name: &ObjectName, object: &Value) {
        let counted = Counted::of(kind, object);
        let before = self.counted.lock().insert((kind, name.clone()), counted);
        if let Some(before) = before {
            self.add(kind, before, -1);
        }
        self.add(kind, counted, 1);
        self.unreachable.record(kind, name, object);
    }

    /// Stops counting a deleted object.
    pub(crate) fn forget(&self, kind: Kind, name: &ObjectName) {
        let before = self.counted.lock().remove(&(kind, name.clone()));
        if let Some(before) = before {
            self.add(kind, before, -1);
        }
        self.unreachable.forget(kind, name);
        if kind == Kind::PostgreSQLInstance {
            self.set_ca_expiry(&name.name, None);
        }
    }

    /// Records when the CA of an Instance's server expires. `None` means that no CA of the Instance verifies the server.
    pub(crate) fn set_ca_expiry(&self, instance: &str, expiry: Option<Timestamp>) {
        let mut expiries = self.ca_expiries.lock();
        let labels = [("name", instance.to_owned())];
        if let Some(expiry) = expiry {
            expiries.insert(instance.to_owned(), expiry);
            self.server_ca_expiry.get_or_create(&labels).set(expiry.as_second());
        } else {
            expiries.remove(instance);
            self.server_ca_expiry.remove(&labels);
        }
        self.ca_expiry.set(expiries.values().min().map_or(0, |first| first.as_second()));
    }

    fn add(&self, kind: Kind, counted: Counted, amount: i64) {
        let by_phase = match kind {
            Kind::PostgreSQLTenant => Some(&self.tenants),
            Kind::PostgreSQLDatabase => Some(&self.databases),
            _ => None,
        };
        if let Some(by_phase) = by_phase {
            by_phase.get_or_create(&[("phase", counted.phase)]).inc_by(amount);
        }
        if let Some(reason) = counted.not_ready {
            self.not_ready.get_or_create(&[("kind", kind.as_str()), ("reason", reason)]).inc_by(amount);
        }
        if counted.awaits_revocation {
            self.revocations.get_or_create(&[("kind", kind.as_str())]).inc_by(amount);
        }

        if let Some((reason, _)) = counted.rotation {
            let all = self.counted.lock();
            let labels = [("reason", reason.as_str())];
            let waiting =
                all.values().filter_map(|counted| counted.rotation).filter(|(why, _)| *why == reason);
            match waiting.map(|(_, since)| since).min() {
                Some(oldest) => _ = self.rotations.get_or_create(&labels).set(oldest),
                None => _ = self.rotations.remove(&labels),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ca_expiry_is_the_earliest_of_the_existing_instances() {
        let gauges = ObjectGauges::register(&mut Registry::default());
        gauges.set_ca_expiry("early", Timestamp::from_second(100).ok());
        gauges.set_ca_expiry("late", Timestamp::from_second(900).ok());
        assert_eq!(gauges.ca_expiry.get(), 100);
        gauges.forget(Kind::PostgreSQLInstance, &ObjectName::new("", "early"));
        assert_eq!(gauges.ca_expiry.get(), 900);
        gauges.set_ca_expiry("late", None);
        assert_eq!(gauges.ca_expiry.get(), 0);
    }
}
