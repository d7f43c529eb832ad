//! Keeps the users of one root: the objects that refer to Secrets.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Facts;
use super::environment::{ConfigMapReference, Environment};
use super::invalid::{self, InvalidText};
use super::paths::{MountedPath, UnlistedSubPath, containers, mounted_paths, unlisted_sub_paths};
use super::syntax::empty_names;
use super::user::{Owners, is_finished};
use crate::rules::facts::PodTemplate;
use crate::rules::injection;
use crate::scan::makers::has_row;
use crate::scan::pointer::value_at;
use crate::scan::references::{Confidence, Mentions};
use crate::scan::unknown::is_unknown;
use crate::scan::{Identity, ObjectRef, SecretName, Use, User};

#[derive(Debug, Default)]
pub(crate) struct Users {
    /// Boxed, because a user is large and the nodes of a B-tree are often half empty.
    pub(crate) by_identity: BTreeMap<Identity, Box<User>>,
    /// The users that exist in the cluster but not in the input. They are included because they use Secrets that the input
    /// creates.
    pub(crate) only_in_cluster: BTreeSet<Identity>,
    /// The references with a placeholder in the Secret's name. Outside a Pod template they are not listed, but they may
    /// still use a Secret.
    pub(crate) unnamed_references: BTreeSet<SecretName>,
    /// The details of the pod templates that have any.
    pub(crate) pods: BTreeMap<Identity, PodDetails>,
    pub(crate) pod_templates: usize,
    owners: Owners,
}

/// What the checks need of a pod template, besides its references to Secrets.
#[derive(Debug)]
pub(crate) struct PodDetails {
    pub(crate) mounted_paths: Vec<MountedPath>,
    pub(crate) sub_paths: Vec<UnlistedSubPath>,
    pub(crate) environments: Vec<Environment>,
    pub(crate) config_maps: Vec<ConfigMapReference>,
    /// JSON pointers to the names of Secrets that are empty.
    pub(crate) empty_names: Vec<String>,
}

impl PodDetails {
    fn of_user(object: &Value, user: &User) -> Option<Self> {
        let kind = &user.object.kind;
        let pod = &user.workload.as_ref()?.pod;

        let mut mounted_paths = mounted_paths(object, user);
        mounted_paths.retain(|path| user.uses.iter().any(|used| used.secret == path.secret));
        let mut sub_paths = unlisted_sub_paths(pod, &user.object.namespace);
        sub_paths.retain(|path| user.uses.iter().any(|used| used.secret == path.secret));
        let environments = if user.uses.is_empty() {
            Vec::new()
        } else {
            containers(object, kind, pod)
                .filter_map(|(manifest, it)| Environment::of_container(manifest, it))
                .collect()
        };
        let config_maps = ConfigMapReference::of_workload(object, kind);
        let empty_names = empty_names(object, &user.object);

        let is_empty = mounted_paths.is_empty()
            && sub_paths.is_empty()
            && environments.is_empty()
            && config_maps.is_empty()
            && empty_names.is_empty();
        if is_empty {
            return None;
        }
        Some(Self { mounted_paths, sub_paths, environments, config_maps, empty_names })
    }
}

/// The facts about an object that are not kept. Only the checks of that object read them.
#[derive(Debug, Default)]
pub(crate) struct Collected {
    /// Whether the object can use or create Secrets.
    pub(crate) is_relevant: bool,
    /// The pod template with its injected variables. `None` if it uses no Secret, repeats its owner's, or never starts again.
    pub(crate) pod: Option<PodTemplate>,
    pub(crate) injection_errors: Vec<injection::Error>,
    pub(crate) invalid: BTreeSet<InvalidText>,
}

/// Why a user is added.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    /// It is one of the scanned objects.
    Input,
    /// It is in the cluster to which the input would be applied.
    Cluster,
}

impl Users {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &User> {
        self.by_identity.values().map(Box::as_ref)
    }

    pub(crate) fn with_pod_details(&self) -> impl Iterator<Item = (&User, &PodDetails)> {
        self.pods
            .iter()
            .filter_map(|(identity, details)| Some((self.by_identity.get(identity)?.as_ref(), details)))
    }

    /// All references to Secrets, including uncertain ones (`Confidence::Weak`).
    pub(crate) fn uses(&self) -> impl Iterator<Item = &Use> {
        self.iter().flat_map(|user| &user.uses)
    }

    /// The names of all referenced Secrets. Never print these names: the scan may have mistaken a password for a Secret's
    /// name.
    pub(crate) fn referenced(&self) -> BTreeSet<&SecretName> {
        self.uses().map(|used| &used.secret).collect()
    }

    /// The Secret references that were found in this object when it was last added.
    pub(crate) fn uses_of(&self, object: &Value, reference: &ObjectRef) -> &[Use] {
        self.by_identity.get(&user_identity(object, reference)).map_or(&[], |user| &user.uses)
    }

    /// The namespaces in which a pod template has the `inject` label.
    pub(crate) fn namespaces_with_injection(&self) -> BTreeSet<String> {
        let labelled = self.iter().filter(|user| user.injection.is_labelled());
        labelled.map(|user| user.object.namespace.clone()).collect()
    }

    /// The namespaces of all referenced Secrets, including those of uncertain references.
    pub(crate) fn namespaces_in_use(&self) -> BTreeSet<String> {
        let secrets = self.referenced().into_iter().filter(|secret| !secret.is_anywhere());
        secrets.map(|secret| secret.namespace.clone()).collect()
    }
}

impl Facts {
    pub(super) fn add_user(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        mut mentions: Mentions,
        source: Source,
    ) -> Collected {
        let identity = user_identity(object, reference);
        self.injection.pending.remove(&identity);

        let mut injection_errors = Vec::new();
        let inject = |pod: &mut _| injection_errors = self.injection.apply(object, reference, &identity, pod);
        let known = User::with_injection(object, reference, inject);
        let is_known = known.is_some();
        let mut user = known.unwrap_or_else(|| User::without_uses(object, reference));

        if !is_known && source == Source::Input && has_row(reference.group(), &reference.kind) {
            // Do not count an object as a user of the Secret that it creates. For example, a Certificate's `secretName`
            // names the Secret to write, not a Secret to read.
            let made = self.makers.of_object(reference);
            mentions.references.retain(|it| made.iter().all(|maker| maker.target() != it.secret));
        }

        let unnamed = mentions
            .references
            .iter()
            .filter(|it| it.confidence <= Confidence::MaybeUnused && is_unknown(&it.secret.name));
        self.users.unnamed_references.extend(unnamed.map(|it| it.secret.clone()));
        user.add_references(mentions.references);

        if !is_known && user.uses.is_empty() {
            if source == Source::Input {
                self.users.by_identity.remove(&identity);
                self.users.pods.remove(&identity);
            }
            return Collected::default();
        }

        self.users.pod_templates += usize::from(user.workload.is_some());
        if self.settings.is_cluster {
            self.cluster.named.extend(user.uses.iter().map(|used| used.secret.clone()));
        }
        if !self.admit(object, &mut user, source) {
            return Collected { is_relevant: true, ..Collected::default() };
        }
        if source == Source::Cluster {
            self.users.only_in_cluster.insert(identity.clone());
        }

        let invalid = invalid::extract(object, &mut user.uses);
        match PodDetails::of_user(object, &user) {
            Some(details) => self.users.pods.insert(identity.clone(), details),
            None => self.users.pods.remove(&identity),
        };

        // Pod templates are large, and only `--contracts` needs them later.
        let workload =
            if self.settings.contracts_at.is_some() { user.workload.clone() } else { user.workload.take() };
        let pod = if user.uses.is_empty() { None } else { workload.map(|workload| workload.pod) };
        user.uses.shrink_to_fit();
        self.users.by_identity.insert(identity, Box::new(user));
        Collected { is_relevant: true, pod, injection_errors, invalid }
    }

    /// Removes the references of `user` that are checked elsewhere or do not concern the scan. Returns whether to keep it.
    fn admit(&mut self, object: &Value, user: &mut User, source: Source) -> bool {
        if is_finished(object, &user.object.kind) {
            return false;
        }
        if self.settings.is_cluster {
            self.cluster.running.add(object, user);
        }
        if !self.users.owners.deduplicate(object, user) {
            return false;
        }

        if source == Source::Input {
            return true;
        }
        let is_unaffected =
            |used: &mut Use| self.makers.of_secret(&used.secret.namespace, &used.secret.name).is_empty();
        self.cluster.reserved.extend(user.uses.extract_if(.., is_unaffected).map(|used| used.secret));
        !self.definitions.contains(&user.object)
    }
}

/// The object's key in [`Users`]. An object without a name gets a unique key, so that objects with the same `generateName` do
/// not replace each other.
pub(crate) fn user_identity(object: &Value, reference: &ObjectRef) -> Identity {
    let mut identity = reference.identity();
    if value_at(object, "/metadata/name").is_none() {
        identity[3] = format!("{}#{}", reference.name, reference.id);
    }
    identity
}
