//! Reads the other Secrets that the new Pods of a workload need, and keeps only the names of their keys.

use std::collections::BTreeMap;

use futures::stream::{self, StreamExt as _};
use serde::Deserialize;

use super::Pods;
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::controller::contract::references::{References, Referent, SECRET};
use crate::controller::contract::restart::required::{Existing, Reads, Required};
use crate::objects::ObjectName;

/// How many Secrets are read at a time, which bounds how many are in memory.
const AT_ONCE: usize = 4;
/// The label of the Secrets that the Secrets Store CSI driver creates.
const FROM_VOLUME: &str = "secrets-store.csi.k8s.io/managed";

#[derive(Deserialize)]
struct Metadata {
    labels: BTreeMap<String, String>,
}

impl Pods {
    /// Adds to `reads` the `required` Secrets that it lacks.
    pub(super) async fn read_required<'a>(
        &self,
        contract: &ObjectName,
        references: &References,
        required: &Required<'a>,
        reads: &mut Reads<'a>,
    ) {
        let names: Vec<&str> = required.keys().copied().filter(|name| !reads.contains_key(name)).collect();
        if names.is_empty() {
            return;
        }
        // Register them before reading them, so that a repair right after the read enqueues the contract.
        references.add(contract, names.iter().map(|name| Referent::new(SECRET, name)));

        let mut requests = Vec::new();
        for &name in &names {
            requests.push(async move {
                stored_secret::read(&self.client, &contract.namespace, name)
                    .await
                    .map(|secret| existing(&secret))
            });
        }
        let answers: Vec<_> = stream::iter(requests).buffered(AT_ONCE).collect().await;
        reads.extend(names.into_iter().zip(answers));
    }
}

fn existing(secret: &StoredSecret) -> Existing {
    Existing {
        keys: secret.keys().map(str::to_owned).collect(),
        is_from_volume: secret.metadata::<Metadata>().is_some_and(|it| it.labels.contains_key(FROM_VOLUME)),
    }
}
