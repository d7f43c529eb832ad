//! Follows the manual as a new user would: registers a server, and then applies the pages on databases in their order.

use std::collections::BTreeMap;

use harness::Finished as _;
use harness::environment::Command;
use harness::lab::{INSTANCE, TENANT, message};
use harness::manual::{blocks, save};
use harness::world::evidence::is_ready_for_its_generation;
use harness::world::{World, instance_spec, on_each};
use serde_json::{Value, json};

const SERVERS: &str = include_str!("../../../../docs/operate/servers.md");
const IMPORT: &str = include_str!("../../../../docs/databases/import.md");
const PAGES: [(&str, &str); 5] = [
    ("request.md", include_str!("../../../../docs/databases/request.md")),
    ("connect.md", include_str!("../../../../docs/databases/connect.md")),
    ("rotate.md", include_str!("../../../../docs/databases/rotate.md")),
    ("share.md", include_str!("../../../../docs/databases/share.md")),
    ("import.md", IMPORT),
];
const PASSWORD: &str = "replace-this-password";

fn first_sql(page: &str) -> String {
    blocks(page).into_iter().find(|(language, _)| *language == "sql").unwrap().1
}

fn register(world: &World, name: &str, user: &str, password: &str, database: &str) {
    world.admin_secret(
        name,
        &json!({"username": user, "password": password, "ca.crt": world.server.authority}),
    );
    let mut spec = instance_spec(name, world.server.port);
    spec["endpoint"]["database"] = database.into();
    world.lab.create(INSTANCE, name, &spec);
}

#[test]
#[ignore = "slow"]
fn a_server_whose_maintenance_database_is_closed_can_be_registered() {
    on_each("closed", |world| {
        let lab = &world.lab;
        world.sql("postgres", "REVOKE CONNECT ON DATABASE postgres FROM PUBLIC");
        world.sql("postgres", &first_sql(SERVERS).replace('…', PASSWORD));
        register(world, "manual", "platform_admin", PASSWORD, "postgres");
        lab.until_reason(INSTANCE, "manual", "Ready");

        world.sql(
            "postgres",
            &format!(
                r#"CREATE ROLE "Ad-min ""O'Neil""" LOGIN CREATEDB CREATEROLE PASSWORD '{PASSWORD}';
                CREATE DATABASE "Main-""db"; REVOKE CONNECT ON DATABASE "Main-""db" FROM PUBLIC"#
            ),
        );
        let user = r#"Ad-min "O'Neil""#;
        for (name, database) in [("plain", "postgres"), ("quoted", "Main-\"db")] {
            register(world, name, user, PASSWORD, database);
            let refused = message(&lab.until_reason(INSTANCE, name, "RightsMissing"));
            world.follow_sql("postgres", &refused, "GRANT CONNECT");
            world.restart_controllers();
            lab.until_reason(INSTANCE, name, "Ready");
        }

        register(world, "wrong", user, "another-password", "template1");
        let refused = message(&lab.until_reason(INSTANCE, "wrong", "CredentialRefused"));
        assert!(!refused.contains("Ad-min"), "{refused}");
        assert!(!refused.contains("GRANT"), "{refused}");
    });
}

/// Whether `new` has every field of `old`, with the same value.
fn keeps(old: &Value, new: &Value) -> bool {
    match old.as_object() {
        Some(fields) => new.is_object() && fields.iter().all(|(name, value)| keeps(value, &new[name])),
        None => old == new,
    }
}

/// Saves the manifests of `page` in the current folder of `shell`, and applies them with the page's own commands.
fn apply(page: &str, shell: impl Fn(&str)) {
    let mut unapplied = Vec::new();
    for (language, text) in blocks(page) {
        if let Some((file, command)) = save(&text) {
            shell(&command);
            unapplied.push(file.to_owned());
        } else if language == "yaml" {
            assert!(!text.contains("apiVersion:"), "a manifest names its file: {text}");
        }

        for line in text.lines().map(|line| line.trim_start_matches("$ ")) {
            if ["kubectl apply ", "kubectl create ", "kubectl patch "]
                .iter()
                .any(|verb| line.starts_with(verb))
            {
                shell(line);
                unapplied.retain(|file| !line.contains(&format!("-f {file}")));
            }
        }
    }
    assert!(unapplied.is_empty(), "no command applies {unapplied:?}");
}

#[test]
#[ignore = "slow"]
fn no_page_on_databases_removes_what_an_earlier_one_has_set() {
    let world = World::new("pages");
    let (lab, cluster) = (&world.lab, world.lab.cluster());
    // On PostgreSQL 14, a grant waits until a superuser has run this. Later versions start that way.
    world.sql(
        "template1",
        "ALTER SCHEMA public OWNER TO pg_database_owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC",
    );
    let existing = first_sql(IMPORT)
        .replace("\\password orders_owner", &format!("ALTER ROLE orders_owner PASSWORD '{PASSWORD}';"));
    world.sql("postgres", &existing);

    // The reader has a folder for the manifests, and a kubeconfig whose current namespace is the team's.
    let folder = world.server.data().with_file_name("reader");
    std::fs::create_dir(&folder).unwrap();
    std::fs::copy(cluster.kubeconfig(), folder.join("kubeconfig")).unwrap();
    std::fs::copy(harness::repository().join("manifests/recipes/tunnel.yaml"), folder.join("tunnel.yaml"))
        .unwrap();
    let shell = |script: &str| {
        let script = format!(
            "kubectl() {{ \"$KUBECTL\" --kubeconfig kubeconfig --cache-dir cache \"$@\"; }}\n{script}"
        );
        let mut bash = Command::new("bash");
        let output = bash
            .args(["-ec", &script])
            .env("KUBECTL", cluster.kubectl_binary())
            .current_dir(&folder)
            .output()
            .unwrap();
        assert!(output.status.success(), "{script}\n{}", String::from_utf8_lossy(&output.stderr));
    };
    shell(&format!("kubectl config set-context --current --namespace {}", lab.namespace));

    let mut specs = BTreeMap::<String, Value>::new();
    for (name, page) in PAGES {
        apply(&page.replace("reserved-for: shop/", &format!("reserved-for: {}/", lab.namespace)), shell);
        for tenant in lab.all(TENANT) {
            let part = |field: &str| tenant["metadata"][field].as_str().unwrap().to_owned();
            let id = format!("{}/{}", part("namespace"), part("name"));
            lab.until(TENANT, &id, &format!("Ready after {name}"), is_ready_for_its_generation);
            if let Some(old) = specs.insert(id, tenant["spec"].clone()) {
                assert!(keeps(&old, &tenant["spec"]), "{name} turns {old} into {}", tenant["spec"]);
            }
        }
    }

    let orders = lab.get(TENANT, "orders");
    assert_eq!((specs.len(), &orders["spec"]["rotation"]["every"]), (4, &json!("720h")), "{specs:#?}");
    assert_eq!(world.secret("orders")["DATABASE_URL"], world.secret("orders")["uri"]);
    for (tenant, database) in [("web", "orders"), ("legacy-orders", "legacy_orders")] {
        let secret = world.secret(tenant);
        assert_eq!(secret["database"], database, "{tenant}");
        assert!(world.logs_in(&secret), "{tenant}");
    }

    // `covenant revoke` refuses an import, so its status must advise something else.
    world.sql("postgres", "ALTER ROLE orders_owner PASSWORD 'changed'");
    world.restart_controllers();
    lab.until_reason(TENANT, "legacy-orders", "CredentialRefused");
    let status = world.run_covenant(&["status", "pgt/legacy-orders", "-n", &lab.namespace]).out;
    assert!(status.contains("covenant-credentials/legacy-orders"), "{status}");
    assert!(!status.contains("revoke"), "{status}");
}

#[test]
#[ignore = "slow"]
fn the_instance_of_the_recipe_for_cloudnativepg_is_admitted() {
    let recipe = include_str!("../../../../manifests/recipes/cloudnativepg.yaml");
    let instance =
        recipe.split("\n---\n").find(|document| document.contains("kind: PostgreSQLInstance")).unwrap();
    let installation = harness::installation::Installation::new();

    installation
        .cluster
        .kubectl_with_input(&["create", "--dry-run=server", "--warnings-as-errors", "-f-"], instance)
        .success();
}
