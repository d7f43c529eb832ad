//! The output for many objects. `COVENANT_UPDATE=1 cargo test --lib cli::status` rewrites the snapshot.

use serde_json::{Value, json};

use super::objects::{NOT_REVOKED, OUTAGE, Object, event, output, ready};
use crate::api::Kind::{self, PostgreSQLDatabase, PostgreSQLInstance, PostgreSQLTenant, SecretContract};

const SNAPSHOT: &str = "src/cli/status/tests/lists.txt";

fn waiting(name: &str) -> Object {
    let message = format!(
        "PostgreSQLInstance \"main\" is not Ready (ServerUnreachable), and the Secret follows as soon as it is. Tell the \
         platform team: {OUTAGE}"
    );
    ready(PostgreSQLTenant, name).failing("InstanceNotReady", &message)
}

fn cut_off(name: &str) -> Object {
    ready(PostgreSQLTenant, name).with("ServerReachable", "False", "ServerUnreachable", OUTAGE)
}

fn on_spare(kind: Kind, name: &str) -> Object {
    let spare = json!({"name": "spare"});
    ready(kind, name).set("spec", "instanceRef", spare.clone()).set(
        "spec",
        "provision",
        json!({"instanceRef": spare}),
    )
}

/// Thirty objects while the Instance `main` is down. The most urgent one is Ready, and in the middle.
fn bad_day() -> Vec<Object> {
    let mut objects = Vec::from(["api", "cache", "mail", "web"].map(|name| ready(SecretContract, name)));
    objects
        .push(ready(SecretContract, "search").failing("SecretNotFound", "Secret \"search\" does not exist."));
    objects.push(ready(PostgreSQLInstance, "main").failing("ServerUnreachable", OUTAGE));
    objects.push(ready(PostgreSQLInstance, "spare"));
    for name in ["db-blog", "db-cart", "db-news", "db-orders", "db-stock", "db-wiki"] {
        objects.push(ready(PostgreSQLDatabase, name).failing("ServerUnreachable", OUTAGE));
    }
    objects.extend(
        ["db-audit", "db-chat", "db-maps", "db-shifts"].map(|name| on_spare(PostgreSQLDatabase, name)),
    );
    objects.push(on_spare(PostgreSQLDatabase, "db-old").with(
        "GrantsEnding",
        "True",
        "AccessRemains",
        "PUBLIC may connect.",
    ));
    objects.extend(["audit", "chat", "maps", "shifts"].map(|name| on_spare(PostgreSQLTenant, name)));
    objects.extend(["blog", "cart"].map(cut_off));
    objects.push(cut_off("orders").revoking("RevocationPending", NOT_REVOKED));
    objects.extend(["news", "stock", "wiki", "forum"].map(waiting));
    objects
        .push(on_spare(PostgreSQLTenant, "polls").failing("DatabaseLost", "The database no longer exists."));
    objects
}

fn list(objects: &[Object], events: Option<&[Value]>) -> String {
    output(objects.iter().map(Object::subject).collect(), events)
}

#[test]
fn a_list_ends_with_the_emergency_and_gives_a_shared_cause_once() {
    let events = [
        event("db-blog", 1, "Normal", "Bound", "It is bound."),
        event("news", 2, "Warning", "InstanceNotReady", OUTAGE),
        event("db-cart", 3, "Warning", "ChangeUnconfirmed", "No standby has confirmed the new password."),
    ];
    let text = list(&bad_day(), Some(&events));
    let last = text.rsplit("\n\n").next().unwrap();
    assert!(last.starts_with("PostgreSQLTenant shop/orders: its revocation is not done"), "{text}");
    assert_eq!(text.matches("refuses the connection").count(), 1, "{text}");
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(SNAPSHOT);
    if std::env::var_os("COVENANT_UPDATE").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == text, "{SNAPSHOT} differs from:\n{text}");
}

#[test]
fn a_reader_without_events_or_instances_gets_the_cause_once() {
    let text = list(&["a", "b", "c"].map(waiting), None);
    assert_eq!(text.matches("is not Ready: InstanceNotReady\n").count(), 3, "{text}");
    for part in ["db.example.com", "For each of these 3 objects", "Events: not shown"] {
        assert_eq!(text.matches(part).count(), 1, "{part}: {text}");
    }
}

#[test]
fn an_object_is_referred_only_to_its_own_instance() {
    let objects = [
        ready(PostgreSQLInstance, "main").failing("ServerUnreachable", OUTAGE),
        on_spare(PostgreSQLDatabase, "db").failing("ServerUnreachable", OUTAGE),
    ];
    assert_eq!(list(&objects, None).matches("refuses the connection").count(), 2);
}

#[test]
fn a_note_is_given_once() {
    let noted =
        |object: Object| object.with("KeysValid", "True", "RulesSatisfied", "Fine. Note: it expires.");
    let objects =
        [ready(SecretContract, "api"), ready(SecretContract, "web").failing("SecretNotFound", "None.")];

    let text = list(&objects.map(noted), Some(&[]));

    assert_eq!(text.matches("it expires").count(), 1, "{text}");
    assert!(text.ends_with("  The same note as for SecretContract shop/api\n"), "{text}");
}
