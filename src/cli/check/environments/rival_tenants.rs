//! Warns about Tenants that ask for one database, and were checked apart although they may go to one cluster.

use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::rc::Rc;

use super::clusters::{Placement, share_branch};
use crate::api::Kind;
use crate::cli::check::report::{CheckReason, Entry, Finding, Report, Verdict};
use crate::cli::input::object::Place;
use crate::cli::report::Identity;
use crate::cli::repository::Root;
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::world::Key;
use crate::scan::roots::Inventory;

/// A Tenant in one root.
struct Claim<'a> {
    entry: Identity,
    place: Place,
    name: String,
    root: &'a Root,
    placement: &'a Placement,
    /// The objects of the root, if it is a kustomization that nothing deploys.
    overlay: Option<Rc<Inventory>>,
}

impl Claim<'_> {
    fn may_meet(&self, other: &Self) -> bool {
        let (own, others) = (&self.placement.clusters, &other.placement.clusters);
        if let Some((overlay, other)) = self.overlay.as_ref().zip(other.overlay.as_ref())
            && !overlay.is_alternative_to(other)
        {
            // Overlays without a common object, as for two namespaces, fit into one cluster.
            return true;
        }
        if own.is_empty() || others.is_empty() {
            // Without deployers, two versions of one Tenant are taken for two environments.
            let is_version = self.name == other.name
                || (&self.place.file, self.place.line) == (&other.place.file, other.place.line);
            return !is_version;
        }
        // The work tree is only one of two branches.
        share_branch(self.root, other.root)
            && own.iter().any(|cluster| others.iter().any(|it| cluster.is_indistinct_from(it)))
    }
}

/// Adds the warnings to `report`. `namespace` is the default namespace.
pub(super) fn warn(mut report: Report, roots: &[&Root], placements: &[Placement], namespace: &str) -> Report {
    let refused = report.results.iter().filter(|entry| entry.verdict == Some(Verdict::Invalid));
    let refused: HashSet<_> = refused.map(|entry| (entry.file.as_str(), entry.line)).collect();

    // The claims on each database, by the Tenant's namespace and name.
    let mut claims = BTreeMap::<_, BTreeMap<_, Vec<_>>>::new();
    for (&root, placement) in roots.iter().zip(placements) {
        let inventory = LazyCell::new(|| Rc::new(root.inventory(namespace)));
        for tenant in root.objects_of(|kind| kind == Kind::PostgreSQLTenant.as_str()) {
            let entry = Entry::of_object(&tenant, namespace, Vec::new());
            let database =
                Key::all(Kind::PostgreSQLTenant, &tenant.value).into_iter().find_map(|key| match key {
                    Key::Database(instance, database) => Some((instance, database)),
                    _ => None,
                });
            let Some(database) = database.filter(|_| !refused.contains(&(entry.file.as_str(), entry.line)))
            else {
                continue;
            };

            let name = tenant.name().unwrap_or_default().to_owned();
            let title = format!("{}/{name}", tenant.namespace().unwrap_or(namespace));
            let overlay = (root.is_kustomized && root.routes.is_empty()).then(|| Rc::clone(&inventory));
            let claim =
                Claim { entry: entry.identity(), place: tenant.place, name, root, placement, overlay };
            claims.entry(database).or_default().entry(title).or_default().push(claim);
        }
    }

    let mut warnings = HashMap::new();
    for ((_, database), tenants) in &claims {
        for (title, claim) in
            tenants.iter().flat_map(|(title, claims)| claims.iter().map(move |it| (title, it)))
        {
            let others = tenants.iter().filter(|(other, _)| *other != title);
            let mut others = others.flat_map(|(title, claims)| claims.iter().map(move |it| (title, it)));
            if let Some((title, other)) = others.find(|(_, other)| claim.may_meet(other)) {
                warnings.insert(
                    &claim.entry,
                    warning(database, title, &other.place.relative_to(&claim.place.file)),
                );
            }
        }
    }

    for entry in report.results.iter_mut().filter(|entry| entry.verdict.is_some()) {
        entry.findings.extend(warnings.remove(&entry.identity()));
    }
    let mut counted = Report::new(report.results, report.summary.skipped);
    counted.suggests_affected = report.suggests_affected;
    counted
}

fn warning(database: &str, other: &str, place: &str) -> Finding {
    let problem = format!(
        "Tenant {} {place} asks for the database {} too, and the files do not show that it goes to another cluster",
        quote_bounded(other),
        quote_bounded(database)
    );
    let remedy = "in one cluster, the later Tenant is refused: give each its own database, or name both clusters in the \
        same way in their deployers";
    Finding::new(Severity::Warning, CheckReason::TenantsMayConflict.as_str(), &problem, remedy)
}
