//! STATE: evaluates a contract against facts. Pure: the facts and `now` are arguments.
//!
//! Each check has its own file. Messages contain only fixed text, the names of keys, rules and objects, and the
//! contract's bounds; never a value from a Secret.

mod deprecated;
mod external_secret;
mod keys;
mod ready;
mod rotation;
mod secret;
#[cfg(test)]
mod tests;
mod workloads;

use std::borrow::Cow;
use std::sync::{Arc, Mutex, PoisonError};

use jiff::{SignedDuration, Timestamp};
pub use keys::variable_error;
pub use ready::counts;
pub use workloads::{
    apply_injection, doubt as workload_doubt, has_note, is_deleted_job, message_of_findings, mount_errors,
    selected_containers,
};

use crate::api::Message;
use crate::api::conditions::{
    ConditionStatus, ContractCondition, ContractReason, MAX_MESSAGE_BYTES, ViolationRule,
    WorkloadFindingReason,
};
use crate::api::secret_contract::EffectiveContract;
pub use crate::api::secret_contract::ObservedSecret;
use crate::go::quote::quote_bounded;
use crate::go::regexp::{CACHE_BYTES, Cache, Program};
use crate::rules::facts::{ContractFacts, Lookup, SecretFacts};
use crate::rules::finding::{Fault, Finding, Findings};
use crate::rules::id::RuleId;
pub use crate::rules::plausibility::is_sops_ciphertext;
use crate::rules::text;

/// The most keys that one finding lists.
const KEYS: usize = 20;

/// What an installation sets for the evaluation of contracts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// How far in the future a declared rotation time may lie, for clocks that differ.
    pub clock_skew: SignedDuration,
    /// The steps that the patterns of one Secret may cost together; at most [`STEPS_PER_SECRET`](crate::go::regexp::STEPS_PER_SECRET).
    pub evaluation_steps: u64,
    /// Types of Secrets whose content is not evaluated.
    pub denied_types: Vec<String>,
}

impl Settings {
    /// The default step budget: about ten steps per byte of the largest Secret, or a tenth of a second.
    pub const EVALUATION_STEPS: u64 = 10_000_000;
    /// The types that are not evaluated by default: the cluster's own credentials, and Helm's release records.
    pub const DENIED_TYPES: [&'static str; 3] =
        ["kubernetes.io/service-account-token", "bootstrap.kubernetes.io/token", "helm.sh/release.v1"];
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            clock_skew: SignedDuration::from_mins(5),
            evaluation_steps: Self::EVALUATION_STEPS,
            denied_types: Self::DENIED_TYPES.map(str::to_owned).to_vec(),
        }
    }
}

/// Evaluates contracts with an installation's settings, and caches compiled patterns.
#[derive(Debug)]
pub struct Evaluator {
    settings: Settings,
    programs: Mutex<Cache>,
}

impl Evaluator {
    /// An evaluator that holds up to [`CACHE_BYTES`] of programs.
    pub fn new(settings: Settings) -> Self {
        Self { settings, programs: Mutex::new(Cache::new(CACHE_BYTES)) }
    }

    /// The compiled pattern; `None` if it is invalid, which SHAPE has already reported.
    fn program(&self, pattern: &str) -> Option<Arc<Program>> {
        self.programs.lock().unwrap_or_else(PoisonError::into_inner).program(pattern).ok()
    }

    /// Whether the installation does not evaluate Secrets of this type.
    pub fn is_denied(&self, secret: &SecretFacts) -> bool {
        self.settings.denied_types.contains(&secret.type_)
    }

    /// Evaluates a contract that has passed SHAPE.
    pub fn judge(&self, contract: &EffectiveContract<'_>, facts: &ContractFacts, now: Timestamp) -> Report {
        self.evaluate(contract, facts, now).0
    }

    /// Returns the report and the unused step budget.
    fn evaluate(
        &self,
        contract: &EffectiveContract<'_>,
        facts: &ContractFacts,
        now: Timestamp,
    ) -> (Report, u64) {
        let external_secret = external_secret::evaluate(contract, facts, now);
        let content = secret::content(contract, facts).ok();
        let permitted = content.filter(|secret| !self.is_denied(secret));
        let future = secret::future_keys(facts).map(|(keys, _)| keys);
        let workloads = workloads::evaluate(
            contract,
            permitted,
            future,
            secret::type_(facts),
            &facts.workloads,
            &facts.injection,
        );
        let (keys_valid, keys) = keys::evaluate(contract, facts, &workloads.variables, self, now);
        let rotation = rotation::evaluate(contract, facts, &self.settings, now);
        let mut conditions = vec![
            (ContractCondition::SecretExists, secret::exists(contract, facts)),
            (ContractCondition::KeysValid, keys_valid.noting(&keys.notes)),
            (ContractCondition::ExternalSecretReady, external_secret.verdict),
            (ContractCondition::WorkloadsConfigured, workloads.verdict),
            (ContractCondition::RotationPolicySatisfied, rotation.verdict),
        ];
        conditions.push((ContractCondition::Ready, ready::evaluate(contract.policy, &conditions)));
        let of = |condition, notes: Vec<String>| notes.into_iter().map(move |note| (condition, note));
        let changes = [rotation.next_change, external_secret.next_change, keys.next_change];
        let report = Report {
            conditions,
            observed_secret: content.map(|secret| ObservedSecret {
                name: secret.name.clone(),
                uid: secret.uid.clone(),
                resource_version: secret.resource_version.clone(),
            }),
            type_mismatch: keys::type_mismatch(contract, facts),
            missing_keys: keys.missing,
            violations: keys.violations,
            workload_findings: workloads.findings,
            workload_finding_count: workloads.finding_count,
            notes: of(ContractCondition::KeysValid, keys.notes)
                .chain(of(ContractCondition::WorkloadsConfigured, workloads.notes))
                .collect(),
            next_change: changes.into_iter().flatten().min(),
        };
        (report, keys.budget.left())
    }
}

/// The status, reason and message of one condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// True, False or Unknown.
    pub status: ConditionStatus,
    /// One word from the closed list.
    pub reason: ContractReason,
    /// The summary and the remedy.
    pub text: Message,
}

impl Verdict {
    /// Uses the reason's default remedy.
    fn new(status: ConditionStatus, reason: ContractReason, summary: impl Into<Cow<'static, str>>) -> Self {
        let text = Message { summary: summary.into(), remedy: reason.next_step().into() };
        Self { status, reason, text }
    }

    fn yes(reason: ContractReason, summary: impl Into<Cow<'static, str>>) -> Self {
        Self::new(ConditionStatus::True, reason, summary)
    }

    fn no(reason: ContractReason, summary: impl Into<Cow<'static, str>>) -> Self {
        Self::new(ConditionStatus::False, reason, summary)
    }

    fn unknown(reason: ContractReason, summary: impl Into<Cow<'static, str>>) -> Self {
        Self::new(ConditionStatus::Unknown, reason, summary)
    }

    /// The Unknown verdict for an `object`, such as `Secret "web"`, that could not be looked up.
    fn unread<T>(object: &str, lookup: &Lookup<T>) -> Self {
        use ContractReason as R;
        let (reason, summary) = match lookup {
            Lookup::Forbidden => (R::AccessDenied, format!("Covenant may not read {object}")),
            Lookup::Failed(failure) => (R::APIError, format!("{object} could not be read: {failure}")),
            _ => (R::NotInInput, format!("{object} is not part of the input, so nothing is known of it")),
        };
        Self::unknown(reason, summary)
    }

    /// Replaces the reason's default remedy.
    fn advising(mut self, remedy: impl Into<Cow<'static, str>>) -> Self {
        self.text.remedy = remedy.into();
        self
    }

    /// Appends notes, unless the verdict has a remedy.
    fn noting(mut self, notes: &[String]) -> Self {
        if self.text.remedy.is_empty() && !notes.is_empty() {
            let notes = notes.iter().map(|note| workloads::message::note(note)).collect::<Vec<_>>().join(" ");
            self.text.summary = format!("{} {notes}", self.text.sentence()).into();
        }
        self
    }

    /// The message of the condition: never empty, at most 1 KiB.
    pub fn message(&self) -> String {
        text::cut(self.text.sentence(), MAX_MESSAGE_BYTES)
    }
}

/// A verdict, and when it will change through the passage of time alone.
struct Timed {
    verdict: Verdict,
    next_change: Option<Timestamp>,
}

impl From<Verdict> for Timed {
    fn from(verdict: Verdict) -> Self {
        Self { verdict, next_change: None }
    }
}

/// A present key that breaks one rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Violation {
    /// The key.
    pub key: String,
    /// The rule that it breaks.
    pub rule: ViolationRule,
    /// The problem, and the remedy if it is not obvious.
    pub text: Message,
}

/// A container that does not consume the Secret as the contract asks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct WorkloadFinding {
    /// The workload's kind.
    pub kind: String,
    /// The workload's name.
    pub name: String,
    /// The container.
    pub container: String,
    /// The key; `None` if the finding is about the container itself.
    pub key: Option<String>,
    /// Why.
    pub reason: WorkloadFindingReason,
    /// The problem, worded to follow the key or else the workload: `is in no file that it mounts`.
    pub fault: String,
    /// What to do: usually the next step of the reason.
    pub remedy: &'static str,
}

impl WorkloadFinding {
    /// The problem as one sentence for all of `keys`.
    pub fn summary(&self, keys: &[&str]) -> String {
        let Self { kind, name, container, fault, .. } = self;
        let keys = match keys {
            [] => return format!("{kind} \"{name}\" {fault}"),
            [key] => format!("key \"{key}\""),
            keys => format!("each of the keys {}", text::listed(keys.iter().copied(), KEYS)),
        };
        format!("{kind} \"{name}\", container {}: {keys} {fault}", quote_bounded(container))
    }

    /// The full message, at most 1 KiB.
    pub fn message(&self) -> String {
        let summary = self.summary(self.key.as_deref().as_slice()).into();
        let text = Message { summary, remedy: self.remedy.into() };
        text::cut(text.sentence(), MAX_MESSAGE_BYTES)
    }
}

/// The result of one evaluation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The five checks and Ready, in the order of [`ContractCondition`].
    pub conditions: Vec<(ContractCondition, Verdict)>,
    /// The Secret that was read, if one was.
    pub observed_secret: Option<ObservedSecret>,
    /// Says that the Secret has another type than the contract requires, if it has.
    pub type_mismatch: Option<String>,
    /// Required keys that the Secret lacks, in no order.
    pub missing_keys: Vec<String>,
    /// Rules that present keys break, in no order.
    pub violations: Vec<Violation>,
    /// Findings on the declared workloads, sorted, and truncated if there are very many.
    pub workload_findings: Vec<WorkloadFinding>,
    /// How many findings about workloads there are, also beyond those listed.
    pub workload_finding_count: usize,
    /// Informational notes, each with the condition that it belongs to.
    pub notes: Vec<(ContractCondition, String)>,
    /// When a verdict will next change through the passage of time alone.
    pub next_change: Option<Timestamp>,
}

impl Report {
    /// The verdict on one condition.
    pub fn verdict(&self, condition: ContractCondition) -> Option<&Verdict> {
        self.conditions.iter().find(|(known, _)| *known == condition).map(|(_, verdict)| verdict)
    }

    /// The reason, if a verdict is Unknown because a read failed. The caller should then retry soon.
    pub fn unreadable(&self) -> Option<ContractReason> {
        [ContractReason::APIError, ContractReason::AccessDenied]
            .into_iter()
            .find(|reason| self.conditions.iter().any(|(_, verdict)| verdict.reason == *reason))
    }

    /// The report for a spec with SHAPE errors; `None` if `findings` has no errors. Nothing is evaluated.
    ///
    /// If the only errors are unknown enum values, the reason is NotSupported instead of InvalidSpec.
    pub fn of_invalid_spec(findings: &Findings) -> Option<Self> {
        if !findings.has_errors() {
            return None;
        }
        let errors: Vec<&Finding> = findings.errors().collect();
        let faults = errors.iter().map(|finding| finding.line()).collect::<Vec<_>>().join("; ");
        let later = errors.iter().all(|finding| is_of_a_later_version(finding));
        let (ready, rest) = if later {
            let rest = "Not evaluated: this version does not support all of the spec";
            (Verdict::unknown(ContractReason::NotSupported, faults), rest)
        } else {
            let rest = "Not evaluated: the spec is invalid";
            (Verdict::no(ContractReason::InvalidSpec, faults), rest)
        };
        let rest = Verdict::unknown(ready.reason, rest).advising("see Ready");
        let mut conditions: Vec<_> =
            ContractCondition::CHECKS.iter().map(|check| (*check, rest.clone())).collect();
        // The errors already include their remedies.
        conditions.push((ContractCondition::Ready, ready.advising("")));
        Some(Self { conditions, ..Self::default() })
    }

    /// Evaluates one contract that has passed SHAPE. To evaluate many, reuse an [`Evaluator`].
    pub fn judge(
        contract: &EffectiveContract<'_>,
        facts: &ContractFacts,
        settings: &Settings,
        now: Timestamp,
    ) -> Self {
        Evaluator::new(settings.clone()).judge(contract, facts, now)
    }
}

/// An unknown enum value may be valid in a later version, so it is not treated as the author's mistake.
fn is_of_a_later_version(finding: &Finding) -> bool {
    let word = finding.rule == RuleId::FieldEnum && finding.fault == Fault::NotSupported;
    word || finding.rule == RuleId::ContractInjectionMode
}
