//! Predicts the state of one database, with its Tenant and its requests.

use crate::databases::model::steps::{Access, Action, Annotation, Damage, Outage, Policy, Remedy, Rotation};
use crate::databases::model::ways::Transfer;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    #[default]
    Absent,
    Bound,
    /// The Tenant is deleted, but a foreign finalizer keeps it.
    Releasing,
    Released,
    /// The Database is Released, and its recreated Tenant waits for the hand-back.
    Awaited,
    Available,
    /// The database is due to be dropped, but an outage or a grant to its role may be blocking the drop.
    Dropping,
    /// The Database is being deleted, and what it has on the server is to stay.
    Leaving,
}

/// The current and earlier values of one `rotate` or `revoke` annotation.
#[derive(Clone, Debug, Default)]
pub struct Values {
    pub current: Option<u32>,
    pub previous: Option<u32>,
    /// Annotation values that the test must not use for a new request. The controller might ignore them as already
    /// completed.
    pub recent: Vec<u32>,
    /// Whether the last request may be incomplete.
    pub is_open: bool,
    /// Whether the controller has recorded that request, so that it must survive the removal of the annotation.
    pub is_recorded: bool,
}

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Database {
    pub stage: Stage,
    /// Whether the real database may not have reached the predicted `stage` yet, because an outage is blocking the
    /// controller.
    pub is_delayed: bool,
    pub is_provisioned: bool,
    pub policy: Policy,
    /// Whether the Tenant was deleted while the controller is down. The reclaim policy can then still be changed.
    pub is_release_unseen: bool,
    pub is_abandoned: bool,
    /// Whether the Database has the annotation `drop-requested`, and a rival waits for it.
    pub is_marked: bool,
    pub was_reopened: bool,
    pub rotation: Rotation,
    had_max_overlap: bool,
    /// Whether the controller knows a `maxOverlap` for the current overlap, if there is one.
    has_deadline: bool,
    /// Whether the Secret probably has the twin. This guides the choice of steps, and no check relies on it.
    pub uses_twin: bool,
    annotations: [Values; 4],
    pub applications: usize,
    /// Whether this database's role has privileges in another database. PostgreSQL refuses to drop the role while it has
    /// them.
    pub has_grant: bool,
    /// `None` unless the Tenant is a reader.
    pub access: Option<Access>,
    pub damage: Option<Damage>,
    /// Whether Covenant must notice the damage soon. It tests a login only once an hour, or after a restart.
    pub is_noticed: bool,
    /// Whether the Database was restored from a backup, and damage has kept Covenant from verifying it since.
    pub is_unverified: bool,
    /// Whether a complete drop has freed the names of the database and its role.
    pub has_free_names: bool,
}

impl Database {
    pub fn values(&self, annotation: Annotation) -> &Values {
        &self.annotations[annotation as usize]
    }

    /// Whether a request to replace the password at once may be incomplete.
    pub fn awaits_reset(&self) -> bool {
        Annotation::ALL.into_iter().any(|each| each != Annotation::TenantRotate && self.values(each).is_open)
    }

    /// Whether a rotation may disable the old login while it is still in use. Setting `maxOverlap` allows that, and removing
    /// `spec.rotation` afterwards does not undo it.
    pub fn may_cut_overlap(&self) -> bool {
        self.rotation.has_max_overlap() || (self.rotation == Rotation::Off && self.had_max_overlap)
    }

    /// Whether an application may keep a rotation from completing, because it could still be using the old login.
    pub fn may_hold_overlap(&self) -> bool {
        self.applications > 0 && self.rotation != Rotation::WithoutOverlap
    }

    /// Whether `maxOverlap` must close the old login although the Tenant or the stored credential is gone.
    pub fn must_end_overlap(&self) -> bool {
        match (self.stage, self.damage) {
            (Stage::Bound, Some(Damage::CredentialLost)) => {
                !self.is_unverified && (self.has_deadline || self.rotation == Rotation::WithoutOverlap)
            }
            (Stage::Releasing | Stage::Released | Stage::Awaited, None) => self.has_deadline,
            _ => false,
        }
    }

    /// Whether the role may read another database, which a next team would inherit.
    pub fn reaches_other_data(&self) -> bool {
        self.has_grant || self.access == Some(Access::Granted)
    }

    pub const fn lose_other_data(&mut self) {
        (self.has_grant, self.access) = (false, None);
    }

    fn set_rotation(&mut self, rotation: Rotation) {
        (self.rotation, self.has_deadline) = (rotation, false);
        self.had_max_overlap |= rotation.has_max_overlap();
    }

    fn enter(&mut self, stage: Stage) {
        (self.stage, self.is_delayed) = (stage, true);
    }

    fn delete(&mut self) {
        let drops = self.policy == Policy::Delete && !self.is_abandoned;
        self.enter(if drops { Stage::Dropping } else { Stage::Leaving });
    }

    fn release(&mut self, outage: Option<Outage>) {
        if self.policy == Policy::Delete || self.damage == Some(Damage::ObjectDeleted) {
            return self.delete();
        }
        self.enter(Stage::Released);
        self.is_delayed = !matches!(outage, None | Some(Outage::Store { .. } | Outage::Server));
    }

    pub(super) fn apply(&mut self, action: Action, outage: Option<Outage>) {
        match action {
            Action::Create(rotation) => {
                *self = Self { applications: self.applications, ..Self::default() };
                self.set_rotation(rotation);
                self.enter(Stage::Bound);
            }
            Action::SetRotation(rotation) => self.set_rotation(rotation),
            Action::SetPolicy(policy) => {
                self.policy = policy;
                if self.is_release_unseen {
                    self.release(outage);
                }
            }
            Action::Request(annotation, value) => {
                let values = &mut self.annotations[annotation as usize];
                values.previous = values.current.replace(value);
                values.recent.push(value);
                values.is_open = true;
                values.is_recorded = match outage {
                    Some(Outage::Controller) => false,
                    // The reconcile of the Database may be waiting for the server.
                    Some(Outage::SlowServer { .. } | Outage::RolesLocked) if !annotation.is_on_tenant() => {
                        false
                    }
                    _ => !matches!(self.stage, Stage::Releasing | Stage::Dropping),
                };
                self.has_deadline &= annotation != Annotation::TenantRotate;
            }
            Action::TakeBack { annotation, to, .. } => {
                let values = &mut self.annotations[annotation as usize];
                values.current = to;
                values.recent.extend(to);
                values.is_recorded = false;
            }
            Action::Start(_) => self.applications += 1,
            Action::Stop => self.applications -= 1,
            Action::ReceiveGrant => self.has_grant = true,
            Action::DropOwned => self.has_grant = false,
            Action::DeleteSecret | Action::EditDelivery(_) => {}
            Action::Read(access) => self.access = Some(access),
            Action::Suffer(damage) => {
                self.damage = Some(damage);
                self.is_noticed = !matches!(damage, Damage::PasswordChanged | Damage::LoginDisabled);
            }
            Action::Repair => self.damage = None,
            Action::DeleteTenant { policy, is_held } => {
                self.policy = policy;
                self.damage.take_if(|damage| damage.blocks_delivery());
                self.is_release_unseen = !is_held && outage == Some(Outage::Controller);
                if is_held { self.stage = Stage::Releasing } else { self.release(outage) }
            }
            Action::RemoveFinalizer => self.release(outage),
            Action::Reopen => {
                self.was_reopened = true;
                self.uses_twin = false;
                self.enter(Stage::Available);
            }
            Action::MarkForDrop => self.is_marked = true,
            Action::CancelDrop => self.is_marked = false,
            Action::Bind(rotation) => {
                for annotation in Annotation::ALL.into_iter().filter(|annotation| annotation.is_on_tenant()) {
                    self.annotations[annotation as usize] = Values::default();
                }
                self.set_rotation(rotation);
                self.enter(Stage::Bound);
            }
            Action::Transfer(transfer) => self.transfer(transfer),
            Action::Recreate => self.stage = Stage::Awaited,
            Action::HandBack => self.enter(Stage::Bound),
            Action::DeleteDatabase(policy) => {
                self.policy = policy;
                self.is_marked = false;
                self.delete();
            }
            Action::ReuseNames => self.has_free_names = false,
            Action::Abandon => {
                self.is_abandoned = true;
                if self.stage == Stage::Dropping {
                    self.delete();
                }
            }
        }
    }

    fn transfer(&mut self, transfer: Transfer) {
        self.lose_other_data();
        if transfer.way.is_take_over() {
            self.is_abandoned = false;
            self.forget_own_requests();
        }
        self.apply(Action::Reopen, None);
        self.apply(Action::Bind(transfer.rotation), None);
    }

    /// The advice after a failover leaves values on the Database that the model does not know.
    pub(super) fn fail_over(&mut self) {
        self.uses_twin = false;
        self.forget_own_requests();
    }

    /// The stored credential may still know the values as answered, so they stay `recent`.
    fn forget_own_requests(&mut self) {
        for annotation in [Annotation::DatabaseRotate, Annotation::DatabaseRevoke] {
            self.annotations[annotation as usize].current = None;
        }
    }

    /// Advances the model to the state in which the controller has finished all work that is not blocked.
    pub(super) fn settle(&mut self) {
        (self.is_delayed, self.is_release_unseen, self.is_provisioned) = (false, false, true);
        match self.stage {
            Stage::Releasing => return,
            Stage::Dropping if self.damage == Some(Damage::OwnerChanged) => return,
            Stage::Dropping if self.has_grant => self.damage = None,
            Stage::Dropping | Stage::Leaving => {
                self.has_free_names = self.stage == Stage::Dropping;
                (self.stage, self.damage) = (Stage::Absent, None);
            }
            _ => {}
        }
        let is_reset = self.awaits_reset();
        self.damage.take_if(|damage| is_reset && damage.remedy() == Remedy::NewPassword);
        if self.damage.is_some() {
            return;
        }
        self.is_unverified = false;
        let is_bound = self.stage == Stage::Bound;
        if is_bound {
            self.has_deadline = self.rotation.has_max_overlap();
            self.uses_twin ^= self.values(Annotation::TenantRotate).is_recorded;
        }
        self.uses_twin &= !is_reset && self.rotation != Rotation::Off;
        for annotation in Annotation::ALL {
            let is_answered = match annotation {
                Annotation::TenantRotate => {
                    is_bound && self.rotation != Rotation::Off && !self.may_hold_overlap()
                }
                Annotation::TenantRevoke => is_bound,
                Annotation::DatabaseRotate | Annotation::DatabaseRevoke => true,
            };
            let values = &mut self.annotations[annotation as usize];
            // The `revoke` of a deleted Tenant is carried out, although no status answers it.
            values.is_open &= !is_answered && annotation == Annotation::TenantRotate;
            values.is_recorded &= values.is_open && self.rotation != Rotation::Off && is_bound;
            if let Some(current) = values.current.filter(|_| is_answered) {
                values.recent = vec![current];
            }
        }
    }
}
