//! What the commands and messages say before an administrator takes a step that is hard to undo.

use harness::lab::{DATABASE, TENANT};
use harness::world::{World, new_database};
use serde_json::json;

use super::user::{GROUP, User};

const DROP: &str = "The data will be dropped";

fn set_policy_delete(world: &World, database: &str) {
    world.lab.set_reclaim_policy(database, "Delete");
    world.lab.until(TENANT, "shop", "the policy is Delete", |it| it["status"]["reclaimPolicy"] == "Delete");
}

#[test]
#[ignore = "slow"]
fn a_hand_back_names_the_tenant_that_waits_for_a_move() {
    let world = World::new("comes-back");
    let lab = &world.lab;
    let admin = User::new(&world, "covenant-resource-admin");
    world.tenant("shop", &new_database());
    let database = world.release("shop");
    // The recipient names the Database too, and is no rival of itself.
    lab.tenant_for("shop", &database);
    let dry_run = format!("hand-back pgdb/{database} --dry-run");
    let alone = admin.output(&dry_run);
    alone.assert_code(0).assert_stdout_lacks("also waiting");

    lab.tenant_for("moved", &database);
    let named = format!("will not get it: PostgreSQLTenant {}/moved. If", lab.namespace);
    admin.run(&dry_run, 0, &named);
    admin.run("hand-back --all --dry-run", 0, &named);
    admin.run(&format!("hand-back pgdb/{database}"), 2, &named);

    lab.cluster().create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": "without-list"},
        "rules": [{"apiGroups": [GROUP], "resources": ["*"], "verbs": ["get", "patch", "reopen"]}]}));
    let unlisted = User::new(&world, "without-list").output(&dry_run);
    assert_eq!((unlisted.code, unlisted.out), (0, alone.out), "{}", unlisted.err);
}

#[test]
#[ignore = "slow"]
fn status_warns_of_a_drop_by_the_database_while_the_controller_is_down() {
    let world = World::new("abandoned");
    let lab = &world.lab;
    let [team, admin] =
        ["covenant-tenant-viewer", "covenant-resource-admin"].map(|role| User::new(&world, role));
    let database = world.provision_database("shop");
    set_policy_delete(&world, &database);
    let blog_database = world.provision_database("blog");
    lab.until(TENANT, "blog", "the policy is Retain", |blog| blog["status"]["reclaimPolicy"] == "Retain");
    assert!(!admin.output("status pgdb").out.contains(DROP), "the policy alone is no reason to warn");
    world.kill();
    lab.delete(TENANT, "shop");
    let warns = |user: &User| {
        let report = user.output(&format!("status pgt/shop -n {}", lab.namespace)).out;
        assert!(report.contains("the deletion has been waiting for the controller"), "{report}");
        assert!(report.contains(DROP) || !report.contains("drops the data"), "{report}");
        report.contains(DROP)
    };
    let database_warns = || admin.output(&format!("status pgdb/{database}")).out.contains(DROP);
    assert!(warns(&admin));
    assert!(database_warns());
    admin.run("status pgdb", 1, DROP);

    lab.set_reclaim_policy(&database, "Retain");
    assert!(!warns(&admin));
    assert!(!database_warns());
    lab.set_reclaim_policy(&database, "Delete");

    world.annotate(DATABASE, &database, "abandon", "true");
    assert!(!warns(&admin));
    assert!(!database_warns());
    assert!(warns(&team), "without the Database, the warning must stay");

    // A controller, here of an earlier release, may have stored the warning before it went down.
    let generation = lab.get(TENANT, "shop")["metadata"]["generation"].clone();
    let condition = |type_: &str, status: &str, reason: &str| {
        json!({"type": type_, "status": status, "reason": reason, "observedGeneration": generation,
            "message": format!("{DROP}; if the deletion was a mistake, follow docs/postgresql-change.md#undo-a-deletion at once. It waits."),
            "lastTransitionTime": "2026-01-01T00:00:00Z"})
    };
    lab.patch_status(TENANT, "shop", &json!({"conditions": [condition("Ready", "False", "Releasing")]}));
    assert!(!warns(&admin));
    assert!(warns(&team));

    // Once the drop has begun, the annotation may have come too late.
    lab.patch_status(
        DATABASE,
        &database,
        &json!({"conditions": [condition("DropStarted", "True", "Deleting")]}),
    );
    assert!(warns(&admin));

    // The reverse: the Tenant's status still says Retain, so only its Database shows the drop.
    world.lab.set_reclaim_policy(&blog_database, "Delete");
    let finalizers = [covenant::api::names::TENANT_FINALIZER, "example.com/hold"];
    lab.patch(TENANT, "blog", &json!({"metadata": {"finalizers": finalizers}})).unwrap();
    lab.delete(TENANT, "blog");
    assert_eq!(lab.get(TENANT, "blog")["status"]["reclaimPolicy"], "Retain");
    let report = admin.output(&format!("status pgt/blog -n {}", lab.namespace)).out;
    assert!(report.contains(DROP), "{report}");
    let report = team.output(&format!("status pgt/blog -n {}", lab.namespace)).out;
    assert!(report.contains("the reclaim policy may be outdated"), "{report}");
    assert!(!report.contains(DROP), "{report}");
    assert!(!report.contains("keeps the data"), "{report}");

    // The Database also warns if only a foreign finalizer holds its Tenant, and the user may list nothing.
    lab.patch(TENANT, "blog", &json!({"metadata": {"finalizers": ["example.com/hold"]}})).unwrap();
    lab.cluster().create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": "only-get"}, "rules": [{"apiGroups": [GROUP], "resources": ["*"], "verbs": ["get"]}]}));
    User::new(&world, "only-get").run(&format!("status pgdb/{blog_database}"), 1, DROP);
}

#[test]
#[ignore = "slow"]
fn a_database_whose_tenant_lost_its_finalizer_is_handed_back_despite_the_policy_delete() {
    let world = World::new("forced");
    let lab = &world.lab;
    let secret = world.tenant("shop", &new_database());
    let database = world.database_of("shop");
    set_policy_delete(&world, &database);
    world.kill();
    lab.delete(TENANT, "shop");
    lab.patch(TENANT, "shop", &json!({"metadata": {"finalizers": null}})).unwrap();
    lab.until_gone(TENANT, "shop");
    world.start();
    let released = lab.until_reason(DATABASE, &database, "Released");
    assert_eq!(released["spec"]["reclaimPolicy"], "Delete");

    lab.create(TENANT, "shop", &new_database());
    lab.run_command(&format!("covenant hand-back pgdb/{database}"));
    assert_eq!(world.secret("shop"), secret);
    assert!(world.logs_in(&secret));
}

mod nightly {

    use super::{DATABASE, TENANT, User, World, json, new_database};

    #[test]
    #[ignore = "slow"]
    fn a_refused_import_gets_the_hint_on_line_breaks() {
        let world = World::new("line-break");
        world.sql("postgres", "CREATE ROLE old LOGIN PASSWORD 'CANARY'");
        world.sql("postgres", "CREATE DATABASE old OWNER old");
        let store = |password: &str| {
            world.store_credential("old", &json!({"username": "old", "password": password}));
        };
        store("CANARY\n");

        let spec = json!({"instanceRef": {"name": "main"}, "database": "old", "loginRole": "old", "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": "old"}});
        world.lab.create(DATABASE, "old", &spec);

        let message = world.until_message(
            DATABASE,
            "old",
            "Put the right password into Secret covenant-credentials/old",
        );
        assert!(message.contains("look for a trailing line break"), "{message}");
        assert!(!message.contains("CANARY"), "{message}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_database_that_cannot_be_handed_back_is_not_offered_for_that() {
        let world = World::new("never-ready");
        let lab = &world.lab;
        let admin = User::new(&world, "covenant-resource-admin");
        let mut spec = new_database();
        spec["provision"]["locale"] = json!("en_UK.UTF-8");
        lab.create(TENANT, "shop", &spec);
        lab.until_reason(TENANT, "shop", "ProvisioningFailed");
        let database = world.database_of("shop");
        world.lab.delete_and_wait(TENANT, "shop");
        lab.create(TENANT, "shop", &new_database());
        world.until_message(DATABASE, &database, "cannot be handed back");

        for format in ["text", "json"] {
            let report = admin.output(&format!("status pgdb/{database} -o {format}")).out;
            assert!(report.contains("kubectl delete pgdb"), "{report}");
            assert!(!report.contains("covenant hand-back"), "{report}");
        }
    }
}
