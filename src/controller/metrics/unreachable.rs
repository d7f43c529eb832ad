//! Counts the databases that Covenant cannot reach, by Instance.
//!
//! A database that has worked stays Ready when it stops answering, so it has no series in `covenant_problem`. Only its Tenant's
//! ServerReachable condition shows the fault, and only its Database names the Instance.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus_client::encoding::{EncodeMetric, MetricEncoder};
use prometheus_client::metrics::MetricType;
use serde_json::Value;

use super::find_condition;
use crate::api::conditions::{DatabaseCondition, DatabaseReason, READY, ReachabilityReason};
use crate::api::{Kind, raw};
use crate::objects::ObjectName;

/// The gauge `covenant_unreachable_databases`. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct UnreachableDatabases(Arc<Mutex<Objects>>);

#[derive(Debug, Default)]
struct Objects {
    instances: HashSet<String>,
    databases: HashMap<String, Database>,
    /// The Database of each Tenant whose server is not reachable.
    tenants: HashMap<ObjectName, String>,
}

#[derive(Debug)]
struct Database {
    instance: String,
    is_unreachable: bool,
}

impl UnreachableDatabases {
    /// Records a new or changed object.
    pub(super) fn record(&self, kind: Kind, name: &ObjectName, object: &Value) {
        let mut objects = self.0.lock();
        match kind {
            Kind::PostgreSQLInstance => _ = objects.instances.insert(name.name.clone()),
            Kind::PostgreSQLDatabase => {
                let instance = raw::text(object.pointer("/spec/instanceRef"), "name").unwrap_or_default();
                let is_unreachable = has_reason(object, READY, DatabaseReason::ServerUnreachable.as_str());
                let database = Database { instance: instance.to_owned(), is_unreachable };
                objects.databases.insert(name.name.clone(), database);
            }
            Kind::PostgreSQLTenant => {
                let condition = DatabaseCondition::ServerReachable.as_str();
                if has_reason(object, condition, ReachabilityReason::ServerUnreachable.as_str())
                    && let Some(database) = raw::text(object.pointer("/status/databaseRef"), "name")
                {
                    objects.tenants.insert(name.clone(), database.to_owned());
                } else {
                    objects.tenants.remove(name);
                }
            }
            Kind::SecretContract => {}
        }
    }

    /// Forgets a deleted object.
    pub(super) fn forget(&self, kind: Kind, name: &ObjectName) {
        let mut objects = self.0.lock();
        match kind {
            Kind::PostgreSQLInstance => _ = objects.instances.remove(&name.name),
            Kind::PostgreSQLDatabase => _ = objects.databases.remove(&name.name),
            Kind::PostgreSQLTenant => _ = objects.tenants.remove(name),
            Kind::SecretContract => {}
        }
    }

    /// The number of unreachable databases of each Instance that exists and has any.
    fn by_instance(&self) -> BTreeMap<String, i64> {
        let objects = self.0.lock();
        let reported_by_tenants: HashSet<&String> = objects.tenants.values().collect();
        let mut counts = BTreeMap::new();
        for (name, database) in &objects.databases {
            let is_unreachable = database.is_unreachable || reported_by_tenants.contains(name);
            if is_unreachable && objects.instances.contains(&database.instance) {
                *counts.entry(database.instance.clone()).or_default() += 1;
            }
        }
        counts
    }
}

fn has_reason(object: &Value, type_: &str, reason: &str) -> bool {
    find_condition(object, type_).is_some_and(|condition| condition["reason"] == reason)
}

impl EncodeMetric for UnreachableDatabases {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> std::fmt::Result {
        for (instance, count) in self.by_instance() {
            encoder.encode_family(&[("name", instance)])?.encode_gauge(&count)?;
        }
        Ok(())
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Gauge
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_database_counts_once_while_it_or_its_tenant_reports_the_fault() {
        let gauge = UnreachableDatabases::default();
        let database = |name: &str, reason: &str| {
            let object = json!({"spec": {"instanceRef": {"name": "main"}},
                "status": {"conditions": [{"type": "Ready", "reason": reason}]}});
            gauge.record(Kind::PostgreSQLDatabase, &ObjectName::new("", name), &object);
        };
        let tenant = |name: &str, reason: &str| {
            let object = json!({"status": {"databaseRef": {"name": name},
                "conditions": [{"type": "ServerReachable", "reason": reason}]}});
            gauge.record(Kind::PostgreSQLTenant, &ObjectName::new("team", name), &object);
        };
        let count = || gauge.by_instance().get("main").copied();
        let instance = ObjectName::new("", "main");
        gauge.record(Kind::PostgreSQLInstance, &instance, &json!({}));
        database("working", "Bound");
        tenant("working", "ServerReached");
        assert_eq!(count(), None);

        tenant("working", "ServerUnreachable");
        assert_eq!(count(), Some(1));
        database("new", "ServerUnreachable");
        assert_eq!(count(), Some(2));
        tenant("new", "ServerUnreachable");
        assert_eq!(count(), Some(2));

        gauge.forget(Kind::PostgreSQLDatabase, &ObjectName::new("", "new"));
        assert_eq!(count(), Some(1));
        tenant("working", "ServerReached");
        assert_eq!(count(), None);
        tenant("working", "ServerUnreachable");
        gauge.forget(Kind::PostgreSQLInstance, &instance);
        assert_eq!(count(), None);
    }
}
