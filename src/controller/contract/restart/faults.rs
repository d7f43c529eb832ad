//! Records which keys of the Secret have become faulty, and when. A fault blocks a restart only while Pods from before that
//! time remain, because newer Pods have nothing left to lose.

use std::collections::BTreeSet;

use super::keys::{self, Keys};
use crate::api::secret_contract::{Content, limits};
use crate::rules::facts::SecretFacts;
use crate::rules::secret_contract::state::Report;

/// Updates `faultyKeys` and `faultTime` in `content`.
pub(super) fn record(content: &mut Content, secret: &SecretFacts, report: &Report) {
    let mut faulty: BTreeSet<&str> = keys::emptied(secret, content);
    faulty.extend(removed(secret, content));
    faulty.extend(report.missing_keys.iter().map(String::as_str));
    faulty.extend(report.violations.iter().map(|violation| violation.key.as_str()));
    let has_grown = faulty.iter().any(|key| content.faulty_keys.iter().all(|known| known != key));
    content.faulty_keys = faulty.into_iter().take(limits::KEYS).map(str::to_owned).collect();
    if content.faulty_keys.is_empty() {
        content.fault_time = None;
    } else if has_grown {
        content.fault_time = content.changed_time.max(content.ignored_changed_time);
    }
}

/// The keys that Pods have taken through `envFrom`, and that the Secret no longer has.
pub(super) fn removed<'a>(secret: &SecretFacts, content: &'a Content) -> impl Iterator<Item = &'a str> {
    content.env_from_keys.iter().map(String::as_str).filter(|key| secret.value(key).is_none())
}

/// Records that all Pods run with the emptied keys and without the removed ones, so that these block no later restart.
pub(super) fn accept_losses(content: &mut Content, secret: &SecretFacts) {
    content.empty_keys = Keys::recorded(content).harmlessly_empty(secret, None);
    content.env_from_keys.retain(|key| secret.value(key).is_some());
}

/// Records that Pods have taken the Secret's current keys through `envFrom`.
pub(super) fn add_taken_keys(content: &mut Content, secret: &SecretFacts) {
    let keys: BTreeSet<&String> = content.env_from_keys.iter().chain(secret.data.keys()).collect();
    // The status has no room for more names.
    content.env_from_keys =
        if keys.len() > limits::KEYS { Vec::new() } else { keys.into_iter().cloned().collect() };
}
