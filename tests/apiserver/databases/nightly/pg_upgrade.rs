//! Tests `pg_upgrade` from PostgreSQL 15 to 17. From version 16 on, managing a role requires ADMIN OPTION on it.

use covenant::api::names::CONFIRMED_SERVER_ANNOTATION;
use covenant::controlplane::postgresql::PostgreSql;
use harness::environment::Command;
use harness::lab::{INSTANCE, TENANT};
use harness::wait_until;
use harness::world::{World, new_database, server};
use serde_json::json;

/// Upgrades the data of `old` into `new`, and starts `new`.
fn pg_upgrade(old: &PostgreSql, new: &PostgreSql) {
    assert!(new.psql("postgres", "DROP ROLE administrator").is_success());
    for server in [old, new] {
        server.stop().unwrap();
        server
            .write("pg_hba.conf", "local all all trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n")
            .unwrap();
    }
    let mut command = Command::cleaned(new.program("pg_upgrade"));
    command.current_dir(new.data()).args(["--username=postgres", "--no-sync"]);
    command.arg("--old-bindir").arg(old.programs()).arg("--old-datadir").arg(old.data());
    let output = command.arg("--new-datadir").arg(new.data()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    new.restart().unwrap();
}

#[test]
#[ignore = "slow"]
fn roles_can_be_rotated_and_dropped_after_pg_upgrade() {
    let (world, new) = (World::builder("upgrade").major(15).start(), server(17));
    let query = |sql: &str| {
        let output = new.psql_as("postgres", &world.server.superuser_password, "postgres", sql);
        output.stdout.trim().to_owned()
    };
    world.tenant("shop", &new_database());
    world.tenant("earlier", &new_database());
    let grant = |access: &str| {
        let grants = json!([{"tenantRef": {"name": "shop"}, "access": access}]);
        world.patch_spec(TENANT, "earlier", &json!({"grants": grants}));
    };
    let until_granted = |access: &str| {
        world.lab.until(TENANT, "shop", access, |shop| shop["status"]["grantedAccess"] == access)
    };
    world.patch_spec(TENANT, "shop", &json!({"delivery": {"database": "earlier"}}));
    grant("ReadWrite");
    until_granted("ReadWrite");
    // Simulate a role created by Covenant's first release, which did not grant ADMIN OPTION to the administrator.
    world.sql("postgres", "REVOKE ADMIN OPTION FOR earlier FROM administrator");
    world.restart_controllers();
    let has_option = "SELECT pg_has_role('administrator', 'earlier', 'USAGE WITH ADMIN OPTION')";
    wait_until("the option is granted", || world.sql("postgres", has_option) == "t");

    pg_upgrade(&world.server, &new);
    let admin = json!({"username": new.administrator, "password": world.server.administrator_password, "ca.crt": new.authority});
    world.admin_secret("main", &admin);
    let identifier = query("SELECT system_identifier FROM pg_control_system()");
    let edit = json!({"metadata": {"annotations": {CONFIRMED_SERVER_ANNOTATION: identifier}}, "spec": {"endpoint": {"port": new.port}}});
    world.lab.patch(INSTANCE, "main", &edit).unwrap();

    // The upgrade has made the superuser the grantor of every membership.
    grant("ReadOnly");
    query(harness::advice::sql(&world.until_message(TENANT, "shop", r#"As "postgres" or"#), "REVOKE"));
    world.restart_controllers();
    until_granted("ReadOnly");

    for name in ["shop", "earlier"] {
        world.rotate_through_database(name, "after the upgrade");
        let secret = world.secret(name);
        assert!(new.psql_as(name, secret["password"].as_str().unwrap(), name, "SELECT 1").is_success());
        world.lab.set_reclaim_policy(&world.database_of(name), "Delete");
        world.kubectl_in_namespace(&["delete", "pgt", name]);
    }
    let left = "SELECT count(*) FROM pg_roles WHERE shobj_description(oid, 'pg_authid') LIKE 'covenant:%'";
    wait_until("both are dropped", || query(left) == "0");
}
