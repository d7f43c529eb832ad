//! Runs the code blocks of `docs/postgresql-recipes.md` verbatim, and checks that the result survives password rotations and
//! the deletion of either Tenant.

use std::process::{Command, Output};

use base64::Engine as _;
use serde_json::{Value, json};

use super::team::rotating_database;
use super::world::{World, on_each, server};
use crate::binding::lab::{DATABASE, INSTANCE, TENANT, message};
use crate::support::statements::statements;

const PAGE: &str = include_str!("../../../docs/postgresql-recipes.md");
/// Part of the message of a Tenant that may not connect to its `spec.delivery.database`.
const NOT_GRANTED: &str = "GRANT CONNECT ON DATABASE";

/// Returns the code blocks of the page's section `heading`. Panics unless there are exactly `N`, so that no new block goes
/// untested.
fn blocks<const N: usize>(heading: &str) -> [&'static str; N] {
    let (_, rest) = PAGE.split_once(&format!("# {heading}\n")).expect("the heading");
    let section = rest.split("\n##").next().unwrap();
    let code = section.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap().1);
    code.collect::<Vec<_>>().try_into().expect("as many blocks as the test runs")
}

/// Creates a Tenant from its manifest, and returns it as `namespace/name` once its Ready message contains `part`.
fn create(world: &World, manifest: &str, namespace: &str, part: &str) -> String {
    let name =
        world.lab.kubectl(&["create", "-n", namespace, "-f-", "-ojsonpath={.metadata.name}"], Some(manifest));
    let tenant = format!("{namespace}/{name}");
    world.until_says(TENANT, &tenant, part);
    tenant
}

/// Reads one value from the Secret of a Tenant, which is given as `namespace/name`.
fn key(world: &World, tenant: &str, key: &str) -> String {
    let tenant = world.lab.get(TENANT, tenant);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let (namespace, secret) = (text(&tenant["metadata"]["namespace"]), text(&tenant["status"]["secretName"]));
    let path = format!("-ojsonpath={{.data.{key}}}");
    let encoded = world.lab.kubectl(&["get", "secret", &secret, "-n", &namespace, &path], None);
    String::from_utf8(base64::engine::general_purpose::STANDARD.decode(encoded).unwrap()).unwrap()
}

/// Rotates a Tenant's password, and waits until the old login is disabled.
fn rotate(world: &World, tenant: &str, request: &str) {
    world.lab.patch(TENANT, tenant, &json!({"spec": {"rotation": {"minOverlap": "0s"}}})).unwrap();
    world.ask(TENANT, tenant, "rotate", request);
    world.lab.until(TENANT, tenant, "rotated", |tenant| {
        tenant["status"]["login"]["request"] == request && super::team::rotation(tenant)["status"] == "True"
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
    let output = shell(world, authority, r#"psql -XqAtc "$SQL" "$URI""#, &[("SQL", sql), ("URI", uri)]);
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

#[test]
#[ignore = "slow"]
fn readers_and_a_second_namespace_keep_their_access_until_it_is_revoked() {
    on_each("sharing", |world| {
        let (lab, administrator) = (&world.lab, &world.server.administrator);
        let query = |uri: &str, sql: &str| query(world, &world.server.authority, uri, sql);
        let [create_analyst, may_signal] = blocks("With a role of the administrator's");
        let [reports_manifest, grant_reports, revoke_reports] = blocks("With a second Tenant");
        let [let_packer_write] = blocks("A second namespace");
        let grant_analyst = grant_reports.replace("reports", "analyst");
        let [packer_manifest, grant_packer, revoke_packer] =
            [reports_manifest, grant_reports, revoke_reports].map(|block| block.replace("reports", "packer"));
        let warehouse = format!("{}-warehouse", lab.namespace);
        lab.another_namespace(&warehouse);
        world.tenant("orders", &rotating_database());
        let reports = create(world, reports_manifest, &lab.namespace, NOT_GRANTED);
        let packer = create(world, &packer_manifest, &warehouse, NOT_GRANTED);
        let password = &world.server.administrator_password;
        assert!(world.server.psql_as(administrator, password, "postgres", create_analyst).is_success());
        let analyst =
            format!("postgresql://analyst:replace-this-password@localhost:{}/orders", world.server.port);
        let uri = |tenant: &str| key(world, tenant, "uri");

        // The grants must also cover tables that are created after a rotation. So run the grants with one of the two login
        // roles of `orders`, and create the table `later` with the other.
        create_table(world, "earlier");
        rotate(world, "orders", "1");
        as_owner(world, &[&grant_analyst, grant_reports, &grant_packer, let_packer_write].concat());
        for tenant in [&reports, &packer] {
            rotate(world, tenant, "1");
            lab.until_reason(TENANT, tenant, "Ready");
        }
        rotate(world, "orders", "2");
        create_table(world, "later");
        for table in ["earlier", "later"] {
            let insert = format!("INSERT INTO {table} (item) VALUES ('milk')");
            query(&uri(&packer), &insert).unwrap();
            for reader in [&analyst, &uri(&reports)] {
                assert_eq!(query(reader, &format!("SELECT count(*) FROM {table}")).unwrap(), "2");
                assert!(query(reader, &insert).unwrap_err().contains("permission denied"));
            }
        }

        // The reader can dump the database, also with a schema that is newer than the grants.
        as_owner(
            world,
            "CREATE SCHEMA audit; CREATE TABLE audit.log (id serial); INSERT INTO audit.log DEFAULT VALUES",
        );
        let dump = shell(world, &world.server.authority, r#"pg_dump "$URI""#, &[("URI", &uri(&reports))]);
        assert!(dump.status.success(), "{}", String::from_utf8_lossy(&dump.stderr));
        assert!(String::from_utf8_lossy(&dump.stdout).contains("setval('audit.log_id_seq', 1"));
        query(&uri(&reports), "CREATE TEMPORARY TABLE scratch AS TABLE later").unwrap();
        as_owner(world, "DROP SCHEMA audit CASCADE");

        for (tenant, revoke) in [(&reports, revoke_reports), (&packer, &revoke_packer)] {
            as_owner(world, revoke);
            assert!(query(&uri(tenant), "SELECT 1").unwrap_err().contains("permission denied"));
            // Restart the controller instead of waiting for its next check.
            world.restart_with(Vec::new());
            world.until_says(TENANT, tenant, NOT_GRANTED);
            lab.until_gone(DATABASE, &world.drop_tenant(tenant));
        }

        // Delete the Tenant `reports` while its role still has grants in the database `orders`. Dropping the role is blocked
        // until an administrator runs the SQL from the status message.
        create(world, reports_manifest, &lab.namespace, NOT_GRANTED);
        as_owner(world, grant_reports);
        let (former, database) = (uri(&reports), world.drop_tenant(&reports));
        let blocked = message(&lab.until_reason(DATABASE, &database, "DropBlocked"));
        assert!(query(&former, "SELECT 1").is_err());
        assert!(
            world
                .server
                .psql_as(administrator, password, "orders", &statements(&blocked).concat())
                .is_success()
        );
        lab.until_gone(DATABASE, &database);

        // Delete the Tenant `orders` while the analyst's role and the Tenant `reports` are still connected to its database.
        create(world, reports_manifest, &lab.namespace, NOT_GRANTED);
        as_owner(world, grant_reports);
        world.sql("postgres", &may_signal.replace("platform_admin", administrator));
        let analyst = json!({"username": "analyst", "password": "replace-this-password"});
        let _sessions =
            [analyst, world.secret("reports")].map(|login| world.session(&login, "orders", "TABLE later"));
        lab.until_gone(DATABASE, &world.drop_tenant("orders"));
        let mut own = world.secret("reports");
        own["database"] = json!("reports");
        assert!(world.logs_in(&own));
        lab.until_gone(DATABASE, &world.drop_tenant(&reports));
        assert_nothing_is_left(world, "administrator analyst");
    });
}

#[test]
#[ignore = "slow"]
fn a_copy_for_a_preview_is_independent_of_its_source() {
    on_each("preview", |world| {
        let lab = &world.lab;
        let [manifest, copy] = blocks("A copy for a preview");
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
        let preview = create(world, manifest, &lab.namespace, "is delivered in");
        for tenant in ["orders", &preview] {
            rotate(world, tenant, "1");
        }

        let authorities = format!("{}{}", world.server.authority, previews.authority);
        let uris = [("SOURCE", &*key(world, "orders", "uri")), ("COPY", &key(world, &preview, "uri"))];
        let copied = shell(world, &authorities, copy, &uris);
        assert!(copied.status.success(), "{}", String::from_utf8_lossy(&copied.stderr));
        rotate(world, &preview, "2");
        lab.until_gone(DATABASE, &world.drop_tenant("orders"));
        assert_nothing_is_left(world, "administrator analyst");
        let migrate =
            "ALTER TABLE items ADD price int; INSERT INTO items (item) VALUES ('milk') RETURNING id";
        assert_eq!(query(world, &previews.authority, &key(world, &preview, "uri"), migrate).unwrap(), "2");
        lab.until_gone(DATABASE, &world.drop_tenant(&preview));
    });
}
