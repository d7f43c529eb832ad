//! Scans a repository that has several roots. A *maker* is an object that creates a Secret or merges keys into it, such as an
//! ExternalSecret.
//!
//! Each root is evaluated separately. If it uses a Secret that it does not create, `cross_root` finds the makers in the other
//! roots that it can use, and `per_cluster` looks at each of its clusters by itself. The `topology` says which roots those are.

mod conflicts;
mod context;
mod cross_root;
mod per_cluster;
pub(super) mod possible;
mod supply;
mod unused;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::Deref;
use std::rc::Rc;

pub(crate) use self::cross_root::ForeignMaker;
use self::cross_root::Suppliers;
use super::collect::Facts;
use super::makers::Maker;
use super::topology::{
    Arrival, ByRoot, Cluster, Destination, Outline, Placement, Relation, Role, RootId, Topology,
};
use super::unknown::{Unknown, Unknowns};
use super::{Estate, ObjectRef, SecretName};

/// The name that `helm template` gives a release that has none.
pub(crate) const DEFAULT_RELEASE: &str = "release-name";

/// A set of manifests that is applied as one unit, such as an overlay or an Argo CD Application.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent of each other")]
pub(crate) struct Root {
    pub(crate) outline: Outline,
    /// The root's place in `topology`. [`Roots::new`] sets both.
    pub(crate) index: RootId,
    pub(crate) topology: Rc<Topology>,
    /// Whether the root is only the defaults of a chart that has values files for its environments.
    pub(crate) is_bare: bool,
    /// Whether the root is a folder without a kustomization, which nothing deploys and which deploys nothing.
    pub(crate) is_loose: bool,
    /// What the scan does not know about the objects, because it skipped a file or a step here or in a root that deploys
    /// this one. Empty with `--complete`.
    pub(crate) unknowns: Unknowns,
    /// Whether the namespace of an object that states none is only assumed.
    pub(crate) assumes_namespace: bool,
    /// The objects in these manifests that use or create Secrets.
    pub(crate) estate: Estate,
    /// If the root does not build, the objects that were read nevertheless. They are not evaluated.
    pub(crate) unbuilt: Option<Box<Facts>>,
    pub(crate) deployers: BTreeSet<Deployer>,
    /// The clusters to which the root deploys a source that was not read, such as another repository.
    pub(crate) unread_destinations: Vec<Destination>,
    /// The clusters that a generator selects for the root's Applications with remote charts, by the Application's name.
    pub(crate) selected_destinations: BTreeMap<String, BTreeSet<Destination>>,
    /// Whether nothing is known to deploy the root, but a file that was not read may. Its environment is then unknown.
    /// [`Roots::new`] sets it.
    pub(crate) may_be_deployed_unseen: bool,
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

impl Deref for Root {
    type Target = Outline;

    fn deref(&self) -> &Outline {
        &self.outline
    }
}

impl Root {
    pub(super) const fn facts(&self) -> &Facts {
        &self.estate.facts
    }

    pub(super) fn placement(&self) -> &Placement {
        self.topology.placement(self.index)
    }

    pub(super) fn arrival(&self, cluster: &Cluster) -> Arrival {
        self.topology.arrival(self.index, cluster)
    }

    pub(super) fn relation(&self, other: &Self) -> Relation<'_> {
        self.topology.relation(self.index, other.index)
    }

    /// Whether this root can rely on the Secrets of another.
    pub(super) fn can_use(&self, other: &Self) -> bool {
        self.relation(other).is_usable()
    }

    /// Whether the objects of `other` count for this root, which may be `other` itself.
    pub(super) fn sees(&self, other: &Self) -> bool {
        self.index == other.index || self.can_use(other)
    }

    pub(super) fn is_placed(&self) -> bool {
        self.placement().is_placed()
    }

    /// Whether `secret` can be the same Secret in `other`. All charts that nothing deploys are rendered as the same release,
    /// so a name that derives from it means something else in each chart.
    fn shares_name_with(&self, other: &Self, secret: &SecretName) -> bool {
        other.chart.is_none() || other.chart == self.chart || !secret.name.contains(DEFAULT_RELEASE)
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
        let mut entries = self.placement().entries.iter();
        entries.any(|entry| other.placement().entries.contains(entry)) && !self.relation(other).may_meet()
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
    all: ByRoot<Root>,
    /// The Secrets that one set of manifests provides and another uses, or that a reference with an unknown part may mean.
    /// Each is stored as (id of the providing object, Secret name).
    used_elsewhere: HashSet<(usize, String)>,
    /// The roots that have a file or a release which was not read.
    with_unread_files: Vec<RootId>,
}

impl Roots {
    /// Links the roots, so that each can use the Secrets and SecretContracts of the others in the same cluster. Once
    /// `has_room` returns false, no more Secrets are linked, and the caller must discard the result.
    pub(crate) fn new(roots: Vec<Root>, has_room: fn() -> bool) -> Self {
        let mut roots = place(roots);
        doubt_undeployed(&mut roots);
        context::inject(&mut roots);
        context::share_issuers(&mut roots);
        context::name_tenant_secrets(&mut roots);
        conflicts::assign(&mut roots);
        context::pass_issuers_to_listener_sets(&mut roots);

        let mut suppliers = Suppliers::new(&roots);
        let links: Vec<_> = roots.values().map(|root| suppliers.link(root, has_room)).collect();
        let mut used_elsewhere = suppliers.into_used();
        for (root, (supplied, foreign)) in roots.values_mut().zip(links) {
            root.estate.facts.links.supplied = supplied;
            root.foreign_makers = foreign;
        }

        used_elsewhere.extend(possible::assign(&mut roots));
        unused::offer(&mut roots, &used_elsewhere);
        let unread =
            roots.values().filter(|root| root.unknowns.has(&[Unknown::File]) || root.unknowns.has_release());
        let with_unread_files = unread.map(|root| root.index).collect();
        Self { all: roots, used_elsewhere, with_unread_files }
    }

    /// Wraps a single set of manifests, which is evaluated in isolation.
    pub(crate) fn single(root: Root) -> Self {
        let mut all = place(vec![root]);
        context::name_tenant_secrets(&mut all);
        context::pass_issuers_to_listener_sets(&mut all);
        let used_elsewhere = possible::assign(&mut all);
        Self { all, used_elsewhere, with_unread_files: Vec::new() }
    }

    /// Iterates over the roots in their original order.
    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = &Root> {
        self.all.values()
    }

    /// Whether the repository may make or use `secret` in the environment of `root` without the scan seeing it. If so, it
    /// cannot be said that a name is wrong.
    pub(super) fn may_hide_names(&self, root: &Root, secret: Option<&SecretName>) -> bool {
        root.unknowns.has(&[Unknown::Templates, Unknown::Secrets, Unknown::Namespaces])
            || self.has_unread_input(root, secret)
    }

    /// Whether a file or a name in the environment of `root` is unknown, and may concern `secret`.
    pub(super) fn has_unread_input(&self, root: &Root, secret: Option<&SecretName>) -> bool {
        let mut unread = self.with_unread_files.iter().map(|root| &self.all[*root]);
        root.unknowns.has(&[Unknown::File, Unknown::Names])
            || root.unknowns.has_release()
            || unread.any(|other| other.unknowns.may_supply(secret) && root.can_use(other))
    }

    /// A maker of `secret` outside `root`, with the root that defines it. Prefers one that `root` can use.
    pub(super) fn foreign_maker<'a>(
        &'a self,
        root: &'a Root,
        secret: &SecretName,
    ) -> Option<(&'a ForeignMaker, &'a Root)> {
        let maker = root.foreign_makers.get(secret)?;
        Some((maker, &self.all[maker.root]))
    }

    /// Whether another root uses the Secret of `maker`, or a reference with an unknown part may mean it.
    pub(super) fn is_used_elsewhere(&self, maker: &Maker) -> bool {
        self.used_elsewhere.contains(&(maker.object.id, maker.secret.clone()))
    }
}

/// Builds the topology, and gives each root its place in it.
fn place(roots: Vec<Root>) -> ByRoot<Root> {
    let mut roots: ByRoot<_> = roots.into_iter().collect();
    for root in roots.values_mut() {
        root.outline.deploys_remotely = !root.facts().context.remote_deployers.is_empty();
    }

    let topology = Rc::new(Topology::new(&roots.map(|root| &root.outline)));
    for index in roots.ids() {
        roots[index].index = index;
        roots[index].topology = Rc::clone(&topology);
    }
    roots
}

/// If an entry has a file that was not read, that may deploy any root which nothing else does.
fn doubt_undeployed(roots: &mut ByRoot<Root>) {
    let mut unread = Unknowns::default();
    for entry in roots
        .values()
        .filter(|it| it.placement().entries.contains(&it.index) && it.unknowns.has(&[Unknown::File]))
    {
        unread.extend(&entry.unknowns.inherited());
    }

    for root in
        roots.values_mut().filter(|it| it.routes.is_empty() && it.role != Role::Named && !unread.is_empty())
    {
        root.unknowns.extend(&unread);
        root.may_be_deployed_unseen = true;
    }
}
