//! `covenant status` on Tenants and Databases.

use covenant::cluster::fence::Fence;
use covenant::cluster::lease::Election;
use covenant::process::health::Checks;
use harness::Finished as _;
use harness::lab::{DATABASE, TENANT};
use harness::program::Run;
use harness::world::{World, guest_of, new_database};
use serde_json::json;

use super::user::User;

#[track_caller]
#[expect(clippy::print_stdout, reason = "shown when it fails")]
fn assert_says(run: &Run, code: i32, parts: &[&str]) {
    let output = format!("{}{}", run.out, run.err);
    println!("{output}");
    assert_eq!(run.code, code);
    for part in parts {
        assert!(output.contains(part), "no {part:?} in the output");
    }
}

#[test]
fn status_describes_a_database_until_it_is_dropped() {
    let world = World::new("describe");
    let lab = &world.lab;
    let namespace = &lab.namespace;
    let [team, admin] = ["edit", "covenant-resource-admin"].map(|role| User::new(&world, role));
    team.run(&format!("status pgt -n {namespace}"), 0, "no objects");
    team.run(&format!("status pgt -n {namespace} --wait 1m"), 1, "nothing to wait for");
    let mut spec = new_database();
    spec["rotation"] = json!({"every": "730h"});
    world.tenant("shop", &spec);
    let database = world.database_of("shop");
    let tenant = format!("pgt/shop -n {namespace}");
    team.run(&format!("rotate {tenant}"), 0, "The old role");

    let login = "  User: _shop\n  Secret: main-shop-postgresql\n  Reclaim policy: ";
    let own = team.output(&format!("status {tenant}"));
    assert_says(&own, 0, &["  Server: main\n  Database: shop\n", login, "Next rotation: in 30d (20"]);
    assert_says(&own, 0, &["Retain (deleting the Tenant keeps the data)"]);
    own.assert_stdout_lacks("age: unknown")
        .assert_stdout_lacks(world.secret("shop")["password"].as_str().unwrap());
    let details = team.output(&format!("status {tenant} -o json")).json()["results"][0]["details"].take();
    let secret = lab.cluster().get("secret", namespace, "main-shop-postgresql");
    assert_eq!(details["passwordTime"], secret["metadata"]["annotations"]["secrets.codepop.tech/rotated-at"]);
    assert_says(
        &team.output(&format!("status -n {namespace}")),
        1,
        &["covenant status pgt ", "covenant-contract-viewer"],
    );

    let server = format!("Server: main (localhost:{})", world.server.port);
    let described = admin.output("status pgdb/shop");
    assert_says(&described, 0, &[&database, &server, login, "Normal "]);
    described.assert_stdout_lacks("age: unknown");
    let address = format!("  Address: localhost:{}\n  PostgreSQL version: 1", world.server.port);
    admin.run("status pgi/main", 0, &address);
    let row = format!("\nshop      main    {namespace}/shop  Bound   ");
    assert_says(&admin.output("status -A"), 0, &[&row, &format!("  {database}\n")]);
    admin.run(
        "revoke pgdb/shop --yes",
        2,
        &format!("if you mean that database, write pgdb/{database} in its place"),
    );
    admin.run("revoke pgdb/shoop --yes", 2, "there is no PostgreSQLDatabase shoop");
    let refusal = team.output(&format!("-n {namespace} status pgi"));
    assert_says(&refusal, 2, &["ask the platform team"]);
    assert!(!refusal.err.contains("ClusterRole"));
    admin.run(&format!("revoke {tenant} --yes"), 2, &format!("covenant revoke pgdb/{database}"));
    let namesake = json!({"instanceRef": {"name": "other"}, "database": "shop", "loginRole": "shop", "source": "Provision"});
    lab.create(DATABASE, "namesake", &namesake);
    admin.run("status pgdb/shop", 2, "2 PostgreSQLDatabases have");

    world.release("shop");
    let released = admin.output(&format!("status pgdb/{database}"));
    assert_says(&released, 1, &["User: shop or _shop\n  Reclaim policy: Retain\n"]);
    let (_, advice) = released.out.split_once("to drop its data").unwrap();
    lab.run_command(advice.lines().find(|line| line.contains("covenant drop")).unwrap());
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

#[test]
#[ignore = "slow"]
fn status_fails_without_a_controller_and_waiting_fails_with_a_failed_grant() {
    const LEASE: &str = "covenant-controller";
    const LONG_AGO: &str = "2020-01-01T00:00:00.000000Z";
    let world = World::new("evidence");
    let lab = &world.lab;
    let cluster = lab.cluster();
    let team = User::new(&world, "covenant-tenant-viewer");
    world.tenant("shop", &new_database());
    let status = format!("status pgt/shop -n {}", lab.namespace);

    // Covenant can be installed in any namespace. The usual one outranks the other's fresh Lease.
    for namespace in [lab.namespace.as_str(), "covenant-system"] {
        let renew = || {
            lab.block_on(async {
                let client =
                    covenant::cluster::client::connect(Some(cluster.kubeconfig()), "test").await.unwrap();
                Election::new(client, namespace, "leader", Fence::open())
                    .acquire(&Checks::new().register("lease", "none"))
                    .await;
            });
        };
        renew();
        // The controller's clock is wrong.
        let path = format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{LEASE}");
        let skewed = json!({"spec": {"renewTime": LONG_AGO}});
        cluster.patch_path(&format!("{path}?fieldManager={LEASE}"), &skewed).success("a renewal");
        team.run(&status, 0, "is Ready");

        renew();
        let mut writes = cluster.get("lease", namespace, LEASE)["metadata"]["managedFields"].take();
        writes[0]["time"] = json!(LONG_AGO);
        // The API server ignores a write that changes only such a time.
        let metadata = json!({"managedFields": writes, "labels": {"aged": "yes"}});
        cluster.patch("lease", namespace, LEASE, &json!({"metadata": metadata}));
        team.run(&status, 1, &format!("no controller has been active in the namespace {namespace} for"));
        let waiting = team.start(&format!("{status} --wait 2m")).until_it_says("no controller is running");
        renew();
        waiting.finish(0, "is Ready");
    }
    let others = json!({"group": "coordination.k8s.io", "resource": "leases", "verb": "list"});
    assert!(
        !cluster.allows(&format!("system:serviceaccount:{}:covenant-tenant-viewer", lab.namespace), &others)
    );

    world.sql("shop", "GRANT CREATE ON SCHEMA public TO PUBLIC");
    for namespace in [lab.namespace.as_str(), "covenant-system"] {
        lab.cluster().kubectl(&["delete", "lease", LEASE, "-n", namespace]).success();
    }
    lab.create(TENANT, "guest", &guest_of("shop"));
    let grant = json!({"tenantRef": {"namespace": lab.namespace, "name": "guest"}, "access": "ReadOnly"});
    world.patch_spec(TENANT, "shop", &json!({"grants": [grant]}));
    // The grants are written before `observedGeneration`, which the command would otherwise name as what it waits for.
    lab.until(TENANT, "shop", "a failed grant", |shop| {
        shop["status"]["grants"][0]["reason"] == "PublicCanCreate"
            && shop["status"]["observedGeneration"] == shop["metadata"]["generation"]
    });
    team.run(&format!("{status} --wait 0s"), 1, "timed out: the grant of");
}

#[test]
#[ignore = "slow"]
fn a_wait_needs_to_list_tenants_only_for_the_secret_of_one() {
    let world = World::new("wait-permission");
    let (cluster, namespace) = (world.lab.cluster(), &world.lab.namespace);
    world.tenant("shop", &new_database());
    cluster.create(
        &json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "mail", "namespace": namespace}}),
    );
    for (name, secret) in [("shop", "main-shop-postgresql"), ("mail", "mail")] {
        cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": name, "namespace": namespace}, "spec": {"secretRef": {"name": secret}}}));
    }
    let rules = json!([
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]},
        {"apiGroups": ["secrets.codepop.tech"], "resources": ["secretcontracts"], "verbs": ["get"]},
        {"apiGroups": [super::user::GROUP], "resources": ["postgresqltenants"], "verbs": ["get"]},
    ]);
    cluster.create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": "pipeline"}, "rules": rules}));
    let pipeline = User::new(&world, "pipeline");

    pipeline.run(&format!("status sctr/shop -n {namespace} --wait 5m"), 2, "may not list postgresqltenants");

    // No controller evaluates contracts here, so this wait gets as far as its limit.
    pipeline.run(&format!("status sctr/mail -n {namespace} --wait 0s"), 1, "timed out: SecretContract");
    User::new(&world, "edit").run(&format!("status pgt/shop -n {namespace} --wait 1m"), 0, "is Ready");
}
