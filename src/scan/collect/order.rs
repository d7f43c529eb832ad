//! Records when Helm or Argo CD applies each object: its hooks, its weight or wave, and whether it is deleted afterwards.

use std::collections::HashMap;

use serde_json::Value;

use crate::scan::handling::Installer;
use crate::scan::makers::{Maker, Role};
use crate::scan::pointer::value_at;
use crate::scan::{ObjectRef, SecretName, word};

const HELM_HOOK: &str = "helm.sh/hook";
const ARGO_HOOK: &str = "argocd.argoproj.io/hook";
const ARGO_WAVE: &str = "argocd.argoproj.io/sync-wave";

/// A step of an installation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    Before,
    /// Together with the objects that are not hooks.
    Main,
    After,
    /// Helm runs these two only after the first install.
    BeforeUpgrade,
    AfterUpgrade,
}

/// When one tool applies an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Timing {
    /// Sorted. Empty for a hook that runs only for tests, deletion, rollback or failure, and if the timing is unknown.
    pub(crate) phases: Vec<Phase>,
    /// The weight or the wave, which orders the objects within a phase.
    pub(crate) rank: i64,
    pub(crate) is_hook: bool,
    pub(crate) is_deleted_on_success: bool,
}

impl Default for Timing {
    fn default() -> Self {
        Self { phases: vec![Phase::Main], rank: 0, is_hook: false, is_deleted_on_success: false }
    }
}

impl Timing {
    fn under_helm(annotations: &Value) -> Self {
        if annotations.get(HELM_HOOK).is_none() {
            return Self::default();
        }

        let phases = list(annotations, HELM_HOOK).filter_map(|event| match event {
            "pre-install" => Some(Phase::Before),
            "post-install" => Some(Phase::After),
            "pre-upgrade" => Some(Phase::BeforeUpgrade),
            "post-upgrade" => Some(Phase::AfterUpgrade),
            _ => None,
        });

        let is_deleted_on_success =
            list(annotations, "helm.sh/hook-delete-policy").any(|it| it == "hook-succeeded");
        Self { phases: phases.collect(), rank: 0, is_hook: true, is_deleted_on_success }
            .ranked(annotations.get("helm.sh/hook-weight"))
    }

    /// Argo CD falls back to Helm's annotations, and cannot tell an install from an upgrade.
    fn under_argo(annotations: &Value) -> Self {
        let own = annotations.get(ARGO_HOOK).map(|_| ARGO_HOOK);
        let mut timing = Self::under_helm(annotations);
        if own.is_some() || timing.is_hook {
            let phases = list(annotations, own.unwrap_or(HELM_HOOK)).filter_map(|event| match event {
                "PreSync" | "pre-install" | "pre-upgrade" => Some(Phase::Before),
                "Sync" => Some(Phase::Main),
                "PostSync" | "post-install" | "post-upgrade" => Some(Phase::After),
                _ => None,
            });
            timing.phases = phases.collect();
            timing.is_hook = true;
            timing.is_deleted_on_success |=
                list(annotations, "argocd.argoproj.io/hook-delete-policy").any(|it| it == "HookSucceeded");
        }

        timing.ranked(annotations.get(ARGO_WAVE).or_else(|| annotations.get("helm.sh/hook-weight")))
    }

    fn is_installed(&self) -> bool {
        self.phases.first().is_some_and(|phase| *phase <= Phase::After)
    }

    fn ranked(mut self, rank: Option<&Value>) -> Self {
        self.phases.sort();
        match rank.map_or(Some(0), |rank| rank.as_i64().or_else(|| rank.as_str()?.parse().ok())) {
            Some(rank) => self.rank = rank,
            None => self.phases.clear(),
        }
        self
    }
}

fn list<'a>(annotations: &'a Value, name: &str) -> impl Iterator<Item = &'a str> {
    word(Some(annotations), name).unwrap_or_default().split(',').map(str::trim)
}

/// What the metadata of one object says about its installation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Schedule {
    pub(crate) helm: Timing,
    pub(crate) argo: Timing,
    pub(crate) has_argo_annotation: bool,
    /// Whether a workload starts no Pod when it is applied.
    pub(crate) is_idle: bool,
    pub(crate) runs_after_deletion: bool,
}

impl Schedule {
    /// `None` for the default schedule, which most objects have.
    pub(crate) fn of_object(object: &Value) -> Option<Self> {
        let is_idle = value_at(object, "/spec/replicas").is_some_and(|it| it == 0)
            || value_at(object, "/spec/suspend").is_some_and(|it| it == true);
        let Some(annotations) = value_at(object, "/metadata/annotations") else {
            return is_idle.then(|| Self { is_idle, ..Self::default() });
        };

        let schedule = Self {
            helm: Timing::under_helm(annotations),
            argo: Timing::under_argo(annotations),
            has_argo_annotation: [ARGO_HOOK, ARGO_WAVE].iter().any(|name| annotations.get(name).is_some()),
            is_idle,
            runs_after_deletion: list(annotations, HELM_HOOK)
                .chain(list(annotations, ARGO_HOOK))
                .any(|event| matches!(event, "post-delete" | "PostDelete")),
        };
        (schedule != Self::default()).then_some(schedule)
    }

    /// Whether the first installation applies the object. It leaves out a hook such as `Skip` or `test`.
    pub(crate) fn is_installed_by(&self, installer: Installer) -> bool {
        is_argo(installer, self.has_argo_annotation)
            .is_none_or(|is_argo| if is_argo { self.argo.is_installed() } else { self.helm.is_installed() })
    }
}

/// Whether the annotations of Argo CD count, and not those of Helm. `None` if neither do.
const fn is_argo(installer: Installer, asks_for_argo: bool) -> Option<bool> {
    match installer {
        Installer::ArgoCd => Some(true),
        Installer::Helm => Some(false),
        Installer::AnyForChart | Installer::Unknown => Some(asks_for_argo),
        Installer::AnyForFolder if asks_for_argo => Some(true),
        Installer::AnyForFolder | Installer::Unordered => None,
    }
}

/// The order in which the objects are applied.
#[derive(Debug, Default)]
pub(crate) struct Order {
    /// The installer of each root, with the lowest ID that an object of the root can have.
    installations: Vec<(usize, Installer)>,
    /// By the object's ID. Objects with the default schedule are left out.
    schedules: HashMap<usize, Schedule>,
    /// The release that the labels of an object name, by its ID. Only kept for [`Installer::Unknown`].
    releases: HashMap<usize, Box<str>>,
    /// The hooks that have the name of another maker, and hold its place for a while.
    temporary_copies: HashMap<SecretName, Vec<Maker>>,
}

impl Order {
    /// Says that `installer` applies the objects from `first_id` on, as one release or Application.
    pub(crate) fn begin(&mut self, first_id: usize, installer: Installer) {
        self.installations.push((first_id, installer));
    }

    pub(super) fn record_schedule_and_release(&mut self, object: &Value, reference: &ObjectRef) {
        let (_, installer) = self.installation_of(reference);
        if installer == Installer::Unordered {
            return;
        }
        if let Some(schedule) = Schedule::of_object(object) {
            self.schedules.insert(reference.id, schedule);
        }
        let label = |name| word(value_at(object, "/metadata/labels"), name);
        if installer == Installer::Unknown
            && let Some(release) = label("app.kubernetes.io/instance").or_else(|| label("release"))
        {
            self.releases.insert(reference.id, release.into());
        }
    }

    /// Whether no object has a hook or a wave.
    pub(crate) fn is_trivial(&self) -> bool {
        self.schedules.is_empty()
    }

    pub(crate) fn schedule_of(&self, object: &ObjectRef) -> Schedule {
        self.schedules.get(&object.id).cloned().unwrap_or_default()
    }

    /// Whether Argo CD, and not Helm, orders the two objects. `None` if neither does.
    pub(crate) fn is_ordered_by_argo(&self, one: &ObjectRef, other: &ObjectRef) -> Option<bool> {
        let asks_for_argo = [one, other].iter().any(|object| self.schedule_of(object).has_argo_annotation);
        is_argo(self.common_installer(one, other)?, asks_for_argo)
    }

    /// See [`Schedule::is_installed_by`].
    pub(crate) fn installs(&self, object: &ObjectRef) -> bool {
        self.schedules.get(&object.id).is_none_or(|it| it.is_installed_by(self.installation_of(object).1))
    }

    /// Whether `user` runs at an event for which `maker` is not applied, or no longer exists.
    pub(super) fn may_miss(&self, user: &ObjectRef, maker: &ObjectRef) -> bool {
        let Some(is_argo) = self.is_ordered_by_argo(user, maker) else { return false };
        let schedules = [user, maker].map(|object| self.schedule_of(object));
        let runs_after_deletion = schedules[0].runs_after_deletion;
        let [needed, made] = schedules.map(|schedule| if is_argo { schedule.argo } else { schedule.helm });
        let has_other_event = needed.phases.iter().any(|phase| !made.phases.contains(phase));
        needed.is_installed() && !made.is_installed()
            || runs_after_deletion && !made.is_hook
            || !is_argo && made.is_deleted_on_success && has_other_event
    }

    /// Whether `maker` is a hook that is deleted on success, together with its Secret.
    pub(crate) fn deletes_secret_of(&self, maker: &Maker) -> bool {
        let Some(is_argo) = self.is_ordered_by_argo(&maker.object, &maker.object) else { return false };
        let schedule = self.schedule_of(&maker.object);
        let timing = if is_argo { schedule.argo } else { schedule.helm };
        timing.is_deleted_on_success && (maker.object.kind == "Secret" || maker.role == Role::Owns)
    }

    /// What applies both objects. `None` if they belong to different releases or Applications.
    pub(crate) fn common_installer(&self, one: &ObjectRef, other: &ObjectRef) -> Option<Installer> {
        let installation = self.installation_of(one);
        let is_same_release = self.releases.get(&one.id) == self.releases.get(&other.id);
        (is_same_release && installation == self.installation_of(other)).then_some(installation.1)
    }

    fn installation_of(&self, object: &ObjectRef) -> (usize, Installer) {
        let begun = self.installations.iter().rfind(|(first_id, _)| *first_id <= object.id);
        begun.copied().unwrap_or((0, Installer::Unordered))
    }

    /// Whether `copy` is a hook that is applied at another time than `original`, which has the same name.
    pub(super) fn is_temporary_copy(&self, copy: &ObjectRef, original: &ObjectRef) -> bool {
        let [copy, original] = [copy, original].map(|object| self.schedule_of(object));
        copy.argo.is_hook
            && (copy.helm.phases != original.helm.phases || copy.argo.phases != original.argo.phases)
    }

    pub(super) fn add_temporary_copies(&mut self, makers: Vec<Maker>) {
        for maker in makers {
            self.temporary_copies.entry(maker.target()).or_default().push(maker);
        }
    }

    pub(crate) fn all_temporary_copies(&self) -> impl Iterator<Item = &Maker> {
        self.temporary_copies.values().flatten()
    }

    pub(crate) fn temporary_copies(&self, secret: &SecretName) -> &[Maker] {
        self.temporary_copies.get(secret).map_or(&[], Vec::as_slice)
    }
}
