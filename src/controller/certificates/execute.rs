//! Carries out the step that the planner chose: generates keys and certificates if needed, and sends one API request.

use serde_json::json;

use super::observe::{CERTIFICATE, FORMER_UNTIL, KEY, NEXT_CERTIFICATE, NEXT_KEY, Stored, TRUSTED};
use super::{CertificatesController, canary};
use crate::api::names;
use crate::cluster::objects::{self, MUTATING_WEBHOOK_CONFIGURATIONS, WEBHOOK_CONFIGURATIONS};
use crate::cluster::request::RequestError;
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::controller::certificates::plan::{Former, Step, Validity};
use crate::pki::{self, Authority, LeafRequest};
use crate::rules::facts::ReadFailure;

/// The result of a step.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Done,
    /// The object was changed or deleted after it was read, so it must be read again.
    Conflict,
    /// The test request did not get the expected denial from the webhook. The string says what happened instead.
    CanaryFailed(String),
    /// The step failed, or its request got no response. The string is the error message.
    Failed(String),
}

impl Outcome {
    /// The label value for this outcome in the metric that counts certificate steps.
    pub(super) const fn as_str(&self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Conflict => "overtaken",
            Self::CanaryFailed(_) => "not-back",
            Self::Failed(_) => "failed",
        }
    }
}

impl CertificatesController {
    /// Executes a step. `stored` holds the Secrets as this reconcile read them; a write fails if its Secret has changed
    /// since.
    pub(super) async fn execute(&self, step: &Step, stored: Option<&Stored>) -> Result<Outcome, pki::Error> {
        Ok(match (step, stored) {
            (Step::Idle, _) => Outcome::Done,
            (Step::SendCanary, _) => self.send_canary().await,
            (Step::ApplyConfiguration(wanted, _), _) => {
                let name = names::WEBHOOK_CONFIGURATION;
                let patch = json!(wanted);
                // Use a merge patch, because server-side apply cannot remove fields that another client added.
                written(objects::merge(&self.client, WEBHOOK_CONFIGURATIONS, name, &patch).await.map(drop))
            }
            (Step::ApplyInjectionBundle(wanted), _) => {
                let path = MUTATING_WEBHOOK_CONFIGURATIONS;
                let name = names::WEBHOOK_CONFIGURATION;
                written(objects::merge(&self.client, path, name, &json!(wanted)).await.map(drop))
            }
            // This arm is never reached. The steps below need `stored`, and the planner chooses them only if both Secrets
            // were read.
            (_, None) => Outcome::Conflict,
            (Step::MakeAuthority(validity, former), Some(stored)) => {
                let ca = make_ca(*validity)?;
                let pem = ca.cert_pem();
                let key = ca.key_pem();
                self.store_ca(&stored.ca, pem.as_bytes(), key.pem().as_bytes(), former).await
            }
            (Step::AnnounceAuthority(validity), Some(stored)) => {
                let ca = make_ca(*validity)?;
                let pem = ca.cert_pem();
                let key = ca.key_pem();
                let changes =
                    [(NEXT_CERTIFICATE, Some(pem.as_bytes())), (NEXT_KEY, Some(key.pem().as_bytes()))];
                written(stored_secret::replace(&self.client, &stored.ca, &changes).await)
            }
            (Step::PromoteAuthority(former), Some(stored)) => {
                self.store_ca_from(&stored.ca, NEXT_CERTIFICATE, NEXT_KEY, former).await
            }
            (Step::RecordAuthorities(former), Some(stored)) => {
                self.store_ca_from(&stored.ca, CERTIFICATE, KEY, former).await
            }
            (Step::IssueLeaf(validity), Some(stored)) => self.issue(stored, *validity).await?,
        })
    }

    async fn send_canary(&self) -> Outcome {
        match canary::send(&self.client, &self.metrics).await {
            Ok(()) => Outcome::Done,
            Err(reason) => Outcome::CanaryFailed(reason),
        }
    }

    /// Rewrites the CA Secret, with a CA that the Secret already holds as the signing CA. `cert` and `key` are the Secret
    /// keys to take that CA from, such as `ca-next.crt` and `ca-next.key`.
    async fn store_ca_from(&self, stored: &StoredSecret, cert: &str, key: &str, former: &Former) -> Outcome {
        let value = |key| stored.value(key).unwrap_or_default();
        // Normalize the PEM, so that equal certificates have equal text.
        let pem = pki::Certificate::all_in(value(cert)).first().map(pki::Certificate::pem);
        self.store_ca(stored, pem.unwrap_or_default().as_bytes(), value(key), former).await
    }

    /// Writes the CA Secret: the signing CA, the former CAs, and the time until which they stay trusted. If the signing key
    /// changes, this also clears `ca-next.crt` and `ca-next.key`.
    async fn store_ca(
        &self,
        stored: &StoredSecret,
        cert_pem: &[u8],
        key_pem: &[u8],
        former: &Former,
    ) -> Outcome {
        let mut trusted: Vec<u8> = former.authorities.iter().flat_map(|one| one.pem.bytes()).collect();
        trusted.extend_from_slice(cert_pem);
        let until = former.until.map(|until| until.to_string());
        let mut changes = vec![
            (CERTIFICATE, Some(cert_pem)),
            (KEY, Some(key_pem)),
            (TRUSTED, Some(trusted.as_slice())),
            (FORMER_UNTIL, until.as_ref().map(String::as_bytes)),
        ];
        if stored.value(KEY) != Some(key_pem) {
            changes.extend([(NEXT_CERTIFICATE, None), (NEXT_KEY, None)]);
        }
        written(stored_secret::replace(&self.client, stored, &changes).await)
    }

    async fn issue(&self, stored: &Stored, validity: Validity) -> Result<Outcome, pki::Error> {
        let value = |key| stored.ca.value(key).unwrap_or_default();
        let ca = Authority::from_pem(value(CERTIFICATE), value(KEY))?;
        let name = &names::webhook_host(&self.namespace);
        let request = LeafRequest::serving(name, validity.not_before, validity.not_after)
            .dns_name(name)
            .dns_name(&format!("{name}.cluster.local"));
        let pair = ca.issue(request)?;

        let issuer = ca.cert_pem();
        let changes = [
            (CERTIFICATE, Some(pair.cert_pem.as_bytes())),
            (KEY, Some(pair.key_pem.pem().as_bytes())),
            (TRUSTED, Some(issuer.as_bytes())),
        ];
        Ok(written(stored_secret::replace(&self.client, &stored.leaf, &changes).await))
    }
}

fn make_ca(validity: Validity) -> Result<Authority, pki::Error> {
    Authority::new(names::AUTHORITY_SECRET, validity.not_before, validity.not_after)
}

fn written(result: Result<(), RequestError>) -> Outcome {
    match result {
        Ok(()) => Outcome::Done,
        Err(RequestError { failure: ReadFailure::Status(404 | 409), .. }) => Outcome::Conflict,
        Err(refusal) => Outcome::Failed(refusal.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn write_errors_map_to_outcomes() {
        let refused = |failure| Err(RequestError::new(failure, "no"));
        assert_eq!(written(Ok(())), Outcome::Done);
        assert_eq!(written(refused(ReadFailure::Status(409))), Outcome::Conflict);
        assert_eq!(written(refused(ReadFailure::Status(422))), Outcome::Failed("no (422)".into()));
        assert_eq!(written(refused(ReadFailure::Timeout)), Outcome::Failed("no".into()));
    }
}
