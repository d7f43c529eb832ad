//! Tests that the webhook rejects deleting a Database or Instance that is in use. The object then does not even start
//! terminating. All other deletions are allowed, with a warning if they leave data behind. While the webhook is down, every
//! deletion is allowed.

use covenant::controlplane::Signal;
use harness::environment::Command;
use harness::{Cluster, Finished as _, wait_until};
use serde_json::{Value, json};

use super::{WebhookCluster, database, dynamic, existing, instance, refused, start};

/// A running controller, killed on drop.
pub(super) struct Controller(&'static Cluster);

impl Drop for Controller {
    fn drop(&mut self) {
        self.0.processes().signal("controller", Signal::KILL);
        self.0.processes().wait("controller", std::time::Duration::from_secs(30)).unwrap();
    }
}

impl WebhookCluster {
    /// Starts the controller as it runs in production, with its own service account.
    pub(super) fn start_controller(&self) -> Controller {
        let kubeconfig = self.cluster.kubeconfig_of("covenant-system", "covenant-controller");
        let mut controller = Command::new(env!("CARGO_BIN_EXE_covenant-controller"));
        controller.args([
            format!("--kubeconfig={}", kubeconfig.display()),
            "--metrics-listen=127.0.0.1:0".to_owned(),
            "--leader-elect=false".to_owned(),
        ]);
        self.cluster.processes().start("controller", controller).unwrap();
        Controller(self.cluster.as_static())
    }

    fn delete(&self, arguments: &[&str]) -> covenant::controlplane::Output {
        self.cluster.kubectl(&[&["delete", "--wait=false"], arguments].concat())
    }
}

fn denied(what: &str) -> String {
    format!(
        "Error from server (Forbidden): admission webhook \"protect.database.ayatori.ddupan.top\" denied the request: {what}\n"
    )
}

const CHECK_POLICY: &str = "Check reclaimPolicy first: Retain keeps the data, and Delete drops it";

fn bound_text(database: &str) -> String {
    denied(&format!(
        "PostgreSQLDatabase \"{database}\" is bound and in use. Its reclaimPolicy is Retain, which keeps the data. First \
         delete the PostgreSQLTenant that spec.tenantRef names, and then this Database if it remains"
    ))
}

/// The real controller binds the Tenant here, so the test also checks that status and finalizer updates bypass the webhook.
#[test]
#[ignore = "slow"]
fn bound_database_is_protected_until_its_tenant_is_deleted() {
    let covenant = start();
    let shop = covenant.namespace("protected");
    let controller = covenant.start_controller();
    covenant.create(&instance("main")).success();
    let uid = covenant.created(&dynamic(&shop, "bound", "main"));
    let name = format!("tenant-{uid}");
    covenant.cluster.wait_for("pgt", &shop, "bound", |tenant| tenant["status"]["phase"] == "Bound");
    for dry_run in [&["--dry-run=server"][..], &[]] {
        let printed = refused("the Database's deletion", || {
            covenant.delete(&[&["postgresqldatabase", &name], dry_run].concat())
        });
        assert_eq!(printed, bound_text(&name));
        let printed = refused("the Instance's deletion", || {
            covenant.delete(&[&["postgresqlinstance", "main"], dry_run].concat())
        });
        let text = format!(
            "PostgreSQLInstance \"main\" is still referred to by 1 PostgreSQLDatabase (\"{name}\"). {CHECK_POLICY}. Then delete them"
        );
        assert_eq!(printed, denied(&text));
    }
    let found = covenant.cluster.get("pgdb", "", &name);
    assert_eq!(found["metadata"]["deletionTimestamp"], Value::Null, "nothing was marked");

    // Deleting a Tenant is always allowed. Here it is deleted along with its namespace.
    covenant.cluster.kubectl(&["delete", "namespace", &shop, "--wait=false"]).success();
    wait_until("the namespace is gone", || covenant.cluster.find("namespace", "", &shop).is_none());
    covenant.cluster.wait_for("pgdb", "", &name, |database| database["status"]["phase"] == "Released");
    wait_until("a released Database may be deleted", || {
        covenant.delete(&["postgresqldatabase", &name]).is_success()
    });
    wait_until("it is gone", || covenant.cluster.find("pgdb", "", &name).is_none());
    wait_until("an Instance that nothing refers to may be deleted", || {
        covenant.delete(&["postgresqlinstance", "main"]).is_success()
    });
    drop(controller);

    assert_eq!(covenant.reviews("PostgreSQLTenant", "bound"), ["create allowed"]);
    let mut of_database = covenant.reviews("PostgreSQLDatabase", &name);
    of_database.retain(|review| !review.starts_with("delete"));
    assert_eq!(of_database, ["create allowed"], "status and finalizers are never asked about");
}

#[test]
fn deletion_protection_covers_used_objects_and_fails_open() {
    let covenant = start();
    let shop = covenant.namespace("unprotected");
    let held = |mut object: Value| {
        object["metadata"]["finalizers"] = json!(["covenant.test/hold"]);
        object
    };
    covenant.create(&instance("main")).success();
    covenant.create(&instance("unused")).success();
    let uid = covenant.created(&held(database("legacy", "main", "old", "owner")));
    let longest = "d".repeat(63);
    let free = database("free", "main", &longest, "free");
    covenant.create(&free).success();
    let user = existing(&shop, "legacy", "legacy");
    covenant.create(&user).success();
    covenant.create(&dynamic(&shop, "waiting", "main")).success();

    // A Database can still be deleted if a Tenant requests it but is not bound to it yet.
    covenant.delete(&["postgresqldatabase", "legacy", "--dry-run=server"]).success();
    covenant.set_status(&user, &json!({"phase": "Bound", "databaseRef": {"name": "legacy", "uid": uid}}));
    let delete = |more: &[&str]| covenant.delete(&[&["postgresqldatabase", "legacy"], more].concat());
    // The Database has no `spec.tenantRef`, so the denial includes a kubectl command that finds the bound Tenant.
    let printed = refused("the Database's deletion", || delete(&["--dry-run=server"]));
    let found = format!(
        "kubectl get postgresqltenants.database.ayatori.ddupan.top -A --field-selector status.databaseRef.uid={uid}"
    );
    let text = bound_text("legacy").replace(
        "the PostgreSQLTenant that spec.tenantRef names",
        &format!("every PostgreSQLTenant that is bound to it ({found})"),
    );
    assert_eq!(printed, text);
    let arguments: Vec<&str> = found.split(' ').skip(1).chain(["-o", "name"]).collect();
    assert_eq!(covenant.cluster.kubectl(&arguments).success().lines().count(), 1);
    let printed = covenant.delete(&["postgresqlinstance", "main"]).failure();
    let text = "PostgreSQLInstance \"main\" is still referred to by 2 PostgreSQLDatabases (\"free\", \"legacy\") and 1 \
                PostgreSQLTenant without a database yet. Check reclaimPolicy first: Retain keeps the data, and \
                Delete drops it. Then delete them";
    assert_eq!(printed, denied(text));
    covenant.set_status(&free, &json!({"attempt": {}}));
    let set_policy =
        |policy| covenant.patch(&free, &json!({"spec": {"reclaimPolicy": policy}}), &[]).success();
    set_policy("Delete");
    let dropped = covenant.delete(&["postgresqldatabase", "free", "--dry-run=server"]);
    assert!(dropped.is_success(), "{dropped:?}");
    assert!(dropped.stderr.is_empty(), "{dropped:?}");
    set_policy("Retain");
    let kept = covenant.delete(&["postgresqldatabase", "free"]);
    let warning = format!(
        "Warning: spec.database: deleting this object does not drop the database \"{longest}\", and its password may still \
         work; to use or drop it later, see covenant explain former-uid\n"
    );
    assert!(kept.is_success(), "{kept:?}");
    assert_eq!(kept.stderr, warning, "{kept:?}");
    wait_until("the warning is logged with its rule", || {
        covenant.logged_reviews("free").iter().any(|review| review["rules"] == "database/deletion")
    });
    covenant.delete(&["postgresqlinstance", "unused"]).success();
    covenant.delete(&["postgresqltenant", "legacy", "waiting", "-n", &shop, "--dry-run=server"]).success();

    covenant.kill_webhook();
    delete(&[]).success();
    covenant.delete(&["postgresqlinstance", "main"]).success();
    let found = covenant.cluster.find("pgdb", "", "legacy").expect("its finalizer is the real guard");
    assert!(found["metadata"]["deletionTimestamp"].is_string());
    covenant.start_webhook();
    covenant.ready();
    // Deleting an object that is already terminating is allowed.
    delete(&[]).success();
}
