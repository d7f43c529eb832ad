//! Upgrades from an entry that does not record who got the password last. Writing that record makes a new KV version.

use harness::Finished as _;
use harness::contracts::contract;
use harness::controller::Controller;
use harness::installation::shipped;
use harness::lab::{DATABASE, TENANT};
use harness::wait_until;
use harness::world::new_database;
use serde_json::{Value, json};

use super::proxy::VaultProxy;
use super::{DELIVERED, Platform};

impl Platform {
    fn entry_path(&self) -> String {
        format!("secret/data/covenant/{}", self.database_uid("shop"))
    }

    fn rotation_state(&self) -> Value {
        let entry = self.vault.get(&self.entry_path());
        serde_json::from_str(entry["data"]["rotation-state"].as_str().unwrap_or("{}")).unwrap()
    }

    fn is_tenant_recorded(&self) -> bool {
        self.rotation_state()["lastTenant"]["named"] == format!("{}/shop", self.world.lab.namespace)
    }

    /// Leaves of the entry what release 0.2.0 stores for a new database. Returns the KV version of that.
    fn store_entry_of_0_2_0(&self) -> u64 {
        assert!(self.is_tenant_recorded());
        let mut data = self.vault.get(&self.entry_path())["data"].take();
        data.as_object_mut().unwrap().remove("rotation-state");
        self.vault.post(&self.entry_path(), &json!({"data": data}))["data"]["version"].as_u64().unwrap()
    }

    /// Creates the Deployment `web`, and a contract that restarts it when the Tenant's password changes.
    fn deploy_application(&self) {
        let (cluster, namespace) = (self.world.lab.cluster(), &self.world.lab.namespace);
        cluster.kubectl(&["apply", "-k", &shipped("restarts")]).success();
        let container =
            json!({"name": "web", "image": "web", "envFrom": [{"secretRef": {"name": DELIVERED}}]});
        let labels = json!({"app": "web"});
        cluster.create(&json!({"apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"name": "web", "namespace": namespace},
            "spec": {"selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}}}));

        let spec = json!({"secretRef": {"name": DELIVERED}, "requiredKeys": [{"name": "password"}],
            "rotation": {"restartOnChange": true},
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]});
        cluster.apply_text(&contract(namespace, "web", &spec));
    }

    /// Starts the controller as a process, which also evaluates contracts.
    fn start_controller(&self, name: &str) -> Controller {
        let flags = self.vault.flags(&["--leader-elect=false", "--restart-delay=1s"]);
        let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
        Controller::start_as(self.world.lab.cluster(), "covenant-controller", name, &flags)
    }

    /// The contract's fingerprint, once it has seen the Secret as it is now.
    fn fingerprint(&self, label: &str) -> Value {
        let (cluster, namespace) = (self.world.lab.cluster(), &self.world.lab.namespace);
        cluster.patch("secret", namespace, DELIVERED, &json!({"metadata": {"labels": {"touched": label}}}));
        let mut contract = cluster.wait_for("sctr", namespace, "web", |contract| {
            let version = self.object("secret", DELIVERED)["metadata"]["resourceVersion"].take();
            contract["status"]["observedSecret"]["resourceVersion"] == version
                && contract["status"]["content"]["fingerprint"].is_string()
        });
        contract["status"]["content"]["fingerprint"].take()
    }
}

#[test]
#[ignore = "slow"]
fn the_record_of_the_last_tenant_restarts_nothing() {
    let platform = Platform::new("bao-upgrade");
    let (world, _operator) = (&platform.world, platform.operator());
    world.tenant("shop", &new_database());
    world.kill();
    platform.deploy_application();
    let controller = platform.start_controller("before");
    let fingerprint = platform.fingerprint("before");
    assert_eq!(controller.stop(), Some(0));
    let released = platform.store_entry_of_0_2_0();
    let (secret, tenant) = (platform.object("secret", DELIVERED), world.lab.get(TENANT, "shop"));

    let _controller = platform.start_controller("upgraded");
    wait_until("the Tenant is recorded", || platform.is_tenant_recorded());
    world.lab.cluster().wait_for("externalsecret", &world.lab.namespace, DELIVERED, |external| {
        external["spec"]["data"][0]["remoteRef"]["version"].as_str() == Some(&(released + 1).to_string())
    });
    world.assert_ready_unchanged(&tenant);
    // The label shows when the operator has synced from that version.
    world.patch_spec(TENANT, "shop", &json!({"delivery": {"labels": {"synced": "again"}}}));
    world.until_usable("shop");

    let now = platform.object("secret", DELIVERED);
    assert_eq!(now["metadata"]["labels"]["synced"], "again");
    assert_eq!(now["metadata"]["uid"], secret["metadata"]["uid"]);
    assert!(now["data"] == secret["data"], "the Secret has changed");
    assert_eq!(platform.fingerprint("upgraded"), fingerprint);
    assert_eq!(platform.object("deployment", "web")["metadata"]["generation"], 1);
    assert_eq!(platform.vault.get(&platform.entry_path())["metadata"]["version"], released + 1);

    // The contract would have noticed a change.
    world.rotate_through_database("shop", "1");
    assert_ne!(platform.fingerprint("rotated"), fingerprint);
}

#[test]
#[ignore = "slow"]
fn an_upgrade_goes_on_if_the_store_refuses_the_record() {
    let platform = Platform::new("bao-read-only");
    let (world, vault, _operator) = (&platform.world, &platform.vault, platform.operator());
    let login = world.tenant("shop", &new_database());
    let database = world.database_of("shop");
    world.lab.until_idle();
    world.kill();
    platform.store_entry_of_0_2_0();
    let before = [world.lab.get(TENANT, "shop"), world.lab.get(DATABASE, &database)];
    vault.policy("covenant-controller", r#"path "secret/data/covenant/*" { capabilities = ["read"] }"#);

    let (proxy, logged) = (VaultProxy::start(vault), world.server.log().len());
    world.restart_with(vault.flags(&[&proxy.flag]));
    wait_until("the write is refused", || proxy.count("/v1/secret/") > proxy.count("GET /v1/secret/"));
    wait_until("the login is tested", || {
        world.server.log().split_at(logged).1.contains("user=shop database=shop ")
    });
    world.lab.until_idle();

    for object in &before {
        world.assert_ready_unchanged(object);
    }
    assert!(!platform.is_tenant_recorded());

    // The work that comes after the record is done too.
    world.patch_spec(TENANT, "shop", &json!({"extensions": ["citext"]}));
    assert!(world.until_usable("shop") == login, "the Secret has changed");
    assert_eq!(world.lab.get(TENANT, "shop")["status"]["installedExtensions"], json!(["citext"]));

    let policy = std::fs::read_to_string(shipped("openbao/controller.hcl")).unwrap();
    vault.policy("covenant-controller", &policy);
    world.restart_controllers();
    wait_until("the Tenant is recorded", || platform.is_tenant_recorded());
    assert!(world.until_usable("shop") == login, "the Secret has changed");
}
