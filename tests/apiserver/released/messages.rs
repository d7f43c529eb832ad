//! Upgrades from statuses whose messages name a page of the manual that has moved.

use harness::lab::{DATABASE, TENANT};
use harness::world::{World, new_database};
use serde_json::{Value, json};

const PAGE: &str = "docs/databases/undo-a-deletion.md";
/// What the releases up to 0.1.4 stored instead. The rest of their warning is the same.
const FORMER_PAGE: &str = "docs/postgresql-change.md#undo-a-deletion";

fn all_messages_name(page: &str, object: &Value) -> bool {
    let conditions = object["status"]["conditions"].as_array().unwrap();
    conditions.iter().all(|condition| condition["message"].as_str().unwrap().contains(page))
}

#[test]
#[ignore = "slow"]
fn the_stored_warning_of_a_drop_gets_the_new_page_in_the_same_phase() {
    let world = World::new("former-page");
    let lab = &world.lab;
    world.provision_database("shop");
    world.sql("postgres", "CREATE ROLE boss SUPERUSER LOGIN PASSWORD 'secret'");
    let _session = world.open_session(&json!({"username": "boss", "password": "secret"}), "shop", "SELECT 1");
    let database = world.drop_tenant("shop");
    lab.until_reason(DATABASE, &database, "DropBlockedBySessions");
    // The recreated Tenant repeats the Database's message.
    lab.create(TENANT, "shop", &new_database());
    world.until_message(TENANT, "shop", "pg_terminate_backend");

    world.kill();
    let stored = [(DATABASE, database.as_str()), (TENANT, "shop")].map(|(kind, name)| {
        let conditions = lab.get(kind, name)["status"]["conditions"].to_string().replace(PAGE, FORMER_PAGE);
        let conditions: Value = serde_json::from_str(&conditions).unwrap();
        (kind, name, lab.patch_status(kind, name, &json!({"conditions": conditions})))
    });
    for (_, _, object) in &stored {
        assert!(all_messages_name(FORMER_PAGE, object), "{object:#}");
    }
    world.start();

    for (kind, name, object) in &stored {
        lab.until(kind, name, "the new page", |now| all_messages_name(PAGE, now));
        for version in lab.versions_since(object).iter().skip(1) {
            assert_eq!(version["status"]["phase"], object["status"]["phase"], "{version:#}");
            assert!(all_messages_name(PAGE, version), "{version:#}");
        }
    }
    assert_eq!(world.databases_and_roles("shop"), (1, 1));
}
