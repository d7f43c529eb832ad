//! The model: predicts the state after each test step according to the manual. It never reads the cluster, so a seed always
//! generates the same steps.

mod database;

use std::ops::{Index, IndexMut};

use super::steps::{Action, Annotation, Damage, ExtraFault, Level, Name, Outage, Scope, Sharing, Step};
pub use database::{Database, Stage};

/// What became of [`Name::Shop`] since [`Step::BackUp`]. This guides the choice of steps, and no check relies on it.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct SinceBackup {
    /// Its stage in the backup.
    pub stage: Stage,
    pub are_names_reused: bool,
    /// Whether the name now stands for another database.
    pub is_replaced: bool,
    /// Whether another Tenant has got the backed-up database.
    pub has_successor: bool,
    /// Whether the backed-up password has probably ended.
    pub has_new_password: bool,
}

impl SinceBackup {
    const fn note(&mut self, action: Action, before: &Database) {
        match action {
            Action::Create(_) | Action::ReuseNames => {
                self.are_names_reused |= before.has_free_names;
                self.is_replaced = true;
            }
            Action::Bind(_) => self.has_successor |= !self.is_replaced,
            Action::Transfer(transfer) => {
                self.has_successor |= !self.is_replaced && !transfer.has_same_name;
                self.has_new_password = true;
            }
            Action::Request(..) | Action::Reopen => self.has_new_password = true,
            _ => {}
        }
    }
}

/// What a standby has missed since [`Step::StopReplication`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standby {
    Current,
    LacksRequest(Annotation),
    LacksHandBack,
}

#[derive(Clone, Debug, Default)]
pub struct State {
    databases: [Database; 2],
    pub outage: Option<Outage>,
    /// While there is one, the model expects no progress.
    pub extra_fault: Option<ExtraFault>,
    /// Whether the backup of the last restore is complete and still up to date.
    pub has_backup: bool,
    pub older_backup: Option<SinceBackup>,
    pub standby: Option<Standby>,
    /// The grant between [`Name::Shop`] and the partner, while both declare it.
    pub grant: Option<Level>,
    pub has_partner: bool,
}

impl State {
    /// Whether the controller cannot change anything on the server, and has been unable to since the outage began.
    pub fn is_frozen(&self) -> bool {
        matches!(
            self.outage,
            Some(
                Outage::Controller
                    | Outage::Server
                    | Outage::WrongEndpoint
                    | Outage::SlowServer { at_change: 0 }
            )
        )
    }

    /// Whether the controller has all that it needs to close a login: the right server, and an answer from it.
    pub fn can_close_logins(&self) -> bool {
        match self.outage {
            None
            | Some(
                Outage::Store { .. }
                | Outage::StandbyAway
                | Outage::ServerFull
                | Outage::Privilege
                | Outage::Webhook
                | Outage::DeletionsRefused
                | Outage::InstanceDeleted,
            ) => true,
            Some(
                Outage::Server
                | Outage::WrongEndpoint
                | Outage::SlowServer { .. }
                | Outage::RolesLocked
                | Outage::Controller
                | Outage::InstanceReplaced,
            ) => false,
        }
    }

    /// Whether a `rotate` on the Database must wait, because the new password could not be set, stored or delivered.
    pub fn postpones_rotation(&self, name: Name) -> bool {
        let is_blocked = matches!(self.outage, Some(Outage::RolesLocked | Outage::Store { after_writes: 0 }))
            || self[name].damage.is_some_and(Damage::blocks_delivery);
        // Without a Tenant, `rotate` begins by ending the sessions.
        self.is_frozen() || (is_blocked && self[name].stage == Stage::Bound)
    }

    /// Applies what the step itself does. [`Self::settle`] adds what the controller then does.
    pub fn apply(&mut self, step: Step) {
        let restarts = match step {
            Step::Restart | Step::On(_, Action::Suffer(Damage::PasswordsRestored)) => true,
            Step::Recover => matches!(self.outage, Some(Outage::Server | Outage::Controller)),
            _ => false,
        };
        self.standby = match step {
            Step::StopReplication => Some(Standby::Current),
            Step::On(_, Action::Request(annotation, _)) => {
                self.standby.and(Some(Standby::LacksRequest(annotation)))
            }
            Step::Restore { .. } => self.standby.and(Some(Standby::LacksHandBack)),
            _ => None,
        };
        match step {
            Step::On(name, action) => {
                if let (Name::Shop, Some(backup)) = (name, &mut self.older_backup) {
                    backup.note(action, &self.databases[name as usize]);
                }
                if name == Name::Shop && matches!(action, Action::DeleteTenant { .. }) {
                    self.grant = None;
                }
                self.databases[name as usize].apply(action, self.outage);
                self.has_backup = false;
                // The administrator does the damage in the transaction that holds the lock, and commits it.
                self.outage
                    .take_if(|outage| *outage == Outage::RolesLocked && matches!(action, Action::Suffer(_)));
            }
            Step::Share(sharing) => {
                self.grant = if let Sharing::Grant(_, level) = sharing { Some(level) } else { None };
                self.has_partner = sharing != Sharing::DeletePartner;
            }
            Step::Restore { scope, .. } => {
                self.has_backup = true;
                for database in self.databases.iter_mut().filter(|database| database.stage == Stage::Bound) {
                    if scope == Scope::ClusterWithoutCredentials {
                        database.damage.get_or_insert(Damage::CredentialLost);
                    }
                    database.is_unverified = database.damage.is_some();
                    self.has_backup &= !database.is_unverified && !database.may_hold_overlap();
                }
            }
            Step::BackUp => {
                self.older_backup =
                    Some(SinceBackup { stage: self[Name::Shop].stage, ..SinceBackup::default() });
            }
            Step::RestoreOlder { .. } => *self = Self::default(),
            Step::Failover => {
                self.has_backup = false;
                self[Name::Shop].fail_over();
            }
            Step::Begin(outage) => self.outage = Some(outage),
            Step::Recover => self.outage = None,
            Step::AddFault(fault) => self.extra_fault = Some(fault),
            Step::RemoveFault => self.extra_fault = None,
            Step::RestoreAgain
            | Step::Withhold(_)
            | Step::StopReplication
            | Step::Restart
            | Step::Crash { .. }
            | Step::CrashAtCommit { .. } => {}
        }
        for database in &mut self.databases {
            database.is_noticed |= restarts;
        }
    }

    pub fn settle(&mut self) {
        if self.outage.is_none() && self.extra_fault.is_none() {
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
