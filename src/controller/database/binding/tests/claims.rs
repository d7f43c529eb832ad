//! Tests of claims, the Leases that reserve a database or role name: their states, and the messages when another Database
//! holds one.

use std::ops::ControlFlow::{Break, Continue};

use super::build::*;
use super::databases::{self, complete};
use super::tenants;
use super::world::*;
use crate::controller::database::binding::claims::{
    ClaimKind, ClaimState, Holder, acquire_leases, lease_name,
};
use crate::controller::database::binding::{Graph, Lease, Object};
use crate::objects::{Database, Resource};

/// A Database with UID d5 whose database and role are named `goods` instead of `orders`.
fn stranger() -> Database {
    let mut database = with_uid(legacy(), "d5");
    database.database = "goods".to_owned();
    database.login_role = "goods".to_owned();
    database
}

/// Builds a graph in which a Lease reserves the database name `orders`. `holder` and `database` are the UID and name of the
/// Database that holds the Lease. The graph also contains the Database from `made()` and those in `others`.
fn by_lease(holder: &str, database: Option<&str>, others: Vec<Database>) -> Graph {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    graph.put(Object::Database(made().into()));
    for other in others {
        graph.put(Object::Database(other.into()));
    }
    let lease = Lease {
        metadata: metadata(Resource::Lease, &lease_name(ClaimKind::Database, "i1", "orders"), "l1"),
        holder: holder.to_owned(),
        database: database.map(str::to_owned),
    };
    graph.put(Object::Lease(lease.into()));
    graph
}

fn renamed(name: &str, database: Database) -> Database {
    let mut database = with_uid(database, "d5");
    name.clone_into(&mut database.metadata.name);
    database
}

#[test]
fn claim_is_stale_only_if_its_named_holder_is_gone() {
    let blocker = |graph: Graph| match acquire_leases(&graph.database_claims(&made()).unwrap(), &made()) {
        Continue(None) => "both".to_owned(),
        Break(step) => shown(&step),
        Continue(Some((_, holder))) => format!("{holder:?}"),
    };

    let mut both = by_lease("d1", Some("tenant-t1"), vec![]);
    let metadata = metadata(Resource::Lease, &lease_name(ClaimKind::Role, "i1", "orders"), "l2");
    both.put(Object::Lease(Lease { metadata, holder: "d1".to_owned(), database: None }.into()));
    assert_eq!(blocker(both), "both");

    assert_eq!(blocker(by_lease("d1", Some("tenant-t1"), vec![])), "TakeClaim", "that of the role");
    assert_eq!(blocker(by_lease("d5", Some("other"), vec![])), "DropStaleClaim");
    assert_eq!(blocker(by_lease("d6", Some("other"), vec![renamed("other", made())])), "DropStaleClaim");

    // The Lease is not stale while the Database that holds it exists.
    assert_eq!(blocker(by_lease("d5", Some("other"), vec![renamed("other", made())])), r#"Rival("other")"#);
    assert_eq!(blocker(by_lease("d5", Some("legacy"), vec![stranger()])), r#"Stranger("legacy")"#);
    let elsewhere = Database { instance: "second".to_owned(), ..renamed("other", made()) };
    assert_eq!(blocker(by_lease("d5", Some("other"), vec![elsewhere])), r#"Stranger("other")"#);
    assert_eq!(blocker(by_lease("d5", None, vec![])), "Nameless");
}

/// After a cluster is restored without its Leases, a bound Database's names stay reserved for it.
#[test]
fn names_stay_reserved_if_their_leases_are_lost() {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    graph.put(Object::Database(made().on_record("t1").into()));
    let mut newcomer = tenant();
    newcomer.metadata.uid = "t2".to_owned();
    newcomer.metadata.name = "other".to_owned();
    let claims = graph.tenant_claims(&newcomer).unwrap();
    assert!(
        claims.iter().all(|claim| claim.state == ClaimState::Taken(Holder::Rival("tenant-t1".to_owned())))
    );
    let claims = graph.database_claims(graph.database("tenant-t1").unwrap()).unwrap();
    assert!(claims.iter().all(|claim| claim.state == ClaimState::Free), "to whose they were, they are");
}

/// The Conflict message of a Database whose database name is reserved by `holder`.
fn conflict_message(holder: Holder) -> String {
    let claims = [ClaimState::Taken(holder), ClaimState::Free];
    let world = DatabaseWorld { claims, ..databases::with(made(), complete()) };
    let text = message(&plan_database(&world, now()));
    let lease = lease_name(ClaimKind::Database, "i1", "orders");
    for part in [
        "Covenant cannot reserve database \"orders\"",
        "its holder is",
        ". It is unclear ",
        ". Check ",
        &lease,
    ] {
        assert!(text.contains(part), "{text}");
    }
    assert!(text.len() < 1024, "an Event holds all of it: {text}");
    text
}

#[test]
fn conflict_advice_depends_on_the_lease_holder() {
    let rival = conflict_message(Holder::Rival("other".to_owned()));
    assert!(rival.contains("delete the PostgreSQLDatabase that is wrong"), "{rival}");
    // If the Lease was written by hand, the message must advise deleting the Lease, never a Database.
    let stranger = conflict_message(Holder::Stranger("legacy".to_owned()));
    assert!(
        stranger.contains("its holder is PostgreSQLDatabase \"legacy\", which has another database"),
        "{stranger}"
    );
    for text in [stranger, conflict_message(Holder::Nameless)] {
        assert!(text.contains("delete that Lease"), "{text}");
        assert!(!text.contains("delete the PostgreSQLDatabase"), "{text}");
    }
}

#[test]
fn tenant_message_offers_a_move_but_does_not_name_the_holder() {
    let world = tenants::role_taken(tenants::alone(tenant()), ClaimState::Free);
    let text = message(&plan_tenant(&world, now()));
    assert!(text.contains("#move-it-to-another-namespace"), "{text}");
    assert!(["rival", "Lease", "claim"].iter().all(|word| !text.contains(word)), "{text}");
}

#[test]
fn database_without_a_recorded_instance_lists_unexpected_leases() {
    let strange = "covenant-claim-0000";
    let world = DatabaseWorld {
        extra_claims: vec![strange],
        ..databases::observed(databases::unclaimed(databases::alone(available())))
    };
    let mut unverified = world.clone();
    unverified.seen.database.status.instance_uid = None;

    let step = plan_database(&unverified, now());
    assert_eq!(shown(&step), "ReportStatus Pending/InstanceIdentityChanged");
    let text = message(&step);
    assert!(text.contains(strange), "{text}");
    assert!(text.contains("delete these Leases"), "{text}");
    assert!(text.len() < 1024, "{text}");

    assert_eq!(
        shown(&plan_database(&world, now())),
        "TakeClaim",
        "one that has its Instance recorded is not confused"
    );
}

/// The response to a write can arrive after the watch has reported the object's deletion.
#[test]
fn late_response_does_not_restore_a_deleted_object() {
    let mut graph = Graph::default();
    let object = || Object::Tenant(tenant().into());
    let key = object().metadata().key();
    graph.put(object());
    graph.remove(&key, "t1");
    graph.put(object());
    assert_eq!(graph.get(&key), None);
    let mut successor = tenant();
    successor.metadata.uid = "t2".to_owned();
    graph.put(Object::Tenant(successor.into()));
    graph.remove(&key, "t1");
    assert!(graph.get(&key).is_some(), "another one of that name stays");
}
