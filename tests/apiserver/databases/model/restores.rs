//! Loses objects and restores them from a backup, as Velero does.

use harness::wait_until;
use harness::world::backup::{CREDENTIALS, back_up, lose, restore, restore_status};
use serde_json::Value;

use super::run::Run;
use super::state::Stage;
use super::steps::{Name, Scope};

pub struct Backup {
    objects: Vec<Value>,
    scope: Scope,
    with_status: bool,
}

impl Run<'_> {
    pub fn restore(&mut self, scope: Scope, with_status: bool) {
        let mut objects = self.lose(scope);
        if scope == Scope::ClusterWithoutCredentials {
            objects.retain(|object| object["metadata"]["namespace"] != CREDENTIALS);
        }
        self.restore_from(Backup { objects, scope, with_status });
    }

    pub fn restore_again(&mut self) {
        let backup = self.backup.take().expect("an earlier restore");
        self.lose(backup.scope);
        self.restore_from(backup);
    }

    /// Stops the controller, removes the objects by force, and returns them.
    pub fn lose(&self, scope: Scope) -> Vec<Value> {
        let lab = &self.world.lab;
        self.world.kill();
        wait_until("no write is on its way", || lab.proxy.is_answered());
        let mut objects = back_up(self.world);
        objects
            .retain(|object| scope != Scope::Namespace || object["metadata"]["namespace"] == lab.namespace);
        lose(self.world, &objects);
        objects
    }

    fn restore_from(&mut self, backup: Backup) {
        if let (Scope::Namespace, Some(grant)) = (backup.scope, &mut self.grant) {
            // To the Databases, this is the deletion of their Tenants.
            grant.allow_interruption();
        }
        restore(self.world, &backup.objects);
        if backup.with_status {
            restore_status(self.world, &backup.objects);
        }
        let bound: Vec<Name> =
            Name::ALL.into_iter().filter(|name| self.state[*name].stage == Stage::Bound).collect();
        for name in bound.iter().copied() {
            if backup.scope == Scope::ClusterWithoutCredentials {
                // Allow the current login to stop working. The lost credential recorded which `rotate` and `revoke` requests
                // were complete, so the controller may repeat one.
                self[name].allow_lock_out();
            }
            if !backup.with_status {
                // Expect only the requests that still have an annotation on the Tenant. Requests whose annotation was
                // removed were recorded only in the status, which this restore has lost.
                self[name].owed = self.unanswered_annotations(name);
            }
        }
        for name in bound {
            self.hand_back(name);
        }
        self.hand_back_partner();
        self.backup = Some(backup);
    }
}
