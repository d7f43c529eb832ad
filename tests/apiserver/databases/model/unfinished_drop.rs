//! Marks a Database for a drop, and checks that the rival that waits for it never gets it.

use harness::lab::{DATABASE, TENANT};
use serde_json::Value;

use super::run::Run;
use super::state::Stage;
use super::steps::Name;
use super::waiting::IDLE;

fn rival(name: Name) -> String {
    format!("rival-of-{}", name.as_str())
}

/// A rival exists only while its Database is marked, so no Database may ever name it.
pub fn check_rival(name: Name, database: &Value) {
    assert_ne!(database["spec"]["tenantRef"]["name"], rival(name), "A Tenant has bound a marked Database");
}

impl Run<'_> {
    pub fn mark_for_drop(&self, name: Name) {
        self.annotate_database(name, "drop-requested", "now");
        self.world.lab.tenant_for(&rival(name), &self[name].database);
    }

    /// Deletes the rival, if there is one, after it has had its chance.
    pub fn dismiss_rival(&mut self, name: Name) {
        if self.state[name].is_marked {
            self.until_idle(IDLE);
            self.world.lab.delete_and_wait(TENANT, &rival(name));
        }
    }

    pub fn cancel_drop(&mut self, name: Name) {
        self.dismiss_rival(name);
        // The re-opening takes effect only now. The phase is Available already, so it is no report of that.
        if self.state[name].stage == Stage::Available {
            self.expect_lock_out(name);
            self[name].owed.last_mut().unwrap().needs_report = false;
        }
        self.world.remove_annotation(DATABASE, &self[name].database, "drop-requested");
    }
}
