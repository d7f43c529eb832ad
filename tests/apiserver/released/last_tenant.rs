//! Upgrades from releases whose stored credentials do not record who got the password last.

use covenant::controlplane::postgresql::PostgreSql;
use harness::audit::audit;
use harness::controller::Controller;
use harness::lab::{DATABASE, GROUP, TENANT, uid};
use harness::world::evidence::has_reason;
use harness::{Finished as _, wait_until, wait_until_or};
use serde_json::{Value, json};

use super::StoredRelease;
use super::upgrade::{assert_no_ready_has_changed, login_in, reads, upgraded};

impl StoredRelease {
    pub(super) fn start_controller(&self, name: &str) -> Controller {
        Controller::start_as(self.cluster(), "covenant-controller", name, &["--leader-elect=false"])
    }

    /// The PostgreSQLDatabase for the database with this name on the server.
    pub(super) fn database(&self, name: &str) -> Value {
        let mut databases = self.cluster().list("pgdb", "").into_iter();
        databases.find(|database| database["spec"]["database"] == name).expect("a Database")
    }

    /// Creates a Tenant in `shop` that names this Database.
    pub(super) fn ask_for(&self, tenant: &str, database: &Value) {
        self.cluster().create(&json!({"apiVersion": database["apiVersion"], "kind": TENANT,
            "metadata": {"name": tenant, "namespace": "shop"},
            "spec": {"databaseRef": {"name": database["metadata"]["name"]}}}));
    }

    #[track_caller]
    pub(super) fn until_ready(&self, tenant: &str) {
        self.cluster().wait_for("pgt", "shop", tenant, |found| has_reason(found, "Ready"));
    }

    /// The Tenants that have a Secret, although the record of their Database does not name them.
    pub(super) fn unrecorded_tenants(&self) -> Vec<String> {
        let credentials = self.cluster().list("secrets", "covenant-credentials");
        let databases = self.cluster().list("pgdb", "");
        let unrecorded = |tenant: &Value| {
            let [namespace, name] =
                ["namespace", "name"].map(|key| tenant["metadata"][key].as_str().unwrap());
            let name = format!("{namespace}/{name}");
            let database = databases.iter().find(|it| it["spec"]["tenantRef"]["uid"] == uid(tenant))?;
            let is_recorded = if database["spec"]["source"] == "Import" {
                database["metadata"]["annotations"][format!("{GROUP}/last-tenant")]
                    == format!("{name}/{}", uid(tenant))
            } else {
                let credential = credentials.iter().find(|it| it["metadata"]["name"] == uid(database))?;
                let state = credential["metadata"]["annotations"][format!("{GROUP}/rotation-state")].as_str();
                let state: Value = serde_json::from_str(state.unwrap_or("{}")).unwrap();
                state["lastTenant"]["named"] == name
            };
            (!is_recorded).then_some(name)
        };

        let tenants = self.cluster().list("pgt", "");
        tenants
            .iter()
            .filter(|tenant| tenant["status"]["binding"].is_object())
            .filter_map(unrecorded)
            .collect()
    }

    #[track_caller]
    pub(super) fn until_tenants_are_recorded(&self) {
        wait_until_or(
            "each record names its Tenant",
            || self.unrecorded_tenants().is_empty(),
            || format!("; not {:?}", self.unrecorded_tenants()),
        );
    }

    /// Whether the login that the release has revoked last reads this database.
    fn revoked_login_reads(&self, name: &str, main: &PostgreSql) -> bool {
        let stored = &self.stored_secrets[&format!("covenant-credentials/{}", uid(&self.database(name)))];
        let login = json!({"username": stored["revoked-username"], "password": stored["revoked-password"]});
        reads(main, &login_in(&login), name)
    }

    /// Asserts that no version of these Databases has had a Tenant since the upgrade.
    pub(super) fn assert_never_bound(&self, names: &[&str]) {
        let written = audit(self.cluster()).into_iter().filter_map(|event| event.response_object);
        for database in written.filter(|object| object["kind"] == DATABASE) {
            let is_closed = names.iter().any(|name| database["spec"]["database"] == *name);
            assert!(!is_closed || database["spec"]["tenantRef"].is_null(), "{database:#}");
        }
    }
}

/// The state is that of 960c27c1, and three more Databases:
///
/// - `held` is re-opened, but the role `held_reports` can connect. The Tenant `waiting` names it.
/// - `reserved` is re-opened for `shop/chosen`.
/// - `gone` is Released and revoked.
#[test]
#[ignore = "slow"]
fn state_stored_by_01e260e9_keeps_its_hold_its_reservation_and_its_revocation() {
    let (release, main) = upgraded(include_str!("01e260e9.jsonl"), include_str!("01e260e9.sql"));
    let cluster = release.cluster();
    release.ask_for("intruder", &release.database("reserved"));

    let logged = main.log().len();
    let controller = release.start_controller("closed");
    wait_until("the unbound Databases are checked", || {
        let log = main.log().split_off(logged);
        ["held", "reserved"].iter().all(|name| log.contains(&format!("user={name} database={name} ")))
    });
    cluster.wait_for("pgt", "shop", "intruder", |tenant| has_reason(tenant, "NotAvailable"));
    release.ask_for("chosen", &release.database("reserved"));
    release.until_ready("chosen");

    assert!(reads(&main, &release.delivered("chosen"), "reserved"));
    assert!(has_reason(&release.database("held"), "FormerAccessRemains"));
    assert_eq!(release.database("gone")["status"]["formerPassword"], "Revoked");
    for name in ["held", "reserved", "gone"] {
        assert!(!release.revoked_login_reads(name, &main), "{name}");
    }
    release.assert_never_bound(&["held", "halfway"]);
    assert_no_ready_has_changed(&release);

    // The next leader checks at once, instead of within a minute.
    assert_eq!(controller.stop(), Some(0));
    main.psql("postgres", "REVOKE CONNECT ON DATABASE held FROM held_reports").success();
    let _controller = release.start_controller("opened-again");
    release.until_ready("waiting");
    assert!(reads(&main, &release.delivered("waiting"), "held"));
}
