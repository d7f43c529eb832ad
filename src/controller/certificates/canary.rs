//! Checks that the API server can reach the webhook, by sending a *canary*: a dry-run create of an Instance that the CRD
//! accepts and the webhook denies. Instances are cluster-scoped, so no namespace selector can exclude the request from the
//! webhook.

use serde_json::{Value, json};

use crate::api::{Kind, names};
use crate::cluster::request::RequestError;

/// Returns a PostgreSQLInstance that the CRD accepts but the webhook rejects. Its `hostaddr` is not a valid IP address, but
/// looks enough like one to pass the CRD's validation.
pub(super) fn object() -> Value {
    json!({
        "apiVersion": Kind::PostgreSQLInstance.api_version(),
        "kind": Kind::PostgreSQLInstance.as_str(),
        "metadata": {"name": "covenant-canary"},
        "spec": {
            "endpoint": {"host": "canary.example.com", "hostaddr": "::ffff:256.0.0.0"},
            "adminCredentialRef": {"name": "covenant-canary"},
        },
    })
}

/// Whether the webhook itself denied the test request, which proves that the API server can reach it.
pub(super) fn succeeded(answer: &Result<Value, RequestError>) -> bool {
    let denied = format!("admission webhook \"{}\" denied the request", names::CLAIM_ENTRY);
    answer.as_ref().is_err_and(|refusal| refusal.code() == Some(422) && refusal.message.contains(&denied))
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
    fn only_a_denial_by_the_webhook_counts() {
        let refusal = |code: Option<u16>, message: &str| {
            RequestError::new(code.map_or(ReadFailure::Timeout, ReadFailure::Status), message)
        };
        let denied = "admission webhook \"claim.database.ayatori.ddupan.top\" denied the request: no";
        assert!(succeeded(&Err(refusal(Some(422), denied))));
        let failed = "Internal error occurred: failed calling webhook \"claim.database.ayatori.ddupan.top\"";
        for refusal in [
            refusal(Some(500), failed),
            refusal(Some(422), "PostgreSQLInstance \"covenant-canary\" is invalid: spec.endpoint.hostaddr"),
            refusal(Some(403), denied),
            refusal(None, "no answer"),
        ] {
            assert!(!succeeded(&Err(refusal)));
        }
        assert!(!succeeded(&Ok(object())), "no webhook validated it");
    }
}
