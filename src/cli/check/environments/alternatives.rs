//! Evaluates each alternative in each of its clusters. Equal evaluations are done once, for all roots and clusters.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap};

use super::Environments;
use super::clusters::may_be_sample;
use super::division::{Division, Included};
use super::loans::{Borrower, Loans};
use super::manifests::Contents;
use super::merge::Merged;
use super::pool::Lender;
use super::previous::RootKey;
use super::views::View;
use crate::cli::check::inventory::Inventory;
use crate::cli::check::report::Report;
use crate::cli::exit::Failure;
use crate::cli::repository::Root;
use crate::rules::hash_of;
use crate::scan::roots::Presence;

impl Environments {
    pub(super) fn check_alternatives(
        &self,
        division: &Division<'_>,
        merged: &mut Merged,
        check: impl Fn(Inventory) -> Result<Report, Failure>,
    ) -> Result<(), Failure> {
        let mut loans = Loans::new(division.pool);
        let mut done = HashMap::new();
        let roots = self.roots.iter().zip(division.contents).zip(&division.clusters.placements).enumerate();
        for (index, (((key, root), contents), _)) in roots.filter(|(_, (_, it))| it.has_alternative) {
            let views = self.views_of(index, root, contents, division, &mut loans);
            let warned = (!Self::other_definitions(index, contents, division).is_empty()).then_some(index);
            for (round, ((view, positions), has_all_shared)) in views.into_iter().enumerate() {
                let lent = positions.iter().filter_map(|position| division.pool.get(*position));
                let lent: Vec<_> = lent.map(|it| Included::lent(it, &view)).collect();
                let own = contents.manifests.iter().map(|manifest| Included {
                    manifest,
                    is_reported: !view.is_narrow,
                    is_sample: root.variant_of.is_some(),
                    unconfirmed: self.unconfirmed.get(index, &manifest.identity),
                });
                let own: Vec<_> = own.collect();

                let previous = lent.iter().chain(&own).map(|Included { manifest, .. }| {
                    self.previous.fingerprint(manifest.kind?, &manifest.identity, key)
                });
                let results = match done.entry(hash_of((&lent, &own, previous.collect::<Vec<_>>(), warned))) {
                    Entry::Occupied(results) => results.into_mut(),
                    Entry::Vacant(results) => {
                        let mut inventory = self.inventory_of(&lent, &own, key);
                        for (tenant, warning) in
                            warned.iter().flat_map(|_| Self::other_definitions(index, contents, division))
                        {
                            inventory.add_finding(&tenant, warning);
                        }
                        results.insert(merged.add_results(check(inventory)?))
                    }
                };

                merged.add_root(results, index, &root.name, has_all_shared);
                if round == 0 {
                    merged.add_skipped(results.skipped + contents.skipped);
                }
            }
        }
        Ok(())
    }

    /// Collects the objects of one evaluation. Only the skipped objects among `own` are counted: the others have their own roots.
    pub(super) fn inventory_of(
        &self,
        lent: &[Included<'_>],
        own: &[Included<'_>],
        key: &RootKey,
    ) -> Inventory {
        let mut inventory = Inventory::new(self.installation.clone(), &self.namespace);
        for object in lent {
            object.add_to(&mut inventory);
        }

        inventory.skipped = 0;
        for object in own {
            object.add_to(&mut inventory);
        }
        self.previous.add_to(&mut inventory, key);
        inventory
    }

    /// The different views of the alternative `root` in its clusters, starting with a full one. Each comes with the positions
    /// of its objects in the pool, and with whether it [has all shared objects](super::loans::Loan::has_all_shared).
    fn views_of(
        &self,
        index: usize,
        root: &Root,
        contents: &Contents,
        Division { clusters, candidates, pool, .. }: &Division<'_>,
        loans: &mut Loans<'_>,
    ) -> BTreeMap<(View, Vec<usize>), bool> {
        let borrower = Borrower::new(index, contents, pool);
        let known = clusters.placements.get(index).map_or_default(|it| it.clusters.as_slice());
        let mut views = BTreeMap::new();
        for cluster in known.iter().map(Some).chain(known.is_empty().then_some(None)) {
            let roots = cluster.map(|cluster| candidates.roots_in(cluster, Presence::Surely));
            let loan = loans.select(&borrower, roots.as_deref(), &|lent| self.is_of_other_branch(lent, root));
            let lent =
                || loan.positions.iter().filter_map(|position| Some((*position, pool.get(*position)?)));

            let (full, narrow) = View::split(lent().map(|(_, it)| it), clusters, candidates, cluster);
            for mut view in std::iter::once(full).chain(narrow) {
                if may_be_sample(root) {
                    view.mute(|other| self.roots.get(other).is_some_and(|(_, other)| other.is_applied()));
                }

                let (kept, omitted): (Vec<_>, Vec<_>) =
                    lent().partition(|(_, it)| view.lenders.contains(&it.lender));
                let omits_shared = omitted.iter().any(|(_, it)| matches!(it.lender, Lender::Shared(_)));
                let positions = kept.into_iter().map(|(position, _)| position).collect();
                *views.entry((view, positions)).or_default() |= loan.has_all_shared && !omits_shared;
            }
        }
        views
    }
}
