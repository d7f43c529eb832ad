//! Delivery through the External Secrets Operator: the controller writes an ExternalSecret, and the operator the Secret.
//!
//! A credential counts as delivered when the Secret holds it, whatever the ExternalSecret's status says.

use kube::Client;
use serde_json::{Map, Value, json};

use super::content::Piece;
use super::guard::check_policy;
use super::secret::{SecretStep, TYPE, is_owned};
use super::write::{read_secret, to_error};
use super::{Delivery, DeliveryError};
use crate::api::{Kind, names, raw};
use crate::cluster::objects;
use crate::controller::database::credentials::{Entry, StoreError};
use crate::rules::facts::{ExternalSecretFacts, Lookup};

const API_VERSION: &str = "external-secrets.io/v1";
/// The ClusterSecretStore, and the admission policy that keeps teams from using it.
const STORE: &str = "covenant";
const POLICY: &str = "covenant-deliver";

/// Fails unless the operator says that it can log in to OpenBao.
pub(crate) async fn check_store(client: &Client) -> Result<(), StoreError> {
    let is_ready = |condition: &Value| condition["type"] == "Ready" && condition["status"] == "True";
    let state = match objects::get(client, &format!("/apis/{API_VERSION}/clustersecretstores"), STORE).await {
        Ok(store) => match store.pointer("/status/conditions").and_then(Value::as_array) {
            Some(conditions) if conditions.iter().any(is_ready) => return Ok(()),
            _ => "is not Ready".to_owned(),
        },
        Err(error) => format!("cannot be read ({error})"),
    };
    Err(StoreError::Refused(format!(
        "the rotation waits, and the old password stays valid, because the ClusterSecretStore {STORE} {state}: kubectl \
         describe clustersecretstore {STORE}"
    )))
}

/// The ExternalSecret of one Tenant.
pub struct ExternalSecret<'a> {
    /// Its name.
    pub name: &'a str,
    /// What it delivers.
    pub delivery: &'a Delivery<'a>,
}

impl ExternalSecret<'_> {
    /// Asks the operator to deliver the password in `entry`. Succeeds only once the Secret holds it.
    pub async fn deliver(&self, client: &Client, entry: &Entry) -> Result<(), DeliveryError> {
        let data = self.delivery.data()?;
        let secret = read_secret(client, self.delivery).await?;
        let found = self.read(client).await?;
        if found.as_ref().is_some_and(|found| !self.is_ours(found)) {
            return Err(DeliveryError::NameTaken(format!(
                "{self} was not made for this PostgreSQLTenant, so it stays as it is; if it is not needed: {}",
                self.kubectl("delete")
            )));
        }
        // The operator would take over a Secret that is not ours.
        if let SecretStep::Leave(why) = self.delivery.step(secret.as_ref(), &data)
            && !secret
                .as_ref()
                .zip(found.as_ref())
                .is_some_and(|(secret, found)| is_owned(secret, metadata(found, "uid")))
        {
            return Err(DeliveryError::NameTaken(why));
        }
        let wanted = self.manifest(entry)?;
        let current = found.as_ref().filter(|found| is_current(found, &wanted));
        if current.is_none() {
            self.write(client, &wanted, found.as_ref()).await?;
        }
        if secret.is_some_and(|secret| self.delivery.is_held_by(&secret, &data)) {
            return Ok(());
        }
        let ready = current.and_then(|current| ExternalSecretFacts::of_object(current).ready?.status);
        Err(if ready.as_deref() == Some("False") {
            DeliveryError::Refused(format!(
                "The External Secrets Operator cannot sync {self}; its events say why: {}",
                self.kubectl("describe")
            ))
        } else {
            DeliveryError::Pending(format!(
                "Waiting for the External Secrets Operator to sync {self}. If this stays, ask the platform team whether the \
                 operator runs."
            ))
        })
    }

    /// Deletes it after its credential has moved to the cluster. The Secret stays if the Tenant owns it by then.
    pub async fn withdraw(&self, client: &Client) -> Result<(), DeliveryError> {
        let found = match self.read(client).await {
            Ok(Some(found)) if self.is_ours(&found) => found,
            Ok(_) | Err(DeliveryError::Refused(_)) => return Ok(()),
            Err(error) => return Err(error),
        };
        let (uid, version) = (metadata(&found, "uid"), metadata(&found, "resourceVersion"));
        let deleted = objects::delete(client, &self.collection(), self.name, uid, version).await;
        deleted.map_err(|refusal| to_error(&self.to_string(), &refusal))
    }

    async fn read(&self, client: &Client) -> Result<Option<Value>, DeliveryError> {
        let refused = |why: &str| Err(DeliveryError::Refused(format!("{self} cannot be read: {why}")));
        match objects::read(client, &self.collection(), self.name).await {
            Lookup::Found(found) => Ok(Some(found)),
            Lookup::Absent => Ok(None),
            Lookup::Failed(failure) => {
                Err(DeliveryError::Unavailable(format!("{self} cannot be read: {failure}")))
            }
            Lookup::Forbidden => refused(
                "an administrator binds the ClusterRole covenant-controller-openbao to the controller",
            ),
            Lookup::NotServed | Lookup::NotInInput => refused(&format!(
                "the cluster does not serve {API_VERSION}; an administrator installs the External Secrets Operator"
            )),
        }
    }

    async fn write(
        &self,
        client: &Client,
        wanted: &Value,
        found: Option<&Value>,
    ) -> Result<(), DeliveryError> {
        self.check_policy(client).await?;
        let written = if let Some(found) = found {
            objects::replace(client, &self.collection(), self.name, None, &updated(found, wanted), false)
                .await
        } else {
            objects::create(client, &self.collection(), wanted, false).await
        };
        written.map(drop).map_err(|refusal| to_error(&self.to_string(), &refusal))
    }

    /// Checks the admission policy with a dry run of a write that it must reject.
    async fn check_policy(&self, client: &Client) -> Result<(), DeliveryError> {
        let forbidden = json!({
            "apiVersion": API_VERSION,
            "kind": "ExternalSecret",
            "metadata": {"generateName": "covenant-forbidden-"},
            "spec": {"secretStoreRef": {"name": "other"}, "data": [{"secretKey": "any", "remoteRef": {"key": "any"}}]},
        });
        check_policy(client, POLICY, "manifests/openbao/policy.yaml", &self.collection(), &forbidden).await
    }

    fn manifest(&self, entry: &Entry) -> Result<Value, DeliveryError> {
        let delivery = self.delivery;
        let content = delivery.content()?.into_iter();
        let data: Map<_, _> =
            content.map(|(key, pieces)| (key.to_owned(), template(&pieces).into())).collect();
        // The operator runs these as templates too. A label's value cannot hold a brace.
        let annotations: Map<_, _> =
            delivery.annotations().into_iter().map(|(key, value)| (key, literal(&value).into())).collect();
        Ok(json!({
            "apiVersion": API_VERSION,
            "kind": "ExternalSecret",
            "metadata": {"name": self.name, "labels": delivery.own_labels(), "ownerReferences": [delivery.owner()]},
            "spec": {
                "secretStoreRef": {"kind": "ClusterSecretStore", "name": STORE},
                // With the version, a new password changes the spec and is synced at once, and an ExternalSecret that outlives
                // its Tenant does not get the password of the next one.
                "data": [{
                    "secretKey": "password",
                    "remoteRef": {"key": entry.key, "property": "password", "version": entry.version.to_string()},
                }],
                "target": {
                    "name": delivery.secret,
                    "creationPolicy": "Owner",
                    "deletionPolicy": "Retain",
                    "template": {
                        "type": TYPE,
                        "metadata": {"labels": delivery.labels(), "annotations": annotations},
                        "data": data,
                    },
                },
            },
        }))
    }

    fn is_ours(&self, found: &Value) -> bool {
        self.delivery.is_recipient(raw::text(found.pointer("/metadata/labels"), names::TENANT_UID_LABEL))
    }

    fn collection(&self) -> String {
        objects::external_secrets(API_VERSION, self.delivery.namespace)
    }

    fn kubectl(&self, verb: &str) -> String {
        format!("kubectl {verb} externalsecret {} --namespace {}", self.name, self.delivery.namespace)
    }
}

impl std::fmt::Display for ExternalSecret<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "ExternalSecret {}/{}", self.delivery.namespace, self.name)
    }
}

/// The Go template that the operator renders to this value.
fn template(pieces: &[Piece]) -> String {
    let parts = pieces.iter().map(|piece| match piece {
        Piece::Text(text) => literal(text),
        Piece::Password => "{{ .password }}".to_owned(),
        Piece::EncodedPassword => r#"{{ .password | urlquery | replace "+" "%20" }}"#.to_owned(),
    });
    parts.collect()
}

/// The Go template that renders to `text`. Every brace is quoted, because a single one could join the next piece's.
fn literal(text: &str) -> String {
    text.replace('{', r#"{{ "{" }}"#)
}

fn metadata<'a>(object: &'a Value, field: &str) -> &'a str {
    raw::text(object.get("metadata"), field).unwrap_or_default()
}

/// Merges `wanted` with the labels, annotations, finalizers and owners that others have added. The existing spec is discarded: a
/// team may have written it, and its references would now be read from our store.
fn updated(found: &Value, wanted: &Value) -> Value {
    let fields = |pointer| -> Map<_, _> {
        [found, wanted]
            .into_iter()
            .filter_map(|object| object.pointer(pointer)?.as_object().cloned())
            .flatten()
            .collect()
    };
    let (mut object, mut metadata) = (fields(""), fields("/metadata"));
    metadata.insert("labels".to_owned(), fields("/metadata/labels").into());
    let owners =
        |object| raw::items(Value::get(object, "metadata"), "ownerReferences").map(|item| item.value);
    let is_foreign = |owner: &&Value| raw::text(Some(owner), "kind") != Some(Kind::PostgreSQLTenant.as_str());
    let owners = owners(wanted).chain(owners(found).filter(is_foreign));
    metadata.insert("ownerReferences".to_owned(), owners.cloned().collect());
    object.insert("metadata".to_owned(), metadata.into());
    object.into()
}

fn is_current(found: &Value, wanted: &Value) -> bool {
    let exact =
        ["data", "metadata/labels", "metadata/annotations"].map(|map| format!("/spec/target/template/{map}"));
    contains(found, &updated(found, wanted))
        && exact.iter().all(|map| found.pointer(map) == wanted.pointer(map))
}

/// Whether `wanted` is a subset of `found`, which also has the API server's defaults.
fn contains(found: &Value, wanted: &Value) -> bool {
    match (found, wanted) {
        (Value::Object(found), Value::Object(wanted)) => {
            wanted.iter().all(|(key, wanted)| found.get(key).is_some_and(|found| contains(found, wanted)))
        }
        (Value::Array(found), Value::Array(wanted)) => {
            found.len() == wanted.len()
                && found.iter().zip(wanted).all(|(found, wanted)| contains(found, wanted))
        }
        _ => found == wanted,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_never_becomes_an_action_of_the_template() {
        let text = |text: &str| Piece::Text(text.to_owned());
        assert_eq!(
            template(&[text("{"), text("{ .a }} {"), Piece::Password]),
            r#"{{ "{" }}{{ "{" }} .a }} {{ "{" }}{{ .password }}"#
        );
    }
}
