//! What an earlier release has stored, key by key as etcd had it: today's manifests open it, and today's controller works on.

mod store;

use covenant::controlplane::ControlPlane;
use covenant::controlplane::postgresql::PostgreSql;
use serde_json::{Value, json};

use crate::controller::Controller;
use crate::dataplane::world::{instance_spec, majors, server};
use crate::support::audit::audit;
use crate::support::installation::shipped;
use crate::support::{Finished as _, OwnControlPlane, eventually};
use store::Row;

/// A control plane on the rows of a release.
struct Cluster {
    own: OwnControlPlane,
    rows: Vec<Row>,
}

impl Cluster {
    fn start(rows: &str) -> Self {
        let cluster = Self { own: OwnControlPlane::start(), rows: store::read(rows) };
        store::replace(cluster.plane(), &cluster.rows);
        for part in ["crds", "namespace", "rbac", "policies", "restarts"] {
            cluster.kubectl(&["apply", "-k", &shipped(part)]);
        }
        cluster
    }

    fn plane(&self) -> &'static ControlPlane {
        self.own.as_static()
    }

    #[track_caller]
    fn kubectl(&self, arguments: &[&str]) -> String {
        self.plane().kubectl(arguments, None).expect("kubectl runs").success()
    }

    #[track_caller]
    fn edit(&self, object: &[&str], edit: &Value) {
        self.kubectl(&[&["patch", "--type=merge", "-p", &edit.to_string()], object].concat());
    }

    /// Finds what became of every row. Returns the custom resources: each as it was stored, and as it is now.
    #[track_caller]
    fn objects(&self) -> Vec<(Value, Value)> {
        let kinds = "crd,namespaces,leases,secrets,deployments,secretcontracts,\
                     postgresqlinstances,postgresqldatabases,postgresqltenants";
        let list: Value = serde_json::from_str(&self.kubectl(&["get", kinds, "-A", "-o", "json"])).unwrap();
        let objects = list["items"].as_array().unwrap();
        let found = self.rows.iter().filter_map(|row| {
            let now = objects.iter().find(|object| row.is(object));
            let now = now.unwrap_or_else(|| panic!("{} is gone", row.key));
            Some((row.custom_resource()?, now.clone()))
        });
        found.collect()
    }

    /// Points every Instance at a server of the test: nobody may dial the addresses that were stored.
    fn point_at(&self, server: &PostgreSql) {
        let credential = json!({"username": server.administrator, "password": server.administrator_password,
            "ca.crt": server.authority});
        for (name, secret) in [("main", "main-admin"), ("spare", "spare-admin")] {
            self.edit(&["secret", secret, "-n", "covenant-system"], &json!({"stringData": credential}));
            let spec = instance_spec(secret, server.port);
            self.edit(&["postgresqlinstance", name], &json!({"spec": spec}));
        }
        let addresses = "jsonpath={.items[*].spec.endpoint.hostaddr}";
        let addresses = self.kubectl(&["get", "postgresqlinstances", "-o", addresses]);
        assert_eq!(addresses, "127.0.0.1 127.0.0.1");
    }

    /// Whether the Secret that a Tenant was given lets its application in.
    #[track_caller]
    fn logs_in(&self, tenant: &Value, server: &PostgreSql) -> bool {
        let namespace = tenant["metadata"]["namespace"].as_str().unwrap();
        let name = tenant["status"]["secretName"].as_str().expect("a Secret's name");
        let text = |key: &str| {
            let template = format!("go-template={{{{index .data {key:?} | base64decode}}}}");
            self.kubectl(&["get", "secret", name, "-n", namespace, "-o", &template])
        };
        let (user, password) = (text("username"), text("password"));
        server.psql_as(&user, &password, &text("database"), "SELECT 1").is_success()
    }
}

/// Checks what no controller may change by itself: who is bound to what, what was released, and the verdicts on contracts.
#[track_caller]
fn assert_stands(stored: &Value, now: &Value) {
    let bindings = ["/spec/tenantRef", "/status/tenantRef", "/status/databaseRef", "/status/instanceUID"];
    for field in bindings.into_iter().filter(|field| stored.pointer(field).is_some()) {
        assert_eq!(now.pointer(field), stored.pointer(field), "{field} of {now:#}");
    }
    if stored["kind"] == "SecretContract" || stored["status"]["phase"] == "Released" {
        let verdicts = |object: &Value| -> Vec<[Value; 3]> {
            let conditions = object["status"]["conditions"].as_array().into_iter().flatten();
            // That release did not have it, and it does not count in Ready.
            let conditions = conditions.filter(|one| one["type"] != "PodsCurrent");
            conditions.map(|one| ["type", "status", "reason"].map(|field| one[field].clone())).collect()
        };
        assert_eq!(verdicts(now), verdicts(stored), "{now:#}");
        assert_eq!(now["status"]["release"], stored["status"]["release"], "{now:#}");
    }
}

#[test]
fn what_597d864_stored_opens_and_works_on() {
    let cluster = Cluster::start(include_str!("597d864.jsonl"));
    for (stored, now) in cluster.objects() {
        assert_eq!(store::content(now), store::content(stored), "it is whole");
    }
    let server = server(majors()[0]);
    cluster.point_at(&server);

    // The Lease of the former leader would only be waited for.
    let arguments = ["--leader-elect=false"];
    let controller = Controller::start_as(cluster.plane(), "covenant-controller", "released", &arguments);
    let is_done = |(stored, now): &(Value, Value)| match stored["kind"].as_str() {
        Some("PostgreSQLTenant") => stored["status"]["phase"] != "Bound" || now["status"]["phase"] == "Ready",
        Some("SecretContract") => now["status"]["lastCheckedTime"] != stored["status"]["lastCheckedTime"],
        _ => true,
    };
    let objects = eventually("bound Tenants are Ready, and contracts checked again", || {
        Some(cluster.objects()).filter(|objects| objects.iter().all(is_done))
    });
    let tenants = objects
        .iter()
        .filter(|(_, now)| now["kind"] == "PostgreSQLTenant" && now["status"]["phase"] == "Ready");
    let logins: Vec<bool> = tenants.map(|(_, tenant)| cluster.logs_in(tenant, &server)).collect();
    assert_eq!(logins, [true; 3]);
    let released = "SELECT count(*) FROM pg_database WHERE datname = 'gone'";
    assert_eq!(server.psql("postgres", released).success().trim(), "0", "nobody asks for it any more");
    assert_eq!(controller.stop(), Some(0));

    // Not only as they are in the end: in every version that was written.
    for event in audit(cluster.plane()) {
        let is_ours = event.user.username.ends_with(":covenant-controller");
        assert!(!(is_ours && event.verb.starts_with("delete")), "{}", event.request_uri);
        let is_restart = event.verb == "patch" && event.request_uri.starts_with("/apis/apps/");
        assert!(!(is_ours && is_restart), "{}", event.request_uri);
        let Some(now) = event.response_object else { continue };
        let same = |(stored, _): &&(Value, Value)| stored["metadata"]["uid"] == now["metadata"]["uid"];
        if let Some((stored, _)) = objects.iter().find(same) {
            assert_stands(stored, &now);
        }
    }
}
