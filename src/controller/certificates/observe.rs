//! Reads what a pass needs. What is read of a key is looked at here and given to nobody but the executor.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use kube::Client;
use serde_json::Value;

use super::memory::Remembered;
use crate::api::{names, raw};
use crate::authority::{AuthoritySecret, Certificate, Configuration, Entry, Leaf, Secrets, Version};
use crate::cluster::objects::{self, WEBHOOK_CONFIGURATIONS};
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::pki::{self, Authority, Places, ServingPair};
use crate::rules::facts::{Lookup, ReadFailure};

/// The authority's certificate; of the other Secret the leaf with its chain.
pub(super) const CERTIFICATE: &str = "tls.crt";
/// Its private key.
pub(super) const KEY: &str = "tls.key";
/// Every authority that is trusted.
pub(super) const TRUSTED: &str = "ca.crt";
/// The next authority.
pub(super) const NEXT_CERTIFICATE: &str = "ca-next.crt";
/// Its private key.
pub(super) const NEXT_KEY: &str = "ca-next.key";
/// Until when authorities that do not sign any more are trusted, RFC 3339.
pub(super) const FORMER_UNTIL: &str = "ca-former-until";

/// What was read of the two Secrets, for whoever writes them.
pub(super) struct Stored {
    pub(super) authority: StoredSecret,
    pub(super) leaf: StoredSecret,
}

/// The configuration as it is now. One that is gone is forgotten; one that cannot be read is not.
pub(super) async fn configuration(
    client: &Client,
    remembered: &mut Remembered,
    problems: &mut Vec<String>,
) -> Option<Configuration> {
    let read = objects::read(client, WEBHOOK_CONFIGURATIONS, names::WEBHOOK_CONFIGURATION).await;
    if matches!(read, Lookup::Absent) {
        *remembered = Remembered::default();
    }
    let what = format!("ValidatingWebhookConfiguration {:?}", names::WEBHOOK_CONFIGURATION);
    let absent = "so that the webhook is not asked; apply the manifests of this installation again";
    let configuration = entries_of(&found(read, &what, absent, problems)?);
    found(
        configuration.map_or(Lookup::Failed(ReadFailure::Malformed), Lookup::Found),
        &what,
        absent,
        problems,
    )
}

impl Stored {
    /// The two Secrets in `namespace` as they are now.
    pub(super) async fn read(client: &Client, namespace: &str, problems: &mut Vec<String>) -> Option<Self> {
        let authority = secret(client, namespace, names::AUTHORITY_SECRET, problems).await;
        let leaf = secret(client, namespace, names::WEBHOOK_SECRET, problems).await;
        Some(Self { authority: authority?, leaf: leaf? })
    }

    /// What the plan needs of them. The leaf must be for `name`; `configuration` says whom API servers trust.
    pub(super) fn parse(&self, name: &str, configuration: Option<&Configuration>, now: Timestamp) -> Secrets {
        let kept =
            [CERTIFICATE, TRUSTED, NEXT_CERTIFICATE].map(|key| self.authority.value(key).unwrap_or_default());
        let bundles =
            configuration.iter().flat_map(|found| &found.entries).map(|entry| entry.bundle.as_bytes());
        let known: Vec<_> = kept.into_iter().chain(bundles).flat_map(pki::Certificate::all_in).collect();
        Secrets { authority: authority_of(&self.authority), leaf: leaf_of(&self.leaf, name, &known, now) }
    }
}

async fn secret(
    client: &Client,
    namespace: &str,
    name: &str,
    problems: &mut Vec<String>,
) -> Option<StoredSecret> {
    let absent = "and no certificate can be kept; apply manifests/rbac/certificates";
    found(stored_secret::read(client, namespace, name).await, &format!("Secret {name:?}"), absent, problems)
}

/// The object; or else a problem that names it and the remedy.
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

fn authority_of(secret: &StoredSecret) -> AuthoritySecret {
    let value = |key| secret.value(key).unwrap_or_default();
    let until = std::str::from_utf8(value(FORMER_UNTIL)).ok().and_then(|text| text.parse().ok());
    AuthoritySecret {
        signing: whole(value(CERTIFICATE), value(KEY)),
        announced: whole(value(NEXT_CERTIFICATE), value(NEXT_KEY)),
        trusted: pki::Certificate::all_in(value(TRUSTED)).iter().map(certificate).collect(),
        former_until: until,
    }
}

/// The authority in two PEM texts, if it is one.
fn whole(cert_pem: &[u8], key_pem: &[u8]) -> Option<Certificate> {
    let authority = Authority::from_pem(cert_pem, key_pem).ok()?;
    pki::Certificate::all_in(authority.cert_pem().as_bytes()).first().map(certificate)
}

fn leaf_of(secret: &StoredSecret, name: &str, known: &[pki::Certificate], now: Timestamp) -> Option<Leaf> {
    let places = Places { certificate: CERTIFICATE.to_owned(), key: KEY.to_owned() };
    let value = |key| secret.value(key).unwrap_or_default();
    let pair = ServingPair::from_pem(value(CERTIFICATE), value(KEY), &places).ok()?;
    // Only the name is asked about: it is for the plan to say what time means.
    pair.check(name, pair.not_after).ok()?;
    let issuer = known.iter().find(|one| one.may_sign() && one.vouches_for(pair.chain(), name, now));
    Some(Leaf { not_before: pair.not_before, not_after: pair.not_after, issuer: issuer.map(certificate) })
}

/// What is said of the entries of a configuration; `None` when it is none.
fn entries_of(configuration: &Value) -> Option<Configuration> {
    let metadata = raw::object(Some(configuration), "metadata");
    let text = |name| raw::text(metadata, name).map(str::to_owned);
    let version = Version { uid: text("uid")?, resource_version: text("resourceVersion")? };
    let entries = raw::items(Some(configuration), "webhooks").map(|entry| {
        let text = |name| raw::text(Some(entry.value), name).unwrap_or_default().to_owned();
        Entry {
            name: text("name"),
            bundle: bundle(entry.value.get("clientConfig")),
            failure_policy: text("failurePolicy"),
            whole: entry.value.as_object().cloned().unwrap_or_default(),
        }
    });
    let entries = entries.collect();
    Some(Configuration { version, entries })
}

/// The authorities in the `clientConfig` of an entry, as PEM.
pub(super) fn bundle(config: Option<&Value>) -> String {
    let encoded = raw::text(config, "caBundle").unwrap_or_default();
    String::from_utf8_lossy(&STANDARD.decode(encoded).unwrap_or_default()).into_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn what_cannot_be_read_is_named_and_what_is_absent_is_also_forgotten() {
        for (code, fault) in [(404, "does not exist, "), (500, "cannot be read: ")] {
            let service = tower::service_fn(move |_| async move {
                let status = br#"{"details":{"name":"x"}}"#.to_vec();
                http::Response::builder().status(code).body(kube::client::Body::from(status))
            });
            let (client, mut problems) = (Client::new(service, "n"), Vec::new());
            let known = entries_of(&json!({"metadata": {"uid": "u", "resourceVersion": "7"}}));
            let (mut remembered, now) = (Remembered::default(), std::time::Instant::now());
            remembered.look(known.as_ref(), now);
            remembered.canary_came_back(now);
            remembered.last_right.clone_from(&known);
            assert!(configuration(&client, &mut remembered, &mut problems).await.is_none());
            assert_eq!(remembered.look(known.as_ref(), now).is_proven, code != 404);
            assert_eq!(remembered.last_right.is_some(), code != 404);
            assert!(Stored::read(&client, "n", &mut problems).await.is_none());
            assert!(problems[0].starts_with(&format!("ValidatingWebhookConfiguration \"covenant\" {fault}")));
            assert!(problems[1].starts_with(&format!("Secret \"covenant-webhook-ca\" {fault}")));
            assert_eq!(problems.len(), 3);
        }
    }

    #[test]
    fn a_damaged_next_authority_reads_as_none() {
        let secret = json!({"metadata": {"uid": "u", "resourceVersion": "7"},
            "data": {NEXT_CERTIFICATE: "aGVsbG8=", NEXT_KEY: "aGVsbG8="}});
        let secret = StoredSecret::of_json(secret.to_string().as_bytes(), "n", "s").unwrap();
        assert_eq!(authority_of(&secret).announced, None);
    }

    #[test]
    fn entries_are_read_and_their_bundles_decoded() {
        let configuration = json!({"metadata": {"uid": "u", "resourceVersion": "7"}, "webhooks": [
            {"name": "one", "failurePolicy": "Fail", "clientConfig": {"caBundle": "aGVsbG8="}},
            {"name": "two", "failurePolicy": "Ignore", "clientConfig": {"service": {}}},
        ]});
        let found = entries_of(&configuration).unwrap();
        let entry = |at: usize, name: &str, bundle: &str, policy: &str| Entry {
            name: name.into(),
            bundle: bundle.into(),
            failure_policy: policy.into(),
            whole: configuration["webhooks"][at].as_object().unwrap().clone(),
        };
        assert_eq!(found.entries, [entry(0, "one", "hello", "Fail"), entry(1, "two", "", "Ignore")]);
        assert_eq!(found.version, Version { uid: "u".into(), resource_version: "7".into() });
        assert!(entries_of(&json!([])).is_none());
    }
}
