//! Adds notes to `covenant status` about what the conditions do not show: misspelled or misplaced annotations, pending
//! requests, reservations, and how to drop a Released Database.
//!
//! A *request* is a `rotate` or `revoke` annotation, which asks for a new password.

use serde_json::Value;

use super::related::Related;
use super::{grants, unfinished_drop};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::{Kind, names};
use crate::cli::json::{annotation, is_deleting, name_of, namespace_of};
use crate::cli::view::{DatabaseView, TenantView};
use crate::objects::{Availability, Closure, Reservation};
use crate::rules::suggestion::nearest;

const IGNORED_REQUEST: &str = "a request for a new password has no effect";

/// The annotations that ask for a new password, without their prefix.
const REQUESTS: [&str; 2] = ["revoke", "rotate"];
/// The annotations that are valid only on a Database, without their prefix.
const DATABASE_ONLY: [&str; 2] = ["abandon", "hand-back"];

/// A label or annotation that looks like one of Covenant's but has no effect, for example because of a typo.
pub(super) struct Mistake {
    /// Whether the user probably meant the `rotate` or `revoke` annotation.
    pub(super) is_request: bool,
    pub(super) text: String,
}

/// Finds misspelled or misplaced Covenant annotations on a Tenant or Database.
pub(super) fn mistakes(kind: Kind, object: &Value) -> Vec<Mistake> {
    let mut found = Vec::new();
    for (field, is_label) in [("/metadata/annotations", false), ("/metadata/labels", true)] {
        for (key, value) in object.pointer(field).and_then(Value::as_object).into_iter().flatten() {
            found.extend(value.as_str().and_then(|value| mistake(kind, object, is_label, key, value)));
        }
    }
    found
}

/// The word in `known` that the label or annotation `key` probably means.
fn meant_word(key: &str, is_label: bool, known: &[&'static str]) -> Option<&'static str> {
    let mut known = known.iter().copied();
    // Only keys with Covenant's own prefixes are checked for typos. Any other key may belong to another tool.
    match key.split_once('/') {
        Some((names::DATABASE_GROUP | names::SECRETS_GROUP, word)) => nearest(word, known),
        None if !is_label => known.find(|word| *word == key),
        _ => None,
    }
}

fn mistake(kind: Kind, object: &Value, is_label: bool, key: &str, value: &str) -> Option<Mistake> {
    let word = meant_word(key, is_label, [REQUESTS, DATABASE_ONLY].as_flattened())?;
    let meant = format!("{}/{word}", names::DATABASE_GROUP);
    let is_request = REQUESTS.contains(&word);

    let remedy = if !is_request && kind == Kind::PostgreSQLTenant {
        format!(
            "remove it; if you need its effect, ask a resource administrator to set the annotation {meant} on the \
            PostgreSQLDatabase"
        )
    } else if annotation(object, &meant).and_then(Value::as_str) != Some(value) {
        format!("remove it, and set the annotation {meant}")
    } else if is_request && value.is_empty() {
        "it is empty; give it a value, or remove it".to_owned()
    } else {
        // Nothing to report: the object has the correctly spelled annotation, with this value.
        return None;
    };

    let field = if is_label { "label" } else { "annotation" };
    let name = name_of(object);
    Some(Mistake { is_request, text: format!("the {field} {key} on {kind} {name} has no effect: {remedy}") })
}

/// The notes of a Tenant or Database, and what its first line says about the worst of them.
pub(super) fn of(kind: Kind, object: &Value, related: &Related) -> (Vec<String>, Option<&'static str>) {
    let sentence = |note| format!("Note: {note}.");
    let is_mistaken = mistakes(kind, object).iter().any(|mistake| mistake.is_request);
    match kind {
        Kind::PostgreSQLTenant => {
            let tenant = TenantView::of(object);
            let on_secret = of_secret(&tenant, related);
            let ignored = (is_mistaken || !on_secret.is_empty()).then_some(IGNORED_REQUEST);

            let own = of_tenant(object, related.get(tenant.database_target()).ok().flatten());
            let notes =
                grants::notes(&tenant).into_iter().chain(own.into_iter().map(sentence)).chain(on_secret);
            (notes.collect(), ignored.or(grants::awaited(&tenant).map(|_| "a grant is not in effect")))
        }
        Kind::PostgreSQLDatabase => {
            let of_drop = unfinished_drop::notes(&DatabaseView::of(object));
            let caveat =
                is_mistaken.then_some(IGNORED_REQUEST).or(of_drop.first().map(|_| unfinished_drop::CAVEAT));

            let notes = of_database(object).into_iter().chain(reservation(object)).chain(how_to_drop(object));
            (notes.chain(of_drop).map(sentence).collect(), caveat)
        }
        Kind::SecretContract | Kind::PostgreSQLInstance => (Vec::new(), None),
    }
}

/// Notes the requests that were set on a Tenant's Secret.
fn of_secret(tenant: &TenantView<'_>, related: &Related) -> Vec<String> {
    let note = |key: &String| {
        let request =
            if meant_word(key, false, &REQUESTS)? == "revoke" { Request::Revoke } else { Request::Rotate };
        Some(format!(
            "Note: the annotation {key} on Secret {} has no effect. Remove it, and run: {}",
            tenant.delivered_secret()?,
            request.on_tenant(namespace_of(tenant.object), name_of(tenant.object))
        ))
    };
    related.secret(tenant).into_iter().flat_map(|secret| secret.annotations.keys()).filter_map(note).collect()
}

fn of_database(database: &Value) -> Vec<String> {
    let mut notes: Vec<_> =
        mistakes(Kind::PostgreSQLDatabase, database).into_iter().map(|found| found.text).collect();
    let name = name_of(database);
    if DatabaseView::of(database).is_abandoned && !is_deleting(database) {
        notes.push(format!(
            "PostgreSQLDatabase {name} has the annotation abandon, so deleting it or its Tenant does not drop the data, \
             whatever the reclaim policy"
        ));
    }
    notes
}

/// Which Tenants an unbound Database admits, unless it admits all. Those that it turns away are not told why.
fn reservation(database: &Value) -> Option<String> {
    let view = DatabaseView::of(database);
    match view.availability() {
        Availability::Closed(Closure::MalformedReservation) => Some(format!(
            "no Tenant can bind it: correct the annotation, whose key must be {}, and whose value NAMESPACE/NAME",
            names::RESERVED_FOR_ANNOTATION
        )),
        Availability::Closed(Closure::TakenOver) => Some(
            "no Tenant can bind it, because its data was taken over: use covenant reopen --for".to_owned(),
        ),
        Availability::Closed(Closure::Assigned | Closure::MarkedForDrop) => None,
        _ if let Reservation::Only(tenant) = &view.reservation => {
            Some(format!("it is reserved for PostgreSQLTenant {tenant}"))
        }
        _ => None,
    }
}

/// The command that drops a Released Database. Deleting it is not enough, because its policy is frozen until it is re-opened.
fn how_to_drop(database: &Value) -> Option<String> {
    let database = DatabaseView::of(database);
    if database.phase() != Some(DatabasePhase::Released)
        || database.is_being_handed_back()
        || database.may_hide_work
        || database.status.was_released_unverified()
        || database.metadata.is_deleting
        || database.is_marked_for_drop
    {
        return None;
    }
    Some(format!("to drop its data for good: {}", database.target.command("drop")))
}

/// Returns the notes for a Tenant, including those of its Database. `database` is `None` if it could not be read.
fn of_tenant(tenant: &Value, database: Option<&Value>) -> Vec<String> {
    let mut notes: Vec<_> =
        mistakes(Kind::PostgreSQLTenant, tenant).into_iter().map(|found| found.text).collect();

    let tenant = TenantView::of(tenant);
    let pending = tenant.requests.unanswered(&tenant.status.answered());
    if pending.revoke.is_none()
        && let Some(value) = pending.rotate
        && let Some(previous) = tenant.previous_username()
        && tenant.rotation.is_some()
    {
        notes.push(format!(
            "the rotation {value:?} is queued until the previous rotation's overlap period ends, when login is disabled \
             for the old role {previous:?}"
        ));
    }

    notes.extend(database.into_iter().flat_map(of_database));
    notes
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::api::names::{ABANDON_ANNOTATION, HAND_BACK_ANNOTATION, REVOKE_ANNOTATION, ROTATE_ANNOTATION};

    fn found(kind: Kind, field: &str, key: &str, value: &str) -> Vec<Mistake> {
        mistakes(kind, &json!({"metadata": {"name": "orders", field: {key: value}}}))
    }

    #[test]
    fn no_drop_is_advised_if_a_hand_back_may_be_pending() {
        let released = |pending| json!({"metadata": {"name": "orders"}, "status": {"phase": "Released", "handBackPending": pending}});

        assert!(how_to_drop(&released(json!(false))).is_some());
        assert_eq!(how_to_drop(&released(json!("unreadable"))), None);
    }

    #[test]
    fn mistaken_request_names_the_right_annotation() {
        for kind in [Kind::PostgreSQLTenant, Kind::PostgreSQLDatabase] {
            for (field, key, value, meant) in [
                ("annotations", "database.ayatori.ddupan.top/revok", "1", REVOKE_ANNOTATION),
                ("annotations", "database.ayatori.ddupan.top/Rotate", "1", ROTATE_ANNOTATION),
                ("annotations", REVOKE_ANNOTATION, "", REVOKE_ANNOTATION),
                ("annotations", "revoke", "1", REVOKE_ANNOTATION),
                ("annotations", "secrets.codepop.tech/revoke", "1", REVOKE_ANNOTATION),
                ("labels", REVOKE_ANNOTATION, "1", REVOKE_ANNOTATION),
            ] {
                let found = found(kind, field, key, value);
                assert!(matches!(&found[..], [one] if one.is_request && one.text.contains(meant)), "{key}");
            }
        }
    }

    #[test]
    fn database_annotation_on_a_tenant_is_a_mistake() {
        for key in [ABANDON_ANNOTATION, HAND_BACK_ANNOTATION] {
            assert!(found(Kind::PostgreSQLDatabase, "annotations", key, "").is_empty());
            let found = found(Kind::PostgreSQLTenant, "annotations", key, "true");
            assert!(!found[0].is_request);
            assert!(found[0].text.ends_with("on the PostgreSQLDatabase"));
        }
    }

    #[test]
    fn valid_corrected_and_foreign_keys_are_not_mistakes() {
        for (field, key) in [
            ("annotations", REVOKE_ANNOTATION),
            ("annotations", names::ROTATED_AT_ANNOTATION),
            ("annotations", names::REVOKED_AT_ANNOTATION),
            ("annotations", "example.com/revoke"),
            ("annotations", "remote"),
            ("labels", "rotate"),
        ] {
            assert!(found(Kind::PostgreSQLTenant, field, key, "1").is_empty(), "{key}");
        }
        let corrected = json!({"metadata": {"annotations": {"revoke": "1", REVOKE_ANNOTATION: "1"}}});
        assert!(mistakes(Kind::PostgreSQLTenant, &corrected).is_empty());
    }

    #[test]
    fn mistaken_request_reaches_the_first_line() {
        for (key, caveat) in [("revoke", Some(IGNORED_REQUEST)), ("abandon", None)] {
            let tenant = json!({"metadata": {"annotations": {key: "1"}}});

            let (notes, found) = of(Kind::PostgreSQLTenant, &tenant, &Related::default());

            assert_eq!((found, notes.len()), (caveat, 1));
        }
    }

    #[test]
    fn abandon_is_noted_until_the_deletion_begins() {
        let mut database = json!({"metadata": {"name": "db", "annotations": {ABANDON_ANNOTATION: ""}}});
        let notes = of_tenant(&json!({}), Some(&database));
        assert!(
            matches!(&notes[..], [note] if note.contains("deleting it or its Tenant does not drop the data")),
            "{notes:?}"
        );
        database["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        assert!(of_database(&database).is_empty());
    }

    #[test]
    fn rotation_that_waits_for_an_overlap_is_noted() {
        let notes = |answered: &str| {
            let login = json!({"username": "_orders", "previousUsername": "orders", "request": answered});
            let tenant = json!({"metadata": {"annotations": {ROTATE_ANNOTATION: "2"}},
                "spec": {"rotation": {}}, "status": {"login": login}});
            of_tenant(&tenant, None)
        };
        assert!(
            notes("1")[0].starts_with("the rotation \"2\" is queued until the previous rotation's overlap")
        );
        assert!(notes("2").is_empty());
    }
}
