//! Tests rotations that cannot switch to the second login role. The login in the Secret must keep working, and the
//! RotationComplete condition must give the cause.

use harness::lab::TENANT;
use harness::world::fixtures::import;
use harness::world::team::{rotating_database, rotation};
use harness::world::{World, on_each};
use serde_json::json;

/// Requests a rotation, waits until it is blocked with `part` in the message, and returns the message. Each new request
/// makes the controller retry at once.
fn request_blocked_rotation(world: &World, request: &str, part: &str) -> String {
    world.annotate(TENANT, "shop", "rotate", request);
    rotation(&world.until_rotation("shop", "RotationBlocked", part))["message"].as_str().unwrap().to_owned()
}

#[test]
#[ignore = "slow"]
fn each_blocker_is_reported_and_rotation_resumes_after_it_is_removed() {
    on_each("blocked", |world| {
        let mut spec = rotating_database();
        spec["delivery"] = json!({"keys": {"URL": "user=shop password=${password}"}});
        let first = world.tenant("shop", &spec);
        let assert_login_unchanged = || {
            assert_eq!(world.secret("shop"), first);
            assert!(world.logs_in(&first));
        };

        world.sql("postgres", "CREATE ROLE _shop LOGIN PASSWORD 'theirs'");
        let taken = request_blocked_rotation(world, "1", "another role has that name");
        assert!(world.logs_in(&json!({"username": "_shop", "password": "theirs", "database": "postgres"})));
        // Add the next blocker before removing this one, or a retry in between would rotate.
        world.create_pod("chart", &["password"]);
        world.follow_sql("postgres", &taken, "RENAME");

        world.create_pod("url", &["URL"]);
        let mount =
            json!({"volumeMounts": [{"name": "db", "mountPath": "/password", "subPath": "password"}]});
        world.create_pod_with(
            "file",
            &mount,
            &json!([{"name": "db", "secret": {"secretName": "main-shop-postgresql"}}]),
        );
        world.sql_as(
            &first,
            "ALTER ROLE shop SET search_path = app; ALTER ROLE shop IN DATABASE shop SET work_mem = '8MB'",
        );
        world.sql("postgres", "ALTER ROLE shop CONNECTION LIMIT 9 VALID UNTIL '2999-01-01'");
        // The blocked rotation is retried meanwhile, so an earlier message may already name the settings. Wait for the last change.
        let message = request_blocked_rotation(world, "2", "CONNECTION LIMIT");
        for part in
            ["Pod/chart", "Pod/url", "Pod/file", "differ in", "search_path", "work_mem", "VALID UNTIL"]
        {
            assert!(message.contains(part), "{part}: {message}");
        }
        assert_eq!(world.open_logins(), "shop");
        assert_login_unchanged();
        world.delete_pod("chart");
        world.delete_pod("url");
        world.delete_pod("file");
        world.sql_as(&first, "ALTER ROLE shop RESET ALL; ALTER ROLE shop IN DATABASE shop RESET ALL");
        let admit = |user: &str| {
            let rules = ["postgres", "administrator", user]
                .map(|user| format!("hostssl all {user} 127.0.0.1/32 scram-sha-256\n"));
            world.server.write("pg_hba.conf", &rules.concat()).unwrap();
            world.sql("postgres", "SELECT pg_reload_conf()");
        };
        admit("shop");
        world.sql("postgres", "ALTER ROLE _shop CONNECTION LIMIT 9 VALID UNTIL '2999-01-01'");
        request_blocked_rotation(world, "3", "with the user +shop");
        assert_login_unchanged();

        // Removing the annotation's value and `spec.rotation` cancels the pending rotation. The second login role must be
        // disabled again.
        world.annotate(TENANT, "shop", "rotate", "");
        world.patch_spec(TENANT, "shop", &json!({"rotation": null}));
        harness::eventually("the twin is closed", || (world.open_logins() == "shop").then_some(()));
        world.patch_spec(TENANT, "shop", &json!({"rotation": {"minOverlap": "0s"}}));
        request_blocked_rotation(world, "4", "pg_hba.conf");
        admit("+shop");
        assert!(world.logs_in(&world.until_rotated("shop", "4")));
    });
}

#[test]
#[ignore = "slow"]
fn a_pod_template_and_a_url_with_a_fixed_user_block_a_rotation_without_any_pod() {
    let world = &World::new("blocked-without-pods");
    let cluster = world.lab.cluster();
    let deploy = |keys: &[&str]| {
        let variable = |key| json!({"name": key, "valueFrom": {"secretKeyRef": {"name": "main-shop-postgresql", "key": key}}});
        let container =
            json!({"name": "web", "image": "web", "env": keys.iter().map(variable).collect::<Vec<_>>()});
        let labels = json!({"app": "web"});
        cluster.apply(&json!({"apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"name": "web", "namespace": world.lab.namespace},
            "spec": {"replicas": 0, "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}}}}));
    };
    let set_url = |user: &str| {
        let keys = json!({"URL": format!("postgres://{user}:${{password}}@db/shop")});
        world.patch_spec(TENANT, "shop", &json!({"delivery": {"keys": keys}}));
    };
    world.tenant("shop", &rotating_database());
    deploy(&["password"]);

    let message = request_blocked_rotation(world, "1", "Deployment/web");
    assert!(!message.contains("delivery.keys"), "{message}");
    assert!(message.contains("remove spec.rotation and any annotation rotate"), "{message}");
    world.remove_annotation(TENANT, "shop", "rotate");
    world.patch_spec(TENANT, "shop", &json!({"rotation": null}));
    world
        .lab
        .until(TENANT, "shop", "the rotation is given up", |tenant| rotation(tenant)["status"] != "False");

    set_url("shop");
    deploy(&["password", "username"]);
    world.patch_spec(TENANT, "shop", &rotating_database());
    request_blocked_rotation(world, "2", "as the user of \"URL\"");
    assert_eq!(world.revoke("shop", "1")["username"], "shop");

    set_url("${username-encoded}");
    assert_eq!(world.switch_login("shop", "3")["username"], "_shop");

    // The switch back to the owner repairs such a URL.
    set_url("${owner}");
    world.annotate(TENANT, "shop", "rotate", "4");
    harness::wait_until("the owner is back", || world.secret("shop")["username"] == "shop");
}

#[test]
#[ignore = "slow"]
fn the_variables_that_a_contract_injects_count_for_a_pod_template() {
    let world = &World::new("blocked-by-injection");
    let (cluster, namespace) = (world.lab.cluster(), &world.lab.namespace);
    let inject = |keys: &[&str]| {
        let keys: Vec<_> =
            keys.iter().map(|key| json!({"name": key, "envName": key.to_uppercase()})).collect();
        let workload =
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "containers": ["web"]});
        cluster.apply(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": "db", "namespace": namespace},
            "spec": {"secretRef": {"name": "main-shop-postgresql"}, "requiredKeys": keys,
                "workloadRefs": [workload], "injection": {"mode": "EnvVars"}}}));
    };
    world.tenant("shop", &rotating_database());
    let labels = json!({"secrets.codepop.tech/inject": "true"});
    cluster.apply(&json!({"apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "web", "namespace": namespace},
        "spec": {"replicas": 0, "selector": {"matchLabels": labels}, "template": {
            "metadata": {"labels": labels, "annotations": {"secrets.codepop.tech/contracts": "db"}},
            "spec": {"containers": [{"name": "web", "image": "web"}]}}}}));
    inject(&["password"]);

    request_blocked_rotation(world, "1", "Deployment/web");

    inject(&["password", "username"]);
    assert_eq!(world.switch_login("shop", "2")["username"], "_shop");
}

/// Runs the SQL that a status message suggests: first the part for the team's login, then the rest as the role that it names.
fn follow_advice(world: &World, message: &str) {
    let (first, rest) = message.split_once(" to run: ").unwrap_or((message, ""));
    if let Some((_, by_team)) = first.split_once("Secret's user, run: ") {
        world.sql_as(&world.secret("shop"), by_team.split(" Then ask ").next().unwrap());
    }
    if first.ends_with("superuser") {
        world.sql("postgres", rest);
    } else {
        world.sql_as(&world.administrator(), rest);
    }
}

#[test]
#[ignore = "slow"]
fn an_import_and_a_role_of_63_bytes_say_at_once_that_they_are_not_rotated() {
    let world = World::new("no-twin");
    let mut long = rotating_database();
    long["provision"]["loginRole"] = json!("a".repeat(63));
    import(&world);
    let imported = json!({"databaseRef": {"name": "old"}, "rotation": {}});

    for (tenant, spec, cause) in [("long", long, "63 bytes"), ("old", imported, "imported database")] {
        let secret = world.tenant(tenant, &spec);
        world.until_rotation(tenant, "RotationBlocked", cause);
        world.annotate(TENANT, tenant, "rotate", "1");
        world.lab.until_quiet();
        assert_eq!(world.secret(tenant), secret);
        assert!(world.logs_in(&secret));
    }

    world.annotate(TENANT, "old", "revoke", "1");
    world.until_message(TENANT, "old", "have no effect here");
    world.lab.until_quiet();
    assert!(world.logs_in(&world.secret("old")));
    assert_eq!(world.sql("postgres", "SELECT count(*) FROM pg_roles WHERE starts_with(rolname, '_')"), "0");
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_statements_in_the_message_unblock_the_rotation_and_keep_the_applications_settings() {
        on_each("advice", |world| {
            let first = world.tenant("shop", &rotating_database());
            world.sql_as(
                &first,
                r#"ALTER ROLE shop IN DATABASE shop SET search_path = "a b", public; ALTER ROLE shop SET search_path = other"#,
            );
            world.sql(
                "postgres",
                "ALTER ROLE shop CONNECTION LIMIT 9 VALID UNTIL '2999-01-01';
                 ALTER ROLE shop IN DATABASE shop SET log_statement = ddl",
            );
            let settings = || {
                world.sql_as(
                    &world.secret("shop"),
                    "SHOW search_path; SHOW log_statement; SHOW work_mem; SHOW TimeZone",
                )
            };
            let before = settings();
            follow_advice(world, &request_blocked_rotation(world, "1", "log_statement"));
            world.restart_controllers();
            let twin = world.until_rotated("shop", "1");
            assert_eq!(settings(), before);
            assert_eq!(
                world.sql("postgres", "SELECT count(*) FROM pg_roles WHERE isfinite(rolvaliduntil)"),
                "0"
            );

            // Change a setting on each login role. Only the one on `_shop` affects the team's sessions, because the Secret now
            // logs in as `_shop`.
            world.sql_as(&twin, "ALTER ROLE shop SET TimeZone = 'Asia/Tokyo'");
            world.sql("postgres", "ALTER ROLE _shop IN DATABASE shop SET work_mem = '9MB'");
            let before = settings();
            follow_advice(world, &request_blocked_rotation(world, "2", "work_mem"));
            world.restart_controllers();
            assert_eq!(world.until_rotated("shop", "2")["username"], "shop");
            assert_eq!(settings(), before);

            world.sql("postgres", "ALTER ROLE shop REPLICATION");
            follow_advice(world, &request_blocked_rotation(world, "3", "REPLICATION"));
            world.restart_controllers();
            assert!(world.logs_in(&world.until_rotated("shop", "3")));
        });
    }
}
