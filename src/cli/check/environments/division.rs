//! The input as it is divided among clusters, and the objects that one evaluation takes from it.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use super::clusters::Clusters;
use super::manifests::{Contents, Manifest};
use super::pool::{Lent, Pool};
use super::views::View;
use crate::cli::check::inventory::Inventory;
use crate::cli::check::unconfirmed::UnconfirmedSecret;
use crate::scan::roots::Candidates;

/// The input, divided among clusters.
pub(super) struct Division<'a> {
    pub(super) clusters: &'a Clusters,
    pub(super) candidates: &'a Candidates<'a>,
    /// What each root has.
    pub(super) contents: &'a [Contents],
    pub(super) pool: &'a Pool,
}

/// An object of one evaluation.
pub(super) struct Included<'a> {
    pub(super) manifest: &'a Manifest,
    pub(super) is_reported: bool,
    pub(super) is_sample: bool,
    pub(super) unconfirmed: Option<&'a Rc<UnconfirmedSecret>>,
}

impl<'a> Included<'a> {
    pub(super) fn lent(lent: &'a Lent, view: &View) -> Self {
        let is_reported = view.reports(lent.lender, lent.manifest.kind.is_some());
        let unconfirmed = lent.unconfirmed.as_ref().filter(|_| is_reported);
        Self { manifest: &lent.manifest, is_reported, is_sample: lent.is_sample, unconfirmed }
    }

    pub(super) fn add_to(&self, inventory: &mut Inventory) {
        if self.is_reported {
            inventory.add_object(self.manifest.object(), self.is_sample);
        } else {
            inventory.add_borrowed(self.manifest.object(), self.is_sample);
        }
        inventory
            .unconfirmed
            .extend(self.unconfirmed.map(|it| (self.manifest.identity.clone(), Rc::clone(it))));
    }
}

impl Hash for Included<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.manifest.fingerprint, self.is_reported, self.is_sample, self.unconfirmed).hash(state);
    }
}
