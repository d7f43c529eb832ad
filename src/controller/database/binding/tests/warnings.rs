//! Tests that a Database's warnings are true in each situation that has them, and are complete with the longest names.

use super::build::*;
use super::world::{DatabaseWorld, held, plan_database};
use crate::api::conditions::PasswordChangeReason::RevocationPending;
use crate::api::conditions::{DatabaseReason, MAX_MESSAGE_BYTES};
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, ServerIdentity};
use crate::api::postgresql_tenant::rotation::Requests;
use crate::api::refs::TenantRef;
use crate::api::texts::AWAITS_LOGINS;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::{Observation, Operation, Status, Step, StepName, pending, texts};
use crate::controller::database::duties::login_advice;
use crate::controller::database::server::{Exposure, ExposureFacts, RelatedRoles};
use crate::objects::Database;

fn verified_database() -> Database {
    let mut database = made().on_record("t1").attempted();
    database.status.identity =
        Some(ServerIdentity { system_identifier: "7".into(), database_oid: 1, role_oid: 2 });
    database
}

fn deleted() -> Database {
    verified_database().released("Retain", true).deleting()
}

fn requesting(mut database: Database, requests: Requests) -> Database {
    database.status.pending_requests = requests.clone();
    Database { requests, ..database }
}

fn rotate() -> Requests {
    Requests { rotate: Some("1".into()), revoke: None }
}

fn plan_during_outage(database: Database) -> Step {
    let is_bound = database.status.release.is_none();
    let world = DatabaseWorld {
        seen: database.seen(),
        tenant: is_bound.then(|| tenant().bound_to("tenant-t1", "d1")),
        siblings: Vec::new(),
        instance: Some(instance()),
        claims: held(),
        extra_claims: Vec::new(),
        observation: Observation::Unreachable { message: "no answer".into() },
    };
    plan_database(&world, now())
}

fn written(step: &Step) -> PostgreSQLDatabaseStatus {
    match &write(step).operation {
        Operation::ReplaceStatus { status: Status::Database(status), .. } => (**status).clone(),
        other => panic!("no status: {other:?}"),
    }
}

fn last_event(database: Database) -> String {
    write(&plan_during_outage(database)).event.as_ref().unwrap().message.clone()
}

/// `status.hasGrants` does not say whether the Database is a guest or has guests.
#[test]
fn unfinished_grants_are_reported_in_both_directions() {
    let mut database = deleted();
    database.status.has_grants = true;
    let status = written(&plan_during_outage(database.clone()));
    assert!(status.conditions[0].message.contains("this or another team keep its access"), "{status:?}");
    let ending = status.conditions.iter().find(|condition| condition.type_ == "GrantsEnding").unwrap();
    for text in [&ending.message, &last_event(Database { is_abandoned: true, ..database })] {
        assert!(text.contains("access to another tenant's database, or other tenants to this one"), "{text}");
    }
}

#[test]
fn the_last_event_does_not_call_a_revoked_password_unchanged() {
    let mut database = deleted();
    database.status.revocation = Some("1".into());
    let event = last_event(database.clone());
    assert!(
        event.ends_with("as they are. Covenant keeps its copy of the password, if it has one."),
        "{event}"
    );
    let import = texts::retained(&Database { source: "Import".into(), ..database });
    assert!(!import.contains("password"), "{import}");
}

#[test]
fn the_last_event_has_room_for_each_warning() {
    let name = "a".repeat(63);
    let database = Database { database: name.clone(), login_role: name, instance: "i".repeat(253), ..made() };
    let kept = texts::retained(&database);
    for unfinished in [texts::lock_out_given_up(Some(&kept)), texts::revocation_given_up(Some(&kept), false)]
    {
        let event = texts::grants_given_up(Some(&unfinished));
        assert!(event.len() <= MAX_MESSAGE_BYTES, "{}: {event}", event.len());
    }
}

#[test]
fn the_full_stop_before_a_pending_password_causes_no_further_write() {
    let mut database = requesting(verified_database(), rotate());
    database.status = written(&plan_during_outage(database.clone()));
    assert_eq!(database.message(), Some("no answer. Note: the new password is not ready yet."));

    // The planners see the status without its note.
    pending::remove(&mut database.status.conditions);
    let ready = Ready::no(DatabaseReason::ServerUnreachable, "no answer");
    let phase = Database::phase(&database).unwrap();
    let step = database.report(StepName::ReportStatus, phase, database.status.clone(), ready, now());
    assert_eq!(shown(&step), "Idle");
}

#[test]
fn a_revocation_that_waits_for_a_login_leaves_room_for_the_advice_about_public() {
    for (length, tenant_length) in [(50, 50), (63, 63), (63, 253)] {
        let name = "a".repeat(length);
        let former =
            TenantRef { namespace: name.clone(), name: "t".repeat(tenant_length), uid: "0".repeat(36) };
        let database = requesting(verified_database(), Requests { rotate: None, revoke: Some("1".into()) });
        let exposure = Exposure::of(&ExposureFacts {
            database: &name,
            is_public: true,
            roles: Some(RelatedRoles::default()),
            ..ExposureFacts::default()
        });
        let released = texts::released(&database, &former, &database.status, false, None);
        let mut message = Ready::no(DatabaseReason::Released, released).with_notes(exposure.public).text();

        texts::blocked_duty(RevocationPending, &login_advice::revocation_awaits_logins(), &message, true)
            .append_to(&mut message);

        let command = format!("REVOKE CONNECT, TEMPORARY ON DATABASE \"{name}\" FROM PUBLIC");
        assert!(message.contains(&command), "{message}");
        assert!(message.contains(AWAITS_LOGINS), "{message}");
    }
}

#[test]
fn a_database_that_never_became_ready_is_to_be_deleted_unless_it_points_to_data() {
    let advice = |database: Database| {
        let former = database.tenant_ref.clone().unwrap();
        let is_awaited = false;
        texts::released(&database, &former, &database.status, is_awaited, None)
    };
    let is_completed = true;
    let unused = || made().on_record("t1").released("Retain", is_completed);

    assert!(advice(unused()).ends_with("kubectl delete pgdb tenant-t1"), "{}", advice(unused()));

    // These two fields point to the data of an earlier Database.
    for database in [
        Database { credential_uid: Some("d0".into()), ..unused() },
        Database { former_uid: Some("d0".into()), ..unused() },
    ] {
        assert!(advice(database).contains("No revocation is recorded"));
    }
}

/// The `covenant status` of 0.2.0 finds these warnings in an old Event by their words.
#[test]
fn warnings_of_a_password_have_a_known_phrase() {
    let phrases = ["password may still work", "password may work", "can still log in"];
    for message in [
        texts::drop_waits("no answer", &deleted()).text,
        texts::NOT_REVOKED.to_owned(),
        texts::password_is_inherited(String::new()).text,
        texts::PASSWORD_CHANGED.to_owned(),
    ] {
        assert!(phrases.iter().any(|phrase| message.contains(phrase)), "{message}");
    }
}
