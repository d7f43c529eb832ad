//! Advice in `covenant status` that needs more context than a condition's reason, such as the object that manages a Secret.

use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::api::conditions::{
    Condition, ConditionStatus, DatabaseCondition, PodsCondition, PodsReason, READY,
};
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::secret_contract::WorkloadStatus;
use crate::api::stored_phrases::{DROP_PENDING, LAST_SEEN, NEVER_READY, has_drop_warning};
use crate::api::{Kind, names, raw};
use crate::cli::json::conditions;
use crate::format::shell::quote;
use crate::objects::Effect;
use crate::rules::restart_advice;

/// The reasons whose remedy is a restart.
pub(super) const NEED_RESTART: [PodsReason; 3] =
    [PodsReason::PodsOutdated, PodsReason::RestartReverted, PodsReason::NoRecord];

/// The warning for a deleted Tenant whose Database the user may not read.
pub(super) const UNCONFIRMED_POLICY: &str = "the Database cannot be read, so the reclaim policy may be outdated; if it \
    has become Delete, this deletion drops the data. If you need the data, ask the platform team to check the policy \
    before the controller continues the deletion";

/// Opens the warning for a Database whose deleted Tenant may not be bound to it.
pub(super) const MAY_BE_DROPPED: &str = "The data may be dropped.";

/// Shows the controller's Deployment and its namespace, wherever Covenant is installed.
pub(super) const FIND_CONTROLLER: &str =
    "kubectl get deployment -A -l app.kubernetes.io/name=covenant,app.kubernetes.io/component=controller";

/// A condition that reports something wrong, with its error messages and remedy.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Problem {
    pub(super) condition: String,
    pub(super) status: ConditionStatus,
    pub(super) reason: String,
    /// Whether Ready depends on the condition.
    pub(super) counts_for_ready: bool,
    pub(super) faults: Vec<String>,
    /// What the user should do about the errors.
    pub(super) remedy: Option<Remedy>,
}

/// Advice for fixing a problem, with an optional command to run first.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Remedy {
    pub(super) step: &'static str,
    pub(super) command: Option<String>,
    /// Whether the error messages already contain the advice. If so, the text output prints only the command.
    pub(super) is_in_messages: bool,
}

impl Serialize for Remedy {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.command {
            Some(command) => format!("{}: {command}", self.step).serialize(serializer),
            None => self.step.serialize(serializer),
        }
    }
}

/// The remedy for an object that the controller has not processed: check that the controller is running.
pub(super) fn check_controller() -> Remedy {
    let command = FIND_CONTROLLER.to_owned();
    Remedy { step: "check that the controller is running", command: Some(command), is_in_messages: false }
}

/// The step for a message of `object` whose reason alone would suggest a harmful or useless one.
pub(super) fn step_of_message(object: &Value, message: &str) -> Option<&'static str> {
    if has_drop_warning(message) {
        Some(
            "to keep the data, follow docs/databases/undo-a-deletion.md at once; otherwise, as soon as nothing \
             delays the drop, the database is dropped for good",
        )
    } else if message.starts_with(LAST_SEEN) {
        Some(
            "the last check failed, so the message has two parts: a problem found earlier, and the error that \
             stopped the check. Fix that error first; the next check will show whether the earlier problem remains",
        )
    } else if Condition::find_true(&conditions(object), DatabaseCondition::AwaitingLogins).is_some() {
        Some("wait; Covenant continues when those login attempts have finished")
    } else if message.contains(NEVER_READY) {
        Some(
            "to make its database and role names available again, delete this Database object; that drops nothing on the server",
        )
    } else {
        None
    }
}

/// The warning for a deletion that will drop the data, and that the controller has not reported yet.
pub(super) fn unreported_drop(kind: Kind, object: &Value) -> Option<Problem> {
    let may_drop = match kind {
        Kind::PostgreSQLDatabase => database_may_drop(object),
        Kind::PostgreSQLTenant => tenant_may_drop(object),
        Kind::SecretContract | Kind::PostgreSQLInstance => false,
    };
    if may_drop { pending_drop(object) } else { None }
}

/// The warning of a drop, if the object's deletion waits for the controller.
pub(super) fn pending_drop(object: &Value) -> Option<Problem> {
    Some(Problem { faults: vec![DROP_PENDING.to_owned()], remedy: None, ..waiting_deletion(object)? })
}

/// Whether a deletion may drop the data. An unreadable Database counts, because a controller of another version may read it.
pub(super) fn database_may_drop(database: &Value) -> bool {
    matches!(Effect::of_object(database), None | Some(Effect::Drops))
}

/// Whether the Tenant's copy of its Database's policy is Delete, or cannot be read.
fn tenant_may_drop(tenant: &Value) -> bool {
    let Some(status) = raw::field(Some(tenant), "status") else { return false };
    let policy = raw::field(Some(status), "reclaimPolicy");
    !status.is_object() || policy.is_some_and(|policy| policy != ReclaimPolicy::Retain.as_str())
}

/// Returns a problem if the object is being deleted and still has one of Covenant's finalizers.
pub(super) fn waiting_deletion(object: &Value) -> Option<Problem> {
    let metadata = raw::object(Some(object), "metadata");
    let since = raw::text(metadata, "deletionTimestamp")?;
    let ours = [names::TENANT_FINALIZER, names::DATABASE_FINALIZER, names::INSTANCE_FINALIZER];
    let finalizer =
        raw::texts(metadata, "finalizers").find(|finalizer| ours.contains(&finalizer.value))?.value;
    let fault = format!(
        "since {since}, the deletion has been waiting for the controller to remove the finalizer {finalizer}; removing it \
         by hand skips the cleanup"
    );
    Some(Problem { remedy: Some(check_controller()), ..pending(fault) })
}

/// A problem that the controller has not reported yet.
pub(super) fn pending(fault: String) -> Problem {
    Problem {
        condition: READY.to_owned(),
        status: ConditionStatus::Unknown,
        reason: "Pending".to_owned(),
        counts_for_ready: true,
        faults: vec![fault],
        remedy: None,
    }
}

/// Returns one problem for each reason why a contract's workloads may have outdated Pods, with a suggested kubectl command.
/// A workload that is restarted through an owner or an Argo Rollout is a problem of its own, because its remedy differs.
pub(super) fn of_pods(namespace: &str, workloads: &[WorkloadStatus]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for &reason in PodsReason::ALL {
        // Do not report NotEvaluated: the contract's other conditions already show the cause.
        if matches!(reason, PodsReason::AllPodsCurrent | PodsReason::NotEvaluated) {
            continue;
        }

        let problem = |workloads: &[&WorkloadStatus], step: &'static str, command| Problem {
            condition: PodsCondition::PodsCurrent.to_string(),
            status: reason.status(),
            reason: reason.to_string(),
            counts_for_ready: false,
            faults: workloads.iter().map(ToString::to_string).collect(),
            remedy: if step.is_empty() {
                None
            } else {
                Some(Remedy { step, command, is_in_messages: false })
            },
        };

        let (managed, plain): (Vec<_>, Vec<_>) = workloads
            .iter()
            .filter(|workload| workload.reason == reason.as_str())
            .partition(|workload| workload.owner.is_some() || workload.argo_rollout.is_some());
        if !plain.is_empty() {
            problems.push(problem(&plain, reason.next_step(), command(namespace, reason, &plain)));
        }
        for workload in managed {
            let command = match &workload.argo_rollout {
                Some(name) if NEED_RESTART.contains(&reason) => {
                    Some(restart_advice::argo_command(namespace, name))
                }
                _ => None,
            };
            problems.push(problem(&[workload], restart_advice::next_step(reason, workload), command));
        }
    }
    problems
}

fn command(namespace: &str, reason: PodsReason, workloads: &[&WorkloadStatus]) -> Option<String> {
    let verb = if NEED_RESTART.contains(&reason) {
        "rollout restart"
    } else if reason == PodsReason::RestartRunning {
        "rollout status"
    } else if reason == PodsReason::RolloutStuck {
        "describe"
    } else {
        return None;
    };
    let names: Vec<_> = workloads
        .iter()
        .map(|one| quote(&format!("{}/{}", one.kind.to_ascii_lowercase(), one.name)).into_owned())
        .collect();
    Some(format!("kubectl --namespace {} {verb} {}", quote(namespace), names.join(" ")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_malformed_object_warns_of_a_drop_once_it_is_deleted() {
        for (kind, finalizer) in [
            (Kind::PostgreSQLDatabase, names::DATABASE_FINALIZER),
            (Kind::PostgreSQLTenant, names::TENANT_FINALIZER),
        ] {
            for status in [json!(3), json!({"reclaimPolicy": 3, "release": 3})] {
                let mut object =
                    json!({"metadata": {"finalizers": [finalizer]}, "spec": {}, "status": status});
                assert!(unreported_drop(kind, &object).is_none(), "{object}");
                object["metadata"]["deletionTimestamp"] = json!("then");
                assert_eq!(unreported_drop(kind, &object).unwrap().faults, [DROP_PENDING]);
            }
        }
    }
}
