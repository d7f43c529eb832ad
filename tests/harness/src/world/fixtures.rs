//! Starting points and steps that the tests of several features share.

use covenant::controller::database::credentials::{Credential, Password};
use covenant::controller::database::rotation::Rotation;
use serde_json::{Value, json};

use super::World;
use crate::environment::Command;
use crate::lab::{DATABASE, TENANT, uid};
use crate::program::{Run, run};
use crate::{Finished as _, binary, eventually, wait_until};

/// Runs SQL with the login in the Tenant's Secret.
pub fn as_tenant(world: &World, tenant: &str, sql: &str) -> String {
    let secret = world.secret(tenant);
    let text = |key: &str| secret[key].as_str().unwrap();
    world
        .server
        .psql_as(text("username"), text("password"), text("database"), sql)
        .success()
        .trim()
        .to_owned()
}

/// Creates a Ready Tenant, inserts a row with its name into its database, and sets the Database's reclaim policy.
pub fn tenant_with_row(world: &World, name: &str, spec: &Value, policy: &str) {
    world.tenant(name, spec);
    as_tenant(world, name, &format!("CREATE TABLE rows AS SELECT '{name}' AS name"));
    world.lab.patch(DATABASE, &world.database_of(name), &json!({"spec": {"reclaimPolicy": policy}})).unwrap();
}

/// Waits until an Event about `database` contains `part` in its note. Ignores other Events, which may be left over from
/// earlier tests.
pub fn until_event(world: &World, database: &str, part: &str) {
    wait_until(part, || {
        let events = world.lab.events_in("default");
        events
            .iter()
            .filter(|event| event["regarding"]["name"] == database)
            .filter_map(|event| event["note"].as_str())
            .any(|note| note.contains(part))
    });
}

impl World {
    /// Runs `covenant status --wait` for the Tenant `shop`. Its API requests go through the fault-injecting proxy.
    pub fn wait_for_shop(&self, limit: &str) -> Run {
        let arguments = ["status", "pgt/shop", "-n", &self.lab.namespace, "--wait", limit];
        run(
            Command::new(binary("covenant")).args(arguments).env("KUBECONFIG", &self.lab.proxy.kubeconfig),
            "",
        )
    }

    pub fn remove_annotation(&self, kind: &str, name: &str, annotation: &str) {
        let annotations = json!({format!("database.ayatori.ddupan.top/{annotation}"): null});
        self.lab.patch(kind, name, &json!({"metadata": {"annotations": annotations}})).unwrap();
    }

    #[track_caller]
    pub fn until_recorded(&self, kind: &str, name: &str, annotation: &str, value: &str) {
        self.lab
            .until(kind, name, "recorded", |object| object["status"]["pendingRequests"][annotation] == value);
    }

    /// Deletes a Tenant, and waits until its Database reports the deletion with the reason Released. Returns the Tenant's
    /// UID.
    pub fn release(&self, tenant: &str) -> String {
        let (database, uid) = (self.database_of(tenant), uid(&self.lab.get(TENANT, tenant)));
        self.lab.delete(TENANT, tenant);
        self.lab.until_reason(DATABASE, &database, "Released");
        uid
    }

    /// Deletes a Tenant and removes `spec.tenantRef` from its Database. Returns the Database after it has become Available.
    pub fn reopen(&self, tenant: &str) -> Value {
        let (database, uid) = (self.database_of(tenant), self.release(tenant));
        eventually("the webhook has seen the deletion", || self.lab.reopen(&database, &uid).ok());
        self.lab.until_reason(DATABASE, &database, "Available")
    }

    /// Revokes the password of a Tenant, and returns the new Secret.
    #[track_caller]
    pub fn revoke(&self, tenant: &str, value: &str) -> Value {
        let before = self.secret(tenant);
        self.annotate(TENANT, tenant, "revoke", value);
        self.until_revoked(tenant, value);
        let after = self.secret(tenant);
        assert!(!self.logs_in(&before) && self.logs_in(&after));
        after
    }
}

/// Creates the database `old` with its role and credential, and imports it.
pub fn import(world: &World) {
    world.sql("postgres", "CREATE ROLE old LOGIN PASSWORD 'long ago';");
    world.sql("postgres", "CREATE DATABASE old OWNER old;");
    let credentials = json!({"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "covenant-credentials"}},
        {"apiVersion": "v1", "kind": "Secret", "stringData": {"username": "old", "password": "long ago"},
            "metadata": {"name": "old", "namespace": "covenant-credentials"}},
    ]});
    world.lab.cluster().apply_text(&credentials.to_string());
    let spec = json!({"instanceRef": {"name": "main"}, "database": "old", "loginRole": "old", "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": "old"}, "reclaimPolicy": "Delete"});
    world.lab.create(DATABASE, "old", &spec);
    world.lab.until_reason(DATABASE, "old", "Available");
}

pub fn credential(password: &str) -> Credential {
    Credential {
        username: "orders".into(),
        password: Password::new(password.into()),
        next: None,
        rotation: Rotation::default(),
        evidence: None,
        changed_at: "2026-12-24T18:00:00Z".parse().unwrap(),
    }
}
