//! `covenant rotate` and `covenant revoke`.

use harness::lab::{DATABASE, TENANT};
use harness::world::{World, new_database};
use serde_json::{Value, json};

use super::user::{GROUP, User};

/// A world with the Tenant `shop`, and the arguments that name this Tenant and its Database.
fn world_with_shop(id: &str) -> (World, String, String) {
    let world = World::new(id);
    world.tenant("shop", &new_database());
    let (tenant, database) =
        (format!("pgt/shop -n {}", world.lab.namespace), format!("pgdb/{}", world.database_of("shop")));
    (world, tenant, database)
}

#[test]
fn a_team_revokes_and_rotates_its_password() {
    let (world, tenant, database) = world_with_shop("commands");
    let (team, leaked) = (User::new(&world, "covenant-tenant-editor"), world.secret("shop"));
    team.run(&format!("rotate {tenant}"), 1, "no spec.rotation");
    team.run(&format!("revoke {tenant}"), 2, "--yes");
    team.run(&format!("revoke {tenant} --dry-run"), 0, "Nothing was changed");
    team.run(&format!("revoke {database} --yes"), 2, "ask the platform team");
    team.run("revoke pgt/shoop --yes", 2, "there is no PostgreSQLTenant");
    let declined = team.answer(&format!("revoke {tenant}"), "");
    declined.assert_code(1).assert_prints("[y/N]");
    assert_eq!(world.lab.get(TENANT, "shop")["metadata"]["annotations"], Value::Null);

    let _session = world.open_session(&leaked, "shop", "SELECT 1");
    let confirmed = team.answer(&format!("revoke {tenant}"), "y");
    assert_eq!(confirmed.code, 0, "{}", confirmed.out);
    confirmed.assert_prints("standby").assert_prints("pooler");
    world.assert_login_replaced("shop", &leaked);
    assert_eq!(world.session_count(), "0");
    assert!(
        world.lab.get(TENANT, "shop")["metadata"]["managedFields"].to_string().contains("covenant-request")
    );

    let old = world.secret("shop");
    world.patch_spec(TENANT, "shop", &json!({"rotation": {}}));
    let viewer = User::new(&world, "covenant-tenant-viewer");
    for command in ["rotate", "revoke --yes", "revoke --dry-run"] {
        viewer.run(&format!("{command} {tenant}"), 2, "covenant-tenant-editor");
    }
    team.run(&format!("rotate {tenant}"), 0, "The old role \"shop\" can log in");
    let new = world.secret("shop");
    assert_eq!(new["username"], "_shop");
    assert!(world.logs_in(&new), "the new login");
    assert!(world.logs_in(&old), "the old login during the overlap");

    User::new(&world, "covenant-resource-admin").run(
        &format!("rotate {database} --yes"),
        0,
        "no longer works",
    );
    world.assert_login_replaced("shop", &new);
}

#[test]
#[ignore = "slow"]
fn a_revocation_survives_a_second_request_and_a_gitops_pass() {
    let (world, tenant, database) = world_with_shop("commands-races");
    for (kind, name, target, role) in [
        (TENANT, "shop", tenant, "covenant-tenant-editor"),
        (DATABASE, &world.database_of("shop"), database, "covenant-resource-admin"),
    ] {
        let user = User::new(&world, role);
        let revoke = || user.start(&format!("revoke {target} --yes"));

        // The first request is removed, and then overwritten, before the controller sees it.
        let leaked = world.secret("shop");
        world.kill();
        let first = revoke().until_it_says("to record");
        world.remove_annotation(kind, name, "revoke");
        let first = first.until_it_says("written again");
        let second = revoke().until_it_says("to record");
        world.start();
        for command in [first, second] {
            command.finish(0, "no longer works");
            world.assert_login_replaced("shop", &leaked);
        }

        // The value from Git comes back after the request was recorded, and so causes a second revocation.
        let leaked = world.secret("shop");
        let in_git = world.lab.get(kind, name)["metadata"]["annotations"][format!("{GROUP}/revoke")].take();
        world.server.stop().unwrap();
        let command = revoke().until_it_says("waits for the new password");
        world.annotate(kind, name, "revoke", in_git.as_str().unwrap());
        world.server.restart().unwrap();
        command.finish(0, "no longer works");
        let delivered = world.secret("shop");
        world.assert_login_replaced("shop", &leaked);
        world.lab.until_quiet();
        assert!(world.logs_in(&delivered));
    }
}

#[test]
#[ignore = "slow"]
fn an_unfinished_request_is_reported_and_stays_pending() {
    let (world, tenant, _) = world_with_shop("commands-pending");
    let (team, leaked) = (User::new(&world, "covenant-tenant-editor"), world.secret("shop"));
    world.patch_spec(TENANT, "shop", &json!({"rotation": {}}));
    world.lab.until_quiet();
    world.server.stop().unwrap();
    team.run(&format!("rotate {tenant} --timeout 0s"), 1, "still pending");
    team.run(&format!("revoke {tenant} --yes --timeout 1s"), 1, "still pending");
    let revoke = || team.start(&format!("revoke {tenant} --yes"));
    revoke().until_it_says("may still work").interrupt().finish(1, "still pending");
    world.server.restart().unwrap();
    assert_eq!(world.status_of_shop_within("2m").code, 0);
    world.assert_login_replaced("shop", &leaked);

    // The revocation is carried out, but an administrator has locked the team out.
    world.sql("postgres", "ALTER ROLE shop NOLOGIN");
    revoke().until_it_says("CredentialRefused").interrupt().finish(1, "still pending");
}

#[test]
#[ignore = "slow"]
fn revoke_refuses_an_imported_database_even_if_the_team_can_read_only_its_tenant() {
    let world = World::new("commands-import");
    world.sql("postgres", "CREATE ROLE legacy LOGIN PASSWORD 'made-up'");
    world.sql("postgres", "CREATE DATABASE legacy OWNER legacy");
    world.store_credential("legacy", &json!({"username": "legacy", "password": "made-up"}));
    let import = json!({"instanceRef": {"name": "main"}, "database": "legacy", "loginRole": "legacy",
        "source": "Import", "credentialRef": {"mount": "kubernetes", "path": "legacy"}});
    world.lab.create(DATABASE, "legacy", &import);
    world.tenant("shop", &json!({"databaseRef": {"name": "legacy"}}));
    let team = User::new(&world, "covenant-tenant-editor");
    team.run(&format!("revoke pgt/shop -n {} --yes", world.lab.namespace), 1, "imported");
    assert_eq!(world.lab.get(TENANT, "shop")["metadata"]["annotations"], Value::Null);
}

mod nightly {
    use super::{TENANT, User, json, world_with_shop};

    #[test]
    #[ignore = "slow"]
    fn a_second_rotation_says_at_once_that_it_is_queued() {
        let (world, tenant, _) = world_with_shop("commands-queued");
        let team = User::new(&world, "covenant-tenant-editor");
        world.patch_spec(TENANT, "shop", &json!({"rotation": {"minOverlap": "1h"}}));
        team.run(&format!("rotate {tenant}"), 0, "the new login works");

        team.run(&format!("rotate {tenant} --timeout 0s"), 1, "queued behind the previous one");
    }
}
