//! Covenant changes only the role and the server that it has inspected.

use harness::Finished as _;
use harness::lab::{DATABASE, INSTANCE, Lab, TENANT, uid};
use harness::world::wired::{hold, resume};
use harness::world::{World, majors, new_database, plain_server};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_role_that_is_replaced_during_a_take_over_is_not_marked() {
    let (world, wire) = World::builder("replaced-role").start_wired();
    let lab = &world.lab;
    let former = uid(&lab.create(DATABASE, "former", &Lab::database_spec("shop")));
    lab.until_reason(DATABASE, "former", "Available");
    world.kill();
    lab.patch(DATABASE, "former", &json!({"metadata": {"finalizers": null}})).unwrap();
    lab.delete(DATABASE, "former");
    lab.database("shop");
    world.annotate(DATABASE, "shop", "former-uid", &former);
    let held = hold(&wire, "COMMENT ON ROLE", || world.start());

    world.sql(
        "postgres",
        "ALTER ROLE shop RENAME TO moved; CREATE ROLE shop LOGIN; GRANT shop TO administrator WITH ADMIN OPTION",
    );
    resume(&world, "shop", held);

    // Covenant marks its roles with a comment. The new role of the same name must have none.
    assert_eq!(world.sql("postgres", "SELECT shobj_description('shop'::regrole, 'pg_authid')"), "");
}

#[test]
#[ignore = "slow"]
fn nothing_is_created_on_a_server_that_takes_over_the_endpoint_between_two_inspections() {
    let (world, wire) = World::builder("replaced-server").start_wired();
    let other = plain_server(*majors().last().unwrap());
    let password = &world.server.administrator_password;
    other.psql("postgres", &format!("ALTER ROLE administrator PASSWORD '{password}'")).success();
    world
        .lab
        .until(INSTANCE, "main", "identified", |instance| instance["status"]["systemIdentifier"].is_string());
    wire.redirect(other.port);
    world.server.stop().unwrap();

    world.lab.create(TENANT, "shop", &new_database());

    world.lab.until_reason(INSTANCE, "main", "InstanceIdentityChanged");
    let roles = other.psql("postgres", "SELECT count(*) FROM pg_roles WHERE rolname = 'shop'").success();
    assert_eq!(roles.trim(), "0");
}
