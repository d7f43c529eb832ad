//! Names the keys for which the sync guard refused a sync. Only the ExternalSecret's Events have them: its condition just
//! says that the Secret could not be updated.

use std::collections::HashMap;

use serde_json::Value;

use super::advice::Remedy;
use super::events;
use super::subject::Subject;
use crate::api::conditions::ContractReason;
use crate::api::names::SYNC_GUARD_POLICY;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::json::text_at;
use crate::cli::server::Server;
use crate::format::shell::quote;

pub(super) fn advise(server: &Server, subjects: &mut [Subject]) {
    let mut by_namespace = HashMap::new();
    for Subject { object: contract, report, .. } in subjects {
        let Some(namespace) = &report.namespace else { continue };
        let Some(name) = EffectiveContract::of_object(contract).external_secret.and_then(|it| it.name) else {
            continue;
        };

        for problem in &mut report.problems {
            if problem.reason != ContractReason::ExternalSecretNotReady.as_str() {
                continue;
            }

            // Someone who may not list Events gets the usual advice.
            let list = || server.events_of("ExternalSecret", Some(namespace)).unwrap_or_default();
            let events = by_namespace.entry(namespace.clone()).or_insert_with(list);
            let Some(refusal) = refusal(events, name) else { continue };

            problem.faults = vec![format!("The sync guard refused ExternalSecret \"{name}\": {refusal}")];
            problem.remedy = Some(Remedy {
                step: "no key is updated until you correct the source or the contract; then, to sync at once, run",
                command: Some(format!(
                    "kubectl --namespace {} annotate --overwrite externalsecret {} force-sync=$(date +%s)",
                    quote(namespace),
                    quote(name)
                )),
                is_in_messages: false,
            });
        }
    }
}

/// Whether the Events show that the ExternalSecret `name` last failed for another cause than the guard.
pub(crate) fn has_other_cause(events: &[Value], name: &str) -> bool {
    latest_failure(events, name).is_some() && refusal(events, name).is_none()
}

fn latest_failure<'a>(events: &'a [Value], name: &str) -> Option<&'a Value> {
    let is_failure = |event: &&Value| {
        text_at(event, "/involvedObject/name") == name && text_at(event, "/type") == "Warning"
    };
    events.iter().filter(is_failure).max_by_key(|event| events::last(event))
}

/// The guard's message, if it caused the latest failure of the ExternalSecret `name`.
fn refusal<'a>(events: &'a [Value], name: &str) -> Option<&'a str> {
    let latest = latest_failure(events, name)?;
    let prefix = format!("'{SYNC_GUARD_POLICY}' denied request: ");
    let (_, refusal) = text_at(latest, "/message").split_once(prefix.as_str())?;
    Some(refusal)
}
