//! How far a hand-back is, for tables of objects.

use super::hand_back::HandBack;
use super::request::Plan as _;
use super::tests::{RELEASED, assert_progress, objects};
use crate::api::Kind::PostgreSQLDatabase as Database;

#[test]
fn a_hand_back_is_complete_when_the_new_tenant_has_its_secret() {
    let removed = format!("{RELEASED} pgdb.@hand-back=now, {RELEASED}");
    let bound = "pgt.metadata.uid=new pgdb.spec.tenantRef.uid=new";

    for (versions, expected) in [
        (format!("{removed}, {removed}"), "Missing"),
        (format!("{removed}, {removed}, {removed}"), "Failed"),
        (format!("{RELEASED} pgt.metadata.uid=third"), "Failed"),
        (format!("{bound} pgdb.status.handBackPending=true"), "Pending"),
        (format!("{bound} pgt.status.phase=Bound"), "Pending"),
        (format!("{bound} pgt.status.databaseRef.uid=backup"), "Pending"),
        (format!("{RELEASED} pgdb.ready=Conflict"), "Missing"),
        (format!("{RELEASED} pgdb.@hand-back=now pgdb.ready=Released"), "Pending"),
        (format!("{removed} pgdb.ready=Conflict"), "Blocked"),
        (format!("{bound} pgdb.status.handBackPending=true pgdb.ready=Conflict"), "Blocked"),
        (format!("{bound} pgt.status.phase=Bound pgdb.ready=CredentialRefused"), "Blocked"),
        (format!("{bound} pgt.status.phase=Pending pgt.ready=Conflict"), "Pending"),
        (bound.to_owned(), "Complete"),
        // Fields that this version cannot read.
        (format!("{bound} pgdb.status.credentialURL=3"), "Complete"),
        (format!("{bound} pgdb.status.handBackPending=3"), "Pending"),
        (format!("{bound} pgt.status.conditions=3"), "Pending"),
    ] {
        assert_progress(
            HandBack::plan(&objects(Database, RELEASED), &[]).unwrap(),
            Database,
            &versions,
            expected,
        );
    }
}

#[test]
fn a_hand_back_promises_a_login_only_if_the_tenant_is_ready() {
    let bound = "pgt.metadata.uid=new pgdb.spec.tenantRef.uid=new";
    for (edits, promises) in
        [("", true), ("pgt.status.phase=Provisioning pgt.ready=DatabaseNotAccessible", false)]
    {
        let mut plan = HandBack::plan(&objects(Database, RELEASED), &[]).unwrap();
        let progress = format!("{:?}", plan.observe(&objects(Database, &format!("{bound} {edits}"))));
        assert!(progress.starts_with("Complete"), "{progress}");
        assert_eq!(progress.contains("Pods can log in"), promises, "{progress}");
    }
}
