//! `MakerLeftOut`: the Secret's maker is in the repository, but is not applied together with the objects that need it.

use super::no_maker::why_not_made;
use super::{Case, Explanation};
use crate::scan::checks::Scope;
use crate::scan::collect::Facts;
use crate::scan::makers::{Reach, Role};
use crate::scan::roots::{ForeignMaker, Root, Unlisted};
use crate::scan::topology;
use crate::scan::{ObjectRef, Row, ScanReason, SecretName};

const NOT_HERE: &str = "nothing in this environment makes";

/// A SecretProviderClass would create the Secret, but no root mounts that class.
pub(super) fn not_mounted(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    let maker = row.ineffective.iter().find(|maker| maker.role == Role::WhileMounted)?;
    let class = SecretName::new(&maker.object.namespace, &maker.object.name);
    let mut mounted = scope.roots.iter().flat_map(|root| &root.facts().context.mounted_classes);
    if !row.lacks_maker() || mounted.any(|it| it.may_be(&class)) {
        return None;
    }
    Some(
        Explanation::new(ScanReason::MakerLeftOut, why_not_made(scope.facts, maker))
            .related_to(&maker.object),
    )
}

/// The maker's manifest exists, but no kustomization lists it. That is better evidence than a presumed maker.
pub(super) fn not_listed(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    if scope.facts.is_unknown(row.secret) || scope.facts.possible_creator(row.secret).is_some() {
        return None;
    }

    let mut unlisted = scope
        .root
        .unlisted
        .iter()
        .filter(|it| it.maker.secret == row.secret.name && !is_example(&scope, row, it));
    let Unlisted { maker, file, .. } = unlisted.find(|Unlisted { maker, .. }| {
        maker.reach == Reach::Namespace
            && maker.role != Role::Merges
            && maker
                .namespace
                .as_ref()
                .is_none_or(|it| *it == row.secret.namespace || row.secret.is_anywhere())
    })?;

    let remedy = format!(
        "{} would make the Secret, but no kustomization lists {file}: add that file to a kustomization, or declare the \
         Secret with --made-elsewhere",
        maker.object
    );
    let explanation = Explanation::new(ScanReason::MakerLeftOut, remedy).opening_with(NOT_HERE);
    Some(explanation.related_to(&maker.object).only_advice_if(is_only_for_flux(row)))
}

/// The maker is in a root that is not applied to the cluster that needs the Secret.
pub(super) fn in_other_root(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    let Scope { facts, root, roots, .. } = scope;
    let (foreign, holder) = roots.foreign_maker(root, row.secret)?;
    if may_be_made(facts, row.secret) {
        return None;
    }

    let is_forgotten = holder.role == topology::Role::Stray && root.relation(holder).may_meet();
    let advice = if is_forgotten && !lies_with_other_environment(&scope, holder) {
        "a folder that no kustomization, Flux or Argo CD includes: move that object into this environment"
    } else {
        // Including or copying the maker would give this environment the credentials of the other.
        "another environment: give this environment its own, with its own values"
    };
    let remedy = format!(
        "{} makes it in {}, {advice}, or declare the Secret with --made-elsewhere",
        foreign.object, holder.name
    );

    let is_applied_by_script = holder.role == topology::Role::Stray && is_only_for_flux(row);
    let is_doubtful = is_applied_by_script
        || root.is_bare
        || foreign.may_be_unread && root.inventory.shared_with(&holder.inventory) == 0
        || may_create_instead(root, holder, row.secret)
        || may_be_neighbours(root, holder, row);
    let opening =
        foreign.unserved.as_ref().map_or(NOT_HERE.to_owned(), |it| format!("nothing that {it} makes"));
    let explanation = Explanation::new(ScanReason::MakerLeftOut, remedy).opening_with(opening);
    Some(explanation.related_to(&foreign.object).only_advice_if(is_doubtful))
}

/// Several environments deploy the root, and one of them does not deploy the maker.
pub(super) fn in_other_environment(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    let (ForeignMaker { object, unserved, may_be_unread, .. }, holder) =
        scope.roots.foreign_maker(scope.root, row.secret)?;
    let environment = unserved.as_ref()?;
    if *may_be_unread || scope.facts.is_declared(row.secret) || may_be_made(scope.facts, row.secret) {
        return None;
    }
    let remedy = format!(
        "{object} makes it in {}, which that environment leaves out: give the environment its own, with its \
         own values, or declare the Secret with --made-elsewhere",
        holder.name
    );
    let explanation = Explanation::new(ScanReason::MakerLeftOut, remedy).related_to(object);
    Some(explanation.opening_with(format!("nothing that {environment} makes")))
}

/// Whether the folder of `holder` is nearer to the root of another environment than to any root of this one.
fn lies_with_other_environment(&Scope { root, roots, .. }: &Scope<'_>, holder: &Root) -> bool {
    let applied = roots.iter().filter(|it| it.role == topology::Role::Applied);
    let nearer = applied.filter(|it| it.nearness(holder) > root.nearness(holder));
    let is_own = |other: &Root| root.can_use(other);
    // Of two roots that are equally near, the one of another environment counts.
    nearer.max_by_key(|it| (it.nearness(holder), !is_own(it))).is_some_and(|it| !is_own(it))
}

/// An unencrypted Secret counts as an example, unless one change adds both it and its user, and its file does not say so.
fn is_example(scope: &Scope<'_>, row: &Row<'_>, Unlisted { maker, file, is_plain }: &Unlisted) -> bool {
    let is_new = scope.change.is_some_and(|change| {
        !change.baseline.unlisted.contains(&maker.secret) && change.is_newly_required(scope.root, row)
    });
    let name = file.rsplit('/').next().unwrap_or(file).to_lowercase();
    *is_plain
        && (!is_new
            || ["example", "sample", "template", "tmpl", "dist"].iter().any(|word| name.contains(word)))
}

/// Whether two roots may be different applications in one cluster, although they count as alternatives: they share just one
/// object, such as a ServiceAccount, and it does not use the Secret.
fn may_be_neighbours(root: &Root, holder: &Root, row: &Row<'_>) -> bool {
    root.relation(holder).may_meet()
        && root.inventory.shared_with(&holder.inventory) == 1
        && root.chart.is_none()
        && row.users.iter().all(|(user, _)| !holder.inventory.contains(&user.object))
}

/// Whether an object in the root may create the Secret after all.
fn may_be_made(facts: &Facts, secret: &SecretName) -> bool {
    facts.is_presumed(secret) || facts.is_unknown(secret)
}

/// Whether a program in `root` may create `secret` at run time, so that no manifest has to. `holder` is the same
/// application, configured for another cluster. There, a manifest does create the Secret.
///
/// For example, an operator issues its own certificate in this overlay, but uses cert-manager in `holder`.
fn may_create_instead(root: &Root, holder: &Root, secret: &SecretName) -> bool {
    root.inventory.shared_with(&holder.inventory) > 0
        && root.facts().presumptions.has_extra_creator(&holder.facts().presumptions, &secret.namespace)
}

/// Whether the Secret is used only by Flux itself, for example to clone the repository. Flux needs such a Secret before it
/// can apply anything. So a script usually creates the Secret, and no kustomization has to include it.
fn is_only_for_flux(row: &Row<'_>) -> bool {
    let is_of_flux =
        |user: &ObjectRef| user.group().ends_with(".toolkit.fluxcd.io") && user.kind != "HelmRelease";
    row.users.iter().all(|(user, _)| is_of_flux(&user.object))
}
