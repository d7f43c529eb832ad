//! Suggests a kubectl command for each reason in a SecretContract's conditions. The remedy's text is defined with the reason
//! itself.

use serde_json::Value;

use super::advice::FIND_CONTROLLER;
use crate::api::conditions::ContractReason;
use crate::api::secret_contract::EffectiveContract;
use crate::format::shell::quote;

/// Returns a command that helps to diagnose or fix `reason` on the contract `object`, if there is one.
pub(super) fn command(reason: &str, object: &Value) -> Option<String> {
    use ContractReason as R;
    let contract = EffectiveContract::of_object(object);
    let namespace = object.pointer("/metadata/namespace").and_then(Value::as_str).unwrap_or("default");
    let secret = quote(contract.secret_name.unwrap_or("NAME"));
    let producer = contract.external_secret.and_then(|reference| reference.name).map(quote);
    let here = format!("kubectl --namespace {}", quote(namespace));
    let annotation = quote(contract.rotated_at());

    Some(match (ContractReason::from_word(reason)?, producer) {
        (R::SecretNotFound, None) => format!("{here} get secrets"),
        (R::ExternalSecretNotFound, _) => format!("{here} get externalsecrets"),
        (
            // If an ExternalSecret manages the Secret, suggest inspecting the ExternalSecret. A manual edit of the Secret
            // would be overwritten.
            R::SecretNotFound
            | R::KeysInvalid
            | R::TypeMismatch
            | R::ExternalSecretNotReady
            | R::ExternalSecretStale
            | R::TargetMismatch
            | R::TargetMissing
            | R::NotOwned,
            Some(producer),
        ) => format!("{here} describe externalsecret {producer}"),
        (R::KeysInvalid, None) => format!("{here} edit secret {secret}"),
        (R::APIError, _) => FIND_CONTROLLER.to_owned(),
        (R::APINotServed, _) => "kubectl api-resources --api-group external-secrets.io".to_owned(),
        (R::MaxAgeExceeded, _) => {
            format!("{here} annotate --overwrite secret {secret} {annotation}=$(date -u +%Y-%m-%dT%H:%M:%SZ)")
        }
        (R::RotationTimeMissing | R::RotationTimeInvalid | R::RotationTimeInFuture, _) => {
            // Print the placeholder TIME, because only the user knows when the Secret was rotated. Users would paste an
            // example time without changing it.
            format!("{here} annotate --overwrite secret {secret} {annotation}=TIME")
        }
        _ => return None,
    })
}
