//! Tests of the released functions that each look at a part of the evidence of ownership.
#![expect(deprecated, reason = "that is what is tested")]

use super::parts::{UID, database, evidence, role, whole};
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::provision::{DropCause, is_still_imported, lost_marker};
use crate::controller::database::server::{Catalog, CatalogRole};

#[test]
fn a_login_that_an_administrator_has_closed_is_not_open() {
    let closed = role("covenant:7").map(|role| CatalogRole { can_login: false, ..role });
    let on_twin = Catalog { role: closed.clone(), twin: role("covenant:7"), ..whole() };
    assert_eq!([true, false].map(|uses_twin| on_twin.is_open(uses_twin)), [true; 2]);
    let both_closed = Catalog { twin: closed, ..on_twin.clone() };
    assert_eq!([true, false].map(|uses_twin| both_closed.is_open(uses_twin)), [false; 2]);
    let twin_gone = Catalog { twin: role("another's"), ..on_twin };
    assert_eq!([true, false].map(|uses_twin| twin_gone.is_open(uses_twin)), [true, false]);
}

#[test]
fn a_creation_permits_dropping_only_the_database_that_it_created() {
    let renamed = Catalog { renamed_database: database("covenant:7"), ..Catalog::default() };
    for found in [whole(), renamed] {
        let covers = |database_oid| DropCause::Creation { database_oid }.covers(&found);
        assert!(covers(22), "{found:?}");
        assert!(!covers(23), "{found:?}");
    }
}

#[test]
fn only_the_recorded_role_without_any_marker_blocks_a_drop() {
    let blocks = |role| lost_marker(UID, "shop", Some(&evidence()), &Catalog { role, ..whole() }).is_some();
    assert!(blocks(role("the shop's role")));
    assert!(!blocks(role("covenant:7")));
    assert!(!blocks(role("covenant:9")));
    assert!(!blocks(None));
    assert!(!blocks(role("").map(|successor| CatalogRole { oid: 12, ..successor })));
}

#[test]
fn an_import_is_recognized_by_its_oid() {
    assert!(is_still_imported(&evidence(), &whole()));
    assert!(!is_still_imported(&ServerIdentity { database_oid: 23, ..evidence() }, &whole()));
}
