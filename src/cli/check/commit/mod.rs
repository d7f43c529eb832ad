//! `check --server`: predicts what applying the input does to the Secrets in the cluster.
//!
//! A Secret in the cluster says nothing about the one that a new or changed maker will write. So each maker in the input is
//! compared with its stored version, which gives its [`Effect`].

mod fields;
mod frozen;
pub(super) mod guard;
mod tenant;
#[cfg(test)]
mod tests;
mod uncompared;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use self::fields::Schemas;
use self::frozen::{PATCH_ANNOTATION, UpdatePolicy};
use super::index::Index;
use super::input_secret::{InputSecret, Writer};
use super::manifest::{Manifest, Purpose};
use super::origin::Origin;
use crate::api::names::DATABASE_GROUP;
use crate::api::secret_contract::EffectiveContract;
use crate::api::{Kind, Message};
use crate::cli::input::object::{Object, Place};
use crate::cli::server::Server;
use crate::format::is_dns_label;
use crate::rules::facts::{ContractFacts, Doubt, Lookup, Prediction, SecretFacts};
use crate::scan::ObjectRef;
use crate::scan::collect::definitions::changes_maker;
use crate::scan::makers::{Maker, Makers, Role, any_creates, has_row, plural};
use crate::scan::unknown::is_unknown;

/// What applying a maker does to its Secret.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    /// Nothing, because the maker is unchanged.
    Unchanged,
    /// Nothing, because the cluster does not serve its kind in that version.
    Ignored,
    /// The maker is new or changed, so the values are unknown.
    Rewrites,
    /// The change does not shape the Secret. It may still be the repair that lets the maker create it.
    MayCreate,
    /// The maker was not compared. It may create the Secret or add a key; otherwise the Secret in the cluster counts.
    MayAdd,
}

/// What becomes of a Secret in the cluster once all its makers in the input are applied.
enum Fate {
    /// What the cluster shows now still holds.
    Kept,
    /// The Secret stays as it is, because its maker cannot update it.
    Frozen { advice: String, keys: Vec<String> },
    /// The Secret will not exist. If it exists now, `deleted_by` names the maker whose operator deletes it.
    Missing { deleted_by: Option<String> },
    /// A maker may write the Secret, so its values are unknown.
    Written,
}

/// A maker of the input that was looked up in the cluster.
struct Compared {
    effect: Effect,
    /// The name of the Secret that the manifest makes.
    secret: Option<String>,
    update_policy: Option<UpdatePolicy>,
    place: Place,
}

/// The makers of the input, compared with their versions in the cluster.
#[derive(Default)]
pub(crate) struct Commit {
    compared: BTreeMap<ObjectRef, Compared>,
    /// The Secrets that the stored versions make.
    before: Makers,
}

impl Commit {
    /// Looks up the makers in the namespaces of the input's contracts, or with `--affected` all makers.
    pub(crate) fn read(
        server: &Server,
        index: &Index,
        is_affected: bool,
        diagnostics: &mut Vec<String>,
    ) -> Self {
        let mut commit = Self::default();
        let mut schemas = Schemas::new(server);
        let mut unread = BTreeSet::new();
        let mut unserved = BTreeSet::new();
        for manifest in index.applied().into_values().filter(|it| is_compared(it)) {
            let object = manifest.object();
            let reference = ObjectRef::new(&object.value, &manifest.identity.namespace, 0);
            if !is_dns_label(&reference.namespace)
                || !is_affected && !index.namespaces.contains(&reference.namespace)
            {
                continue;
            }

            let plural = plural(&reference.kind);
            let stored =
                server.read(&reference.api_version, &plural, Some(&reference.namespace), &reference.name);
            match &stored {
                Lookup::Found(stored) => {
                    commit.before.insert(&reference, Maker::of_object(stored, &reference));
                }
                Lookup::Forbidden | Lookup::Failed(_) => drop(unread.insert(plural)),
                _ => {}
            }

            let compared = Compared {
                effect: effect(object, &stored, &mut schemas),
                secret: manifest.makers.first().map(|maker| maker.secret.clone()),
                update_policy: UpdatePolicy::new(&reference.kind, &object.value, &stored),
                place: object.place.clone(),
            };
            if compared.effect == Effect::Ignored {
                unserved.insert((reference.kind.clone(), reference.api_version.clone()));
            }
            commit.compared.insert(reference, compared);
        }

        for plural in unread {
            diagnostics.push(format!(
                "the stored {plural} cannot be read, so a change to them may go unnoticed; check that you have \
                 permission to get them"
            ));
        }
        // This is no error, because the same commit may install or upgrade the operator.
        for (kind, api_version) in unserved {
            diagnostics.push(format!(
                "the cluster does not serve {kind} in {api_version}, so those manifests cannot be applied; \
                 correct their apiVersion, or install the operator first"
            ));
        }

        commit
    }

    /// Predicts the facts of a contract after the input, `given`, is applied. `facts` are the contract's facts in the input,
    /// which does not have the Secret's values, and `stored` are those in the cluster. This changes both, and the caller then
    /// fills the gaps of `facts` from `stored`.
    ///
    /// Returns where the Secret's values will come from.
    pub(crate) fn apply(
        &self,
        given: &InputSecret<'_>,
        contract: &EffectiveContract<'_>,
        facts: &mut ContractFacts,
        stored: &mut ContractFacts,
    ) -> Origin {
        let (makers, namespace) = (given.makers(), given.name.namespace.as_str());
        let prediction = &mut facts.prediction;
        if let Lookup::Found(secret) = &stored.secret {
            self.correct_predicted_keys(prediction, &makers, namespace, secret);
        }
        let may_be_frozen = matches!(stored.secret, Lookup::Forbidden | Lookup::Failed(_))
            && self.update_policy(&makers, namespace).is_some_and(|(_, policy)| policy.rules_out_updates());
        if may_be_frozen {
            prediction.doubt.get_or_insert(Doubt::MayKeepOldKeys);
        }

        let mut origin = Origin::Cluster { keys: Vec::new() };
        match self.fate(&makers, contract, namespace, &stored.secret) {
            Fate::Kept => {
                if let Lookup::Found(secret) = &stored.secret {
                    origin = Origin::Cluster { keys: secret.data.keys().cloned().collect() };
                }
            }
            // The Secret stays unreadable, so that the result says why its keys are in doubt.
            Fate::Written if may_be_frozen && prediction.is_complete && !prediction.is_encrypted => {}
            Fate::Frozen { advice, keys } => {
                origin = Origin::Frozen { advice, keys };
                prediction.is_complete = false;
            }
            Fate::Missing { deleted_by } => {
                stored.secret = Lookup::Absent;
                prediction.made_by = None;
                if let Some(maker) = deleted_by {
                    prediction.doubt = Some(deletion(&given.name.name, &maker));
                }
            }
            Fate::Written => {
                if matches!(stored.secret, Lookup::Found(_) | Lookup::Absent)
                    && let Some((maker, policy)) = self.only_maker(&makers)
                    && policy.has_orphaned()
                {
                    origin = Origin::Orphaned { maker: maker.to_string() };
                    prediction.doubt.get_or_insert(Doubt::MayKeepOldKeys);
                }

                stored.secret = Lookup::NotInInput;
                let lacks_external_secret = matches!(stored.external_secret, Some(Lookup::Absent));
                if lacks_external_secret && may_create_external_secret(&makers) {
                    stored.external_secret = Some(Lookup::NotInInput);
                }
            }
        }

        // A manifest has no status. That of the cluster holds as long as the spec is the same.
        if self.is_external_secret_unchanged(contract, &makers) {
            facts.external_secret = stored.external_secret.take();
        }
        origin
    }

    /// Corrects the keys that the manifests predict with what `secret`, the Secret in the cluster, shows.
    fn correct_predicted_keys(
        &self,
        prediction: &mut Prediction,
        makers: &[&Maker],
        namespace: &str,
        secret: &SecretFacts,
    ) {
        let is_of_certificate = makers.iter().all(|maker| maker.object.kind == "Certificate");
        if is_of_certificate && !prediction.is_encrypted {
            // cert-manager keeps the keys that others have added to the Secret.
            let before = self.before.of_secret(namespace, &secret.name);
            let own: BTreeSet<&String> =
                before.iter().filter_map(|maker| maker.keys.as_ref()).flatten().collect();
            prediction.keys.extend(secret.data.keys().filter(|key| !own.contains(key)).cloned());
        } else if prediction.is_encrypted
            && frozen::is_annotated(secret, PATCH_ANNOTATION)
            && makers.iter().any(|maker| maker.object.kind == "SealedSecret")
        {
            prediction.keys.extend(secret.data.keys().cloned());
        }
        if is_of_certificate && !secret.data.contains_key("ca.crt") {
            prediction.doubt.get_or_insert(Doubt::MayLackCa);
        }
    }

    /// Decides what `makers`, the Secret's makers in the input, do to `stored`, the Secret in the cluster.
    fn fate(
        &self,
        makers: &[&Maker],
        contract: &EffectiveContract<'_>,
        namespace: &str,
        stored: &Lookup<SecretFacts>,
    ) -> Fate {
        let has_effect = |effect| makers.iter().any(|maker| self.effect(maker) == effect);
        // A maker that only merges its keys into a Secret cannot create that Secret.
        let has_creator = any_creates(makers);

        if let Lookup::Found(secret) = stored {
            if let Some(owner) = self.renamed_owner(namespace, secret) {
                // The owner's operator deletes the Secret, and only another maker can bring it back.
                if has_creator {
                    return Fate::Written;
                }
                return Fate::Missing { deleted_by: Some(owner.to_string()) };
            }
            if let Some((maker, policy)) = self.update_policy(makers, namespace)
                && let Some(advice) = policy.freezes(maker, secret, contract)
            {
                return Fate::Frozen { advice, keys: secret.data.keys().cloned().collect() };
            }
        }

        if matches!(stored, Lookup::Absent) {
            if !has_creator {
                return Fate::Missing { deleted_by: None };
            }
            if has_effect(Effect::MayAdd) || has_effect(Effect::MayCreate) {
                return Fate::Written;
            }
        }

        if has_effect(Effect::Rewrites) { Fate::Written } else { Fate::Kept }
    }

    /// Whether the ExternalSecret that `contract` names is among `makers`, and is the same as in the cluster.
    fn is_external_secret_unchanged(&self, contract: &EffectiveContract<'_>, makers: &[&Maker]) -> bool {
        let Some(name) = contract.external_secret.and_then(|reference| reference.name) else { return false };
        makers.iter().any(|maker| {
            maker.object.kind == "ExternalSecret"
                && maker.object.name == name
                && self.effect(maker) == Effect::Unchanged
        })
    }

    /// The Secret's only maker and its policy, if it has one.
    fn only_maker<'a>(&self, makers: &[&'a Maker]) -> Option<(&'a ObjectRef, &UpdatePolicy)> {
        let [Maker { object, .. }] = makers else { return None };
        Some((object, self.compared.get(object)?.update_policy.as_ref()?))
    }

    /// Like [`Self::only_maker`], but not for an ExternalSecret that has named another Secret so far. Its operator writes the
    /// new one as at a first sync.
    fn update_policy<'a>(
        &self,
        makers: &[&'a Maker],
        namespace: &str,
    ) -> Option<(&'a ObjectRef, &UpdatePolicy)> {
        let (object, policy) = self.only_maker(makers)?;
        let before = self.before.of_secret(namespace, &makers.first()?.secret);
        let is_same_secret = before.iter().any(|old| old.object == *object);
        (is_same_secret || policy.is_new_sealed_secret()).then_some((object, policy))
    }

    /// Whether a maker that was not compared may add keys to the contract's Secret. This may read that maker.
    pub(crate) fn may_add_keys(&self, server: &Server, given: &InputSecret<'_>) -> bool {
        let keeps_keys = |Writer { manifest, maker, .. }: &Writer<'_>| {
            let is_known =
                has_row(maker.object.group(), &maker.object.kind) && manifest.purpose != Purpose::Fact;
            is_known && !is_compared(manifest) && uncompared::keeps_keys(server, manifest.object(), maker)
        };
        given.writers.iter().any(|writer| self.effect(&writer.maker) == Effect::MayAdd && !keeps_keys(writer))
    }

    /// The position of a compared manifest that makes this Secret, or whose stored version does.
    pub(crate) fn place_of_maker(&self, given: &InputSecret<'_>) -> Option<&Place> {
        let mut makers = given.makers();
        makers.extend(self.before.of_secret(&given.name.namespace, &given.name.name));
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
}

/// Whether `manifest` is a maker that is compared with its version in the cluster.
pub(super) fn is_compared(manifest: &Manifest) -> bool {
    let groups =
        ["external-secrets.io", "bitnami.com", "cert-manager.io", DATABASE_GROUP, "secrets.hashicorp.com"];
    let (group, _) = manifest.node.text_at(&["apiVersion"]).split_once('/').unwrap_or_default();
    let kind = manifest.node.text_at(&["kind"]);
    !manifest.is_unreadable
        && groups.contains(&group)
        && has_row(group, kind)
        && kind != "ClusterExternalSecret"
}

fn deletion(secret: &str, maker: &str) -> Doubt {
    let summary = format!("Secret \"{secret}\" will be deleted, because {maker} names another Secret now");
    let remedy = "use the Secret's new name in the contract and its workloads too, or keep the old name";
    Doubt::Missing(Message { summary: summary.into(), remedy: remedy.into() })
}

/// Whether one of `makers` is of a kind that can make its Secret by creating an ExternalSecret.
fn may_create_external_secret(makers: &[&Maker]) -> bool {
    makers
        .iter()
        .any(|maker| matches!(maker.object.kind.as_str(), "PostgreSQLTenant" | "ClusterExternalSecret"))
}

/// Compares the manifest of a maker with `stored`, the result of looking it up in the cluster.
fn effect(manifest: &Object, stored: &Lookup<Value>, schemas: &mut Schemas<'_>) -> Effect {
    // These two kinds name the source of each value, so any edit may spoil one. Other makers that cannot be read must not
    // hide a Secret that can.
    let is_strict = matches!(manifest.kind(), "ExternalSecret" | "SealedSecret");
    match stored {
        Lookup::Found(stored) => effect_of_update(manifest, stored, schemas),
        Lookup::Absent => Effect::Rewrites,
        Lookup::NotServed if is_strict => Effect::Ignored,
        _ if is_strict => Effect::Rewrites,
        _ => Effect::MayAdd,
    }
}

fn effect_of_update(manifest: &Object, stored: &Value, schemas: &mut Schemas<'_>) -> Effect {
    if manifest.kind() == "ExternalSecret" && frozen::resumes(&manifest.value, stored) {
        return Effect::Rewrites;
    }

    let mut differs = |manifest: &Object, stored: &Value| {
        changes_maker(&manifest.value, stored) || schemas.removes_field(manifest, stored)
    };
    if !differs(manifest, stored) {
        return Effect::Unchanged;
    }

    if manifest.kind() != Kind::PostgreSQLTenant.as_str()
        || tenant::is_failing(stored)
        || tenant::switches_logins(&manifest.value, stored)
    {
        return Effect::Rewrites;
    }
    let shaping = Object { value: tenant::shaping_fields(&manifest.value), ..manifest.clone() };
    if differs(&shaping, &tenant::shaping_fields(stored)) { Effect::Rewrites } else { Effect::MayCreate }
}
