//! The first stage of a scan: collects the facts of one root. Objects are added one at a time, and only what the checks need
//! is kept.

pub(crate) mod cluster;
pub(super) mod content;
pub(super) mod context;
pub(crate) mod definitions;
pub(super) mod environment;
pub(super) mod form;
pub(super) mod injection;
pub(super) mod invalid;
pub(super) mod links;
pub(super) mod mounts;
pub(crate) mod order;
pub(super) mod paths;
pub(super) mod registry;
pub(super) mod row;
mod substitution;
mod supply;
pub(super) mod syntax;
pub(super) mod tally;
mod tenants;
pub(super) mod user;
pub(super) mod users;
pub(super) mod values;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use jiff::Timestamp;
use serde_json::Value;

use self::cluster::Cluster;
use self::content::Content;
use self::context::Context;
use self::definitions::Definitions;
use self::injection::Injection;
use self::links::Links;
use self::order::Order;
use self::substitution::Substitutions;
use self::tenants::Tenants;
use self::user::has_condition;
use self::users::{Collected, Source, Users};
use self::values::Suspicion;
use super::makers::{Maker, Makers, Presumptions, Upkeep};
use super::redraw::Redrawn;
use super::references::{Confidence, Mentions};
use super::sops::Encrypted;
use super::{Declarations, ObjectRef, SecretName};
use crate::api::Kind;
use crate::rules::facts::{Lookup, SecretFacts};
use crate::rules::plausibility::Implausible;

/// The options of a scan.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    /// The Secrets declared with `--made-elsewhere`, which are created outside the scanned manifests.
    pub(crate) made_elsewhere: Rc<Declarations>,
    /// Whether `--complete` was given. If so, a Secret counts as missing unless a scanned object creates it.
    pub(crate) is_complete: bool,
    /// Whether the objects come from a cluster. If so, references are checked against the actual Secrets, not predicted
    /// ones.
    pub(crate) is_cluster: bool,
    /// The time at which to evaluate `policy.requirePlausibleValues`. Set only if the scan generates contracts.
    pub(crate) contracts_at: Option<Timestamp>,
    /// The current time. Without it, no certificate is reported as expired.
    pub(crate) now: Option<Timestamp>,
    /// Whether a tool replaces `${NAME}` before the objects are applied.
    pub(crate) substitutes_variables: bool,
}

/// What the scan knows about the objects of one root.
#[derive(Debug, Default)]
pub(crate) struct Facts {
    pub(crate) settings: Settings,
    pub(crate) users: Users,
    pub(crate) makers: Makers,
    pub(crate) definitions: Definitions,
    pub(super) presumptions: Presumptions,
    /// The Secrets in the scanned manifests whose values could be read.
    pub(crate) values: BTreeMap<SecretName, Content>,
    /// The Secrets of charts whose values the deployer would replace at each update.
    pub(crate) redrawn: BTreeMap<ObjectRef, Redrawn>,
    /// The objects that come from files of SOPS, each with those files' documents.
    pub(crate) encrypted: BTreeMap<ObjectRef, Vec<Rc<Encrypted>>>,
    pub(crate) substitutions: Substitutions,
    pub(crate) context: Context,
    pub(crate) tenants: Tenants,
    pub(crate) injection: Injection,
    pub(crate) cluster: Cluster,
    pub(crate) links: Links,
    pub(crate) order: Order,
}

impl Facts {
    /// Adds an object of the input. It replaces an earlier definition of the same object.
    pub(crate) fn add(&mut self, object: &Value, reference: &ObjectRef, upkeep: &Upkeep) -> Collected {
        if Kind::of(&reference.api_version, &reference.kind) == Some(Kind::SecretContract) {
            self.injection.add_contract(object, reference);
        }

        let mut mentions = Mentions::of_object(object, reference);
        let mut makers = Maker::with_outputs(object, reference, std::mem::take(&mut mentions.outputs));
        upkeep.apply(&mut makers);
        if reference.is_external_secret() {
            invalid::remove_keys(&mut makers);
        }
        let is_maker = !makers.is_empty();

        self.order.record_schedule_and_release(object, reference);
        let earlier = self.makers.of_object(reference).first();
        if earlier.is_some_and(|earlier| self.order.is_temporary_copy(reference, &earlier.object)) {
            self.order.add_temporary_copies(makers);
            return Collected { is_relevant: true, ..Collected::default() };
        }

        let mut replaced = self.makers.insert(reference, makers);
        if replaced.first().is_some_and(|earlier| self.order.is_temporary_copy(&earlier.object, reference)) {
            self.order.add_temporary_copies(std::mem::take(&mut replaced));
        }

        self.context.add(object, reference);
        self.context.mounted_classes.extend(mentions.mounted_classes.drain(..));
        self.tenants.add(object, reference, &self.makers);
        if reference.is_external_secret() {
            self.definitions.add_external_secret(object, reference, &self.makers);
        }
        if !self.settings.is_cluster {
            self.definitions.add(object, reference, &self.makers, replaced.first());
            let sure = mentions.references.iter().filter(|it| it.confidence <= Confidence::MaybeUnused);
            self.presumptions.add(object, reference, &sure.map(|it| it.secret.name.as_str()).collect());
        }

        let mut collected = self.add_user(object, reference, mentions, Source::Input);
        collected.is_relevant |= is_maker;
        collected
    }

    /// Adds a workload again, now that the contracts which inject its variables are known.
    pub(crate) fn add_injected(&mut self, object: &Value, reference: &ObjectRef) -> Collected {
        self.users.pod_templates -= 1;
        self.add_user(object, reference, Mentions::of_object(object, reference), Source::Input)
    }

    /// Adds a cluster object that applying the scanned manifests could affect. Only its references to Secrets from those
    /// manifests are kept. If the manifests also define this object, the cluster's version is ignored.
    pub(crate) fn add_affected(&mut self, object: &Value, reference: &ObjectRef) {
        let mut mentions = Mentions::of_object(object, reference);
        self.context.mounted_classes.extend(mentions.mounted_classes.drain(..));
        for it in mentions.references.iter_mut().filter(|it| it.secret.is_anywhere()) {
            // Mark the reference as uncertain, because its namespace is unknown. It may point to an unrelated Secret that
            // has the same name as one in the manifests.
            it.confidence = it.confidence.max(Confidence::Weak);
        }
        self.add_user(object, reference, mentions, Source::Cluster);
    }

    /// Adds a cluster-scoped object from the cluster, keeping only its references that may point into `namespace`.
    pub(crate) fn add_for_namespace(&mut self, object: &Value, reference: &ObjectRef, namespace: &str) {
        let mut mentions = Mentions::of_object(object, reference);
        for it in mentions.references.iter_mut().filter(|it| it.secret.is_anywhere()) {
            namespace.clone_into(&mut it.secret.namespace);
            it.confidence = it.confidence.max(Confidence::Weak);
        }
        mentions.references.retain(|it| it.secret.namespace == namespace);
        self.add_user(object, reference, mentions, Source::Input);
    }

    /// Inspects the values of a Secret from the scanned manifests, and records the result.
    pub(crate) fn add_values(&mut self, name: SecretName, secret: SecretFacts) {
        self.values.insert(name, Content::of_secret(secret, self.settings.contracts_at));
    }

    /// Records that nothing can decrypt the values of these keys. Call this after [`add_values`](Self::add_values).
    pub(crate) fn add_undecryptable(&mut self, name: &SecretName, keys: Vec<String>) {
        if let Some(content) = self.values.get_mut(name) {
            let suspicion = Suspicion::Implausible(Implausible::Undecryptable);
            content.suspicions.extend(keys.into_iter().map(|key| (key, suspicion)));
        }
    }

    /// Like [`add_values`](Self::add_values), for values that are meant to be replaced. They cause no finding.
    pub(crate) fn add_sample_values(&mut self, name: SecretName, secret: SecretFacts) {
        let content = Content::of_secret(secret, None);
        self.values.insert(name, Content { suspicions: Vec::new(), ..content });
    }

    /// Records the result of reading a Secret from the cluster.
    pub(crate) fn add_stored(&mut self, name: SecretName, secret: Lookup<SecretFacts>) {
        let content = secret.map(|secret| Content::of_secret(secret, self.settings.contracts_at));
        self.cluster.secrets.insert(name, content);
    }

    /// Records that an object such as an ExternalSecret is failing in the cluster. `object` is the cluster's copy. The
    /// failure is recorded only if the scanned manifest has the same spec, because a changed spec might fix it.
    pub(crate) fn add_stored_maker(&mut self, object: &Value, reference: &ObjectRef) {
        let has_failed = has_condition(object, &["Ready", "Synced"], "False")
            || self.cluster.failures.is_unhandled(reference);
        let given = self.makers.of_object(reference);
        let Some(first) = given.first() else { return };
        let is_same = || {
            let stored = Maker::of_object(object, reference);
            self.definitions.has_same_spec(object, reference)
                && given.iter().map(|it| &it.keys).eq(stored.iter().map(|it| &it.keys))
        };
        if has_failed && (is_same() || self.definitions.only_adds_entries(object, reference)) {
            self.cluster.failed_makers.insert(first.object.id);
        }
    }

    pub(super) fn encrypted_documents(&self) -> impl Iterator<Item = (&ObjectRef, &Encrypted)> {
        self.encrypted.iter().flat_map(|(object, documents)| documents.iter().map(move |it| (object, &**it)))
    }

    /// The cluster's Secrets that an ambiguous field refers to. Such a field could also mean a ConfigMap with the same name.
    pub(crate) fn ambiguous_names(&self) -> BTreeSet<SecretName> {
        let uses = self.users.uses().filter(|used| used.origin.confidence == Confidence::SecretOrConfigMap);
        uses.map(|used| &used.secret).filter(|secret| self.cluster.listed.contains(secret)).cloned().collect()
    }

    /// The referenced Secrets that must be read from the cluster to learn their keys. If a reference's namespace is unknown,
    /// Secrets with that name in any namespace are considered.
    pub(crate) fn secrets_to_read(&self) -> BTreeSet<SecretName> {
        let by_name = self.secrets_by_name();
        let mut used = BTreeSet::new();
        for it in self.users.uses() {
            let mut secrets: Vec<&SecretName> = match by_name.get(it.secret.name.as_str()) {
                Some(all) if it.secret.is_anywhere() && !all.is_empty() => all.iter().copied().collect(),
                _ => vec![&it.secret],
            };
            secrets.retain(|secret| self.counts(it, secret) && !self.is_unknown(secret));
            used.extend(secrets);
        }

        let needs_read = |secret: &&SecretName| {
            self.settings.is_cluster
                || self.expected_keys(secret).is_none()
                || self.cluster.have_failed(&self.own_makers(secret))
        };
        used.into_iter().filter(needs_read).cloned().collect()
    }
}
