//! Tests changes of an Instance's endpoint and CA.

use covenant::controlplane::postgresql::PostgreSql;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::evidence::has_reason;
use harness::world::wire::Wire;
use harness::world::wired::hold;
use harness::world::{World, majors, new_database, server};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

use super::readers::reader;
use super::{admit, check_now};

const KEPT: &str = "keeps the earlier endpoint";

fn edit(world: &World, endpoint: &Value) {
    world.patch_spec(INSTANCE, "main", &json!({"endpoint": endpoint}));
}

#[test]
#[ignore = "slow"]
fn a_new_endpoint_is_delivered_only_after_the_teams_login_has_worked_there() {
    let world = World::builder("new-endpoint").inspected_often().start();
    let first = world.tenant("shop", &new_database());
    let other = server(*majors().last().unwrap());
    other.stop().unwrap();

    edit(&world, &json!({"port": other.port}));
    world.until_message(TENANT, "shop", KEPT);
    assert!(world.secret("shop") == first);
    world.kubectl_in_namespace(&["delete", "secret", "main-shop-postgresql"]);
    assert!(eventually("the Secret is back", || world.find_secret("shop")) == first);

    // A new process keeps the endpoint too, and still delivers the team's own edit.
    check_now(&world);
    world.patch_spec(TENANT, "shop", &json!({"delivery": {"keys": {"URL": "${uri}"}}}));
    let edited =
        eventually("the new key", || Some(world.secret("shop")).filter(|secret| secret["URL"].is_string()));
    assert!(edited["URL"] == first["uri"]);
    assert!(first.as_object().unwrap().iter().all(|(key, value)| edited[key] == *value));
    assert!(message(&world.lab.until_reason(TENANT, "shop", "Ready")).contains(KEPT));

    let (user, password) = (&world.server.administrator, &world.server.administrator_password);
    world.admin_secret("main", &json!({"username": user, "password": password, "ca.crt": other.authority}));
    edit(&world, &json!({"port": world.server.port}));
    assert!(message(&world.lab.until_reason(TENANT, "shop", "ConnectionNotSecure")).contains(KEPT));
    assert!(world.secret("shop") == edited);

    // The right server answers through a proxy, but admits only the administrator without TLS.
    let proxy = Wire::start(world.server.port);
    admit(&world, &["hostssl all shop"]);
    edit(&world, &json!({"port": proxy.port, "sslMode": "disable"}));
    // A status that is written during a slow delivery lacks the note, so wait for both at once.
    world.lab.until(TENANT, "shop", "refused, with the note", |tenant| {
        has_reason(tenant, "CredentialRefused") && message(tenant).contains(KEPT)
    });
    assert!(world.secret("shop") == edited);

    admit(&world, &["host all shop"]);
    world.lab.until(TENANT, "shop", "Ready without the note", |tenant| {
        has_reason(tenant, "Ready") && !message(tenant).contains(KEPT)
    });
    assert_eq!(world.secret("shop")["port"], proxy.port.to_string());
}

#[test]
#[ignore = "slow"]
fn a_reader_gets_a_new_endpoint_only_after_its_login_to_the_delivered_database_has_worked_there() {
    let world = World::builder("reader-endpoint").inspected_often().start();
    let first = reader(&world);
    // The proxy has no TLS, so through it the reader gets into its own database, but not into `orders`.
    let proxy = Wire::start(world.server.port);
    admit(&world, &["host shop shop", "hostssl orders shop"]);

    edit(&world, &json!({"port": proxy.port, "sslMode": "disable"}));

    let is_refusal = |line: &str| line.contains("28000 FATAL") && line.contains(r#""orders""#);
    wait_until("the login is refused", || world.server.log().lines().any(is_refusal));
    // An edit makes the controller write the Secret, which shows the endpoint that it believes in.
    world.patch_spec(TENANT, "shop", &json!({"delivery": {"keys": {"URL": "${uri}"}}}));
    wait_until("the new key", || world.secret("shop")["URL"].is_string());
    assert_eq!(world.secret("shop")["port"], first["port"]);

    admit(&world, &["host all shop"]);
    check_now(&world);
    let port = proxy.port.to_string();
    wait_until("the new endpoint is delivered", || world.secret("shop")["port"] == port);
}

#[test]
#[ignore = "slow"]
fn a_new_endpoint_is_delivered_although_a_check_at_the_earlier_one_ends_after_its_inspection() {
    let (world, earlier) = World::builder("overtaken-check").start_wired();
    let database = world.provision_database("shop");
    world.lab.until_quiet();
    let proxy = Wire::start(world.server.port);

    // This check already knows the edited Instance, but the pool has the earlier endpoint until the inspection ends.
    let inspection = hold(&proxy, "pg_postmaster_start_time", || edit(&world, &json!({"port": proxy.port})));
    let check = earlier.hold("CONNECTION LIMIT");
    world.patch_spec(DATABASE, &database, &json!({"connectionLimit": 50}));
    let is_inspected = || {
        let instance = world.lab.get(INSTANCE, "main");
        instance["status"]["observedGeneration"] == instance["metadata"]["generation"]
    };
    // On a slow machine, the inspection can time out before the check begins.
    wait_until("the check is held", || earlier.has_matched() || is_inspected());
    drop(inspection);
    wait_until("the inspection has ended", is_inspected);
    drop(check);

    let port = proxy.port.to_string();
    wait_until("the new endpoint is delivered", || world.secret("shop")["port"] == port);
}

/// Points the Instance at a stopped server, and returns that server.
///
/// The next controller process knows the working endpoint only from the Secret.
fn kill_and_mistype_port(world: &World) -> PostgreSql {
    let other = server(*majors().last().unwrap());
    other.stop().unwrap();
    world.kill();
    edit(world, &json!({"port": other.port}));
    other
}

#[test]
#[ignore = "slow"]
fn a_deleted_secret_does_not_return_with_an_untested_endpoint() {
    let world = World::builder("deleted-secret").inspected_often().start();
    let lab = &world.lab;
    let first = world.tenant("shop", &new_database());
    let _stopped = kill_and_mistype_port(&world);
    world.kubectl_in_namespace(&["delete", "secret", "main-shop-postgresql"]);
    world.start();
    lab.until_reason(INSTANCE, "main", "ServerUnreachable");
    assert!(message(&lab.until_reason(TENANT, "shop", "DeliveryPending")).contains("not known to work"));
    assert!(world.find_secret("shop").is_none());

    edit(&world, &json!({"port": world.server.port}));
    lab.until_reason(TENANT, "shop", "Ready");
    assert!(world.secret("shop") == first);
}

#[test]
#[ignore = "slow"]
fn an_edited_port_is_not_taken_for_the_working_endpoint() {
    let world = World::builder("edited-port").inspected_often().start();
    let lab = &world.lab;
    let first = world.tenant("shop", &new_database());
    let _stopped = kill_and_mistype_port(&world);
    let wrong_port = json!({"stringData": {"port": "1"}});
    lab.cluster().patch("secret", &lab.namespace, "main-shop-postgresql", &wrong_port);
    world.start();
    lab.until_reason(TENANT, "shop", "DeliveryPending");
    assert!(world.secret("shop")["uri"] == first["uri"]);

    edit(&world, &json!({"port": world.server.port}));
    lab.until_reason(TENANT, "shop", "Ready");
    assert!(world.secret("shop") == first);
}
