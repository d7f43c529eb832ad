//! Advice in `covenant status` that needs more context than a condition's reason, such as the object that manages a Secret.

use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::api::conditions::{
    Condition, ConditionStatus, DatabaseCondition, DatabaseReason, PodsCondition, PodsReason, READY,
};
use crate::api::secret_contract::WorkloadStatus;
use crate::api::{names, raw};
use crate::cli::json::conditions;
use crate::cli::view::{DatabaseView, Target};
use crate::format::shell::quote;
use crate::rules::reported;
use crate::rules::restart_advice;

/// The reasons whose remedy is a restart.
pub(super) const NEED_RESTART: [PodsReason; 3] =
    [PodsReason::PodsOutdated, PodsReason::RestartReverted, PodsReason::NoRecord];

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

/// The remedy for an object that the controller has not processed.
pub(super) fn wait_for_controller(target: &Target) -> Remedy {
    let step =
        "wait for the controller; if this times out, ask a cluster administrator whether it is running";
    Remedy { step, command: Some(format!("{} --wait 1m", target.command("status"))), is_in_messages: false }
}

/// The step for a Tenant or Database whose reason alone would suggest a harmful or useless one. Its message has that step too.
pub(super) fn step_of_state(object: &Value) -> Option<&'static str> {
    let conditions = conditions(object);
    let database = DatabaseView::of(object);
    Some(match reported::qualifier(&conditions) {
        Some(DatabaseCondition::DropPending) => {
            "to keep the data, follow docs/databases/undo-a-deletion.md at once; otherwise, as soon as nothing delays the \
             drop, the database is dropped for good"
        }
        Some(_) => {
            "the last check failed, so the message has two parts: a problem found earlier, and the error that stopped the \
             check. Fix that error first; the next check will show whether the earlier problem remains"
        }
        None if Condition::find_true(&conditions, DatabaseCondition::AwaitingLogins).is_some() => {
            "wait; Covenant continues when those login attempts have finished"
        }
        None if database.reason() == Some(DatabaseReason::Released)
            && database.status.was_released_unverified() =>
        {
            "do what the message says; the database has never been ready"
        }
        None => return None,
    })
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
    let step = "if this lasts, ask a cluster administrator to check that the controller is running";
    let remedy = Remedy { step, command: Some(FIND_CONTROLLER.to_owned()), is_in_messages: false };
    Some(Problem { remedy: Some(remedy), ..pending(fault) })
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
            remedy: (!step.is_empty()).then_some(Remedy { step, command, is_in_messages: false }),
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
