//! Test helpers that act as an application team: they create Pods, open database sessions and request new passwords.

use std::io::Write as _;
use std::process::{Child, Stdio};

use covenant::controlplane::Output;
use serde_json::{Value, json};

use super::{World, new_database};
use crate::environment::Command;
use crate::lab::{DATABASE, TENANT, message, ready_reason};
use crate::{Finished as _, wait_until};

/// A Tenant spec for a new database with rotation enabled. `minOverlap` is zero, so an old login is disabled as soon as it
/// is unused.
pub fn rotating_database() -> Value {
    let mut spec = new_database();
    spec["rotation"] = json!({"minOverlap": "0s"});
    spec
}

/// Returns the Tenant's RotationComplete condition, or JSON null if it has none.
pub fn rotation(tenant: &Value) -> Value {
    condition(tenant, "RotationComplete")
}

/// Returns the message of the Database's GrantsEnding condition, if it says how to give the database back to its owner.
pub fn advice_to_restore_owner(database: &Value) -> Option<String> {
    let ending = condition(database, "GrantsEnding");
    ending["message"].as_str().filter(|message| message.contains("OWNER TO")).map(str::to_owned)
}

/// The condition `type_`, or null.
pub fn condition(object: &Value, type_: &str) -> Value {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions.find(|condition| condition["type"] == type_).cloned().unwrap_or_default()
}

/// A psql process that keeps a database session open until this value is dropped.
pub struct Session(Child);

impl Drop for Session {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl World {
    /// Sets one of Covenant's annotations, such as `rotate` or `revoke`, on a Tenant or Database.
    pub fn annotate(&self, kind: &str, name: &str, annotation: &str, value: &str) {
        let annotations = json!({format!("database.ayatori.ddupan.top/{annotation}"): value});
        self.lab.patch(kind, name, &json!({"metadata": {"annotations": annotations}})).unwrap();
    }

    /// Waits until the Tenant's RotationComplete condition has `reason` and its message contains `part`. Asserts that the
    /// Tenant is Ready at that point.
    #[track_caller]
    pub fn until_rotation(&self, tenant: &str, reason: &str, part: &str) -> Value {
        let found = self.lab.until(TENANT, tenant, part, |tenant| {
            let condition = rotation(tenant);
            condition["reason"] == reason
                && condition["message"].as_str().is_some_and(|text| text.contains(part))
        });
        assert_eq!(ready_reason(&found), "Ready");
        found
    }

    /// Waits until the Tenant has completed the rotation with the annotation value `request`, and the old login is disabled.
    /// Returns the Secret's data.
    #[track_caller]
    pub fn until_rotated(&self, tenant: &str, request: &str) -> Value {
        self.lab.until(TENANT, tenant, "rotated", |tenant| {
            tenant["status"]["login"]["request"] == request && rotation(tenant)["status"] == "True"
        });
        self.secret(tenant)
    }

    /// Sets `rotate` on a Tenant with two logins, and waits until the rotation is complete. Returns the Secret's data.
    #[track_caller]
    pub fn switch_login(&self, tenant: &str, request: &str) -> Value {
        self.annotate(TENANT, tenant, "rotate", request);
        self.until_rotated(tenant, request)
    }

    /// Creates `pod` with the Secret of `shop`, and begins a rotation. Both logins work while the Pod is outdated.
    #[track_caller]
    pub fn begin_rotation_held_by_pod(&self, pod: &str, request: &str) {
        self.create_pod(pod, &["uri"]);
        self.annotate(TENANT, "shop", "rotate", request);
        self.until_rotation("shop", "PodsOutdated", pod);
    }

    /// Waits until the Tenant has completed its own `revoke` with the value `request`.
    #[track_caller]
    pub fn until_revoked(&self, tenant: &str, request: &str) {
        self.lab.until(TENANT, tenant, "revoked", |tenant| tenant["status"]["login"]["revoked"] == request);
    }

    /// Waits until the object answers a Database's `request` in the status `field`: `rotation` or `revocation`.
    #[track_caller]
    pub fn until_answered(&self, kind: &str, name: &str, field: &str, request: &str) -> Value {
        self.lab.until(kind, name, field, |object| object["status"][field] == request)
    }

    /// Whether the server accepts the password in this Secret data. This connects to the database `postgres`, so it also works
    /// after the Tenant's own database was dropped or given away.
    pub fn password_works(&self, secret: &Value) -> bool {
        self.psql_as(secret, "postgres", "SELECT 1").is_success()
    }

    #[track_caller]
    pub fn until_password_is_refused(&self, secret: &Value, case: &str) {
        wait_until(&format!("{case}: the old password is refused"), || !self.password_works(secret));
    }

    /// Waits until the message of the object's Ready condition contains `part`, and returns the message.
    #[track_caller]
    pub fn until_message(&self, kind: &str, name: &str, part: &str) -> String {
        message(&self.lab.until(kind, name, part, |object| message(object).contains(part)))
    }

    /// Creates a Pod that references these keys of the Tenant `shop`'s Secret. There is no node, so the Pod never runs.
    pub fn create_pod(&self, name: &str, keys: &[&str]) {
        let variable = |(index, key)| {
            let reference = json!({"name": "main-shop-postgresql", "key": key});
            json!({"name": format!("V{index}"), "valueFrom": {"secretKeyRef": reference}})
        };
        let env: Vec<Value> = keys.iter().enumerate().map(variable).collect();
        self.create_pod_with(name, &json!({"env": env}), &json!([]));
    }

    /// Creates a Pod with the given container fields and volumes.
    pub fn create_pod_with(&self, name: &str, container: &Value, volumes: &Value) {
        let mut container = container.clone();
        (container["name"], container["image"]) = (json!("app"), json!("app"));
        let objects = json!({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "app"}},
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
                "spec": {"serviceAccountName": "app", "containers": [container], "volumes": volumes}},
        ]});
        for mut object in objects["items"].as_array().unwrap().iter().cloned() {
            object["metadata"]["namespace"] = self.lab.namespace.as_str().into();
            self.lab.cluster().apply(&object);
        }
    }

    pub fn delete_pod(&self, name: &str) {
        self.lab.cluster().kubectl(&["delete", "pod", name, "-n", &self.lab.namespace]).success();
    }

    /// The login of the admin role, in the shape of a Secret.
    pub fn administrator(&self) -> Value {
        let server = &self.server;
        json!({"username": server.administrator, "password": server.administrator_password, "database": "postgres"})
    }

    /// Runs statements in `database` with the login in a Secret. They may fail.
    pub fn psql_as(&self, secret: &Value, database: &str, statements: &str) -> Output {
        let text = |key: &str| secret[key].as_str().unwrap();
        self.server.psql_as(text("username"), text("password"), database, statements)
    }

    /// Runs statements with the login in a Secret, and returns their output.
    #[track_caller]
    pub fn sql_as(&self, secret: &Value, statements: &str) -> String {
        self.psql_as(secret, secret["database"].as_str().unwrap(), statements).success().trim().to_owned()
    }

    /// Opens a session in `database` with the login in a Secret, and waits until it has run the statements.
    pub fn open_session(&self, secret: &Value, database: &str, statements: &str) -> Session {
        let text = |key: &str| secret[key].as_str().unwrap();
        let mut psql = Command::new(self.server.programs().join("psql"));
        psql.args(["--no-psqlrc", "--host=127.0.0.1", "--port", &self.server.port.to_string(), database]);
        psql.env("PGUSER", text("username")).env("PGPASSWORD", text("password"));
        let mut child = psql.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
        let name = format!("session-{}", child.id());
        writeln!(child.stdin.as_mut().unwrap(), "{statements}; SET application_name = '{name}';").unwrap();
        let count = format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{name}'");
        let session = Session(child);
        wait_until("the session is open", || self.sql("postgres", &count) == "1");
        session
    }

    /// Counts the sessions opened by [`Self::open_session`] that are still connected.
    pub fn session_count(&self) -> String {
        self.sql("postgres", "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'session-%'")
    }

    /// Deletes a Tenant with `reclaimPolicy: Delete`, and returns the name of its Database.
    pub fn drop_tenant(&self, tenant: &str) -> String {
        let database = self.database_of(tenant);
        self.lab.set_reclaim_policy(&database, "Delete");
        self.lab.delete(TENANT, tenant);
        database
    }

    pub fn role_has_login(&self, role: &str) -> bool {
        self.sql("postgres", &format!("SELECT rolcanlogin FROM pg_roles WHERE rolname = '{role}'")) == "t"
    }

    /// Lists which of the roles `_shop` and `shop` can log in with a password, separated by a space.
    pub fn open_logins(&self) -> String {
        let query = "SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_authid
                      WHERE rolname ~ '^_?shop$' AND rolcanlogin AND rolpassword IS NOT NULL";
        self.sql("postgres", query)
    }

    /// Runs `kubectl VERB` on the Secret in `covenant-credentials` in which the controller stores the Tenant's password.
    pub fn kubectl_on_credential(&self, tenant: &str, verb: &str, arguments: &[&str]) {
        let uid = crate::lab::uid(&self.lab.get(DATABASE, &self.database_of(tenant)));
        self.lab
            .cluster()
            .kubectl(&[&[verb, "secret", &uid, "-n", "covenant-credentials"], arguments].concat())
            .success();
    }
}
