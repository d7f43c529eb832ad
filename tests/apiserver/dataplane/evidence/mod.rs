//! Tests that Ready rests on evidence when two things go wrong at once. A failure to look neither makes a Tenant Ready nor
//! takes Ready from one that works.
//!
//! The assertions cover every version that the Tenant has had, not only the last one.

mod last_seen;
mod outages;
mod secrets;
pub mod store;

use serde_json::{Value, json};

use super::world::{World, majors};
use crate::binding::lab::{DATABASE, TENANT, ready};

fn world(id: &str) -> World {
    World::inspected_often(id, *majors().last().unwrap())
}

/// Whether `kubectl wait` or a GitOps tool would take the Tenant's current spec for Ready.
pub fn is_ready_for_its_generation(tenant: &Value) -> bool {
    let status = &tenant["status"];
    let generation = &tenant["metadata"]["generation"];
    status["conditions"].as_array().into_iter().flatten().any(|condition| {
        let is_current =
            condition["observedGeneration"] == *generation || status["observedGeneration"] == *generation;
        condition["type"] == "Ready" && condition["status"] == "True" && is_current
    })
}

/// The messages of all conditions.
fn messages(object: &Value) -> String {
    let conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions.filter_map(|condition| condition["message"].as_str()).collect::<Vec<_>>().join("\n")
}

impl World {
    /// Makes the controller check the Tenant's Database, and waits until it has reported all that follows from that.
    pub fn check_again(&self, tenant: &str) {
        let name = self.database_of(tenant);
        let limit = 20 + self.lab.get(DATABASE, &name)["metadata"]["generation"].as_u64().unwrap();
        self.lab.patch(DATABASE, &name, &json!({"spec": {"connectionLimit": limit}})).unwrap();
        self.lab.until(DATABASE, &name, "checked", |database| {
            database["status"]["observedGeneration"] == database["metadata"]["generation"]
        });
        self.lab.quiet();
    }

    /// Like [`Self::check_again`], first with this controller and then with a new one, which knows only the stored status.
    pub fn check_across_restart(&self, tenant: &str) {
        self.check_again(tenant);
        self.kill();
        self.start();
        self.check_again(tenant);
    }

    /// Asserts that the status and reason of Ready have not changed since the Tenant was `first`.
    #[track_caller]
    fn assert_ready_unchanged(&self, first: &Value) {
        for version in self.lab.versions_since(first) {
            assert_eq!(
                ready(&version),
                ready(first),
                "{}: {:#}",
                first["metadata"]["name"],
                version["status"]
            );
        }
    }

    /// Asserts that no version since `first` was Ready for its generation.
    #[track_caller]
    pub fn assert_never_ready(&self, first: &Value) {
        for version in self.lab.versions_since(first) {
            assert!(!is_ready_for_its_generation(&version), "{:#}", version["status"]);
        }
    }

    /// Waits until the Tenant is Ready for its generation, and asserts that its Secret works. Returns the Secret's data.
    #[track_caller]
    pub fn until_usable(&self, tenant: &str) -> Value {
        self.lab.until(TENANT, tenant, "Ready for its generation", is_ready_for_its_generation);
        let secret = self.secret(tenant);
        assert!(self.logs_in(&secret));
        secret
    }

    fn set_admin_secret(&self, password: &str, authorities: &str) {
        let data =
            json!({"username": self.server.administrator, "password": password, "ca.crt": authorities});
        self.admin_secret("main", &data);
    }

    fn repair_admin_secret(&self) {
        self.set_admin_secret(&self.server.administrator_password, &self.server.authority);
    }
}
