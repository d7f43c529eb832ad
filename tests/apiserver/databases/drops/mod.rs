//! Tests dropping databases. Data is dropped only on request. Logins are disabled first, even if the drop is then blocked,
//! and the status reports the progress.

mod announced;
mod guards;

use std::sync::Arc;

use covenant::api::names::DATABASE_OID_ANNOTATION;
use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, TENANT, message, uid};
use harness::statements::statements;
use harness::wait_until;
use harness::world::fixtures::until_event;
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_blocked_drop_closes_both_logins_and_says_what_is_left() {
    let world = World::new("grants");
    let mut spec = rotating_database();
    spec["rotation"]["minOverlap"] = "1h".into();
    let owner = world.tenant("shop", &spec);
    world.annotate(TENANT, "shop", "rotate", "1");
    world.until_rotation("shop", "OverlapRunning", "");
    let twin = world.secret("shop");
    let grants =
        "CREATE TABLE t (); GRANT CONNECT ON DATABASE other TO shop; GRANT SELECT ON t TO shop, _shop";
    world.sql_as(&world.tenant("other", &new_database()), grants);
    let _sessions = [&owner, &twin].map(|login| world.open_session(login, "other", "TABLE t"));
    world.sql(
        "postgres",
        "CREATE ROLE analyst LOGIN PASSWORD 'secret'; GRANT CONNECT ON DATABASE shop TO analyst",
    );
    let _analyst =
        world.open_session(&json!({"username": "analyst", "password": "secret"}), "shop", "SELECT 1");

    let database = world.drop_tenant("shop");
    let waiting = message(&world.lab.until_reason(DATABASE, &database, "DropBlockedBySessions"));
    assert_eq!(world.databases_and_roles("shop").0, 1);
    assert_eq!(world.session_count(), "1", "only the analyst is left");
    for login in [&owner, &twin] {
        assert!(!world.psql_as(login, "other", "TABLE t").is_success());
    }
    world.sql("postgres", &statements(&waiting).concat());

    let blocked = message(&world.lab.until_reason(DATABASE, &database, "DropBlocked"));
    assert!(blocked.contains("the database \"shop\" is gone"), "{blocked}");
    assert!(blocked.contains("abandon"), "{blocked}");
    assert!(waiting.contains("undo-a-deletion.md"), "{blocked}");
    assert!(!blocked.contains("undo-a-deletion.md"), "{blocked}");
    world.sql("other", &statements(&blocked).concat());
    world.lab.until_gone(DATABASE, &database);
    assert_eq!(
        world.sql("postgres", "SELECT count(*) FROM pg_roles WHERE rolname ~ 'shop|covenant-drop'"),
        "0"
    );
}

#[test]
#[ignore = "slow"]
fn database_that_cannot_be_dropped_is_reported() {
    let world = World::new("left");
    let lab = &world.lab;
    world.tenant("unmarked", &new_database());
    world.tenant("given", &new_database());
    world.sql("postgres", "COMMENT ON ROLE unmarked IS 'ours'; ALTER DATABASE given OWNER TO postgres");

    let database = world.drop_tenant("unmarked");
    let conflict = lab.until_reason(DATABASE, &database, "ConflictOnDelete");
    assert!(message(&conflict).starts_with("The data will be dropped"), "{}", message(&conflict));
    world.sql("postgres", &statements(&message(&conflict)).concat());
    lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("unmarked"), (0, 0));

    let database = world.drop_tenant("given");
    lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("given"), (1, 0));
    until_event(&world, &database, "The database \"given\" on PostgreSQLInstance \"main\" was not dropped");
}

#[test]
#[ignore = "slow"]
fn a_credential_that_vanishes_during_a_verification_drops_nothing() {
    let world = World::new("vanishes");
    let lab = &world.lab;
    world.sql_as(&world.tenant("shop", &new_database()), "CREATE TABLE precious AS SELECT 7");
    let database = world.database_of("shop");
    lab.until(DATABASE, &database, "verified", |found| !found["status"]["identity"].is_null());
    // Make the controller forget that it has verified this database, as after an incomplete restore. That fact is recorded
    // in the stored credential and in `status.identity`, so delete both.
    world.kill();
    world.kubectl_on_credential("shop", "delete", &[]);
    lab.patch_status(DATABASE, &database, &json!({"identity": null}));

    let (cluster, credential) = (lab.cluster(), uid(&lab.get(DATABASE, &database)));
    let delete =
        move || drop(cluster.kubectl(&["delete", "secret", &credential, "-n", "covenant-credentials"]));
    let records_identity =
        |write: &Request| write.body["metadata"]["annotations"][DATABASE_OID_ANNOTATION].is_string();
    let rule = lab.proxy.on_writes(1, Fault::First(Arc::new(delete)), records_identity);
    world.annotate(TENANT, "shop", "revoke", "1");
    world.start();
    wait_until("the credential is deleted", || lab.proxy.hits(rule) == 1);
    lab.until_quiet();
    assert_eq!(world.sql("shop", "TABLE precious"), "7");
}

#[test]
#[ignore = "slow"]
fn a_database_that_a_former_leader_creates_after_the_deletion_is_dropped() {
    let (world, wire) = World::builder("late").start_wired();
    let lab = &world.lab;
    let release = wire.hold("CREATE DATABASE");
    lab.create(TENANT, "shop", &new_database());
    wait_until("the statement is held", || wire.has_matched());
    lab.until_reason(TENANT, "shop", "BindingComplete");
    // Act as a new leader that does not know about the delayed `CREATE DATABASE`. Delete the stored credential, the Tenant
    // and the Database object, but drop nothing in PostgreSQL.
    world.kubectl_on_credential("shop", "delete", &[]);
    let database = world.drop_tenant("shop");
    lab.until_gone(TENANT, "shop");
    lab.delete(DATABASE, &database);
    lab.patch(DATABASE, &database, &json!({"metadata": {"finalizers": null}})).unwrap();

    release.send(()).unwrap();
    until_event(&world, &database, "Dropped database \"shop\"");
    wait_until("the role is dropped too", || world.databases_and_roles("shop") == (0, 0));
}
