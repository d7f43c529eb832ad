//! Counts a workload's outdated Pods, and caches the result until it may be stale. Pods are listed on demand rather than
//! watched, because most Pods in a cluster are irrelevant to contracts.

use jiff::Timestamp;
use kube::Client;

use crate::api::conditions::PodsReason;
use crate::api::secret_contract::Content;
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::cluster::workloads;
use crate::controller::contract::restart::count::{self, Count, Pod};
use crate::controller::contract::restart::observation::Observation;
use crate::rules::facts::{ReadFailure, WorkloadFacts};

/// The cached Pod counts of one contract's workloads. Only workloads with outdated Pods have an entry. The caller must
/// discard the counts if it fails to write them to the contract's status.
#[derive(Debug, Default)]
pub(crate) struct Counts(Vec<Counted>);

#[derive(Debug)]
struct Counted {
    /// The index in `spec.workloadRefs`.
    index: usize,
    resource_version: String,
    time: Timestamp,
    count: Count,
}

impl Counts {
    pub(crate) async fn get(
        &mut self,
        client: &Client,
        observed: &Observation<'_>,
        content: &Content,
        reference: &EffectiveWorkload<'_>,
        workload: &WorkloadFacts,
    ) -> Result<Count, ReadFailure> {
        if let Some(count) = self.last(observed, content, reference, workload) {
            return Ok(count);
        }
        self.0.retain(|counted| counted.index != reference.index);
        let mut count = Count::default();
        let holders = count::holders(observed.contract, reference, &workload.pod);
        if !holders.is_empty() {
            let injected = observed.contract.secret_name.filter(|_| observed.contract.injects());
            let each = |pod: Pod| {
                if pod.belongs_to(reference) {
                    count.add(&pod, &holders, content, observed.now);
                    if let Some(secret) = injected {
                        count.add_if_uninjected(&pod, &workload.pod, secret, observed.now);
                    }
                }
            };
            workloads::for_each_pod(client, &observed.key.namespace, &workload.rollout.selector, each)
                .await?;
        }
        if count.expires.is_some() {
            let resource_version = workload.rollout.resource_version.clone();
            self.0.reserve_exact(1);
            self.0.push(Counted { index: reference.index, resource_version, time: observed.now, count });
        }
        Ok(count)
    }

    /// The cached count, if it is still valid.
    fn last(
        &self,
        observed: &Observation<'_>,
        content: &Content,
        reference: &EffectiveWorkload<'_>,
        workload: &WorkloadFacts,
    ) -> Option<Count> {
        let stored = observed.stored_workload(reference).filter(|stored| stored.outdated_pods.is_some())?;
        // A Pod is counted by comparing its start with these times. An ignored key can change without moving any of them.
        let times = |content: &Content| (content.known_since, content.changed_time, content.fault_time);
        if observed.stored.content.as_ref().map(times) != Some(times(content)) || observed.is_edited() {
            return None;
        }
        // If all Pods were current, they still are, because new Pods read the current Secret. With injection, count again: a
        // Pod that is created while the injection webhook is not installed lacks its variables. Current Pods can also be
        // the reason for a block, if they are older than the fault of an ignored key.
        let may_predate_fault = stored.block.is_some() && content.fault_time > content.changed_time;
        if stored.reason == PodsReason::AllPodsCurrent.as_str()
            && !observed.contract.injects()
            && !may_predate_fault
        {
            return Some(Count::default());
        }
        let last = self.0.iter().find(|counted| counted.index == reference.index)?;
        let mut count = last.count;
        if last.resource_version != workload.rollout.resource_version {
            // The workload has changed, so the cached count may be wrong. If the count could trigger a restart, discard it
            // now. Otherwise keep using it for a few more seconds.
            if content.restarts && count.outdated > count.terminating && !workload.rollout.is_running {
                return None;
            }
            count.expires = last.time.checked_add(count::SHORTEST).ok();
        }
        (Some(observed.now) < count.expires).then_some(count)
    }
}
