//! `MakerTooLate` and `MakerDeleted`: a release or an Application makes a Secret, but not for the time when a Pod needs it.

use super::Scope;
use crate::scan::collect::order::{Phase, Timing};
use crate::scan::handling::Installer;
use crate::scan::makers::{Maker, Role};
use crate::scan::{Finding, ObjectRef, Row, ScanReason, Use, Way};

/// The kinds for whose Pods Argo CD waits before it starts the next wave.
pub(super) const AWAITED_BY_ARGO: [&str; 7] =
    ["DaemonSet", "Deployment", "Job", "Pod", "ReplicaSet", "Rollout", "StatefulSet"];

pub(super) fn check(scope: &Scope<'_>) -> Vec<Finding> {
    if scope.facts.order.is_trivial() {
        return Vec::new();
    }
    scope.rows.iter().filter_map(|row| check_secret(scope, row)).collect()
}

/// Reports the first workload that cannot start because of when the Secret's makers are applied or deleted.
fn check_secret(scope: &Scope<'_>, row: &Row<'_>) -> Option<Finding> {
    let mut creators = scope.facts.own_makers(row.secret);
    creators.retain(|maker| maker.role != Role::Merges);
    let first = *creators.first()?;
    // A maker that another one overrules in the end may still provide the Secret in time.
    creators.extend(row.ineffective.iter().filter(|maker| maker.role != Role::Merges));
    let finding =
        row.users.iter().find_map(|(user, uses)| check_user(scope, row, &user.object, uses, &creators))?;
    if may_come_from_elsewhere(scope, row) {
        return None;
    }
    Some(finding.about(row.secret, None).related_to(Some(&first.object)))
}

/// Whether something outside this root may make the Secret. Nothing orders that, so the Secret may be there in time.
fn may_come_from_elsewhere(scope: &Scope<'_>, row: &Row<'_>) -> bool {
    let mut others = scope.roots.iter().filter(|other| other.index != scope.root.index);
    scope.facts.is_declared(row.secret)
        || scope.facts.is_presumed(row.secret)
        || others.any(|other| !other.facts().own_makers(row.secret).is_empty() && scope.root.can_use(other))
}

/// Reports `user` if all `creators` of the Secret come too late for it, or if all are deleted too early.
fn check_user(
    scope: &Scope<'_>,
    row: &Row<'_>,
    user: &ObjectRef,
    references: &[&Use],
    creators: &[&Maker],
) -> Option<Finding> {
    let blocks_pod =
        |used: &&Use| !used.optional && matches!(used.way, Way::Variable | Way::Volume | Way::SubPath);
    if !references.iter().any(blocks_pod) {
        return None;
    }

    let copies = scope.facts.order.temporary_copies(row.secret).iter();
    let copies = copies.filter(|copy| copy.role != Role::Merges && may_serve(copy, references));
    let mut pairs = Vec::new();
    for maker in creators.iter().copied().chain(copies) {
        // One maker that nothing orders is enough to clear the workload.
        pairs.push(Pair::new(scope, user, maker)?);
    }

    if pairs.iter().all(Pair::is_too_late) {
        Some(pairs.first()?.too_late(row))
    } else if pairs.iter().all(Pair::is_deleted) {
        Some(pairs.first()?.deleted(row))
    } else {
        None
    }
}

/// Whether a hook's copy of a Secret may have all the keys without which a Pod does not start.
fn may_serve(copy: &Maker, uses: &[&Use]) -> bool {
    let required =
        uses.iter().filter(|used| !used.optional && matches!(used.way, Way::Variable | Way::Volume));
    required.filter_map(|used| used.key.as_ref()).all(|key| copy.may_write(key))
}

/// A workload and a maker of its Secret, which one tool applies together.
struct Pair<'a> {
    installer: Installer,
    /// Whether the order is that of Argo CD. That is a guess if nothing deploys the objects.
    is_argo: bool,
    user: &'a ObjectRef,
    maker: &'a Maker,
    needed: Timing,
    made: Timing,
}

impl<'a> Pair<'a> {
    /// Returns `None` if nothing orders the two, or if one of them plays no part in an install or upgrade.
    fn new(scope: &Scope<'_>, user: &'a ObjectRef, maker: &'a Maker) -> Option<Self> {
        let order = &scope.facts.order;
        let schedules = [user, &maker.object].map(|object| order.schedule_of(object));
        if schedules[0].is_idle {
            return None;
        }

        let installer = order.common_installer(user, &maker.object)?;
        let is_argo = order.is_ordered_by_argo(user, &maker.object)?;
        let [needed, made] = schedules.map(|schedule| if is_argo { schedule.argo } else { schedule.helm });
        if needed.phases.is_empty() || made.phases.is_empty() {
            return None;
        }
        Some(Self { installer, is_argo, user, maker, needed, made })
    }

    /// Whether a first install waits for the workload before it applies the maker.
    fn is_too_late(&self) -> bool {
        let [used, made] =
            [&self.needed, &self.made].map(|timing| (timing.phases.first().copied(), timing.rank));
        if self.is_argo {
            return AWAITED_BY_ARGO.contains(&self.user.kind.as_str()) && used < made;
        }
        // Among hooks of one weight and name, Helm applies Secrets before Jobs, and custom resources last.
        let maker = &self.maker.object;
        let is_first = (used, &self.user.name, false) < (made, &maker.name, maker.kind != "Secret");
        self.is_hook_job() && used.0 <= Some(Phase::After) && is_first
    }

    /// Whether the Secret is deleted while the workload can still need it.
    fn is_deleted(&self) -> bool {
        let takes_secret_along = self.maker.object.kind == "Secret" || self.maker.role == Role::Owns;
        // Argo CD deletes hooks at the end of the sync, and Helm at the end of each event.
        let ends_in_time = if self.is_argo {
            self.needed.is_hook || self.user.kind == "Job"
        } else {
            self.is_hook_job() && self.needed.phases.iter().any(|phase| self.made.phases.contains(phase))
        };
        self.made.is_deleted_on_success && takes_secret_along && !ends_in_time
    }

    fn is_hook_job(&self) -> bool {
        self.needed.is_hook && matches!(self.user.kind.as_str(), "Job" | "Pod")
    }

    fn too_late(&self, row: &Row<'_>) -> Finding {
        let maker = &self.maker.object;
        let (tool, run) = if self.is_argo { ("Argo CD", "sync") } else { ("Helm", "install") };
        let what = if maker.kind == "Secret" { "the Secret".to_owned() } else { maker.to_string() };
        let summary = format!(
            "{} needs {}, but {tool} waits for that workload before it applies {what}. A first {run} cannot finish",
            self.user, row.secret
        );

        Finding::warning(ScanReason::MakerTooLate, self.user, summary, &self.remedy_for_order())
    }

    fn remedy_for_order(&self) -> String {
        let maker = &self.maker.object;
        if self.made.is_hook && maker.is_tenant() {
            return format!("first remove the hook annotations from {maker}; an upgrade deletes a hook");
        }
        if self.needed.is_hook && !self.made.is_hook {
            let warning = if maker.is_tenant() { ". Never make a Tenant a hook" } else { "" };
            return format!("{}{warning}", self.remedy_for_migration());
        }
        if self.needed.phases.first() != self.made.phases.first() {
            return format!("apply {maker} in an earlier phase");
        }

        let rank = if self.is_argo { "wave" } else { "weight" };
        // An ExternalSecret is not healthy without its store, so its wave would never end.
        let store = if self.is_argo && maker.is_external_secret() { " and its store" } else { "" };
        format!("give {maker}{store} a lower {rank} than {}", self.user)
    }

    /// A later hook is no remedy: it would wait for an application that is not ready until it is migrated.
    fn remedy_for_migration(&self) -> String {
        match self.installer {
            Installer::Helm => {
                "use an init container instead, or a Job that is no hook and whose name ends in \
                                -{{ .Release.Revision }}, for which new Pods do not wait"
                    .to_owned()
            }
            // Naming the wave also overrides a leftover `helm.sh/hook-weight`.
            Installer::ArgoCd | Installer::AnyForFolder => format!(
                "make {} a Sync hook with the sync-wave \"{}\", and give the workloads that wait for it a later wave",
                self.user, self.made.rank
            ),
            _ => "use an init container instead, which works with both Helm and Argo CD".to_owned(),
        }
    }

    fn deleted(&self, row: &Row<'_>) -> Finding {
        let maker = &self.maker.object;
        let what = if maker.kind == "Secret" { "the Secret".to_owned() } else { maker.to_string() };
        let summary = format!(
            "{} needs {}, but {what} is a hook that is deleted on success. Once the Secret is gone, new Pods cannot start",
            self.user, row.secret
        );
        let remedy =
            "remove the hook's hook-delete-policy annotation, or use a separate Secret that is not a hook";
        Finding::warning(ScanReason::MakerDeleted, self.user, summary, remedy)
    }
}
