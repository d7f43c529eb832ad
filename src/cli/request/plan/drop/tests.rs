//! Tables of Databases and Events, and what a drop decides about them.

use serde_json::{Value, json};

use super::checks::{Surroundings, check_deletion, check_surroundings, is_being_released};
use super::outcome::{Evidence, evidence, latest_uid, state};
use super::question::effect;
use super::steps::Stage::{Agreed, Marked, PolicySet};
use super::steps::{Agreement, deletion_progress};
use crate::api::Kind;
use crate::api::names::DATABASE_FINALIZER;
use crate::api::stored_phrases::DROP_UNFINISHED;
use crate::cli::request::plan::tests::objects;
use crate::cli::view::DatabaseView;

const RELEASE: &str = r#"{"policy":"Retain","releasedAt":"noon","completed":true,"tenantRef":{"namespace":"team","name":"shop","uid":"t"}}"#;
const TAKEN: &str = r#"pgdb.spec.tenantRef={"namespace":"other","name":"rival","uid":"r"}"#;
pub(super) const MARKED: &str = "pgdb.@drop-requested=now";

/// Like [`stored`], with this Ready message.
pub(super) fn saying(message: &str, stage: &str, edits: &str) -> Value {
    let mut database = stored(stage, edits);
    database["status"]["conditions"][0]["message"] = message.into();
    database
}

/// A verified Database in the state `stage`, after `edits`.
pub(super) fn stored(stage: &str, edits: &str) -> Value {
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
    let [lost, refused, unknown] = ["DatabaseLost", "CredentialRefused", "Later"].map(|reason| {
        format!(r#"pgdb.status.conditions=[{{"type":"LoginVerified","status":"False","reason":"{reason}"}}]"#)
    });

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
        ("Released", "pgdb.@hand-back=", "handed back"),
        ("Released", "pgdb.spec.tenantRef=null pgdb.status.handBackPending=true", "handed back"),
        ("Released", "pgdb.@abandon=", "annotation abandon"),
        ("Released", &lost, "delete the object: kubectl delete pgdb tenant-t"),
        ("Released", &refused, "before the drop: covenant revoke pgdb/tenant-t"),
        ("Released", &format!("{refused} pgdb.spec.source=Import"), "that spec.credentialRef names"),
        ("Released", &unknown, "(Later)"),
        ("Released", "pgdb.status.identity=null", "kubectl delete pgdb tenant-t"),
        ("Released", "pgdb.status.identity=null pgdb.status.release.completed=null", "after a restore"),
        ("Released", "pgdb.spec.reclaimPolicy=Archive", "cannot read"),
        ("Released", "pgdb.status.handBackPending=3", "cannot read"),
    ] {
        let verdict = verdict(Agreement::of(&DatabaseView::of(&stored(stage, edits))));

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
        (MARKED, "tenant-t", Some(instance()), "spec.databaseRef of"),
        (&format!("{MARKED} pgdb.spec.tenantRef=null"), "tenant-t", Some(instance()), "applies"),
        ("", "other", None, "there is no PostgreSQLInstance main"),
        ("", "other", with("/status/conditions/0/status", json!("False")), "not Ready"),
        ("", "other", with("/status", Value::Null), "not Ready"),
        ("", "other", with("/metadata", json!({"uid": "i", "generation": 2})), "not Ready"),
        ("", "other", with("/metadata/uid", json!("new")), "created again"),
        ("pgdb.@confirmed-instance-uid=new", "other", with("/metadata/uid", json!("new")), "applies"),
    ] {
        let tenants = vec![tenant("next", json!({"databaseRef": {"name": wanted}}))];
        let verdict = verdict(check_surroundings(
            &DatabaseView::of(&stored("Released", edits)),
            &Surroundings { tenants, instance },
        ));

        assert!(verdict.contains(expected), "{expected}: {verdict}");
    }
}

#[test]
fn only_the_release_of_a_deleted_tenant_is_awaited() {
    let live = tenant("t", json!({}));
    let mut leaving = live.clone();
    leaving["metadata"]["deletionTimestamp"] = json!("now");

    for (stage, edits, tenant, expected) in [
        ("Bound", "", Some(&live), false),
        ("Releasing", "", Some(&live), false),
        ("Bound", "", Some(&leaving), true),
        ("Releasing", "", None, true),
        ("Releasing", "", Some(&tenant("recreated", json!({}))), true),
        ("Releasing", "pgdb.metadata.deletionTimestamp=now", None, false),
        ("Released", "", None, false),
        ("Available", "", None, false),
    ] {
        assert_eq!(
            is_being_released(&DatabaseView::of(&stored(stage, edits)), tenant),
            expected,
            "{stage} {edits} {tenant:?}"
        );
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
        let verdict =
            verdict(check_deletion(&DatabaseView::of(&stored(stage, edits)), &[tenant("live", json!({}))]));
        assert!(verdict.contains(expected), "{stage} {edits}: {verdict}");
    }
}

#[test]
fn only_the_data_that_the_user_agreed_to_is_dropped() {
    let agreement = Agreement::of(&DatabaseView::of(&stored("Released", ""))).unwrap();

    for (stage, edits, progress, expected) in [
        ("Released", "", Agreed, "Mark"),
        ("Released", "pgdb.spec.tenantRef=null", Agreed, "Wait(Pending"),
        ("Pending", "", Agreed, "Wait(Pending"),
        ("Pending", "pgdb.ready=Conflict", Agreed, "Wait(Blocked"),
        ("Available", "pgdb.metadata.generation=2", Agreed, "Wait(Pending"),
        ("Available", "pgdb.metadata.finalizers=null", Agreed, "Wait(Pending"),
        ("Available", "", Agreed, "Ok(Delete)"),
        ("Available", "pgdb.metadata.generation=2", PolicySet, "Ok(Delete)"),
        ("Pending", "", PolicySet, "Ok(Delete)"),
        ("Available", "pgdb.metadata.finalizers=null", PolicySet, "lost Covenant's finalizer"),
        ("Available", TAKEN, Agreed, "other/rival has taken it"),
        ("Available", TAKEN, PolicySet, "other/rival has taken it"),
        ("Released", "", PolicySet, "has taken it"),
        ("Available", "pgdb.metadata.uid=other", PolicySet, "someone else has deleted it"),
        ("Available", "pgdb.metadata.deletionTimestamp=now", PolicySet, "someone else has deleted it"),
        ("Available", "pgdb.status.lastRelease.tenantRef.uid=r", PolicySet, "a Tenant has used it"),
        ("Released", "pgdb.status.release.releasedAt=later", Agreed, "a Tenant has used it"),
        ("Available", "pgdb.status.identity.databaseOID=8", PolicySet, "another database"),
        ("Available", "pgdb.@abandon=yes", PolicySet, "annotation abandon"),
        ("Released", "pgdb.@hand-back=now", Agreed, "handed back"),
    ] {
        let marked = stored(stage, &format!("{MARKED} {edits}"));
        let step = format!("{:?}", agreement.next_step(&DatabaseView::of(&marked), progress));

        assert!(step.contains(expected), "{stage} {edits}: {step}");
    }
}

#[test]
fn a_drop_sets_the_mark_first_and_stops_if_it_is_removed() {
    let agreement = Agreement::of(&DatabaseView::of(&stored("Released", ""))).unwrap();
    for (stage, progress, expected) in [
        ("Released", Agreed, "Ok(Mark)"),
        ("Pending", Agreed, "Ok(Mark)"),
        ("Available", Agreed, "Ok(Mark)"),
        ("Released", Marked, "put spec.tenantRef back"),
        ("Available", Marked, "drop-requested is gone"),
        ("Available", PolicySet, "drop-requested is gone"),
    ] {
        let step = format!("{:?}", agreement.next_step(&DatabaseView::of(&stored(stage, "")), progress));
        assert!(step.contains(expected), "{stage} {progress:?}: {step}");
    }
}

#[test]
fn a_drop_quotes_the_controller_only_if_something_is_in_the_way() {
    let awaiting = r#"pgdb.status.conditions=[{"type":"Ready","status":"False","reason":"CredentialRefused"},{"type":"AwaitingLogins","status":"True"}]"#;
    let new_import = "pgdb.ready=ServerNotObserved pgdb.spec.source=Import pgdb.status.identity=null";
    let revoking = r#"pgdb.status.conditions=[{"type":"Ready","status":"False","reason":"ServerNotObserved"},{"type":"PasswordChangePending","status":"True"}]"#;

    for (edits, is_quoted) in [
        ("pgdb.ready=ServerNotObserved", false),
        (new_import, true),
        ("pgdb.ready=Dropping", false),
        (awaiting, false),
        ("pgdb.ready=ServerUnreachable", true),
        ("pgdb.ready=DropBlocked", true),
        (revoking, true),
    ] {
        let database = saying("Alarm.", "Deleting", edits);
        let progress = format!("{:?}", deletion_progress("d", &DatabaseView::of(&database)));

        assert_eq!(progress.contains("Alarm"), is_quoted, "{edits}: {progress}");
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
        let progress = format!("{:?}", deletion_progress("d", &DatabaseView::of(&stored("Deleting", edits))));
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
        let database = stored(stage, r#"pgdb.status.twinRole=_shop pgdb.status.guestRoles=["reports"]"#);
        assert_eq!(
            effect(&DatabaseView::of(&database), &surroundings),
            "this drops the database \"shop\" on PostgreSQLInstance main (db.example, port 5432), with all its data, for \
             good. The roles \"shop\" and \"_shop\" are dropped too. It belonged to PostgreSQLTenant team/shop until \
             noon. A new PostgreSQLTenant team/shop waits for this data, and will start empty instead. These Tenants \
             ask to be guests in a database of this name: PostgreSQLTenant team/reports. These roles of guests may still \
             have access: reports."
        );
    }

    let tenants = vec![tenant("next", json!({"databaseRef": {"name": "tenant-t"}}))];
    let unfinished =
        effect(&DatabaseView::of(&stored("Available", MARKED)), &Surroundings { tenants, instance: None });
    assert!(unfinished.ends_with("get nothing if you drop it: PostgreSQLTenant team/next."), "{unfinished}");

    let import = stored("Available", "pgdb.spec.source=Import pgdb.status.lastRelease=null");
    let effect = effect(&DatabaseView::of(&import), &Surroundings { tenants: Vec::new(), instance: None });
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
        let state = state(&DatabaseView::of(&stored(stage, edits)));

        assert!(state.contains(expected), "{stage} {edits}: {state}");
    }
}

#[test]
fn a_stopped_drop_says_that_the_data_is_closed_only_if_the_controller_does() {
    let deletes = format!("{MARKED} pgdb.spec.reclaimPolicy=Delete");
    for (message, edits, is_closed, ending) in [
        (DROP_UNFINISHED, MARKED, true, "If the data is to go, finish the drop: covenant drop pgdb/tenant-t"),
        (DROP_UNFINISHED, &deletes, true, "covenant drop pgdb/tenant-t"),
        (DROP_UNFINISHED, "", false, "To try again: covenant drop pgdb/tenant-t"),
        ("It is free.", MARKED, false, "covenant drop pgdb/tenant-t"),
        ("It is free.", &deletes, false, r#"{"reclaimPolicy":"Retain"}}'"#),
    ] {
        let state = state(&DatabaseView::of(&saying(message, "Available", edits)));
        assert_eq!(state.contains("no Tenant can bind"), is_closed, "{state}");
        assert_eq!(state.contains("any Tenant can take"), !is_closed, "{state}");
        assert!(state.ends_with(ending), "{state}");
    }
}
