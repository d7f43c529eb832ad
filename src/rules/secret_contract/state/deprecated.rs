//! Functions that Covenant no longer uses, kept for callers of earlier releases.

use jiff::Timestamp;

use super::{Evaluator, Report, Settings, Verdict};
use crate::api::conditions::{ContractCondition, ContractReason};
use crate::api::secret_contract::EffectiveContract;
use crate::rules::facts::ContractFacts;

impl Evaluator {
    /// Like [`Self::judge`], but returns `None` if matching the contract's patterns takes `steps` or more regex steps.
    #[deprecated(note = "use `judge`, and limit its cost with `Settings::evaluation_steps`")]
    pub fn judge_cheaply(
        &self,
        contract: &EffectiveContract<'_>,
        facts: &ContractFacts,
        now: Timestamp,
        steps: u64,
    ) -> Option<Report> {
        if steps >= self.settings.evaluation_steps {
            return Some(self.judge(contract, facts, now));
        }
        let limited = Self::new(Settings { evaluation_steps: steps, ..self.settings.clone() });
        let (report, steps_left) = limited.evaluate(contract, facts, now);
        (steps_left > 0).then_some(report)
    }
}

impl Report {
    /// A report for a contract that has not been evaluated yet. All conditions are Unknown, with the given `message`.
    #[deprecated(note = "a contract that was not evaluated has no conditions; use `Report::default`")]
    pub fn pending(message: &str) -> Self {
        let verdict = Verdict::unknown(ContractReason::Pending, message.to_owned()).advising("");
        let conditions = ContractCondition::ALL.iter().map(|condition| (*condition, verdict.clone()));
        Self { conditions: conditions.collect(), ..Self::default() }
    }
}
