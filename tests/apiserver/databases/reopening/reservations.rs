//! A Database that is meant for one Tenant, or for none, turns the others away.

use harness::Finished as _;
use harness::lab::{DATABASE, Lab, TENANT, message};
use harness::world::fixtures::{import, tenant_with_row};
use harness::world::restores::claim;
use harness::world::{World, new_database};
use serde_json::json;

use super::assert_turned_away;

#[test]
#[ignore = "slow"]
fn a_reserved_import_goes_to_its_tenant_alone_and_no_rival_learns_its_name() {
    let world = &World::new("reserved-import");
    let lab = &world.lab;
    import(world);
    lab.another_namespace("rivals");
    let recipient = format!("{}/intended", lab.namespace);
    world.annotate(DATABASE, "old", "reserved-for", "");
    lab.tenant_for("rivals/rival", "old");
    world.until_message(DATABASE, "old", "is not NAMESPACE/NAME");
    assert_turned_away(world, "rivals/rival");

    world.annotate(DATABASE, "old", "reserved-for", &recipient);

    world.until_message(DATABASE, "old", &format!("is reserved for PostgreSQLTenant {recipient}"));
    assert_turned_away(world, "rivals/rival");
    world
        .run_covenant(&["status", "pgdb/old"])
        .assert_prints(&format!("reserved for PostgreSQLTenant {recipient}"));
    let seen = json!([lab.get(TENANT, "rivals/rival"), lab.events_in("rivals")]).to_string();
    assert!(!seen.contains("intended"), "{seen}");
    assert!(lab.get(DATABASE, "old")["spec"]["tenantRef"].is_null(), "the annotation has bound it");

    let login = world.tenant("intended", &claim("old"));
    world.annotate(DATABASE, "old", "reserved-for", "rivals/rival");
    lab.until_idle();
    assert_eq!(lab.get(DATABASE, "old")["status"]["tenant"], recipient);
    lab.until_reason(TENANT, "intended", "Ready");
    assert!(world.logs_in(&login));
}

/// Deletes the Tenant `name` and its Database, and takes the data over with a new Database of that name.
fn take_over(world: &World, name: &str) {
    tenant_with_row(world, name, &new_database(), "Retain");
    let former = world.secret(name);
    world.lab.delete_and_wait(DATABASE, &world.release(name));
    world.lab.create(DATABASE, name, &Lab::database_spec(name));

    world.lab.follow(&world.until_message(DATABASE, name, "that ends the password"), "former-uid");

    world.until_message(DATABASE, name, "its data was taken over");
    assert!(!world.logs_in(&former));
}

#[test]
#[ignore = "slow"]
fn data_that_was_taken_over_stays_closed_until_it_is_reopened_or_dropped() {
    let world = &World::new("taken-over");
    let lab = &world.lab;
    take_over(world, "shop");
    lab.tenant_for("next", "shop");
    assert_turned_away(world, "next");

    // The former team's other access counts, as after any re-opening.
    world.sql("postgres", "CREATE ROLE friend LOGIN; GRANT CONNECT ON DATABASE shop TO friend");
    super::check_again(world, "shop");
    world.until_message(DATABASE, "shop", "\"friend\"");
    world
        .run_covenant(&["reopen", "pgdb/shop", "--yes"])
        .assert_code(1)
        .assert_stderr_has("--access-checked");

    let advice = message(&lab.until_reason(DATABASE, "shop", "FormerAccessRemains"));
    assert_turned_away(world, "next");
    lab.follow(&advice, "covenant reopen");
    lab.until_reason(TENANT, "next", "Ready");
    assert_eq!(world.sql_as(&world.secret("next"), "TABLE rows"), "shop");

    take_over(world, "blog");
    lab.run_command("covenant revoke pgdb/blog && covenant drop pgdb/blog");
    assert_eq!(world.databases_and_roles("blog"), (0, 0));
}

#[test]
#[ignore = "slow"]
fn a_replace_does_not_reopen_a_released_database() {
    let world = &World::new("replaced");
    let lab = &world.lab;
    let manifest = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": DATABASE,
        "metadata": {"name": "shop"}, "spec": Lab::database_spec("shop")});
    let kubectl = |verb| lab.cluster().kubectl_with_input(&[verb, "-f", "-"], &manifest.to_string());
    kubectl("apply").success();
    world.tenant("first", &claim("shop"));
    world.release("first");
    lab.tenant_for("rival", "shop");
    lab.until_idle();

    let refusal = kubectl("replace").failure();

    assert!(refusal.contains("would offer its data to any Tenant"), "{refusal}");
    kubectl("apply").success();
    assert_turned_away(world, "rival");
}
