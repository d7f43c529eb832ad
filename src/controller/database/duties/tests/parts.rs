//! Tests of which provisioning or drop step is chosen for each state of the server and the stored credential.

#![expect(clippy::unnecessary_wraps, reason = "what is found is given as it is looked for: there, or not")]

use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::duties::{
    Blocker, Creation, DropAction, drop_conflict, next_creation, next_drop,
};
use crate::controller::database::ownership::{
    Attribution, Claimant, Evidence, Ownership, Predecessor, UndecidedReason, decide,
};
use crate::controller::database::server::{Catalog, CatalogDatabase, CatalogRole, import_faults};

pub(super) const UID: &str = "7";

fn shop() -> Claimant<'static> {
    Claimant { uid: UID, database: "shop", owner: "shop", ..Claimant::default() }
}

fn next(claimant: Claimant<'_>, catalog: &Catalog) -> Result<Option<Creation>, Blocker> {
    let gone = ["6", "7"].map(|uid| Predecessor { uid: uid.to_owned(), ..Predecessor::default() });
    next_creation(&claimant, &decide(&Evidence { claimant, catalog, predecessors: &gone }))
}

fn ownership(claimant: Claimant<'_>, catalog: &Catalog) -> Ownership {
    decide(&Evidence { claimant, catalog, predecessors: &[] })
}

fn drop_step(catalog: &Catalog) -> DropAction {
    next_drop(&ownership(shop(), catalog))
}

pub(super) fn role(comment: &str) -> Option<CatalogRole> {
    Some(CatalogRole {
        oid: 11,
        comment: Some(comment.to_owned()),
        can_login: true,
        ..CatalogRole::default()
    })
}

pub(super) fn database(owner_comment: &str) -> Option<CatalogDatabase> {
    Some(CatalogDatabase {
        oid: 22,
        owner: "shop".to_owned(),
        owner_comment: Some(owner_comment.to_owned()),
        allows_connections: true,
        ..CatalogDatabase::default()
    })
}

pub(super) fn whole() -> Catalog {
    Catalog {
        server: "s1".to_owned(),
        role: role("covenant:7"),
        database: database("covenant:7"),
        ..Catalog::default()
    }
}

pub(super) fn evidence() -> ServerIdentity {
    ServerIdentity { system_identifier: "s1".to_owned(), database_oid: 22, role_oid: 11 }
}

#[test]
fn provisioning_resumes_after_each_step() {
    let credential = Claimant { has_credential: true, ..shop() };
    let role_only = Catalog { database: None, ..whole() };
    let closed = Catalog {
        database: database("covenant:7").map(|found| CatalogDatabase { allows_connections: false, ..found }),
        ..whole()
    };
    let open_to_all = Catalog {
        database: database("covenant:7").map(|found| CatalogDatabase { is_public: true, ..found }),
        ..whole()
    };

    for (stored, found, action) in [
        (shop(), Catalog::default(), Some(Creation::StoreCredential)),
        (credential, Catalog::default(), Some(Creation::CreateRole)),
        (credential, role_only, Some(Creation::CreateDatabase)),
        (credential, closed, Some(Creation::Open)),
        (credential, open_to_all, Some(Creation::Open)),
        (credential, whole(), None),
    ] {
        assert_eq!(next(stored, &found), Ok(action), "{found:?}");
    }
}

#[test]
fn foreign_roles_and_databases_are_not_changed() {
    let unmarked = |found: Option<CatalogRole>| found.map(|role| CatalogRole { comment: None, ..role });
    let foreign = |found: Option<CatalogDatabase>| {
        found.map(|database| CatalogDatabase { owner: "dba".to_owned(), owner_comment: None, ..database })
    };

    for found in [
        Catalog { role: unmarked(role("")), ..Catalog::default() },
        Catalog { role: unmarked(role("")), ..whole() },
        Catalog { role: role("covenant:8"), database: None, ..whole() },
        Catalog { role: None, ..whole() },
        Catalog { database: foreign(database("")), ..whole() },
        Catalog { role: None, database: foreign(database("")), ..whole() },
    ] {
        for has_credential in [false, true] {
            let next = next(Claimant { has_credential, ..shop() }, &found);
            assert!(matches!(next, Err(Blocker::Foreign(_))), "{found:?}: {next:?}");
        }
    }
}

#[test]
fn verified_database_is_never_recreated() {
    let evidence = evidence();
    let stored = Claimant { has_credential: true, recorded: Some(&evidence), ..shop() };
    assert_eq!(next(stored, &whole()), Ok(None));

    let half = database("covenant:7").map(|found| CatalogDatabase { is_half_dropped: true, ..found });
    for found in [
        Catalog::default(),
        Catalog { database: None, ..whole() },
        Catalog { role: None, ..whole() },
        Catalog { database: half, ..whole() },
        Catalog { database: database("covenant:9"), ..whole() },
    ] {
        let next = next(stored, &found);
        assert!(matches!(next, Err(Blocker::Lost(_))), "{found:?}: {next:?}");
    }

    let elsewhere = Catalog { server: "s2".to_owned(), ..Catalog::default() };
    assert!(matches!(next(stored, &elsewhere), Err(Blocker::Lost(_))));
    let Err(Blocker::Lost(message)) = next(stored, &Catalog { database: None, ..whole() }) else { panic!() };
    assert!(message.starts_with("the database \"shop\" is gone"), "{message}");
    assert!(message.len() <= 300, "{message}");
    assert!(message.ends_with("which drops what is left, see covenant explain DatabaseLost"), "{message}");
}

#[test]
fn restored_database_is_adopted_and_closed_to_others() {
    let evidence = evidence();
    let stored = Claimant { has_credential: true, recorded: Some(&evidence), ..shop() };
    let restored = |is_public| Catalog {
        role: role("covenant:7").map(|found| CatalogRole { oid: 12, ..found }),
        database: database("covenant:7").map(|found| CatalogDatabase { oid: 23, is_public, ..found }),
        ..whole()
    };
    assert_eq!(next(stored, &restored(true)), Ok(Some(Creation::Open)));
    assert_eq!(next(stored, &restored(false)), Ok(None));
    let opened_by_its_owner = Catalog {
        database: database("covenant:7").map(|found| CatalogDatabase { is_public: true, ..found }),
        ..whole()
    };
    assert_eq!(next(stored, &opened_by_its_owner), Ok(None));
}

#[test]
fn takeover_needs_a_matching_former_uid() {
    let restored = Claimant { uid: "8", former_uid: Some("7"), ..shop() };
    assert_eq!(next(restored, &whole()), Ok(Some(Creation::TakeOver)));
    let other_owner = Catalog { database: database("covenant:9"), ..whole() };
    assert!(matches!(next(restored, &other_owner), Err(Blocker::Foreign(_))));
    let wrong = Claimant { former_uid: Some("6"), ..restored };
    assert!(matches!(next(wrong, &whole()), Err(Blocker::Foreign(_))));
}

fn closed(comment: &str) -> Option<CatalogRole> {
    role(comment).map(|role| CatalogRole { can_login: false, ..role })
}

#[test]
fn a_drop_touches_only_marked_roles_and_their_database() {
    let whole = Catalog { role: closed("covenant:7"), ..whole() };
    let renamed = Catalog {
        role: role("covenant:9"),
        database: database("covenant:9"),
        renamed_role: closed("covenant:7"),
        renamed_database: database("covenant:7"),
        ..whole.clone()
    };
    let rename = |with_database: bool| DropAction::Rename {
        with_database,
        evidence: ServerIdentity { database_oid: if with_database { 22 } else { 0 }, ..evidence() },
    };

    for (found, next) in [
        (whole.clone(), rename(true)),
        (Catalog { database: None, ..whole.clone() }, rename(false)),
        (Catalog { database: database("covenant:9"), ..whole.clone() }, rename(false)),
        (renamed.clone(), DropAction::DropDatabase),
        (Catalog { renamed_database: None, ..renamed.clone() }, DropAction::DropRole),
        (Catalog { renamed_database: None, renamed_role: None, ..renamed }, DropAction::Done),
        (Catalog { role: None, ..whole }, DropAction::Done),
        (Catalog::default(), DropAction::Done),
    ] {
        assert_eq!(drop_step(&found), next, "{found:?}");
    }
}

#[test]
fn logins_are_closed_first_and_the_twin_is_dropped_after_the_database() {
    let both = Catalog { role: closed("covenant:7"), twin: closed("covenant:7"), ..whole() };
    let renamed =
        Catalog { twin: closed("covenant:7"), renamed_role: closed("covenant:7"), ..Catalog::default() };
    let rename = DropAction::Rename { with_database: true, evidence: evidence() };

    for (found, next) in [
        (whole(), DropAction::CloseLogins),
        (Catalog { twin: role("covenant:7"), ..both.clone() }, DropAction::CloseLogins),
        // An earlier version of Covenant could leave a renamed role with LOGIN when it failed to drop that role.
        (Catalog { renamed_role: role("covenant:7"), ..Catalog::default() }, DropAction::CloseLogins),
        (Catalog { twin: role("covenant:9"), ..both.clone() }, rename.clone()),
        (both, rename),
        (Catalog { renamed_database: database("covenant:7"), ..renamed.clone() }, DropAction::DropDatabase),
        (renamed.clone(), DropAction::DropTwin),
        (Catalog { twin: role("covenant:9"), ..renamed }, DropAction::DropRole),
    ] {
        assert_eq!(drop_step(&found), next, "{found:?}");
    }
}

#[test]
fn only_our_own_roles_count_as_an_open_login() {
    let is_open = |twin| {
        let found = Catalog { role: closed("covenant:7"), twin, ..whole() };
        ownership(shop(), &found).has_open_login()
    };
    assert!(is_open(role("covenant:7")));
    assert!(!is_open(closed("covenant:7")));
    assert!(!is_open(role("another's")));
}

#[test]
fn a_creation_permits_dropping_only_the_database_that_it_created() {
    let renamed = Catalog { renamed_database: database("covenant:7"), ..Catalog::default() };
    for (oid, expected) in [(22, Attribution::Ours), (23, Attribution::Undecided(UndecidedReason::Recreated))]
    {
        let claimant = Claimant { created_oid: Some(oid), ..shop() };
        assert_eq!(ownership(claimant, &whole()).database.attribution, expected);
        assert_eq!(ownership(claimant, &renamed).renamed_database.attribution, expected);
    }
}

#[test]
fn only_the_recorded_role_without_any_marker_blocks_a_drop() {
    let evidence = evidence();
    let claimant = Claimant { recorded: Some(&evidence), ..shop() };
    let blocks =
        |role| drop_conflict(&claimant, &ownership(claimant, &Catalog { role, ..whole() })).is_some();
    assert!(blocks(role("the shop's role")));
    assert!(!blocks(role("covenant:7")));
    assert!(!blocks(role("covenant:9")));
    assert!(!blocks(None));
    assert!(!blocks(role("").map(|successor| CatalogRole { oid: 12, ..successor })));
}

#[test]
fn an_import_is_recognized_by_its_oid() {
    for (oid, expected) in [(22, Attribution::Ours), (23, Attribution::Undecided(UndecidedReason::Recreated))]
    {
        let recorded = ServerIdentity { database_oid: oid, ..evidence() };
        let claimant = Claimant { is_import: true, recorded: Some(&recorded), ..shop() };
        assert_eq!(ownership(claimant, &whole()).database.attribution, expected);
    }
}

#[test]
fn import_reports_all_errors_at_once() {
    assert!(import_faults("shop", "shop", "admin", &whole()).is_empty());

    let found = Catalog {
        role: role("").map(|role| CatalogRole {
            can_login: false,
            is_expired: true,
            is_privileged: true,
            ..role
        }),
        database: database("").map(|found| CatalogDatabase {
            is_template: true,
            allows_connections: false,
            owner: "dba".to_owned(),
            ..found
        }),
        ..Catalog::default()
    };
    assert_eq!(import_faults("shop", "shop", "shop", &found).len(), 7);

    assert_eq!(import_faults("shop", "shop", "admin", &Catalog::default()).len(), 2);
}

#[test]
fn a_hand_back_creates_nothing() {
    let wanted = Claimant { former_uid: Some("6"), is_handed_back: true, ..shop() };
    for has_credential in [false, true] {
        let stored = Claimant { has_credential, ..wanted };
        for found in
            [Catalog::default(), Catalog { database: None, ..whole() }, Catalog { role: None, ..whole() }]
        {
            assert!(matches!(next(stored, &found), Err(Blocker::Lost(_))), "{found:?}");
        }

        let former_role = Catalog { role: role("covenant:6"), ..Catalog::default() };
        for recorded in [None, Some(&evidence())] {
            assert_eq!(next(Claimant { recorded, ..stored }, &former_role), Ok(Some(Creation::TakeOver)));
        }
    }

    let stored = Claimant { has_credential: true, ..wanted };
    assert_eq!(next(stored, &whole()), Ok(None));
}
