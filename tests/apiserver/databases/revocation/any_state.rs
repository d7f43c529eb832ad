//! Tests that `revoke` needs only a server that answers.

use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, INSTANCE, Narrowing, TENANT, message};
use harness::wait_until;
use harness::world::{World, new_database};
use serde_json::{Value, json};

/// Adds a finalizer that no controller removes.
fn add_foreign_finalizer(world: &World, tenant: &str) {
    let mut finalizers = world.lab.get(TENANT, tenant)["metadata"]["finalizers"].clone();
    finalizers.as_array_mut().unwrap().push("example.com/keep".into());
    world.lab.patch(TENANT, tenant, &json!({"metadata": {"finalizers": finalizers}})).unwrap();
}

/// Creates a Tenant, lets `prepare` change its state, and checks that `revoke` on its Database ends the password. `prepare`
/// gets the Database's name and the Secret data.
#[track_caller]
fn assert_revokes_after<Guard>(world: &World, tenant: &str, prepare: impl FnOnce(&str, &Value) -> Guard) {
    let leaked = world.tenant(tenant, &new_database());
    let database = world.database_of(tenant);
    let _guard = prepare(&database, &leaked);
    assert!(world.password_works(&leaked), "{tenant}");
    world.annotate(DATABASE, &database, "revoke", "leak");
    world.until_password_is_refused(&leaked, tenant);
}

#[test]
#[ignore = "slow"]
fn revoke_runs_whatever_happened_on_the_server() {
    let world = World::new("revoke-server");
    assert_revokes_after(&world, "given", |_, _| {
        world.sql("postgres", "ALTER DATABASE given OWNER TO postgres")
    });
    assert_revokes_after(&world, "dropped", |_, _| {
        world.sql("postgres", "DROP DATABASE dropped WITH (FORCE)")
    });
    assert_revokes_after(&world, "rights", |_, _| {
        world.sql("postgres", &format!("ALTER ROLE {} NOCREATEDB", world.server.administrator));
        world.restart_controllers();
        world.lab.until_reason(INSTANCE, "main", "RightsMissing");
    });
}

#[test]
#[ignore = "slow"]
fn revoke_runs_while_a_deletion_or_a_hand_back_waits() {
    let world = World::new("revoke-objects");
    let lab = &world.lab;
    assert_revokes_after(&world, "held", |database, _| {
        add_foreign_finalizer(&world, "held");
        lab.delete(TENANT, "held");
        lab.until_reason(DATABASE, database, "Releasing");
    });

    assert_revokes_after(&world, "deleting", |database, _| {
        lab.delete(DATABASE, database);
        lab.until_reason(DATABASE, database, "DeletionBlocked");
    });

    assert_revokes_after(&world, "refused", |_, _| {
        let is_deletion =
            |write: &Request| write.method == "DELETE" && write.target.contains("/postgresqldatabases/");
        let rule = lab.proxy.on_writes(usize::MAX, Fault::Answer(403), is_deletion);
        world.drop_tenant("refused");
        wait_until("the deletion is refused", || lab.proxy.hits(rule) > 0);
    });

    assert_revokes_after(&world, "returned", |database, _| {
        lab.delete(TENANT, "returned");
        lab.until_reason(DATABASE, database, "Released");
        lab.until_gone(TENANT, "returned");
        lab.create(TENANT, "returned", &new_database());
        lab.until_reason(TENANT, "returned", "Conflict");

        // The new Tenant has no right to the database yet, so its own request can only be named.
        world.annotate(TENANT, "returned", "revoke", "early");
        world.until_message(TENANT, "returned", "requested revocation");
        let outage = lab.webhook_outage(Narrowing::Shipped);
        world.annotate(DATABASE, database, "hand-back", "now");
        outage
    });
}

#[test]
#[ignore = "slow"]
fn revoke_on_a_tenant_that_is_being_deleted_is_carried_out() {
    let world = World::new("revoke-deleted");
    let leaked = world.tenant("unseen", &new_database());
    world.kill();
    world.lab.delete(TENANT, "unseen");
    world.annotate(TENANT, "unseen", "revoke", "leak");
    world.start();
    world.until_password_is_refused(&leaked, "before the release");

    let leaked = world.tenant("held", &new_database());
    let database = world.database_of("held");
    add_foreign_finalizer(&world, "held");
    world.lab.delete(TENANT, "held");
    world.lab.until_reason(DATABASE, &database, "Releasing");
    world.lab.until_quiet();
    world.annotate(TENANT, "held", "revoke", "leak");
    world.until_password_is_refused(&leaked, "after the release");
}

#[test]
#[ignore = "slow"]
fn revoke_holds_a_deleted_database_until_the_password_is_refused() {
    let world = World::new("revoke-retained");
    let leaked = world.tenant("shop", &new_database());
    let database = world.release("shop");
    world.kill();
    world.annotate(DATABASE, &database, "revoke", "leak");
    world.lab.delete(DATABASE, &database);
    world.start();
    world.lab.until_gone(DATABASE, &database);
    assert!(!world.password_works(&leaked));
    assert_eq!(world.databases_and_roles("shop"), (1, 1));
}

#[test]
#[ignore = "slow"]
fn an_instance_that_is_being_deleted_still_serves_its_databases() {
    let world = World::new("instance-deleted");
    let leaked = world.tenant("shop", &new_database());
    world.tenant("other", &new_database());
    world.lab.delete(INSTANCE, "main");
    world.lab.until_reason(INSTANCE, "main", "DeletionBlocked");
    world.restart_controllers();

    world.annotate(TENANT, "shop", "revoke", "leak");
    world.until_revoked("shop", "leak");
    assert!(!world.password_works(&leaked), "the revoked password");
    assert!(world.logs_in(&world.secret("shop")), "the new password");

    let database = world.drop_tenant("other");
    world.lab.until_gone(DATABASE, &database);
    assert_eq!(world.databases_and_roles("other"), (0, 0));

    world.sql("postgres", "ALTER ROLE shop PASSWORD 'changed by hand'");
    world.restart_controllers();
    world.lab.until_reason(TENANT, "shop", "CredentialRefused");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn revoke_that_waits_for_a_recreated_instance_names_the_command_that_helps() {
        let world = World::new("instance-again");
        let lab = &world.lab;
        let leaked = world.tenant("shop", &new_database());
        let database = world.release("shop");
        world.kill();
        lab.patch(INSTANCE, "main", &json!({"metadata": {"finalizers": null}})).unwrap();
        lab.delete(INSTANCE, "main");
        world.instance("main", &world.server);
        world.start();

        world.annotate(DATABASE, &database, "revoke", "leak");
        let waiting = lab.until(DATABASE, &database, "the request and its remedy", |database| {
            let message = message(database);
            message.contains("revo") && message.contains("confirmed-instance-uid=")
        });
        assert!(world.password_works(&leaked));
        lab.follow(&message(&waiting), "confirmed-instance-uid");
        world.until_password_is_refused(&leaked, "confirmed");
    }
}
