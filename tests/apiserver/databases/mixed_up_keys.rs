//! Values under the wrong key of the admin Secret or of a credential. None may reach a text or a team's Secret.

use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::wait_until;
use harness::world::evidence::messages;
use harness::world::fixtures::import;
use harness::world::traced::TracedController;
use harness::world::{World, instance_spec, majors, new_database};
use serde_json::{Value, json};

/// Short, because a long password is also removed from errors wherever it occurs.
const PASSWORD: &str = "Mark3d-pw";
const KEYS: [&str; 3] = ["username", "password", "ca.crt"];

/// Asserts that `value` is in no object, Event, log line or metric.
#[track_caller]
fn assert_never_shown(world: &World, controller: &TracedController, value: &str) {
    let objects = [TENANT, DATABASE, INSTANCE].iter().flat_map(|kind| world.lab.all(kind));
    let events = [world.lab.events(), world.lab.events_in("default")].concat();
    assert!(!events.is_empty());
    let texts = format!("{:#}\n{}", objects.chain(events).collect::<Value>(), controller.output());
    assert_eq!(texts.lines().find(|line| line.contains(value)), None);
}

/// Each choice of the three keys, also with a key used twice.
fn all_references() -> Vec<Value> {
    let mut references = Vec::new();
    for user in KEYS {
        for password in KEYS {
            references.extend(KEYS.map(
                |ca| json!({"name": "marked", "usernameKey": user, "passwordKey": password, "caKey": ca}),
            ));
        }
    }
    references
}

fn allow_logins_without_tls(world: &World) {
    world.server.write("pg_hba.conf", "host all all 127.0.0.1/32 scram-sha-256\n").unwrap();
    world.server.restart().unwrap();
}

fn edit_imported_login(world: &World, username: &str, password: &str) {
    let edit = json!({"stringData": {"username": username, "password": password}});
    world.lab.cluster().patch("secret", "covenant-credentials", "old", &edit);
}

#[test]
#[ignore = "slow"]
fn no_choice_of_keys_shows_a_value_of_the_admin_secret() {
    let world = World::builder("admin-keys").major(majors()[0]).start();
    world.kill();
    allow_logins_without_tls(&world);
    world
        .sql("postgres", &format!("CREATE ROLE marked_name LOGIN CREATEDB CREATEROLE PASSWORD '{PASSWORD}'"));
    let ca = format!("# marked-ca\n{}", world.server.authority);
    world.admin_secret("marked", &json!({"username": "marked_name", "password": PASSWORD, "ca.crt": ca}));
    let mut names = Vec::new();
    for ssl_mode in ["disable", "verify-full"] {
        for reference in all_references() {
            let name = format!("choice{}", names.len());
            let mut spec = instance_spec("marked", world.server.port);
            spec["endpoint"]["sslMode"] = ssl_mode.into();
            spec["adminCredentialRef"] = reference;
            world.lab.create(INSTANCE, &name, &spec);
            world.lab.create(TENANT, &name, &json!({"provision": {"instanceRef": {"name": name}}}));
            names.push(name);
        }
    }

    let controller = TracedController::start(&world);

    let mut secrets = Vec::new();
    for name in &names {
        let is_delivered = |tenant: &Value| tenant["status"]["binding"].is_object();
        let tenant = world.lab.until(TENANT, name, "delivered or refused", |tenant| {
            is_delivered(tenant) || messages(tenant).contains("cannot log in")
        });
        if is_delivered(&tenant) {
            secrets.push(world.secret(name));
        }
    }
    for value in [PASSWORD, "marked_name", "marked-ca"] {
        assert_never_shown(&world, &controller, value);
    }
    let delivered: Vec<_> = secrets.iter().map(|secret| secret["ca.crt"].as_str().unwrap()).collect();
    assert_eq!(
        delivered,
        ["", "", ca.as_str(), ca.as_str()],
        "each caKey without TLS, and the right one with it"
    );
    assert!(!json!(secrets).to_string().contains(PASSWORD));
}

#[test]
#[ignore = "slow"]
fn a_refusal_by_pg_hba_conf_keeps_its_details_and_reads_alike_for_any_user() {
    let world = World::builder("refused-admin").without_instance().start();
    world.server.write("pg_hba.conf", "hostssl all all 127.0.0.1/32 scram-sha-256\n").unwrap();
    world.server.restart().unwrap();
    for (name, username, password) in [("right", "postgres", PASSWORD), ("swapped", PASSWORD, "postgres")] {
        world.admin_secret(name, &json!({"username": username, "password": password}));
        let mut spec = instance_spec(name, world.server.port);
        spec["endpoint"]["sslMode"] = "disable".into();

        world.lab.create(INSTANCE, name, &spec);

        let message = world.until_message(INSTANCE, name, "cannot log in");
        assert!(message.contains(r#"host "127.0.0.1", user [redacted], no encryption"#), "{message}");
        assert!(!message.contains(PASSWORD), "{message}");
    }
}

#[test]
#[ignore = "slow"]
fn a_ca_that_is_withheld_has_a_note_and_holds_up_no_password() {
    let world = World::builder("withheld-ca").major(majors()[0]).start();
    let server = &world.server;
    let mut spec = new_database();
    spec["delivery"] = json!({"keys": {"CA": "<${ca.crt}>"}});
    let sound = world.tenant("shop", &spec);

    let key = std::fs::read_to_string(server.data().join("server.key")).unwrap();
    world.set_admin_secret(&server.administrator_password, &format!("{key}{}", server.authority));
    allow_logins_without_tls(&world);
    world.restart_controllers();
    world.until_message(INSTANCE, "main", "includes a private key");
    world.lab.until_quiet();
    assert_eq!(world.secret("shop"), sound);

    let commented = |comment: &str| format!("# {comment}\n{}", server.authority);
    world.set_admin_secret(&server.administrator_password, &commented(&server.administrator_password));
    world.restart_controllers();
    wait_until("the password is left out", || world.secret("shop")["ca.crt"] == commented("[redacted]"));

    let edit =
        json!({"spec": {"endpoint": {"sslMode": "disable"}, "adminCredentialRef": {"caKey": "password"}}});
    world.lab.patch(INSTANCE, "main", &edit).unwrap();
    world.until_message(INSTANCE, "main", "teams get an empty ca.crt");
    wait_until("the CA is empty", || world.secret("shop")["ca.crt"] == "");
    assert_eq!(world.revoke("shop", "1")["CA"], "<>");
}

#[test]
#[ignore = "slow"]
fn a_password_that_was_delivered_as_the_ca_is_removed_even_during_an_outage() {
    let world = World::builder("delivered-ca").major(majors()[0]).start();
    world.tenant("shop", &new_database());
    world.kill();
    world.set_admin_secret("refused", PASSWORD);
    let leak = json!({"stringData": {"ca.crt": PASSWORD}});
    world.lab.cluster().patch("secret", &world.lab.namespace, "main-shop-postgresql", &leak);

    world.start();

    wait_until("the CA is empty", || world.secret("shop")["ca.crt"] == "");
}

#[test]
#[ignore = "slow"]
fn a_password_in_the_username_of_an_import_is_neither_shown_nor_delivered() {
    let world = World::builder("import-keys").major(majors()[0]).start();
    import(&world);
    let secret = world.tenant("old", &json!({"databaseRef": {"name": "old"}}));
    world.kill();
    edit_imported_login(&world, &format!("postgresql://old:{PASSWORD}@db/old"), "long ago");
    // While the Instance is down, no check of the import comes before the delivery.
    world.set_admin_secret("refused", &world.server.authority);

    world.start();

    world.lab.until_reason(TENANT, "old", "DeliveryPending");
    assert_eq!(world.secret("old"), secret);

    world.repair_admin_secret();
    world.restart_controllers();
    let database = world.lab.until_reason(DATABASE, "old", "ImportRefused");
    assert!(message(&database).contains("swapped keys"), "{}", message(&database));
    assert!(!json!([database, world.lab.get(TENANT, "old")]).to_string().contains(PASSWORD));
}

#[test]
#[ignore = "slow"]
fn the_drop_of_an_import_does_not_show_a_password_in_its_username() {
    let world = World::builder("drop-keys").major(majors()[0]).start();
    import(&world);
    world.kill();
    world.lab.delete(DATABASE, "old");
    // The server cuts this name at 63 bytes.
    let uri = format!("postgresql://old:{PASSWORD}@{}.example.com/old", "d".repeat(40));
    for (username, refusal) in [(PASSWORD, "failed for user [redacted]."), (&uri, "authentication failed.")] {
        edit_imported_login(&world, username, "old");
        let controller = TracedController::start(&world);
        world.until_message(DATABASE, "old", refusal);
        assert_never_shown(&world, &controller, PASSWORD);
    }
}

#[test]
#[ignore = "slow"]
fn a_stored_credential_with_swapped_keys_is_not_shown_and_a_revocation_repairs_it() {
    let world = World::builder("stored-keys").major(majors()[0]).start();
    let secret = world.tenant("shop", &new_database());
    world.kill();
    let swap = json!({"stringData": {"username": secret["password"], "password": "shop"}});
    world.kubectl_on_credential("shop", "patch", &["--type=merge", "-p", &swap.to_string()]);

    let controller = TracedController::start(&world);

    world.lab.until_reason(DATABASE, &world.database_of("shop"), "CredentialRefused");
    assert_eq!(world.revoke("shop", "1")["username"], "shop");
    assert_never_shown(&world, &controller, secret["password"].as_str().unwrap());
}
