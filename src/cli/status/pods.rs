//! Decides from a workload's Pods whether it runs with the Secret's new content. PodsCurrent says only that no Pod needs a
//! restart, which is also true of Pods that crash, that still have the old files, or that belong to a Job.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::PodStatus;
use serde::Deserialize as _;
use serde_json::{Value, json};

use crate::api::raw;
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::cli::json::{is_deleting, name_of, text_at};
use crate::rules::facts::{Via, WorkloadFacts};
use crate::rules::proof::{READY_FOR, ready_since};

/// How long a kubelet with default settings may take to refresh the files of a Secret.
const REFRESH: SignedDuration = SignedDuration::from_mins(2);

/// The last change of a contract's Secret.
#[derive(Clone, Copy)]
pub(super) struct Change<'a> {
    pub(super) secret: &'a str,
    pub(super) time: Timestamp,
}

/// What the Pods of a Deployment, StatefulSet or DaemonSet have shown so far.
#[derive(Default)]
pub(super) struct Survey {
    has_pod: bool,
    has_stayed_ready: bool,
    /// A Pod that may still have the old files.
    unrefreshed: Option<String>,
}

impl Survey {
    /// Adds a Pod that matches the selector of `workload`. `now` is the API server's time before the Pod was read.
    pub(super) fn add(
        &mut self,
        pod: &Value,
        workload: &EffectiveWorkload<'_>,
        change: Change<'_>,
        now: Timestamp,
    ) {
        if has_ended(pod) {
            return;
        }

        if !is_deleting(pod) && is_run_for(pod, workload) {
            self.has_pod = true;
            let status = PodStatus::deserialize(&pod["status"]).unwrap_or_default();
            self.has_stayed_ready |=
                ready_since(&status).is_some_and(|since| now.duration_since(since) >= READY_FOR);
        }

        if now.duration_since(change.time) < REFRESH && created(pod) <= change.time {
            // The items of a list have no kind.
            let template = WorkloadFacts::of_object(&json!({"kind": "Pod", "spec": pod.get("spec")})).pod;
            let mut taken = template.taken().flat_map(|(_, taken)| taken);
            if taken.any(|taken| taken.shows(change.secret) && taken.via == Via::Mount) {
                self.unrefreshed = Some(name_of(pod).to_owned());
            }
        }
    }

    /// What is still awaited, as the rest of a sentence about the workload.
    pub(super) fn awaited(self, wants_no_pods: bool) -> Option<String> {
        // The Deployment of an Argo Rollout wants no Pods, and has some.
        if !self.has_stayed_ready && (self.has_pod || !wants_no_pods) {
            return Some(format!("has no Pod that has been ready for {} seconds", READY_FOR.as_secs()));
        }
        let pod = self.unrefreshed?;
        Some(format!(
            "mounts the Secret, and the Pod {pod} may have the old files until {} minutes after the change",
            REFRESH.as_mins()
        ))
    }
}

/// An object without a creation time counts as old.
pub(super) fn created(object: &Value) -> Timestamp {
    text_at(object, "/metadata/creationTimestamp").parse().unwrap_or(Timestamp::MIN)
}

/// The kind and name of each owner.
pub(super) fn owners(object: &Value) -> impl Iterator<Item = (&str, &str)> {
    let owners = raw::items(object.get("metadata"), "ownerReferences");
    owners.map(|owner| (text_at(owner.value, "/kind"), text_at(owner.value, "/name")))
}

/// Whether the workload or its Argo Rollout runs the Pod. A selector can also match the Pods of other workloads.
fn is_run_for(pod: &Value, workload: &EffectiveWorkload<'_>) -> bool {
    pod.pointer("/metadata/labels/rollouts-pod-template-hash").is_some()
        || owners(pod).any(|(kind, name)| workload.owns_pods_through(kind, name))
}

pub(super) fn has_ended(pod: &Value) -> bool {
    matches!(text_at(pod, "/status/phase"), "Succeeded" | "Failed")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::secret_contract::EffectiveContract;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    /// A Pod of the Deployment `web` that has been ready since it was created.
    fn pod(created: i64) -> Value {
        json!({
            "metadata": {"name": "web-1-a", "creationTimestamp": at(created),
                "ownerReferences": [{"kind": "ReplicaSet", "name": "web-1"}]},
            "status": {"phase": "Running",
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": at(created)}]},
        })
    }

    fn survey(pods: &[Value], now: i64) -> Survey {
        let spec = json!({"workloadRefs": [{"kind": "Deployment", "name": "web"}]});
        let contract = EffectiveContract::of_spec(Some(&spec));
        let change = Change { secret: "web", time: at(100) };
        let mut survey = Survey::default();
        for pod in pods {
            survey.add(pod, &contract.workloads[0], change, at(now));
        }
        survey
    }

    fn is_done(pods: &[Value], now: i64) -> bool {
        survey(pods, now).awaited(false).is_none()
    }

    #[test]
    fn one_pod_must_stay_ready_for_twenty_seconds() {
        let mut unready = pod(101);
        unready["status"]["conditions"][0]["status"] = json!("False");
        let mut crashed = pod(101);
        crashed["status"]["containerStatuses"] =
            json!([{"restartCount": 1, "state": {"running": {"startedAt": at(190)}}}]);
        let mut foreign = pod(101);
        foreign["metadata"]["ownerReferences"][0]["name"] = json!("web-admin-1");
        let mut terminating = pod(101);
        terminating["metadata"]["deletionTimestamp"] = json!(at(300));

        assert!(!is_done(&[pod(101)], 120));
        assert!(is_done(&[unready.clone(), pod(101)], 121));
        assert!(!is_done(&[unready, crashed, foreign, terminating], 200));
    }

    #[test]
    fn a_workload_that_wants_no_pods_is_awaited_only_for_those_of_its_argo_rollout() {
        let mut argo = pod(101);
        argo["metadata"] = json!({"labels": {"rollouts-pod-template-hash": "1"}});

        assert!(!is_done(&[], 200));
        assert!(survey(&[], 110).awaited(true).is_none());
        assert!(survey(&[argo.clone()], 110).awaited(true).is_some());
        assert!(survey(&[argo], 121).awaited(true).is_none());
    }

    #[test]
    fn the_files_of_an_older_pod_take_two_minutes() {
        let mounting = |created, secret: &str| {
            let mut pod = pod(created);
            pod["spec"] = json!({"containers": [{"volumeMounts": [{"name": "files"}]}],
                "volumes": [{"name": "files", "secret": {"secretName": secret}}]});
            [pod]
        };

        assert!(!is_done(&mounting(100, "web"), 219));
        assert!(is_done(&mounting(100, "web"), 220));
        assert!(is_done(&mounting(101, "web"), 121));
        assert!(is_done(&mounting(0, "other"), 101));
    }
}
