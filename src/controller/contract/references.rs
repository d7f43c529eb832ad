//! An index from objects to the contracts that refer to them.

use std::collections::{BTreeSet, HashMap, HashSet};

use parking_lot::RwLock;
use tokio::sync::watch;

use crate::api::secret_contract::EffectiveContract;
use crate::objects::ObjectName;

/// The kind of a Secret, as [`Referent::kind`] names it.
pub(crate) const SECRET: &str = "Secret";
/// The kind of an ExternalSecret.
pub(crate) const EXTERNAL_SECRET: &str = "ExternalSecret";
/// The kind of a SecretContract. A contract depends on the other contracts that inject variables into its workloads.
pub(crate) const CONTRACT: &str = "SecretContract";
/// The kind of the webhook configuration for injection.
pub(crate) const WEBHOOK_CONFIGURATION: &str = "MutatingWebhookConfiguration";
/// The kinds of the sync guard's two objects.
pub(crate) const POLICY: &str = "ValidatingAdmissionPolicy";
pub(crate) const POLICY_BINDING: &str = "ValidatingAdmissionPolicyBinding";

/// An object that a contract refers to, in the contract's own namespace.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Referent {
    /// One of the kinds above, or the kind of a workload.
    pub(crate) kind: String,
    pub(crate) name: String,
}

impl Referent {
    pub(crate) fn new(kind: &str, name: &str) -> Self {
        Self { kind: kind.to_owned(), name: name.to_owned() }
    }

    /// Everything that a contract refers to.
    pub(crate) fn all_of(contract: &EffectiveContract<'_>) -> BTreeSet<Self> {
        let secret = contract.secret_name.map(|name| Self::new(SECRET, name));
        let producer = contract.external_secret.and_then(|reference| reference.name);
        let workloads = contract
            .workloads
            .iter()
            .filter_map(|workload| Some(Self::new(workload.kind?.as_str(), workload.name?)));
        secret
            .into_iter()
            .chain(producer.map(|name| Self::new(EXTERNAL_SECRET, name)))
            .chain(workloads)
            .collect()
    }
}

/// What each contract refers to, and which contracts refer to each object.
#[derive(Debug, Default)]
pub(crate) struct References {
    maps: RwLock<Maps>,
    /// Every kind that any contract has referred to since the controller started.
    kinds: watch::Sender<BTreeSet<String>>,
}

#[derive(Debug, Default)]
struct Maps {
    referents_of: HashMap<ObjectName, BTreeSet<Referent>>,
    contracts_of: HashMap<(String, Referent), BTreeSet<String>>,
    following_status: HashSet<ObjectName>,
}

impl References {
    /// Sets the objects that a contract refers to. Pass an empty set for a deleted contract.
    pub(crate) fn set(&self, key: &ObjectName, referents: BTreeSet<Referent>) {
        let ObjectName { namespace, name: contract } = key;
        let mut maps = self.maps.write();
        let before = maps.referents_of.remove(key).unwrap_or_default();
        for gone in before.difference(&referents) {
            let old = (namespace.clone(), gone.clone());
            if let Some(contracts) = maps.contracts_of.get_mut(&old) {
                contracts.remove(contract);
                if contracts.is_empty() {
                    maps.contracts_of.remove(&old);
                }
            }
        }

        for new in referents.difference(&before) {
            self.kinds.send_if_modified(|kinds| kinds.insert(new.kind.clone()));
            let contracts = maps.contracts_of.entry((namespace.clone(), new.clone())).or_default();
            contracts.insert(contract.clone());
        }
        if !referents.is_empty() {
            maps.referents_of.insert(key.clone(), referents);
        }
    }

    /// Adds to the objects that a contract refers to.
    pub(crate) fn add(&self, key: &ObjectName, more: impl IntoIterator<Item = Referent>) {
        let known = self.maps.read().referents_of.get(key).cloned();
        // A contract without an entry was deleted during its reconcile.
        if let Some(mut referents) = known {
            referents.extend(more);
            self.set(key, referents);
        }
    }

    /// Waits until a contract refers to an object of this kind.
    pub(crate) async fn until_referenced(&self, kind: &str) {
        // Ignore the result: the channel cannot close, because `self` owns the sender.
        let _ = self.kinds.subscribe().wait_for(|kinds| kinds.contains(kind)).await;
    }

    /// Sets whether to enqueue the contract when only the status of one of its workloads changes. The contract needs these
    /// updates while a workload has outdated Pods, to notice when the Pods are replaced.
    pub(crate) fn follow_status(&self, key: &ObjectName, follows: bool) {
        let following = &mut self.maps.write().following_status;
        if follows {
            following.insert(key.clone());
        } else {
            following.remove(key);
        }
    }

    pub(crate) fn follows_status(&self, key: &ObjectName) -> bool {
        self.maps.read().following_status.contains(key)
    }

    /// The contracts in `namespace` that refer to the object.
    pub(crate) fn contracts(&self, namespace: &str, referent: Referent) -> Vec<ObjectName> {
        let maps = self.maps.read();
        let names = maps.contracts_of.get(&(namespace.to_owned(), referent)).into_iter().flatten();
        names.map(|name| ObjectName::new(namespace, name)).collect()
    }

    /// Every contract that refers to an object of this kind.
    pub(crate) fn contracts_of_kind(&self, kind: &str) -> Vec<ObjectName> {
        let maps = self.maps.read();
        let referring = maps.referents_of.iter().filter(|(_, all)| all.iter().any(|one| one.kind == kind));
        referring.map(|(contract, _)| contract.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn secret(name: &str) -> Referent {
        Referent::new(SECRET, name)
    }

    #[test]
    fn index_tracks_added_changed_and_removed_references() {
        let index = References::default();
        let key = |namespace: &str, name: &str| ObjectName::new(namespace, name);
        let set = |namespace, name, referents: &[Referent]| {
            index.set(&key(namespace, name), referents.iter().cloned().collect());
        };
        let deployment = || Referent::new("Deployment", "s");

        set("n", "b", &[secret("s")]);
        set("n", "a", &[secret("s"), deployment()]);
        set("m", "a", &[secret("s")]);
        assert_eq!(index.contracts("n", secret("s")), [key("n", "a"), key("n", "b")]);
        assert_eq!(index.contracts("n", deployment()), [key("n", "a")]);

        set("n", "a", &[secret("t")]);
        set("n", "a", &[secret("t")]);
        assert_eq!(index.contracts("n", secret("s")), [key("n", "b")]);
        assert_eq!(index.contracts("n", secret("t")), [key("n", "a")]);
        assert!(index.contracts_of_kind("Deployment").is_empty());

        set("n", "b", &[]);
        set("n", "a", &[]);
        set("n", "never", &[]);
        assert!(index.contracts("n", secret("s")).is_empty());
        assert!(index.contracts("n", secret("t")).is_empty());
        assert_eq!(index.contracts("m", secret("s")), [key("m", "a")]);
        assert_eq!(index.contracts_of_kind(SECRET), [key("m", "a")]);

        let maps = index.maps.read();
        assert_eq!((maps.referents_of.len(), maps.contracts_of.len()), (1, 1), "nothing is left behind");
    }

    #[test]
    fn referents_include_secret_external_secret_and_workloads() {
        let contract = json!({"spec": {
            "secretRef": {"name": "s"},
            "externalSecretRef": {"name": "e", "apiVersion": "external-secrets.io/v1"},
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "w"}, {"name": "no kind"}],
        }});
        let all = Referent::all_of(&EffectiveContract::of_object(&contract));
        let expected = [
            Referent::new("Deployment", "w"),
            Referent::new(EXTERNAL_SECRET, "e"),
            Referent::new(SECRET, "s"),
        ];
        assert_eq!(all, BTreeSet::from(expected));
    }
}
