//! `check --server`: predicts what applying the input does to the Secrets in the cluster.
//!
//! A Secret in the cluster says nothing about the one that a new or changed maker will write. So each maker in the input is
//! compared with its stored version, which gives its [`Effect`].

mod fields;
pub(super) mod guard;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use self::fields::Schemas;
use super::facts::InputFacts;
use super::inventory::Inventory;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::input::object::{Object, Place};
use crate::cli::server::Server;
use crate::rules::facts::{ContractFacts, Lookup, SecretFacts};
use crate::rules::scan::ObjectRef;
use crate::rules::scan::collect::definitions::changes_maker;
use crate::rules::scan::makers::{Maker, Makers, Role};
use crate::rules::scan::unknown::is_unknown;

/// What applying a maker does to its Secret.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    /// Nothing, because the maker is unchanged.
    Unchanged,
    /// Nothing, because the cluster has no operator for it.
    Ignored,
    /// The maker is new or changed, so the values are unknown.
    Rewrites,
    /// The maker was not compared. It may create the Secret or add a key; otherwise the Secret in the cluster counts.
    MayAdd,
}

/// A maker of the input that was looked up in the cluster.
struct Compared {
    effect: Effect,
    /// The name of the Secret that the manifest makes.
    secret: Option<String>,
    place: Place,
}

/// The makers of the input, compared with their versions in the cluster.
#[derive(Default)]
pub struct Commit {
    compared: BTreeMap<ObjectRef, Compared>,
    /// The Secrets that the stored versions make.
    before: Makers,
}

impl Commit {
    /// Looks up the makers in the namespaces of the input's contracts, or with `--affected` all makers.
    pub fn read(server: &Server, inventory: &mut Inventory, is_affected: bool) -> Self {
        let contracts = inventory.objects.values().filter(|(kind, _)| *kind == Kind::SecretContract);
        let namespaces: BTreeSet<&str> =
            contracts.map(|(_, object)| inventory.namespace_of(object)).collect();
        let mut commit = Self::default();
        let mut schemas = Schemas::new(server);
        let mut unread = BTreeSet::new();
        for (reference, object) in inventory.facts.compared_makers() {
            if !is_affected && !namespaces.contains(reference.namespace.as_str()) {
                continue;
            }
            let plural = format!("{}s", reference.kind.to_lowercase());
            let stored = server.read(&reference.api_version, &plural, &reference.namespace, &reference.name);
            match &stored {
                Lookup::Found(stored) => {
                    commit.before.insert(&reference, Maker::of_object(stored, &reference));
                }
                Lookup::Forbidden | Lookup::Failed(_) => drop(unread.insert(plural)),
                _ => {}
            }
            let compared = Compared {
                effect: effect(object, &stored, &mut schemas),
                secret: Maker::of_object(&object.value, &reference)
                    .into_iter()
                    .next()
                    .map(|maker| maker.secret),
                place: object.place.clone(),
            };
            commit.compared.insert(reference, compared);
        }
        for plural in unread {
            inventory.diagnostics.push(format!(
                "the stored {plural} cannot be read, so a change to them may go unnoticed; check that you may get them"
            ));
        }
        commit
    }

    /// Changes `stored`, the cluster's facts of a contract, to what will hold after the input is applied. `facts` are those of
    /// the input, which does not have the Secret's values.
    pub fn apply(
        &self,
        given: &InputFacts,
        contract: &EffectiveContract<'_>,
        namespace: &str,
        facts: &mut ContractFacts,
        stored: &mut ContractFacts,
    ) {
        let makers = given.makers(namespace, contract.secret_name.unwrap_or_default());
        let has = |effect| makers.iter().any(|maker| self.effect(maker) == effect);
        let is_created = makers.iter().any(|maker| maker.role != Role::Merges);
        let mut renamed = None;
        if let Lookup::Found(secret) = &stored.secret {
            renamed = self.renamed_owner(namespace, secret);
            if let Some(keys) = &mut facts.produced_keys {
                keys.extend(self.foreign_keys(&makers, namespace, secret));
            }
        }
        let is_missing = renamed.is_some() || matches!(stored.secret, Lookup::Absent);
        if is_missing && !is_created {
            stored.secret = Lookup::Absent;
            facts.deleted_by = renamed.map(ObjectRef::to_string);
            facts.made_by = None;
        } else if renamed.is_some() || has(Effect::Rewrites) || is_missing && has(Effect::MayAdd) {
            stored.secret = Lookup::NotInInput;
            // These kinds can create the contract's ExternalSecret too.
            let is_indirect = |maker: &&Maker| {
                matches!(maker.object.kind.as_str(), "PostgreSQLTenant" | "ClusterExternalSecret")
            };
            if makers.iter().any(is_indirect) && matches!(stored.external_secret, Some(Lookup::Absent)) {
                stored.external_secret = Some(Lookup::NotInInput);
            }
        }
        // A manifest has no status. That of the cluster holds as long as the spec is the same.
        let external = contract.external_secret.and_then(|reference| reference.name);
        let is_external = |maker: &Maker| {
            maker.object.kind == "ExternalSecret" && Some(maker.object.name.as_str()) == external
        };
        if makers.iter().any(|maker| is_external(maker) && self.effect(maker) == Effect::Unchanged) {
            facts.external_secret = stored.external_secret.take();
        }
    }

    /// Whether a maker that was not compared may add keys to the contract's Secret.
    pub fn may_add_keys(
        &self,
        given: &InputFacts,
        contract: &EffectiveContract<'_>,
        namespace: &str,
    ) -> bool {
        let makers = given.makers(namespace, contract.secret_name.unwrap_or_default());
        makers.iter().any(|maker| self.effect(maker) == Effect::MayAdd)
    }

    /// The position of a compared manifest that makes this Secret, or whose stored version does.
    pub fn place_of_maker(&self, given: &InputFacts, namespace: &str, secret: &str) -> Option<&Place> {
        let mut makers = given.makers(namespace, secret);
        makers.extend(self.before.of_secret(namespace, secret));
        makers.iter().find_map(|maker| self.compared.get(&maker.object)).map(|compared| &compared.place)
    }

    fn effect(&self, maker: &Maker) -> Effect {
        self.compared.get(&maker.object).map_or(Effect::MayAdd, |compared| compared.effect)
    }

    /// The maker that owns `secret` in the cluster, but names another Secret in the input. Its operator will delete `secret`.
    fn renamed_owner(&self, namespace: &str, secret: &SecretFacts) -> Option<&ObjectRef> {
        let before = self.before.of_secret(namespace, &secret.name);
        // The owner reference is the only evidence if the stored maker cannot be read.
        let owns = |object: &ObjectRef| {
            before.iter().any(|maker| maker.object == *object && maker.role == Role::Owns)
                || secret
                    .owner_references
                    .iter()
                    .any(|owner| owner.kind == object.kind && owner.name == object.name)
        };
        let (object, _) = self.compared.iter().find(|(object, compared)| {
            // cert-manager leaves the old Secret behind.
            object.namespace == namespace
                && object.kind != "Certificate"
                && owns(object)
                && compared.secret.as_ref().is_some_and(|name| *name != secret.name && !is_unknown(name))
        })?;
        Some(object)
    }

    /// The keys that others have added to the Secret of a Certificate. cert-manager keeps them.
    fn foreign_keys(&self, makers: &[&Maker], namespace: &str, secret: &SecretFacts) -> Vec<String> {
        if makers.iter().any(|maker| maker.object.kind != "Certificate") {
            return Vec::new();
        }
        let before = self.before.of_secret(namespace, &secret.name);
        let own: BTreeSet<&String> =
            before.iter().filter_map(|maker| maker.keys.as_ref()).flatten().collect();
        secret.data.keys().filter(|key| !own.contains(key)).cloned().collect()
    }
}

/// Compares the manifest of a maker with `stored`, the result of looking it up in the cluster.
fn effect(manifest: &Object, stored: &Lookup<Value>, schemas: &mut Schemas<'_>) -> Effect {
    // These two kinds name the source of each value, so any edit may spoil one. Other makers that cannot be read must not
    // hide a Secret that can.
    let is_strict = matches!(manifest.kind(), "ExternalSecret" | "SealedSecret");
    match stored {
        Lookup::Found(stored) => {
            if changes_maker(&manifest.value, stored) || schemas.removes_field(manifest, stored) {
                Effect::Rewrites
            } else {
                Effect::Unchanged
            }
        }
        Lookup::Absent => Effect::Rewrites,
        Lookup::NotServed if is_strict => Effect::Ignored,
        _ if is_strict => Effect::Rewrites,
        _ => Effect::MayAdd,
    }
}
