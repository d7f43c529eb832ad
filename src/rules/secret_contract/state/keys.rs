//! `KeysValid`: every rule of every key against the decoded bytes.

use std::collections::BTreeMap;

use super::secret::{content, future_keys, missing_from};
use super::{Evaluator, Verdict, Violation};
use crate::api::Message;
use crate::api::conditions::{ContractReason, ViolationRule};
use crate::api::secret_contract::EffectiveContract;
use crate::api::secret_contract::effective::{EffectiveKey, Format};
use crate::format;
use crate::go::regexp::Budget;
use crate::rules::facts::{ContractFacts, SecretFacts};
use crate::rules::limits;
use crate::rules::text::{counted, first_of, listed};

/// How many names a message lists before it counts the rest; `status` lists more.
const NAMES_IN_MESSAGE: usize = 5;

/// What to do where nothing but the line break at its end makes a value wrong.
const WITHOUT_LINE_BREAK: &str = "encode it without one: echo adds it, printf does not";

/// What is most often wrong with a URI that a program takes all the same. It is said of every one, and so tells nothing of it.
const ENCODE: &str =
    "percent-encode / ? # % @ and spaces in its user name and password (%2F, %3F), or correct this rule";

/// The longest variable that Linux passes on to a program, with its name, `=` and a zero byte (`MAX_ARG_STRLEN`).
const VARIABLE_BYTES: usize = 128 << 10;

/// One pass over the keys of one Secret, and what it found.
pub(super) struct Keys<'a> {
    evaluator: &'a Evaluator,
    budget: Budget,
    pub(super) missing: Vec<String>,
    pub(super) violations: Vec<Violation>,
    /// What is worth knowing of values that break no rule.
    pub(super) notes: Vec<String>,
    /// Keys with a rule that was given up.
    exceeded: Vec<String>,
    /// Keys whose one line ends in a line break.
    ended: Vec<String>,
}

/// Judges the keys of the Secret. `variables` are the keys that stand in the final environment of a container of a declared
/// workload, each with its longest variable.
pub(super) fn judge<'a>(
    contract: &EffectiveContract<'_>,
    facts: &ContractFacts,
    variables: &BTreeMap<String, String>,
    evaluator: &'a Evaluator,
) -> (Verdict, Keys<'a>) {
    let mut keys = Keys {
        evaluator,
        budget: Budget::new(evaluator.settings.evaluation_steps),
        missing: Vec::new(),
        violations: Vec::new(),
        notes: Vec::new(),
        exceeded: Vec::new(),
        ended: Vec::new(),
    };
    let verdict = match content(contract, facts) {
        Err(unknown) => keys.of_future(contract, facts).unwrap_or(unknown),
        Ok(secret) if evaluator.is_denied(secret) => Verdict::unknown(
            ContractReason::TypeNotPermitted,
            format!("Secrets of type {} are not evaluated by this installation", secret.type_),
        ),
        Ok(secret) => {
            for (key, variable) in variables {
                keys.representation(key, variable, secret);
            }
            for key in &contract.keys {
                keys.key(key, secret);
            }
            keys.verdict(contract)
        }
    };
    (verdict, keys)
}

/// A value that ends in a line break, without it.
fn without_line_break(value: &[u8]) -> Option<&[u8]> {
    let line = value.strip_suffix(b"\n")?;
    Some(line.strip_suffix(b"\r").unwrap_or(line))
}

impl Keys<'_> {
    /// Of a Secret that is still to be made only its keys are known: a required key that is not among them will be missing,
    /// whatever the values turn out to be.
    fn of_future(&mut self, contract: &EffectiveContract<'_>, facts: &ContractFacts) -> Option<Verdict> {
        let (keys, maker) = future_keys(facts)?;
        self.missing = missing_from(contract, keys);
        let message = format!("{}, in the {maker}", self.faults()?);
        Some(Verdict::no(ContractReason::KeysInvalid, message).advising(""))
    }

    fn key(&mut self, key: &EffectiveKey<'_>, secret: &SecretFacts) {
        let Some(name) = key.name else { return };
        let Some(value) = secret.value(name) else {
            if key.required {
                self.missing.push(name.to_owned());
            }
            return;
        };
        if value.is_empty() && key.non_empty {
            self.violation(name, ViolationRule::NonEmpty, "is empty");
            return;
        }
        if key.format == Format::None && without_line_break(value).is_some_and(|line| !line.contains(&b'\n'))
        {
            self.ended.push(name.to_owned());
        }
        self.lengths(name, key, value);
        self.content(name, key, value);
    }

    /// A variable that Linux does not take keeps the container from starting.
    fn representation(&mut self, name: &str, variable: &str, secret: &SecretFacts) {
        let Some(value) = secret.value(name) else { return };
        let wrong = if value.contains(&0) {
            "holds a zero byte, so it cannot be an environment variable"
        } else if variable.len() + "=".len() + value.len() + "\0".len() > VARIABLE_BYTES {
            "is too long for an environment variable, which has 128 KiB with its name"
        } else {
            return;
        };
        self.violation(name, ViolationRule::Representation, wrong);
    }

    fn lengths(&mut self, name: &str, key: &EffectiveKey<'_>, value: &[u8]) {
        let length = i64::try_from(value.len()).unwrap_or(i64::MAX);
        if let Some(least) = key.min_length
            && length < least
        {
            self.violation(name, ViolationRule::MinLength, &format!("has fewer than {least} bytes"));
        }
        if let Some(most) = key.max_length
            && length > most
        {
            self.violation(name, ViolationRule::MaxLength, &format!("has more than {most} bytes"));
        }
    }

    /// The rules that have to read the value.
    fn content(&mut self, name: &str, key: &EffectiveKey<'_>, value: &[u8]) {
        if key.pattern.is_none() && key.format == Format::None {
            return;
        }
        if value.len() > limits::VALUE_BYTES {
            self.exceeded.push(name.to_owned());
            return;
        }
        let line = without_line_break(value);
        if let Some(pattern) = key.pattern {
            let wrong = "does not match the rule's pattern";
            match self.matches(pattern, value) {
                Some(true) => {}
                Some(false) if line.is_some_and(|line| self.matches(pattern, line) == Some(true)) => {
                    self.line_break(name, ViolationRule::Pattern, wrong);
                }
                Some(false) => self.violation(name, ViolationRule::Pattern, wrong),
                None => self.exceeded.push(name.to_owned()),
            }
        }
        let (is_valid, wrong, remedy): (fn(&[u8]) -> bool, _, _) = match key.format {
            Format::None | Format::Unknown(_) => return,
            Format::Json => (format::json::is_valid, "is not valid JSON", ""),
            Format::Uri => (format::uri::is_valid, "is not an absolute URI", ENCODE),
            Format::Pem => (format::pem::is_valid, "is not one or more PEM blocks and nothing else", ""),
        };
        if is_valid(value) {
            return;
        }
        if line.is_some_and(is_valid) {
            self.line_break(name, ViolationRule::Format, wrong);
        } else {
            self.advise(name, ViolationRule::Format, wrong, remedy);
        }
    }

    /// Whether the pattern matches; `None` when that could not be found out within the budget.
    fn matches(&mut self, pattern: &str, value: &[u8]) -> Option<bool> {
        self.evaluator.program(pattern)?.is_match(value, &mut self.budget).ok()
    }

    /// The value would be right without the line break at its end.
    fn line_break(&mut self, key: &str, rule: ViolationRule, wrong: &str) {
        self.advise(key, rule, &format!("{wrong}: it ends in a line break"), WITHOUT_LINE_BREAK);
    }

    fn violation(&mut self, key: &str, rule: ViolationRule, wrong: &str) {
        self.advise(key, rule, wrong, rule.reason().next_step());
    }

    fn advise(&mut self, key: &str, rule: ViolationRule, wrong: &str, remedy: &'static str) {
        let text = Message { summary: format!("\"{key}\" {wrong}").into(), remedy: remedy.into() };
        self.violations.push(Violation { key: key.to_owned(), rule, text });
    }

    fn verdict(&mut self, contract: &EffectiveContract<'_>) -> Verdict {
        if let Some(faults) = self.faults() {
            return Verdict::no(ContractReason::KeysInvalid, faults).advising("");
        }
        if !self.exceeded.is_empty() {
            let keys = names(&self.exceeded);
            let message = format!(
                "The rules of {keys} could not be evaluated within the limits: 1 MiB a value, and the steps that \
                 patterns may cost"
            );
            return Verdict::unknown(ContractReason::EvaluationLimitExceeded, message);
        }
        if contract.keys.is_empty() {
            let message = "The contract declares no key rules; only the Secret's existence is asked for";
            return Verdict::yes(ContractReason::NoRules, message);
        }
        if !self.ended.is_empty() {
            let keys = names(&self.ended);
            self.notes.push(format!("a line break ends the value of {keys}; echo adds one, printf does not"));
        }
        Verdict::yes(ContractReason::RulesSatisfied, "All declared key rules are satisfied")
    }

    /// What is missing and what is broken, each with its number and the first names; none where nothing is.
    fn faults(&self) -> Option<String> {
        let mut missing: Vec<&String> = self.missing.iter().collect();
        missing.sort_unstable();
        let mut broken: Vec<&Violation> = self.violations.iter().collect();
        broken.sort_unstable();
        let missing = missing.iter().map(|key| format!("\"{key}\""));
        let broken = broken.iter().map(|violation| violation.text.summary.to_string());
        let sentences = [sentence("required key", "missing", missing), sentence("rule", "broken", broken)];
        sentences.into_iter().flatten().reduce(|missing, broken| format!("{missing}; {broken}"))
    }
}

fn names(keys: &[String]) -> String {
    listed(keys.iter().map(String::as_str), NAMES_IN_MESSAGE)
}

/// `2 required keys are missing: "a", "b"`; none without items.
fn sentence(noun: &str, state: &str, items: impl ExactSizeIterator<Item = String>) -> Option<String> {
    let verb = match items.len() {
        0 => return None,
        1 => "is",
        _ => "are",
    };
    Some(format!("{} {verb} {state}: {}", counted(items.len(), noun), first_of(items, NAMES_IN_MESSAGE)))
}
