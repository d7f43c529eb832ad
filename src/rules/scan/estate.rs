//! Collects the scanned objects into an `Estate`. Objects are added one at a time, and only what the rules need is kept.
//!
//! A *user* is an object that refers to a Secret, and a *maker* is one that creates a Secret. The *input* is the scanned
//! manifests, as opposed to the objects *stored* in the cluster.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use jiff::Timestamp;
use serde_json::Value;

use super::injection::Injection;
use super::live::Live;
use super::makers::{Maker, Makers, Presumptions, has_row};
use super::paths::{MountedPath, mounted_paths};
use super::references::{Grade, Mentions};
use super::stale::RunningPods;
use super::supply::{Borrowed, Possible};
use super::unknown::is_unknown;
use super::unmounted::unmounted_volumes;
use super::users::{Owners, Use, User, is_finished};
use super::{Content, Declaration, Finding, Identity, ObjectRef, ScanReason, SecretName};
use crate::api::Kind;
use crate::rules::facts::{Lookup, SecretFacts};
use crate::rules::secret_contract::state::mount_errors;

/// The options of a scan.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The Secrets declared with `--made-elsewhere`, which are created outside the scanned manifests.
    pub made_elsewhere: Vec<Declaration>,
    /// Whether `--complete` was given. If so, a Secret counts as missing unless a scanned object creates it.
    pub is_complete: bool,
    /// Whether the objects come from a cluster. If so, references are checked against the actual Secrets, not predicted
    /// ones.
    pub is_cluster: bool,
    /// The time at which to evaluate `policy.requirePlausibleValues`. Set only if the scan generates contracts.
    pub contracts_at: Option<Timestamp>,
    /// The current time. Without it, no certificate is reported as expired.
    pub now: Option<Timestamp>,
    /// Whether a tool replaces `${NAME}` before the objects are applied.
    pub substitutes_variables: bool,
}

/// Everything that a scan knows: which objects use Secrets, which objects create them, and which Secrets exist.
#[derive(Debug, Default)]
pub struct Estate {
    pub(super) settings: Settings,
    pub(super) makers: Makers,
    pub(super) borrowed: BTreeMap<SecretName, Borrowed>,
    pub(super) possible: BTreeMap<SecretName, Possible>,
    /// The references with a placeholder in the Secret's name. Outside a Pod template they are not listed, but they may
    /// still use a Secret.
    pub(super) unnamed_references: BTreeSet<SecretName>,
    /// Unused Secrets that other parts of the repository create. They are suggested when a Secret's name looks like a typo.
    pub(super) spare: BTreeMap<SecretName, Maker>,
    pub(super) presumptions: Presumptions,
    /// The SecretProviderClasses that a volume mounts.
    pub(super) mounted_classes: BTreeSet<SecretName>,
    /// The cert-manager issuers, and whether each uses ACME. A ClusterIssuer has an empty namespace.
    pub(super) issuers: BTreeMap<SecretName, bool>,
    pub(super) config_maps: BTreeSet<SecretName>,
    /// Hashes of the spec fields of each object that creates a Secret. They show whether the object's manifest differs from
    /// the version in the cluster.
    pub(super) specs: HashMap<Identity, HashSet<u64>>,
    /// The objects that should create a Secret but report a failure in the cluster, by `ObjectRef::id`.
    pub(super) failed: BTreeSet<usize>,
    pub(super) users: BTreeMap<Identity, User>,
    /// Findings that concern a single object. They are discarded if a later manifest redefines the object.
    pub(super) errors: BTreeMap<Identity, Vec<Finding>>,
    pub(super) duplicates: Vec<Finding>,
    /// The keys that each ExternalSecret fetches but does not write to its Secret, because its template omits them. Indexed
    /// by `ObjectRef::id`.
    pub(super) replaced_keys: HashMap<usize, BTreeSet<String>>,
    /// The Secrets in the scanned manifests whose values could be read.
    pub(super) given: BTreeMap<SecretName, Content>,
    /// The result of reading each referenced Secret from the cluster.
    pub(super) stored: BTreeMap<SecretName, Lookup<Content>>,
    /// The names of the Secrets that exist in the cluster.
    pub(super) listed: BTreeSet<SecretName>,
    /// Secrets that an object outside the scan's scope uses or owns. When a Secret is missing, the scan never suggests one
    /// of these instead.
    pub(super) reserved: BTreeSet<SecretName>,
    /// Whether some objects in the cluster could not be read. Any Secret might then be in use.
    pub(super) has_unread_users: bool,
    /// The objects in the scanned manifests. They take precedence over their versions in the cluster.
    defined: BTreeSet<Identity>,
    /// Namespace and name of the existing contracts.
    pub(super) contracts: BTreeSet<SecretName>,
    pub(super) injection: Injection,
    /// For each workload, the files that its variables and arguments expect in mounted Secrets.
    pub(super) mounted_paths: BTreeMap<Identity, Vec<MountedPath>>,
    pub(super) running: RunningPods,
    pub(super) live: Live,
    pub(super) digests: HashMap<Identity, u64>,
    owners: Owners,
    pub(super) pod_templates: usize,
}

impl Estate {
    /// Creates an `Estate`, the collection of a scan's objects, with nothing in it yet.
    pub fn new(settings: Settings) -> Self {
        Self { settings, ..Self::default() }
    }

    /// Adds an object to the scan. Returns whether the object can use or create Secrets.
    pub fn add(&mut self, object: &Value, reference: &ObjectRef) -> bool {
        if Kind::of(&reference.api_version, &reference.kind) == Some(Kind::SecretContract) {
            self.contracts.insert(SecretName::new(&reference.namespace, &reference.name));
            self.injection.add_contract(object, reference);
        }
        let identity = reference.identity();
        self.errors.remove(&identity);
        let mut mentions = Mentions::of_object(object, reference);
        let makers = Maker::with_outputs(object, reference, std::mem::take(&mut mentions.outputs));
        let is_maker = !makers.is_empty();
        self.add_maker(object, reference, makers);
        self.add_context(object, reference, &mut mentions);
        if !self.settings.is_cluster {
            let sure = mentions.references.iter().filter(|it| it.grade <= Grade::MaybeIdle);
            self.presumptions.add(object, reference, &sure.map(|it| it.secret.name.as_str()).collect());
            self.defined.insert(identity);
        }
        self.add_user(object, reference, mentions, false) || is_maker
    }

    /// Records the ConfigMaps, issuers and mounted SecretProviderClasses, which affect how other objects are evaluated.
    fn add_context(&mut self, object: &Value, reference: &ObjectRef, mentions: &mut Mentions) {
        self.mounted_classes.extend(mentions.mounted_classes.drain(..));
        let name = |namespace| SecretName::new(namespace, &reference.name);
        let issuer = match (reference.group(), reference.kind.as_str()) {
            ("", "ConfigMap") => return self.add_config_map(name(&reference.namespace)),
            ("cert-manager.io", "Issuer") => name(&reference.namespace),
            ("cert-manager.io", "ClusterIssuer") => name(""),
            _ => return,
        };
        self.issuers.insert(issuer, object.pointer("/spec/acme").is_some());
    }

    /// Adds a cluster object that applying the scanned manifests could affect. Only its references to Secrets from those
    /// manifests are kept. If the manifests also define this object, the cluster's version is ignored.
    pub fn add_affected(&mut self, object: &Value, reference: &ObjectRef) {
        let mut mentions = Mentions::of_object(object, reference);
        self.mounted_classes.extend(mentions.mounted_classes.drain(..));
        for it in mentions.references.iter_mut().filter(|it| it.secret.is_anywhere()) {
            // Mark the reference as uncertain, because its namespace is unknown. It may point to an unrelated Secret that
            // has the same name as one in the manifests.
            it.grade = it.grade.max(Grade::Weak);
        }
        self.add_user(object, reference, mentions, true);
    }

    /// Adds a cluster-scoped object from the cluster, keeping only its references that may point into `namespace`.
    pub(crate) fn add_for_namespace(&mut self, object: &Value, reference: &ObjectRef, namespace: &str) {
        let mut mentions = Mentions::of_object(object, reference);
        for it in mentions.references.iter_mut().filter(|it| it.secret.is_anywhere()) {
            namespace.clone_into(&mut it.secret.namespace);
            it.grade = it.grade.max(Grade::Weak);
        }
        mentions.references.retain(|it| it.secret.namespace == namespace);
        self.add_user(object, reference, mentions, false);
    }

    /// Records that a ConfigMap exists.
    pub(crate) fn add_config_map(&mut self, name: SecretName) {
        self.config_maps.insert(name);
    }

    /// Prevents a Secret from being suggested in place of a missing one.
    pub(crate) fn reserve(&mut self, name: SecretName) {
        self.reserved.insert(name);
    }

    /// Records that some objects in the cluster could not be read. No Secret in the cluster is then considered unused.
    pub(crate) const fn set_unread_users(&mut self) {
        self.has_unread_users = true;
    }

    /// Inspects the values of a Secret from the scanned manifests, and records the result.
    pub fn add_values(&mut self, name: SecretName, secret: SecretFacts) {
        self.given.insert(name, Content::of_secret(secret, self.settings.contracts_at));
    }

    /// Like [`add_values`](Self::add_values), for values that are meant to be replaced. They cause no finding.
    pub(crate) fn add_sample_values(&mut self, name: SecretName, secret: SecretFacts) {
        let content = Content::of_secret(secret, None);
        self.given.insert(name, Content { suspicions: Vec::new(), ..content });
    }

    /// Records the result of reading a Secret from the cluster.
    pub fn add_stored(&mut self, name: SecretName, secret: Lookup<SecretFacts>) {
        self.stored.insert(name, secret.map(|secret| Content::of_secret(secret, self.settings.contracts_at)));
    }

    /// Records that the cluster has a Secret.
    pub fn add_listed(&mut self, name: SecretName) {
        self.listed.insert(name);
    }

    /// Whether the Secret was seen when listing the cluster's Secrets.
    pub fn is_listed(&self, name: &SecretName) -> bool {
        self.listed.contains(name)
    }

    /// Whether a contract of this name was added.
    pub(super) fn has_contract(&self, namespace: &str, name: &str) -> bool {
        self.contracts.contains(&SecretName::new(namespace, name))
    }

    /// Whether the scanned objects were declared to be the only source of Secrets (`--complete`).
    pub const fn is_complete(&self) -> bool {
        self.settings.is_complete
    }

    /// How many objects with a pod template were added.
    pub const fn pod_templates(&self) -> usize {
        self.pod_templates
    }

    /// The namespaces in which the scanned objects create Secrets.
    pub fn namespaces_of_makers(&self) -> BTreeSet<String> {
        self.makers.iter().map(|maker| maker.target().namespace).collect()
    }

    /// All references to Secrets, including uncertain ones (`Grade::Weak`).
    pub(super) fn uses(&self) -> impl Iterator<Item = &Use> {
        self.users.values().flat_map(|user| &user.uses)
    }

    /// The names of all referenced Secrets. Never print these names: the scan may have mistaken a password for a Secret's
    /// name.
    pub(super) fn referenced(&self) -> BTreeSet<&SecretName> {
        self.uses().map(|used| &used.secret).collect()
    }

    /// The Secret references that were found in this object when it was last added.
    pub(crate) fn uses_of(&self, object: &Value, reference: &ObjectRef) -> &[Use] {
        self.users.get(&user_identity(object, reference)).map_or(&[], |user| &user.uses)
    }

    /// The namespaces of all referenced Secrets, including those of uncertain references.
    pub(crate) fn namespaces_in_use(&self) -> BTreeSet<String> {
        let secrets = self.referenced().into_iter().filter(|secret| !secret.is_anywhere());
        secrets.map(|secret| secret.namespace.clone()).collect()
    }

    /// The cluster's Secrets that an ambiguous field refers to. Such a field could also mean a ConfigMap with the same name.
    pub(crate) fn ambiguous_names(&self) -> BTreeSet<SecretName> {
        let uses = self.uses().filter(|used| used.origin.grade == Grade::SecretOrConfigMap);
        uses.map(|used| &used.secret).filter(|secret| self.is_listed(secret)).cloned().collect()
    }

    /// The referenced Secrets that must be read from the cluster to learn their keys. If a reference's namespace is unknown,
    /// Secrets with that name in any namespace are considered.
    pub fn secrets_to_read(&self) -> BTreeSet<SecretName> {
        let namesakes = self.namesakes();
        let mut used = BTreeSet::new();
        for it in self.uses() {
            let found = namesakes
                .get(it.secret.name.as_str())
                .filter(|all| it.secret.is_anywhere() && !all.is_empty());
            let secrets = found.into_iter().flatten().copied().chain(found.is_none().then_some(&it.secret));
            used.extend(secrets.filter(|secret| self.counts(it, secret) && !self.is_unknown(secret)));
        }
        let needs_read = |secret: &&SecretName| {
            self.settings.is_cluster
                || self.promised_keys(secret).is_none()
                || self.have_failed(&self.own_makers(secret))
        };
        used.into_iter().filter(needs_read).cloned().collect()
    }

    pub(super) fn add_user(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        mut mentions: Mentions,
        only_if_affected: bool,
    ) -> bool {
        let identity = user_identity(object, reference);
        self.injection.pending.remove(&identity);
        let mut not_injected = Vec::new();
        let inject = |pod: &mut _| not_injected = self.injection.apply(object, reference, &identity, pod);
        let known = User::with_injection(object, reference, inject);
        let is_known = known.is_some();
        let mut user = known.unwrap_or_else(|| User::without_uses(object, reference));
        if !is_known && !only_if_affected && has_row(reference.group(), &reference.kind) {
            // Do not count an object as a user of the Secret that it creates. For example, a Certificate's `secretName`
            // names the Secret to write, not a Secret to read.
            let made = self.makers.of_object(reference);
            mentions.references.retain(|it| made.iter().all(|maker| maker.target() != it.secret));
        }
        let unnamed = mentions
            .references
            .iter()
            .filter(|it| it.grade <= Grade::MaybeIdle && is_unknown(&it.secret.name));
        self.unnamed_references.extend(unnamed.map(|it| it.secret.clone()));
        user.add_references(mentions.references);
        if !is_known && user.uses.is_empty() {
            if !only_if_affected {
                self.users.remove(&identity);
            }
            return false;
        }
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
            let (affected, others): (Vec<_>, _) =
                user.uses.into_iter().partition(|used| is_made(&used.secret));
            self.reserved.extend(others.into_iter().map(|used| used.secret));
            user.uses = affected;
            if self.is_defined(reference) {
                return true;
            }
            self.injection.affected.insert(identity.clone());
        } else if let Some(workload) = user.workload.as_ref().filter(|_| !user.uses.is_empty()) {
            for (error, remedy) in mount_errors(&workload.pod) {
                let summary = format!("{reference} {error}");
                let finding = Finding::error(ScanReason::ContainerCannotStart, reference, summary, remedy);
                self.errors.entry(identity.clone()).or_default().push(finding);
            }
            for finding in unmounted_volumes(object, reference, &workload.pod) {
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

    /// Whether the scanned manifests also define the cluster object `stored`. For a cluster-scoped object, the manifest's
    /// namespace is ignored, because tools such as kustomize may have added one.
    fn is_defined(&self, stored: &ObjectRef) -> bool {
        let identity = stored.identity();
        if !stored.namespace.is_empty() {
            return self.defined.contains(&identity);
        }
        let of_kind = self.defined.range(identity..).take_while(|[_, kind, ..]| *kind == stored.kind);
        of_kind.map(|[.., name]| name).any(|name| *name == stored.name)
    }
}

/// The object's key in `users`. An object without a name gets a unique key, so that objects with the same `generateName` do
/// not replace each other.
fn user_identity(object: &Value, reference: &ObjectRef) -> Identity {
    let mut identity = reference.identity();
    if object.pointer("/metadata/name").is_none() {
        identity[3] = format!("{}#{}", reference.name, reference.id);
    }
    identity
}
