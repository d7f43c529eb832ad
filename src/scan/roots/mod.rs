//! Scans a repository that has several roots. A *root* is a set of manifests that is applied as one unit: an overlay, a Flux
//! Kustomization, an Argo CD Application or a folder of plain manifests. A *maker* is an object that creates a Secret or
//! merges keys into it, such as an ExternalSecret.
//!
//! Each root is evaluated separately. If it uses a Secret that it does not create, it *borrows* the makers from the other
//! roots that can be in the same cluster. That excludes roots that define the same objects (see `inventory`), roots of
//! another `environment`, and *stray* roots, which do not seem to be applied anywhere. `per_cluster` then looks
//! at each cluster of the root by itself, and `cover` decides whether the makers are known to be there.

mod conflicts;
mod contracts;
mod cover;
mod cross_root;
mod databases;
mod destination;
mod environment;
mod inventory;
mod issuers;
mod neighbours;
mod per_cluster;
pub(super) mod possible;
mod presence;
mod selection;
mod supply;
mod unused;

use std::collections::{BTreeMap, BTreeSet, HashSet};

pub(crate) use self::cover::Demand;
pub(crate) use self::cross_root::ForeignMaker;
use self::cross_root::Lenders;
pub(crate) use self::destination::Destination;
pub(crate) use self::environment::{Arrival, Environment, Route, assign as assign_environments};
pub(crate) use self::inventory::{Inventory, Rivals};
pub(crate) use self::presence::{Candidate, Candidates, Presence};
pub(crate) use self::selection::Selection;
use super::collect::Facts;
pub(crate) use super::collect::links::Cause;
use super::makers::Maker;
use super::unknown::{Unknown, Unknowns};
use super::{Estate, ObjectRef, SecretName};

/// The name that `helm template` gives a release that has none.
pub(crate) const DEFAULT_RELEASE: &str = "release-name";

/// A set of manifests that is applied as one unit, such as an overlay or an Argo CD Application.
#[derive(Debug, Default)]
pub(crate) struct Root {
    /// A stable identifier, used to find the same root in another revision of the repository.
    pub(crate) id: String,
    /// The root's name, as shown in messages.
    pub(crate) name: String,
    /// The folder from which the root is built, as shown in messages.
    pub(crate) folder: String,
    /// Whether these manifests are known to be applied. This decides which other sets of manifests may rely on their
    /// Secrets.
    pub(crate) role: Role,
    /// If the root is a chart that nothing deploys, the chart's folder.
    pub(crate) chart: Option<String>,
    /// Whether the root is only the defaults of a chart that has values files for its environments.
    pub(crate) is_bare: bool,
    /// What the scan does not know about the objects, because it skipped a file or a step here or in a root that deploys
    /// this one. Empty with `--complete`.
    pub(crate) unknowns: Unknowns,
    /// Whether the namespace of an object that states none is only assumed.
    pub(crate) assumes_namespace: bool,
    /// The objects in these manifests that use or create Secrets.
    pub(crate) estate: Estate,
    /// If the root does not build, the objects that were read nevertheless. They are not evaluated.
    pub(crate) unbuilt: Option<Box<Facts>>,
    /// The ids of the topmost roots that deploy this one. A topmost root that deploys others lists itself.
    pub(crate) entries: Vec<String>,
    pub(crate) deployers: BTreeSet<Deployer>,
    pub(crate) routes: BTreeSet<Route>,
    /// The clusters to which the root deploys a source that was not read, such as another repository.
    pub(crate) unread_destinations: Vec<Destination>,
    /// The clusters that a generator selects for the root's Applications with remote charts, by the Application's name.
    pub(crate) selected_destinations: BTreeMap<String, BTreeSet<Destination>>,
    /// The environments that `entries` start. [`Roots::new`] fills them in.
    pub(crate) environments: Vec<Environment>,
    /// The same with any destination, if the root deploys to other clusters. The values of a remote chart name the Secrets of
    /// its destination, not those beside its deployer.
    pub(crate) remote_environments: Vec<Environment>,
    /// Whether nothing is known to deploy the root, but a file that was not read may. Its environment is then unknown.
    /// [`Roots::new`] sets it.
    pub(crate) may_be_deployed_unseen: bool,
    /// The identities of all objects in these manifests, used to detect whether another set of manifests defines the same
    /// object.
    pub(crate) inventory: Inventory,
    /// Maps each name that kustomize generated to the same name without the hash suffix.
    pub(crate) hashed_names: BTreeMap<String, String>,
    /// Objects that would create a Secret, but are in a neighbouring file that no kustomization includes.
    pub(crate) unlisted: Vec<Unlisted>,
    /// For each Secret that the root uses but does not create, a maker in another root. [`Roots::new`] fills them in.
    pub(crate) foreign_makers: BTreeMap<SecretName, ForeignMaker>,
}

/// A maker in a file that no kustomization includes.
#[derive(Debug)]
pub(crate) struct Unlisted {
    pub(crate) maker: Maker,
    pub(crate) file: String,
    /// Whether it is an unencrypted Secret. That is usually an example, which someone fills in and applies by hand.
    pub(crate) is_plain: bool,
}

/// An object of Flux or Argo CD that deploys a root. It identifies the root across revisions even if the change gives the root
/// another path, release or `id`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Deployer {
    /// The object's kind and name.
    pub(crate) object: String,
    /// The folder from which the object is reached. Clusters often have objects of the same name.
    pub(crate) environment: String,
}

/// How certain it is that a set of manifests, such as an overlay, is applied to a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    /// The manifests are assumed to be applied.
    #[default]
    Applied,
    /// The manifests may be just an example: nothing in the repository applies them. A Secret defined here does not satisfy
    /// a reference in `Applied` manifests.
    Stray,
    /// The user named these manifest files on the command line. Their references may be satisfied by Secrets in `Stray`
    /// manifests too.
    Named,
}

/// What [`Root::borrows_from`] reads of the borrower. It is equal for the folders that one generator gives to its clusters.
#[derive(PartialEq, Eq, Hash)]
struct Standpoint<'a> {
    role: Role,
    chart: Option<&'a str>,
    entries: &'a [String],
    clusters: Vec<(usize, Destination)>,
    objects: Vec<u64>,
    /// Only its objects keep a root from borrowing from its like, so one without any stands alone.
    index: Option<usize>,
}

impl Root {
    pub(super) const fn facts(&self) -> &Facts {
        &self.estate.facts
    }

    /// Whether this root can rely on the Secrets of another root.
    pub(super) fn borrows_from(&self, lender: &Self) -> bool {
        !self.takes_for_example(lender) && self.may_share_cluster_with(lender)
    }

    /// All that decides from which roots this one, which has this `index`, borrows.
    fn standpoint(&self, index: usize) -> Standpoint<'_> {
        Standpoint {
            role: self.role,
            chart: self.chart.as_deref(),
            entries: &self.entries,
            clusters: self.environments_of_users().iter().map(Environment::key_without_folders).collect(),
            objects: self.inventory.key(),
            index: self.inventory.is_empty().then_some(index),
        }
    }

    /// Whether this root is applied, and `other` may not be.
    pub(crate) fn takes_for_example(&self, other: &Self) -> bool {
        // A folder that deploys this root is applied wherever this root is.
        let may_be_example = other.role == Role::Stray && !self.entries.contains(&other.id);
        may_be_example && self.role == Role::Applied && self.chart.is_none()
    }

    /// Whether something in the repository says where the root goes. A chart that nothing deploys may be installed anywhere.
    pub(crate) const fn is_placed(&self) -> bool {
        !self.environments.is_empty() && self.chart.is_none()
    }

    /// Ends the advice for a Secret that may miss the root's cluster. `command` is `scan` or `check`.
    pub(crate) fn way_to_certainty(&self, command: &str, cause: &Cause) -> String {
        if matches!(cause, Cause::NotDeployed) {
            return "and then declare it under scan.made-elsewhere in .covenant.yaml".to_owned();
        }
        if self.environments.is_empty() {
            return format!("and {command} one environment's folders at a time, or look it up with --server");
        }
        "or look it up with --server".to_owned()
    }

    fn may_share_cluster_with(&self, other: &Self) -> bool {
        !std::ptr::eq(self, other)
            && self.shares_environment_with(other)
            && !self.inventory.is_alternative_to(&other.inventory)
    }

    /// Whether `secret` can be the same Secret in `other`. All charts that nothing deploys are rendered as the same release,
    /// so a name that derives from it means something else in each chart.
    fn shares_name_with(&self, other: &Self, secret: &SecretName) -> bool {
        other.chart.is_none() || other.chart == self.chart || !secret.name.contains(DEFAULT_RELEASE)
    }

    /// False if the deployers take the two roots to different clusters.
    pub(super) fn shares_environment_with(&self, other: &Self) -> bool {
        let environments = self.environments_of_users();
        // Of a fleet's many clusters, look one up before trying all.
        let has_first = || other.environments.first().is_some_and(|it| it.twin_among(environments).is_some());
        environments.is_empty()
            || environments.len() > 1 && has_first()
            || environments.iter().any(|it| it.admits(other))
    }

    /// How near the folder of `other` is: the number of folders that both paths begin with, and whether it lies in this root's.
    pub(super) fn nearness(&self, other: &Self) -> (usize, bool) {
        let steps = self.folder.split('/');
        let shared =
            steps.clone().zip(other.folder.split('/')).take_while(|(own, other)| own == other).count();
        (shared, shared == steps.count())
    }

    /// Whether one entry deploys both roots, but to different clusters.
    pub(super) fn differs_in_destination_from(&self, other: &Self) -> bool {
        self.entries.iter().any(|entry| other.entries.contains(entry)) && !self.shares_environment_with(other)
    }

    /// Where the Secrets that this root refers to are needed.
    fn environments_of_users(&self) -> &[Environment] {
        if self.remote_environments.is_empty() { &self.environments } else { &self.remote_environments }
    }

    /// Strips kustomize's hash suffix from an object's name.
    pub(super) fn unhashed_object(&self, object: &ObjectRef) -> ObjectRef {
        let name = self.hashed_names.get(&object.name).unwrap_or(&object.name);
        ObjectRef { name: name.clone(), ..object.clone() }
    }

    /// Strips kustomize's hash suffix from a Secret's name. The suffix changes whenever a value changes.
    pub(super) fn unhashed(&self, secret: &SecretName) -> SecretName {
        SecretName::new(&secret.namespace, self.hashed_names.get(&secret.name).unwrap_or(&secret.name))
    }
}

/// All roots of a repository, with the Secret references between them resolved.
#[derive(Debug, Default)]
pub(crate) struct Roots {
    all: Vec<Root>,
    /// The Secrets that one set of manifests provides and another uses, or that a reference with an unknown part may mean.
    /// Each is stored as (id of the providing object, Secret name).
    lent: HashSet<(usize, String)>,
    /// The indices of the roots that have a file or a release which was not read.
    with_unread_files: Vec<usize>,
}

impl Roots {
    /// Links the roots, so that each can use the Secrets and SecretContracts of the others in the same cluster. Once
    /// `has_room` returns false, no more Secrets are linked, and the caller must discard the result.
    pub(crate) fn new(mut roots: Vec<Root>, has_room: fn() -> bool) -> Self {
        environment::assign(&mut roots);
        contracts::lend(&mut roots);
        issuers::lend(&mut roots);
        databases::lend(&mut roots);
        conflicts::assign(&mut roots);
        issuers::pass_to_listener_sets(&mut roots);

        let mut lenders = Lenders::new(&roots);
        let (borrowed, foreign): (Vec<_>, Vec<_>) =
            roots.iter().enumerate().map(|(index, root)| lenders.lend_to(index, root, has_room)).unzip();
        let mut lent = lenders.into_lent();
        for ((root, borrowed), foreign) in roots.iter_mut().zip(borrowed).zip(foreign) {
            root.estate.facts.links.borrowed = borrowed;
            root.foreign_makers = foreign;
        }

        lent.extend(possible::assign(&mut roots));
        unused::offer(&mut roots, &lent);
        let unread = roots
            .iter()
            .enumerate()
            .filter(|(_, root)| root.unknowns.has(&[Unknown::File]) || root.unknowns.has_release());
        let with_unread_files = unread.map(|(index, _)| index).collect();
        Self { all: roots, lent, with_unread_files }
    }

    /// Wraps a single set of manifests, which is evaluated in isolation.
    pub(crate) fn single(root: Root) -> Self {
        let mut all = vec![root];
        databases::lend(&mut all);
        issuers::pass_to_listener_sets(&mut all);
        let lent = possible::assign(&mut all);
        Self { all, lent, with_unread_files: Vec::new() }
    }

    /// Iterates over the roots in their original order.
    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = &Root> {
        self.all.iter()
    }

    /// Whether the repository may make or use `secret` in the environment of `root` without the scan seeing it. If so, it
    /// cannot be said that a name is wrong.
    pub(super) fn may_hide_names(&self, root: &Root, secret: Option<&SecretName>) -> bool {
        root.unknowns.has(&[Unknown::Templates, Unknown::Secrets, Unknown::Namespaces])
            || self.has_unread_input(root, secret)
    }

    /// Whether a file or a name in the environment of `root` is unknown, and may concern `secret`.
    pub(super) fn has_unread_input(&self, root: &Root, secret: Option<&SecretName>) -> bool {
        let mut unread = self.with_unread_files.iter().filter_map(|index| self.all.get(*index));
        root.unknowns.has(&[Unknown::File, Unknown::Names])
            || root.unknowns.has_release()
            || unread.any(|other| other.unknowns.may_lend(secret) && root.borrows_from(other))
    }

    /// A maker of `secret` outside `root`, with the root that defines it. Prefers one that `root` can borrow.
    pub(super) fn foreign_maker<'a>(
        &'a self,
        root: &'a Root,
        secret: &SecretName,
    ) -> Option<(&'a ForeignMaker, &'a Root)> {
        let maker = root.foreign_makers.get(secret)?;
        Some((maker, self.all.get(maker.root)?))
    }

    /// Whether another root uses the Secret of `maker`, or a reference with an unknown part may mean it.
    pub(super) fn is_lent(&self, maker: &Maker) -> bool {
        self.lent.contains(&(maker.object.id, maker.secret.clone()))
    }
}
