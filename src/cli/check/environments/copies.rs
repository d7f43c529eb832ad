//! Handles a Tenant that the input has more than once.

use std::collections::{BTreeSet, HashSet};

use super::Environments;
use super::clusters::share_branch;
use super::definitions::{is_tenant, tenants};
use super::division::Division;
use super::links::Scope;
use super::manifests::Contents;
use super::pool::{Lender, Lent};
use super::previous::RootKey;
use crate::api::Kind;
use crate::cli::check::facts::Key;
use crate::cli::check::inventory::Inventory;
use crate::cli::check::report::{CheckReason, Finding};
use crate::cli::input::object::{Item, Object, Place};
use crate::cli::repository::Root;
use crate::rules::finding::Severity;
use crate::rules::hash_of;

impl Environments {
    /// Takes out of `plain` the Tenants that state no namespace, and have the name and the spec of a deployed one. Such a copy
    /// would conflict with its original, so it is checked by itself.
    pub(super) fn take_undeployed_copies(&mut self) -> Option<Inventory> {
        let digest = |tenant: &Object| hash_of((tenant.name(), tenant.value.get("spec")));
        let deployed = self.roots.iter().filter(|(_, root)| !root.deployers.is_empty());
        let deployed: HashSet<_> =
            deployed.flat_map(|(_, root)| tenants(root)).map(|it| digest(&it)).collect();
        let is_copy = |item: &mut Item| {
            let Item::Object(object) = item else { return false };
            is_tenant(object) && object.namespace().is_none() && deployed.contains(&digest(object))
        };

        let mut inventory = Inventory::new(self.installation.clone(), &self.namespace);
        for item in self.plain.extract_if(.., is_copy) {
            // The contracts beside the copy still need the keys of its Secret.
            if let Item::Object(tenant) = &item {
                self.common.facts.insert_makers(tenant, &self.namespace);
            }
            inventory.add(item);
        }
        if inventory.entries.is_empty() {
            return None;
        }
        self.previous.add_to(&mut inventory, &RootKey::default());
        Some(inventory)
    }

    /// Whether `lent` is a Tenant of an alternative whose folder is also deployed from the branch of `root`. The work tree is
    /// only one of the two branches.
    pub(super) fn is_of_other_branch(&self, lent: &Lent, root: &Root) -> bool {
        let Lender::Alternative(lender) = lent.lender else { return false };
        let Some((_, lender)) = self.roots.get(lender) else { return false };
        lent.manifest.kind == Some(Kind::PostgreSQLTenant)
            && !share_branch(lender, root)
            && self.roots.iter().any(|(_, it)| it.folder == lender.folder && share_branch(it, root))
    }

    /// Returns a warning for each Tenant of `root` that an earlier root defines differently in the same cluster. `own` is what
    /// `root` has.
    pub(super) fn other_definitions(
        root: usize,
        own: &Contents,
        Division { clusters, candidates, pool, .. }: &Division<'_>,
    ) -> Vec<(Key, Finding)> {
        let mut seen = HashSet::new();
        let tenants = own.manifests.iter().rev().filter(|it| it.kind == Some(Kind::PostgreSQLTenant));

        let mut warnings = Vec::new();
        for tenant in tenants.filter(|it| seen.insert(&it.identity)) {
            let (kind, name, namespace) = &tenant.identity;
            let scope = Scope::Object(kind, namespace, name).id();
            let mut positions = BTreeSet::new();
            for cluster in clusters.placements.get(root).into_iter().flat_map(|it| &it.clusters) {
                positions.extend(pool.offering(scope, Some(&candidates.arriving_in(cluster))));
            }

            for Lent { lender, manifest, .. } in positions.into_iter().filter_map(|it| pool.get(it)) {
                let is_before = |other| other < root && clusters.are_together(root, other);
                let is_earlier = matches!(*lender, Lender::Alternative(other) if is_before(other));
                if !is_earlier || manifest.kind != tenant.kind || manifest.definition == tenant.definition {
                    continue;
                }
                let other = manifest.object();
                if other.value.get("spec") != tenant.object().value.get("spec") {
                    warnings.push((tenant.identity.clone(), deployed_twice(&other.place)));
                }
            }
        }
        warnings
    }
}

fn deployed_twice(Place { file, line, .. }: &Place) -> Finding {
    let problem = format!("is deployed to one cluster twice, with another spec at {file}:{line}");
    let remedy = "each overwrites the other; remove one definition, or correct its destination";
    Finding::new(Severity::Warning, CheckReason::DuplicateObject.as_str(), &problem, remedy)
}
