//! Works out the clusters of each root from its routes.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use super::{Arrival, ByRoot, Cluster, ClusterId, Destination, Outline, Overlaps, Role, RootId, Selection};

/// One way in which a root gets to a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Route {
    /// The id of the entry.
    pub(crate) entry: String,
    /// If the entry is a plain folder, the file in it where the route starts.
    pub(crate) file: String,
    pub(crate) destination: Destination,
    /// The branch or tag from which the root is taken. Empty for the main branch.
    pub(crate) revision: String,
    /// Whether the root is the release of a chart.
    pub(crate) is_release: bool,
    /// If the names of folders complete the destination, the path that they fit, such as `apps/{{name}}`.
    pub(crate) pattern: String,
}

impl Route {
    /// The revision, as far as it tells environments apart. One chart may serve many applications, each at its own tag.
    pub(crate) fn branch(&self) -> &str {
        if self.is_release { "" } else { &self.revision }
    }

    /// Equal for the routes that differ only in the folders which a generator gives to its clusters.
    fn family(&self) -> Option<Family<'_>> {
        let Destination::Selected(selection) = &self.destination else { return None };
        (!selection.folders.is_empty()).then(|| (&*self.entry, &*self.pattern, selection.without_folders()))
    }
}

/// The entry, the pattern and the selector of a route.
type Family<'a> = (&'a str, &'a str, Selection);
type Siblings<'a> = BTreeMap<Family<'a>, Rc<BTreeSet<Destination>>>;

/// Where a root goes.
#[derive(Debug)]
pub(crate) struct Placement {
    /// Sorted. Empty if nothing deploys the root, and it deploys nothing.
    pub(crate) clusters: Vec<Cluster>,
    /// The first root that is related to all others as this one is, like the folders that one generator gives to its clusters.
    pub(crate) representative: RootId,
    /// The entries with any destination, if the root deploys to other clusters.
    remote_clusters: Vec<Cluster>,
    /// The entries that deploy the root. An entry lists itself.
    pub(crate) entries: Vec<RootId>,
    pub(super) folder: String,
    pub(super) role: Role,
    is_chart: bool,
}

impl Placement {
    /// Whether something in the repository says where the root goes. A chart that nothing deploys may be installed anywhere.
    pub(crate) const fn is_placed(&self) -> bool {
        !self.clusters.is_empty() && !self.is_chart
    }

    /// Where the root's references need their Secrets. The values of a remote chart name the Secrets of its destination, not
    /// those beside its deployer.
    pub(crate) fn clusters_of_users(&self) -> &[Cluster] {
        if self.remote_clusters.is_empty() { &self.clusters } else { &self.remote_clusters }
    }

    /// See [`Outline::stays_with`].
    pub(super) fn stays_with(&self, entry: RootId) -> bool {
        self.entries.contains(&entry)
            && self.clusters.iter().all(|it| *it.destination() == Destination::Local)
    }

    pub(super) fn is_applied(&self) -> bool {
        self.role == Role::Applied && !self.is_chart
    }

    /// Orders roots by how likely they are to be applied.
    pub(super) fn likelihood(&self) -> (bool, bool) {
        (self.is_placed(), self.role != Role::Stray && !self.is_chart)
    }

    pub(super) fn may_meet(&self, other: &Self) -> bool {
        let clusters = self.clusters_of_users();
        // Of a fleet's many clusters, look one up before trying all.
        let has_first = || other.clusters.first().is_some_and(|it| it.twin_among(clusters).is_some());
        clusters.is_empty()
            || clusters.len() > 1 && has_first()
            || clusters.iter().any(|it| it.arrival(&other.clusters) > Arrival::No)
    }
}

pub(super) fn place(
    outlines: &ByRoot<&Outline>,
    alternatives: &Overlaps,
    rivals: &Overlaps,
) -> ByRoot<Placement> {
    let entries = entries(outlines, alternatives);
    let mut siblings = Siblings::new();
    for route in outlines.values().flat_map(|root| &root.routes) {
        if let Some(family) = route.family() {
            Rc::make_mut(siblings.entry(family).or_default()).insert(route.destination.clone());
        }
    }

    let mut representatives = HashMap::new();
    let place = |(id, root): (RootId, &&Outline)| {
        let names: BTreeSet<_> = root.routes.iter().map(|route| route.entry.as_str()).collect();
        let own_entries = || names.iter().filter_map(|name| entries.get(name));
        let mut placement = Placement {
            clusters: clusters_of(root, &entries, &siblings),
            representative: id,
            remote_clusters: own_entries().filter(|_| root.deploys_remotely).cloned().collect(),
            entries: own_entries().filter_map(|entry| entry.id.entry).collect(),
            folder: root.folder.clone(),
            role: root.role,
            is_chart: root.chart.is_some(),
        };

        // Only its objects keep a root from using its like, so one without an alternative stands alone.
        let groups = &alternatives.groups[id];
        if !groups.is_empty() {
            let clusters: Vec<_> =
                placement.clusters_of_users().iter().map(|it| it.id.without_folders()).collect();
            let key = (root.role, root.chart.clone(), clusters, groups);
            placement.representative = *representatives.entry(key).or_insert(id);
        }
        placement
    };
    let mut roots: ByRoot<_> = outlines.iter().map(place).collect();

    let peers = peers(outlines, &roots, rivals);
    for cluster in roots.values_mut().flat_map(|root| &mut root.clusters) {
        cluster.peers = peers.get(&cluster.id.address()).cloned().unwrap_or_default();
    }
    roots
}

/// For each entry, a cluster with any destination, by the entry's id.
fn entries<'a>(outlines: &ByRoot<&'a Outline>, alternatives: &Overlaps) -> HashMap<&'a str, Cluster> {
    let is_entry = |root: &Outline| root.routes.iter().any(|route| route.entry == root.id);
    let entries: Vec<_> = outlines.iter().filter(|(_, root)| is_entry(root)).map(|(id, _)| id).collect();

    let with_cluster = |&entry: &RootId| {
        let cluster = Cluster {
            id: ClusterId { entry: Some(entry), destination: Destination::default() },
            name: outlines[entry].name.as_str().into(),
            alternatives: Rc::new(alternatives.among(entry, &entries).collect()),
            ..Cluster::default()
        };
        (outlines[entry].id.as_str(), cluster)
    };
    entries.iter().map(with_cluster).collect()
}

fn clusters_of<'a>(
    root: &'a Outline,
    entries: &HashMap<&str, Cluster>,
    siblings: &Siblings<'a>,
) -> Vec<Cluster> {
    let mut by_cluster = BTreeMap::<_, Vec<_>>::new();
    for route in &root.routes {
        let file = if route.destination == Destination::Local { route.file.as_str() } else { "" };
        by_cluster.entry((route.entry.as_str(), &route.destination, file)).or_default().push(route);
    }

    let mut clusters = Vec::new();
    for ((name, destination, file), routes) in by_cluster {
        let Some(entry) = entries.get(name) else { continue };
        // Whoever applies an entry chooses its revision.
        let revisions = routes.iter().filter(|_| name != root.id).map(|it| it.revision.clone()).collect();
        let siblings = routes.iter().find_map(|it| siblings.get(&it.family()?)).cloned().unwrap_or_default();
        let id = ClusterId { entry: entry.id.entry, destination: destination.clone() };
        clusters.push(Cluster { id, revisions, siblings, file: file.to_owned(), ..entry.clone() });
    }
    clusters.sort_by(|left, right| left.id.cmp(&right.id));
    clusters
}

/// For each known address, the sets of addresses that get one of its roots, or a rival with mostly the same objects.
fn peers(
    outlines: &ByRoot<&Outline>,
    roots: &ByRoot<Placement>,
    rivals: &Overlaps,
) -> HashMap<ClusterId, Rc<Vec<Rc<BTreeSet<ClusterId>>>>> {
    // The roots of a fleet's clusters often have the same objects. The first of them stands for all.
    let mut first = HashMap::new();
    let mut addresses = BTreeMap::<_, BTreeSet<_>>::new();
    for (id, root) in roots.iter() {
        let has_rival = !rivals.groups[id].is_empty();
        let id = if has_rival { *first.entry(&outlines[id].inventory.objects).or_insert(id) } else { id };
        for cluster in root.clusters.iter().filter(|it| it.destination().is_known()) {
            addresses.entry(id).or_default().insert(cluster.id.address());
        }
    }

    // For each set of addresses, those of them to which it applies.
    let applications: Vec<_> = addresses.keys().copied().collect();
    let count = addresses.values().flatten().collect::<BTreeSet<_>>().len();
    let mut groups = BTreeMap::<BTreeSet<&ClusterId>, BTreeSet<&ClusterId>>::new();
    for (&id, own) in &addresses {
        let is_version = |other: &RootId| outlines[id].inventory.is_mostly(&outlines[*other].inventory);
        // No rival can add an address to a root that has them all.
        let candidates = if own.len() < count { applications.as_slice() } else { &[] };
        let versions = rivals.among(id, candidates).filter(is_version).filter_map(|it| addresses.get(&it));
        groups.entry(versions.flatten().chain(own).collect()).or_default().extend(own);
    }

    let mut peers = HashMap::<_, Rc<Vec<_>>>::new();
    for (group, members) in groups.into_iter().filter(|(group, _)| group.len() > 1) {
        let group = Rc::new(group.into_iter().cloned().collect());
        for member in members {
            Rc::make_mut(peers.entry(member.clone()).or_default()).push(Rc::clone(&group));
        }
    }
    peers
}
