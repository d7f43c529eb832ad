//! What `covenant reopen` and `covenant hand-back` decide about a Database with the mark of a drop.

use serde_json::{Value, json};

use super::tests::{MARKED, saying, stored};
use crate::api::Kind;
use crate::api::names::DROP_REQUESTED_ANNOTATION;
use crate::api::stored_phrases::DROP_UNFINISHED;
use crate::cli::request::plan::hand_back::HandBack;
use crate::cli::request::plan::objects::Objects;
use crate::cli::request::plan::reopen::Reopen;
use crate::cli::request::plan::request::{Plan as _, Progress};

const DELETE: &str = "pgdb.spec.reclaimPolicy=Delete";
const REVOKED: &str = "pgdb.status.formerPassword=Revoked";

fn objects(database: Value) -> Objects {
    Objects::new(Kind::PostgreSQLDatabase, database)
}

fn marked(stage: &str, edits: &str) -> Objects {
    objects(stored(stage, &format!("{MARKED} {edits}")))
}

#[test]
fn reopen_removes_the_mark_and_undoes_the_policy_of_a_drop() {
    let reopens = &json!({"tenantRef": null});
    let retains = &json!({"reclaimPolicy": "Retain"});
    let frozen = format!("{DELETE} pgdb.spec.tenantRef=null");
    for (stage, edits, spec, effect) in [
        ("Available", "", reopens, "this cancels the unfinished drop, and lets any Tenant bind"),
        ("Available", "pgdb.status.lastRelease=null", reopens, "with its data"),
        ("Available", DELETE, retains, "Its policy changes from Delete to Retain"),
        ("Pending", DELETE, retains, "the data of PostgreSQLTenant team/shop"),
        ("Released", &frozen, reopens, "deleting its next Tenant will drop the data"),
        ("Released", DELETE, reopens, "this lets any Tenant"),
    ] {
        let database = marked(stage, edits);
        let mut plan = Reopen::plan(&database, None, None).unwrap();

        assert_eq!(plan.observe(&database), Progress::Missing, "{stage} {edits}");
        let patch = plan.patch();
        assert_eq!(patch["metadata"]["annotations"].get(DROP_REQUESTED_ANNOTATION), Some(&Value::Null));
        assert_eq!(&patch["spec"], spec, "{stage} {edits}");
        assert!(plan.effect(&database).contains(effect), "{}", plan.effect(&database));
    }
}

#[test]
fn a_cancellation_follows_the_policy_and_waits_for_the_new_message() {
    let mut plan = Reopen::plan(&marked("Available", ""), None, None).unwrap();

    // The drop sets its policy while the user reads the question.
    plan.observe(&marked("Available", DELETE));
    assert_eq!(plan.patch()["spec"]["reclaimPolicy"], "Retain");
    assert_eq!(plan.take_news(), None);

    let unseen = plan.observe(&objects(saying(DROP_UNFINISHED, "Available", "")));
    assert!(matches!(unseen, Progress::Pending(_)), "{unseen:?}");
    assert_eq!(
        plan.take_news().unwrap(),
        "its drop is cancelled. Its policy is now Retain instead of Delete."
    );

    assert!(matches!(plan.observe(&objects(stored("Available", REVOKED))), Progress::Complete { .. }));
    assert_eq!(plan.take_news(), None);
}

#[test]
fn reopen_cancels_no_drop_that_began_after_its_question() {
    for planned in [objects(stored("Released", "")), marked("Released", ""), marked("Available", "")] {
        let mut plan = Reopen::plan(&planned, None, None).unwrap();
        let progress = plan.observe(&marked("Available", "pgdb.@drop-requested=later"));
        assert!(matches!(progress, Progress::Failed(_)), "{progress:?}");
    }
}

#[test]
fn a_hand_back_does_not_call_a_marked_database_free() {
    let refusal = HandBack::plan(&marked("Available", ""), &[]).err().unwrap();
    assert!(refusal.ends_with("cancel the drop: covenant reopen pgdb/tenant-t"), "{refusal}");
}
