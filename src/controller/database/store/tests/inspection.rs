//! Tests of what the store concludes from the difference between two inspections of a server.

use super::*;
use crate::controller::database::grants::GrantReport;
use crate::controller::database::server::{ConnectRole, marker};

fn only_database() -> Affected {
    [Resource::Database.key("orders")].into()
}

/// A server on which the database or group `name` has privileges.
fn with_access_to(name: &str) -> ServerInfo {
    ServerInfo { access: [(name.to_owned(), "guest".to_owned())].into(), ..server_with(1) }
}

/// Like [`Fixture::ready`], but the last check has found a grant.
fn ready_with_grants() -> Fixture {
    let mut fixture = Fixture::ready();
    let mut check: Check = verified().into();
    check.duties.grants = Some(GrantReport::default());
    fixture.record(fixture.check_epoch(), check);
    fixture
}

#[test]
fn another_failure_counts_only_if_it_changes_what_can_be_done_or_trusted() {
    let failure = |reason| Unusable::new(reason, "why".into());
    let refused = Unusable { is_certificate_refused: true, ..failure(InstanceReason::ConnectionNotSecure) };
    let mut fixture = Fixture::ready();
    for (unusable, expected) in [
        (failure(InstanceReason::RightsMissing), both()),
        (down(), both()),
        (failure(InstanceReason::CredentialNotFound), Affected::new()),
        (refused, both()),
        (down(), Affected::new()),
    ] {
        let reason = unusable.reason;
        assert_eq!(fixture.inspect(5432, Err(unusable)), expected, "{reason:?}");
    }
}

#[test]
fn an_inspection_without_an_endpoint_keeps_the_last_one() {
    let mut fixture = Fixture::ready();
    let result = Err(Unusable::new(InstanceReason::CredentialNotFound, "gone".into()));
    let inspection = Inspection { endpoint: None, result, is_full: false };
    assert_eq!(fixture.store.record_inspection(&fixture.job.instance, inspection, fixture.now), both());
    fixture.inspect(5432, Ok(server_with(1)));
    assert_eq!(fixture.delivery(), delivered());
}

#[test]
fn a_dropped_role_concerns_only_its_own_database() {
    for (name, expected) in [("_orders", only_database()), ("other", Affected::new())] {
        let mut fixture = Fixture::ready();
        let roles = vec![MarkedRole { name: name.into(), ..MarkedRole::default() }];
        assert_eq!(fixture.inspect(5432, Ok(ServerInfo { roles, ..server_with(1) })), Affected::new());
        assert_eq!(fixture.inspect(5432, Ok(server_with(1))), expected, "{name}");
        assert_eq!(fixture.inspect(5432, Ok(server_with(1))), Affected::new());
    }
}

#[test]
fn a_database_is_due_until_the_connect_role_is_admitted() {
    for (admitted_to, expected) in [("other", only_database()), ("orders", Affected::new())] {
        let role = ConnectRole::Usable { databases: [admitted_to.to_owned()].into() };
        let info = ServerInfo { connect_role: Some(("monitor".to_owned(), role)), ..server_with(1) };
        assert_eq!(Fixture::ready().inspect(5432, Ok(info)), expected, "{admitted_to}");
    }
}

#[test]
fn an_unanswered_check_keeps_its_pause_although_the_connect_role_is_not_admitted() {
    let mut fixture = Fixture::ready();
    fixture.record(fixture.check_epoch(), Observation::Unreachable { message: "locked".into() }.into());
    let role = ConnectRole::Usable { databases: [].into() };
    let info = ServerInfo { connect_role: Some(("monitor".to_owned(), role)), ..server_with(1) };
    assert_eq!(fixture.inspect(5432, Ok(info)), Affected::new());
}

#[test]
fn changed_access_to_a_database_or_its_groups_counts_only_if_it_has_grants() {
    assert_eq!(Fixture::ready().inspect(5432, Ok(with_access_to("orders"))), Affected::new());
    assert_eq!(ready_with_grants().inspect(5432, Ok(with_access_to("other"))), Affected::new());
    for name in ["orders", "orders-readers"] {
        let mut fixture = ready_with_grants();
        assert_eq!(fixture.inspect(5432, Ok(with_access_to(name))), only_database(), "{name}");
        assert_eq!(fixture.inspect(5432, Ok(with_access_to(name))), Affected::new(), "{name}");
        assert_eq!(fixture.inspect(5432, Ok(server_with(1))), only_database(), "{name}");
    }
}

#[test]
fn changed_access_to_a_shared_database_concerns_its_guest() {
    let mut fixture = Fixture::ready();
    let guest = json!({
        "metadata": {"namespace": "team", "name": "shop", "uid": "shop", "resourceVersion": "2", "generation": 2},
        "spec": {"databaseRef": {"name": "orders"}, "delivery": {"database": "shared"}},
    });
    fixture.store.apply(Object::of_stored(Resource::Tenant, &guest, &Installation::default()).unwrap());
    assert_eq!(fixture.inspect(5432, Ok(with_access_to("shared"))), only_database());
}

/// Whether a successful check is soon repeated, if an inspection at `port` finds `info` while it runs.
fn is_repeated(mut fixture: Fixture, port: u16, info: ServerInfo) -> bool {
    let epoch = fixture.check_epoch();
    fixture.inspect(port, Ok(info));
    fixture.record(epoch, verified().into());
    fixture.observation_after(RETRY) == Observation::Due
}

#[test]
fn a_check_is_repeated_if_an_inspection_finds_a_change_while_it_runs() {
    let mut with_twin = Fixture::ready();
    let roles = vec![MarkedRole { name: "_orders".into(), ..MarkedRole::default() }];
    with_twin.inspect(5432, Ok(ServerInfo { roles, ..server_with(1) }));
    let restarted = ServerInfo { started_at: "later".into(), ..server_with(1) };

    assert!(!is_repeated(Fixture::ready(), 5432, server_with(1)), "no change");
    assert!(is_repeated(ready_with_grants(), 5432, with_access_to("orders")), "other access");
    assert!(is_repeated(Fixture::ready(), 5433, server_with(1)), "another endpoint");
    assert!(is_repeated(Fixture::ready(), 5432, restarted), "a restart");
    assert!(is_repeated(Fixture::ready(), 5432, server_with(9)), "a replaced database");
    assert!(is_repeated(with_twin, 5432, server_with(1)), "a dropped role");
}

#[test]
fn a_running_check_is_not_repeated_for_a_connect_role_that_it_is_about_to_admit() {
    let role = ConnectRole::Usable { databases: [].into() };
    let info = ServerInfo { connect_role: Some(("monitor".to_owned(), role)), ..server_with(1) };
    assert!(!is_repeated(Fixture::ready(), 5432, info));
}

#[test]
fn the_first_check_of_a_new_database_is_repeated_too() {
    let mut fixture = Fixture::new();
    let key = Resource::Database.key("orders");
    let database = fixture.store.graph.get(&key).unwrap().clone();
    fixture.store = Store::new(MINUTE);
    fixture.store.apply(object(Resource::Instance, "main", json!({})));
    fixture.inspect(5432, Ok(server_with(1)));
    fixture.store.apply(database);
    assert!(is_repeated(fixture, 5433, server_with(1)));
}

#[test]
fn the_login_to_a_replaced_database_is_forgotten() {
    let mut fixture = Fixture::ready();
    fixture.inspect(5432, Ok(server_with(1)));
    assert!(fixture.evidence().login.is_some());
    fixture.inspect(5432, Ok(server_with(9)));
    assert_eq!(fixture.evidence().login, None);
}

#[test]
fn an_orphaned_role_joins_the_notes_at_its_second_inspection() {
    const MISSING: &str =
        "the role \"monitor\" of spec.connectRole does not exist: create it, or correct the name";
    let mut fixture = Fixture::ready();
    let mut note_after = |info: ServerInfo| {
        fixture.inspect(5432, Ok(info));
        match fixture.store.inspection(&fixture.job.instance, fixture.now) {
            InstanceObservation::Ready { note, .. } => note,
            other => panic!("{other:?}"),
        }
    };

    assert_eq!(note_after(server_with(1)), None);

    let info = ServerInfo {
        roles: vec![MarkedRole { name: "left".into(), comment: marker("gone"), ..MarkedRole::default() }],
        connect_role: Some(("monitor".to_owned(), ConnectRole::Missing)),
        ..server_with(1)
    };
    assert_eq!(note_after(info.clone()).as_deref(), Some(MISSING));
    let note = note_after(info).unwrap();
    assert!(note.starts_with("roles left on the server"), "{note}");
    assert!(note.ends_with(&format!("; {MISSING}")), "{note}");
}

#[test]
fn only_five_minutes_of_logins_that_time_out_silence_one_database() {
    let mut fixture = Fixture::ready();
    let start = fixture.now;
    for (minutes, has_login_timed_out, expected) in [
        (1, true, false),
        (5, true, false),
        (6, true, true),
        (7, false, false),
        (20, false, false),
        (21, true, false),
    ] {
        fixture.now = start + minutes * MINUTE;
        let check =
            Check { has_login_timed_out, ..Observation::Unreachable { message: "no login".into() }.into() };

        let affected = fixture.record(fixture.check_epoch(), check);

        let silence = fixture.store.silence(&fixture.job.database);
        assert_eq!(silence == crate::controller::database::binding::Silence::Lasting, expected, "{minutes}");
        assert!(affected.contains(&tenant_key()), "{minutes}");
        fixture.deliver(fixture.epoch());
    }
}
