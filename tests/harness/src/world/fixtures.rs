//! Starting points and steps that the tests of several features share.

use covenant::controller::database::credentials::{Credential, Password};
use covenant::controller::database::rotation::Rotation;
use serde_json::{Value, json};

use super::World;
use crate::environment::Command;
use crate::lab::{DATABASE, TENANT, uid};
use crate::program::{Run, run};
use crate::{binary, eventually, wait_until};

/// Runs SQL with the login in the Tenant's Secret.
pub fn sql_as_tenant(world: &World, tenant: &str, sql: &str) -> String {
    world.sql_as(&world.secret(tenant), sql)
}

/// Creates a Ready Tenant, inserts a row with its name into its database, and sets the Database's reclaim policy.
pub fn tenant_with_row(world: &World, name: &str, spec: &Value, policy: &str) {
    world.tenant(name, spec);
    sql_as_tenant(world, name, &format!("CREATE TABLE rows AS SELECT '{name}' AS name"));
    world.lab.set_reclaim_policy(&world.database_of(name), policy);
}

/// Waits until an Event about `database` contains `part` in its note. Ignores other Events, which may be left over from
/// earlier tests.
pub fn until_event(world: &World, database: &str, part: &str) {
    let says_it = |event: &Value| event["note"].as_str().is_some_and(|note| note.contains(part));
    wait_until(part, || world.database_events(database).iter().any(says_it));
}

impl World {
    pub fn database_events(&self, database: &str) -> Vec<Value> {
        let mut events = self.lab.events_in("default");
        events.retain(|event| event["regarding"]["name"] == database);
        events
    }

    /// Lets only the owner of a new database create objects in `public`, as is the default since PostgreSQL 15.
    pub fn restrict_public_schema(&self) {
        self.sql(
            "template1",
            "ALTER SCHEMA public OWNER TO pg_database_owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC",
        );
    }

    /// Stores a login in `covenant-credentials`, for an import.
    pub fn store_credential(&self, name: &str, login: &Value) {
        let objects = json!({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "covenant-credentials"}},
            {"apiVersion": "v1", "kind": "Secret", "stringData": login,
                "metadata": {"name": name, "namespace": "covenant-credentials"}},
        ]});
        self.lab.cluster().apply_text(&objects.to_string());
    }

    /// Runs `covenant` as the cluster's administrator.
    pub fn run_covenant(&self, arguments: &[&str]) -> Run {
        let kubeconfig = self.lab.cluster().kubeconfig();
        run(Command::new(binary("covenant")).args(arguments).env("KUBECONFIG", kubeconfig), "")
    }

    /// Runs `covenant status --wait` for the Tenant `shop`. Its API requests go through the fault-injecting proxy.
    pub fn status_of_shop_within(&self, limit: &str) -> Run {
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

    /// Deletes a Tenant, and waits until its Database is Released. Returns the Database's name.
    #[track_caller]
    pub fn release(&self, tenant: &str) -> String {
        let database = self.database_of(tenant);
        self.lab.delete(TENANT, tenant);
        self.lab.until_reason(DATABASE, &database, "Released");
        database
    }

    /// Deletes a Tenant and removes `spec.tenantRef` from its Database. Returns the Database after it has become Available.
    pub fn reopen(&self, tenant: &str) -> Value {
        let uid = uid(&self.lab.get(TENANT, tenant));
        let database = self.release(tenant);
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
        assert!(!self.logs_in(&before), "the revoked password works");
        assert!(self.logs_in(&after), "the Secret does not work");
        after
    }
}

/// Creates the database `old` with its role and credential, and imports it.
pub fn import(world: &World) {
    world.sql("postgres", "CREATE ROLE old LOGIN PASSWORD 'long ago';");
    world.sql("postgres", "CREATE DATABASE old OWNER old;");
    world.store_credential("old", &json!({"username": "old", "password": "long ago"}));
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
        revoked: Vec::new(),
        rotation: Rotation::default(),
        evidence: None,
        changed_at: "2026-12-24T18:00:00Z".parse().unwrap(),
    }
}
