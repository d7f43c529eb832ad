//! Loses a cluster, and hands its databases back as the manual says.

use serde_json::{Value, json};

use super::backup::{CREDENTIALS, back_up, lose, restore, restore_status};
use super::fixtures::tenant_with_row;
use super::{World, new_database};
use crate::lab::{DATABASE, TENANT, message, uid};
use crate::{Finished as _, wait_until};

/// Everything about the server's roles and databases that Covenant could change.
pub fn catalog(world: &World) -> String {
    let roles = "SELECT a, shobj_description(oid, 'pg_authid') FROM pg_authid a ORDER BY oid";
    world.sql(
        "postgres",
        &format!("{roles}; SELECT oid, datname, datdba, datallowconn, datacl FROM pg_database ORDER BY 1"),
    )
}

/// Whether a restore brings back the objects' statuses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Statuses {
    Restored,
    Lost,
}

pub fn replace_cluster(world: &World, backup: &[Value], statuses: Statuses) {
    lose_cluster(world);
    restore(world, backup);
    if statuses == Statuses::Restored {
        restore_status(world, backup);
    }
    world.start();
}

pub const MANUAL: &str = include_str!("../../../../docs/operate/backup-and-restore.md");

/// The one command of the manual's section "Restore a cluster" that starts with `start`.
pub fn from_manual(start: &str) -> &'static str {
    let (_, section) = MANUAL.split_once("# Restore a cluster\n").expect("the section");
    section
        .lines()
        .map(|line| line.trim_start_matches([' ', '$']))
        .find(|line| line.starts_with(start))
        .expect("the command")
}

/// Waits until these Tenants and all Databases ask for a hand-back, and requests it as the manual does.
pub fn hand_back(world: &World, tenants: &[&str]) {
    let asks = |object: &Value| message(object).contains("hand-back");
    for tenant in tenants {
        world.lab.until(TENANT, tenant, "it asks for a hand-back", asks);
    }
    for database in world.lab.all(DATABASE) {
        world.lab.until(DATABASE, name(&database), "it asks for a hand-back", asks);
    }
    // Some hand-backs are meant to fail, so each test waits for its own result.
    world.lab.start_command(from_manual("covenant hand-back"));
}

pub fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap()
}

/// Stops the controller, and deletes every object that a backup would hold.
pub fn lose_cluster(world: &World) {
    world.kill();
    lose(world, &back_up(world));
}

/// Deletes a Tenant, and waits until its Secret has been garbage collected.
pub fn delete_with_secret(world: &World, tenant: &str) {
    world.lab.delete_and_wait(TENANT, tenant);
    let secret = format!("main-{tenant}-postgresql");
    world.kubectl_in_namespace(&["delete", "secret", &secret, "--ignore-not-found"]);
}

/// Deletes the Tenant `shop`, and returns the name of its Database once that is Available.
pub fn reopen(world: &World) -> String {
    let database = world.database_of("shop");
    delete_with_secret(world, "shop");
    world.lab.until_reason(DATABASE, &database, "Released");
    world.lab.run_command(&format!("covenant reopen pgdb/{database}"));
    database
}

/// Leaves a Released Database as Covenant 0.1.4 did after a re-opening: Available, with its former Tenant's password. The
/// controller must be stopped.
pub fn reopen_with_its_password(world: &World, database: &str) {
    let lab = &world.lab;
    wait_until("no write is on its way", || lab.proxy.is_answered());
    lab.patch(DATABASE, database, &json!({"spec": {"tenantRef": null}})).unwrap();

    let found = lab.get(DATABASE, database);
    let status = json!({"status": {"phase": "Available", "observedGeneration": found["metadata"]["generation"],
        "release": null, "lastRelease": found["status"]["release"], "tenantRef": null, "tenant": null,
        "formerPassword": "Inherited"}});
    let arguments =
        ["patch", "pgdb", database, "--subresource=status", "--type=merge", "-p", &status.to_string()];
    lab.cluster().kubectl(&arguments).success();
}

/// Gives a Released Database to a new Tenant as Covenant 0.1.4 did, with its former Tenant's password.
pub fn inherit(world: &World, database: &str, tenant: &str, spec: &Value) {
    let lab = &world.lab;
    world.kill();
    reopen_with_its_password(world, database);

    let heir =
        json!({"namespace": lab.namespace, "name": tenant, "uid": uid(&lab.create(TENANT, tenant, spec))});
    lab.patch(DATABASE, database, &json!({"spec": {"tenantRef": heir}})).unwrap();
    // Otherwise today's controller would not deliver that password.
    store_record(world, database, &json!({"named": format!("{}/{tenant}", lab.namespace)}));
    world.start();
}

const ROTATION_STATE: &str = "database.ayatori.ddupan.top/rotation-state";

fn rotation_state(world: &World, credential: &str) -> Value {
    let secret = world.lab.cluster().find("secret", CREDENTIALS, credential).expect("a stored credential");
    serde_json::from_str(secret["metadata"]["annotations"][ROTATION_STATE].as_str().unwrap()).unwrap()
}

/// Who got the password last, according to the stored credential of `database`.
pub fn stored_record(world: &World, database: &str) -> Value {
    rotation_state(world, &uid(&world.lab.get(DATABASE, database)))["lastTenant"].take()
}

/// Replaces that record. Releases before 0.3.0 stored none, which is `null`.
pub fn store_record(world: &World, database: &str, record: &Value) {
    let credential = uid(&world.lab.get(DATABASE, database));
    let mut state = rotation_state(world, &credential);
    state["lastTenant"] = record.clone();
    let edit = json!({"metadata": {"annotations": {ROTATION_STATE: state.to_string()}}});
    world.lab.cluster().patch("secret", CREDENTIALS, &credential, &edit);
}

/// Creates the Tenant `tenant`, and writes it into `spec.tenantRef` of a Database that has none.
pub fn bind_by_hand(world: &World, database: &str, tenant: &str) {
    let lab = &world.lab;
    let created = lab.create(TENANT, tenant, &claim(database));
    let reference = json!({"namespace": lab.namespace, "name": tenant, "uid": uid(&created)});
    lab.patch(DATABASE, database, &json!({"spec": {"tenantRef": reference}})).unwrap();
}

pub fn claim(database: &str) -> Value {
    json!({"databaseRef": {"name": database}})
}

/// Waits for the Conflict of a hand-back to `restored`, and returns the Database's message.
pub fn until_refused(world: &World, database: &str, restored: &str, recorded: &str) -> String {
    let [own, other] = [restored, recorded].map(|name| format!("{}/{name}", world.lab.namespace));
    world.until_message(DATABASE, database, &other);
    let conflict = message(&world.lab.until_reason(DATABASE, database, "Conflict"));
    assert!(conflict.contains(&own), "{conflict}");
    assert!(!conflict.contains('…'), "{conflict}");
    world.until_message(TENANT, restored, "another PostgreSQLTenant");
    assert!(!world.lab.get(TENANT, restored).to_string().contains(&other), "a team learns of another");
    conflict
}

/// The successor has a new password. Neither the restored Tenant's requests nor its deletion may reach the server.
pub fn assert_successor_is_left_alone(world: &World) {
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let backup = back_up(world);
    let database = reopen(world);
    world.tenant("next", &claim(&database));
    let successors = world.secret("next");
    let before = catalog(world);

    replace_cluster(world, &backup, Statuses::Restored);
    hand_back(world, &["shop"]);
    until_refused(world, &database, "shop", "next");
    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_message(DATABASE, &database, "the new password is not ready yet");
    world.annotate(TENANT, "shop", "revoke", "1");
    world.annotate(DATABASE, &database, "revoke", "1");
    world.until_message(DATABASE, &database, "the revocation is not done");
    assert!(lab.get(TENANT, "shop")["status"]["binding"].is_null(), "it has got a Secret");
    lab.until_gone(DATABASE, &world.drop_tenant("shop"));
    assert!(catalog(world) == before, "the server was changed");
    assert_eq!(world.sql_as(&successors, "TABLE rows"), "shop");
}
