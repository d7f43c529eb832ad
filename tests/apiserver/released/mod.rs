//! Upgrade tests. Each loads an etcd dump from an earlier Covenant version, and checks that the current manifests and
//! controller work with those objects. A *row* is one key and value of such a dump.

mod last_tenant;
mod messages;
mod nightly;
mod restarts;
mod store;
mod upgrade;

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::api::names;
use covenant::controlplane::postgresql::PostgreSql;
use harness::audit::audit;
use harness::controller::Controller;
use harness::installation::shipped;
use harness::world::{instance_spec, majors, server};
use harness::{Cluster, ClusterGuard, Finished as _, eventually, wait_until};
use serde_json::{Value, json};

use store::Row;

/// The `data` of Secrets, keyed by `namespace/name`.
type Secrets = BTreeMap<String, Value>;

/// A control plane whose etcd was loaded with the objects that an earlier Covenant version stored.
struct StoredRelease {
    own: ClusterGuard,
    rows: Vec<Row>,
    /// The Secrets before any controller has run.
    stored_secrets: Secrets,
}

impl StoredRelease {
    fn start(rows: &str) -> Self {
        let own = ClusterGuard::take().disposable();
        let mut release = Self { own, rows: store::read(rows), stored_secrets: Secrets::new() };
        store::replace(release.cluster(), &release.rows);
        for part in ["crds", "namespace", "rbac", "policies", "restarts"] {
            release.cluster().kubectl(&["apply", "-k", &shipped(part)]).success();
        }
        release.stored_secrets = release.secrets();
        release
    }

    fn cluster(&self) -> &'static Cluster {
        self.own.as_static()
    }

    #[track_caller]
    fn edit(&self, object: &[&str], edit: &Value) {
        self.cluster()
            .kubectl(&[&["patch", "--type=merge", "-p", &edit.to_string()], object].concat())
            .success();
    }

    /// Returns two versions of each Covenant object: (from the etcd dump, from the cluster now). Panics if any object in the
    /// dump no longer exists.
    #[track_caller]
    fn objects(&self) -> Vec<(Value, Value)> {
        let kinds = "crd,namespaces,leases,secrets,deployments,replicasets,cronjobs,pods,secretcontracts,\
                     statefulsets,controllerrevisions,postgresqlinstances,postgresqldatabases,postgresqltenants";
        let list: Value =
            serde_json::from_str(&self.cluster().kubectl(&["get", kinds, "-A", "-o", "json"]).success())
                .unwrap();
        let objects = list["items"].as_array().unwrap();
        let found = self.rows.iter().filter_map(|row| {
            let now = objects.iter().find(|object| row.is(object));
            let now = now.unwrap_or_else(|| panic!("{} is gone", row.key));
            Some((row.custom_resource()?, now.clone()))
        });
        found.collect()
    }

    fn secrets(&self) -> Secrets {
        let entry = |secret: &Value| {
            let [namespace, name] =
                ["namespace", "name"].map(|key| secret["metadata"][key].as_str().unwrap());
            (format!("{namespace}/{name}"), secret["data"].clone())
        };
        self.cluster().list("secrets", "").iter().map(entry).collect()
    }

    /// Points every Instance at a local test server, so that the controller never connects to the addresses in the etcd
    /// dump.
    fn point_at(&self, servers: &[(&str, &PostgreSql)]) {
        for (name, server) in servers {
            let secret = &format!("{name}-admin");
            let credential = json!({"username": server.administrator, "password": server.administrator_password,
                "ca.crt": server.authority});
            self.edit(&["secret", secret, "-n", "covenant-system"], &json!({"stringData": credential}));
            let spec = instance_spec(secret, server.port);
            self.edit(&["postgresqlinstance", name], &json!({"spec": spec}));
        }
        let addresses = "jsonpath={.items[*].spec.endpoint.hostaddr}";
        let addresses = self.cluster().kubectl(&["get", "postgresqlinstances", "-o", addresses]).success();
        assert_eq!(addresses, vec!["127.0.0.1"; servers.len()].join(" "));
    }

    /// Loads an earlier Covenant version's SQL dump into the test's PostgreSQL server.
    ///
    /// The Instance `main` still records the system identifier of the original server. So this also annotates the Instance
    /// to accept the test server as a replacement.
    fn load(&self, dump: &str, main: &PostgreSql) {
        main.psql("postgres", &dump.replace("platform_admin", &main.administrator)).success();
        let identifier = main.psql("postgres", "SELECT system_identifier FROM pg_control_system()").success();
        let confirmed =
            json!({"metadata": {"annotations": {names::CONFIRMED_SERVER_ANNOTATION: identifier.trim()}}});
        self.edit(&["postgresqlinstance", "main"], &confirmed);
    }

    /// Asserts that the controller has not tried to change a workload, and that no contract has seen a change.
    #[track_caller]
    fn assert_nothing_was_restarted(&self) {
        for event in audit(self.cluster()) {
            let is_ours = event.user.username.ends_with(":covenant-controller");
            let is_workload = event.request_uri.starts_with("/apis/apps/");
            assert!(!(is_ours && is_workload && event.is_write_attempt()), "{}", event.request_uri);
        }
        // A restart waits for a delay, so it might not have begun yet.
        for (stored, now) in self.objects() {
            if let Some(fingerprint) = stored.pointer("/status/content/fingerprint") {
                assert_eq!(now["status"]["content"]["fingerprint"], *fingerprint, "{now:#}");
            }
        }
    }

    /// Whether `server` accepts the login in the Tenant's Secret.
    #[track_caller]
    fn logs_in(&self, tenant: &Value, server: &PostgreSql) -> bool {
        let namespace = tenant["metadata"]["namespace"].as_str().unwrap();
        let name = tenant["status"]["secretName"].as_str().expect("a Secret's name");
        let text = |key: &str| {
            let template = format!("go-template={{{{index .data {key:?} | base64decode}}}}");
            self.cluster().kubectl(&["get", "secret", name, "-n", namespace, "-o", &template]).success()
        };
        let (user, password) = (text("username"), text("password"));
        server.psql_as(&user, &password, &text("database"), "SELECT 1").is_success()
    }
}

/// Asserts that the upgrade did not change which Tenant, Database or Instance an object references. `stored` is the object
/// in the etcd dump, and `now` is the live object.
///
/// For a SecretContract or a Released Database, also compares the conditions and `status.release`.
#[track_caller]
fn assert_unchanged(stored: &Value, now: &Value) {
    let bindings = ["/spec/tenantRef", "/status/tenantRef", "/status/databaseRef", "/status/instanceUID"];
    for field in bindings.into_iter().filter(|field| stored.pointer(field).is_some()) {
        assert_eq!(now.pointer(field), stored.pointer(field), "{field} of {now:#}");
    }
    if stored["kind"] == "SecretContract" || stored["status"]["phase"] == "Released" {
        let verdicts = |object: &Value| -> Vec<[Value; 3]> {
            let conditions = object["status"]["conditions"].as_array().into_iter().flatten();
            // Ignore the PodsCurrent condition. The old Covenant version did not have it, and it does not affect Ready.
            let conditions = conditions.filter(|one| one["type"] != "PodsCurrent");
            conditions.map(|one| ["type", "status", "reason"].map(|field| one[field].clone())).collect()
        };
        assert_eq!(verdicts(now), verdicts(stored), "{now:#}");
        assert_eq!(now["status"]["release"], stored["status"]["release"], "{now:#}");
    }
}

#[test]
#[ignore = "slow"]
fn state_stored_by_597d864_loads_and_reconciles() {
    let release = StoredRelease::start(include_str!("597d864.jsonl"));
    for (stored, now) in release.objects() {
        assert_eq!(store::content(now), store::content(stored), "the current CRDs alter a stored object");
    }
    let server = server(majors()[0]);
    release.point_at(&[("main", &server), ("spare", &server)]);

    // Disable leader election, or the controller would first wait for the Lease from the etcd dump to expire.
    let arguments = ["--leader-elect=false"];
    let controller = Controller::start_as(release.cluster(), "covenant-controller", "released", &arguments);
    let is_done = |(stored, now): &(Value, Value)| match stored["kind"].as_str() {
        Some("PostgreSQLTenant") => stored["status"]["phase"] != "Bound" || now["status"]["phase"] == "Ready",
        Some("SecretContract") => now["status"]["lastCheckedTime"] != stored["status"]["lastCheckedTime"],
        _ => true,
    };
    let objects = eventually("bound Tenants are Ready, and contracts checked again", || {
        Some(release.objects()).filter(|objects| objects.iter().all(is_done))
    });
    let tenants = objects
        .iter()
        .filter(|(_, now)| now["kind"] == "PostgreSQLTenant" && now["status"]["phase"] == "Ready");
    let logins: Vec<bool> = tenants.map(|(_, tenant)| release.logs_in(tenant, &server)).collect();
    assert_eq!(logins, [true; 3]);
    let released = "SELECT count(*) FROM pg_database WHERE datname = 'gone'";
    assert_eq!(server.psql("postgres", released).success().trim(), "0", "a Released one was created");
    assert_eq!(controller.stop(), Some(0));

    // Use the audit log to check every intermediate write, not only the final state.
    for event in audit(release.cluster()) {
        let is_ours = event.user.username.ends_with(":covenant-controller");
        assert!(!(is_ours && event.verb.starts_with("delete")), "{}", event.request_uri);
        let is_restart = event.verb == "patch" && event.request_uri.starts_with("/apis/apps/");
        assert!(!(is_ours && is_restart), "{}", event.request_uri);
        let Some(now) = event.response_object else { continue };
        let same = |(stored, _): &&(Value, Value)| stored["metadata"]["uid"] == now["metadata"]["uid"];
        if let Some((stored, _)) = objects.iter().find(same) {
            assert_unchanged(stored, &now);
        }
    }
}

#[test]
fn state_stored_by_3bbf7ba_keeps_passwords_and_data() {
    let release = StoredRelease::start(include_str!("3bbf7ba.jsonl"));
    for (stored, now) in release.objects() {
        assert_eq!(store::content(now), store::content(stored), "the current CRDs alter a stored object");
    }
    // Use the newest PostgreSQL under test for `main`, because the SQL dump from version 15 may not load into an older one.
    // Stop the server `spare`, because it was unreachable when the dump was taken.
    let (main, spare) = (server(*majors().last().unwrap()), server(majors()[0]));
    spare.stop().unwrap();
    release.point_at(&[("main", &main), ("spare", &spare)]);
    release.load(include_str!("3bbf7ba.sql"), &main);
    let secrets = release.secrets();

    let arguments = ["--leader-elect=false"];
    let controller = Controller::start_as(release.cluster(), "covenant-controller", "released", &arguments);
    let ready = |object: &Value| {
        let conditions = object["status"]["conditions"].as_array()?;
        Some(conditions.iter().find(|condition| condition["type"] == "Ready")?["reason"].clone())
    };
    let is_done = |(stored, now): &(Value, Value)| {
        let is_checked = stored["kind"] != "SecretContract"
            || now["status"]["lastCheckedTime"] != stored["status"]["lastCheckedTime"];
        // The one Tenant that waited was on the unreachable server. It now has a reason that says so.
        let expected = ready(stored)
            .map(|reason| if reason == "BindingComplete" { json!("InstanceNotReady") } else { reason });
        is_checked && now["status"]["phase"] == stored["status"]["phase"] && ready(now) == expected
    };
    let port = json!(STANDARD.encode(main.port.to_string()));
    wait_until("every delivered Secret has the new port", || {
        release.secrets().values().filter(|data| data["port"] == port).count() == 8
    });
    let objects = eventually("every object has the phase and the reason that it had", || {
        Some(release.objects()).filter(|objects| objects.iter().all(is_done))
    });
    release.until_tenants_are_recorded();
    assert_eq!(controller.stop(), Some(0));

    let secrets_now = release.secrets();
    for (name, data) in &secrets {
        assert_eq!(secrets_now[name]["password"], data["password"], "{name}");
    }
    for (stored, now) in &objects {
        let bindings = ["/spec/tenantRef", "/status/tenantRef", "/status/databaseRef", "/status/instanceUID"];
        for field in bindings.into_iter().chain(["/status/release", "/status/rotation"]) {
            assert_eq!(now.pointer(field), stored.pointer(field), "{field} of {now:#}");
        }
        // Fingerprints must not change, except in the contract `checkout-database`. That contract's fingerprint includes the
        // Secret's `uri`, and the `uri` changed to the test server's port.
        if stored["metadata"]["name"] != "checkout-database" {
            let fingerprint = "/status/content/fingerprint";
            assert_eq!(now.pointer(fingerprint), stored.pointer(fingerprint), "{now:#}");
        }
        if stored["status"]["secretName"].is_string() {
            assert!(release.logs_in(now, &main), "{now:#}");
        }
        if stored["spec"]["instanceRef"]["name"] == "main" {
            let database = stored["spec"]["database"].as_str().unwrap();
            assert_eq!(main.psql(database, "TABLE marker").success().trim(), database);
        }
    }

    let _controller = Controller::start_as(release.cluster(), "covenant-controller", "opted-in", &arguments);
    let tenant = ["pgt", "invoices", "-n", "shop"];
    let opt_in =
        json!({"metadata": {"annotations": {names::ROTATE_ANNOTATION: "1"}}, "spec": {"rotation": {}}});
    release.edit(&tenant, &opt_in);
    let rotated = release
        .cluster()
        .wait_for("pgt", "shop", "invoices", |found| found["status"]["login"]["username"] == "_invoices");
    assert!(release.logs_in(&rotated, &main));
}
