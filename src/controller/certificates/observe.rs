//! Reads the webhook configurations and the certificate Secrets for a reconcile. Private keys are validated here, and are
//! never passed to the planner.

use jiff::Timestamp;
use kube::Client;
use serde::Deserialize;

use crate::api::names;
use crate::cluster::objects::{self, MUTATING_WEBHOOK_CONFIGURATIONS, WEBHOOK_CONFIGURATIONS};
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::controller::certificates::plan::{
    CaSecret, Certificate, Configuration, Entry, Injection, Leaf, Memory, Secrets,
};
use crate::pki::{self, Authority, Places, ServingPair};
use crate::rules::facts::Lookup;

/// The Secret entry with the certificate: the signing CA in the CA Secret, the serving chain in the webhook's Secret.
pub(super) const CERTIFICATE: &str = "tls.crt";
/// The Secret entry with the private key for `tls.crt`.
pub(super) const KEY: &str = "tls.key";
/// The Secret entry with the certificates of all trusted CAs.
pub(super) const TRUSTED: &str = "ca.crt";
/// The Secret entry with the CA that will sign after the current CA rotation.
pub(super) const NEXT_CERTIFICATE: &str = "ca-next.crt";
/// The Secret entry with the private key for `ca-next.crt`.
pub(super) const NEXT_KEY: &str = "ca-next.key";
/// The Secret entry with the time (RFC 3339) until which replaced CAs stay trusted.
pub(super) const FORMER_UNTIL: &str = "ca-former-until";

/// The CA Secret and the webhook's TLS Secret as they were read, including their private keys.
pub(super) struct Stored {
    pub(super) ca: StoredSecret,
    pub(super) leaf: StoredSecret,
}

/// The webhook entries from the manifest in `manifests/webhook`, with their Service moved to `namespace`.
pub(super) fn shipped(namespace: &str) -> Vec<Entry> {
    #[derive(Default, Deserialize)]
    struct Manifest {
        webhooks: Vec<Entry>,
    }
    let text = include_str!("../../../manifests/webhook/validating-webhook-configuration.yaml");
    // The fallback to an empty list is never used: a test checks that the embedded manifest parses.
    let manifest: Manifest = serde_saphyr::from_str(text).unwrap_or_default();
    manifest.webhooks.into_iter().map(|entry| entry.in_namespace(namespace)).collect()
}

/// Reads the ValidatingWebhookConfiguration. Resets `memory` if the object does not exist, but not if the read fails.
pub(super) async fn configuration(
    client: &Client,
    memory: &mut Memory,
    problems: &mut Vec<String>,
) -> Option<Configuration> {
    let read = objects::read(client, WEBHOOK_CONFIGURATIONS, names::WEBHOOK_CONFIGURATION).await;
    if matches!(read, Lookup::Absent) {
        *memory = Memory::default();
    }
    let what = format!("ValidatingWebhookConfiguration {:?}", names::WEBHOOK_CONFIGURATION);
    let absent = "so that the webhook is not called; apply the manifests of this installation again";
    let configuration = serde_json::from_value(found(read, &what, absent, problems)?);
    configuration.inspect_err(|error| problems.push(format!("{what} cannot be read: {error}"))).ok()
}

/// Reads the MutatingWebhookConfiguration that injects variables into Pods.
pub(super) async fn injection(client: &Client, problems: &mut Vec<String>) -> Injection {
    let read = objects::read(client, MUTATING_WEBHOOK_CONFIGURATIONS, names::WEBHOOK_CONFIGURATION).await;
    let otherwise = match read {
        Lookup::Absent => return Injection::Absent,
        // An older ClusterRole may lack this permission. Treat the object as absent, so that CA rotation is not blocked.
        Lookup::Forbidden => Injection::Absent,
        _ => Injection::Unread,
    };
    let what = format!("MutatingWebhookConfiguration {:?}", names::WEBHOOK_CONFIGURATION);
    let configuration =
        found(read, &what, "", problems).and_then(|object| serde_json::from_value(object).ok());
    configuration.map_or(otherwise, Injection::Found)
}

impl Stored {
    /// Reads the CA Secret and the webhook's TLS Secret. If either cannot be read, adds to `problems` and returns `None`.
    pub(super) async fn read(client: &Client, namespace: &str, problems: &mut Vec<String>) -> Option<Self> {
        let ca = secret(client, namespace, names::AUTHORITY_SECRET, problems).await;
        let leaf = secret(client, namespace, names::WEBHOOK_SECRET, problems).await;
        Some(Self { ca: ca?, leaf: leaf? })
    }

    /// Parses the Secrets for the planner. The serving certificate must be valid for the host `name`. Its issuer is looked
    /// up in the CA Secret and in the `caBundle`s of `configuration`.
    pub(super) fn parse(&self, name: &str, configuration: Option<&Configuration>, now: Timestamp) -> Secrets {
        let stored =
            [CERTIFICATE, TRUSTED, NEXT_CERTIFICATE].map(|key| self.ca.value(key).unwrap_or_default());
        let bundles = configuration.into_iter().flat_map(Configuration::bundles);
        let known: Vec<_> = stored.into_iter().chain(bundles).flat_map(pki::Certificate::all_in).collect();
        Secrets { authority: ca_of(&self.ca), leaf: leaf_of(&self.leaf, name, &known, now) }
    }
}

async fn secret(
    client: &Client,
    namespace: &str,
    name: &str,
    problems: &mut Vec<String>,
) -> Option<StoredSecret> {
    let absent = "and no certificate can be stored; apply manifests/rbac/certificates";
    found(stored_secret::read(client, namespace, name).await, &format!("Secret {name:?}"), absent, problems)
}

/// Returns the object if the lookup found it. Otherwise adds a message to `problems`: `what` names the object, and `absent`
/// is the advice for when it does not exist.
fn found<T>(lookup: Lookup<T>, what: &str, absent: &str, problems: &mut Vec<String>) -> Option<T> {
    let unread = |reason: &str| format!("{what} cannot be read: {reason}");
    problems.push(match lookup {
        Lookup::Found(found) => return Some(found),
        Lookup::Absent => format!("{what} does not exist, {absent}"),
        Lookup::Forbidden => unread("the controller's account may not get it; apply manifests/rbac"),
        Lookup::Failed(failure) => unread(&failure.to_string()),
        Lookup::NotServed | Lookup::NotInInput => unread("the API server does not serve it"),
    });
    None
}

fn certificate(certificate: &pki::Certificate) -> Certificate {
    Certificate {
        pem: certificate.pem(),
        not_before: certificate.not_before,
        not_after: certificate.not_after,
    }
}

fn ca_of(secret: &StoredSecret) -> CaSecret {
    let value = |key| secret.value(key).unwrap_or_default();
    let until = std::str::from_utf8(value(FORMER_UNTIL)).ok().and_then(|text| text.parse().ok());
    CaSecret {
        signing: parse_ca(value(CERTIFICATE), value(KEY)),
        announced: parse_ca(value(NEXT_CERTIFICATE), value(NEXT_KEY)),
        trusted: pki::Certificate::all_in(value(TRUSTED)).iter().map(certificate).collect(),
        former_until: until,
    }
}

/// The CA certificate, if the certificate and key form a valid CA.
fn parse_ca(cert_pem: &[u8], key_pem: &[u8]) -> Option<Certificate> {
    let ca = Authority::from_pem(cert_pem, key_pem).ok()?;
    pki::Certificate::all_in(ca.cert_pem().as_bytes()).first().map(certificate)
}

fn leaf_of(secret: &StoredSecret, name: &str, known: &[pki::Certificate], now: Timestamp) -> Option<Leaf> {
    let places = Places { certificate: CERTIFICATE.to_owned(), key: KEY.to_owned() };
    let value = |key| secret.value(key).unwrap_or_default();
    let pair = ServingPair::from_pem(value(CERTIFICATE), value(KEY), &places).ok()?;
    // Check only the host name here; the planner checks the expiry. Passing `not_after` as the current time keeps `check`
    // from rejecting an expired certificate.
    pair.check(name, pair.not_after).ok()?;
    let issuer = known.iter().find(|one| one.may_sign && one.vouches_for(pair.chain(), name, now));
    Some(Leaf { not_before: pair.not_before, not_after: pair.not_after, issuer: issuer.map(certificate) })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn read_errors_are_reported_and_only_not_found_resets_memory() {
        for (code, error) in [(404, "does not exist, "), (403, "cannot be read: "), (503, "cannot be read: ")]
        {
            let service = tower::service_fn(move |_| async move {
                let status = br#"{"details":{"name":"x"}}"#.to_vec();
                http::Response::builder().status(code).body(kube::client::Body::from(status))
            });
            let (client, mut problems) = (Client::new(service, "n"), Vec::new());
            let mut memory = Memory::default();
            memory.canary_came_back();

            assert!(configuration(&client, &mut memory, &mut problems).await.is_none());
            assert_eq!(memory == Memory::default(), code == 404);

            assert!(Stored::read(&client, "n", &mut problems).await.is_none());
            assert!(problems[0].starts_with(&format!("ValidatingWebhookConfiguration \"covenant\" {error}")));
            assert!(problems[1].starts_with(&format!("Secret \"covenant-webhook-ca\" {error}")));
            assert_eq!(problems.len(), 3);

            assert_eq!(injection(&client, &mut problems).await == Injection::Unread, code == 503);
            assert_eq!(problems.len(), if code == 404 { 3 } else { 4 });
        }
    }

    #[test]
    fn a_damaged_next_ca_reads_as_none() {
        let secret = json!({"metadata": {"uid": "u", "resourceVersion": "7"},
            "data": {NEXT_CERTIFICATE: "aGVsbG8=", NEXT_KEY: "aGVsbG8="}});
        let secret = StoredSecret::of_json(secret.to_string().as_bytes(), "n", "s").unwrap();
        assert_eq!(ca_of(&secret).announced, None);
    }

    #[test]
    fn shipped_entries_use_the_installation_namespace() {
        let entries = json!(shipped("elsewhere"));
        for (at, name) in names::WEBHOOK_ENTRIES.into_iter().enumerate() {
            assert_eq!(entries[at]["name"], name);
            assert_eq!(entries[at]["clientConfig"]["service"]["namespace"], "elsewhere");
            assert_eq!(
                (&entries[at]["sideEffects"], &entries[at]["timeoutSeconds"]),
                (&json!("None"), &json!(5))
            );
        }
    }
}
