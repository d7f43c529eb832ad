//! `KeyTooLate`: a change would work as a first install, but its new key does not reach the existing Secret in time.

use super::Scope;
use super::apply_order::AWAITED_BY_ARGO;
use crate::go::quote::quote_bounded;
use crate::scan::base::Change;
use crate::scan::collect::order::{Order, Phase};
use crate::scan::handling::Installer;
use crate::scan::makers::Maker;
use crate::scan::unknown::is_unknown;
use crate::scan::{Finding, ObjectRef, Row, ScanReason, redact};

/// Why a maker does not write a key before its user runs.
#[derive(Clone, Copy)]
enum Delay {
    /// The maker has this setting, and so ignores changes.
    Frozen(&'static str),
    /// Helm applies the maker only when it installs the release.
    InstallOnly,
    /// This tool waits for the user first.
    AfterUser(&'static str),
}

pub(super) fn check(&Scope { rows, root, change, .. }: &Scope<'_>) -> Vec<Finding> {
    let Some(change) = change.filter(|_| !root.unknowns.may_change_objects()) else { return Vec::new() };
    let order = &root.facts().order;

    let mut findings = Vec::new();
    for row in rows {
        for (user, uses) in &row.users {
            let required = uses.iter().filter(|used| !used.optional).filter_map(|used| used.key.as_deref());
            let mut keys = required.filter(|key| row.lists(key) && !is_unknown(key));
            findings.extend(keys.find_map(|key| late_key(change, order, row, &user.object, key)));
        }
    }
    findings
}

/// Reports `key` if it is new in every maker that writes it, and none of them does so in time.
fn late_key(
    change: &Change<'_>,
    order: &Order,
    row: &Row<'_>,
    user: &ObjectRef,
    key: &str,
) -> Option<Finding> {
    let makers = row.makers.iter().copied().chain(order.temporary_copies(row.secret));
    let mut delays = Vec::new();
    for maker in makers.filter(|maker| maker.keys.as_ref().is_none_or(|keys| keys.contains(key))) {
        let added = change.added_keys.get(&maker.object.id).filter(|added| added.keys.contains(key))?;
        let delay = match maker.frozen_keys.get(key).filter(|_| !added.is_new_secret) {
            Some(setting) => Delay::Frozen(setting),
            None if added.is_upgrade => delay_by_order(order, user, maker, added.is_new_secret)?,
            None => return None,
        };
        delays.push((&maker.object, delay));
    }

    let (maker, delay) = *delays.first()?;
    let what = if maker.kind == "Secret" { "the Secret".to_owned() } else { maker.to_string() };
    let (cause, remedy) = match delay {
        Delay::Frozen(setting) if maker.kind == "Secret" => (
            format!("{what} has {setting}, so the key is not added to the existing one"),
            "put the key into a second Secret",
        ),
        Delay::Frozen(setting) => (
            format!("{what} has {setting}, and so does not update an existing Secret"),
            "put the key into a second ExternalSecret with a Secret of its own",
        ),
        Delay::InstallOnly => (
            format!("{what} is a hook that Helm does not apply at an upgrade"),
            "put the key into a second Secret that is a pre-install and pre-upgrade hook",
        ),
        Delay::AfterUser(tool) => (
            format!("{tool} waits for that workload before it applies {what}"),
            "deploy the key first, and its reference in a later change",
        ),
    };

    let quoted = quote_bounded(redact::key(key));
    let summary = format!("{user} takes the new key {quoted} of {}, but {cause}", row.secret);
    let finding = Finding::warning(ScanReason::KeyTooLate, user, summary, remedy);
    Some(finding.about(row.secret, Some(key)).related_to(Some(maker)))
}

/// Why an upgrade of the release or Application runs `user` without having applied `maker`.
fn delay_by_order(order: &Order, user: &ObjectRef, maker: &Maker, is_new_secret: bool) -> Option<Delay> {
    let [needed, made] = [user, &maker.object].map(|object| order.schedule_of(object));
    if needed.is_idle {
        return None;
    }

    match order.common_installer(user, &maker.object)? {
        Installer::Helm => {
            let (needed, made) = (needed.helm, made.helm);
            let is_upgraded =
                |phases: &[Phase]| phases.iter().any(|it| !matches!(it, Phase::Before | Phase::After));
            if made.phases.is_empty() || !is_upgraded(&needed.phases) {
                return None;
            }
            if !is_upgraded(&made.phases) {
                return Some(Delay::InstallOnly);
            }
            let is_awaited =
                needed.phases.contains(&Phase::BeforeUpgrade) && matches!(&*user.kind, "Job" | "Pod");
            let is_in_time = made.phases.contains(&Phase::BeforeUpgrade) && made.rank <= needed.rank;
            (is_awaited && !is_in_time).then_some(Delay::AfterUser("Helm"))
        }
        // Argo CD runs all hooks at each sync. A Secret that is new as a whole is `MakerTooLate`.
        Installer::ArgoCd if !is_new_secret && AWAITED_BY_ARGO.contains(&user.kind.as_str()) => {
            let [needed, made] = [needed.argo, made.argo].map(|it| Some((*it.phases.first()?, it.rank)));
            (needed? < made?).then_some(Delay::AfterUser("Argo CD"))
        }
        _ => None,
    }
}
