//! Warns about objects that the input has twice, and about Tenants that may ask for one database.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::index::{Index, Key, ObjectId};
use super::report::{CheckReason, Entry, Finding, Verdict};
use crate::api::Kind;
use crate::cli::input::object::Place;
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::world;
use crate::scan::topology::{Arrival, Cluster, InRoot as _, Overlap, Presence};

/// The warning for an object that replaces an earlier definition in its own root, or in a file outside the roots.
pub(super) fn given_twice(index: &Index, id: ObjectId) -> Option<Finding> {
    let definitions = index.definitions(id);
    let earlier = definitions.get(..definitions.binary_search(&id).ok()?)?;
    let before =
        [id.root, Index::FILES].into_iter().find_map(|root| ObjectId::of_root(earlier, root).last())?;

    let Place { file, document, line } = index.manifest(*before).place();
    let problem = format!("is given twice, previously at {file}:{line} (document {document})");
    let remedy = if file == index.manifest(id).place().file {
        "this last definition wins; remove the other"
    } else {
        "only this last definition is checked. If the two are for different environments, check them separately, or \
         together with their Applications or Flux Kustomizations. Otherwise remove one"
    };
    Some(Finding::new(Severity::Warning, CheckReason::DuplicateObject.as_str(), &problem, remedy))
}

/// A warning for each earlier root that surely takes the same Tenant to one of its clusters, with another spec.
pub(super) fn deployed_twice(index: &Index, tenant: ObjectId) -> Vec<Finding> {
    let spec = |id: ObjectId| index.manifest(id).node.get("spec");
    let definitions = index.definitions(tenant);
    let clusters = index.clusters(tenant.root).into_iter().flatten();
    let together =
        clusters.flat_map(|it| index.topology.roots_in(it, Presence::AtLeast(Arrival::Surely), definitions));
    let others: BTreeSet<_> =
        together.filter(|it| it.root < tenant.root && spec(*it) != spec(tenant)).collect();

    let warning = |other| {
        let Place { file, line, .. } = index.manifest(other).place();
        let problem = format!("is deployed to one cluster twice, with another spec at {file}:{line}");
        let remedy = "each overwrites the other; remove one definition, or correct its destination";
        Finding::new(Severity::Warning, CheckReason::DuplicateObject.as_str(), &problem, remedy)
    };
    others.into_iter().map(warning).collect()
}

/// Warns about the admitted Tenants that ask for one database, and were checked apart although they may go to one cluster.
pub(super) fn warn_of_conflicts(index: &Index, results: &mut [Entry]) {
    let refused = results.iter().filter(|entry| entry.verdict == Some(Verdict::Invalid));
    let refused: HashSet<_> = refused.map(|entry| (entry.file.as_str(), entry.line)).collect();
    let is_admitted = |id: &ObjectId| {
        let place = index.manifest(*id).place();
        id.root != Index::FILES && !refused.contains(&(&*place.file, place.line))
    };

    let mut warnings = HashMap::new();
    for (key, holders) in index.keys() {
        let Key::Claim(Kind::PostgreSQLTenant, world::Key::Database(_, database)) = key else { continue };
        let mut tenants: Vec<_> = holders.iter().copied().filter(is_admitted).collect();
        tenants.sort_by_cached_key(|id| title(index, *id));

        let groups: Vec<_> = tenants.chunk_by(|id, next| title(index, *id) == title(index, *next)).collect();
        for (group, &tenant) in groups.iter().flat_map(|group| group.iter().map(move |id| (group, id))) {
            let mut others = groups.iter().filter(|it| it.first() != group.first()).flat_map(|it| it.iter());
            if let Some(other) = others.find(|other| may_meet(index, tenant, **other)) {
                let entry =
                    Entry::of_object(&index.manifest(tenant).copy(), &index.settings.namespace, Vec::new());
                let place = index.manifest(*other).place().relative_to(&entry.file);
                warnings.insert(entry.identity(), may_conflict(database, &title(index, *other), &place));
            }
        }
    }

    for entry in results.iter_mut().filter(|entry| entry.verdict.is_some()) {
        entry.findings.extend(warnings.remove(&entry.identity()));
    }
}

fn title(index: &Index, tenant: ObjectId) -> String {
    let identity = &index.manifest(tenant).identity;
    format!("{}/{}", identity.namespace, identity.name)
}

/// Whether the files leave it open that two Tenants go to one cluster.
fn may_meet(index: &Index, tenant: ObjectId, other: ObjectId) -> bool {
    let [own, their] = [tenant, other].map(|id| &index.sources[id.root]);
    // Overlays that are no rivals, as for two namespaces, fit into one cluster.
    if [own, their].iter().all(|it| it.root.is_kustomized && it.root.routes.is_empty())
        && matches!(index.topology.relation(tenant.root, other.root).overlap, Overlap::None | Overlap::Slight)
    {
        return true;
    }

    let [places, others] = [tenant, other].map(|id| index.topology.placement(id.root));
    if !places.is_placed() || !others.is_placed() {
        // Without deployers, two versions of one Tenant are taken for two environments.
        let [tenant, other] = [tenant, other].map(|id| index.manifest(id));
        return tenant.identity.name != other.identity.name && tenant.place() != other.place();
    }
    let is_indistinct = |cluster: &Cluster| others.clusters.iter().any(|it| cluster.is_indistinct_from(it));
    own.shares_branch_with(their) && places.clusters.iter().any(is_indistinct)
}

fn may_conflict(database: &str, other: &str, place: &str) -> Finding {
    let problem = format!(
        "Tenant {} {place} asks for the database {} too, and the files do not show that it goes to another cluster",
        quote_bounded(other),
        quote_bounded(database)
    );
    let remedy = "in one cluster, the later Tenant is refused: give each its own database, or name both clusters in the \
        same way in their deployers";
    Finding::new(Severity::Warning, CheckReason::TenantsMayConflict.as_str(), &problem, remedy)
}
