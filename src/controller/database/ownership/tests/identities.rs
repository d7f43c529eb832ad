//! The comparisons that the tables of evidence do not vary. Each row differs in one field.

use super::*;
use crate::controller::database::server::{GuestRole, ServerInfo, import_faults};

fn of(claimant: Claimant<'_>, catalog: &Catalog) -> Ownership {
    decide(&Evidence { claimant, catalog, predecessors: &[] })
}

#[test]
fn only_the_exact_marker_makes_a_role_or_database_ours() {
    for comment in
        ["covenant:own", "covenant:own2", "covenant:ow", "covenant:", "own", "was covenant:own", ""]
    {
        let found = (!comment.is_empty()).then(|| comment.to_owned());
        let role = Some(CatalogRole { comment: found.clone(), ..CatalogRole::default() });
        let database = Some(CatalogDatabase { owner_comment: found, ..catalog("own").database.unwrap() });
        let catalog = Catalog {
            twin: role.clone(),
            readers: role.clone(),
            writers: role.clone(),
            renamed_role: role,
            renamed_database: database.clone(),
            database,
            ..catalog("own")
        };

        let Ownership { twin, readers, writers, renamed_owner, database, renamed_database, .. } =
            of(orders(), &catalog);
        let is_ours = comment == "covenant:own";
        assert_eq!(
            [twin, readers, writers, renamed_owner].map(|role| role.is_ours()),
            [is_ours; 4],
            "{comment}"
        );
        assert_eq!([database.is_ours(), renamed_database.is_ours()], [is_ours; 2], "{comment}");
    }
}

#[test]
fn a_group_is_taken_over_only_with_the_marker_of_its_owner() {
    let claimant = Claimant { former_uid: Some("other"), ..orders() };
    for (marked, expected) in [("other", "take-over"), ("third", "not-requested"), ("none", "foreign")] {
        let catalog = Catalog { readers: role(marked), ..catalog("other") };
        let ownership = settle(claimant, &catalog, &[predecessor("other", false, "none")], false);
        assert_eq!(word(&ownership.readers.attribution), expected);
    }
}

#[test]
fn the_oids_of_the_owner_prove_nothing_for_a_twin_with_another_marker() {
    let claimant = Claimant { is_handed_back: true, backed_up_uid: Some("backup"), ..orders() };
    let mut backup = predecessor("backup", false, "this");
    backup.credential.as_mut().unwrap().recorded = identity("same");
    let catalog = Catalog { twin: role("third"), ..catalog("own") };
    let ownership = settle(claimant, &catalog, &[predecessor("third", false, "none"), backup], true);
    assert_eq!(word(&ownership.twin.attribution), "unproven");
}

#[test]
fn a_database_is_the_recorded_one_only_with_its_server_and_both_oids() {
    let server = ServerInfo {
        server: "7".into(),
        databases: [("shop".into(), 22), ("other".into(), 23)].into(),
        database_owners: [(22, 11), (23, 11)].into(),
        ..ServerInfo::default()
    };
    for case in ["same", "other-role", "other-database", "other-server", "no-server"] {
        let recorded = identity(case).unwrap();
        let claimant = Claimant { recorded: Some(&recorded), ..orders() };
        assert_eq!(is_unchanged(&recorded, "shop", &server), case == "same", "{case}");
        assert_eq!(of(claimant, &catalog("own")).is_recorded_database, case != "other-database", "{case}");

        let mut moved =
            Catalog { database: None, other_databases: [(22, "moved".into())].into(), ..catalog("own") };
        if case == "no-server" {
            moved.server.clear();
        }
        assert_eq!(of(claimant, &moved).moved_to.is_some(), case == "same", "{case}");
    }
}

#[test]
fn the_drop_after_a_creation_claims_only_the_created_database_under_its_new_name() {
    let catalog = Catalog { renamed_database: catalog("own").database, ..Catalog::default() };
    for oid in [22, 23] {
        assert_eq!(
            of(Claimant { created_oid: Some(oid), ..orders() }, &catalog).renamed_database.is_ours(),
            oid == 22
        );
    }
}

#[test]
fn a_hidden_identifier_does_not_explain_the_new_oid_of_an_import() {
    for (recorded, found, expected) in
        [("8", "7", "take-over"), ("", "7", "recreated"), ("8", "", "recreated")]
    {
        let recorded = ServerIdentity { system_identifier: recorded.into(), database_oid: 23, role_oid: 11 };
        let claimant = Claimant { is_import: true, recorded: Some(&recorded), ..orders() };
        let ownership = of(claimant, &Catalog { server: found.into(), ..catalog("none") });
        assert_eq!(word(&ownership.database.attribution), expected, "{recorded:?}, {found}");
    }
}

#[test]
fn the_role_of_an_import_is_the_owner_and_not_the_administrator() {
    let mut catalog = catalog("none");
    catalog.role.as_mut().unwrap().can_login = true;
    catalog.database.as_mut().unwrap().allows_connections = true;
    for (role, administrator, faults) in [("shop", "admin", 0), ("other", "admin", 1), ("shop", "shop", 1)] {
        assert_eq!(
            import_faults("shop", role, administrator, &catalog).len(),
            faults,
            "{role}, {administrator}"
        );
    }
}

#[test]
fn a_twin_or_a_group_is_no_guest() {
    for (name, expected) in [("shop", Some("own")), ("_shop", None), ("shop-readers", None)] {
        let role = GuestRole { name: name.into(), comment: Some(marker("own")), ..GuestRole::default() };
        assert_eq!(database_of_guest(&role), expected, "{name}");
    }
}
