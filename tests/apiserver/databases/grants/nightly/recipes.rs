//! Runs the code blocks of the manual's pages on sharing and copying, and checks that the result survives password rotations
//! and the deletion of either Tenant. Privileges that were given by hand must survive them too.

use std::process::Output;

use base64::Engine as _;
use harness::Finished as _;
use harness::environment::Command;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::postgresql::fatal_errors;
use harness::statements::statements;
use harness::world::team::rotating_database;
use harness::world::{World, on_each, server};
use serde_json::{Value, json};

use crate::databases::connect::Team;
use crate::databases::grants::blocks;

/// What an owner runs to let `reports` read without `spec.grants`.
const GRANT_BY_HAND: &str = "
    GRANT CONNECT, TEMPORARY ON DATABASE orders TO reports;
    GRANT USAGE ON SCHEMA public TO reports;
    GRANT SELECT ON ALL TABLES IN SCHEMA public TO reports;
    GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO reports;
    ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO reports;
    ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reports;
    ALTER DEFAULT PRIVILEGES GRANT SELECT ON SEQUENCES TO reports;";
/// Part of the message of a Tenant that may not connect to its `spec.delivery.database`.
const NOT_GRANTED: &str = "GRANT CONNECT ON DATABASE";

/// Creates a Tenant from its manifest, and returns it as `namespace/name` once its Ready message contains `part`.
fn create(world: &World, manifest: &str, namespace: &str, part: &str) -> String {
    let name = world
        .lab
        .cluster()
        .kubectl_with_input(&["create", "-n", namespace, "-f-", "-ojsonpath={.metadata.name}"], manifest)
        .success();
    let tenant = format!("{namespace}/{name}");
    world.until_message(TENANT, &tenant, part);
    tenant
}

/// Reads one value from the Secret of a Tenant, which is given as `namespace/name`.
fn key(world: &World, tenant: &str, key: &str) -> String {
    let tenant = world.lab.get(TENANT, tenant);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let (namespace, secret) = (text(&tenant["metadata"]["namespace"]), text(&tenant["status"]["secretName"]));
    let path = format!("-ojsonpath={{.data.{key}}}");
    let encoded = world.lab.cluster().kubectl(&["get", "secret", &secret, "-n", &namespace, &path]).success();
    String::from_utf8(base64::engine::general_purpose::STANDARD.decode(encoded).unwrap()).unwrap()
}

/// Rotates a Tenant's password, and waits until the old login is disabled.
fn rotate(world: &World, tenant: &str, request: &str) {
    world.patch_spec(TENANT, tenant, &json!({"rotation": {"minOverlap": "0s"}}));
    world.annotate(TENANT, tenant, "rotate", request);
    world.lab.until(TENANT, tenant, "rotated", |tenant| {
        tenant["status"]["login"]["request"] == request
            && harness::world::team::rotation(tenant)["status"] == "True"
    });
}

/// Runs a bash script with the PostgreSQL client programs on its `PATH`. They trust the CA certificates in `authorities`.
fn shell(world: &World, authorities: &str, script: &str, variables: &[(&str, &str)]) -> Output {
    let ca_path = world.server.data().with_file_name("trusted.crt");
    std::fs::write(&ca_path, authorities).unwrap();
    let path = format!("{}:{}", world.server.programs().display(), std::env::var("PATH").unwrap());
    let mut bash = Command::new("bash");
    bash.env_clear().env("PATH", path).env("PGSSLROOTCERT", ca_path).envs(variables.iter().copied());
    bash.args(["-c", script]).output().unwrap()
}

/// Runs SQL with `psql` on the database at `uri`. Returns its output, or its error message.
fn query(world: &World, authority: &str, uri: &str, sql: &str) -> Result<String, String> {
    let output = shell(
        world,
        authority,
        r#"psql -v VERBOSITY=verbose -XqAtc "$SQL" "$URI""#,
        &[("SQL", sql), ("URI", uri)],
    );
    let text = |bytes| String::from_utf8(bytes).unwrap().trim().to_owned();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

fn as_owner(world: &World, sql: &str) {
    world.sql_as(&world.secret("orders"), sql);
}

fn create_table(world: &World, name: &str) {
    as_owner(
        world,
        &format!("CREATE TABLE {name} (id serial, item text); INSERT INTO {name} (item) VALUES ('tea')"),
    );
}

fn assert_nothing_is_left(world: &World, roles: &str) {
    let others = "SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles WHERE oid > 16383";
    assert_eq!(world.sql("postgres", others), roles);
    assert_eq!(world.sql("postgres", "SELECT count(*) FROM pg_database WHERE oid > 16383"), "0");
}

/// Runs `covenant status --wait` for a Tenant of the test's namespace, and returns its output.
fn status(world: &World, tenant: &str) -> String {
    let status = world.run_covenant(&["status", "pgt", tenant, "-n", &world.lab.namespace, "--wait=2m"]);
    assert_eq!(status.code, 0, "{}{}", status.out, status.err);
    status.out
}

#[test]
#[ignore = "slow"]
fn the_owner_migrates_a_writer_serves_and_a_reader_dumps() {
    on_each("sharing", |world| {
        let lab = &world.lab;
        let query =
            |tenant: &str, sql: &str| query(world, &world.server.authority, &key(world, tenant, "uri"), sql);
        let [grants, guests] = blocks("Grant access");
        let [protect_schema] = blocks("If a grant waits");
        let analytics = format!("{}-analytics", lab.namespace);
        let reports = format!("{analytics}/reports");
        lab.another_namespace(&analytics);
        world.sql("template1", protect_schema);
        let (_, owner) =
            &harness::manual::blocks(include_str!("../../../../../docs/databases/request.md"))[0];
        let (_, grants) = grants.split_once("spec:\n").unwrap();
        let manifests = format!("{owner}{grants}---\n{guests}").replace("analytics", &analytics);
        for manifest in manifests.split("---\n") {
            let namespace =
                if manifest.contains("name: reports, namespace") { &analytics } else { &lab.namespace };
            lab.cluster().kubectl_with_input(&["create", "-n", namespace, "-f-"], manifest).success();
        }
        let tenants = ["orders", "web", &reports];
        for tenant in tenants {
            lab.until_reason(TENANT, tenant, "Ready");
        }
        assert!(status(world, "orders").contains(&format!("Grant to {reports}: ReadOnly, Active\n")));
        assert!(status(world, "web").contains("Guest in the database \"orders\": ReadWrite\n"));

        create_table(world, "earlier");
        for tenant in tenants {
            rotate(world, tenant, "1");
        }
        as_owner(world, "CREATE SCHEMA audit");
        create_table(world, "audit.later");
        for table in ["earlier", "audit.later"] {
            let insert = format!("INSERT INTO {table} (item) VALUES ('milk')");
            query("web", &insert).unwrap();
            assert!(
                query("web", &format!("ALTER TABLE {table} ADD price int")).unwrap_err().contains("42501")
            );
            assert!(query(&reports, &insert).unwrap_err().contains("42501"));
        }
        let uri = key(world, &reports, "uri");
        let dump = shell(world, &world.server.authority, r#"pg_dump -B "$URI""#, &[("URI", &uri)]);
        assert!(dump.status.success(), "{}", String::from_utf8_lossy(&dump.stderr));
        assert_eq!(String::from_utf8_lossy(&dump.stdout).matches("2\tmilk").count(), 2);

        let _session = world.open_session(&world.secret("web"), "orders", "TABLE earlier");
        world.patch_spec(TENANT, "orders", &json!({"grants": null}));
        assert!(!status(world, "orders").contains("Grant to"));
        assert_eq!(world.session_count(), "0");
        let refusals = fatal_errors(&world.server, "42501");
        query(&reports, "SELECT 1").unwrap_err();
        assert!(fatal_errors(&world.server, "42501") > refusals);
    });
}

#[test]
#[ignore = "slow"]
fn privileges_given_by_hand_stay_until_a_grant_replaces_them() {
    on_each("by-hand", |world| {
        let (lab, administrator) = (&world.lab, &world.server.administrator);
        let password = &world.server.administrator_password;
        let [protect_schema] = blocks("If a grant waits");
        let [revoke_by_hand] = blocks("Replace privileges given by hand");
        let grant_by_hand = |role: &str| as_owner(world, &GRANT_BY_HAND.replace("reports", role));
        let create_reader = |name: &str| {
            let mut spec = rotating_database();
            spec["delivery"] = json!({"database": "orders"});
            lab.create(TENANT, name, &spec);
            world.until_message(TENANT, name, NOT_GRANTED);
            grant_by_hand(name);
        };
        let assert_reads =
            |login: &Value| assert_eq!(world.sql_as(login, "TABLE earlier UNION TABLE later"), "1|tea");
        world.tenant("orders", &rotating_database());
        world.sql("postgres", "CREATE ROLE analyst LOGIN PASSWORD 'of-the-analyst'");
        let analyst = json!({"username": "analyst", "password": "of-the-analyst", "database": "orders"});

        // The privileges must also cover tables that are created after a rotation. So grant them with one of the two login
        // roles of `orders`, and create the table `later` with the other.
        create_table(world, "earlier");
        rotate(world, "orders", "1");
        grant_by_hand("analyst");
        for tenant in ["reports", "packer"] {
            create_reader(tenant);
            rotate(world, tenant, "1");
            lab.until_reason(TENANT, tenant, "Ready");
        }
        rotate(world, "orders", "2");
        create_table(world, "later");

        // Move `reports` to a grant. Nobody loses a session.
        let logins = [world.secret("reports"), world.secret("packer"), analyst.clone()];
        let sessions = logins.each_ref().map(|login| world.open_session(login, "orders", "TABLE later"));
        world.sql("orders", protect_schema);
        let grants = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
        world.patch_spec(TENANT, "orders", &json!({"grants": grants}));
        lab.until(TENANT, "orders", "Active, with a note on the other privileges", |owner| {
            let grant = &owner["status"]["grants"][0];
            grant["state"] == "Active" && grant["message"].is_string()
        });
        as_owner(world, revoke_by_hand);
        logins.iter().for_each(assert_reads);
        assert_eq!(world.session_count(), "3");

        // Nothing is left to block the drop of `reports`, and the end of its grant does not touch the others.
        lab.until_gone(DATABASE, &world.drop_tenant("reports"));
        logins[1..].iter().for_each(assert_reads);
        assert_eq!(world.session_count(), "2");
        drop(sessions);

        // The privileges of `packer` block the drop of its role, until an administrator runs the SQL from the status message.
        let database = world.drop_tenant("packer");
        let blocked = message(&lab.until_reason(DATABASE, &database, "DropBlocked"));
        assert!(!world.logs_in(&logins[1]));
        assert!(
            world
                .server
                .psql_as(administrator, password, "orders", &statements(&blocked).concat())
                .is_success()
        );
        lab.until_gone(DATABASE, &database);

        // Delete the Tenant `orders` while the analyst's role and the Tenant `packer` are still connected to its database.
        create_reader("packer");
        world.sql("postgres", &format!("GRANT pg_signal_backend TO {administrator}"));
        let _sessions = [analyst, world.secret("packer")]
            .map(|login| world.open_session(&login, "orders", "TABLE later"));
        lab.until_gone(DATABASE, &world.drop_tenant("orders"));
        let mut own = world.secret("packer");
        own["database"] = json!("packer");
        assert!(world.logs_in(&own));
        lab.until_gone(DATABASE, &world.drop_tenant("packer"));
        assert_nothing_is_left(world, "administrator analyst");
    });
}

#[test]
#[ignore = "slow"]
fn a_copy_for_a_preview_is_independent_of_its_source() {
    on_each("preview", |world| {
        let lab = &world.lab;
        let [manifest, _, copy] = blocks("Copy a database");
        let manifest = &manifest.replace("{name: main}", "{name: previews}");
        let previews =
            server(world.sql("postgres", "SHOW server_version_num").parse::<u32>().unwrap() / 10_000);
        // Test that the copy works when the preview's role does not own the extension. To arrange that, install the
        // extension in advance as the superuser.
        assert!(previews.psql("template1", "CREATE EXTENSION pg_trgm").is_success());
        world.instance("previews", &previews);
        lab.until_reason(INSTANCE, "previews", "Ready");
        let mut spec = rotating_database();
        spec["extensions"] = json!(["pg_trgm"]);
        world.tenant("orders", &spec);
        create_table(world, "items");
        world.sql("postgres", "CREATE ROLE analyst");
        as_owner(
            world,
            "CREATE INDEX ON items USING gin (item gin_trgm_ops); GRANT SELECT ON items TO analyst",
        );
        let preview = create(world, manifest, &lab.namespace, "and are in Secret");
        for tenant in ["orders", &preview] {
            rotate(world, tenant, "1");
        }

        let copied = Team::new(world).shell(copy);
        assert_eq!(copied.code, 0, "{}", copied.err);
        rotate(world, &preview, "2");
        lab.until_gone(DATABASE, &world.drop_tenant("orders"));
        assert_nothing_is_left(world, "administrator analyst");
        let migrate =
            "ALTER TABLE items ADD price int; INSERT INTO items (item) VALUES ('milk') RETURNING id";
        assert_eq!(query(world, &previews.authority, &key(world, &preview, "uri"), migrate).unwrap(), "2");
        lab.until_gone(DATABASE, &world.drop_tenant(&preview));
    });
}
