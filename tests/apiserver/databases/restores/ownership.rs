//! After a restore, the names on the server may be another team's, and the markers may have a former UID. Covenant must
//! change only what is proven to be the Database's own, and following its advice must be safe.
//! A hand-back binds a restored Database to its restored Tenant, whose UID is new.

use covenant::api::names::CONFIRMED_INSTANCE_ANNOTATION;
use harness::lab::{DATABASE, INSTANCE, TENANT, message, ready_reason, uid};
use harness::world::backup::back_up;
use harness::world::fixtures::{tenant_with_row, until_event};
use harness::world::restores::{Statuses, catalog, delete_with_secret, hand_back, replace_cluster};
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use serde_json::{Value, json};

/// Creates a Tenant that uses its twin, and returns its Secret.
fn on_twin(world: &World, tenant: &str, spec: &Value) -> Value {
    tenant_with_row(world, tenant, spec, "Retain");
    world.switch_login(tenant, "1")
}

/// Returns the name of a Released Database whose twin is in use, and the Secret that its team had.
fn released(world: &World, tenant: &str) -> (String, Value) {
    let (secret, database) = (on_twin(world, tenant, &rotating_database()), world.database_of(tenant));
    delete_with_secret(world, tenant);
    world.lab.until_reason(DATABASE, &database, "Released");
    (database, secret)
}

fn assert_database_with_reused_names_is_untouched(statuses: Statuses) {
    let world = World::new("reused");
    let lab = &world.lab;
    tenant_with_row(&world, "shop", &new_database(), "Delete");
    let (database, backup) = (world.database_of("shop"), back_up(&world));
    delete_with_secret(&world, "shop");
    lab.until_gone(DATABASE, &database);
    let names =
        json!({"provision": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop"}});
    tenant_with_row(&world, "other", &names, "Retain");
    let (others, before) = (world.secret("other"), catalog(&world));
    // The comment would show the other team too, so only without it do the OIDs decide.
    world.kill();
    world.sql("postgres", "COMMENT ON DATABASE shop IS NULL");

    replace_cluster(&world, &backup, statuses);
    hand_back(&world, &["shop"]);
    world.until_message(DATABASE, &database, "the OIDs differ from the recorded ones");
    assert_eq!(ready_reason(&lab.get(DATABASE, &database)), "Conflict");
    // Neither a rotation nor a drop may reach the other team's database.
    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_message(DATABASE, &database, "the new password is not ready yet");
    lab.until_gone(DATABASE, &world.drop_tenant("shop"));
    let outcome =
        if statuses == Statuses::Restored { "was not dropped" } else { "nothing was dropped or revoked" };
    until_event(&world, &database, outcome);
    assert!(catalog(&world) == before, "the server was changed");
    assert_eq!(world.sql_as(&others, "TABLE rows"), "other");
}

#[test]
#[ignore = "slow"]
fn a_hand_back_without_status_leaves_another_teams_database_alone() {
    assert_database_with_reused_names_is_untouched(Statuses::Lost);
}

#[test]
#[ignore = "slow"]
fn a_hand_back_warns_of_a_reopening_that_the_server_has_no_record_of() {
    let world = World::new("handed-on");
    let lab = &world.lab;
    let former = on_twin(&world, "shop", &rotating_database());
    let (database, backup) = (world.database_of("shop"), back_up(&world));
    delete_with_secret(&world, "shop");
    lab.until_reason(DATABASE, &database, "Released");
    lab.run_command(&format!("covenant reopen pgdb/{database}"));
    lab.until_reason(DATABASE, &database, "Available");
    let others = world.tenant("other", &json!({"databaseRef": {"name": database}}));
    world.kill();
    world.sql("postgres", "COMMENT ON DATABASE shop IS NULL");

    replace_cluster(&world, &backup, Statuses::Lost);
    hand_back(&world, &["shop"]);
    for (kind, name) in [(DATABASE, database.as_str()), (TENANT, "shop")] {
        let warning = world.until_message(kind, name, "database went to another team");
        assert!(warning.contains("covenant revoke"), "{warning}");
        assert!(!warning.contains('…'), "{warning}");
    }
    assert!(world.logs_in(&others), "the other team's password");
    assert!(!world.logs_in(&former), "the password from before the reopening");
}

fn restored_database_is_revoked(statuses: Statuses) {
    let world = World::new("revoked");
    let (database, leaked) = released(&world, "shop");
    let (_session, before) = (world.open_session(&leaked, "shop", "SELECT 1"), catalog(&world));
    replace_cluster(&world, &back_up(&world), statuses);
    world.annotate(DATABASE, &database, "revoke", "1");
    if statuses == Statuses::Restored {
        let advice = world.until_message(DATABASE, &database, CONFIRMED_INSTANCE_ANNOTATION);
        world.lab.follow(&advice, CONFIRMED_INSTANCE_ANNOTATION);
    }
    let advice = world.until_message(DATABASE, &database, "former-uid");
    assert!(catalog(&world) == before, "the server was changed");

    world.lab.follow(&advice, "former-uid");
    world.until_answered(DATABASE, &database, "revocation", "1");
    assert!(!world.logs_in(&leaked));
    assert_eq!([world.open_logins(), world.session_count()], ["shop", "0"]);
}

#[test]
#[ignore = "slow"]
fn a_released_database_is_revoked_after_a_restore_without_status() {
    restored_database_is_revoked(Statuses::Lost);
}

#[test]
#[ignore = "slow"]
fn a_database_restored_without_status_is_dropped_only_after_a_take_over() {
    let world = World::new("reopened");
    let lab = &world.lab;
    let [(taken, _), (left, secret)] = ["taken", "left"].map(|tenant| released(&world, tenant));
    let former = uid(&lab.get(DATABASE, &taken));
    replace_cluster(&world, &back_up(&world), Statuses::Lost);

    world.annotate(DATABASE, &taken, "former-uid", &former);
    lab.until(DATABASE, &taken, "taken over", |found| !found["status"]["identity"].is_null());

    for (database, reason) in [(&taken, "Available"), (&left, "Conflict")] {
        lab.until_reason(DATABASE, database, "Released");
        lab.start_command(&format!("covenant reopen pgdb/{database}"));
        lab.until_reason(DATABASE, database, reason);
        world.lab.set_reclaim_policy(database, "Delete");
        world.lab.delete_and_wait(DATABASE, database);
    }

    assert_eq!([world.databases_and_roles("taken"), world.databases_and_roles("_taken")], [(0, 0); 2]);
    until_event(&world, &left, "their data and passwords stay");
    assert_eq!(world.sql_as(&secret, "TABLE rows"), "left");
}

#[test]
#[ignore = "slow"]
fn a_lost_database_starts_empty_after_a_restore_with_status() {
    let world = World::new("start-empty");
    on_twin(&world, "shop", &rotating_database());
    let (database, backup) = (world.database_of("shop"), back_up(&world));
    world.sql("postgres", "DROP DATABASE shop WITH (FORCE)");
    replace_cluster(&world, &backup, Statuses::Restored);
    hand_back(&world, &["shop"]);
    assert!(message(&world.lab.until_reason(DATABASE, &database, "DatabaseLost")).contains("To start empty"));
    // The request for a hand-back also says how to start empty, so wait for more than those words.
    world.until_message(TENANT, "shop", "To start empty instead, which drops");

    world.lab.until_gone(DATABASE, &world.drop_tenant("shop"));
    assert_eq!([world.databases_and_roles("shop"), world.databases_and_roles("_shop")], [(0, 0); 2]);
    assert!(world.logs_in(&world.tenant("shop", &new_database())));
}

#[test]
#[ignore = "slow"]
fn a_role_name_with_a_quote_and_a_backslash_stays_a_name_in_the_advice() {
    let world = World::new("quoted");
    world.tenant("shop", &new_database());
    let own = uid(&world.lab.get(DATABASE, &world.database_of("shop")));
    world.sql("postgres", &format!(r#"CREATE ROLE "a""b\c"; COMMENT ON ROLE "a""b\c" IS 'covenant:{own}'"#));
    world.restart_controllers();
    world.follow_sql("postgres", &world.until_message(INSTANCE, "main", "GRANT"), "GRANT");
    let is_member = format!(r#"SELECT pg_has_role('{}', 'a"b\c', 'MEMBER')"#, world.server.administrator);
    assert_eq!(world.sql("postgres", &is_member), "t");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_advice_for_a_database_from_git_says_that_its_logins_will_be_closed() {
        let world = World::new("git");
        let lab = &world.lab;
        let spec = json!({"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop", "source": "Provision"});
        let claim = json!({"databaseRef": {"name": "orders"}, "rotation": {"minOverlap": "0s"}});
        lab.create(DATABASE, "orders", &spec);
        let before = on_twin(&world, "shop", &claim);
        let mut backup = back_up(&world);
        backup.retain(|object| object["kind"] == "Secret" || object["kind"] == INSTANCE);
        replace_cluster(&world, &backup, Statuses::Lost);
        lab.create(DATABASE, "orders", &spec);
        let advice = world.until_message(DATABASE, "orders", "that ends the password");
        assert!(world.logs_in(&before));

        lab.follow(&advice, "former-uid");
        lab.until_reason(DATABASE, "orders", "Available");
        assert!(!world.logs_in(&before));
        lab.create(TENANT, "shop", &claim);
        lab.run_command(&format!("covenant reopen pgdb/orders --for {}/shop", lab.namespace));
        lab.until_reason(TENANT, "shop", "Ready");
        assert_eq!(world.sql_as(&world.secret("shop"), "TABLE rows"), "shop");
    }

    #[test]
    #[ignore = "slow"]
    fn a_hand_back_with_status_leaves_another_teams_database_alone() {
        assert_database_with_reused_names_is_untouched(Statuses::Restored);
    }

    #[test]
    #[ignore = "slow"]
    fn a_released_database_is_revoked_after_a_restore_with_status() {
        restored_database_is_revoked(Statuses::Restored);
    }
}
