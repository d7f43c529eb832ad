//! `covenant hand-back` and `covenant reopen`.

use harness::lab::{DATABASE, TENANT};
use harness::world::backup::{back_up, restore};
use harness::world::held_login::HeldLogin;
use harness::world::restores::lose_cluster;
use harness::world::team::rotating_database;
use harness::world::{World, new_database};
use serde_json::json;

use super::user::{GROUP, User};

#[test]
#[ignore = "slow"]
fn an_administrator_hands_databases_back_and_reopens_them() {
    let world = World::new("commands-released");
    let admin = User::new(&world, "covenant-resource-admin");
    let secret = world.tenant("shop", &new_database());
    world.tenant("blog", &rotating_database());
    let twin = world.switch_login("blog", "1");
    admin.run(&format!("reopen pgdb/{} --yes", world.database_of("shop")), 1, "Bound, not Released");
    let [shop, blog] = ["shop", "blog"].map(|tenant| world.release(tenant));
    admin.run(&format!("hand-back pgdb/{shop} --yes"), 1, "no Tenant waits");
    world.lab.create(TENANT, "shop", &new_database());

    world.lab.cluster().create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": "patcher"}, "rules": [{"apiGroups": [GROUP], "resources": ["*"], "verbs": ["get", "patch"]}]}));
    let patcher = User::new(&world, "patcher");
    for command in ["hand-back", "reopen"] {
        patcher.run(&format!("{command} pgdb/{shop} --yes"), 2, "must be allowed to reopen");
        admin.run(&format!("{command} pgdb/{shop}"), 2, "--yes");
        admin.run(&format!("{command} pgdb/{shop} --dry-run"), 0, "Nothing was changed");
    }

    world.kill();
    let command = admin.start("hand-back --all --yes").until_it_says("to accept");
    world.remove_annotation(DATABASE, &shop, "hand-back");
    let command = command.until_it_says("written again");
    world.start();
    command.finish(0, &format!("Skipped PostgreSQLDatabase {blog}"));
    assert_eq!(world.secret("shop"), secret);
    assert!(world.logs_in(&secret));

    admin.run(&format!("reopen pgdb/{blog} --yes"), 0, "it is Available");
    assert!(!world.logs_in(&twin));
    assert_eq!(world.lab.get(DATABASE, &blog)["status"]["phase"], "Available");
}

#[test]
#[ignore = "slow"]
fn reopen_waits_for_a_revocation_that_waits_for_a_login() {
    let world = World::new("commands-held");
    world.sql("postgres", "ALTER SYSTEM SET authentication_timeout = '10min'; SELECT pg_reload_conf()");
    let admin = User::new(&world, "covenant-resource-admin");
    let login = HeldLogin::start(&world.server, &world.tenant("shop", &new_database()));
    let database = world.release("shop");
    world.annotate(DATABASE, &database, "revoke", "1");
    world.until_message(DATABASE, &database, "began earlier");

    let command = admin.start(&format!("reopen pgdb/{database} --yes"));

    let command = command.until_it_says("to verify the database (CredentialRefused)");
    assert!(!login.works());
    command.finish(0, "it is Available");
}

#[test]
#[ignore = "slow"]
fn a_reopening_for_a_tenant_that_cannot_bind_yet_turns_rivals_away() {
    let world = World::new("commands-rivals");
    let (lab, admin) = (&world.lab, User::new(&world, "covenant-resource-admin"));
    world.tenant("shop", &new_database());
    let database = world.release("shop");
    // A foreign Secret keeps the wanted Tenant from binding, so that a rival would win without a race.
    lab.cluster().create(&json!({"apiVersion": "v1", "kind": "Secret",
        "metadata": {"name": "foreign", "namespace": lab.namespace}}));
    lab.create(TENANT, "wanted", &json!({"databaseRef": {"name": database}, "secretName": "foreign"}));
    let line = format!("reopen pgdb/{database} --for {}/wanted", lab.namespace);

    let command = admin.start(&format!("{line} --yes")).until_it_says("wanted to bind it");
    lab.tenant_for("rival", &database);
    lab.until_reason(TENANT, "rival", "NotAvailable");
    lab.until_idle();
    assert!(lab.get(DATABASE, &database)["spec"]["tenantRef"].is_null());

    world.patch_spec(TENANT, "wanted", &json!({"secretName": "own"}));
    command.finish(0, "it is bound to");
    assert_eq!(lab.get(DATABASE, &database)["status"]["tenant"], format!("{}/wanted", lab.namespace));

    // A plain re-opening removes the reservation.
    world.release("wanted");
    admin.run(&format!("reopen pgdb/{database} --yes"), 0, "PostgreSQLDatabase");
    lab.until_reason(TENANT, "rival", "Ready");
}

#[test]
#[ignore = "slow"]
fn hand_back_and_reopen_fail_at_a_conflict_and_ask_for_an_administrator() {
    let world = World::new("commands-conflict");
    let admin = User::new(&world, "covenant-resource-admin");
    let [shop, blog] = ["shop", "blog"].map(|tenant| {
        world.tenant(tenant, &new_database());
        world.release(tenant)
    });
    // After a restore, nothing shows that these roles are still the Databases' own.
    let backup = back_up(&world);
    lose_cluster(&world);
    world.sql("postgres", "COMMENT ON ROLE shop IS NULL; COMMENT ON ROLE blog IS NULL");
    restore(&world, &backup);
    world.start();
    for database in [&shop, &blog] {
        world.lab.until_reason(DATABASE, database, "Released");
    }
    world.lab.create(TENANT, "shop", &new_database());
    world.until_message(DATABASE, &shop, "covenant hand-back");

    let commands = [format!("hand-back pgdb/{shop} --yes"), format!("reopen pgdb/{blog} --yes")]
        .map(|line| admin.start(&line));
    for (command, database) in commands.into_iter().zip([&shop, &blog]) {
        command.finish(1, &format!("{database} needs help from the platform team (Conflict): "));
    }
    admin.run(
        &format!("hand-back pgdb/{shop} --yes --timeout 0s"),
        1,
        "still pending, and needs help from the platform team",
    );
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn handing_back_all_fails_although_the_last_database_succeeds() {
        let world = World::new("commands-mixed");
        let admin = User::new(&world, "covenant-resource-admin");
        let mut both = ["shop", "blog"].map(|tenant| {
            world.tenant(tenant, &new_database());
            (world.release(tenant), tenant)
        });
        // The command takes the Databases in the order of their names.
        both.sort();
        let [(_, first), (_, last)] = &both;
        let backup = back_up(&world);
        lose_cluster(&world);
        world.sql("postgres", &format!("COMMENT ON ROLE {first} IS NULL"));
        restore(&world, &backup);
        world.start();
        for (database, tenant) in &both {
            world.lab.until_reason(DATABASE, database, "Released");
            world.lab.create(TENANT, tenant, &new_database());
            world.until_message(DATABASE, database, "covenant hand-back");
        }

        admin.run("hand-back --all --yes", 1, "needs help from the platform team");
        assert!(world.logs_in(&world.secret(last)));
    }

    #[test]
    #[ignore = "slow"]
    fn hand_back_and_reopen_time_out_while_the_server_is_down_and_complete_later() {
        let world = World::new("commands-down");
        let admin = User::new(&world, "covenant-resource-admin");
        let [_, leaked] = ["shop", "blog"].map(|tenant| world.tenant(tenant, &new_database()));
        let [shop, blog] = ["shop", "blog"].map(|tenant| world.release(tenant));
        admin.run(&format!("revoke pgdb/{blog} --yes"), 0, "no longer works");
        assert!(!world.logs_in(&leaked));
        world.lab.create(TENANT, "shop", &new_database());
        world.lab.until_quiet();

        world.server.stop().unwrap();
        admin.run(&format!("hand-back pgdb/{shop} --yes --timeout 2s"), 1, "still pending");
        admin.run(&format!("reopen pgdb/{blog} --yes --timeout 2s"), 1, "still pending");
        world.lab.until_reason(DATABASE, &shop, "ServerUnreachable");
        let again = admin.start(&format!("hand-back pgdb/{shop} --yes")).until_it_says("to verify");
        world.server.restart().unwrap();
        again.finish(0, "main-shop-postgresql");
        assert!(world.logs_in(&world.secret("shop")));
        world.lab.until_reason(DATABASE, &blog, "Available");
    }
}
