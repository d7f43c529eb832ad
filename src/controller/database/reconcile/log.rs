//! Logs what an object still waits for at the end of its reconcile.

use super::KindReconciler;
use crate::api::conditions::{ConditionStatus, DatabaseCondition, READY};
use crate::controller::database::binding::Object;
use crate::controller::runtime::log;
use crate::objects::ObjectKey;

/// The conditions that report no problem while they are True.
const HEALTHY_IF_TRUE: [&str; 3] =
    [READY, DatabaseCondition::RotationComplete.as_str(), DatabaseCondition::ServerReachable.as_str()];

impl KindReconciler {
    /// Logs each stored condition that reports a problem or unfinished work. The backend's log does not show all of that: for
    /// example, the backend is not called for a revocation while the Instance is known to be unusable.
    pub(super) fn log_unresolved_conditions(&self, key: &ObjectKey) {
        if !tracing::enabled!(tracing::Level::DEBUG) {
            return;
        }
        let conditions = match self.shared.store.lock().graph().get(key) {
            Some(Object::Tenant(tenant)) => tenant.status.conditions.clone(),
            Some(Object::Database(database)) => database.status.conditions.clone(),
            Some(Object::Instance(instance)) => instance.status.conditions.clone(),
            Some(Object::Lease(_)) | None => return,
        };
        for condition in conditions {
            if condition.status == ConditionStatus::True
                && HEALTHY_IF_TRUE.contains(&condition.type_.as_str())
            {
                continue;
            }
            log::unresolved_condition(self.kind, &key.1, &condition);
        }
    }
}
