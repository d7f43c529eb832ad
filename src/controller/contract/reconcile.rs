//! One pass over one SecretContract: SHAPE, one read of all that it refers to, STATE, and the status written if it says
//! something new. Contracts are not held in memory: a pass reads its own.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};
use kube::Client;
use kube::runtime::watcher::Event;
use serde_json::{Value, json};

use super::last_secret::LastSecret;
use super::references::{References, Referent};
use super::restart::execute::{Counts, Pass, Pods, Waker};
use super::watches::{Metadata, Version, key, version};
use crate::api::conditions::{ConditionStatus, ContractCondition, ContractReason};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::api::{Kind, raw};
use crate::cluster::events::{Events, Importance};
use crate::cluster::request::{FailureClass, RequestError};
use crate::cluster::{contract_facts, objects};
use crate::controller::contract::restart::{plan, progress};
use crate::controller::metrics::Metrics;
use crate::controller::runtime::engine::{Key, Next, Reconciler, panicked};
use crate::controller::runtime::queue::LONGEST_DELAY;
use crate::controller::runtime::retry::spread;
use crate::process::clock;
use crate::rules::facts::{ContractFacts, Lookup, SecretFacts};
use crate::rules::secret_contract::state::{Evaluator, Report};
use crate::rules::{Installation, shape, spec_of};
use crate::status::{contract as status, stored};

/// How many reads in a row may fail before a condition says so: one lost answer is no news.
const SILENT_FAILURES: u32 = 2;
/// The shortest time between two writes of one status, however often the Secret changes.
const BETWEEN_WRITES: Duration = Duration::from_secs(1);
/// When to look again for a right that is missing, and for an answer that did not come.
const DENIED: Duration = Duration::from_mins(2);
const UNANSWERED: Duration = Duration::from_secs(10);
/// By how much of its length a scheduled check is spread out.
const JITTER: f64 = 0.1;
/// What Events say that was done with a contract.
const ACTION: &str = "Evaluate";

/// Everything a pass works with.
pub(crate) struct Contracts {
    pub(crate) client: Client,
    pub(crate) installation: Arc<Installation>,
    pub(crate) evaluator: Arc<Evaluator>,
    pub(crate) recheck: Duration,
    pub(crate) events: Events,
    pub(crate) metrics: Metrics,
    pub(crate) references: Arc<References>,
    pub(crate) pods: Arc<Pods>,
    pub(crate) waker: Waker,
    pub(crate) known: Mutex<HashMap<Key, Known>>,
}

/// What is remembered of a contract that exists. Losing it costs a pass, never a wrong verdict.
#[derive(Debug, Default)]
pub(crate) struct Known {
    version: Version,
    /// What it was counted as.
    ready: Option<ConditionStatus>,
    /// When its status was written last.
    written: Option<Instant>,
    /// Passes in a row in which something could not be read.
    failed_reads: u32,
    secret: LastSecret,
    counts: Counts,
}

impl Contracts {
    /// Takes in what the watch of the contracts shows; gives the contract that is due: one that is new, or has another
    /// spec. `listed` is what the list that is under way has shown.
    pub(crate) fn follow(&self, event: &Event<Metadata>, listed: &mut HashSet<Key>) -> Option<Key> {
        match event {
            Event::Init => listed.clear(),
            Event::InitApply(object) | Event::Apply(object) => {
                let (key, version) = (key(object), version(object));
                if matches!(event, Event::InitApply(_)) {
                    listed.insert(key.clone());
                }
                let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
                let known = known.entry(key.clone()).or_default();
                return (std::mem::replace(&mut known.version, version.clone()) != version).then_some(key);
            }
            Event::InitDone => {
                let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
                let gone: Vec<Key> = known.keys().filter(|key| !listed.contains(*key)).cloned().collect();
                drop(known);
                for gone in gone {
                    self.forget(&gone);
                }
                *listed = HashSet::new();
            }
            Event::Delete(object) => self.forget(&key(object)),
        }
        None
    }

    fn forget(&self, contract: &Key) {
        self.references.set(contract, BTreeSet::new());
        self.references.follow_status(contract, false);
        self.pods.slots.release(contract);
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner).remove(contract);
        self.metrics.contract(known.and_then(|known| known.ready), None);
    }

    /// Looks into what is remembered of a contract; nothing is, of one that is gone meanwhile.
    fn remember<T>(&self, contract: &Key, change: impl FnOnce(&mut Known) -> T) -> Option<T> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).get_mut(contract).map(change)
    }

    async fn pass(&self, key: &Key) -> Result<Next, RequestError> {
        let path = objects::collection(Kind::SecretContract, Some(&key.0));
        let contract = objects::get(&self.client, &path, &key.1).await?;
        let effective = EffectiveContract::of_object(&contract);
        let before: SecretContractStatus = stored(&contract);
        let now = clock::now();
        self.pods.slots.read(key, progress::slot_until(&before.workloads, now).is_some());
        // Noted before they are read, so that no change of theirs is missed.
        self.references.set(key, Referent::all_of(&effective));
        self.references.follow_status(key, true);
        let judged = self.judge(key, &contract, now).await?;
        let pass = Pass {
            key,
            object: &contract,
            contract: &effective,
            stored: &before,
            report: &judged.report,
            facts: judged.facts.as_ref(),
            secret: judged.secret().filter(|secret| !self.evaluator.is_denied(secret)),
            now: Timestamp::from_second(clock::now().as_second()).unwrap_or(now),
        };
        // They are put back once the status is written.
        let mut counts = self.remember(key, |known| std::mem::take(&mut known.counts)).unwrap_or_default();
        let pods = self.pods.prepare(&pass, &mut counts, &self.waker).await;
        self.references.follow_status(key, pods.follows_status());

        let mut after = SecretContractStatus {
            content: pods.content.clone(),
            workloads: pods.plan.workloads.clone(),
            ..status::of_report(&judged.report, &before, generation(&contract), now)
        };
        status::set_pods_current(&mut after, plan::condition(&pods.plan.workloads), now);
        let ready = Some(status::ready(&after));
        self.remember(key, |known| self.metrics.contract(std::mem::replace(&mut known.ready, ready), ready));
        let differs = !status::same(&before, &after);
        let due = judged.facts.is_some() && status::next_check(&before, self.interval(), now) <= now;
        if differs || due {
            self.write(key, &contract, &after).await?;
        }
        self.remember(key, |known| known.counts = counts);
        self.follow_secret(key, &contract, &before, &judged);
        if differs {
            self.announce(key, &contract, &before, &after, &judged);
        }
        self.pods.finish(&pass, &pods).await?;
        let written = if differs || due { &after } else { &before };
        Ok(self.next(key, written, &judged, pods.next_change(now), now))
    }

    /// SHAPE and STATE, with one read of everything that the contract refers to between them.
    async fn judge(&self, key: &Key, contract: &Value, now: Timestamp) -> Result<Judged, RequestError> {
        let (spec, installation) = (Arc::new(spec_of(contract)), self.installation.clone());
        let whole = spec.clone();
        let shaped = tokio::task::spawn_blocking(move || {
            Report::of_invalid_spec(&shape(Kind::SecretContract, &whole, &installation))
        });
        if let Some(report) = shaped.await.map_err(|_| panicked())? {
            self.remember(key, |known| known.failed_reads = 0);
            return Ok(Judged { report, facts: None });
        }
        let facts = self.read(key, contract, &spec).await?;
        let evaluator = self.evaluator.clone();
        // Patterns may cost a tenth of a second of work: it is done where it holds up nobody.
        let judged = tokio::task::spawn_blocking(move || {
            let report = evaluator.judge(&EffectiveContract::of_object(&spec), &facts, now);
            Judged { report, facts: Some(facts) }
        });
        judged.await.map_err(|_| panicked())
    }

    async fn read(&self, key: &Key, contract: &Value, spec: &Value) -> Result<ContractFacts, RequestError> {
        let effective = EffectiveContract::of_object(spec);
        let facts = contract_facts::read(&self.client, &key.0, &effective, &self.installation).await;
        let Some((what, failure)) = contract_facts::failure(&effective, &facts) else {
            self.remember(key, |known| known.failed_reads = 0);
            return Ok(facts);
        };
        let failures = self.remember(key, |known| {
            known.failed_reads = known.failed_reads.saturating_add(1);
            known.failed_reads
        });
        let before: SecretContractStatus = stored(contract);
        if failures > Some(SILENT_FAILURES) || before.observed_generation != Some(generation(contract)) {
            return Ok(facts);
        }
        Err(RequestError::new(failure, format!("{what} cannot be read: {failure}")))
    }

    async fn write(
        &self,
        key: &Key,
        contract: &Value,
        status: &SecretContractStatus,
    ) -> Result<(), RequestError> {
        let (kind, (namespace, name)) = (Kind::SecretContract, key);
        let metadata = raw::object(Some(contract), "metadata");
        let body = json!({
            "apiVersion": kind.api_version(),
            "kind": kind.as_str(),
            "metadata": {
                "namespace": namespace,
                "name": name,
                "uid": raw::text(metadata, "uid"),
                "resourceVersion": raw::text(metadata, "resourceVersion"),
            },
            "status": status,
        });
        let path = objects::collection(kind, Some(namespace));
        objects::replace(&self.client, &path, name, Some("status"), &body, false).await?;
        self.remember(key, |known| known.written = Some(Instant::now()));
        self.metrics.wrote(kind);
        Ok(())
    }

    /// Tells about a Ready that changed.
    fn announce(
        &self,
        (namespace, name): &Key,
        contract: &Value,
        before: &SecretContractStatus,
        after: &SecretContractStatus,
        judged: &Judged,
    ) {
        let (was, is) = (status::ready(before), status::ready(after));
        if let Some(verdict) = judged.report.verdict(ContractCondition::Ready) {
            tracing::info!(
                kind = Kind::SecretContract.as_str(),
                namespace,
                name,
                verdict = verdict.reason.as_str(),
                "Ready is {is}"
            );
            if !before.conditions.is_empty() && was != is {
                let importance =
                    if is == ConditionStatus::True { Importance::Normal } else { Importance::Warning };
                self.events.record(contract, importance, ACTION, verdict.reason.as_str(), &verdict.message());
            }
        }
    }

    /// Tells of an immutable Secret that was replaced since the last pass.
    fn follow_secret(&self, key: &Key, contract: &Value, before: &SecretContractStatus, judged: &Judged) {
        let Some(secret) = &judged.report.observed_secret else { return };
        let stored = before.observed_secret.as_ref();
        let immutable = judged.secret().is_some_and(|secret| secret.immutable);
        let replaced = self.remember(key, |known| known.secret.replaced_by(secret, immutable, stored));
        if replaced == Some(true) {
            let note = format!(
                "The immutable Secret \"{}\" was replaced. Nodes that cached the old one may serve its content to pods \
                 until they are restarted.",
                secret.name
            );
            self.events.record(contract, Importance::Warning, ACTION, "ImmutableSecretReplaced", &note);
        }
    }

    /// When to look again: when a verdict changes by itself, when the scheduled check is due, or when a read may work.
    fn next(
        &self,
        (namespace, name): &Key,
        status: &SecretContractStatus,
        judged: &Judged,
        pods_change: Option<Timestamp>,
        now: Timestamp,
    ) -> Next {
        let seed = format!("{namespace}/{name}");
        if judged.facts.is_none() {
            // Nothing is read and, as a rule, nothing written: but a status that somebody else wrote is put right.
            return Next::Routine(spread(self.recheck, JITTER, &seed));
        }
        let until = |instant: Timestamp| Duration::try_from(instant.duration_since(now)).unwrap_or_default();
        let scheduled = until(status::next_check(status, self.interval(), now));
        let routine = scheduled + spread(self.recheck, JITTER, &seed).saturating_sub(self.recheck);
        let retry = judged.report.unreadable().map(|reason| {
            spread(if reason == ContractReason::AccessDenied { DENIED } else { UNANSWERED }, JITTER, &seed)
        });
        let changes = [judged.report.next_change, pods_change].into_iter().flatten().map(until);
        match changes.chain(retry).min() {
            // A routine pass may be late, so it must not stand in for one that is due soon after it.
            Some(pause) if pause < routine + LONGEST_DELAY => Next::After(pause.min(routine)),
            _ => Next::Routine(routine),
        }
    }

    fn interval(&self) -> SignedDuration {
        crate::controller::flags::signed(self.recheck)
    }
}

/// What a pass found, apart from what it is written as.
struct Judged {
    report: Report,
    /// What was read; nothing if the spec could not be evaluated.
    facts: Option<ContractFacts>,
}

impl Judged {
    fn secret(&self) -> Option<&SecretFacts> {
        if let Lookup::Found(secret) = &self.facts.as_ref()?.secret { Some(secret) } else { None }
    }
}

fn generation(contract: &Value) -> i64 {
    contract.pointer("/metadata/generation").and_then(Value::as_i64).unwrap_or_default()
}

impl Reconciler for Contracts {
    // Each holds a Secret in memory and may compute for a while.
    const CONCURRENCY: usize = 8;

    async fn reconcile(&self, key: &Key) -> Result<Next, RequestError> {
        let written = self.remember(key, |known| known.written).flatten();
        if let Some(rest) = written.and_then(|written| BETWEEN_WRITES.checked_sub(written.elapsed())) {
            return Ok(Next::After(rest));
        }
        let outcome = self.pass(key).await;
        if outcome.as_ref().is_err_and(|error| error.class() == FailureClass::NotFound) {
            // The contract may have been forgotten while this pass took a slot.
            self.pods.slots.release(key);
        }
        outcome
    }
}
