//! Tests the settings of Instances and Tenants: defaults, locale, privileges on the schema `public`, and the Secret's keys
//! and metadata.

use harness::environment::Command;
use harness::fault::Gate;
use harness::lab::{DATABASE, INSTANCE, TENANT, message, ready_status};
use harness::world::{World, new_database, on_each};
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};

fn provision(more: Value) -> Value {
    let mut spec = json!({"provision": more});
    spec["provision"]["instanceRef"] = json!({"name": "main"});
    spec
}

#[test]
fn defaults_locale_and_connection_limit_reach_the_server() {
    on_each("settings", |world| {
        let defaults = json!({"spec": {"defaults": {"reclaimPolicy": "Delete", "connectionLimit": 7}}});
        world.lab.patch(INSTANCE, "main", &defaults).unwrap();
        wait_until("the defaults are seen", || {
            world.lab.get(INSTANCE, "main")["status"]["observedGeneration"] == 2
        });
        world.tenant("chat", &provision(json!({"locale": "C", "encoding": "LATIN1"})));
        let locale =
            "SELECT datcollate, pg_encoding_to_char(encoding) FROM pg_database WHERE datname = 'chat'";
        assert_eq!(world.sql("postgres", locale), "C|LATIN1");

        let limit = || world.sql("postgres", "SELECT rolconnlimit FROM pg_roles WHERE rolname = 'chat'");
        assert_eq!(limit(), "7");
        for (wanted, expected) in [(json!(9), "9"), (Value::Null, "-1")] {
            let edit = json!({"spec": {"connectionLimit": wanted}});
            world.lab.patch(DATABASE, &world.database_of("chat"), &edit).unwrap();
            wait_until("the limit follows", || limit() == expected);
        }
        world.kubectl_in_namespace(&["delete", "pgt", "chat"]);
        wait_until("the database is dropped", || world.databases_and_roles("chat") == (0, 0));

        world.lab.create(TENANT, "klingon", &provision(json!({"locale": "tlh_QO.UTF-8"})));
        let tenant = world.lab.until_reason(TENANT, "klingon", "ProvisioningFailed");
        assert!(message(&tenant).contains("tlh_QO.UTF-8"), "{}", message(&tenant));
        assert_eq!(world.databases_and_roles("klingon"), (0, 0));
    });
}

#[test]
#[ignore = "slow"]
fn a_limit_is_removed_after_a_crash_before_the_status_has_it_but_one_set_by_hand_is_kept() {
    let world = World::new("unrecorded-limit");
    let lab = &world.lab;
    let database = world.provision_database("chat");
    let limit = || world.sql("postgres", "SELECT rolconnlimit FROM pg_roles WHERE rolname = 'chat'");
    let edit = |spec: Value| {
        let edited = lab.patch(DATABASE, &database, &json!({"spec": spec})).unwrap();
        edited["metadata"]["generation"].clone()
    };
    let until_verified = |generation: Value| {
        lab.until(DATABASE, &database, "verified", |found| {
            found["status"]["observedGeneration"] == generation && ready_status(found) == "True"
        })
    };

    let gate = Gate::default();
    lab.proxy.on_writes(usize::MAX, gate.fault(), |write| write.body["status"]["connectionLimit"] == 9);
    edit(json!({"connectionLimit": 9}));
    gate.until_holding();
    assert_eq!(limit(), "9");

    world.kill();
    let removal = edit(json!({"connectionLimit": null}));
    gate.open();
    world.start();
    until_verified(removal);
    assert_eq!(limit(), "-1");

    // Even the number that Covenant once set is now someone else's.
    world.sql("postgres", "ALTER ROLE chat CONNECTION LIMIT 9");
    until_verified(edit(json!({"reclaimPolicy": "Delete"})));
    assert_eq!(limit(), "9");
}

#[test]
#[ignore = "slow"]
fn a_new_database_is_ready_only_when_its_role_can_create_a_table() {
    on_each("schema", |world| {
        let create_table = |secret: &Value| world.sql_as(secret, "CREATE TABLE t ()");
        // Imitate Azure, where the schema `public` belongs to a provider's role that the administrator must join.
        world.sql(
            "template1",
            "CREATE ROLE provider; ALTER SCHEMA public OWNER TO provider; \
             REVOKE CREATE ON SCHEMA public FROM PUBLIC",
        );
        world.lab.create(TENANT, "portal", &new_database());
        let tenant = world.lab.until_reason(TENANT, "portal", "ProvisioningFailed");
        world.follow_sql("postgres", &message(&tenant), r#"GRANT "provider" TO "administrator""#);
        world.lab.until_reason(TENANT, "portal", "Ready");
        create_table(&world.secret("portal"));

        world.sql("template1", "ALTER SCHEMA public OWNER TO postgres");
        world.lab.create(TENANT, "wiki", &new_database());
        let tenant = world.lab.until_reason(TENANT, "wiki", "ProvisioningFailed");
        world.follow_sql("wiki", &message(&tenant), "GRANT USAGE, CREATE ON SCHEMA public");
        world.lab.until_reason(TENANT, "wiki", "Ready");
        create_table(&world.secret("wiki"));

        // Revoke CREATE on `public` in an existing database. The controller must report the missing privilege, but not grant
        // it again.
        world.sql("portal", "REVOKE CREATE ON SCHEMA public FROM portal");
        world.rotate_through_database("portal", "1");
        world.until_message(TENANT, "portal", "cannot create tables");
        assert_eq!(world.sql("portal", "SELECT has_schema_privilege('portal', 'public', 'CREATE')"), "f");
    });
}

#[test]
fn the_secret_takes_the_shape_that_the_application_needs() {
    let world = World::new("shape");
    let resolve = json!({"spec": {"endpoint": {"addressPolicy": "Resolve", "hostaddr": null}}});
    world.lab.patch(INSTANCE, "main", &resolve).unwrap();
    let ca_path = world.server.data().with_file_name("mounted ca.crt");
    let mut spec = new_database();
    spec["delivery"] = json!({"caPath": ca_path, "keys": {"DATABASE_URL": "${uri}"},
        "labels": {"example.com/reload": "yes"}, "annotations": {"example.com/note": "{{ text }}"}});
    world.tenant("flows", &spec);
    let secret = eventually("no hostaddr", || {
        Some(world.secret("flows")).filter(|secret| secret["hostaddr"].is_null())
    });

    std::fs::write(&ca_path, secret["ca.crt"].as_str().unwrap()).unwrap();
    let url = secret["DATABASE_URL"].as_str().unwrap();
    let psql = Command::new(world.server.programs().join("psql"))
        .env_clear()
        .args(["-XAtc", "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()", url])
        .output()
        .unwrap();
    assert_eq!(psql.stdout, b"t\n", "{}", String::from_utf8_lossy(&psql.stderr));

    let secret_command = |words: &[&str]| {
        let place = ["secret/main-flows-postgresql", "-n", &world.lab.namespace];
        world.lab.cluster().kubectl(&[&words[..1], &place, &words[1..]].concat()).success()
    };
    let metadata = || secret_command(&["get", "-o", "jsonpath={.metadata.labels}{.metadata.annotations}"]);
    assert!(metadata().contains(r#""example.com/reload":"yes""#));
    assert!(metadata().contains("{{ text }}"));
    secret_command(&["label", "by-hand=yes"]);
    world.patch_spec(TENANT, "flows", &json!({"delivery": null}));
    wait_until("the key is removed", || world.secret("flows")["DATABASE_URL"].is_null());
    assert!(!metadata().contains("example.com"), "{}", metadata());
    assert!(metadata().contains("by-hand"), "{}", metadata());
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn pgx_logs_in_with_the_uri_alone() {
        let world = World::new("pgx");
        let ca_path = world.server.data().with_file_name("mounted ca.crt");
        let mut spec = new_database();
        spec["delivery"] = json!({"caPath": ca_path});
        let secret = world.tenant("flows", &spec);
        std::fs::write(&ca_path, secret["ca.crt"].as_str().unwrap()).unwrap();
        let pgx = Command::downloading("go")
            .args(["run", "-mod=readonly", "."])
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/assets/pgx"))
            .env("GOWORK", "off")
            .env("DATABASE_URL", secret["uri"].as_str().unwrap())
            .output()
            .expect("go is installed");
        assert_eq!(pgx.stdout, b"flows, verified: true\n", "{}", String::from_utf8_lossy(&pgx.stderr));
    }

    #[test]
    #[ignore = "slow"]
    fn unresolvable_host_is_reported() {
        let world = World::new("unresolved");
        let edit = json!({"spec": {"endpoint": {"host": "db.invalid", "addressPolicy": "Resolve", "hostaddr": null}}});
        world.lab.patch(INSTANCE, "main", &edit).unwrap();
        let instance = world.lab.until_reason(INSTANCE, "main", "ServerUnreachable");
        assert!(message(&instance).contains("does not resolve"), "{}", message(&instance));
    }
}
