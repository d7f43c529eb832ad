//! What is owed when a database changes hands depends on which Tenant a record names.

use super::*;

#[test]
fn the_lock_out_of_an_earlier_tenant_does_not_count_for_the_last_one() {
    for (locked_out, is_owed) in [("t1", false), ("t0", true)] {
        let mut case = Case { tenant: None, ..Case::new().verified() };
        release(&mut case.database, "Retain");
        case.database.status.last_release = case.database.status.release.take();
        case.database.tenant_ref = None;
        case.catalog.twin = role(false);
        case.rotation.last_tenant = None;
        case.rotation.locked_out = Some(locked_out.to_owned());
        assert_eq!(*case.duties().state(Duty::Revoke) != State::Done, is_owed);

        let now = Timestamp::UNIX_EPOCH;
        let login = StoredLogin {
            username: "shop",
            has_next: false,
            rotation: &case.rotation,
            evidence: None,
            changed_at: now,
        };
        assert_eq!(
            ClusterView::new(&case.database, None, case.scope, now).is_password_inherited(login),
            is_owed
        );
    }
}

#[test]
fn the_record_of_another_tenant_on_the_server_is_replaced() {
    for recorded in ["team/shop", "team/other", "other/shop"] {
        let mut case = Case::new().verified();
        case.catalog.database.as_mut().unwrap().tenant = Some(recorded.to_owned());
        let is_replaced = case.next() == Some(Action::RecordTenant(shop()));
        assert_eq!(is_replaced, recorded != "team/shop", "{recorded}");
    }
}

#[test]
fn a_first_secret_needs_a_reset_unless_the_record_names_its_tenant() {
    let named = |name: &str| Some(LastTenant::Named(name.to_owned()));
    for (record, is_owed) in [
        (named("team/shop"), false),
        (named("team/other"), true),
        (named("other/shop"), true),
        (Some(LastTenant::Unknown), true),
        (Some(LastTenant::Nobody), false),
        (None, false),
    ] {
        let mut case = Case::new().verified();
        case.rotation.last_tenant.clone_from(&record);
        assert!(case.duties().is_done(Duty::Revoke), "a Tenant with a Secret is reset for {record:?}");

        case.tenant.as_mut().unwrap().status.binding = None;

        assert_eq!(!case.duties().is_done(Duty::Revoke), is_owed, "{record:?}");
    }
}
