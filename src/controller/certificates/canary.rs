//! The canary: an Instance that the CRD accepts and the webhook refuses, created as a dry run. Whether it comes
//! back refused by the webhook tells whether API servers get an answer from there. It is cluster-scoped, so that no
//! namespace can hide it.

use serde_json::{Value, json};

use crate::api::{Kind, names};
use crate::cluster::request::RequestError;

/// What is asked for. Its address has the form of a mapped one, which is all that the CRD checks.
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

/// Whether it was the webhook that answered, and it refused.
pub(super) fn came_back(answer: &Result<Value, RequestError>) -> bool {
    let denied = format!("admission webhook \"{}\" denied the request", names::CLAIM_ENTRY);
    answer.as_ref().is_err_and(|refusal| refusal.code() == Some(422) && refusal.message.contains(&denied))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::facts::ReadFailure;
    use crate::rules::{self, Installation};

    #[test]
    fn the_rules_refuse_it() {
        let findings = rules::shape(Kind::PostgreSQLInstance, &object(), &Installation::default());
        let fields: Vec<String> = findings.errors().map(|finding| finding.field.to_string()).collect();
        assert_eq!(fields, ["spec.endpoint.hostaddr"]);
    }

    #[test]
    fn only_a_refusal_of_the_webhook_itself_counts() {
        let refusal = |code: Option<u16>, message: &str| {
            RequestError::new(code.map_or(ReadFailure::Timeout, ReadFailure::Status), message)
        };
        let denied = "admission webhook \"claim.database.ayatori.ddupan.top\" denied the request: no";
        assert!(came_back(&Err(refusal(Some(422), denied))));
        let failed = "Internal error occurred: failed calling webhook \"claim.database.ayatori.ddupan.top\"";
        for refusal in [
            refusal(Some(500), failed),
            refusal(Some(422), "PostgreSQLInstance \"covenant-canary\" is invalid: spec.endpoint.hostaddr"),
            refusal(Some(403), denied),
            refusal(None, "no answer"),
        ] {
            assert!(!came_back(&Err(refusal)));
        }
        assert!(!came_back(&Ok(object())), "no webhook validated it");
    }
}
