//! Finds the roots that are versions of each other, although they define no object of the same name.

use std::collections::{BTreeMap, HashMap};

use crate::api::Kind;
use crate::cli::check::index::{Index, Key};
use crate::cli::check::source::Source;
use crate::cli::input::object::{Object, Place};
use crate::scan::ObjectRef;
use crate::scan::topology::{Arrival, ByRoot, Destination, Inventory, Outline, RootId, Topology};

fn tenants(source: &Source) -> impl Iterator<Item = Object> {
    source.manifests.iter().filter(|it| it.kind() == Some(Kind::PostgreSQLTenant)).map(|it| it.copy())
}

/// Makes alternatives of the roots that have the same Tenant as written, unless all of them surely go to one cluster.
pub(super) fn mark_tenants(outlines: &mut ByRoot<Outline>, sources: &ByRoot<Source>) {
    let roots = || sources.iter().filter(|(id, _)| *id != Index::FILES);
    // A root whose cluster is not known stands for a cluster of its own.
    let cluster_of = |id: RootId| match sources[id].root.routes.first() {
        Some(route) if sources[id].root.routes.len() == 1 && route.destination.is_known() => {
            Ok((&route.entry, &route.destination, route.branch()))
        }
        _ => Err(id),
    };

    let mut by_cluster = HashMap::<_, Outline>::new();
    for (id, source) in roots() {
        insert_tenants_as_written(&mut by_cluster.entry(cluster_of(id)).or_default().inventory, source);
    }
    let is_stage: HashMap<_, _> =
        by_cluster.keys().zip(Outline::have_alternatives(&Vec::from_iter(by_cluster.values()))).collect();

    for (id, source) in roots() {
        let inventory = &mut outlines[id].inventory;
        if is_stage.get(&cluster_of(id)) == Some(&true) {
            insert_tenants_as_written(inventory, source);
        }

        // Overlays that take a Tenant from one base are its versions, although each may give it another namespace.
        if source.root.is_kustomized && source.root.routes.is_empty() {
            tenants(source).for_each(|tenant| inventory.insert_variant_of(&tenant.place.file_and_line()));
        }
    }
}

/// Adds the Tenants of a plain folder that state no namespace to `inventory`, by their names alone.
///
/// Two folders with the same such Tenant are usually one application's `dev` and `prod`, whatever namespaces their
/// Applications give them. Only Tenants need this, because no other namespaced object conflicts across namespaces.
pub(super) fn insert_tenants_as_written(inventory: &mut Inventory, source: &Source) {
    for tenant in tenants(source).filter(|_| !source.root.is_kustomized) {
        let Place { file, document, .. } = tenant.place_of(["metadata", "namespace"]);
        if tenant.namespace().is_none() || (&file, document) != (&tenant.place.file, tenant.place.document) {
            let written = ObjectRef { namespace: String::new(), ..ObjectRef::new(&tenant.value, "", 0) };
            inventory.insert(written, None, &BTreeMap::new());
        }
    }
}

/// The roots that create one Secret for different clusters, as a Secret in `dev` and an ExternalSecret in `prod` do. A contract
/// for the clusters of a generator must meet each of them alone.
pub(super) fn makers_of_different_clusters(index: &Index) -> Vec<RootId> {
    let topology = &index.topology;
    let is_selected = |root| {
        let placement = topology.placement(root);
        placement.is_placed()
            && placement.clusters.iter().any(|it| matches!(it.destination(), Destination::Selected(_)))
    };

    let mut found = Vec::new();
    for (key, contracts) in index.keys() {
        if let Key::Contracts(secret) = key
            && contracts.iter().any(|id| is_selected(id.root))
        {
            let creators = index.creators(secret).into_iter().filter(|id| id.root != Index::FILES);
            let roots: Vec<_> = creators.map(|id| id.root).collect();
            if roots.iter().any(|root| roots.iter().any(|other| are_apart(topology, *root, *other))) {
                found.extend(roots);
            }
        }
    }
    found
}

/// Whether two roots go only to different clusters.
pub(super) fn are_apart(topology: &Topology, root: RootId, other: RootId) -> bool {
    let placement = topology.placement(root);
    placement.is_placed()
        && placement.clusters.iter().all(|it| topology.arrival(other, it) < Arrival::ByGuess)
}
