//! Tests the OpenBao credential store against a real Vault, which has the same API. Passwords are stored in Vault, and reach
//! the Tenant's Secret through an ExternalSecret.

mod evidence;
mod lifecycle;
mod nightly;
mod proxy;
mod replies;
mod revocation;
mod rotation;
mod upgrade;

use std::sync::Arc;

use harness::Finished as _;
use harness::installation::shipped;
use harness::lab::{DATABASE, uid};
use harness::operator::{self, Operator};
use harness::vault::{IN_MEMORY, Vault};
use harness::world::World;
use serde_json::Value;

/// The name of both the ExternalSecret and the Secret of the Tenant `shop`.
const DELIVERED: &str = "main-shop-postgresql";

/// A test environment whose controllers store new passwords in a Vault server. The RBAC rules and the admission policy from
/// `manifests/openbao` are installed.
struct Platform {
    world: Arc<World>,
    vault: Arc<Vault>,
}

impl Platform {
    fn new(id: &str) -> Self {
        let world = Arc::new(World::new(id));
        let vault = Arc::new(Vault::start(world.lab.cluster(), IN_MEMORY));
        world
            .lab
            .cluster()
            .kubectl(&["apply", "-f", &shipped("openbao/rbac.yaml"), "-f", &shipped("openbao/policy.yaml")])
            .success();
        operator::install(&world.lab, &vault);
        world.restart_with(vault.flags(&[]));
        Self { world, vault }
    }

    fn operator(&self) -> Operator {
        Operator::start(&self.world.lab, &self.vault)
    }

    /// Reads an object from the test's namespace. Returns JSON null if it does not exist.
    fn object(&self, kind: &str, name: &str) -> Value {
        self.world.lab.cluster().find(kind, &self.world.lab.namespace, name).unwrap_or_default()
    }

    fn database_uid(&self, tenant: &str) -> String {
        uid(&self.world.lab.get(DATABASE, &self.world.database_of(tenant)))
    }

    /// Lists the credential stores (`cluster`, `openbao`) that have an entry for the Database with this UID.
    fn places(&self, uid: &str) -> Vec<&'static str> {
        let secret = self.world.lab.cluster().find("secret", "covenant-credentials", uid);
        let entry = self.vault.get(&format!("secret/metadata/covenant/{uid}"));
        let places = [secret.map(|_| "cluster"), (!entry.is_null()).then_some("openbao")];
        places.into_iter().flatten().collect()
    }
}
