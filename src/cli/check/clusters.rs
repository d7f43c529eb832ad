//! Evaluates each object in each cluster of its root.
//!
//! An overlay is evaluated with what accompanies it there. Any other root cannot tell which overlay it will meet. Its objects
//! are evaluated once without overlays, and once beside each overlay that holds something which that evaluation has read.

use std::collections::HashMap;
use std::rc::Rc;

use super::evaluate::Evaluator;
use super::index::{Index, ObjectId};
use super::manifest::Purpose;
use super::report::Entry;
use super::results::{Outcome, Results};
use super::view::{Reads, View};
use super::{duplicates, undeclared};
use crate::cli::budget;
use crate::scan::topology::{Arrival, Cluster, ClusterId, InRoot as _, RootId};

/// How many of an object's last evaluations are tried for the next cluster.
const RECENT: usize = 4;

/// Returns the results for the input's objects, then those for the `affected` contracts of the cluster, and then the warnings
/// about workloads.
pub(super) fn evaluate(
    index: &Index,
    evaluator: &Evaluator<'_>,
    affected: &[ObjectId],
    names_roots: bool,
) -> Vec<Entry> {
    let mut run = Run { index, results: Results::new(index, names_roots), shared_views: HashMap::new() };
    let mut roots: Vec<_> = index.sources.ids().collect();
    roots.sort_by_key(|root| index.sources[*root].is_overlay);

    for &root in &roots {
        let views = run.views(root);
        for id in index.objects_of(root).filter(|id| affected.binary_search(id).is_err()) {
            match index.manifest(id).kind() {
                Some(kind) => run.check(&views, id, &|view| evaluator.object(view, id, kind)),
                None => run.add_faults(id),
            }
        }
    }

    let files = run.views(Index::FILES);
    for &id in affected {
        run.check(&files, id, &|view| Some(evaluator.stored_contract(view, id)));
    }

    for &root in &roots {
        let views = run.views(root);
        for id in index.objects_of(root).filter(|id| undeclared::may_need_contract(index, *id)) {
            run.check(&views, id, &|view| undeclared::warnings(view, id, &evaluator.frozen.borrow()));
        }
    }
    run.results.finish()
}

struct Run<'a> {
    index: &'a Index,
    results: Results<'a>,
    /// The views without an overlay. All roots of a cluster share one, because only its id decides the answers.
    shared_views: HashMap<Option<&'a ClusterId>, Rc<View<'a>>>,
}

/// A view, with the way in which one root gets to its cluster.
type Visit<'a> = (Rc<View<'a>>, Option<&'a Cluster>);

impl<'a> Run<'a> {
    fn views(&mut self, root: RootId) -> Vec<Visit<'a>> {
        let index = self.index;
        let view = |cluster: Option<&'a Cluster>| {
            if index.sources[root].is_overlay {
                return Rc::new(View::new(index, cluster, Some((root, cluster))));
            }
            let shared = self.shared_views.entry(cluster.map(|it| &it.id));
            Rc::clone(shared.or_insert_with(|| Rc::new(View::new(index, cluster, None))))
        };
        let clusters = index.clusters(root);
        clusters.iter().copied().map(view).zip(clusters.clone()).collect()
    }

    /// Reports what is wrong with a manifest that is not evaluated.
    fn add_faults(&mut self, id: ObjectId) {
        let manifest = self.index.manifest(id);
        let is_referred = self.index.references.contains(&manifest.identity);
        if manifest.purpose == Purpose::Fact
            && is_referred
            && let Some(warning) = duplicates::given_twice(self.index, id)
        {
            let entry = Entry::of_object(&manifest.copy(), &self.index.settings.namespace, vec![warning]);
            self.results.add(&entry, id.root, id.root);
        }
        if manifest.purpose != Purpose::PartOfFact || is_referred {
            manifest.entries.iter().for_each(|entry| self.results.add(entry, id.root, id.root));
        }
    }

    /// Adds the results that `evaluate` gives for the object `id` in each of `views`.
    fn check(&mut self, views: &[Visit<'a>], id: ObjectId, evaluate: &dyn Fn(&View<'a>) -> Option<Entry>) {
        let mut memo = Memo { root: id.root, evaluate, recent: Vec::new() };
        for visit @ (view, cluster) in views.iter().take_while(|_| !budget::is_exhausted()) {
            let alone = memo.result_in(view);
            let overlays = self.overlay_views(visit, id, &alone.reads);
            let mut is_same_beside_overlay = false;
            for (overlay, beside) in &overlays {
                let entry = &memo.result_in(beside).entry;
                if entry.as_ref().map(Outcome::of) == alone.entry.as_ref().map(Outcome::of) {
                    is_same_beside_overlay = true;
                } else if let Some(entry) = entry {
                    self.results.add(entry, id.root, *overlay);
                }
            }

            if let Some(entry) = &alone.entry
                && (is_same_beside_overlay || !self.is_superseded(*cluster, id.root, &alone.reads, &overlays))
            {
                self.results.add(entry, id.root, id.root);
            }
            if alone.reads.is_empty() {
                return;
            }
        }
    }

    /// A view for each overlay that holds one of `reads`, in each of its clusters that may be that of `view`.
    fn overlay_views(
        &self,
        (view, own): &Visit<'a>,
        id: ObjectId,
        reads: &Reads<'a>,
    ) -> Vec<(RootId, View<'a>)> {
        let index = self.index;
        let mut overlays = view.overlays_holding(reads);
        // A sample says nothing about a root that is applied. An overlay that defines the object has its own result for it.
        let is_applied = id.root != Index::FILES && index.sources[id.root].root.is_applied();
        overlays.retain(|root| !(is_applied && index.sources[*root].root.may_be_sample()));
        overlays.retain(|root| ObjectId::of_root(index.definitions(id), *root).is_empty());

        let mut views = Vec::new();
        for overlay in overlays {
            let clusters = match *own {
                Some(own) if index.topology.arrival(overlay, own) == Arrival::Surely => vec![Some(own)],
                _ => index.clusters(overlay),
            };
            let may_be_own = |other: Option<&Cluster>| {
                own.zip(other).is_none_or(|(own, it)| it.arrival_from(own) >= Arrival::Possibly)
            };
            let beside = |cluster| (overlay, View::new(index, *own, Some((overlay, cluster))));
            views.extend(clusters.into_iter().filter(|it| may_be_own(*it)).map(beside));
        }
        views
    }

    /// Whether the results beside `overlays` replace that without them, which may only lack something that each of them has.
    fn is_superseded(
        &self,
        cluster: Option<&Cluster>,
        root: RootId,
        reads: &Reads<'a>,
        overlays: &[(RootId, View<'a>)],
    ) -> bool {
        let topology = &self.index.topology;
        let roots: Vec<_> = overlays.iter().map(|(overlay, _)| *overlay).collect();
        let is_certain =
            |cluster| roots.iter().any(|it| topology.replacement(root, cluster, *it, &roots, &[]).is_none());
        // What was read may go only to other clusters than the overlays, and be the cause of an error there.
        overlays.iter().any(|(_, beside)| beside.includes(reads)) && cluster.is_none_or(is_certain)
    }
}

struct Evaluation<'a> {
    entry: Option<Entry>,
    reads: Reads<'a>,
}

/// Evaluates one object, but not again in a view that agrees in all that it has read.
struct Memo<'a, 'b> {
    root: RootId,
    evaluate: &'b dyn Fn(&View<'a>) -> Option<Entry>,
    recent: Vec<Rc<Evaluation<'a>>>,
}

impl<'a> Memo<'a, '_> {
    fn result_in(&mut self, view: &View<'a>) -> Rc<Evaluation<'a>> {
        if let Some(earlier) = self.recent.iter().rev().take(RECENT).find(|it| view.agrees_with(&it.reads)) {
            return Rc::clone(earlier);
        }

        let entry = (self.evaluate)(view);
        let evaluation = Rc::new(Evaluation { entry, reads: view.take_reads(self.root) });
        self.recent.push(Rc::clone(&evaluation));
        evaluation
    }
}
