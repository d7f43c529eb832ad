//! Checks that Ready rests on evidence, and scenarios that run with each credential store.

use covenant::api::names::ROTATED_AT_ANNOTATION;
use serde_json::{Value, json};

use super::backup::CREDENTIALS;
use super::{World, new_database};
use crate::lab::{DATABASE, TENANT, ready, uid};

pub fn is_ready(object: &Value) -> bool {
    ready(object).is_some_and(|(status, _)| status == "True")
}

/// Whether the Ready condition has this reason.
pub fn has_reason(object: &Value, reason: &str) -> bool {
    ready(object).is_some_and(|(_, found)| found == reason)
}

/// Whether `kubectl wait` or a GitOps tool would take the Tenant's current spec for Ready.
pub fn is_ready_for_its_generation(tenant: &Value) -> bool {
    let status = &tenant["status"];
    let generation = &tenant["metadata"]["generation"];
    status["conditions"].as_array().into_iter().flatten().any(|condition| {
        let is_current =
            condition["observedGeneration"] == *generation || status["observedGeneration"] == *generation;
        condition["type"] == "Ready" && condition["status"] == "True" && is_current
    })
}

/// The messages of all conditions.
pub fn messages(object: &Value) -> String {
    let conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions.filter_map(|condition| condition["message"].as_str()).collect::<Vec<_>>().join("\n")
}

impl World {
    /// Makes the controller check the Tenant's Database, and waits until it has reported all that follows from that.
    pub fn check_again(&self, tenant: &str) {
        let name = self.database_of(tenant);
        let limit = 20 + self.lab.get(DATABASE, &name)["metadata"]["generation"].as_u64().unwrap();
        self.lab.patch(DATABASE, &name, &json!({"spec": {"connectionLimit": limit}})).unwrap();
        self.lab.until(DATABASE, &name, "checked", |database| {
            database["status"]["observedGeneration"] == database["metadata"]["generation"]
        });
        self.lab.until_quiet();
    }

    /// Like [`Self::check_again`], first with this controller and then with a new one, which knows only the stored status.
    pub fn check_across_restart(&self, tenant: &str) {
        self.check_again(tenant);
        self.restart_controllers();
        self.check_again(tenant);
    }

    /// Leaves of a Database's status what release 0.1.4 has stored: its facts about access are only in the Ready message.
    pub fn store_status_of_0_1_4(&self, database: &str) {
        let mut conditions = self.lab.get(DATABASE, database)["status"]["conditions"].take();
        conditions.as_array_mut().unwrap().retain(|condition| condition["type"] == "Ready");
        self.lab.patch_status(DATABASE, database, &json!({"conditions": conditions, "duplicateOf": null}));
    }

    /// Asserts that the status and reason of Ready have not changed since the Tenant was `first`.
    #[track_caller]
    pub fn assert_ready_unchanged(&self, first: &Value) {
        for version in self.lab.versions_since(first) {
            assert_eq!(
                ready(&version),
                ready(first),
                "{}: {:#}",
                first["metadata"]["name"],
                version["status"]
            );
        }
    }

    /// Asserts that no version since `first` was Ready for its generation.
    #[track_caller]
    pub fn assert_never_ready(&self, first: &Value) {
        for version in self.lab.versions_since(first) {
            assert!(!is_ready_for_its_generation(&version), "{:#}", version["status"]);
        }
    }

    /// Waits until the Tenant is Ready for its generation, and asserts that its Secret works. Returns the Secret's data.
    #[track_caller]
    pub fn until_usable(&self, tenant: &str) -> Value {
        self.lab.until(TENANT, tenant, "Ready for its generation", is_ready_for_its_generation);
        let secret = self.secret(tenant);
        assert!(self.logs_in(&secret));
        secret
    }

    #[track_caller]
    pub fn assert_login_replaced(&self, tenant: &str, old: &Value) {
        assert!(self.logs_in(&self.secret(tenant)), "the Secret does not work");
        assert!(!self.logs_in(old), "the old password works");
    }

    pub fn set_admin_secret(&self, password: &str, authorities: &str) {
        let data =
            json!({"username": self.server.administrator, "password": password, "ca.crt": authorities});
        self.admin_secret("main", &data);
    }

    pub fn repair_admin_secret(&self) {
        self.set_admin_secret(&self.server.administrator_password, &self.server.authority);
    }
}

/// A credential store that a test can break.
pub trait Store {
    /// A word of the error that Covenant gets from the broken store.
    const ERROR: &str;

    /// Makes the Tenant's stored credential unreadable.
    fn fail(&self, tenant: &str);

    fn recover(&self, tenant: &str);
}

/// The Secrets in `covenant-credentials`.
impl Store for World {
    const ERROR: &str = ROTATED_AT_ANNOTATION;

    fn fail(&self, tenant: &str) {
        set_time_of_change(self, tenant, "unreadable");
    }

    fn recover(&self, tenant: &str) {
        set_time_of_change(self, tenant, "2026-01-01T00:00:00Z");
    }
}

pub fn set_time_of_change(world: &World, tenant: &str, time: &str) {
    let name = uid(&world.lab.get(DATABASE, &world.database_of(tenant)));
    let edit = json!({"metadata": {"annotations": {ROTATED_AT_ANNOTATION: time}}});
    world.lab.cluster().patch("secret", CREDENTIALS, &name, &edit);
}

/// Adds a key to `delivery` of the Tenant `shop` while an outage with this `error` keeps it from the Secret.
pub fn assert_edit_waits(world: &World, error: &str, recover: impl FnOnce()) {
    let edit = json!({"spec": {"delivery": {"keys": {"DB_HOST": "${host}"}}}});
    let edited = world.lab.patch(TENANT, "shop", &edit).unwrap();
    world.check_across_restart("shop");
    assert!(world.secret("shop")["DB_HOST"].is_null(), "the outage does not keep the key from the Secret");
    world.assert_never_ready(&edited);
    assert_eq!(world.status_of_shop_within("1s").code, 1);
    world.lab.until(TENANT, "shop", "says why", |tenant| messages(tenant).contains(error));

    recover();
    assert_eq!(world.until_usable("shop")["DB_HOST"], "localhost");
}

pub fn assert_edit_waits_for_the_store<S: Store>(world: &World, store: &S) {
    world.tenant("shop", &new_database());
    store.fail("shop");
    assert_edit_waits(world, S::ERROR, || store.recover("shop"));
}

pub fn assert_lost_database_stays_reported(world: &World, store: &impl Store) {
    world.tenant("lost", &new_database());
    world.sql("postgres", "DROP DATABASE lost WITH (FORCE)");
    assert_reason_outlasts_outages(world, store, "lost", "DatabaseLost");
    world.sql("postgres", "CREATE DATABASE lost OWNER lost");
    world.until_usable("lost");
}

pub fn assert_refused_password_stays_reported(world: &World, store: &impl Store) {
    world.tenant("refused", &new_database());
    world.sql("postgres", "ALTER ROLE refused PASSWORD 'other'");
    assert_reason_outlasts_outages(world, store, "refused", "CredentialRefused");
    world.annotate(TENANT, "refused", "revoke", "1");
    world.until_usable("refused");
}

/// Lets the store fail, then the server too, and brings them back in the same order.
pub fn assert_reason_outlasts_outages(world: &World, store: &impl Store, tenant: &str, reason: &str) {
    world.check_again(tenant);
    let reported = world.lab.until_reason(TENANT, tenant, reason);
    store.fail(tenant);
    world.check_across_restart(tenant);
    world.assert_ready_unchanged(&reported);

    world.server.stop().unwrap();
    world.check_again(tenant);
    store.recover(tenant);
    world.check_across_restart(tenant);
    world.server.restart().unwrap();
    world.check_again(tenant);
    world.assert_ready_unchanged(&reported);
}
