//! Shows an evaluation the objects of one cluster, and records what it reads.
//!
//! Nothing predicts what a rule will look up. Any lookup through a [`View`] works across roots, and its key tells in which
//! other clusters the result may differ.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use serde_json::Value;

use super::index::{Index, Key, ObjectId};
use super::manifest::{Identity, Manifest};
use crate::api::{Kind, raw};
use crate::rules::world::{self, World};
use crate::scan::SecretName;
use crate::scan::topology::{Arrival, Cluster, InRoot, Presence, RootId};

/// The minimum length, in bytes, of a name for which typo corrections are suggested.
pub(crate) const SHORTEST: usize = 5;

/// An overlay, in one of its clusters if those are known.
type Overlay<'a> = (RootId, Option<&'a Cluster>);

/// What a view has under one key.
#[derive(Default)]
pub(crate) struct Answer {
    /// Sorted by namespace and name. Of several definitions of an object, the last one wins.
    found: Vec<ObjectId>,
    /// For a view without an overlay, the holders in those overlays that may be in its cluster.
    in_overlays: Vec<ObjectId>,
}

/// The keys that an evaluation has read, each with its answer. It gives the same result wherever those are the same.
pub(crate) type Reads<'a> = Vec<(&'a Key, Rc<Answer>)>;

/// The roots that are evaluated together: those without an alternative that may go to a cluster, and perhaps an overlay with the
/// other overlays that surely accompany it.
pub(crate) struct View<'a> {
    pub(crate) index: &'a Index,
    /// `None` admits the roots of all clusters.
    cluster: Option<&'a Cluster>,
    overlay: Option<Overlay<'a>>,
    answers: RefCell<HashMap<&'a Key, Rc<Answer>>>,
    reads: RefCell<HashMap<&'a Key, Rc<Answer>>>,
}

impl<'a> View<'a> {
    pub(crate) fn new(index: &'a Index, cluster: Option<&'a Cluster>, overlay: Option<Overlay<'a>>) -> Self {
        Self { index, cluster, overlay, answers: RefCell::default(), reads: RefCell::default() }
    }

    /// The view in the first cluster of `root`.
    pub(crate) fn of_root(index: &'a Index, root: RootId) -> Self {
        let cluster = index.topology.placement(root).clusters.first();
        Self::new(index, cluster, Some((root, cluster)))
    }

    /// Returns what was read since the last call, except for the keys that only `root` holds.
    pub(crate) fn take_reads(&self, root: RootId) -> Reads<'a> {
        let is_foreign = |(key, _): &(&Key, _)| {
            self.index.holders(key).is_some_and(|(_, all)| ObjectId::of_root(all, root).len() < all.len())
        };
        self.reads.take().into_iter().filter(is_foreign).collect()
    }

    /// Whether this view has the same objects under each key of `reads`.
    pub(crate) fn agrees_with(&self, reads: &Reads<'_>) -> bool {
        reads.iter().all(|(key, answer)| self.answer(key).is_some_and(|(_, own)| own.found == answer.found))
    }

    /// Whether this view has all objects of `reads`, and perhaps more.
    pub(crate) fn includes(&self, reads: &Reads<'_>) -> bool {
        reads.iter().all(|(key, answer)| {
            let own: BTreeSet<_> =
                self.answer(key).map_or_default(|(_, own)| own.found.iter().copied().collect());
            answer.found.iter().all(|id| own.contains(id))
        })
    }

    /// The overlays that hold one of the keys of `reads`, and may be in this view's cluster.
    pub(crate) fn overlays_holding(&self, reads: &Reads<'_>) -> BTreeSet<RootId> {
        let mut overlays = BTreeSet::new();
        for (_, answer) in reads.iter().filter_map(|(key, _)| self.answer(key)) {
            overlays.extend(answer.in_overlays.iter().map(InRoot::root));
        }
        overlays
    }

    /// The objects that have `key`, without those that a later definition replaces.
    pub(crate) fn find_all(&self, key: &Key) -> impl Iterator<Item = ObjectId> + use<'_, 'a> {
        let answer = self.read(key);
        let found = (0..answer.found.len()).filter_map(move |position| answer.found.get(position).copied());
        found.filter(|id| !self.is_replaced(*id))
    }

    /// Whether another definition of the object wins.
    pub(crate) fn is_replaced(&self, id: ObjectId) -> bool {
        let last = self.last_definition(self.index.manifest(id).identity.clone());
        last.is_some_and(|last| last != id) && self.index.copies.binary_search(&id).is_err()
    }

    /// Looks up an object by kind, namespace and name. Also returns a malformed one; see [`Manifest::is_unreadable`].
    pub(crate) fn get(&self, kind: &str, namespace: &str, name: &str) -> Option<&'a Manifest> {
        Some(self.index.manifest(self.last_definition(Identity::new(kind, namespace, name))?))
    }

    /// Finds the Secret whose name is `name` plus the hash suffix that kustomize appends to generated Secrets.
    pub(crate) fn generated(&self, namespace: &str, name: &str) -> Option<&'a Manifest> {
        Some(self.index.manifest(self.find_all(&Key::Generated(SecretName::new(namespace, name))).next()?))
    }

    /// Finds a fact of this kind and name in a different namespace. Skips one that has a contract of its own, and so is where
    /// it belongs.
    pub(crate) fn elsewhere(&self, kind: &str, namespace: &str, name: &str) -> Option<&'a Manifest> {
        self.suggestion(&Key::Namesakes(kind.to_owned(), name.to_owned()), |other| {
            other.namespace != namespace && !self.index.references.contains(other)
        })
    }

    /// Finds the fact whose name is most similar to `name`, to suggest it for a typo. Short names get no suggestion, because
    /// they are often similar by chance.
    pub(crate) fn nearest(&self, kind: &str, namespace: &str, name: &str) -> Option<&'a Manifest> {
        let names = self.index.names.get(kind)?.get(namespace).filter(|_| name.len() >= SHORTEST)?;
        let nearest = Identity::new(kind, namespace, &names.nearest(name)?);
        self.suggestion(&Key::Object(nearest), |other| other.name != name)
    }

    /// Whether any root has a fact of this kind.
    pub(crate) fn has_any(&self, kind: &str) -> bool {
        self.index.names.contains_key(kind)
    }

    /// A suggestion decides no result, so it may come from any overlay of the cluster, and counts as no read.
    fn suggestion(&self, key: &Key, fits: impl Fn(&Identity) -> bool) -> Option<&'a Manifest> {
        let (_, answer) = self.answer(key)?;
        let mut all = answer.found.iter().chain(&answer.in_overlays).map(|id| &**self.index.manifest(*id));
        all.find(|manifest| fits(&manifest.identity))
    }

    fn last_definition(&self, identity: Identity) -> Option<ObjectId> {
        self.read(&Key::Object(identity)).found.last().copied()
    }

    fn read(&self, key: &Key) -> Rc<Answer> {
        let Some((key, answer)) = self.answer(key) else { return Rc::default() };
        self.reads.borrow_mut().insert(key, Rc::clone(&answer));
        answer
    }

    /// `None` if no root holds `key`.
    fn answer(&self, key: &Key) -> Option<(&'a Key, Rc<Answer>)> {
        let (key, holders) = self.index.holders(key)?;
        let mut answers = self.answers.borrow_mut();
        Some((key, Rc::clone(answers.entry(key).or_insert_with(|| Rc::new(self.select(key, holders))))))
    }

    fn select(&self, key: &Key, holders: &[ObjectId]) -> Answer {
        // An overlay's own definition replaces all others, and there may be one for each application.
        let own = self.overlay.map_or_default(|(root, _)| ObjectId::of_root(holders, root));
        if !own.is_empty() && self.index.are_versions(key) {
            return Answer { found: own.to_vec(), ..Answer::default() };
        }

        let near = match self.cluster {
            Some(cluster) => {
                self.index.topology.roots_in(cluster, Presence::AtLeast(Arrival::Possibly), holders)
            }
            None => holders.to_vec(),
        };
        let (mut found, in_overlays) = match self.overlay {
            None => near.into_iter().partition(|id| !self.index.sources[id.root].is_overlay),
            Some(overlay) => ([&self.beside(overlay, near), own].concat(), Vec::new()),
        };

        found.sort_by_key(|id| {
            let identity = &self.index.manifest(*id).identity;
            (&identity.namespace, &identity.name)
        });
        Answer { found, in_overlays }
    }

    /// Those of `objects` that accompany an overlay. No other overlay does, unless the clusters of both are known.
    fn beside(&self, (overlay, cluster): Overlay<'_>, mut objects: Vec<ObjectId>) -> Vec<ObjectId> {
        let Index { sources, topology, .. } = self.index;
        let Some(cluster) = cluster else {
            objects.retain(|id| !sources[id.root].is_overlay);
            return objects;
        };

        let may_accompany = |other| {
            other != overlay && topology.placement(other).is_placed() && !self.is_other_branch(other, overlay)
        };
        objects.retain(|id| !sources[id.root].is_overlay || may_accompany(id.root));
        let differ = |root, other| sources[root].contradicts(&sources[other]);
        topology.roots_in(cluster, Presence::Uncontested(&differ), &objects)
    }

    /// Whether the folder of `other` is also deployed from the branch of `overlay`. The work tree is only one of the two.
    fn is_other_branch(&self, other: RootId, overlay: RootId) -> bool {
        let sources = &self.index.sources;
        let (other, overlay) = (&sources[other], &sources[overlay]);
        !other.shares_branch_with(overlay)
            && sources
                .values()
                .any(|it| it.root.folder == other.root.folder && it.shares_branch_with(overlay))
    }
}

/// The input's version of an object wins over the cluster's.
impl World for View<'_> {
    fn find(&self, kind: Kind, namespace: &str, name: &str) -> Option<&Value> {
        match self.get(kind.as_str(), namespace, name) {
            Some(manifest) => manifest.stored.get(),
            None => self.index.stored.as_ref()?.find(kind, namespace, name),
        }
    }

    fn having<'b>(&'b self, kind: Kind, key: &world::Key) -> Box<dyn Iterator<Item = &'b Value> + 'b> {
        let given = self.find_all(&Key::Claim(kind, key.clone()));
        let stored = self.index.stored.as_ref().map(|stored| stored.having(kind, key)).into_iter().flatten();
        let is_kept =
            move |it: &&Value| self.get(kind.as_str(), raw::namespace_of(it), raw::name_of(it)).is_none();
        Box::new(given.filter_map(|id| self.index.manifest(id).stored.get()).chain(stored.filter(is_kept)))
    }

    fn knows_absence(&self) -> bool {
        self.index.stored.as_ref().is_some_and(World::knows_absence)
    }
}
