//! `covenant drop`: what it drops, and what it refuses.

use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::fixtures::{import, sql_as_tenant, tenant_with_row};
use harness::world::team::rotating_database;
use harness::world::{World, guest_of, new_database};
use serde_json::{Value, json};

use super::unfinished_drop::MARK;
use super::user::{GROUP, User};

pub const DROPPED: &str = "the data was dropped";

#[test]
#[ignore = "slow"]
fn drop_removes_each_kind_of_kept_database() {
    let world = World::new("drop-kinds");
    let lab = &world.lab;
    let admin = User::new(&world, "covenant-resource-admin");
    let line = |database: &str| format!("drop pgdb/{database}");
    let drops = |database: &str, part: &str| admin.run(&format!("{} --yes", line(database)), 0, part);
    let asks = |database: &str, part: &str| admin.run(&format!("{} --dry-run", line(database)), 0, part);

    // A plain database, for which a recreated Tenant waits.
    tenant_with_row(&world, "shop", &new_database(), "Retain");
    let shop = world.release("shop");
    lab.create(TENANT, "shop", &new_database());
    let question = admin.start_on_terminal(&line(&shop)).until_it_says("this drops the database \"shop\"");
    question.answer("y").finish(0, "will start empty");
    assert!(lab.find(DATABASE, &shop).is_none());
    world.until_usable("shop");
    assert_eq!(sql_as_tenant(&world, "shop", "SELECT count(*) FROM pg_tables WHERE tablename = 'rows'"), "0");
    drops(&shop, DROPPED);
    assert_eq!(world.databases_and_roles("shop"), (1, 1), "a repeated command leaves the new database alone");

    world.tenant("blog", &rotating_database());
    world.switch_login("blog", "1");
    drops(&world.release("blog"), DROPPED);
    assert_eq!([world.databases_and_roles("blog"), world.databases_and_roles("_blog")], [(0, 0); 2]);

    import(&world);
    lab.set_reclaim_policy("old", "Retain");
    asks("old", "The imported role \"old\" stays");
    drops("old", DROPPED);
    assert_eq!(world.databases_and_roles("old"), (0, 1));

    // A guest, and then its host, which has another guest.
    world.restrict_public_schema();
    let mut host = new_database();
    host["grants"] =
        ["reports", "audit"].map(|name| json!({"tenantRef": {"name": name}, "access": "ReadOnly"})).into();
    tenant_with_row(&world, "orders", &host, "Retain");
    for guest in ["reports", "audit"] {
        world.tenant(guest, &guest_of("orders"));
    }
    drops(&world.release("reports"), DROPPED);
    assert_eq!(world.databases_and_roles("reports"), (0, 0));
    assert_eq!(sql_as_tenant(&world, "orders", "TABLE rows"), "orders");
    let orders = world.release("orders");
    asks(&orders, &format!("guests in a database of this name: PostgreSQLTenant {}/audit.", lab.namespace));
    drops(&orders, DROPPED);
    assert_eq!([world.databases_and_roles("orders"), world.databases_and_roles("audit")], [(0, 0), (1, 1)]);
}

#[test]
#[ignore = "slow"]
fn drop_fails_if_a_duplicate_keeps_the_data() {
    let world = World::new("drop-duplicate");
    let lab = &world.lab;
    let admin = User::new(&world, "covenant-resource-admin");
    world.instance("alias", &world.server);
    lab.until_reason(INSTANCE, "alias", "Ready");
    tenant_with_row(&world, "shop", &new_database(), "Retain");
    let login = world.secret("shop");
    let database = world.release("shop");
    world.store_credential("copy", &json!({"username": login["username"], "password": login["password"]}));
    let spec = json!({"instanceRef": {"name": "alias"}, "database": "shop", "loginRole": "shop", "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": "copy"}});
    lab.create(DATABASE, "copy", &spec);
    lab.until_reason(DATABASE, "copy", "Conflict");

    for _ in 0..2 {
        admin.run(&format!("drop pgdb/{database} --yes"), 1, "The data was kept");
    }

    assert!(lab.find(DATABASE, &database).is_none());
    assert!(lab.find(DATABASE, "copy").is_some());
    assert_eq!(world.sql_as(&login, "TABLE rows"), "shop");
}

/// A user with these verbs on Covenant's kinds, and on Events.
fn user_with(world: &World, name: &str, verbs: &[&str], on_events: &str) -> User {
    world.lab.cluster().create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": name}, "rules": [{"apiGroups": [GROUP], "resources": ["*"], "verbs": verbs},
            {"apiGroups": [""], "resources": ["events"], "verbs": [on_events]}]}));
    User::new(world, name)
}

#[test]
#[ignore = "slow"]
fn drop_changes_nothing_after_bad_input_or_without_consent() {
    let world = World::builder("drop-refusals").inspected_often().start();
    let lab = &world.lab;
    let admin = User::new(&world, "covenant-resource-admin");
    tenant_with_row(&world, "kept", &new_database(), "Retain");
    let login = world.secret("kept");
    let database = world.database_of("kept");
    let line = format!("drop pgdb/{database}");
    let forced = format!("{line} --yes");
    admin.run(&forced, 1, "have that Tenant deleted first");
    world.release("kept");
    // A deletion increments the generation too.
    let generation = || -> Value { lab.get(DATABASE, &database)["metadata"]["generation"].clone() };
    let before = generation();

    admin.run("drop pgt/kept --yes", 2, "name one Database as pgdb/NAME");
    admin.run(
        "drop pgdb/kept --yes",
        2,
        &format!("if you mean that database, write pgdb/{database} in its place"),
    );
    admin.run("drop pgdb/mistyped --yes", 2, "there is no PostgreSQLDatabase mistyped");
    admin.run(&line, 2, "add --yes");
    assert_eq!(admin.answer(&line, "n").code, 1);
    admin.run(&format!("{forced} --dry-run"), 0, "Nothing was changed");

    let all = ["get", "list", "patch", "reopen", "delete"];
    for (missing, part) in [
        ("list", "you may not list"),
        ("patch", "cannot patch"),
        ("reopen", "must be allowed to reopen"),
        ("delete", "cannot delete"),
    ] {
        let verbs: Vec<&str> = all.into_iter().filter(|verb| *verb != missing).collect();
        user_with(&world, &format!("without-{missing}"), &verbs, "list").run(&forced, 2, part);
    }
    let without_events = user_with(&world, "without-events", &all, "get");
    without_events.run(&forced, 2, "you may not list events");
    // An earlier run may have dropped an object of this name, so no other object is suggested.
    without_events.run("drop pgdb/shop --yes", 2, "you may not list events");

    lab.tenant_for("next", &database);
    admin.run(&forced, 1, "/next, which waits for the data");
    lab.delete_and_wait(TENANT, "next");

    world.server.stop().unwrap();
    lab.until_reason(INSTANCE, "main", "ServerUnreachable");
    admin.run(&forced, 1, "PostgreSQLInstance main is not Ready");
    world.server.restart().unwrap();
    lab.until_reason(INSTANCE, "main", "Ready");

    lab.cluster().create(&json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": {"name": "covenant-controller", "namespace": lab.namespace},
        "spec": {"renewTime": "2020-01-01T00:00:00.000000Z"}}));
    admin.run(&forced, 1, "no controller has been active");

    assert_eq!(generation(), before);
    assert!(lab.get(DATABASE, &database)["metadata"]["annotations"][MARK].is_null());
    assert_eq!(world.sql_as(&login, "TABLE rows"), "kept");
}

#[test]
#[ignore = "slow"]
fn drop_waits_for_a_release_and_gives_the_way_out_of_a_failed_check() {
    let world = World::new("drop-detours");
    let lab = &world.lab;
    let admin = User::new(&world, "covenant-resource-admin");
    let line = |database: &str| format!("drop pgdb/{database} --yes");
    let [shop, changed, lost] = ["shop", "changed", "lost"].map(|tenant| world.provision_database(tenant));
    for tenant in ["changed", "lost"] {
        world.release(tenant);
    }

    world.kill();
    world.sql("postgres", "ALTER ROLE changed PASSWORD 'another'");
    world.sql("postgres", "DROP DATABASE lost WITH (FORCE)");
    lab.delete(TENANT, "shop");
    let command = admin.start(&line(&shop)).until_it_says("the controller to release it");
    world.start();
    let (output, code) = command.wait();
    assert_eq!(code, Some(0), "{output}");
    assert!(output.contains(DROPPED), "{output}");
    assert!(!output.contains("mistake"), "{output}");

    for (database, finding, advice) in [
        (&changed, "refuses the stored password", "covenant revoke"),
        (&lost, "is missing", "kubectl delete"),
    ] {
        world.until_message(DATABASE, database, finding);
        let refusal = admin.output(&line(database));
        assert_eq!(refusal.code, 1);
        lab.follow(&refusal.err.split_whitespace().collect::<Vec<_>>().join(" "), advice);
    }
    assert!(lab.find(DATABASE, &lost).is_none());
    admin.run(&line(&changed), 0, DROPPED);
    assert_eq!([world.databases_and_roles("shop"), world.databases_and_roles("changed")], [(0, 0); 2]);
}

mod nightly {
    use super::{DATABASE, User, World};

    #[test]
    #[ignore = "slow"]
    fn the_way_out_of_a_lost_database_keeps_the_data_of_its_new_owner() {
        let world = World::new("drop-lost");
        let lab = &world.lab;
        let admin = User::new(&world, "covenant-resource-admin");
        let [gone, given] = ["gone", "given"].map(|tenant| {
            world.provision_database(tenant);
            world.release(tenant)
        });
        world.sql("postgres", "DROP DATABASE gone WITH (FORCE)");
        world.sql("postgres", "CREATE ROLE heir; ALTER DATABASE given OWNER TO heir");

        for database in [&gone, &given] {
            // The first run notices the loss after it has marked the Database, and the second before it begins.
            let runs = [(); 2].map(|()| admin.output(&format!("drop pgdb/{database} --yes")));
            for run in &runs {
                assert_eq!(run.code, 1, "{}", run.err);
                let last_step = format!(":\n    kubectl delete pgdb {database}\n");
                assert!(run.err.ends_with(&last_step), "{}", run.err);
                assert!(!run.err.contains("covenant drop"), "{}", run.err);
            }
            lab.run_command(runs[1].err.lines().last().unwrap());
            assert!(lab.find(DATABASE, database).is_none());
        }

        assert_eq!(world.databases_and_roles("given"), (1, 1));
    }
}
