//! Helpers that wait for object states and read conditions.

use serde_json::Value;

use super::{DATABASE, Lab, TENANT};
use crate::{eventually, wait_until};

impl Lab {
    /// Polls an object until `holds` returns true, and returns the object. On timeout, panics with its last status.
    #[track_caller]
    pub fn until(&self, kind: &str, name: &str, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let last = std::cell::RefCell::new(Value::Null);
        let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            eventually(&format!("{kind} {name}: {what}"), || {
                let found = self.find(kind, name)?;
                last.replace(found["status"].clone());
                holds(&found).then_some(found)
            })
        }));
        found.unwrap_or_else(|_| panic!("{kind} {name}: not {what}, but {:#}", last.borrow()))
    }

    /// Waits until the object's Ready condition has this reason.
    #[track_caller]
    pub fn until_reason(&self, kind: &str, name: &str, reason: &str) -> Value {
        self.until(kind, name, reason, |object| ready(object).is_some_and(|(_, found)| found == reason))
    }

    /// Waits until a Tenant is bound, and asserts that the Tenant and its Database refer to each other.
    #[track_caller]
    pub fn until_bound(&self, tenant: &str) -> Value {
        let tenant = self.until_reason(TENANT, tenant, "BindingComplete");
        assert_eq!(tenant["status"]["phase"], "Bound");
        let record = &tenant["status"]["databaseRef"];
        let database = self.get(DATABASE, record["name"].as_str().unwrap());
        assert_eq!(record["uid"], database["metadata"]["uid"]);
        assert_eq!(database["spec"]["tenantRef"]["uid"], tenant["metadata"]["uid"]);
        tenant
    }

    /// Like [`Self::until_bound`], but also waits for the status of the Database, which another reconcile writes.
    #[track_caller]
    pub fn until_both_bound(&self, tenant: &str) -> Value {
        let tenant = self.until_bound(tenant);
        let name = tenant["status"]["databaseRef"]["name"].as_str().unwrap();
        self.until(DATABASE, name, "Bound", |database| database["status"]["phase"] == "Bound");
        tenant
    }

    /// Waits until the object no longer exists.
    #[track_caller]
    pub fn until_gone(&self, kind: &str, name: &str) {
        wait_until(&format!("{kind} {name} is gone"), || self.find(kind, name).is_none());
    }

    #[track_caller]
    pub fn until_namespace_gone(&self, name: &str) {
        let api = self.api("", "v1", "Namespace", None);
        wait_until(&format!("namespace {name} is gone"), || {
            self.wait(api.get_opt(name)).expect("a read").is_none()
        });
    }
}

pub fn uid(object: &Value) -> String {
    object["metadata"]["uid"].as_str().expect("a uid").to_owned()
}

/// The status and reason of the object's Ready condition.
pub fn ready(object: &Value) -> Option<(String, String)> {
    let conditions = object["status"]["conditions"].as_array()?;
    let ready = conditions.iter().find(|condition| condition["type"] == "Ready")?;
    Some((ready["status"].as_str()?.to_owned(), ready["reason"].as_str()?.to_owned()))
}

pub fn message(object: &Value) -> String {
    let conditions = object["status"]["conditions"].as_array();
    let ready = conditions.into_iter().flatten().find(|condition| condition["type"] == "Ready");
    ready.and_then(|ready| ready["message"].as_str()).unwrap_or_default().to_owned()
}
