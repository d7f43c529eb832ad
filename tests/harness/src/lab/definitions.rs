//! Helpers that change the API server's configuration: they register an unreachable webhook, or remove validation rules from
//! a CRD. Each returns a guard that undoes the change on drop.

use serde_json::{Value, json};

use super::{GROUP, INSTANCE, Lab, TENANT};
use crate::installation::shipped;
use crate::{Finished as _, wait_until};

impl Lab {
    /// Runs `kubectl` as the cluster administrator, and returns whether the command failed.
    pub fn is_refused(&self, arguments: &[&str]) -> bool {
        self.cluster.kubectl(arguments).code != Some(0)
    }

    /// Waits until `holds` returns true, unless the test has already failed.
    fn settle(&self, holds: impl Fn(&Self) -> bool) {
        wait_until("the change is undone", || std::thread::panicking() || holds(self));
    }

    /// Simulates a webhook outage: registers Covenant's webhooks with an unreachable URL, so that creations are rejected.
    pub fn webhook_outage(&self, narrowing: Narrowing) -> WebhookOutage<'_> {
        let away = WebhookOutage(self);
        away.asks(narrowing);
        wait_until("admission is asked", || !self.is_admitted());
        away
    }

    fn is_admitted(&self) -> bool {
        let spec = json!({"endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"},
            "adminCredentialRef": {"name": "admin"}});
        self.would_create(INSTANCE, "admitted", &spec).is_ok()
    }

    /// Removes the top-level validation rules from the Tenant CRD.
    pub fn without_rules_of_tenants(&self) -> RulesAway<'_> {
        let name = format!("postgresqltenants.{GROUP}");
        let text = self.cluster().kubectl(&["get", "crd", &name, "-o", "json"]).success();
        let mut definition: Value = serde_json::from_str(&text).unwrap();
        let schema = &mut definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        assert!(schema.as_object_mut().unwrap().remove("x-kubernetes-validations").is_some(), "it has rules");
        let away = RulesAway(self);
        self.cluster().kubectl_with_input(&["replace", "-f", "-"], &definition.to_string()).success();
        wait_until("the rules are gone", || self.accepts_invalid_tenant());
        away
    }

    fn accepts_invalid_tenant(&self) -> bool {
        self.would_create(TENANT, "0", &json!({"provision": {"instanceRef": {"name": "main"}}})).is_ok()
    }
}

/// Selects which writes the API server sends to the webhooks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Narrowing {
    /// Keep the `matchConditions` from the manifests, so that updates that do not change `spec` skip the webhooks.
    Shipped,
    /// Remove the `matchConditions`, so that every write goes to the webhooks.
    None,
}

/// A guard that keeps the unreachable webhooks registered until it is dropped.
pub struct WebhookOutage<'a>(&'a Lab);

impl WebhookOutage<'_> {
    /// Changes which writes are sent to the webhooks.
    pub fn asks(&self, narrowing: Narrowing) {
        let file = shipped("webhook/validating-webhook-configuration.yaml");
        let text =
            self.0.cluster().kubectl(&["create", "--dry-run=client", "-o", "json", "-f", &file]).success();
        let mut configuration: Value = serde_json::from_str(&text).unwrap();
        for webhook in configuration["webhooks"].as_array_mut().unwrap() {
            webhook["clientConfig"] = json!({"url": "https://127.0.0.1:1/validate"});
            // Set `failurePolicy: Fail`, as the controller does in production. Leave the deletion webhook unchanged. It is
            // the only webhook without `matchConditions`.
            if !webhook["matchConditions"].is_null() {
                webhook["failurePolicy"] = "Fail".into();
            }
            if narrowing == Narrowing::None {
                webhook.as_object_mut().unwrap().remove("matchConditions");
            }
        }
        self.0.cluster().kubectl_with_input(&["apply", "-f", "-"], &configuration.to_string()).success();
    }
}

impl Drop for WebhookOutage<'_> {
    fn drop(&mut self) {
        let gone = ["delete", "validatingwebhookconfiguration", "covenant", "--ignore-not-found"];
        let _ = self.0.cluster.kubectl(&gone);
        self.0.settle(Lab::is_admitted);
    }
}

/// A guard that restores the Tenant CRD's validation rules when it is dropped.
pub struct RulesAway<'a>(&'a Lab);

impl Drop for RulesAway<'_> {
    fn drop(&mut self) {
        let file = shipped("crds/postgresqltenants.yaml");
        let _ = self.0.cluster.kubectl(&["replace", "-f", &file]);
        self.0.settle(|lab| !lab.accepts_invalid_tenant());
    }
}
