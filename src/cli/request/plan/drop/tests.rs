//! Tables of Databases and Events, and what a drop decides about them.

use serde_json::{Value, json};

use super::checks::{Surroundings, check_deletion, check_surroundings};
use super::outcome::{Evidence, evidence, latest_uid, state};
use super::question::effect;
use super::steps::{Agreement, deletion_progress};
use crate::api::Kind;
use crate::api::names::DATABASE_FINALIZER;
use crate::cli::request::plan::tests::objects;

const RELEASE: &str = r#"{"policy":"Retain","releasedAt":"noon","completed":true,"tenantRef":{"namespace":"team","name":"shop","uid":"t"}}"#;
const TAKEN: &str = r#"pgdb.spec.tenantRef={"namespace":"other","name":"rival","uid":"r"}"#;

/// A verified Database in the state `stage`, after `edits`.
fn database(stage: &str, edits: &str) -> Value {
    let common = format!(
        r#"pgdb.metadata.finalizers=["{DATABASE_FINALIZER}"] pgdb.spec.reclaimPolicy=Retain pgdb.status.instanceUID=i
           pgdb.status.identity.databaseOID=7 pgdb.status.phase={stage}"#
    );
    let of_stage = match stage {
        "Released" => format!("pgdb.status.release={RELEASE} pgdb.ready=Released"),
        "Pending" => {
            format!("pgdb.status.lastRelease={RELEASE} pgdb.spec.tenantRef=null pgdb.ready=ServerNotObserved")
        }
        "Available" => format!("pgdb.status.lastRelease={RELEASE} pgdb.spec.tenantRef=null"),
        _ => String::new(),
    };
    objects(Kind::PostgreSQLDatabase, &format!("{common} {of_stage} {edits}")).object
}

fn instance() -> Value {
    json!({"metadata": {"uid": "i"}, "spec": {"endpoint": {"host": "db.example", "port": 5432}},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]}})
}

fn tenant(name: &str, spec: Value) -> Value {
    json!({"metadata": {"namespace": "team", "name": name, "uid": name}, "spec": spec})
}

fn verdict<T>(result: Result<T, String>) -> String {
    result.err().unwrap_or_else(|| "applies".to_owned())
}

#[test]
fn only_an_unused_and_verified_database_is_dropped() {
    let refused_login =
        r#"pgdb.status.conditions=[{"type":"LoginVerified","status":"False","reason":"DatabaseLost"}]"#;
    for (stage, edits, expected) in [
        ("Released", "", "applies"),
        ("Released", "pgdb.spec.tenantRef=null", "applies"),
        ("Pending", "", "applies"),
        ("Available", "", "applies"),
        ("Available", "pgdb.status.lastRelease=null", "applies"),
        ("Bound", "", "belongs to PostgreSQLTenant team/shop"),
        ("Releasing", "", "its phase is Releasing"),
        ("Available", TAKEN, "belongs to PostgreSQLTenant other/rival"),
        ("Pending", TAKEN, "belongs to"),
        ("Released", TAKEN, "belongs to"),
        // Someone has removed spec.tenantRef without admission.
        ("Bound", "pgdb.spec.tenantRef=null", "it is Bound"),
        ("Available", "pgdb.status.tenantRef.uid=r", "neither"),
        ("Pending", "pgdb.status.tenantRef.uid=r", "neither"),
        ("Released", "pgdb.spec.tenantRef=null pgdb.status.release=null", "neither"),
        ("Pending", "pgdb.status.lastRelease=null", "it is Pending"),
        ("Released", "pgdb.@hand-back=now", "handed back"),
        ("Released", "pgdb.spec.tenantRef=null pgdb.status.handBackPending=true", "handed back"),
        ("Released", "pgdb.@abandon=", "annotation abandon"),
        ("Released", refused_login, "(DatabaseLost)"),
        ("Released", "pgdb.status.identity=null", "kubectl delete pgdb tenant-t"),
        ("Released", "pgdb.status.identity=null pgdb.status.release.completed=null", "after a restore"),
        ("Released", "pgdb.spec.reclaimPolicy=Archive", "cannot read"),
    ] {
        let verdict = verdict(Agreement::of(&database(stage, edits)));
        assert!(verdict.contains(expected), "{stage} {edits}: {verdict}");
    }
}

#[test]
fn a_drop_needs_its_instance_and_no_waiting_tenant() {
    let with = |pointer: &str, value: Value| {
        let mut instance = instance();
        *instance.pointer_mut(pointer).unwrap() = value;
        Some(instance)
    };
    for (edits, wanted, instance, expected) in [
        ("", "other", Some(instance()), "applies"),
        ("", "tenant-t", Some(instance()), "spec.databaseRef of PostgreSQLTenant team/next"),
        ("", "other", None, "there is no PostgreSQLInstance main"),
        ("", "other", with("/status/conditions/0/status", json!("False")), "not Ready"),
        ("", "other", with("/status", Value::Null), "not Ready"),
        ("", "other", with("/metadata", json!({"uid": "i", "generation": 2})), "not Ready"),
        ("", "other", with("/metadata/uid", json!("new")), "created again"),
        ("pgdb.@confirmed-instance-uid=new", "other", with("/metadata/uid", json!("new")), "applies"),
    ] {
        let tenants = vec![tenant("next", json!({"databaseRef": {"name": wanted}}))];
        let verdict =
            verdict(check_surroundings(&database("Released", edits), &Surroundings { tenants, instance }));
        assert!(verdict.contains(expected), "{expected}: {verdict}");
    }
}

#[test]
fn a_deletion_is_awaited_only_if_it_leads_to_a_drop() {
    for (stage, edits, expected) in [
        ("Available", "pgdb.spec.reclaimPolicy=Delete", "applies"),
        ("Available", "", "prevents a drop"),
        ("Available", "pgdb.spec.reclaimPolicy=Delete pgdb.@abandon=yes", "prevents a drop"),
        ("Released", "pgdb.spec.reclaimPolicy=Delete", "prevents a drop"),
        ("Bound", "pgdb.spec.reclaimPolicy=Delete", "applies"),
        ("Bound", "pgdb.spec.reclaimPolicy=Delete pgdb.spec.tenantRef.uid=live", "still uses it"),
    ] {
        let verdict = verdict(check_deletion(&database(stage, edits), &[tenant("live", json!({}))]));
        assert!(verdict.contains(expected), "{stage} {edits}: {verdict}");
    }
}

#[test]
fn only_the_data_that_the_user_agreed_to_is_dropped() {
    let agreement = Agreement::of(&database("Released", "")).unwrap();
    for (stage, edits, is_policy_set, expected) in [
        ("Released", "", false, "Reopen"),
        ("Released", "pgdb.spec.tenantRef=null", false, "Wait(Pending"),
        ("Pending", "", false, "Wait(Pending"),
        ("Pending", "pgdb.ready=Conflict", false, "Wait(Blocked"),
        ("Available", "pgdb.metadata.generation=2", false, "Wait(Pending"),
        ("Available", "pgdb.metadata.finalizers=null", false, "Wait(Pending"),
        ("Available", "", false, "Ok(Delete)"),
        ("Available", "pgdb.metadata.generation=2", true, "Ok(Delete)"),
        ("Pending", "", true, "Ok(Delete)"),
        ("Available", "pgdb.metadata.finalizers=null", true, "lost Covenant's finalizer"),
        ("Available", TAKEN, false, "other/rival has taken it"),
        ("Available", TAKEN, true, "other/rival has taken it"),
        ("Released", "", true, "has taken it"),
        ("Available", "pgdb.metadata.uid=other", true, "someone else has deleted it"),
        ("Available", "pgdb.metadata.deletionTimestamp=now", true, "someone else has deleted it"),
        ("Available", "pgdb.status.lastRelease.tenantRef.uid=r", true, "a Tenant has used it"),
        ("Released", "pgdb.status.release.releasedAt=later", false, "a Tenant has used it"),
        ("Available", "pgdb.status.identity.databaseOID=8", true, "another database"),
        ("Available", "pgdb.@abandon=yes", true, "annotation abandon"),
        ("Released", "pgdb.@hand-back=now", false, "handed back"),
    ] {
        let step = format!("{:?}", agreement.next_step(&database(stage, edits), is_policy_set));
        assert!(step.contains(expected), "{stage} {edits}: {step}");
    }
}

#[test]
fn a_deletion_is_finished_when_the_finalizer_is_gone() {
    for (edits, expected) in [
        ("pgdb.ready=Dropping", "Some(Pending"),
        ("pgdb.ready=DropBlocked", "Some(Blocked"),
        (r#"pgdb.metadata.finalizers=["example.com/hold"]"#, "None"),
        ("pgdb.metadata.uid=other", "None"),
    ] {
        let progress = format!("{:?}", deletion_progress("d", &database("Deleting", edits)));
        assert!(progress.starts_with(expected), "{edits}: {progress}");
    }
}

#[test]
fn the_question_names_what_is_lost_and_whom_it_concerns() {
    let on = |instance: &str| json!({"provision": {"instanceRef": {"name": instance}}, "delivery": {"database": "shop"}});
    let tenants = vec![
        tenant("shop", json!({"provision": {"instanceRef": {"name": "main"}}})),
        tenant("reports", on("main")),
        tenant("elsewhere", on("other")),
    ];
    let surroundings = Surroundings { tenants, instance: Some(instance()) };
    for stage in ["Released", "Available"] {
        let database = database(stage, r#"pgdb.status.twinRole=_shop pgdb.status.guestRoles=["reports"]"#);
        assert_eq!(
            effect(&database, &surroundings),
            "this drops the database \"shop\" on PostgreSQLInstance main (db.example, port 5432), with all its data, for \
             good. The roles \"shop\" and \"_shop\" are dropped too. It belonged to PostgreSQLTenant team/shop until \
             noon. A new PostgreSQLTenant team/shop waits for this data, and will start empty instead. These Tenants \
             ask to be guests in a database of this name: PostgreSQLTenant team/reports. These roles of guests may still \
             have access: reports."
        );
    }
    let import = database("Available", "pgdb.spec.source=Import pgdb.status.lastRelease=null");
    let effect = effect(&import, &Surroundings { tenants: Vec::new(), instance: None });
    assert!(effect.ends_with("stays, with its password. No former Tenant is recorded."), "{effect}");
}

/// Events in reverse order, from words such as `d:Released`: the object's UID, and the reason.
fn events(words: &str) -> Vec<Value> {
    let event = |(time, word): (usize, &str)| {
        let (uid, reason) = word.split_once(':').unwrap();
        json!({"involvedObject": {"uid": uid}, "reason": reason, "message": reason, "eventTime": time.to_string()})
    };
    let mut events: Vec<Value> = words.split_whitespace().enumerate().map(event).collect();
    events.reverse();
    events
}

#[test]
fn only_an_event_of_the_same_object_proves_a_drop() {
    let dropped = |remains: Option<&str>| Evidence::Dropped {
        message: "DatabaseDropped".to_owned(),
        time: String::new(),
        remains: remains.map(str::to_owned),
    };
    for (words, expected) in [
        ("", Evidence::Missing),
        ("former:DatabaseDropped d:Reopened", Evidence::Missing),
        ("d:Conflict d:LoginClosed", Evidence::Missing),
        ("d:Reopened d:Conflict", Evidence::NotDropped("Conflict".to_owned())),
        ("d:DatabaseRetained", Evidence::NotDropped("DatabaseRetained".to_owned())),
        ("d:Conflict d:DatabaseDropped", dropped(None)),
        ("d:DatabaseDropped d:DatabaseRetained", dropped(Some("DatabaseRetained"))),
    ] {
        assert_eq!(evidence("d", &events(words)), expected, "{words}");
    }
    assert_eq!(latest_uid(&events("former:DatabaseDropped d:DatabaseRetained")), Some("d"));
    assert_eq!(latest_uid(&[]), None);
}

#[test]
fn a_stopped_drop_says_who_can_get_the_data() {
    for (stage, edits, expected) in [
        (
            "Released",
            "",
            "It is Released, and nothing was dropped. To try again: covenant drop pgdb/tenant-t",
        ),
        ("Pending", "", "any Tenant can take it with its data once it is Available. Its policy is Retain"),
        ("Available", "", "It is Available, so any Tenant can take it"),
        ("Available", TAKEN, "It belongs to PostgreSQLTenant other/rival. Its policy is Retain"),
        ("Available", "pgdb.spec.reclaimPolicy=Delete", r#"-p '{"spec":{"reclaimPolicy":"Retain"}}'"#),
        ("Available", "pgdb.metadata.deletionTimestamp=now", "Its deletion goes on"),
        ("Released", "pgdb.status.release.policy=Delete", "Its deletion goes on"),
    ] {
        let state = state(&database(stage, edits));
        assert!(state.contains(expected), "{stage} {edits}: {state}");
    }
}
