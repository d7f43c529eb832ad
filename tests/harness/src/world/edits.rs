//! Changes to a world's objects that must succeed.

use serde_json::{Value, json};

use super::World;
use crate::Finished as _;
use crate::lab::TENANT;

impl World {
    #[track_caller]
    pub fn patch_spec(&self, kind: &str, name: &str, spec: &Value) {
        self.lab.patch(kind, name, &json!({"spec": spec})).unwrap();
    }

    /// Makes the overlap of the Tenant's two logins last exactly `time`.
    pub fn set_overlap(&self, tenant: &str, time: &str) {
        self.patch_spec(TENANT, tenant, &json!({"rotation": {"minOverlap": time, "maxOverlap": time}}));
    }

    /// Makes the server report a later start. Unlike a real restart, this leaves a held statement its connection.
    pub fn fake_restart(&self) {
        self.sql(
            "postgres",
            "DO $$ BEGIN
               EXECUTE format('ALTER FUNCTION pg_postmaster_start_time RENAME TO %I', now());
               EXECUTE format('CREATE FUNCTION pg_catalog.pg_postmaster_start_time() RETURNS timestamptz
                               RETURN %L::timestamptz', now());
             END $$",
        );
    }

    /// Runs `kubectl` in the test's namespace, and returns its output.
    #[track_caller]
    pub fn kubectl_in_namespace(&self, arguments: &[&str]) -> String {
        self.lab.cluster().kubectl(&[arguments, &["-n", self.lab.namespace.as_str()]].concat()).success()
    }
}
