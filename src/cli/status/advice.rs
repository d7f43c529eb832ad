//! Advice in `covenant status` that needs more context than a condition's reason, such as the object that manages a Secret.

use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::api::conditions::{ConditionStatus, PodsCondition, PodsReason, READY};
use crate::api::secret_contract::WorkloadStatus;
use crate::api::{names, raw};
use crate::format::shell::quote;

/// The reasons whose remedy is a restart.
pub(super) const NEED_RESTART: [PodsReason; 3] =
    [PodsReason::PodsOutdated, PodsReason::RestartReverted, PodsReason::NoRecord];

/// A condition that is not True, with its error messages and remedy.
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
    let command = "kubectl --namespace covenant-system get deployment covenant-controller".to_owned();
    Remedy { step: "check that the controller is running", command: Some(command), is_in_messages: false }
}

/// Returns a problem if the object is being deleted and still has one of Covenant's finalizers.
pub(super) fn waiting_deletion(object: &Value) -> Option<Problem> {
    let metadata = raw::object(Some(object), "metadata");
    let since = raw::text(metadata, "deletionTimestamp")?;
    let ours = [names::TENANT_FINALIZER, names::DATABASE_FINALIZER, names::INSTANCE_FINALIZER];
    let finalizer =
        raw::texts(metadata, "finalizers").find(|finalizer| ours.contains(&finalizer.value))?.value;
    Some(Problem {
        condition: READY.to_owned(),
        status: ConditionStatus::Unknown,
        reason: "Pending".to_owned(),
        counts_for_ready: true,
        faults: vec![format!(
            "since {since} the deletion waits for the controller to remove the finalizer {finalizer}; removing it by hand skips the cleanup"
        )],
        remedy: Some(check_controller()),
    })
}

/// Returns one problem for each reason why a contract's workloads may have outdated Pods, with a suggested kubectl command.
pub(super) fn of_pods(namespace: &str, workloads: &[WorkloadStatus]) -> Vec<Problem> {
    use PodsReason as R;
    let problem = |reason: &R| {
        let workloads: Vec<_> =
            workloads.iter().filter(|workload| workload.reason == reason.as_str()).collect();
        let verb = match reason {
            // Do not report NotEvaluated: the contract's other conditions already show the cause.
            R::AllPodsCurrent | R::NotEvaluated => return None,
            _ if workloads.is_empty() => return None,
            _ if NEED_RESTART.contains(reason) => Some("rollout restart"),
            R::RestartRunning => Some("rollout status"),
            R::RolloutStuck => Some("describe"),
            _ => None,
        };
        let names: Vec<_> = workloads
            .iter()
            .map(|one| quote(&format!("{}/{}", one.kind.to_ascii_lowercase(), one.name)).into_owned())
            .collect();
        let command =
            verb.map(|verb| format!("kubectl --namespace {} {verb} {}", quote(namespace), names.join(" ")));
        Some(Problem {
            condition: PodsCondition::PodsCurrent.to_string(),
            status: reason.status(),
            reason: reason.to_string(),
            counts_for_ready: false,
            faults: workloads.iter().map(ToString::to_string).collect(),
            remedy: Some(Remedy { step: reason.next_step(), command, is_in_messages: false })
                .filter(|remedy| !remedy.step.is_empty()),
        })
    };
    R::ALL.iter().filter_map(problem).collect()
}
