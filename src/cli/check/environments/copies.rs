//! Handles a Tenant that the input has more than once.

use std::collections::{HashMap, HashSet};

use super::clusters::{Clusters, share_branch};
use super::definitions::{identity, is_tenant, tenants};
use super::pool::{Lender, Lent};
use super::{Environments, RootKey};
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
        self.add_previous(&mut inventory, &RootKey::default());
        Some(inventory)
    }

    /// Whether `object` is a Tenant of `lender`, whose folder is also deployed from the branch of `root`. The work tree is only
    /// one of the two branches.
    pub(super) fn is_of_other_branch(&self, object: &Object, lender: usize, root: &Root) -> bool {
        let Some((_, lender)) = self.roots.get(lender) else { return false };
        is_tenant(object)
            && !share_branch(lender, root)
            && self.roots.iter().any(|(_, it)| it.folder == lender.folder && share_branch(it, root))
    }

    /// Returns a warning for each Tenant of `root` that an earlier root defines differently in the same cluster. `own` are
    /// the objects of `root`.
    pub(super) fn other_definitions(
        &self,
        root: usize,
        own: &[Object],
        relevant: &[&Lent],
        clusters: &Clusters,
    ) -> Vec<(Key, Finding)> {
        let tenants = own.iter().filter(|object| is_tenant(object));
        let specs: HashMap<_, _> =
            tenants.map(|it| (identity(it, &self.namespace), it.value.get("spec"))).collect();

        let mut warnings = Vec::new();
        for Lent { lender, object, .. } in relevant.iter().filter(|it| is_tenant(&it.object)) {
            let key = identity(object, &self.namespace);
            if let Lender::Alternative(other) = *lender
                && other < root
                && specs.get(&key).is_some_and(|spec| *spec != object.value.get("spec"))
                && clusters.are_together(root, other)
            {
                let Place { file, line, .. } = &object.place;
                let problem = format!("is deployed to one cluster twice, with another spec at {file}:{line}");
                let remedy = "each overwrites the other; remove one definition, or correct its destination";
                let reason = CheckReason::DuplicateObject.as_str();
                warnings.push((key, Finding::new(Severity::Warning, reason, &problem, remedy)));
            }
        }
        warnings
    }
}
