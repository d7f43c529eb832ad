//! A database changes hands: what the former team keeps, and what each status says on the way.

mod first_secret;
mod holds;
mod reservations;
mod same_team;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness::fault::Fault;
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, message, uid};
use harness::world::evidence::is_ready;
use harness::world::fixtures::tenant_with_row;
use harness::world::restores::{catalog, claim, inherit, reopen_with_its_password};
use harness::world::team::rotating_database;
use harness::world::wired::{controller_killer, is_credential};
use harness::world::{World, new_database};
use serde_json::{Value, json};

const HELD: &str = "FormerAccessRemains";

/// Lets a second login read the rows of the Tenant `owner`, and returns that login.
fn let_friend_in(world: &World, owner: &str) -> Value {
    let friend = format!("{owner}_friend");
    world.sql("postgres", &format!("CREATE ROLE {friend} LOGIN PASSWORD 'of a friend'"));
    let grants = format!("GRANT CONNECT ON DATABASE {owner} TO {friend}; GRANT SELECT ON rows TO PUBLIC");
    world.sql_as(&world.secret(owner), &grants);
    json!({"username": friend, "password": "of a friend", "database": owner})
}

/// Creates the Tenant `name`, lets a second login in, and re-opens the Database. Returns its name once it is held.
fn held(world: &World, name: &str) -> String {
    tenant_with_row(world, name, &new_database(), "Retain");
    let_friend_in(world, name);
    let database = world.release(name);
    world.lab.start_command(&format!("covenant reopen pgdb/{database}"));
    world.lab.until_reason(DATABASE, &database, HELD);
    database
}

/// Has the Database checked now, instead of within a minute.
fn check_again(world: &World, database: &str) {
    // Any change of this annotation causes a check. A value that is no OID confirms nothing.
    let version = &world.lab.get(DATABASE, database)["metadata"]["resourceVersion"];
    world.annotate(DATABASE, database, "confirm-database", &format!("none-{version}"));
}

/// Deletes the Tenant `name` and its Database. The data and the stored credential stay.
fn prune(world: &World, name: &str) {
    let database = world.release(name);
    world.kubectl_in_namespace(&[
        "delete",
        "secret",
        &format!("main-{name}-postgresql"),
        "--ignore-not-found",
    ]);
    world.lab.delete_and_wait(DATABASE, &database);
}

fn asking_for_shop() -> Value {
    json!({"provision": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop"}})
}

/// Creates the Tenant `tenant` for the database and role `shop`, and returns its Database's offer to take them over.
fn ask_for_shop(world: &World, tenant: &str) -> (String, String) {
    world.lab.create(TENANT, tenant, &asking_for_shop());
    world.lab.until_reason(TENANT, tenant, "ProvisioningFailed");
    let database = world.database_of(tenant);
    let offer = world.until_message(DATABASE, &database, "former-uid");
    (database, offer)
}

/// Asserts that the bound Tenant is held, and has no Secret. Returns its Database's message.
#[track_caller]
fn assert_gets_no_secret(world: &World, tenant: &str) -> String {
    let lab = &world.lab;
    lab.until_reason(TENANT, tenant, HELD);
    lab.until_idle();

    let secret = lab.cluster().find("secret", &lab.namespace, &format!("main-{tenant}-postgresql"));
    assert!(secret.is_none(), "{tenant} has got a Secret");
    message(&lab.until_reason(DATABASE, &world.database_of(tenant), HELD))
}

/// Asserts that the Tenant has had its chance, and has learnt no more than that it has got nothing.
#[track_caller]
fn assert_turned_away(world: &World, tenant: &str) {
    world.lab.until_reason(TENANT, tenant, "NotAvailable");
    world.lab.until_idle();

    let found = world.lab.get(TENANT, tenant);
    assert!(found["status"]["databaseRef"].is_null(), "{found}");
    assert!(message(&found).contains("it does not exist, or is not available"), "{found}");
}

#[test]
fn a_reopening_locks_the_former_team_out_once() {
    let world = World::new("reopen-once");
    let lab = &world.lab;
    let former = world.tenant("shop", &new_database());
    let _session = world.open_session(&former, "shop", "SELECT 1");
    let database = world.release("shop");
    lab.until_idle();
    assert!(world.logs_in(&former), "a Released Database keeps its password");

    lab.run_command(&format!("covenant reopen pgdb/{database}"));

    assert!(!world.logs_in(&former));
    assert_eq!(world.session_count(), "0");
    assert_eq!(lab.get(DATABASE, &database)["status"]["formerPassword"], "Revoked");

    let before = catalog(&world);
    check_again(&world, &database);
    lab.until_idle();
    assert!(world.logs_in(&world.tenant("next", &claim(&database))));
    assert!(catalog(&world) == before, "the password was replaced again");
}

#[test]
#[ignore = "slow"]
fn a_stopped_drop_keeps_the_password_until_it_is_cancelled() {
    let world = World::new("reopen-cancelled");
    let lab = &world.lab;
    let former = world.tenant("shop", &new_database());
    let database = world.release("shop");
    let mark = json!({"database.ayatori.ddupan.top/drop-requested": "by a stopped drop"});
    lab.patch(DATABASE, &database, &json!({"metadata": {"annotations": mark}, "spec": {"tenantRef": null}}))
        .unwrap();
    lab.until_reason(DATABASE, &database, "Available");
    lab.create(TENANT, "next", &claim(&database));
    assert_turned_away(&world, "next");
    assert!(world.logs_in(&former));
    let set_secret =
        |name: &str| world.patch_spec(INSTANCE, "main", &json!({"adminCredentialRef": {"name": name}}));
    set_secret("misspelt");
    world.until_message(DATABASE, &database, "is not Ready");

    let target = format!("pgdb/{database}");
    let waited = world.run_covenant(&["reopen", &target, "--access-checked", "--yes", "--timeout", "5s"]);

    waited.assert_code(1);
    assert_eq!(lab.until_reason(DATABASE, &database, "ServerUnreachable")["status"]["phase"], "Pending");

    set_secret("main");
    lab.until_reason(TENANT, "next", "Ready");
    assert!(!world.logs_in(&former));
    assert_eq!(lab.get(DATABASE, &database)["status"]["formerPassword"], "Revoked");
}

#[test]
#[ignore = "slow"]
fn an_upgrade_replaces_an_inherited_password_only_while_there_is_no_tenant() {
    let world = World::new("reopen-upgrade");
    let lab = &world.lab;
    let [kept, ended] = ["shop", "blog"].map(|tenant| world.tenant(tenant, &new_database()));
    let [bound, free] = ["shop", "blog"].map(|tenant| world.release(tenant));

    world.kill();
    reopen_with_its_password(&world, &free);
    inherit(&world, &bound, "next", &claim(&bound));

    lab.until(DATABASE, &free, "revoked", |found| found["status"]["formerPassword"] == "Revoked");
    assert!(!world.logs_in(&ended));
    let note = world.until_message(DATABASE, &bound, "the former tenant can still log in");
    lab.until_reason(TENANT, "next", "Ready");
    assert_eq!(world.secret("next")["password"], kept["password"]);

    lab.follow(&note, "covenant revoke");
    assert!(!world.logs_in(&kept));
    assert!(!message(&lab.get(DATABASE, &bound)).contains("can still log in"));
}

#[test]
#[ignore = "slow"]
fn the_former_password_ends_whichever_write_of_a_reopening_fails() {
    let world = Arc::new(World::new("reopen-matrix"));
    let lab = &world.lab;
    lab.proxy.exempt_from_lag();
    let mut former = "shop".to_owned();
    world.tenant(&former, &rotating_database());
    world.switch_login(&former, "1");
    let database = world.database_of(&former);
    let spec = json!({"databaseRef": {"name": database}, "rotation": {}});
    for (kind, fault) in [
        ("refused", Fault::Answer(500)),
        ("crashed", Fault::KillAfter(controller_killer(&Arc::downgrade(&world)))),
    ] {
        for position in 0.. {
            let next = format!("{kind}-{position}");
            let old = world.secret(&former);
            let uid = uid(&world.lab.get(TENANT, &former));
            world.release(&former);
            lab.create(TENANT, &next, &spec);
            lab.until_reason(TENANT, &next, "NotAvailable");
            // The re-opening ends with the write that binds the Database. The later ones have the phase Bound.
            let seen = AtomicUsize::new(0);
            let rule = lab.proxy.on_writes(1, fault.clone(), move |write| {
                let is_of_database =
                    write.target.contains("postgresqldatabases") && write.body["status"]["phase"] != "Bound";
                (is_of_database || is_credential(write)) && seen.fetch_add(1, Ordering::Relaxed) == position
            });

            lab.reopen(&database, &uid).unwrap();

            world.until_despite_crashes(&format!("{next} is Ready"), || is_ready(&lab.get(TENANT, &next)));
            lab.proxy.clear();
            assert!(!world.logs_in(&old), "{next}: the former team can log in");
            assert!(world.logs_in(&world.secret(&next)), "{next}: the new team cannot log in");
            former = next;
            if lab.proxy.hits(rule) == 0 {
                assert!(position >= 5, "only {position} writes");
                break;
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_deleted_tenant_that_a_foreign_finalizer_holds_is_not_ready() {
    let world = World::new("held-tenant");
    let lab = &world.lab;
    world.tenant("shop", &new_database());
    let finalizers = json!([lab.get(TENANT, "shop")["metadata"]["finalizers"][0], "example.com/hold"]);
    lab.patch(TENANT, "shop", &json!({"metadata": {"finalizers": finalizers}})).unwrap();

    lab.delete(TENANT, "shop");

    let held = lab.until_reason(TENANT, "shop", "Releasing");
    assert_eq!(held["status"]["phase"], "Releasing", "{held}");
    assert!(message(&held).contains("example.com/hold"), "{held}");
    lab.until_quiet();
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_available_database_points_to_its_unready_instance() {
        let world = World::new("available-unready");
        let lab = &world.lab;
        lab.create(DATABASE, "spare", &Lab::database_spec("spare"));
        let before = message(&lab.until_reason(DATABASE, "spare", "Available"));
        let set_secret =
            |name: &str| world.patch_spec(INSTANCE, "main", &json!({"adminCredentialRef": {"name": name}}));

        set_secret("misspelt");

        world.until_message(DATABASE, "spare", "PostgreSQLInstance \"main\" is not Ready");
        let [existing, missing] = ["spare", "absent"].map(|name| {
            lab.tenant_for(name, name);
            let text = message(&lab.until_reason(TENANT, name, "NotAvailable"));
            lab.delete(TENANT, name);
            text.replace(name, "NAME")
        });
        assert_eq!(existing, missing, "{existing}");
        assert!(existing.contains("covenant explain NotAvailable"), "{existing}");
        set_secret("main");
        lab.until(DATABASE, "spare", "without the note", |database| message(database) == before);
    }

    #[test]
    #[ignore = "slow"]
    fn the_advice_on_an_existing_role_leads_to_no_second_conflict() {
        let world = World::new("existing-role");
        world.sql("postgres", "CREATE ROLE shop LOGIN");
        let mut spec = new_database();
        world.lab.create(TENANT, "shop", &spec);
        world.until_message(TENANT, "shop", "see covenant explain Conflict");

        // That explanation says to delete the Database in order to reuse one of its names.
        let database = world.release("shop");
        world.lab.delete(DATABASE, &database);
        spec["provision"]["loginRole"] = "shop_app".into();

        assert!(world.logs_in(&world.tenant("shop", &spec)));
        assert_eq!(world.databases_and_roles("shop"), (1, 1));
    }
}
