//! Checks that Ready has evidence: the Secret fits the generation that is Ready, and no fault makes a Tenant Ready.

use harness::lab::{TENANT, ready, uid};
use harness::world::evidence::is_ready_for_its_generation;
use serde_json::Value;

use super::run::Run;
use super::state::Stage;
use super::steps::{Action, Damage, Name, Outage, Step};

impl Run<'_> {
    /// Asserts that the Secret has what the spec asks for, as soon as a generation is reported as Ready. Only the test edits
    /// the spec, so the Secret that is read here cannot be for a later one.
    pub fn check_secret_fits(&mut self, tenant: &Value) {
        let generation = tenant["metadata"]["generation"].as_u64().unwrap();
        let is_ours = tenant["metadata"]["namespace"] == self.world.lab.namespace.as_str();
        if !is_ours
            || !is_ready_for_its_generation(tenant)
            || !self.compared.insert((uid(tenant), generation))
        {
            return;
        }
        // Covenant may not have seen the deletion of a Secret yet. `waiting` checks that it withdraws Ready then.
        let name = tenant["status"]["secretName"].as_str().expect("a Secret's name");
        let Some(secret) = self.clients.secret(name) else { return };
        let data = secret.data.unwrap_or_default();
        let labels = secret.metadata.labels.unwrap_or_default();
        let text = |key: &str| data.get(key).map(|value| String::from_utf8_lossy(&value.0).into_owned());
        let expect = |what: &str, found: Option<String>, wanted: &str| {
            assert_eq!(
                found.as_deref(),
                Some(wanted),
                "Ready means that the Secret fits the spec: {what} of {name:?} in generation {generation}"
            );
        };

        let delivery = &tenant["spec"]["delivery"];
        let database = delivery["database"].as_str().or(tenant["status"]["database"].as_str());
        expect("database", text("database"), database.expect("a database"));
        for (key, template) in delivery["keys"].as_object().into_iter().flatten() {
            expect(key, text(key), &template.as_str().unwrap().replace("${host}", "localhost"));
        }
        // This damage removes the labels, perhaps just after the report.
        if self.state[Name::Shop].damage != Some(Damage::SecretTaken) {
            for (key, value) in delivery["labels"].as_object().into_iter().flatten() {
                expect(key, labels.get(key).cloned(), value.as_str().unwrap());
            }
        }
    }

    /// Asserts that a Tenant that has become Ready during `step` can be used. A fault can only take evidence away, so it
    /// must never have that effect.
    pub fn check_ready_after(&mut self, step: Step) {
        for name in Name::ALL {
            let before = self[name].not_ready.take();
            if self.state[name].stage != Stage::Bound {
                continue;
            }
            let Some(tenant) = self.world.lab.find(TENANT, self[name].tenant()) else { continue };
            self.check_secret_fits(&tenant);
            let Some((status, reason)) = ready(&tenant) else { continue };
            if status != "True" {
                self[name].not_ready = Some((uid(&tenant), reason));
            } else if let Some((_, reason)) = before.filter(|(earlier, _)| *earlier == uid(&tenant))
                && !self.may_have_broken_since(name, step, &reason)
                && let Some(cause) = self.why_unusable(name)
            {
                panic!("A fault never makes a Tenant Ready: {name:?} was {reason} and is Ready, but {cause}");
            }
        }
    }

    /// Whether the Tenant may have become Ready with good cause, although it cannot be used now.
    fn may_have_broken_since(&self, name: Name, step: Step, former_reason: &str) -> bool {
        let is_damaged_now = matches!(step, Step::On(_, Action::Suffer(_) | Action::DeleteSecret));
        let is_password_changing = self[name].owed.iter().any(|owed| !owed.has_overlap());
        // Only a login shows this damage, and Covenant may not have tried one yet.
        let is_hidden =
            matches!(self.state[name].damage, Some(Damage::PasswordChanged | Damage::LoginDisabled));
        is_damaged_now || is_password_changing || (is_hidden && former_reason != "CredentialRefused")
    }

    fn why_unusable(&mut self, name: Name) -> Option<String> {
        let damage = self.state[name].damage;
        let is_server_stopped = self.state.outage == Some(Outage::Server);
        if matches!(damage, Some(Damage::SecretTaken | Damage::ObjectDeleted))
            || (is_server_stopped && damage.is_some_and(Damage::breaks_login))
        {
            return Some(format!("nothing has repaired {damage:?}"));
        }
        if is_server_stopped {
            return None;
        }
        self.use_database(name).err().map(|missing| format!("not: {missing}"))
    }
}
