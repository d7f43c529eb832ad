//! The model: predicts the state after each test step according to the manual. It never reads the cluster, so a seed always
//! generates the same steps.

use std::ops::{Index, IndexMut};

use super::steps::{Action, Annotation, Name, Outage, Policy, Rotation, Step};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    #[default]
    Absent,
    Bound,
    Released,
    Available,
    /// The database is due to be dropped, but an outage or a grant to its role may be blocking the drop.
    Dropping,
}

/// The current and earlier values of one `rotate` or `revoke` annotation.
#[derive(Clone, Debug, Default)]
pub struct Values {
    pub current: Option<u32>,
    pub previous: Option<u32>,
    /// Annotation values that the test must not use for a new request. The controller might ignore them as already
    /// completed.
    pub recent: Vec<u32>,
    /// Whether the controller has seen the current value but may not have completed the request yet.
    pub may_be_waiting: bool,
}

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Database {
    pub stage: Stage,
    /// Whether the real database may not have reached the predicted `stage` yet, because an outage is blocking the
    /// controller.
    pub is_delayed: bool,
    pub rotation: Rotation,
    had_max_overlap: bool,
    annotations: [Values; 4],
    pub pods: usize,
    /// Whether this database's role has privileges in the other test database. PostgreSQL refuses to drop the role while it
    /// has them.
    pub has_grant: bool,
    /// Whether a restore from a backup has lost the controller's stored copy of the password. The next `rotate` or `revoke`
    /// request clears this flag.
    pub lacks_credential: bool,
}

impl Database {
    pub fn values(&self, annotation: Annotation) -> &Values {
        &self.annotations[annotation as usize]
    }

    /// Whether a rotation may disable the old login while it is still in use. Setting `maxOverlap` allows that, and removing
    /// `spec.rotation` afterwards does not undo it.
    pub fn may_cut_overlap(&self) -> bool {
        self.rotation == Rotation::WithMaxOverlap || (self.rotation == Rotation::Off && self.had_max_overlap)
    }

    /// Whether a running Pod may keep a rotation from completing, because it could still be using the old login.
    pub fn may_hold_overlap(&self) -> bool {
        self.pods > 0 && self.rotation != Rotation::WithMaxOverlap
    }

    fn set_rotation(&mut self, rotation: Rotation) {
        self.rotation = rotation;
        self.had_max_overlap |= rotation == Rotation::WithMaxOverlap;
    }

    fn enter(&mut self, stage: Stage) {
        (self.stage, self.is_delayed) = (stage, true);
    }

    fn apply(&mut self, action: Action, outage: Option<Outage>) {
        let is_watched = outage != Some(Outage::Controller);
        match action {
            Action::Create(rotation) => {
                *self = Self { pods: self.pods, ..Self::default() };
                self.set_rotation(rotation);
                self.enter(Stage::Bound);
            }
            Action::SetRotation(rotation) => self.set_rotation(rotation),
            Action::Request(annotation, value) => {
                let values = &mut self.annotations[annotation as usize];
                values.previous = values.current.replace(value);
                values.recent.push(value);
                values.may_be_waiting = is_watched;
                self.lacks_credential = false;
            }
            Action::TakeBack { annotation, to, .. } => {
                let values = &mut self.annotations[annotation as usize];
                values.current = to;
                values.recent.extend(to);
                values.may_be_waiting = false;
            }
            Action::StartPod { .. } => self.pods += 1,
            Action::StopPod => self.pods -= 1,
            Action::ReceiveGrant => self.has_grant = true,
            Action::DropOwned => self.has_grant = false,
            Action::DeleteTenant(Policy::Retain) => {
                (self.stage, self.is_delayed) = (Stage::Released, !is_watched);
            }
            Action::DeleteTenant(Policy::Delete) | Action::DeleteDatabase => self.enter(Stage::Dropping),
            Action::Reopen => self.enter(Stage::Available),
            Action::Bind(rotation) => {
                for annotation in Annotation::ALL.into_iter().filter(|annotation| annotation.is_on_tenant()) {
                    self.annotations[annotation as usize] = Values::default();
                }
                self.set_rotation(rotation);
                self.enter(Stage::Bound);
            }
            Action::HandBack => self.enter(Stage::Bound),
        }
    }

    /// Advances the model to the state in which the controller has finished all work that is not blocked.
    fn settle(&mut self) {
        self.is_delayed = false;
        if self.stage == Stage::Dropping && !self.has_grant {
            self.stage = Stage::Absent;
        }
        for annotation in Annotation::ALL {
            let is_answered = match annotation {
                Annotation::TenantRotate if self.rotation == Rotation::Off || self.may_hold_overlap() => {
                    false
                }
                _ => self.stage == Stage::Bound || !annotation.is_on_tenant(),
            };
            let values = &mut self.annotations[annotation as usize];
            values.may_be_waiting &= !is_answered;
            if let Some(current) = values.current.filter(|_| is_answered) {
                values.recent = vec![current];
            }
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct State {
    databases: [Database; 2],
    pub outage: Option<Outage>,
}

impl State {
    pub fn apply(&mut self, step: Step) {
        match step {
            Step::On(name, action) => self.databases[name as usize].apply(action, self.outage),
            Step::Restore { credentials, .. } => {
                for database in &mut self.databases {
                    database.lacks_credential = database.stage == Stage::Bound && !credentials;
                }
            }
            Step::Lose(outage) => self.outage = Some(outage),
            Step::Recover => self.outage = None,
            Step::Restart | Step::Crash { .. } => {}
        }
        if self.outage.is_none() {
            // Dropping a database also removes the grants in it, including the one to the other database's role.
            for name in Name::ALL {
                self[name].has_grant &= self[name.other()].stage != Stage::Dropping;
            }
            self.databases.iter_mut().for_each(Database::settle);
        }
    }
}

impl Index<Name> for State {
    type Output = Database;

    fn index(&self, name: Name) -> &Database {
        &self.databases[name as usize]
    }
}

impl IndexMut<Name> for State {
    fn index_mut(&mut self, name: Name) -> &mut Database {
        &mut self.databases[name as usize]
    }
}
