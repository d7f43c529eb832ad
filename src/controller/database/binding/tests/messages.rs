//! A snapshot of how the Ready messages of Tenants, Databases and Instances are put together from their parts.
//!
//! `COVENANT_UPDATE=1 cargo test --lib binding::tests::messages` rewrites it.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::build::*;
use super::world::{DatabaseWorld, TenantWorld, held, plan_database, plan_instance, plan_tenant, world};
use crate::api::conditions::{
    ConditionStatus, DatabaseReason, InstanceReason, MAX_MESSAGE_BYTES, TenantReason,
};
use crate::api::names;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_tenant::DeliveredSecret;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::controller::database::binding::{
    Crds, Delivery, Graph, InstanceObservation, Observation, Operation, Step, Verification, texts,
};
use crate::objects::{Database, Tenant};

const SNAPSHOT: &str = "src/controller/database/binding/tests/messages.txt";

/// Each distinct outcome, with the first situation that has it.
#[derive(Default)]
struct Snapshot {
    seen: BTreeSet<String>,
    text: String,
}

impl Snapshot {
    fn add(&mut self, situation: &str, step: &Step) {
        let Some(write) = step.as_write() else { return };
        let outcome = match (&write.operation, &write.event) {
            (Operation::ReplaceStatus { .. }, _) => format!("{}: {}", shown(step), message(step)),
            (_, Some(event)) => format!("{}: {}", shown(step), event.message),
            (_, None) => return,
        };
        if self.seen.insert(outcome.clone()) {
            writeln!(self.text, "# {situation}\n{outcome}\n").unwrap();
        }
    }
}

fn observations() -> Vec<(&'static str, Observation)> {
    let found =
        |verification| Observation::Verified { generation: 1, instance_uid: "i1".into(), verification };
    let note = |text: &str| Some(text.to_owned());
    let noted = Verification::default().with_note(note("first.")).with_note(note("second: DROP ROLE a;"));
    let failed = |reason, message: String| Observation::Failed { reason, message };
    vec![
        ("verified", verified()),
        ("notes", found(noted.clone().with_note(note(&"too long ".repeat(200))))),
        ("inherited", found(Verification { is_password_inherited: true, ..noted })),
        (
            "refused",
            failed(DatabaseReason::CredentialRefused, "Refused. To end it: covenant revoke pgdb/a".into()),
        ),
        ("lost", failed(DatabaseReason::DatabaseLost, "It is gone. ".repeat(100))),
        ("down", Observation::Unreachable { message: "no answer".into() }),
    ]
}

fn requests() -> [(&'static str, Requests); 3] {
    [
        ("no request", Requests::default()),
        ("rotate", Requests { rotate: Some("1".into()), revoke: None }),
        ("revoke", Requests { rotate: None, revoke: Some("1".into()) }),
    ]
}

fn deliveries() -> [(&'static str, Delivery); 4] {
    let delivered = |has_earlier_endpoint| Delivery::Delivered {
        secret: "orders".into(),
        credential_url: None,
        answered: Requests::default(),
        login: None,
        has_earlier_endpoint,
    };
    let message = "It is in the way. Delete it: kubectl delete secret orders".to_owned();
    [
        ("delivered", delivered(false)),
        ("earlier endpoint", delivered(true)),
        ("untested", Delivery::Untested),
        ("taken", Delivery::Failed { reason: TenantReason::SecretNameTaken, message }),
    ]
}

fn ready_tenant(requests: &Requests) -> Tenant {
    let mut tenant = tenant().bound_to("tenant-t1", "d1").phase("Ready", "Ready");
    tenant.status.conditions = vec![condition("Ready", ConditionStatus::True)];
    tenant.status.binding = Some(DeliveredSecret { name: "orders".into() });
    tenant.requests = requests.clone();
    tenant.status.pending_requests = tenant.pending_requests();
    tenant
}

fn add_tenants(snapshot: &mut Snapshot) {
    for (request, requests) in requests() {
        for (secret, delivery) in deliveries() {
            for (seen, observation) in observations() {
                let objects = world(ready_tenant(&requests), vec![made().on_record("t1").seen()]);
                let world =
                    TenantWorld { observation, delivery: delivery.clone(), claims: held(), ..objects };
                snapshot.add(&format!("Tenant: {request}, {secret}, {seen}"), &plan_tenant(&world, now()));
            }
        }
    }
}

fn databases() -> [(&'static str, Database); 6] {
    let mut bound = made().on_record("t1").attempted();
    bound.status.identity =
        Some(ServerIdentity { system_identifier: "7".into(), database_oid: 1, role_oid: 2 });
    let released = bound.clone().released("Retain", true);
    let deleted = released.clone().deleting();
    let mut shared = deleted.clone();
    shared.status.has_grants = true;
    [
        ("bound", bound),
        ("released", released),
        ("deleted", deleted.clone()),
        ("abandoned", Database { is_abandoned: true, ..deleted }),
        ("shared and deleted", shared.clone()),
        ("shared and abandoned", Database { is_abandoned: true, ..shared }),
    ]
}

fn add_databases(snapshot: &mut Snapshot) {
    for (request, requests) in requests() {
        for (state, mut database) in databases() {
            database.requests = requests.clone();
            database.status.pending_requests = requests.clone();
            for (seen, observation) in observations() {
                let world = DatabaseWorld {
                    seen: database.clone().seen(),
                    tenant: (state == "bound").then(|| ready_tenant(&Requests::default())),
                    siblings: Vec::new(),
                    instance: Some(instance()),
                    claims: held(),
                    extra_claims: Vec::new(),
                    observation,
                };
                snapshot.add(&format!("Database: {request}, {state}, {seen}"), &plan_database(&world, now()));
            }
        }
    }
}

fn add_instances(snapshot: &mut Snapshot) {
    let ready = |note: Option<&str>| InstanceObservation::Ready {
        generation: 1,
        version: "18".into(),
        system_identifier: "7".into(),
        extensions: Vec::new(),
        note: note.map(str::to_owned),
    };
    let down = InstanceObservation::Failed {
        reason: InstanceReason::ServerUnreachable,
        message: "no answer".into(),
    };
    for note in [None, Some("about the spec")] {
        let mut instance = instance();
        instance.metadata.finalizers.push(names::INSTANCE_FINALIZER.to_owned());
        instance.note = note.map(str::to_owned);
        for observation in
            [ready(None), ready(Some("about the server")), down.clone(), InstanceObservation::NotObserved]
        {
            snapshot.add(
                "Instance",
                &plan_instance(&instance, &Graph::default(), &observation, Crds::Installed, now()),
            );
        }
    }
}

#[test]
fn a_waiting_revocation_points_to_the_database_only_for_a_cause() {
    for (reason, status, points) in [
        ("Bound", ConditionStatus::True, false),
        ("ServerNotObserved", ConditionStatus::False, false),
        ("ServerUnreachable", ConditionStatus::False, true),
    ] {
        let mut database = made().on_record("t1");
        database.status.conditions = vec![condition(reason, status)];
        let tenant = ready_tenant(&Requests { rotate: None, revoke: Some("1".into()) });
        let [(_, delivery), ..] = deliveries();
        let objects = world(tenant, vec![database.seen()]);

        let step =
            plan_tenant(&TenantWorld { observation: verified(), delivery, claims: held(), ..objects }, now());
        let text = message(&step);
        assert!(text.contains("the revocation is not done"), "{text}");
        assert_eq!(text.contains("PostgreSQLDatabase says why"), points, "{text}");
    }
}

#[test]
fn a_database_that_never_became_ready_is_freed_by_one_command() {
    let usual = format!("tenant-{}", "u".repeat(36));
    for (name, limit) in [(usual, 300), ("n".repeat(253), MAX_MESSAGE_BYTES / 2)] {
        let message = texts::left_by_former_tenant(&name);
        let advice = message.strip_suffix(&format!(": kubectl delete pgdb {name}")).unwrap();
        assert!(advice.ends_with("drops nothing on the server"), "{message}");
        assert!(advice.len() <= limit, "{message}");
    }
}

#[test]
fn messages_match_the_snapshot() {
    let mut snapshot = Snapshot::default();
    add_tenants(&mut snapshot);
    add_databases(&mut snapshot);
    add_instances(&mut snapshot);
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(SNAPSHOT);
    if std::env::var_os("COVENANT_UPDATE").is_some() {
        std::fs::write(&path, &snapshot.text).unwrap();
    }
    let stored = std::fs::read_to_string(path).unwrap();
    for (found, expected) in snapshot.text.lines().zip(stored.lines()) {
        assert_eq!(found, expected, "if that is intended, run this test with COVENANT_UPDATE=1");
    }
    assert_eq!(snapshot.text.len(), stored.len());
}
