//! Applies the checks for implausible values to the keys that a contract covers.

use std::collections::BTreeMap;

use jiff::SignedDuration;

use super::{Guess, Keys, NAMES_IN_MESSAGE, Violation};
use crate::api::conditions::ViolationRule;
use crate::api::names::{ROTATED_AT_ANNOTATION, TENANT_SECRET_TYPE};
use crate::api::secret_contract::EffectiveContract;
use crate::api::secret_contract::effective::{EffectiveKey, Format};
use crate::rules::facts::{SecretBytes, SecretFacts};
use crate::rules::plausibility::{self, Implausible, frame, tls, without_line_break, wrapping};

/// The Secret's values that the contract covers, and that of the key `also`. A contract without keys covers all. Thousands of
/// contracts may share one Secret, so this does not walk the other keys.
fn covered<'s>(
    contract: &EffectiveContract<'_>,
    secret: &'s SecretFacts,
    also: Option<&str>,
) -> BTreeMap<&'s String, &'s SecretBytes> {
    if contract.keys.is_empty() {
        return secret.data.iter().collect();
    }
    let names = contract.keys.iter().filter_map(|key| key.name).chain(also);
    names.filter_map(|name| secret.data.get_key_value(name)).collect()
}

impl Keys<'_> {
    /// Looks for values that are probably mistakes, such as placeholders. `policy.requirePlausibleValues` decides which of
    /// them are violations. The others are notes.
    pub(super) fn plausibility(&mut self, contract: &EffectiveContract<'_>, secret: &SecretFacts) {
        let certificate = tls::evaluate(secret, self.now);
        self.changes_at(certificate.next_change);
        let mut found: BTreeMap<&str, Implausible> = certificate.implausible.into_iter().collect();
        let mut noted = self.expired_certificates(contract, secret);

        let rule_for = |name: &str| contract.keys.iter().find(|key| key.name == Some(name));
        let is_covered = |name: &str| contract.keys.is_empty() || rule_for(name).is_some();

        // In a Secret of another type, only the contract shows that the application uses these keys as a pair.
        let is_tls = frame::is_tls(secret);
        let is_pair = is_tls || (is_covered("tls.crt") && is_covered("tls.key"));
        if is_pair && !is_tls && tls::has_mismatched_key(secret) {
            found.insert("tls.key", Implausible::Mismatched);
        }

        for (name, value) in covered(contract, secret, None) {
            let rule = rule_for(name);
            if is_pair && let Some(defect) = frame::defect(secret, name) {
                found.insert(name, defect);
            } else if let Some(mistake) = self.mistake(name, rule, value.expose()) {
                found.insert(name, mistake);
            } else if frame::has_lost_line_breaks(secret, name) {
                noted.insert(name, Implausible::OneLinePem);
            } else if let Some(wrapping) = wrapping::inspect(name, value.expose())
                && !rule.is_some_and(|rule| self.has_rule_for_wrapping(rule, value.expose()))
            {
                noted.insert(name, wrapping);
            }
        }

        let policy = contract.policy.require_plausible_values;
        for (name, mistake) in found {
            // The application may read nothing of a TLS Secret but `ca.crt`.
            let is_read =
                mistake != Implausible::Mismatched || is_covered("tls.crt") || is_covered("tls.key");
            let is_unusable = is_read && mistake.is_unusable(secret.value(name).unwrap_or_default());
            if policy.unwrap_or(is_unusable) {
                noted.remove(name);
                self.violations.push(Violation::new(
                    name,
                    ViolationRule::Plausibility,
                    mistake.error(),
                    mistake.remedy(),
                ));
                continue;
            }
            noted.insert(name, mistake);
            if policy.is_none() && !matches!(mistake, Implausible::LineBreak | Implausible::CarriageReturn) {
                self.guesses.push(Guess { key: name.to_owned(), kind: mistake, is_suspect: true });
            }
        }
        self.notes = plausibility::notes(&noted, NAMES_IN_MESSAGE);

        if policy.is_none() {
            self.line_ends(contract, secret);
        }
    }

    /// Adds a guess for each text that ends in a line break, so that a later value can be compared with it.
    fn line_ends(&mut self, contract: &EffectiveContract<'_>, secret: &SecretFacts) {
        let is_delivered =
            secret.type_ == TENANT_SECRET_TYPE && secret.annotations.contains_key(ROTATED_AT_ANNOTATION);
        for (name, value) in covered(contract, secret, None) {
            let value = value.expose();
            if without_line_break(value).is_none() || str::from_utf8(value).is_err() {
                continue;
            }
            let rule = contract.keys.iter().find(|key| key.name == Some(name));
            let is_suspect = plausibility::stray_line_end(name, value).is_some()
                && !is_delivered
                && !plausibility::is_json(value)
                && !rule.is_some_and(|rule| self.has_rule_for_line_break(rule, value));
            self.guesses.push(Guess { key: name.clone(), kind: Implausible::of_line_end(value), is_suspect });
        }
    }

    /// The mistake in a text value, except for a line break that the key's rule decides about.
    fn mistake(&mut self, name: &str, rule: Option<&EffectiveKey<'_>>, value: &[u8]) -> Option<Implausible> {
        let mistake = plausibility::inspect(name, value)?;
        if matches!(mistake, Implausible::LineBreak | Implausible::CarriageReturn)
            && rule.is_some_and(|rule| self.has_rule_for_line_break(rule, value))
        {
            return None;
        }
        Some(mistake)
    }

    /// The keys without `minValidity` whose certificates have all expired. That is never a violation, because the application
    /// may not read them.
    fn expired_certificates<'s>(
        &mut self,
        contract: &EffectiveContract<'_>,
        secret: &'s SecretFacts,
    ) -> BTreeMap<&'s str, Implausible> {
        let mut expired = BTreeMap::new();
        for (name, value) in covered(contract, secret, Some("ca.crt")) {
            let is_inspected = match contract.keys.iter().find(|key| key.name == Some(name)) {
                Some(rule) => rule.min_validity.is_none(),
                None => contract.keys.is_empty() || (name == "ca.crt" && secret.type_ == "kubernetes.io/tls"),
            };
            if is_inspected && let Some(end) = tls::latest_expiry(value.expose()) {
                if self.now > end {
                    expired.insert(name.as_str(), Implausible::Expired);
                } else {
                    self.changes_at(end.checked_add(SignedDuration::from_nanos(1)).ok());
                }
            }
        }
        expired
    }

    /// Whether the contract already has a rule about a trailing line break in this value, which makes a warning redundant.
    /// Any `format` counts as such a rule. A `pattern` counts if the line break changes whether it matches.
    fn has_rule_for_line_break(&mut self, key: &EffectiveKey<'_>, value: &[u8]) -> bool {
        let line = without_line_break(value).unwrap_or(value);
        key.format != Format::None
            || key.pattern.is_some_and(|pattern| self.matches(pattern, value) != self.matches(pattern, line))
    }

    /// Whether the key has a `format`, which decides about quotes and spaces itself, or a `pattern` that asks for them. If a
    /// pattern refuses them, the note stays, because it explains the violation.
    fn has_rule_for_wrapping(&mut self, key: &EffectiveKey<'_>, value: &[u8]) -> bool {
        if key.format != Format::None {
            return true;
        }
        let Some(pattern) = key.pattern else { return false };
        self.matches(pattern, value) == Some(true)
            && self.matches(pattern, wrapping::strip(value)) == Some(false)
    }
}
