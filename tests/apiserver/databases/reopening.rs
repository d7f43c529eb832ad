//! A database changes hands: what the former team keeps, and what each status says on the way.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness::fault::Fault;
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, message, uid};
use harness::world::evidence::is_ready;
use harness::world::team::rotating_database;
use harness::world::wired::{controller_killer, is_credential};
use harness::world::{World, new_database};
use serde_json::json;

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
