//! Reports a Secret whose maker is in the repository, but is not applied together with the objects that need the Secret.

use super::lending::Foreign;
use super::{Role, Root, lacks_maker, unmade};
use crate::rules::scan::makers::{self, Reach};
use crate::rules::scan::{Finding, ObjectRef, Row, ScanReason, SecretName};

const NOT_HERE: &str = "nothing in this environment makes";

/// Checks one Secret that `root` needs. `foreign` is a maker of the Secret in another root, with that root.
pub(super) fn finding(root: &Root, row: &Row<'_>, foreign: Option<(&Foreign, &Root)>) -> Option<Finding> {
    if !row.is_required() || root.estate.is_presumed(row.secret) || root.estate.is_unknown(row.secret) {
        return None;
    }
    if lacks_maker(row) {
        if root.unknowns.may_hide_makers() {
            return None;
        }
        return not_listed(row, root).or_else(|| in_other_root(root, row, foreign?));
    }
    // The unknown objects of the root itself do not matter here. They are the same in the environment that needs the maker.
    let (Foreign { object, unserved, .. }, holder) = foreign.filter(|_| !row.is_made_elsewhere)?;
    let environment = unserved.as_ref()?;
    let remedy = format!(
        "{object} makes it only in {}, another environment: include it there too, or declare the Secret with --made-elsewhere",
        holder.name
    );
    let start = format!("nothing that {environment} deploys makes");
    Some(unmade(row, ScanReason::MakerLeftOut, &start, &remedy)?.related_to(Some(object)))
}

/// Reports a Secret that a SecretProviderClass would create, if none of `roots` mounts that class.
pub(super) fn not_mounted(root: &Root, row: &Row<'_>, roots: &[Root]) -> Option<Finding> {
    let maker = row.ineffective.iter().find(|maker| maker.role == makers::Role::WhileMounted)?;
    let class = SecretName::new(&maker.object.namespace, &maker.object.name);
    let may_mount = |root: &Root| root.estate.mounted_classes.iter().any(|mounted| mounted.may_be(&class));
    if !lacks_maker(row)
        || root.estate.is_complete()
        || !root.unknowns.is_empty()
        || roots.iter().any(may_mount)
    {
        return None;
    }
    let remedy = root.estate.why_not_made(maker);
    Some(unmade(row, ScanReason::MakerLeftOut, "nothing makes", &remedy)?.related_to(Some(&maker.object)))
}

/// Reports a missing Secret whose defining manifest exists, but is not listed in any kustomization.
fn not_listed(row: &Row<'_>, root: &Root) -> Option<Finding> {
    let (maker, file) = root.unlisted.iter().find(|(maker, _)| {
        maker.secret == row.secret.name
            && maker.reach == Reach::Namespace
            && maker.role != makers::Role::Merges
            && maker
                .namespace
                .as_ref()
                .is_none_or(|it| *it == row.secret.namespace || row.secret.is_anywhere())
            && (root.estate.is_complete() || !is_only_for_flux(row))
    })?;
    let remedy = format!(
        "{} would make it, but no kustomization lists {file}: list it, or declare the Secret with --made-elsewhere",
        maker.object
    );
    Some(unmade(row, reason(root), NOT_HERE, &remedy)?.related_to(Some(&maker.object)))
}

/// Reports a Secret that is created in the wrong place. `holder` is the set of manifests that creates the Secret. It is not
/// applied to the cluster that needs the Secret.
fn in_other_root(root: &Root, row: &Row<'_>, (foreign, holder): (&Foreign, &Root)) -> Option<Finding> {
    let is_applied_by_script = holder.role == Role::Stray && is_only_for_flux(row);
    if !root.estate.is_complete() && (is_applied_by_script || may_create_instead(root, holder, row.secret)) {
        return None;
    }
    let place = match holder.role {
        Role::Stray if root.shares_environment_with(holder) => {
            "a folder that no kustomization, Flux or Argo CD includes"
        }
        _ => "another environment",
    };
    let remedy = format!(
        "{} makes it only in {}, {place}: include it here too, or declare the Secret with --made-elsewhere",
        foreign.object, holder.name
    );
    Some(unmade(row, reason(root), NOT_HERE, &remedy)?.related_to(Some(&foreign.object)))
}

const fn reason(root: &Root) -> ScanReason {
    if root.estate.is_complete() { ScanReason::SecretNotMade } else { ScanReason::MakerLeftOut }
}

/// Whether a program in `root` may create `secret` at run time, so that no manifest has to. `holder` is the same
/// application, configured for another cluster. There, a manifest does create the Secret.
///
/// For example, an operator issues its own certificate in this overlay, but uses cert-manager in `holder`.
fn may_create_instead(root: &Root, holder: &Root, secret: &SecretName) -> bool {
    root.holdings.is_alternative_to(&holder.holdings)
        && root.estate.presumptions.has_extra_creator(&holder.estate.presumptions, &secret.namespace)
}

/// Whether the Secret is used only by Flux itself, for example to clone the repository. Flux needs such a Secret before it
/// can apply anything. So a script usually creates the Secret, and no kustomization has to include it.
fn is_only_for_flux(row: &Row<'_>) -> bool {
    let is_of_flux =
        |user: &ObjectRef| user.group().ends_with(".toolkit.fluxcd.io") && user.kind != "HelmRelease";
    row.users.iter().all(|(user, _)| is_of_flux(&user.object))
}
