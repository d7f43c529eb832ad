//! Grants on real servers, with an administrator that is no superuser. The Tenant `orders` shares its database.

mod changes;
mod connect_role;
mod lifecycle;
mod locks;
mod nightly;
mod obstacles;
mod privileges;
mod races;
mod revoked;
mod unconfirmed;
mod withdrawn;
mod withheld;

use std::sync::atomic::{AtomicU32, Ordering};

use harness::eventually;
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::evidence::is_ready;
use harness::world::team::rotating_database;
use harness::world::{World, on_each};
use serde_json::{Value, json};

const READ: &str = "SELECT count(*) FROM items";
const WRITE: &str = "INSERT INTO items DEFAULT VALUES";
const READER: (&str, &str) = ("reports", "ReadOnly");

/// Creates `orders` with a table, from a template like that of PostgreSQL 15 and later. Returns its Secret.
fn create_owner(world: &World) -> Value {
    world.restrict_public_schema();
    let secret = world.tenant("orders", &rotating_database());
    world.sql_as(&secret, "CREATE TABLE items (id serial)");
    secret
}

/// Creates a Tenant that consents to a grant of `orders`.
fn create_guest(world: &World, name: &str) {
    let mut spec = rotating_database();
    spec["delivery"] = json!({"database": "orders"});
    world.lab.create(TENANT, name, &spec);
}

/// Replaces the grants of `orders`.
fn set_grants(world: &World, grants: &[(&str, &str)]) {
    let grants: Vec<Value> =
        grants.iter().map(|(name, access)| json!({"tenantRef": {"name": name}, "access": access})).collect();
    world.patch_spec(TENANT, "orders", &json!({"grants": grants}));
}

/// Creates `orders` and its reader `reports`, and returns their Secrets.
fn owner_and_reader(world: &World) -> (Value, Value) {
    let secret = create_owner(world);
    create_guest(world, "reports");
    set_grants(world, &[READER]);
    (secret, until_admitted(world, "reports"))
}

fn entry(owner: &Value, guest: &str) -> Value {
    let mut entries = owner["status"]["grants"].as_array().into_iter().flatten();
    entries.find(|entry| entry["tenantRef"]["name"] == guest).cloned().unwrap_or_default()
}

/// Waits until the owner is Ready for its current spec, and its entry for `guest` satisfies `holds`. Returns its message.
#[track_caller]
fn until_entry(world: &World, guest: &str, what: &str, holds: impl Fn(&Value) -> bool) -> String {
    let owner = world.lab.until(TENANT, "orders", what, |owner| {
        world.start_if_killed();
        owner["status"]["observedGeneration"] == owner["metadata"]["generation"]
            && is_ready(owner)
            && holds(&entry(owner, guest))
    });
    entry(&owner, guest)["message"].as_str().unwrap_or_default().to_owned()
}

#[track_caller]
fn until_state(world: &World, guest: &str, state: &str, reason: &str) -> String {
    until_entry(world, guest, reason, |entry| entry["state"] == state && entry["reason"] == reason)
}

/// Waits until both sides report the access, and returns the guest's Secret.
#[track_caller]
fn until_admitted(world: &World, guest: &str) -> Value {
    until_state(world, guest, "Active", "Granted");
    world.lab.until_reason(TENANT, guest, "Ready");
    world.secret(guest)
}

/// Waits until the owner reports that the access has ended, which must then be true.
#[track_caller]
fn until_ended(world: &World, guest: &str, secret: &Value) {
    until_entry(world, guest, "the access has ended", |entry| entry["role"].is_null());
    assert_locked_out(world, secret);
}

#[track_caller]
fn assert_locked_out(world: &World, secret: &Value) {
    let user = secret["username"].as_str().unwrap();
    let sessions = format!(
        "SELECT count(*) FROM pg_stat_activity WHERE datname = 'orders' AND usename = '{user}' AND application_name <> 'covenant'"
    );
    assert_eq!(world.sql("postgres", &sessions), "0");
    assert!(!world.logs_in(secret), "{user} can still connect");
}

fn may_run(world: &World, secret: &Value, statement: &str) -> bool {
    world.psql_as(secret, "orders", statement).is_success()
}

/// Makes the running controller inspect the server and check its databases now, instead of within minutes.
fn recheck(world: &World) {
    static COUNT: AtomicU32 = AtomicU32::new(1000);
    let (lab, count) = (&world.lab, COUNT.fetch_add(1, Ordering::Relaxed));
    // Any edit of the Instance causes an inspection. A default leaves the existing databases alone.
    world.patch_spec(INSTANCE, "main", &json!({"defaults": {"connectionLimit": count}}));
    lab.until(INSTANCE, "main", "inspected", |instance| {
        instance["status"]["observedGeneration"] == instance["metadata"]["generation"]
    });
    // Any change of this annotation causes a check. A value that is no OID confirms nothing.
    let annotations = json!({covenant::api::names::CONFIRMED_DATABASE_ANNOTATION: format!("none-{count}")});
    for database in lab.all(DATABASE) {
        let name = database["metadata"]["name"].as_str().unwrap();
        lab.patch_if_there(DATABASE, name, &json!({"metadata": {"annotations": annotations}}));
    }
}

fn groups(world: &World) -> String {
    world.sql("postgres", "SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles WHERE rolname ~ '-(readers|writers)$'")
}

#[test]
fn a_reader_has_access_until_its_grant_is_removed() {
    on_each("grant", |world| {
        create_owner(world);
        let log = world.server.log();
        let template_checks = log.matches("SELECT DISTINCT refobjid FROM pg_shdepend").count();
        assert_eq!(
            log.matches("pg_shdepend").count(),
            template_checks,
            "guests were looked for without a grant"
        );
        set_grants(world, &[READER]);
        until_state(world, "reports", "Waiting", "NoConsent");
        create_guest(world, "reports");
        let reader = until_admitted(world, "reports");
        assert!(may_run(world, &reader, READ));
        assert!(!may_run(world, &reader, WRITE));
        assert_eq!(world.lab.get(TENANT, "reports")["status"]["grantedAccess"], "ReadOnly");

        let _sessions =
            ["orders", "reports"].map(|database| world.open_session(&reader, database, "SELECT 1"));
        set_grants(world, &[]);
        until_ended(world, "reports", &reader);
        assert_eq!(world.session_count(), "1", "the session in its own database stays");
        assert_eq!(groups(world), "orders-readers orders-writers");
        world.lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");
        world.until_message(TENANT, "reports", "or the platform team");
        for tenant in ["orders", "reports"] {
            for reason in ["GrantActive", "GrantEnded"] {
                let is_it = |event: &Value| event["regarding"]["name"] == tenant && event["reason"] == reason;
                eventually(reason, || world.lab.events().into_iter().find(is_it));
            }
        }
    });
}

const PAGES: [&str; 5] = [
    include_str!("../../../../docs/operate/managed-services.md"),
    include_str!("../../../../docs/operate/servers.md"),
    include_str!("../../../../docs/databases/share.md"),
    include_str!("../../../../docs/details/sharing.md"),
    include_str!("../../../../docs/databases/copy.md"),
];

/// Returns the code blocks of the section `heading`. Panics unless there are exactly `N`, so that no new block goes
/// untested.
pub(super) fn blocks<const N: usize>(heading: &str) -> [&'static str; N] {
    let (_, rest) =
        PAGES.iter().find_map(|page| page.split_once(&format!("# {heading}\n"))).expect("the heading");
    let section = rest.split("\n##").next().unwrap();
    let code = section.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap().1);
    code.collect::<Vec<_>>().try_into().expect("as many blocks as the test runs")
}
