//! Two Databases that mean one database, through two Instances of one server: `main` and `alias`.

mod hidden;
mod interrupted;
mod limited;
mod outages;
mod races;
mod servers;
mod start;

use harness::eventually;
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, message, uid};
use harness::world::fixtures::tenant_with_row;
use harness::world::restores::claim;
use harness::world::{World, new_database};
use serde_json::{Value, json};

const WARNING: &str = "The data will be dropped";

/// A world in which the Instances `main` and `alias` lead to the same server.
fn world_with_alias(id: &str) -> World {
    let world = World::new(id);
    world.instance("alias", &world.server);
    world.lab.until_reason(INSTANCE, "alias", "Ready");
    world
}

/// Creates a Tenant on `main` with one row. Returns the name of its Database, and its login.
fn create_original(world: &World, name: &str, policy: &str) -> (String, Value) {
    tenant_with_row(world, name, &new_database(), policy);
    (world.database_of(name), world.secret(name))
}

/// Creates the import `name` of the database in `login`, with the policy Delete.
fn import(world: &World, name: &str, instance: &str, login: &Value) {
    store_credential(world, name, login);
    let spec = json!({"instanceRef": {"name": instance}, "database": login["database"], "loginRole": login["username"],
        "source": "Import", "credentialRef": {"mount": "kubernetes", "path": name}, "reclaimPolicy": "Delete"});
    world.lab.create(DATABASE, name, &spec);
}

fn store_credential(world: &World, name: &str, login: &Value) {
    world.lab.cluster().apply(&json!({"apiVersion": "v1", "kind": "Secret",
        "metadata": {"name": name, "namespace": "covenant-credentials"},
        "stringData": {"username": login["username"], "password": login["password"]}}));
}

/// Runs `work` while Covenant cannot log in through `instance`.
fn without_instance(world: &World, instance: &str, work: impl FnOnce()) {
    let set_secret =
        |name: &str| world.patch_spec(INSTANCE, instance, &json!({"adminCredentialRef": {"name": name}}));
    set_secret("misspelt");
    world.until_message(INSTANCE, instance, "misspelt");
    work();
    set_secret(instance);
    world.lab.until_reason(INSTANCE, instance, "Ready");
}

/// Has a duplicate on `alias` accepted. That is possible while the controller has never seen the server of `main`.
fn duplicate(world: &World, name: &str, login: &Value) {
    duplicate_and(world, name, login, || ());
}

/// Like [`duplicate`], and runs `work` before `main` is back.
fn duplicate_and(world: &World, name: &str, login: &Value, work: impl FnOnce()) {
    without_instance(world, "main", || {
        world.restart_controllers();
        import(world, name, "alias", login);
        world.lab.until_reason(DATABASE, name, "Available");
        work();
    });
}

/// Waits until `database` is gone without its drop, and returns the note of its Warning about `other`.
#[track_caller]
fn until_spared(world: &World, database: &str, other: &str, login: &Value) -> String {
    world.lab.until_gone(DATABASE, database);
    assert_has_row(world, login);
    let event = eventually("the Event that names the other Database", || {
        let mut events = world.database_events(database).into_iter();
        let cause = format!("PostgreSQLDatabase \"{other}\" prevented the drop");
        events.find(|event| note(event).contains(&cause))
    });
    assert_eq!(event["type"], "Warning", "{event}");
    assert_eq!(event["reason"], "Conflict", "{event}");
    assert!(note(&event).contains("The data was kept"), "{event}");
    assert!(!note(&event).contains(WARNING), "{event}");
    note(&event).to_owned()
}

fn note(event: &Value) -> &str {
    event["note"].as_str().unwrap_or_default()
}

#[track_caller]
fn assert_has_row(world: &World, login: &Value) {
    assert_eq!(login["database"], world.sql_as(login, "TABLE rows"));
}

#[test]
fn a_move_by_import_keeps_the_data_when_the_old_tenant_is_dropped() {
    let world = &world_with_alias("duplicate-move");
    let (database, login) = create_original(world, "shop", "Delete");
    // The drop must find an import that the controller's cache does not have yet.
    world.lab.proxy.pause_watch("postgresqldatabases");
    import(world, "moved", "alias", &login);
    world.lab.create(TENANT, "next", &claim("moved"));
    world.lab.delete(TENANT, "shop");

    let event = until_spared(world, &database, "moved", &login);

    assert!(event.contains("The current password stays valid"), "{event}");
    world.lab.proxy.resume_watch("postgresqldatabases");
    world.lab.until_reason(TENANT, "next", "Ready");
    assert_has_row(world, &world.secret("next"));
}

#[test]
#[ignore = "slow"]
fn a_duplicate_import_is_a_conflict_until_the_first_database_is_gone() {
    let world = &world_with_alias("duplicate-import");
    let lab = &world.lab;
    let (database, login) = create_original(world, "shop", "Retain");
    let assert_refused = |name: &str| {
        import(world, name, "alias", &login);
        let refused = lab.until(DATABASE, name, "checked", |found| {
            message(found).contains("imported") || found["status"]["phase"] == "Available"
        });
        assert!(message(&refused).contains(&database), "{refused}");
        assert!(refused["status"]["identity"].is_null(), "{refused}");
        lab.until_reason(DATABASE, name, "Conflict");
    };
    let delete = |name: &str| {
        world.lab.delete_and_wait(DATABASE, name);
        assert_has_row(world, &login);
    };
    assert_refused("of-bound");
    without_instance(world, "main", || {
        world.restart_controllers();
        // A later import is not held up, and shows that the new controller has checked the Databases of `alias`.
        world.sql("postgres", "CREATE ROLE old LOGIN PASSWORD 'long ago';\nCREATE DATABASE old OWNER old;");
        import(world, "old", "alias", &json!({"database": "old", "username": "old", "password": "long ago"}));
        lab.until_reason(DATABASE, "old", "Available");
    });
    lab.until_reason(DATABASE, "of-bound", "Conflict");
    delete("of-bound");

    world.release("shop");
    assert_refused("of-released");
    delete("of-released");

    // A restored Database has a new UID, and no recorded identity.
    let spec = lab.get(DATABASE, &database)["spec"].clone();
    delete(&database);
    lab.create(DATABASE, &database, &spec);
    assert!(lab.until_reason(DATABASE, &database, "Released")["status"]["identity"].is_null());
    assert_refused("of-restored");

    delete(&database);
    lab.until_reason(DATABASE, "of-restored", "Available");
}

#[test]
#[ignore = "slow"]
fn existing_duplicates_keep_serving_and_only_the_last_one_drops() {
    let world = &world_with_alias("duplicate-existing");
    let lab = &world.lab;
    let (database, login) = create_original(world, "shop", "Delete");
    duplicate_and(world, "second", &login, || drop(world.tenant("other", &claim("second"))));
    world.restart_controllers();
    assert_has_row(world, &world.until_usable("other"));

    // Without the webhook, a Database in use can be deleted. It then awaits its drop, but its Tenant still needs the data.
    lab.delete(DATABASE, &database);
    lab.until_reason(DATABASE, &database, "DeletionBlocked");
    lab.delete(TENANT, "other");
    until_spared(world, "second", &database, &login);

    duplicate(world, "third", &login);
    without_instance(world, "main", || {
        world.lab.delete_and_wait(TENANT, "shop");
        world.lab.delete_and_wait(DATABASE, "third");
        assert_eq!(world.databases_and_roles("shop"), (0, 1));
    });
    lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
}

#[test]
#[ignore = "slow"]
fn a_take_over_beside_an_import_drops_nothing_on_either_side() {
    let world = &world_with_alias("duplicate-take-over");
    let lab = &world.lab;
    for (name, dropped, kept) in [("one", "one-taken", "one-imported"), ("two", "two-imported", "two-taken")]
    {
        let imported = format!("{name}-imported");
        let taken = format!("{name}-taken");
        let (database, mut login) = create_original(world, name, "Retain");
        let former = uid(&lab.get(DATABASE, &database));
        world.release(name);
        world.lab.delete_and_wait(DATABASE, &database);
        import(world, &imported, "main", &login);
        lab.until_reason(DATABASE, &imported, "Available");
        let mut spec = Lab::database_spec(name);
        spec["instanceRef"]["name"] = "alias".into();
        spec["reclaimPolicy"] = "Delete".into();
        lab.create(DATABASE, &taken, &spec);
        world.annotate(DATABASE, &taken, "former-uid", &former);
        world.until_message(DATABASE, &taken, &format!("which PostgreSQLDatabase \"{imported}\" imports"));
        assert_has_row(world, &login);
        // Only a revocation lets the take-over replace the password.
        world.annotate(DATABASE, &taken, "revoke", "1");
        let stored = uid(&lab.until_reason(DATABASE, &taken, "Available"));
        let template = "go-template={{.data.password | base64decode}}";
        let read = ["get", "secret", &stored, "-n", "covenant-credentials", "-o", template];
        login["password"] = harness::Finished::success(lab.cluster().kubectl(&read)).into();
        store_credential(world, &imported, &login);

        lab.delete(DATABASE, dropped);

        until_spared(world, dropped, kept, &login);
    }
}

#[test]
#[ignore = "slow"]
fn a_drop_spares_the_role_of_an_import_but_an_import_drops_its_own_database() {
    let world = &world_with_alias("duplicate-role");
    let (database, login) = create_original(world, "shop", "Delete");
    let import_owned = |name: &str| {
        world.sql("postgres", &format!("CREATE DATABASE {name} OWNER shop"));
        let mut owned = login.clone();
        owned["database"] = name.into();
        duplicate(world, name, &owned);
        owned
    };
    import_owned("scratch");
    world.lab.delete_and_wait(DATABASE, "scratch");
    assert_eq!(world.databases_and_roles("scratch").0, 0);

    let archive = import_owned("archive");
    world.lab.delete(TENANT, "shop");

    until_spared(world, &database, "archive", &login);
    assert!(world.logs_in(&archive));
}
