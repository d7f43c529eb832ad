//! Each situation of one grant from `shop/orders` to `bi/reports`: what is done on the server, and what the status says.

use serde_json::{Value, json};

use super::*;
use crate::api::postgresql_tenant::grants::Access::{ReadOnly, ReadWrite};
use crate::controller::database::ownership::{self, Claimant, Evidence, Ownership};
use crate::controller::database::server::{
    Catalog, CatalogDatabase, CatalogRole, DatabasePrivileges, GrantCatalog, GuestRole, Membership, Relation,
    Unshared,
};
use crate::objects::{Database, ObjectName, Tenant};

fn object(namespace: &str, name: &str, uid: &str, spec: Value, status: Value) -> Value {
    json!({"metadata": {"namespace": namespace, "name": name, "uid": uid, "resourceVersion": "1"}, "spec": spec, "status": status})
}

fn tenant(namespace: &str, name: &str, mut spec: Value, status: Value) -> Tenant {
    spec["databaseRef"] = json!({"name": name});
    Tenant::of_object(&object(namespace, name, &format!("t-{name}"), spec, status))
}

fn database(namespace: &str, name: &str, status: Value) -> Database {
    let spec = json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Provision",
        "tenantRef": {"namespace": namespace, "name": name, "uid": format!("t-{name}")}});
    Database::of_object(&object("", name, name, spec, status))
}

fn marked(comment: &str) -> CatalogRole {
    CatalogRole { comment: Some(format!("covenant:{comment}")), ..CatalogRole::default() }
}

struct Case {
    owner: Tenant,
    shared: Database,
    guest: Option<Tenant>,
    own: Database,
    catalog: Catalog,
    role: GuestRole,
    ended: Vec<Membership>,
}

type Edit = fn(&mut Case);

impl Case {
    /// An active ReadOnly grant.
    fn active() -> Self {
        let name = json!({"namespace": "bi", "name": "reports"});
        let spec = json!({"grants": [{"tenantRef": name, "access": "ReadOnly"}]});
        let entry = json!({"tenantRef": name, "access": "ReadOnly", "state": "Active", "reason": "Granted", "role": "reports"});
        let found = CatalogDatabase {
            owner: "orders".into(),
            owner_comment: marked("orders").comment,
            ..CatalogDatabase::default()
        };
        let group = Some(marked("orders prepared"));
        Self {
            owner: tenant("shop", "orders", spec, json!({"grants": [entry]})),
            shared: database("shop", "orders", json!({"hasGrants": true, "guestRoles": ["reports"]})),
            guest: Some(tenant("bi", "reports", json!({"delivery": {"database": "orders"}}), json!({}))),
            own: database("bi", "reports", json!({})),
            catalog: Catalog {
                role: Some(marked("orders")),
                database: Some(found),
                readers: group.clone(),
                writers: group,
                ..Catalog::default()
            },
            role: GuestRole {
                name: "reports".into(),
                comment: marked("reports").comment,
                groups: vec![ReadOnly],
                has_connect: true,
                can_connect: true,
                ..GuestRole::default()
            },
            ended: Vec::new(),
        }
    }

    fn list(&self) -> GuestList {
        GuestList::new(&self.shared, Some(&self.owner), |_| (self.guest.as_ref(), vec![&self.own]))
    }

    fn ownership(&self) -> Ownership {
        let claimant = Claimant {
            uid: &self.shared.metadata.uid,
            database: "orders",
            owner: "orders",
            has_guests: true,
            ..Claimant::default()
        };
        ownership::decide(&Evidence { claimant, catalog: &self.catalog, predecessors: &[] })
    }

    /// The steps on the server, and the report.
    fn decide(&self) -> (Vec<String>, GrantReport) {
        let comparison = Comparison {
            database: &self.shared,
            is_in_use: !self.owner.metadata.is_deleting,
            list: &self.list(),
            ownership: &self.ownership(),
            catalog: &GrantCatalog {
                roles: vec![self.role.clone()],
                has_privileges: true,
                has_default_privileges: true,
                elsewhere: Vec::new(),
            },
            privileges: None,
            ended: &self.ended,
        };
        let mut steps: Vec<String> = comparison.to_end().iter().map(|_| "end".to_owned()).collect();
        let unended = if steps.is_empty() { comparison.revocation_obstacle() } else { None };
        steps.extend(unended.iter().map(|_| "blocked".to_owned()));
        steps.extend(comparison.to_admit().iter().map(|guest| format!("admit {}", guest.groups.concat())));
        (steps, comparison.report(unended.as_ref(), None))
    }

    fn status(&self, report: Option<&GrantReport>) -> String {
        let entry = entries(&self.owner, &self.list(), report).pop();
        entry.map_or_default(|entry| format!("{} {}", entry.state, entry.reason))
    }
}

const OUT: Edit =
    |case| (case.role.groups, case.role.has_connect, case.role.can_connect) = (vec![], false, false);
const REMOVED: Edit = |case| case.owner.grants.clear();
const WIDENED: Edit = |case| case.owner.grants = [(ObjectName::new("bi", "reports"), ReadWrite)].into();
const WRITER: Edit = |case| case.role.groups = vec![ReadWrite];
const TRIED: Edit = |case| case.ended.push(Membership { role: "reports".into(), ..Membership::default() });
const NO_GUEST: Edit = |case| case.guest = None;
const NO_CONSENT: Edit = |case| case.guest.as_mut().unwrap().delivery.database = None;
const NO_OWNER: Edit = |case| case.owner.metadata.is_deleting = true;
const ELSEWHERE: Edit = |case| case.own.instance = "other".into();
const IMPORTED: Edit = |case| case.own.source = "Import".into();
const NEW_UID: Edit = |case| case.own.metadata.uid = "new".into();
const REOPENED: Edit = |case| case.own.status.former_password = Some("Inherited".into());
const LET_IN: Edit = |case| case.role.can_connect = true;

#[test]
fn each_situation_has_its_step_and_its_status() {
    const ENDING: &str = "Ending GrantPending";
    const PENDING: &str = "Waiting GrantPending";
    let cases: &[(&str, &[Edit], &str, &str)] = &[
        ("settled", &[], "", "Active Granted"),
        ("new", &[OUT], "admit orders-readers", PENDING),
        ("not in the Tenant's status", &[OUT, |case| case.owner.status.grants.clear()], "", PENDING),
        ("not in the Database's status", &[OUT, |case| case.shared.status.guest_roles.clear()], "", PENDING),
        ("removed", &[REMOVED], "end", ENDING),
        ("ended", &[REMOVED, OUT], "", ""),
        ("let in by hand", &[REMOVED, OUT, LET_IN], "", "Ending AccessRemains"),
        (
            "still connected",
            &[REMOVED, OUT, |case| case.role.has_sessions = true],
            "",
            "Ending AccessRemains",
        ),
        ("widened", &[WIDENED], "admit orders-writers", PENDING),
        ("widened, guest restored", &[WIDENED, NO_GUEST, NEW_UID], "", "Waiting AwaitingHandBack"),
        ("narrowed", &[WRITER], "end", ENDING),
        ("narrowed, still a writer", &[WRITER, TRIED], "", "Waiting MembershipRemains"),
        ("consent removed", &[NO_CONSENT], "end", ENDING),
        ("guest deleted", &[NO_GUEST], "end", ENDING),
        ("owner deleted", &[NO_OWNER], "end", ENDING),
        ("owner deleted, let in by hand", &[NO_OWNER, OUT, LET_IN], "blocked", "Ending AccessRemains"),
        ("no such guest", &[OUT, NO_GUEST], "", "Waiting NoConsent"),
        ("nothing told before consent", &[OUT, NO_CONSENT, ELSEWHERE, IMPORTED], "", "Waiting NoConsent"),
        ("other Instance", &[OUT, ELSEWHERE], "", "Waiting OtherInstance"),
        ("imported guest", &[OUT, IMPORTED], "", "Waiting ImportNotSupported"),
        (
            "imported owner",
            &[OUT, |case| case.shared.source = "Import".into()],
            "",
            "Waiting ImportNotSupported",
        ),
        ("re-opened", &[OUT, REOPENED], "", "Waiting RevocationRequired"),
        ("someone else's role", &[OUT, NEW_UID], "", "Waiting GuestNotReady"),
        ("someone else's role is a member", &[NEW_UID], "end", ENDING),
        ("guest restored", &[NO_GUEST, NEW_UID], "", "Waiting AwaitingHandBack"),
        ("guest restored and removed", &[NO_GUEST, NEW_UID, REMOVED], "end", ENDING),
        (
            "owner restored",
            &[NO_OWNER, |case| case.shared.metadata.uid = "new".into()],
            "blocked",
            "Ending OwnerNotReady",
        ),
        ("unmarked member", &[REMOVED, |case| case.role.comment = None], "", "Ending AccessRemains"),
        (
            "unmarked group",
            &[REMOVED, |case| case.catalog.readers = Some(CatalogRole::default())],
            "blocked",
            "Ending GroupConflict",
        ),
    ];

    for (name, edits, steps, status) in cases {
        let mut case = Case::active();
        for edit in *edits {
            edit(&mut case);
        }
        let (found, report) = case.decide();
        assert_eq!((&*found.join(", "), &*case.status(Some(&report))), (*steps, *status), "{name}");
    }
}

#[test]
fn a_grant_to_a_missing_tenant_has_a_short_message() {
    let mut case = Case::active();
    OUT(&mut case);
    NO_GUEST(&mut case);
    let (_, report) = case.decide();
    let message = entries(&case.owner, &case.list(), Some(&report)).pop().unwrap().message;
    assert!(message.contains("are prepared"), "{message}");
    assert!(message.len() <= 310, "{message}");
    assert!(message.ends_with("covenant explain NoConsent."), "{message}");
}

/// A session of the former team outlives a rotation, and can set the old password again.
#[test]
fn a_reopened_guest_is_admitted_after_a_revocation_but_not_after_a_rotation() {
    let decided = |login: Value| {
        let mut case = Case::active();
        OUT(&mut case);
        REOPENED(&mut case);
        case.guest.as_mut().unwrap().status.login = serde_json::from_value(login).unwrap();
        let (steps, report) = case.decide();
        [steps.join(", "), case.status(Some(&report))]
    };
    assert_eq!(decided(json!({"request": "1"})), ["", "Waiting RevocationRequired"]);
    assert_eq!(decided(json!({"revoked": "1"})), ["admit orders-readers", "Waiting GrantPending"]);
}

#[test]
fn nothing_ends_without_a_report_about_the_current_objects() {
    assert_eq!(Case::active().status(None), "Active Granted");
    let mut widened = Case::active();
    WIDENED(&mut widened);
    assert_eq!(widened.status(None), "Waiting GrantPending");
    let narrowed: Edit = |case| case.owner.status.grants[0].access = "ReadWrite".into();
    for edit in [REMOVED, narrowed, NO_CONSENT, NO_GUEST] {
        let mut case = Case::active();
        OUT(&mut case);
        edit(&mut case);
        let (_, earlier) = case.decide();
        case.owner.metadata.generation += 2;
        assert_eq!([case.status(None), case.status(Some(&earlier))], ["Ending GrantPending"; 2]);
    }
}

#[test]
fn a_member_stays_only_if_every_field_identifies_the_guest() {
    const OTHER_ROLE: Edit = |case| case.own.login_role = "other".into();
    const RECREATED: Edit = |case| case.guest.as_mut().unwrap().metadata.uid = "other".into();
    const OTHER_NAMESPACE: Edit = |case| case.own.tenant_ref.as_mut().unwrap().namespace = "other".into();
    const OTHER_NAME: Edit = |case| case.own.tenant_ref.as_mut().unwrap().name = "other".into();
    let cases: &[(&str, &[Edit], &str)] = &[
        ("another role", &[OTHER_ROLE], "end"),
        ("another UID of the Tenant", &[RECREATED], "end"),
        ("another Instance", &[ELSEWHERE], "end"),
        (
            "another consent",
            &[|case| case.guest.as_mut().unwrap().delivery.database = Some("orders2".into())],
            "end",
        ),
        ("the owner itself", &[|case| case.shared.tenant_ref.clone_from(&case.own.tenant_ref)], "end"),
        ("restored", &[RECREATED, NEW_UID], ""),
        ("restored with another role", &[RECREATED, NEW_UID, OTHER_ROLE], "end"),
        ("restored on another Instance", &[RECREATED, NEW_UID, ELSEWHERE], "end"),
        ("restored for another namespace", &[RECREATED, NEW_UID, OTHER_NAMESPACE], "end"),
        ("restored for another name", &[RECREATED, NEW_UID, OTHER_NAME], "end"),
        ("another role has ended", &[REMOVED, TRIED, |case| case.ended[0].role = "other".into()], "end"),
        ("the owner's role", &[REMOVED, |case| case.role.name = "orders".into()], ""),
    ];

    for (name, edits, steps) in cases {
        let mut case = Case::active();
        for edit in *edits {
            edit(&mut case);
        }
        assert_eq!(case.decide().0.join(", "), *steps, "{name}");
    }
}

#[test]
fn a_guests_new_role_does_not_hide_the_access_of_its_former_one() {
    let mut case = Case::active();
    case.own.login_role = "other".into();
    case.role.groups.clear();
    assert_eq!(case.status(None), "Ending GrantPending");
    assert!(case.decide().1.ending.contains_key("reports"));
}

#[test]
fn of_two_databases_of_a_guest_only_the_recorded_one_counts() {
    let Case { owner, shared, mut guest, own, .. } = Case::active();
    let second = Database { tenant_ref: own.tenant_ref.clone(), ..database("bi", "second", json!({})) };
    for (uid, role) in [("reports", Some("reports")), ("second", Some("second")), ("other", None)] {
        guest.as_mut().unwrap().status.database_ref =
            serde_json::from_value(json!({"name": "reports", "uid": uid})).unwrap();
        let list = GuestList::new(&shared, Some(&owner), |_| (guest.as_ref(), vec![&own, &second]));
        assert_eq!(list.guests[0].role(), role);
    }
}

#[test]
fn sharing_again_is_advised_only_where_it_works() {
    let case = Case::active();
    let lacking = Unshared { relation: Some(Relation::default()), future_kinds: vec!["TABLES".into()] };
    let lost = DatabasePrivileges {
        readers: lacking,
        has_only_public_schema: true,
        ..DatabasePrivileges::default()
    };

    for (privileges, is_advised) in [
        (lost.clone(), true),
        (DatabasePrivileges { has_only_public_schema: false, ..lost.clone() }, false),
        (DatabasePrivileges { open_schemas: vec!["public".into()], ..lost.clone() }, false),
        (DatabasePrivileges { readers: Unshared::default(), ..lost }, false),
    ] {
        let note = texts::notes(&case.role, ReadOnly, &case.ownership(), Some(&privileges), None);
        assert_eq!(note.contains("REVOKE ALL ON SCHEMA"), is_advised, "{privileges:?}: {note}");
    }
}
