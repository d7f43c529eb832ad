//! Which Databases are duplicates, for each combination of names and of answers from their servers.

use super::*;
use crate::controller::database::server::ServerStart;
use crate::objects::Instance;

const IMPORT: &str = "Import";
const PROVISION: &str = "Provision";

/// An empty `started_at` stands for no answer.
fn reading(started_at: &str) -> Option<ServerStart> {
    let start = ServerStart { started_at: started_at.to_owned(), is_writable: started_at != "standby" };
    (!started_at.is_empty()).then_some(start)
}

fn own_server(identifier: &str, readings: [&str; 2]) -> OwnServer {
    OwnServer { identifier: identifier.to_owned(), readings: readings.map(reading) }
}

/// An import of [`database`] through the Instance `alias`.
fn namesake(identifier: &str, started_at: &str) -> Namesake {
    let status =
        json!({"observedGeneration": 1, "systemIdentifier": identifier, "conditions": ready("Ready")});
    let Object::Instance(instance) = parse(Resource::Instance, "alias", "i1", "", json!({}), status) else {
        panic!("not an Instance");
    };
    let database = Database { instance: "alias".to_owned(), source: IMPORT.to_owned(), ..database() };
    Namesake { database, instance: Some(*instance), is_unwanted: false, server: reading(started_at) }
}

fn verdict(own: &Database, purpose: Purpose, server: &OwnServer, namesakes: &[Namesake]) -> &'static str {
    match find_duplicate(own, purpose, server, namesakes) {
        Duplicate::Absent => "absent",
        Duplicate::Found(_) => "found",
        Duplicate::Unknown(_) => "unknown",
    }
}

fn of_drop(own: &Database, namesakes: &[Namesake]) -> &'static str {
    verdict(own, Purpose::Drop, &own_server("7", ["1", "1"]), namesakes)
}

#[test]
fn servers_differ_only_by_evidence() {
    for (case, identifiers, [before, other, after], expected) in [
        ("one server", ["7", "7"], ["1", "1", "1"], "found"),
        ("a pg_upgrade that one Instance has confirmed", ["8", "7"], ["1", "1", "1"], "found"),
        ("a restart before the other reading", ["7", "7"], ["1", "2", "2"], "found"),
        ("a restart after the other reading", ["7", "7"], ["1", "1", "2"], "found"),
        ("two restarts", ["7", "7"], ["1", "2", "3"], "unknown"),
        ("a clone", ["7", "7"], ["1", "2", "1"], "absent"),
        ("a stopped clone", ["7", "7"], ["1", "", "1"], "unknown"),
        ("a standby", ["7", "7"], ["1", "standby", "1"], "unknown"),
        ("no first reading", ["7", "7"], ["", "2", "1"], "unknown"),
        ("no last reading", ["7", "7"], ["1", "2", ""], "unknown"),
        ("no own reading", ["7", "7"], ["", "2", ""], "unknown"),
        ("no reading", ["7", "7"], ["", "", ""], "unknown"),
        ("an unrelated server that is down", ["7", "8"], ["1", "", "1"], "absent"),
        ("an unrelated standby", ["7", "8"], ["1", "standby", "1"], "absent"),
        ("hidden identifiers", ["", ""], ["1", "2", "1"], "absent"),
        ("the own identifier is hidden", ["", "8"], ["1", "", "1"], "unknown"),
        ("the other identifier is hidden", ["7", ""], ["1", "", "1"], "unknown"),
    ] {
        let server = own_server(identifiers[0], [before, after]);
        let namesakes = [namesake(identifiers[1], other)];
        assert_eq!(verdict(&database(), Purpose::Drop, &server, &namesakes), expected, "{case}");
    }
}

#[test]
fn an_unconfirmed_endpoint_proves_no_difference() {
    let changes: [fn(&mut Instance); 2] = [
        |instance| instance.metadata.generation = 2,
        |instance| instance.metadata.uid = "recreated".to_owned(),
    ];
    for change in changes {
        for (started_at, expected) in [("1", "found"), ("2", "unknown"), ("", "unknown")] {
            let mut other = namesake("8", started_at);
            change(other.instance.as_mut().unwrap());
            assert_eq!(of_drop(&database(), &[other]), expected);
        }
    }
    assert_eq!(of_drop(&database(), &[Namesake { instance: None, ..namesake("8", "") }]), "unknown");
}

#[test]
fn the_closest_of_several_namesakes_decides() {
    for (readings, expected) in [(["1", ""], "found"), (["1", "2"], "found"), (["", "2"], "unknown")] {
        let mut namesakes = readings.map(|started_at| namesake("7", started_at));
        assert_eq!(of_drop(&database(), &namesakes), expected);
        namesakes.reverse();
        assert_eq!(of_drop(&database(), &namesakes), expected);
    }
}

#[test]
fn a_drop_spares_only_what_it_would_take_from_the_other() {
    // The last column has the verdicts while the other is wanted, and once it awaits its own drop.
    for (own_source, source, name, role, expected) in [
        (PROVISION, PROVISION, "shop", "shop", ["absent", "absent"]),
        (PROVISION, IMPORT, "shop", "shop", ["found", "absent"]),
        (PROVISION, IMPORT, "shop", "other", ["found", "absent"]),
        (PROVISION, IMPORT, "other", "shop", ["found", "found"]),
        (PROVISION, IMPORT, "other", "other", ["absent", "absent"]),
        (IMPORT, PROVISION, "shop", "shop", ["found", "absent"]),
        (IMPORT, PROVISION, "other", "shop", ["absent", "absent"]),
        (IMPORT, IMPORT, "shop", "other", ["found", "absent"]),
        (IMPORT, IMPORT, "other", "shop", ["absent", "absent"]),
    ] {
        let own = Database { source: own_source.to_owned(), ..database() };
        let found = [false, true].map(|is_unwanted| {
            of_drop(&own, &[Namesake { is_unwanted, ..on_own_server(source, name, role) }])
        });
        assert_eq!(found, expected, "{own_source} beside {source} of {name} with the role {role}");
    }

    let itself = namesake("7", "1");
    assert_eq!(of_drop(&itself.database.clone(), &[itself]), "absent");
}

fn on_own_server(source: &str, name: &str, role: &str) -> Namesake {
    let mut other = namesake("7", "1");
    other.database.source = source.into();
    other.database.database = name.into();
    other.database.login_role = role.into();
    other
}

#[test]
fn only_evidence_ends_the_conflict_of_an_import() {
    let mut own = Database { source: IMPORT.to_owned(), tenant_ref: None, ..database() };
    own.status.identity = None;
    own.status.phase = Some("Pending".to_owned());
    let of_import = |own: &Database, started_at| {
        verdict(own, Purpose::Import, &own_server("7", ["1", "1"]), &[namesake("7", started_at)])
    };
    assert_eq!(of_import(&own, ""), "unknown");
    own.status.duplicate_of = Some(namesake("7", "1").database.metadata.name);
    assert_eq!([of_import(&own, ""), of_import(&own, "2")], ["found", "absent"]);
}

#[test]
fn of_two_accepted_databases_exactly_one_is_the_duplicate() {
    let accepted = |instance: &str, source: &str, is_bound: bool, created_at: &str| {
        let mut accepted = Database { instance: instance.into(), source: source.into(), ..database() };
        accepted.tenant_ref = accepted.tenant_ref.filter(|_| is_bound);
        accepted.metadata.created_at = created_at.into();
        accepted
    };
    for (original, duplicate) in [
        (accepted("main", PROVISION, false, "2"), accepted("alias", IMPORT, true, "1")),
        (accepted("main", IMPORT, true, "2"), accepted("alias", IMPORT, false, "1")),
        (accepted("main", IMPORT, true, "1"), accepted("alias", IMPORT, true, "2")),
    ] {
        assert!(duplicate.yields_to(&original));
        assert!(!original.yields_to(&duplicate));

        let mut unverified = original;
        unverified.status.identity = None;
        assert!(!duplicate.yields_to(&unverified));
    }
}

#[test]
fn an_import_may_share_its_role_only_with_another_import() {
    let of_import =
        |own: &Database, other| verdict(own, Purpose::Import, &own_server("", ["1", "1"]), &[other]);
    let mut new = Database { source: IMPORT.to_owned(), tenant_ref: None, ..database() };
    new.status.identity = None;
    assert_eq!(of_import(&new, on_own_server(IMPORT, "shop", "shop")), "found");
    assert_eq!(of_import(&new, on_own_server(PROVISION, "other", "shop")), "found");
    assert_eq!(of_import(&new, on_own_server(IMPORT, "other", "shop")), "absent");
}

#[test]
fn a_rebuilt_server_is_elsewhere_only_if_its_record_and_its_answer_both_differ() {
    for (recorded, started_at, expected) in [
        ("8", "2", "absent"),
        ("8", "1", "found"),
        ("8", "", "unknown"),
        ("8", "standby", "unknown"),
        ("7", "2", "unknown"),
        ("", "2", "unknown"),
    ] {
        let mut other = namesake(recorded, started_at);
        other.instance.as_mut().unwrap().status.conditions[0].reason = "InstanceIdentityChanged".to_owned();
        assert_eq!(of_drop(&database(), &[other]), expected, "{recorded:?}, {started_at:?}");
    }
}

#[test]
fn a_missing_instance_is_called_missing() {
    let message = Namesake { instance: None, ..namesake("8", "") }.drop_conflict(&database());
    assert!(message.contains("That Instance is missing"), "{message}");
    assert!(!message.contains("Repair"), "{message}");
}

/// An import that was refused as a duplicate of `orders`.
fn refused_import() -> Database {
    let mut own = Database { source: IMPORT.to_owned(), tenant_ref: None, ..database() };
    own.status.identity = None;
    own.status.phase = Some("Pending".to_owned());
    own.status.duplicate_of = Some("orders".to_owned());
    own
}

#[test]
fn a_stored_refusal_survives_an_edit_and_sticks_only_to_the_database_that_it_names() {
    let mut own = refused_import();
    own.metadata.generation += 1;
    for (name, expected) in [("orders", "found"), ("order", "unknown"), ("orders-2", "unknown")] {
        let mut down = namesake("7", "");
        down.database.metadata.name = name.to_owned();
        assert_eq!(verdict(&own, Purpose::Import, &own_server("7", ["1", "1"]), &[down]), expected, "{name}");
    }
}

#[test]
fn a_refusal_does_not_move_to_another_refused_import_while_the_original_is_down() {
    let mut mistake = Database { instance: "third".to_owned(), ..refused_import() };
    mistake.metadata.name = "mistake".to_owned();
    let namesakes = [Namesake { database: mistake, ..namesake("7", "1") }, namesake("7", "")];
    let found = find_duplicate(&refused_import(), Purpose::Import, &own_server("7", ["1", "1"]), &namesakes);
    assert!(
        matches!(found, Duplicate::Found(other) if other.database.metadata.name == "orders"),
        "{found:?}"
    );
}
