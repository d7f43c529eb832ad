//! Maintains the metric `covenant_certificate_trust`, which reports whether the `caBundle`s in the
//! ValidatingWebhookConfiguration trust the webhook's current serving certificate.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use kube::Client;
use serde_json::Value;

use super::metrics::Metrics;
use crate::api::{names, raw};
use crate::cluster::objects::{self, WEBHOOK_CONFIGURATIONS};
use crate::pki::{Certificate, ServingPair};
use crate::process::clock;
use crate::rules::facts::Lookup;

const STATES: [&str; 4] = ["trusted", "untrusted", "unregistered", "unknown"];

/// Checks the serving certificate against the `caBundle`s in the ValidatingWebhookConfiguration.
pub(super) struct Trust {
    client: Client,
    metrics: Metrics,
    /// The result of the previous check. Checks that ran without a certificate are not stored.
    seen: Option<State>,
    /// The state that was logged last, kept to avoid logging it again.
    logged: Option<State>,
}

/// One of [`STATES`], and an explanation. The explanation is empty for "trusted".
type State = (&'static str, String);

impl Trust {
    /// The only permission that `client` needs is `get` on Covenant's ValidatingWebhookConfiguration.
    pub(super) const fn new(client: Client, metrics: Metrics) -> Self {
        Self { client, metrics, seen: None, logged: None }
    }

    /// Checks whether API servers trust the certificate in `pair`, updates the metric, and logs the result if it changed.
    pub(super) async fn check(&mut self, pair: Option<&ServingPair>, service_name: &str) {
        let registered =
            objects::read(&self.client, WEBHOOK_CONFIGURATIONS, names::WEBHOOK_CONFIGURATION).await;
        let found = match (registered, pair) {
            (Lookup::Found(configuration), Some(pair)) => {
                trust(&configuration, pair, service_name, clock::now())
            }
            (Lookup::Found(_), None) => ("unknown", "there is no certificate yet".to_owned()),
            (Lookup::Absent, _) => ("unregistered", "there is no webhook configuration".to_owned()),
            (Lookup::Forbidden, _) => {
                ("unknown", "the webhook's account may not get it; apply manifests/rbac".to_owned())
            }
            (Lookup::Failed(failure), _) => ("unknown", failure.to_string()),
            (Lookup::NotServed | Lookup::NotInInput, _) => {
                ("unknown", "the API server does not serve it".to_owned())
            }
        };

        for state in STATES {
            let labels = [("state", state)];
            self.metrics.certificate_trust.get_or_create(&labels).set(i64::from(state == found.0));
        }

        // Warn only if two checks in a row find the same problem. During installation, `caBundle` is set shortly after the
        // certificate is issued, so a single bad result is normal.
        let is_repeated = pair.is_some() && self.seen.replace(found.clone()).as_ref() == Some(&found);
        if (is_repeated || found.0 == "trusted") && self.logged.as_ref() != Some(&found) {
            let (state, reason) = &found;
            if *state == "trusted" {
                tracing::info!("API servers trust the certificate in use");
            } else {
                tracing::warn!(
                    error = reason,
                    "cannot confirm that API servers trust the certificate in use: {state}"
                );
            }
            self.logged = Some(found);
        }
    }
}

/// Checks that the `caBundle` of each of Covenant's webhooks in `configuration` trusts the certificate in `pair`.
fn trust(configuration: &Value, pair: &ServingPair, service_name: &str, now: Timestamp) -> State {
    let mut entries = 0;
    for entry in raw::items(Some(configuration), "webhooks").map(|item| item.value) {
        let Some(name) = raw::text(Some(entry), "name").filter(|name| names::WEBHOOK_ENTRIES.contains(name))
        else {
            continue;
        };
        entries += 1;

        let config = raw::object(Some(entry), "clientConfig");
        let bundle = STANDARD.decode(raw::text(config, "caBundle").unwrap_or_default()).unwrap_or_default();
        let cas = Certificate::all_in(&bundle);
        // If a webhook has a `url` and no `caBundle`, the API server uses its system's root CAs. Assume that those trust the
        // certificate.
        let is_by_url = cas.is_empty() && raw::text(config, "url").is_some();
        if !is_by_url && !cas.iter().any(|each| each.vouches_for(pair.chain(), service_name, now)) {
            return ("untrusted", format!("caBundle of {name:?} does not trust the certificate in use"));
        }
    }

    match entries {
        0 => ("unregistered", "the webhook configuration has none of Covenant's webhooks".to_owned()),
        _ => ("trusted", String::new()),
    }
}

#[cfg(test)]
mod tests {
    use jiff::SignedDuration;
    use serde_json::json;

    use super::*;
    use crate::pki::{Authority, LeafRequest, Places};

    #[test]
    fn every_entry_has_to_trust_the_certificate() {
        let (name, now) = ("covenant-webhook.covenant-system.svc", clock::now());
        let hour = SignedDuration::from_hours(1);
        let [ours, other] =
            ["ours", "other"].map(|name| Authority::new(name, now - hour, now + hour).unwrap());
        let pair = ours.issue(LeafRequest::serving(name, now - hour, now + hour).dns_name(name)).unwrap();
        let places = Places { certificate: String::new(), key: String::new() };
        let pair =
            ServingPair::from_pem(pair.cert_pem.as_bytes(), pair.key_pem.pem().as_bytes(), &places).unwrap();

        let state = |bundles: [&str; 3], url: Option<&str>, now| {
            let entries = names::WEBHOOK_ENTRIES.into_iter().zip(bundles);
            let webhooks: Vec<Value> = entries
                .map(|(name, bundle)| {
                    json!({"name": name, "clientConfig": {"caBundle": STANDARD.encode(bundle), "url": url}})
                })
                .collect();
            trust(&json!({"webhooks": webhooks}), &pair, name, now).0
        };

        let (ours, other) = (ours.cert_pem(), other.cert_pem());
        let both = format!("{other}{ours}");
        assert_eq!(state([&ours, &both, &ours], None, now), "trusted");
        assert_eq!(state([&ours, &other, &ours], None, now), "untrusted");
        assert_eq!(state([&ours, "", &ours], None, now), "untrusted");
        assert_eq!(state([&ours; 3], None, now + hour * 2), "untrusted", "it has expired");
        assert_eq!(state([""; 3], Some("https://covenant.example.com/validate"), now), "trusted");

        let foreign = json!({"webhooks": [{"name": "other.example.com"}]});
        assert_eq!(trust(&foreign, &pair, name, now).0, "unregistered");
    }
}
