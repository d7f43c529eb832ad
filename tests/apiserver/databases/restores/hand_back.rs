//! Tests recovery from operator accidents, such as deleting a Tenant or the CRDs, or restoring the cluster from a backup. No
//! data may be dropped. One command, which sets the `hand-back` annotation, must bind a recreated Tenant to its old
//! Database.

use covenant::cluster::fence::Fence;
use harness::lab::{DATABASE, GROUP, INSTANCE, TENANT, message, uid};
use harness::running::Running;
use harness::world::backup::{CREDENTIALS, back_up, lose, restore, restore_status};
use harness::world::fixtures::{sql_as_tenant, tenant_with_row};
use harness::world::restores::Statuses;
use harness::world::{World, database_controller, new_database};
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

const HAND_BACK: &str = "database.ayatori.ddupan.top/hand-back";

/// Creates a database on the server and imports it as a PostgreSQLDatabase. Returns a Tenant spec that references it.
fn import(world: &World, name: &str) -> Value {
    world.sql("postgres", &format!("CREATE ROLE {name} LOGIN PASSWORD 'password-of-{name}'"));
    world.sql("postgres", &format!("CREATE DATABASE {name} OWNER {name}"));
    world.store_credential(name, &json!({"username": name, "password": format!("password-of-{name}")}));
    let spec = json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": name}});
    world.lab.create(DATABASE, name, &spec);
    json!({"databaseRef": {"name": name}})
}

fn until_annotation_is_removed(world: &World, database: &str) -> Value {
    let is_removed = |database: &Value| database["metadata"]["annotations"][HAND_BACK].is_null();
    world.lab.until(DATABASE, database, "the annotation is removed", is_removed)
}

#[test]
fn a_tenant_that_is_created_again_gets_its_database_back_with_one_command() {
    let world = World::new("again");
    let lab = &world.lab;
    tenant_with_row(&world, "shop", &new_database(), "Retain");
    let (database, secret) = (world.database_of("shop"), world.secret("shop"));
    lab.delete(TENANT, "shop");
    lab.until_reason(DATABASE, &database, "Released");

    // The `hand-back` annotation binds a recreated Tenant to its old Database. Set it too early, before the Tenant is
    // recreated. The controller must remove the annotation without acting on it.
    lab.cluster().kubectl(&["annotate", "pgdb", &database, &format!("{HAND_BACK}=now")]).success();
    until_annotation_is_removed(&world, &database);
    lab.create(TENANT, "shop", &new_database());
    let waiting = lab.until_reason(TENANT, "shop", "Conflict");
    assert!(message(&waiting).contains("former PostgreSQLTenant of this name"), "{}", message(&waiting));

    lab.follow(&message(&waiting), "hand-back");
    lab.until_reason(TENANT, "shop", "Ready");
    assert_eq!((world.database_of("shop"), world.secret("shop")), (database.clone(), secret));
    assert_eq!(sql_as_tenant(&world, "shop", "SELECT name FROM rows"), "shop");

    // The recovered Tenant must work like any other: rotate its password, then delete it and its database.
    world.rotate_through_database("shop", "1");
    world.lab.set_reclaim_policy(&database, "Delete");
    lab.delete(TENANT, "shop");
    lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

#[test]
#[ignore = "slow"]
fn a_hand_back_that_was_restored_from_a_backup_is_ignored() {
    let world = World::new("stale");
    let lab = &world.lab;
    world.tenant("shop", &new_database());
    let database = world.release("shop");
    lab.create(TENANT, "shop", &new_database());
    lab.until_reason(TENANT, "shop", "Conflict");
    // Without the restore, this request would be carried out.
    world.kill();
    lab.patch(DATABASE, &database, &json!({"metadata": {"annotations": {HAND_BACK: "now"}}})).unwrap();
    let backup = back_up(&world);
    lose(&world, &backup);
    restore(&world, &backup);
    restore_status(&world, &backup);
    assert_eq!(lab.get(DATABASE, &database)["metadata"]["annotations"][HAND_BACK], "now");
    world.start();

    until_annotation_is_removed(&world, &database);
    lab.until_quiet();
    assert_eq!(lab.get(DATABASE, &database)["status"]["phase"], "Released");
    world.until_message(TENANT, "shop", &format!("covenant hand-back pgdb/{database}"));
}

fn ten_tenants_survive_a_restore(statuses: Statuses) {
    let world = World::new("restore");
    let lab = &world.lab;
    let names: Vec<String> = (0..10).map(|index| format!("team{index}")).collect();
    for (index, name) in names.iter().enumerate() {
        let spec = if index < 6 { new_database() } else { import(&world, name) };
        tenant_with_row(&world, name, &spec, if index % 2 == 0 { "Delete" } else { "Retain" });
    }
    let secrets: Vec<Value> = names.iter().map(|name| world.secret(name)).collect();
    let databases: Vec<String> = names.iter().map(|name| world.database_of(name)).collect();
    let former_uid = uid(&lab.get(DATABASE, &databases[0]));
    world.kill();
    // Back up a Database that has the `hand-back` annotation, which asks to bind it to a recreated Tenant. After the
    // restore, the controller must ignore this stale request.
    lab.cluster().kubectl(&["annotate", "pgdb", &databases[1], &format!("{HAND_BACK}=now")]).success();
    let backup = back_up(&world);
    lose(&world, &backup);
    restore(&world, &backup);
    if statuses == Statuses::Restored {
        restore_status(&world, &backup);
    }
    world.start();

    for (name, database) in names.iter().zip(&databases) {
        let is_advised =
            |object: &Value| message(object).contains(&format!("covenant hand-back pgdb/{database}"));
        let kept = lab.until(DATABASE, database, "it is Released and names the command", is_advised);
        assert_eq!(kept["status"]["phase"], "Released");
        assert!(!message(&kept).contains("kubectl delete"), "{}", message(&kept));
        lab.until(TENANT, name, "it names the command", is_advised);
    }
    lab.cluster().kubectl(&["annotate", "pgdb", "--all", &format!("{HAND_BACK}=now")]).success();

    for ((name, database), secret) in names.iter().zip(&databases).zip(&secrets) {
        lab.until_reason(TENANT, name, "Ready");
        assert_eq!((&world.database_of(name), &world.secret(name)), (database, secret));
        assert_eq!(sql_as_tenant(&world, name, "SELECT name FROM rows"), *name);
    }
    assert_eq!((lab.all(DATABASE).len(), lab.claims().len()), (10, 20));
    assert!(lab.is_refused(&["get", "secret", "-n", CREDENTIALS, &former_uid]), "the password has moved");
    world.rotate_through_database(&names[0], "1");
    assert!(world.logs_in(&world.secret(&names[0])));
}

fn tenants_are_restored_before_their_databases(statuses: Statuses) {
    let world = World::new("order");
    let lab = &world.lab;
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    tenant_with_row(&world, "early", &import(&world, "early"), "Delete");
    let before = ["shop", "early"].map(|name| (name, world.database_of(name), world.secret(name)));
    world.kill();
    let backup = back_up(&world);
    lose(&world, &backup);
    world.start();
    let (databases, others): (Vec<_>, Vec<_>) =
        backup.into_iter().partition(|object| object["kind"] == DATABASE);
    restore(&world, &others);
    lab.until_reason(TENANT, "shop", "ProvisioningFailed");
    if statuses == Statuses::Restored {
        restore_status(&world, &others);
    }
    restore(&world, &databases);
    if statuses == Statuses::Restored {
        restore_status(&world, &databases);
    }

    for (name, database, _) in &before {
        let is_advised =
            |object: &Value| message(object).contains(&format!("covenant hand-back pgdb/{database}"));
        lab.until(DATABASE, database, "it names the command", is_advised);
        lab.until(TENANT, name, "it names the command", is_advised);
    }
    lab.cluster().kubectl(&["annotate", "pgdb", "--all", &format!("{HAND_BACK}=now")]).success();
    for (name, database, secret) in before {
        lab.until_reason(TENANT, name, "Ready");
        assert_eq!((world.database_of(name), world.secret(name)), (database, secret));
        assert_eq!(sql_as_tenant(&world, name, "SELECT name FROM rows"), name);
    }
    assert_eq!((lab.all(DATABASE).len(), lab.claims().len()), (2, 4));
}

#[test]
#[ignore = "slow"]
fn tenants_restored_before_their_databases_get_their_data_back_without_status() {
    tenants_are_restored_before_their_databases(Statuses::Lost);
}

/// Creates a Tenant `other` that fails to provision, because a leftover database and role already have the name `shop`.
/// Returns the Tenant's spec and the name of its PostgreSQLDatabase.
fn blocked_by_a_retained_database(world: &World) -> (Value, String) {
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let retained = world.release("shop");
    world.lab.delete_and_wait(DATABASE, &retained);
    let spec =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop"}});
    world.lab.create(TENANT, "other", &spec);
    world.lab.until_reason(TENANT, "other", "ProvisioningFailed");
    (spec, world.database_of("other"))
}

#[test]
#[ignore = "slow"]
fn a_database_that_was_never_provisioned_is_not_handed_back() {
    let world = World::new("never");
    let lab = &world.lab;
    let (spec, unused) = blocked_by_a_retained_database(&world);
    lab.delete(TENANT, "other");
    lab.until_reason(DATABASE, &unused, "Released");
    lab.create(TENANT, "other", &spec);
    let is_advised = |object: &Value| message(object).ends_with(&format!("kubectl delete pgdb {unused}"));
    lab.until(DATABASE, &unused, "it names the command", is_advised);
    let waiting = lab.until(TENANT, "other", "it names the command", is_advised);
    lab.cluster().kubectl(&["annotate", "pgdb", "--all", &format!("{HAND_BACK}=now")]).success();
    assert_ne!(until_annotation_is_removed(&world, &unused)["spec"]["tenantRef"]["uid"], uid(&waiting));

    lab.follow(&message(&waiting), "delete pgdb");
    lab.until_reason(TENANT, "other", "ProvisioningFailed");
    assert_eq!(world.database_of("other"), format!("tenant-{}", uid(&waiting)));
}

/// A Database must never take over another database's role, even with the `hand-back` annotation, which binds a recreated
/// Tenant to its old Database. Here the Database was never provisioned. The controller still suggests the annotation,
/// because the status was lost in a restore.
#[test]
#[ignore = "slow"]
fn a_hand_back_never_adopts_the_role_of_another_database() {
    let world = World::new("foreign");
    let lab = &world.lab;
    let (_, unused) = blocked_by_a_retained_database(&world);
    let marker = || world.sql("postgres", "SELECT shobj_description('shop'::regrole, 'pg_authid')");
    let before = marker();
    world.kill();
    let backup = back_up(&world);
    lose(&world, &backup);
    restore(&world, &backup);
    world.start();
    lab.follow_without_waiting(&world.until_message(DATABASE, &unused, "covenant hand-back"), "hand-back");
    lab.until_reason(TENANT, "other", "ProvisioningFailed");
    assert_eq!(marker(), before);
}

/// Reinstalls the CRDs when dropped, so that the next test on this control plane has them.
struct Reinstall<'a>(&'a World);

impl Drop for Reinstall<'_> {
    fn drop(&mut self) {
        let lab = &self.0.lab;
        self.0.kill();
        lab.cluster()
            .kubectl(&["apply", "-k", concat!(env!("CARGO_MANIFEST_DIR"), "/manifests/crds")])
            .success();
        lab.cluster().wait_for_definitions();
    }
}

#[test]
#[ignore = "slow"]
fn deleting_the_crds_finishes_and_keeps_the_data() {
    let world = World::new("prune");
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    tenant_with_row(&world, "pruned", &import(&world, "pruned"), "Delete");
    let secrets = [world.secret("shop"), world.secret("pruned")];
    let _reinstall = Reinstall(&world);

    // Delete the Tenant CRD first. The controller must still let the Instances and Databases be deleted, although it can no
    // longer list Tenants.
    for plurals in [&["postgresqltenants"][..], &["postgresqlinstances", "postgresqldatabases"]] {
        let crds: Vec<String> = plurals.iter().map(|plural| format!("crd/{plural}.{GROUP}")).collect();
        let crds = crds.iter().map(String::as_str);
        world
            .lab
            .cluster()
            .kubectl(&["delete", "--timeout=2m"].into_iter().chain(crds).collect::<Vec<_>>())
            .success();
    }

    assert!(secrets.iter().all(|secret| world.logs_in(secret)));
}

#[test]
#[ignore = "slow"]
fn controller_started_without_one_crd_finishes_deleting_the_others() {
    let world = World::new("half");
    let lab = &world.lab;
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    let secret = world.secret("shop");
    let _reinstall = Reinstall(&world);

    let [instances, databases, tenants] =
        ["instances", "databases", "tenants"].map(|kind| format!("crd/postgresql{kind}.{GROUP}"));
    lab.cluster().kubectl(&["delete", "--timeout=2m", &instances]).success();
    world.kill();
    lab.cluster().kubectl(&["delete", "--wait=false", &databases, &tenants]).success();

    // Start the controller directly. `World::start` waits for readiness, which the controller never reaches without the
    // CRDs.
    let _controller = Running::start(&lab.proxy.kubeconfig, async |client, tasks, stop| {
        database_controller(client, Fence::open(), &[]).start(tasks, stop);
    });

    wait_until("the CRDs are gone", || {
        lab.cluster().kubectl(&["get", "--ignore-not-found", &databases, &tenants]).success().is_empty()
    });
    assert!(world.logs_in(&secret));
}

#[test]
fn an_import_that_was_restored_from_a_dump_is_confirmed_with_one_command() {
    let world = World::new("dump");
    let lab = &world.lab;
    world.tenant("dumped", &import(&world, "dumped"));
    world.kill();
    world.sql("postgres", "DROP DATABASE dumped WITH (FORCE)");
    world.start();
    let lost = message(&lab.until_reason(TENANT, "dumped", "DatabaseLost"));
    assert!(lost.contains("does not exist any more. If it is restored"), "{lost}");
    world.sql("postgres", "CREATE DATABASE dumped OWNER dumped");
    lab.follow(&world.until_message(TENANT, "dumped", "was dropped and created again"), "annotate");
    lab.until_reason(DATABASE, "dumped", "Bound");
    lab.until_reason(TENANT, "dumped", "Ready");
}

#[test]
#[ignore = "slow"]
fn former_uid_cannot_take_over_an_existing_database() {
    let world = World::new("owner");
    let lab = &world.lab;
    world.tenant("shop", &new_database());
    let owner = uid(&lab.get(DATABASE, &world.database_of("shop")));

    // Let a second Database ask for the name `shop`. A name can be reserved only once per Instance, so register the same
    // server as a second Instance.
    world.instance("twin", &world.server);
    lab.until_reason(INSTANCE, "twin", "Ready");
    let spec = json!({"instanceRef": {"name": "twin"}, "database": "shop", "loginRole": "shop", "source": "Provision"});
    lab.create(DATABASE, "copy", &spec);

    let first = message(&lab.until_reason(DATABASE, "copy", "Conflict"));
    assert!(first.contains("still exists"), "{first}");
    assert!(first.contains("with other names"), "{first}");
    assert!(!first.contains("former-uid"), "{first}");

    lab.cluster().kubectl(&["annotate", "pgdb", "copy", &format!("{GROUP}/former-uid={owner}")]).success();
    lab.until_quiet();
    world.until_message(DATABASE, "copy", "still exists");
    let marker = world.sql("postgres", "SELECT shobj_description('shop'::regrole, 'pg_authid')");
    assert!(marker.contains(&owner), "{marker}");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn ten_tenants_survive_a_restore_without_status() {
        ten_tenants_survive_a_restore(Statuses::Lost);
    }

    #[test]
    #[ignore = "slow"]
    fn ten_tenants_survive_a_restore_with_status() {
        ten_tenants_survive_a_restore(Statuses::Restored);
    }

    #[test]
    #[ignore = "slow"]
    fn tenants_restored_before_their_databases_get_their_data_back_with_status() {
        tenants_are_restored_before_their_databases(Statuses::Restored);
    }
}
