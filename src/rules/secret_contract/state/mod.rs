//! STATE: a contract and the facts around it become verdicts. Pure: `now` is an argument, facts are given.
//!
//! Each check has a file of its own. Texts are made from fixed words, the names of keys, rules and objects, and the
//! bounds that the contract sets; never from anything that was read out of a Secret.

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

/// How many keys are named in one fault.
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
    /// The steps where the installation names none: ten for each byte of the largest Secret, and a tenth of a second.
    pub const EVALUATION_STEPS: u64 = 10_000_000;
    /// The types that are not evaluated where the installation names none: credentials of the cluster itself, and
    /// records of a tool that no workload consumes.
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

/// Judges contracts by one installation's settings, with the programs of their patterns at hand.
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

    /// The program of a pattern; `None` for one that does not compile, which SHAPE has refused before.
    fn program(&self, pattern: &str) -> Option<Arc<Program>> {
        self.programs.lock().unwrap_or_else(PoisonError::into_inner).program(pattern).ok()
    }

    /// Whether the installation does not evaluate Secrets of this type.
    pub fn is_denied(&self, secret: &SecretFacts) -> bool {
        self.settings.denied_types.contains(&secret.type_)
    }

    /// Judges a contract without errors of SHAPE.
    pub fn judge(&self, contract: &EffectiveContract<'_>, facts: &ContractFacts, now: Timestamp) -> Report {
        self.evaluate(contract, facts, now).0
    }

    /// The report, and the steps that its patterns have left.
    fn evaluate(
        &self,
        contract: &EffectiveContract<'_>,
        facts: &ContractFacts,
        now: Timestamp,
    ) -> (Report, u64) {
        let external_secret = external_secret::judge(contract, facts, now);
        let content = secret::content(contract, facts).ok();
        let permitted = content.filter(|secret| !self.is_denied(secret));
        let future = secret::future_keys(facts).map(|(keys, _)| keys);
        let workloads = workloads::judge(
            contract,
            permitted,
            future,
            secret::type_(facts),
            &facts.workloads,
            &facts.injection,
        );
        let (keys_valid, keys) = keys::evaluate(contract, facts, &workloads.variables, self, now);
        let rotation = rotation::judge(contract, facts, &self.settings, now);
        let mut conditions = vec![
            (ContractCondition::SecretExists, secret::exists(contract, facts)),
            (ContractCondition::KeysValid, keys_valid.noting(&keys.notes)),
            (ContractCondition::ExternalSecretReady, external_secret.verdict),
            (ContractCondition::WorkloadsConfigured, workloads.verdict),
            (ContractCondition::RotationPolicySatisfied, rotation.verdict),
        ];
        conditions.push((ContractCondition::Ready, ready::judge(contract.policy, &conditions)));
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

/// What one condition says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// True, False or Unknown.
    pub status: ConditionStatus,
    /// One word from the closed list.
    pub reason: ContractReason,
    /// What is so, and what to do about it.
    pub text: Message,
}

impl Verdict {
    /// What to do is what the reason says.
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

    /// Why nothing is known of an `object`, such as `Secret "web"`, that was neither found nor found absent.
    fn unread<T>(object: &str, lookup: &Lookup<T>) -> Self {
        use ContractReason as R;
        let (reason, summary) = match lookup {
            Lookup::Forbidden => (R::AccessDenied, format!("Covenant may not read {object}")),
            Lookup::Failed(failure) => (R::APIError, format!("{object} could not be read: {failure}")),
            _ => (R::NotInInput, format!("{object} is not part of the input, so nothing is known of it")),
        };
        Self::unknown(reason, summary)
    }

    /// The same verdict with another next step than that of its reason.
    fn advising(mut self, remedy: impl Into<Cow<'static, str>>) -> Self {
        self.text.remedy = remedy.into();
        self
    }

    /// The same verdict with notes at its end, where nothing has to be done.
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

/// A verdict, and when it changes by itself.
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
    /// What is wrong with the value, and what to do where that is not plain.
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
    /// The key; none where the finding is about the container as such.
    pub key: Option<String>,
    /// Why.
    pub reason: WorkloadFindingReason,
    /// What is wrong, as it follows the key or, where there is none, the workload: `is in no file that it mounts`.
    pub fault: String,
    /// What to do: usually the next step of the reason.
    pub remedy: &'static str,
}

impl WorkloadFinding {
    /// What is wrong, where the same is wrong with all these keys.
    pub fn summary(&self, keys: &[&str]) -> String {
        let Self { kind, name, container, fault, .. } = self;
        let keys = match keys {
            [] => return format!("{kind} \"{name}\" {fault}"),
            [key] => format!("key \"{key}\""),
            keys => format!("each of the keys {}", text::listed(keys.iter().copied(), KEYS)),
        };
        format!("{kind} \"{name}\", container {}: {keys} {fault}", quote_bounded(container))
    }

    /// For a person; at most 1 KiB.
    pub fn message(&self) -> String {
        let summary = self.summary(self.key.as_deref().as_slice()).into();
        let text = Message { summary, remedy: self.remedy.into() };
        text::cut(text.sentence(), MAX_MESSAGE_BYTES)
    }
}

/// Everything that one evaluation came to.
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
    /// What is wrong with the declared workloads; of very many the first in their order.
    pub workload_findings: Vec<WorkloadFinding>,
    /// How many findings about workloads there are, also beyond those listed.
    pub workload_finding_count: usize,
    /// What is no fault but worth knowing, and the condition that tells it too.
    pub notes: Vec<(ContractCondition, String)>,
    /// The next instant at which a verdict changes although nothing else does.
    pub next_change: Option<Timestamp>,
}

impl Report {
    /// The verdict on one condition.
    pub fn verdict(&self, condition: ContractCondition) -> Option<&Verdict> {
        self.conditions.iter().find(|(known, _)| *known == condition).map(|(_, verdict)| verdict)
    }

    /// Whether a verdict is only unknown because something could not be read, and which reason says so: then it is
    /// worth trying again before long.
    pub fn unreadable(&self) -> Option<ContractReason> {
        [ContractReason::APIError, ContractReason::AccessDenied]
            .into_iter()
            .find(|reason| self.conditions.iter().any(|(_, verdict)| verdict.reason == *reason))
    }

    /// The report on a spec with errors among its SHAPE `findings`; `None` when there is none. Nothing is evaluated.
    ///
    /// A word that this version does not know, and no other fault, is not wrong but not supported.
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
        // The faults say themselves what is right.
        conditions.push((ContractCondition::Ready, ready.advising("")));
        Some(Self { conditions, ..Self::default() })
    }

    /// Judges one contract without errors of SHAPE; whoever judges many keeps an [`Evaluator`].
    pub fn judge(
        contract: &EffectiveContract<'_>,
        facts: &ContractFacts,
        settings: &Settings,
        now: Timestamp,
    ) -> Self {
        Evaluator::new(settings.clone()).judge(contract, facts, now)
    }
}

/// A closed set of words may grow; a word of a later version is no fault of the author.
fn is_of_a_later_version(finding: &Finding) -> bool {
    let word = finding.rule == RuleId::FieldEnum && finding.fault == Fault::NotSupported;
    word || finding.rule == RuleId::ContractInjectionMode
}
