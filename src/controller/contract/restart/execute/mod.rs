//! The I/O for restarts: gathers the input for the planner in [`crate::controller::contract::restart`], and patches the
//! workload that it chooses.
//!
//! A reconcile calls [`Pods::prepare`] before it writes the contract's status, and [`Pods::finish`] afterwards. So every
//! restart is recorded in the status before it happens.

mod counts;
mod fingerprint;
mod slots;

use jiff::{SignedDuration, Timestamp};
use kube::Client;
use serde_json::Value;

pub(crate) use self::counts::Counts;
use self::fingerprint::KeyStore;
use self::slots::Slots;
pub(crate) use self::slots::Waker;
use crate::api::conditions::{ConditionStatus, ContractCondition, PodsReason, WorkloadFindingReason};
use crate::api::events::ContractEvent;
use crate::api::secret_contract::effective::{EffectiveWorkload, WorkloadKind};
use crate::api::secret_contract::{
    Content, EffectiveContract, RestartState, SecretContractStatus, WorkloadStatus,
};
use crate::cluster::events::{Events, Importance};
use crate::cluster::request::{FailureClass, RequestError};
use crate::cluster::workloads::{self, RestartPatch};
use crate::controller::ObjectName;
use crate::controller::contract::restart::content::Reading;
use crate::controller::contract::restart::count::Count;
use crate::controller::contract::restart::keys::{self, Keys};
use crate::controller::contract::restart::plan::{self, Plan, RestartsOff, Settings, Verdict, Workload};
use crate::controller::contract::restart::progress;
use crate::controller::metrics::Metrics;
use crate::rules::facts::{ContractFacts, Lookup, ReadFailure, SecretFacts, WorkloadFacts};
use crate::rules::secret_contract::state::Report;

/// The delays before a retry: after the API server refused a request, and after any other error.
const REFUSED: SignedDuration = SignedDuration::from_mins(2);
const FAILED: SignedDuration = SignedDuration::from_secs(10);

/// Counts outdated Pods and restarts workloads. One instance is shared by the reconciles of all contracts.
pub(crate) struct Pods {
    client: Client,
    settings: Settings,
    events: Events,
    metrics: Metrics,
    pub(crate) fingerprint_key: KeyStore,
    pub(crate) slots: Slots,
}

/// What a reconcile has read and evaluated.
pub(crate) struct Observation<'a> {
    pub(crate) key: &'a ObjectName,
    pub(crate) object: &'a Value,
    pub(crate) contract: &'a EffectiveContract<'a>,
    pub(crate) stored: &'a SecretContractStatus,
    pub(crate) report: &'a Report,
    /// The objects that the contract refers to. `None` if its spec is invalid.
    pub(crate) facts: Option<&'a ContractFacts>,
    /// The contract's Secret. `None` if it was not found, or if the controller is not allowed to evaluate it.
    pub(crate) secret: Option<&'a SecretFacts>,
    /// The current time, taken after the reads. It is truncated to seconds, like Kubernetes timestamps.
    pub(crate) now: Timestamp,
}

/// The result of [`Pods::prepare`]: the status to write, and the restart to send.
#[derive(Default)]
pub(crate) struct Prepared {
    pub(crate) content: Option<Content>,
    pub(crate) plan: Plan,
    patch: Option<RestartPatch>,
    retry: Option<SignedDuration>,
    /// Whether some keys count only because Pods of an earlier template may still take them.
    has_earlier_keys: bool,
}

impl Pods {
    /// `lists` is the number of SecretContract watches. No restart begins until each has finished its initial list.
    pub(crate) fn new(
        client: Client,
        namespace: String,
        settings: Settings,
        lists: usize,
        events: Events,
        metrics: Metrics,
    ) -> Self {
        let slots = Slots::new(settings.at_once, lists);
        let fingerprint_key = KeyStore::new(client.clone(), namespace);
        Self { client, settings, events, metrics, fingerprint_key, slots }
    }

    /// Plans the Pod-related part of the status, and the next restart. An error is reported in the `PodsCurrent` condition
    /// rather than returned, so that the other conditions are still updated.
    pub(crate) async fn prepare(
        &self,
        observed: &Observation<'_>,
        counts: &mut Counts,
        waker: &Waker,
    ) -> Prepared {
        let mut prepared = Prepared::default();
        if observed.restartable().next().is_none() {
            return prepared;
        }
        let recorded = self.record(observed, &mut prepared).await;
        let mut workloads = Vec::new();
        for reference in observed.restartable() {
            let count = match (&recorded, observed.workload(reference.index)) {
                (Err(verdict), _) => Err(verdict.clone()),
                (Ok(content), _) if content.replaced_immutable => Err((
                    PodsReason::ImmutableSecretReplaced,
                    "its nodes may still have the old Secret".to_owned(),
                )),
                (Ok(content), Some(workload)) => {
                    let count = counts.get(&self.client, observed, content, reference, workload).await;
                    count.map_err(|failure| {
                        prepared.failed(PodsReason::PodsUnreadable, "its Pods cannot be listed", failure)
                    })
                }
                (Ok(_), None) => Ok(Count::default()),
            };
            let mut workload = observed.plan_input(reference, count, recorded.as_ref().ok());
            workload.restarts_off = self.restarts_off(observed, &workload).await;
            if workload.restarts_off == Some(RestartsOff::NoPermission) {
                // Check again later, because no watch reports a change of RBAC permissions.
                prepared.retry.get_or_insert(REFUSED);
            }
            workloads.push(workload);
        }
        // If the Secret's data cannot be hashed now, keep the stored hash, so that a later change is still detected.
        prepared.content = recorded.ok().or_else(|| observed.stored.content.clone());
        prepared.plan =
            plan::plan(workloads, &prepared.content.clone().unwrap_or_default(), self.settings, observed.now);
        if let (Some(content), Some(secret)) = (&mut prepared.content, observed.secret)
            && !observed.may_have_outdated_pods(&prepared.plan.workloads)
        {
            // The Pods run with these empty values, so they must not block the restart for a later change.
            content.empty_keys = Keys::recorded(content).harmlessly_empty(secret, None);
        }
        self.start(observed, &mut prepared, waker).await;
        prepared
    }

    async fn record(&self, observed: &Observation<'_>, prepared: &mut Prepared) -> Result<Content, Verdict> {
        let (Some(facts), Some(secret)) = (observed.facts, observed.secret) else {
            return Err((PodsReason::NotEvaluated, "the Secret was not evaluated".to_owned()));
        };
        let key = self.fingerprint_key.get().await.map_err(|failure| {
            prepared.failed(
                PodsReason::FingerprintKeyUnavailable,
                "the controller has no key for fingerprints",
                failure,
            )
        })?;
        let uid = observed.object.pointer("/metadata/uid").and_then(Value::as_str).unwrap_or_default();
        let reading = Reading {
            contract: observed.contract,
            uid,
            secret,
            workloads: &facts.workloads,
            written: facts.secret_written,
            now: observed.now,
        };
        let mut content = reading.record(observed.stored, key);
        prepared.has_earlier_keys =
            Keys::recorded(&content) != Keys::counted(observed.contract, &facts.workloads, None);
        let last_change = observed.stored.content.as_ref().and_then(|last| last.changed_time);
        let is_rolled_out = content.changed_time == last_change
            && !observed.may_have_outdated_pods(&observed.stored.workloads);
        if is_rolled_out && observed.is_edited() {
            // The edit may select more Pods. They are reported, but not restarted for a change that is over.
            content.restarts = false;
        }
        Ok(content)
    }

    /// Returns why `restartOnChange` cannot work for this workload, if it cannot. This runs even while the Secret is
    /// unchanged, so that users find out early.
    async fn restarts_off(&self, observed: &Observation<'_>, workload: &Workload<'_>) -> Option<RestartsOff> {
        if !observed.contract.restart_on_change || workload.rollout.is_none() || workload.count.is_err() {
            return None;
        }
        if self.settings.at_once == 0 {
            return Some(RestartsOff::ByFlag);
        }
        // Skip the permission check during a restart. The controller has just patched the workload, and the check would be
        // repeated in each of the rollout's many reconciles.
        if workload.restart.is_some_and(|restart| restart.state == RestartState::Running) {
            return None;
        }
        let allowed =
            workloads::may_restart(&self.client, &observed.key.namespace, workload.kind, workload.name);
        // If the permission check itself fails, assume that restarts are allowed. The patch is dry-run before it is sent
        // anyway.
        (allowed.await == Ok(false)).then_some(RestartsOff::NoPermission)
    }

    /// Marks the due restart as started in the plan, if a dry run of its patch succeeds and the limit on concurrent restarts
    /// allows it.
    async fn start(&self, observed: &Observation<'_>, prepared: &mut Prepared, waker: &Waker) {
        let Some((index, restart)) = prepared.plan.due else { return };
        let workload =
            observed.restartable().nth(index).and_then(|reference| observed.workload(reference.index));
        let (Some(status), Some(workload)) = (prepared.plan.workloads.get(index), workload) else { return };
        let version = &workload.rollout.resource_version;
        let patch = RestartPatch::new(
            &observed.key.namespace,
            &status.kind,
            &status.name,
            version,
            restart.for_change,
        );
        match patch.send(&self.client, true).await {
            Ok(()) if self.slots.acquire(observed.key, waker) => {
                prepared.plan.start();
                prepared.patch = Some(patch);
            }
            Ok(()) => {}
            Err(error) if error.class() == FailureClass::Conflict => prepared.retry_after(error.failure),
            Err(error) => {
                prepared.plan.refuse(&error.message, error.class() == FailureClass::AccessDenied);
                prepared.retry_after(error.failure);
            }
        }
    }

    /// Sends the planned restart and reports progress. Call this after the status is stored.
    pub(crate) async fn finish(
        &self,
        observed: &Observation<'_>,
        prepared: &Prepared,
    ) -> Result<(), RequestError> {
        let Plan { workloads, due, .. } = &prepared.plan;
        if due.is_none() && progress::slot_until(workloads, observed.now).is_none() {
            self.slots.release(observed.key);
        }
        for workload in workloads {
            let before =
                observed.stored_workload(&workload.kind, &workload.name).and_then(|stored| stored.restart);
            let state =
                workload.restart.map(|restart| restart.state).filter(|state| *state != RestartState::Running);
            if let Some(state) = state.filter(|state| before.is_some_and(|before| before.state != *state)) {
                self.report_restart(observed, workload, state);
            }
        }
        if let (Some(patch), Some(workload)) =
            (&prepared.patch, due.and_then(|(index, _)| workloads.get(index)))
        {
            patch.send(&self.client, false).await?;
            self.report_restart(observed, workload, RestartState::Running);
        }
        Ok(())
    }

    fn report_restart(&self, observed: &Observation<'_>, workload: &WorkloadStatus, state: RestartState) {
        self.metrics.restart(state);
        let (reason, what) = match state {
            RestartState::Running => {
                (ContractEvent::RestartStarted, "has started, because the Secret changed")
            }
            RestartState::Done => (ContractEvent::RestartFinished, "has finished"),
            // These are reported as problems of PodsCurrent.
            RestartState::Stuck | RestartState::Reverted => return,
        };
        let note = format!("The restart of {} \"{}\" {what}.", workload.kind, workload.name);
        tracing::info!(namespace = observed.key.namespace, name = observed.key.name, "{note}");
        self.events.publish(observed.object, Importance::Normal, "Restart", reason, &note);
    }
}

impl Prepared {
    fn retry_after(&mut self, failure: ReadFailure) {
        self.retry =
            Some(if matches!(failure, ReadFailure::Status(400..=404 | 422)) { REFUSED } else { FAILED });
    }

    fn failed(&mut self, reason: PodsReason, what: &str, failure: ReadFailure) -> Verdict {
        self.retry_after(failure);
        (reason, format!("{what}: {failure}"))
    }

    /// When to requeue if nothing changes.
    pub(crate) fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        self.retry
            .and_then(|retry| now.checked_add(retry).ok())
            .into_iter()
            .chain(self.plan.next_change)
            .min()
    }

    /// Whether a status-only update of a workload should enqueue the contract. True while some workload's Pods are not all
    /// current, or while the end of a rollout would change which keys count.
    pub(crate) fn follows_status(&self) -> bool {
        self.has_earlier_keys
            || self.plan.workloads.iter().any(|workload| {
                workload.outdated_pods.is_some() && workload.reason != PodsReason::AllPodsCurrent.as_str()
            })
    }
}

fn kind_and_name<'a>(reference: &EffectiveWorkload<'a>) -> (&'a str, &'a str) {
    (reference.kind.map(WorkloadKind::as_str).unwrap_or_default(), reference.name.unwrap_or_default())
}

impl<'a> Observation<'a> {
    /// The contract's workloads of a kind that can be restarted, in the order of `status.workloads`.
    fn restartable(&self) -> impl Iterator<Item = &'a EffectiveWorkload<'a>> {
        self.contract.workloads.iter().filter(|workload| workload.is_restartable())
    }

    fn workload(&self, index: usize) -> Option<&'a WorkloadFacts> {
        match self.facts?.workloads.get(index)? {
            Lookup::Found(workload) if !workload.terminating => Some(workload),
            _ => None,
        }
    }

    fn stored_workload(&self, kind: &str, name: &str) -> Option<&'a WorkloadStatus> {
        self.stored.workloads.iter().find(|stored| stored.kind == kind && stored.name == name)
    }

    /// Whether the contract's spec has changed since its status was written.
    fn is_edited(&self) -> bool {
        self.stored.observed_generation != self.object.pointer("/metadata/generation").and_then(Value::as_i64)
    }

    fn is_gone(&self, reference: &EffectiveWorkload<'_>) -> bool {
        matches!(self.facts.and_then(|facts| facts.workloads.get(reference.index)), Some(Lookup::Absent))
    }

    /// Whether `statuses` shows outdated or uncounted Pods for an existing workload of the contract.
    fn may_have_outdated_pods(&self, statuses: &[WorkloadStatus]) -> bool {
        self.restartable().filter(|reference| !self.is_gone(reference)).any(|reference| {
            let (kind, name) = kind_and_name(reference);
            statuses.iter().any(|it| it.kind == kind && it.name == name && it.outdated_pods != Some(0))
        })
    }

    fn plan_input(
        &self,
        reference: &EffectiveWorkload<'a>,
        count: Result<Count, Verdict>,
        content: Option<&Content>,
    ) -> Workload<'a> {
        let (kind, name) = kind_and_name(reference);
        let is_gone = self.is_gone(reference);
        let emptied_keys = match (self.workload(reference.index), self.secret, content) {
            (Some(workload), Some(secret), Some(content)) => {
                keys::blocking(self.contract, reference, &workload.pod, secret, content)
            }
            _ => Vec::new(),
        };
        let keys = self.report.verdict(ContractCondition::KeysValid).map(|verdict| verdict.status);
        let lacks_key = self.report.workload_findings.iter().any(|finding| {
            finding.reason == WorkloadFindingReason::KeyNotInSecret
                && finding.kind == kind
                && finding.name == name
        });
        Workload {
            kind,
            name,
            rollout: self.workload(reference.index).map(|workload| &workload.rollout),
            count,
            is_secret_usable: keys == Some(ConditionStatus::True)
                && !lacks_key
                && self.secret.is_some_and(|secret| !secret.terminating),
            emptied_keys,
            restart: self.stored_workload(kind, name).and_then(|stored| stored.restart).filter(|_| !is_gone),
            restarts_off: None,
        }
    }
}
