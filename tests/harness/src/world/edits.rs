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

    /// Runs `kubectl` in the test's namespace, and returns its output.
    #[track_caller]
    pub fn kubectl_in_namespace(&self, arguments: &[&str]) -> String {
        self.lab.cluster().kubectl(&[arguments, &["-n", self.lab.namespace.as_str()]].concat()).success()
    }
}
