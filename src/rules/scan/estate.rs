//! The users and makers of an input or a cluster. Objects are added one at a time, and only what the rules need is kept.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use jiff::Timestamp;
use serde_json::Value;

use super::injection::Injection;
use super::makers::{Maker, Makers};
use super::paths::{MountedPath, mounted_paths};
use super::stale::RunningPods;
use super::users::{Owners, User, is_finished};
use super::{Content, Declaration, Finding, Identity, ObjectRef, ScanReason, SecretName, template};
use crate::api::Kind;
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Lookup, SecretFacts};
use crate::rules::finding::Severity;
use crate::rules::secret_contract::state::mount_errors;
use crate::rules::suggestion::nearest;

/// What the caller knows beyond the objects, and wants.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Secrets that something else makes.
    pub made_elsewhere: Vec<Declaration>,
    /// Whether nothing else makes Secrets.
    pub is_complete: bool,
    /// Whether the objects are those of a cluster. Then the stored Secret counts, whatever its makers promise.
    pub is_cluster: bool,
    /// The time at which values must be plausible, if contracts are wanted.
    pub contracts_at: Option<Timestamp>,
    /// The current time. Without it, no certificate is reported as expired.
    pub now: Option<Timestamp>,
    /// Whether a tool replaces `${NAME}` before the objects are applied.
    pub substitutes_variables: bool,
}

/// Everything that was added.
#[derive(Debug, Default)]
pub struct Estate {
    pub(super) settings: Settings,
    pub(super) makers: Makers,
    pub(super) users: BTreeMap<Identity, User>,
    /// What is wrong with single objects. That of a replaced definition is dropped.
    pub(super) errors: BTreeMap<Identity, Vec<Finding>>,
    pub(super) duplicates: Vec<Finding>,
    /// The keys that templates keep from their Secrets, by the ExternalSecret's id.
    pub(super) replaced_keys: HashMap<usize, BTreeSet<String>>,
    /// The Secrets of the input whose values could be read.
    pub(super) given: BTreeMap<SecretName, Content>,
    /// The answers of the cluster for the Secrets that are used.
    pub(super) stored: BTreeMap<SecretName, Lookup<Content>>,
    /// The Secrets that the cluster lists.
    pub(super) listed: BTreeSet<SecretName>,
    /// Namespace and name of the existing contracts.
    pub(super) contracts: BTreeSet<SecretName>,
    pub(super) injection: Injection,
    /// The files that each user expects in mounts of Secrets.
    pub(super) mounted_paths: BTreeMap<Identity, Vec<MountedPath>>,
    pub(super) running: RunningPods,
    digests: HashMap<Identity, u64>,
    owners: Owners,
    pub(super) pod_templates: usize,
}

impl Estate {
    /// An estate without objects.
    pub fn new(settings: Settings) -> Self {
        Self { settings, ..Self::default() }
    }

    /// Adds an object. Returns whether it can use or make Secrets.
    pub fn add(&mut self, object: &Value, reference: &ObjectRef) -> bool {
        if Kind::of(&reference.api_version, &reference.kind) == Some(Kind::SecretContract) {
            self.contracts.insert(SecretName::new(&reference.namespace, &reference.name));
            self.injection.add_contract(object, reference);
        }
        self.errors.remove(&reference.identity());
        let is_maker = self.add_maker(object, reference);
        self.add_user(object, reference, false) || is_maker
    }

    /// Adds a user from the cluster, as far as it uses what the input makes. The input's own version of it wins.
    pub fn add_affected(&mut self, object: &Value, reference: &ObjectRef) {
        self.add_user(object, reference, true);
    }

    /// Adds the values of a Secret of the input.
    pub fn add_values(&mut self, name: SecretName, secret: SecretFacts) {
        self.given.insert(name, Content::of_secret(secret, self.settings.contracts_at));
    }

    /// Adds the cluster's answer for a Secret.
    pub fn add_stored(&mut self, name: SecretName, secret: Lookup<SecretFacts>) {
        self.stored.insert(name, secret.map(|secret| Content::of_secret(secret, self.settings.contracts_at)));
    }

    /// Records that the cluster has a Secret.
    pub fn add_listed(&mut self, name: SecretName) {
        self.listed.insert(name);
    }

    /// Whether the cluster has listed a Secret.
    pub fn is_listed(&self, name: &SecretName) -> bool {
        self.listed.contains(name)
    }

    /// Whether a contract of this name was added.
    pub(super) fn has_contract(&self, namespace: &str, name: &str) -> bool {
        self.contracts.contains(&SecretName::new(namespace, name))
    }

    /// Whether the caller has said that nothing else makes Secrets.
    pub const fn is_complete(&self) -> bool {
        self.settings.is_complete
    }

    /// How many objects with a pod template were added.
    pub const fn pod_templates(&self) -> usize {
        self.pod_templates
    }

    /// The namespaces in which objects make Secrets.
    pub fn namespaces_of_makers(&self) -> BTreeSet<String> {
        self.makers.iter().map(|maker| maker.object.namespace.clone()).collect()
    }

    /// The Secrets that are used and whose keys only the cluster can tell.
    pub fn secrets_to_read(&self) -> BTreeSet<SecretName> {
        let used: BTreeSet<_> =
            self.users.values().flat_map(|user| &user.uses).map(|it| &it.secret).collect();
        let is_open = |secret: &&SecretName| self.settings.is_cluster || self.promised_keys(secret).is_none();
        used.into_iter().filter(is_open).cloned().collect()
    }

    /// The keys that makers and declarations give a Secret together; none if there are none, or one does not tell.
    pub(super) fn promised_keys(&self, secret: &SecretName) -> Option<BTreeSet<String>> {
        let makers = self.makers.of_secret(&secret.namespace, &secret.name);
        let declared = self.declarations(secret, &makers);
        let sets = makers.iter().map(|maker| maker.keys.as_ref()).chain(declared.map(|it| it.keys.as_ref()));
        let sets: Vec<_> = sets.collect::<Option<_>>()?;
        (!sets.is_empty()).then(|| sets.into_iter().flatten().cloned().collect())
    }

    /// The declarations that apply to a Secret with these makers. One without keys yields to them: a wide pattern would
    /// hide their errors.
    pub(super) fn declarations(
        &self,
        secret: &SecretName,
        makers: &[&Maker],
    ) -> impl Iterator<Item = &Declaration> {
        let applies = |it: &&Declaration| it.covers(secret) && (it.keys.is_some() || makers.is_empty());
        self.settings.made_elsewhere.iter().filter(applies)
    }

    fn add_maker(&mut self, object: &Value, reference: &ObjectRef) -> bool {
        let makers = Maker::of_object(object, reference);
        let Some(first) = makers.first() else {
            self.makers.insert(reference, makers);
            return false;
        };
        if reference.kind == "ExternalSecret" {
            self.add_template(object, reference, &SecretName::new(&reference.namespace, &first.secret));
        }
        let mut hasher = DefaultHasher::new();
        ["spec", "data", "stringData", "type"].map(|field| object.get(field)).hash(&mut hasher);
        let before = self.digests.insert(reference.identity(), hasher.finish());
        let earlier = self.makers.insert(reference, makers);
        if let Some(earlier) = earlier.first().filter(|_| before != Some(hasher.finish())) {
            let secret = SecretName::new(&reference.namespace, &earlier.secret);
            let is_lost = self.makers.of_secret(&secret.namespace, &secret.name).is_empty();
            let loss = if is_lost { format!(", so {secret} is never made") } else { String::new() };
            let summary = format!(
                "{reference} is defined twice with different content. Only this one, the last, counts{loss}"
            );
            let finding = Finding::error(
                ScanReason::MakerDefinedTwice,
                reference,
                summary,
                "rename or remove one of them",
            );
            let finding = finding.about(&secret, None).related_to(Some(&earlier.object));
            self.duplicates.push(finding.with_severity(Severity::Warning));
        }
        true
    }

    fn add_template(&mut self, object: &Value, reference: &ObjectRef, secret: &SecretName) {
        let replaced = template::replaced_keys(object, &secret.name);
        if !replaced.is_empty() {
            self.replaced_keys.insert(reference.id, replaced);
        }
        let fetched = template::fetched(object);
        for (key, field) in template::unknown_fields(object) {
            let (quoted, shown) = (quote_bounded(key), quote_bounded(&format!(".{field}")));
            let summary = format!(
                "the template of {reference} reads {shown} for the key {quoted}, but spec.data does not fetch it"
            );
            let remedy = match nearest(field, fetched.iter().copied()).map(quote_bounded) {
                Some(meant) => format!("is {meant} meant? Write {{{{ index . {meant} }}}}"),
                None => "add it to spec.data, or correct the template".to_owned(),
            };
            let finding = Finding::error(ScanReason::TemplateFieldMissing, reference, summary, &remedy);
            self.errors.entry(reference.identity()).or_default().push(finding.about(secret, Some(key)));
        }
    }

    pub(super) fn add_user(&mut self, object: &Value, reference: &ObjectRef, only_if_affected: bool) -> bool {
        let mut identity = reference.identity();
        if object.pointer("/metadata/name").is_none() {
            // Objects with the same generateName do not replace each other.
            identity[3] = format!("{}#{}", reference.name, reference.id);
        }
        self.injection.pending.remove(&identity);
        let mut not_injected = Vec::new();
        let inject = |pod: &mut _| not_injected = self.injection.apply(object, reference, &identity, pod);
        let Some(mut user) = User::with_injection(object, reference, inject) else { return false };
        self.pod_templates += usize::from(user.workload.is_some());
        if is_finished(object, &reference.kind) {
            return true;
        }
        if self.settings.is_cluster {
            self.running.add(object, &user);
        }
        if !self.owners.deduplicate(object, &mut user) {
            return true;
        }
        if !only_if_affected && !not_injected.is_empty() {
            self.errors.entry(identity.clone()).or_default().extend(not_injected);
        }
        if only_if_affected {
            let is_made =
                |secret: &SecretName| !self.makers.of_secret(&secret.namespace, &secret.name).is_empty();
            user.uses.retain(|used| is_made(&used.secret));
            if self.users.contains_key(&identity) {
                return true;
            }
            self.injection.affected.insert(identity.clone());
        } else if let Some(workload) = user.workload.as_ref().filter(|_| !user.uses.is_empty()) {
            for (error, remedy) in mount_errors(&workload.pod) {
                let summary = format!("{reference} {error}");
                let finding = Finding::error(ScanReason::ContainerCannotStart, reference, summary, remedy);
                self.errors.entry(identity.clone()).or_default().push(finding);
            }
        }
        let mut paths = mounted_paths(object, &user);
        paths.retain(|path| user.uses.iter().any(|used| used.secret == path.secret));
        self.mounted_paths.insert(identity.clone(), paths);
        user.workload.take_if(|_| self.settings.contracts_at.is_none());
        self.users.insert(identity, user);
        true
    }
}
