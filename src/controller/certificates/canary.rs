//! Checks that the API server can reach the webhook, by sending a *canary*: a dry-run create of an Instance that the CRD
//! accepts and the webhook denies. Instances are cluster-scoped, so no namespace selector can exclude the request from the
//! webhook.

use std::time::Duration;

use kube::Client;
use serde_json::{Value, json};

use crate::api::{Kind, names};
use crate::cluster::objects;
use crate::cluster::request::RequestError;
use crate::controller::metrics::Metrics;

/// The pause between two routine canaries.
const INTERVAL: Duration = Duration::from_mins(1);

/// What the answer to a canary shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reachability {
    /// The webhook itself denied the request.
    Reached,
    /// The API server says that it cannot call the webhook.
    Unreachable,
    /// Something else refused the request, nothing did, or no answer came.
    Unknown,
}

impl Reachability {
    const ALL: [Self; 3] = [Self::Reached, Self::Unreachable, Self::Unknown];

    /// The API server names the webhook only in its message.
    fn of(answer: &Result<Value, RequestError>) -> Self {
        let Err(refusal) = answer else { return Self::Unknown };
        let denied = format!("admission webhook \"{}\" denied the request", names::CLAIM_ENTRY);
        let failed = format!("failed calling webhook \"{}\"", names::CLAIM_ENTRY);
        match refusal.code() {
            Some(422) if refusal.message.contains(&denied) => Self::Reached,
            Some(500) if refusal.message.contains(&failed) => Self::Unreachable,
            _ => Self::Unknown,
        }
    }

    const fn as_str(self) -> &'static str {
        match self {
            Self::Reached => "reached",
            Self::Unreachable => "unreachable",
            Self::Unknown => "unknown",
        }
    }
}

/// Sends a canary, and records the result in the metrics. Unless it reached the webhook, returns what happened instead.
pub(super) async fn send(client: &Client, metrics: &Metrics) -> Result<(), String> {
    let path = objects::collection(Kind::PostgreSQLInstance, None);
    let answer = objects::create(client, &path, &object(), true).await;
    let reachability = Reachability::of(&answer);
    for state in Reachability::ALL {
        metrics.test_request(state.as_str(), state == reachability);
    }
    if reachability == Reachability::Reached {
        return Ok(());
    }
    Err(match answer {
        Ok(_) => "the webhook did not answer".to_owned(),
        Err(refusal) => refusal.to_string(),
    })
}

/// Repeats the canary for the alerts. The planner never sees these results, so a lost request changes nothing in the
/// cluster. Never returns.
pub(super) async fn repeat(client: Client, metrics: Metrics) {
    let mut has_failed = false;
    loop {
        tokio::time::sleep(INTERVAL).await;
        let result = send(&client, &metrics).await;
        match (&result, has_failed) {
            (Err(error), false) => {
                tracing::warn!(error, "certificates: the test request does not reach the webhook");
            }
            (Ok(()), true) => tracing::info!("certificates: the test request reaches the webhook again"),
            _ => {}
        }
        has_failed = result.is_err();
    }
}

/// Returns a PostgreSQLInstance that the CRD accepts but the webhook rejects. Its `hostaddr` is not a valid IP address, but
/// looks enough like one to pass the CRD's validation.
fn object() -> Value {
    json!({
        "apiVersion": Kind::PostgreSQLInstance.api_version(),
        "kind": Kind::PostgreSQLInstance.as_str(),
        "metadata": {"name": names::CANARY},
        "spec": {
            "endpoint": {"host": "canary.example.com", "hostaddr": "::ffff:256.0.0.0"},
            "adminCredentialRef": {"name": names::CANARY},
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::facts::ReadFailure;
    use crate::rules::{self, Installation};

    #[test]
    fn canary_fails_validation() {
        let findings = rules::shape(Kind::PostgreSQLInstance, &object(), &Installation::default());
        let fields: Vec<String> = findings.errors().map(|finding| finding.field.to_string()).collect();
        assert_eq!(fields, ["spec.endpoint.hostaddr"]);
    }

    #[test]
    fn only_an_answer_about_this_webhook_counts() {
        let refusal = |code: Option<u16>, message: &str| {
            RequestError::new(code.map_or(ReadFailure::Timeout, ReadFailure::Status), message)
        };
        let denied = "admission webhook \"claim.database.ayatori.ddupan.top\" denied the request: no";
        assert_eq!(Reachability::of(&Err(refusal(Some(422), denied))), Reachability::Reached);

        let failed = "Internal error occurred: failed calling webhook \"claim.database.ayatori.ddupan.top\"";
        assert_eq!(Reachability::of(&Err(refusal(Some(500), failed))), Reachability::Unreachable);

        for refusal in [
            refusal(Some(500), "Internal error occurred: failed calling webhook \"policy.example.com\""),
            refusal(Some(422), "PostgreSQLInstance \"covenant-canary\" is invalid: spec.endpoint.hostaddr"),
            refusal(Some(403), denied),
            refusal(None, "no answer"),
        ] {
            assert_eq!(Reachability::of(&Err(refusal)), Reachability::Unknown);
        }
        assert_eq!(Reachability::of(&Ok(object())), Reachability::Unknown, "no webhook validated it");
    }
}
