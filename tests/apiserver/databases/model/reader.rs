//! Makes a Tenant a *reader*, whose `spec.delivery.database` names a shared database, and checks that it is Ready only while it
//! can connect there.

use harness::lab::{TENANT, message};
use serde_json::{Value, json};

use super::clients::Login;
use super::run::Run;
use super::steps::{Access, Name};
use super::waiting::is_ready;

/// The shared database, which belongs to no Tenant.
pub const LIBRARY: &str = "library";
/// The role whose members may connect to it. A privilege of the Tenant's own role would block that role's drop.
pub const READERS: &str = "readers";

/// Whether the Tenant has its Secret, and says which statement would let it into the shared database.
pub fn reports_refusal(tenant: &Value) -> bool {
    tenant["status"]["observedGeneration"] == tenant["metadata"]["generation"]
        && message(tenant).contains(&format!("GRANT CONNECT ON DATABASE \"{LIBRARY}\""))
}

impl Run<'_> {
    pub fn read(&mut self, name: Name, access: Access) {
        let sql = |statement: String| self.clients.as_superuser("postgres", &statement);
        if !self.last_catalog.databases.values().any(|database| database == LIBRARY) {
            sql(format!("CREATE DATABASE {LIBRARY}"));
            sql(format!(
                "CREATE ROLE {READERS}; REVOKE CONNECT ON DATABASE {LIBRARY} FROM PUBLIC; \
                 GRANT CONNECT ON DATABASE {LIBRARY} TO {READERS}"
            ));
        }
        let owner = &self[name].owner;
        sql(match access {
            Access::Granted => format!("GRANT {READERS} TO {owner}"),
            Access::Refused => format!("REVOKE {READERS} FROM {owner}"),
        });
        if self.state[name].access.is_some() {
            // Without a restart, Covenant takes up to a minute to try the login again.
            self.world.kill();
        } else {
            let edit = json!({"spec": {"delivery": {"database": LIBRARY}}});
            self.world.lab.patch(TENANT, self[name].tenant(), &edit).unwrap();
        }
        self[name].has_reported_refusal = false;
    }

    /// False if the Tenant was granted access to the shared database, but its Secret does not lead there.
    pub fn can_read(&self, name: Name, login: &Login) -> bool {
        self.state[name].access != Some(Access::Granted)
            || (login.database == LIBRARY
                && self.clients.connect(&login.username, &login.password, LIBRARY).is_some())
    }

    /// Asserts that no restart, restore, rotation or new Tenant makes Covenant forget a refusal.
    pub fn check_refusal(&self, name: Name, tenant: &Value) {
        assert!(
            !(self[name].has_reported_refusal && is_ready(tenant)),
            "Ready means that the login works, but {name:?} may not connect to {LIBRARY}"
        );
    }
}
