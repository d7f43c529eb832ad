//! Reads the other Secrets that the new Pods of a workload need, and keeps only the names of their keys.

use futures::stream::{self, StreamExt as _};

use super::Pods;
use crate::cluster::stored_secret;
use crate::controller::contract::references::{References, Referent, SECRET};
use crate::controller::contract::restart::required::{Reads, Required};
use crate::objects::ObjectName;

/// How many Secrets are read at a time, which bounds how many are in memory.
const AT_ONCE: usize = 4;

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
                    .map(|secret| secret.keys().map(str::to_owned).collect())
            });
        }
        let answers: Vec<_> = stream::iter(requests).buffered(AT_ONCE).collect().await;
        reads.extend(names.into_iter().zip(answers));
    }
}
