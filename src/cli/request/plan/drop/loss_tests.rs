//! What a drop advises if the database is lost.

use serde_json::Value;

use super::outcome::state;
use super::steps::{Agreement, Stage};
use super::tests::{MARKED, saying, stored};
use crate::api::stored_phrases::DROP_UNFINISHED;
use crate::cli::view::DatabaseView;

const DELETE: &str = "delete the object: kubectl delete pgdb tenant-t";
const RETAIN: &str = r#"kubectl patch pgdb tenant-t --type merge -p '{"spec":{"reclaimPolicy":"Retain"}}'"#;

fn lost(stage: &str, edits: &str) -> Value {
    saying(DROP_UNFINISHED, stage, &format!("pgdb.ready=DatabaseLost {edits}"))
}

#[test]
fn only_a_deletion_that_drops_nothing_is_advised() {
    let status = "covenant status pgdb/tenant-t";
    for (stage, edits, ending) in [
        ("Pending", "", DELETE),
        ("Pending", MARKED, DELETE),
        ("Pending", "pgdb.status.lastRelease=null", DELETE),
        ("Pending", "pgdb.spec.reclaimPolicy=Delete", RETAIN),
        ("Pending", "pgdb.@hand-back=now", status),
        ("Bound", "", status),
        ("Bound", "pgdb.spec.tenantRef=null pgdb.status.tenantRef.uid=t", status),
    ] {
        let refusal = Agreement::of(&DatabaseView::of(&lost(stage, edits))).err().unwrap();

        assert!(refusal.ends_with(ending), "{stage} {edits}: {refusal}");
    }
}

#[test]
fn a_drop_that_finds_the_loss_stops_with_the_way_out() {
    for (policy, ending) in [("Retain", DELETE), ("Delete", RETAIN)] {
        let agreement = Agreement::of(&DatabaseView::of(&stored("Released", ""))).unwrap();
        let lost = lost("Pending", &format!("{MARKED} pgdb.spec.reclaimPolicy={policy}"));
        let database = DatabaseView::of(&lost);

        let cause = agreement.next_step(&database, Stage::Marked).unwrap_err();
        let state = state(&database);

        assert!(cause.starts_with("its last check failed (DatabaseLost)"), "{cause}");
        assert!(state.ends_with(ending), "{state}");
    }
}
