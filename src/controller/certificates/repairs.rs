//! Rate-limits the certificates controller's writes, in case another client keeps undoing them. Also reports each repair of
//! the webhook configuration.

use std::time::{Duration, Instant};

use serde_json::json;

use super::CertificatesController;
use crate::api::events::WebhookEvent;
use crate::api::names;
use crate::cluster::events::Importance;
use crate::controller::certificates::plan::{Change, Configuration, describe};

/// The size of the token bucket: how many writes are allowed in a burst.
const REPAIRS: u32 = 100;
/// How often the token bucket gains a token.
const REPAIR_EVERY: Duration = Duration::from_secs(3);

/// The action of the Event.
const ACTION: &str = "Restore";

/// A token bucket for the writes to the configuration and the Secrets.
#[derive(Default)]
pub(super) struct Repairs {
    /// When the bucket will be full again.
    full_at: Option<Instant>,
}

impl Repairs {
    /// Takes a token, or returns how long to wait for one.
    pub(super) fn take(&mut self, now: Instant) -> Result<(), Duration> {
        let full_at = self.full_at.unwrap_or(now).max(now) + REPAIR_EVERY;
        let wait = full_at.saturating_duration_since(now + REPAIRS * REPAIR_EVERY);
        if !wait.is_zero() {
            return Err(wait);
        }
        self.full_at = Some(full_at);
        Ok(())
    }
}

/// Reports which fields of the webhook configuration were restored, in an Event, the log and a metric.
pub(super) fn report(process: &CertificatesController, configuration: &Configuration, changes: &[Change]) {
    let what = describe(changes);
    tracing::warn!("certificates: the webhook configuration was changed; put back: {what}");
    for field in changes.iter().flat_map(|change| &change.fields) {
        process.metrics.configuration_repaired(field);
    }
    let object = json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": names::WEBHOOK_CONFIGURATION, "uid": configuration.version.uid},
    });
    let note = format!("the webhook configuration was changed; Covenant has restored: {what}");
    process.events.publish(&object, Importance::Warning, ACTION, WebhookEvent::DriftCorrected, &note);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repairs_are_rate_limited() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut repairs = Repairs::default();
        let at_once = (0..1000).filter(|_| repairs.take(at(60)).is_ok()).count();
        assert_eq!(at_once, 100);
        assert_eq!(repairs.take(at(61)), Err(Duration::from_secs(2)));
        assert_eq!(repairs.take(at(63)), Ok(()));
        assert_eq!(repairs.take(at(64)), Err(Duration::from_secs(2)));
        let later = (0..1000).filter(|_| repairs.take(at(10_000)).is_ok()).count();
        assert_eq!(later, 100);
    }
}
