//! Collects the makers, such as ExternalSecrets, whose status says that they cannot write their Secret.
//!
//! A condition's message may quote a Secret's value, so only its reason is kept.

use std::collections::{HashMap, HashSet};

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use crate::scan::makers::{Purpose, rows_of};
use crate::scan::{Identity, ObjectRef, items_at, word_at};

/// The maximum length of a reason that is printed.
const MAX_REASON: usize = 64;
/// The conditions that report a failure when they are False. A Certificate whose renewal fails stays Ready until it expires,
/// and reports the failure in `Issuing`.
const CONDITIONS: [&str; 3] = ["Ready", "Synced", "Issuing"];
/// How long cert-manager may work on a certificate before it counts as stuck.
const MAX_ISSUING: SignedDuration = SignedDuration::from_hours(24);

/// The makers, stores and issuers that report a failure.
#[derive(Debug, Default)]
pub(crate) struct Failures {
    reported: HashMap<Identity, Failure>,
    /// The Certificates without a status. cert-manager writes one as soon as it sees them.
    unhandled: HashSet<Identity>,
}

#[derive(Debug)]
struct Failure {
    reason: Option<String>,
    /// Whether the object is only not ready because a new certificate is on its way.
    is_in_progress: bool,
    /// The store or issuer from which a maker gets its values.
    source: Option<ObjectRef>,
}

impl Failures {
    pub(crate) fn add(&mut self, object: &Value, reference: &ObjectRef, now: Option<Timestamp>) {
        if !reports_on_its_secret(reference) && !is_source(reference) {
            return;
        }

        let conditions = || items_at(object, "/status/conditions");
        if conditions().next().is_none()
            && (reference.group(), reference.kind.as_str()) == ("cert-manager.io", "Certificate")
        {
            self.unhandled.insert(reference.identity());
        }

        let issuing = conditions()
            .find(|it| word_at(it, "/type") == Some("Issuing") && word_at(it, "/status") == Some("True"));
        let stuck = issuing.filter(|condition| {
            let since = word_at(condition, "/lastTransitionTime").and_then(|time| time.parse().ok());
            now.zip(since).is_some_and(|(now, since)| now.duration_since(since) > MAX_ISSUING)
        });

        // With server-side apply, cert-manager reports success as `Issuing=False` with the reason `Issued`.
        let is_failure = |condition: &&Value| {
            word_at(condition, "/type").is_some_and(|type_| CONDITIONS.contains(&type_))
                && word_at(condition, "/status") == Some("False")
                && word_at(condition, "/reason") != Some("Issued")
        };
        let Some(condition) = conditions().find(is_failure).or(stuck) else { return };

        let reason = word_at(condition, "/reason").filter(|reason| is_reason(reason));
        let failure = Failure {
            reason: reason.map(str::to_owned),
            is_in_progress: issuing.is_some() && stuck.is_none(),
            source: source_of(object, reference),
        };
        self.reported.insert(reference.identity(), failure);
    }

    pub(crate) fn is_unhandled(&self, maker: &ObjectRef) -> bool {
        self.unhandled.contains(&maker.identity())
    }

    pub(crate) fn is_in_progress(&self, maker: &ObjectRef) -> bool {
        self.reported.get(&maker.identity()).is_some_and(|failure| failure.is_in_progress)
    }

    /// Says why `maker` fails, as far as the statuses in the cluster show. `None` if it reports no failure.
    pub(crate) fn cause(&self, maker: &ObjectRef) -> Option<String> {
        let failure = self.reported.get(&maker.identity())?;
        let failing_source =
            failure.source.as_ref().and_then(|source| Some((source, self.reported.get(&source.identity())?)));

        let advice = match failing_source {
            Some((source, Failure { reason: Some(reason), .. })) => {
                format!("{source} is not Ready ({reason}); repair that first")
            }
            Some((source, _)) => format!("{source} is not Ready; repair that first"),
            None if maker.kind == "SealedSecret" => {
                "usually it cannot be decrypted, because it was sealed for another \
                name, namespace, scope or cluster; its status has the details"
                    .to_owned()
            }
            None => "its status has the details".to_owned(),
        };

        Some(match &failure.reason {
            Some(reason) => format!("the reason is {reason}; {advice}"),
            None => advice,
        })
    }
}

/// Whether the object exists only to write a Secret. For a kind without a row in the table, its name decides.
fn reports_on_its_secret(object: &ObjectRef) -> bool {
    rows_of(&object.kind).any(|row| row.purpose == Purpose::Secret) || object.kind.ends_with("Secret")
}

fn is_source(object: &ObjectRef) -> bool {
    matches!(object.kind.as_str(), "SecretStore" | "ClusterSecretStore" | "Issuer" | "ClusterIssuer")
}

/// Whether `text` is one word in CamelCase, as the API conventions demand. Not every controller follows them.
fn is_reason(text: &str) -> bool {
    text.len() <= MAX_REASON
        && text.starts_with(|first: char| first.is_ascii_uppercase())
        && text.chars().all(|letter| letter.is_ascii_alphabetic())
}

fn source_of(object: &Value, maker: &ObjectRef) -> Option<ObjectRef> {
    let (field, default_kind) = match maker.kind.as_str() {
        "ExternalSecret" => ("/spec/secretStoreRef", "SecretStore"),
        "Certificate" => ("/spec/issuerRef", "Issuer"),
        _ => return None,
    };
    let source = object.pointer(field)?;
    let kind = word_at(source, "/kind").unwrap_or(default_kind);
    let namespace = if kind.starts_with("Cluster") { "" } else { &maker.namespace };

    Some(ObjectRef {
        namespace: namespace.to_owned(),
        kind: kind.to_owned(),
        name: word_at(source, "/name")?.to_owned(),
        ..maker.clone()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_failure_counts_only_for_a_kind_that_exists_to_write_a_secret() {
        let status = json!({"conditions": [{"type": "Ready", "status": "False"}]});
        for (api_version, kind, counts) in [
            ("secrets.hashicorp.com/v1beta1", "HCPVaultSecretsApp", true),
            ("onepassword.com/v1", "OnePasswordItem", true),
            ("example.com/v1", "CloudSecret", true),
            ("postgresql.cnpg.io/v1", "Cluster", false),
            ("gateway.networking.k8s.io/v1", "Gateway", false),
        ] {
            let object = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "web"}, "status": status});
            let reference = ObjectRef::new(&object, "shop", 0);

            let mut failures = Failures::default();
            failures.add(&object, &reference, None);

            assert_eq!(failures.cause(&reference).is_some(), counts, "{kind}");
        }
    }
}
