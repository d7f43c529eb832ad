//! Whether a Tenant, Database or Instance is the one that another object refers to. Each row differs in one field.

use super::build::*;
use super::databases::seen;
use super::world::*;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::refs::{TenantIdentity, TenantRef};
use crate::controller::database::binding::claims::Lease;
use crate::controller::database::binding::{Graph, Object, Observation, Operation, Status, StepName};
use crate::objects::{Database, Resource, Tenant};

type Edit = fn(&mut Database);

/// The changes after which a Database is not what the test Tenant asks for, each with its field.
const DIFFERENCES: [(&str, Edit); 7] = [
    ("spec.tenantRef", |database| database.tenant_ref.as_mut().unwrap().namespace = "other".into()),
    ("spec.tenantRef", |database| database.tenant_ref.as_mut().unwrap().name = "other".into()),
    ("metadata.name", |database| database.metadata.name = "other".into()),
    ("spec.instanceRef", |database| database.instance = "other".into()),
    ("spec.database", |database| database.database = "other".into()),
    ("spec.loginRole", |database| database.login_role = "other".into()),
    ("spec.source", |database| database.source = "Import".into()),
];

fn edited(mut database: Database, edit: Edit) -> Database {
    edit(&mut database);
    database
}

/// The test Tenant, and three that differ from it in the field that comes with each.
fn references() -> [(&'static str, TenantRef); 4] {
    [
        ("nothing", tenant_ref("t1")),
        ("namespace", TenantRef { namespace: "other".into(), ..tenant_ref("t1") }),
        ("name", TenantRef { name: "other".into(), ..tenant_ref("t1") }),
        ("uid", tenant_ref("t0")),
    ]
}

fn recreated() -> Tenant {
    Tenant { metadata: metadata(Resource::Tenant, "orders", "t2"), ..tenant() }
}

/// A Released Database whose hand-back was requested.
fn to_hand_back() -> Database {
    let released = made().attempted().released("Retain", true).phase("Released", "Released");
    Database { wants_hand_back: true, ..released }
}

#[test]
fn a_tenant_uses_only_a_database_that_fits_in_every_field() {
    for (asking, own, rows) in [(tenant(), made(), 7), (tenant_for_legacy(), legacy().carrying("t1"), 3)] {
        for (field, edit) in DIFFERENCES.into_iter().take(rows) {
            let database = edited(own.clone(), edit);
            let bound = asking.clone().bound_to(&database.metadata.name, &database.metadata.uid);
            for tenant in [asking.clone().binding(), bound] {
                let step = plan_tenant(&world(tenant, vec![database.clone().seen()]), now());
                assert!(shown(&step).ends_with("Pending/Conflict"), "{field}: {step:?}");
                assert!(message(&step).contains(field), "{field}: {step:?}");
            }
        }
    }
}

#[test]
fn a_database_is_kept_only_for_a_recreated_tenant_that_fits_in_every_field() {
    assert!(!made().is_kept_for(&tenant()), "the same UID");
    for (asking, own, rows) in
        [(recreated(), made(), 7), (recreated().asking_for_legacy(), legacy().carrying("t1"), 3)]
    {
        assert!(own.is_kept_for(&asking));
        for (field, edit) in DIFFERENCES.into_iter().take(rows) {
            assert!(!edited(own.clone(), edit).is_kept_for(&asking), "{field}");
        }
    }

    let mut database = made();
    database.locale.name = Some("C".into());
    database.locale.encoding = Some("UTF8".into());
    for (name, encoding, is_kept) in [("C", "UTF8", true), ("de_DE", "UTF8", false), ("C", "LATIN1", false)] {
        let mut asking = recreated();
        asking.locale.name = Some(name.into());
        asking.locale.encoding = Some(encoding.into());
        assert_eq!(database.is_kept_for(&asking), is_kept, "{name}, {encoding}");
    }
}

#[test]
fn a_predecessor_has_the_same_namespace_and_name() {
    for (field, former) in references() {
        let is_predecessor = matches!(field, "nothing" | "uid");
        let mut database = legacy().carrying("t2").released("Retain", true).phase("Released", "Released");
        database.status.release.as_mut().unwrap().tenant_ref = Some(TenantIdentity::from(&former));
        database.status.last_release.clone_from(&database.status.release);
        assert_eq!(database.former_tenant_uid().is_some(), is_predecessor, "{field}");

        database.tenant_ref = Some(former);
        let answer =
            |databases| message(&plan_tenant(&world(recreated().asking_for_legacy(), databases), now()));
        assert_eq!(answer(vec![database.seen()]) != answer(vec![]), is_predecessor, "{field}");
    }
}

#[test]
fn a_database_is_bound_and_reopened_only_for_the_tenant_that_it_records() {
    for (field, reference) in references() {
        let is_same = field == "nothing";
        let mut graph = Graph::default();
        graph.put(Object::Tenant(tenant().into()));
        let bound = Database { tenant_ref: Some(reference.clone()), ..made() };
        assert_eq!(graph.bound_tenant(&bound).is_some(), is_same, "{field}");

        let mut reopened = available().released("Retain", true).phase("Released", "Released");
        reopened.status.tenant_ref = Some(TenantIdentity::from(&reference));
        let step = shown(&plan_database(&seen(reopened.seen(), None), now()));
        assert_eq!(step.ends_with("Conflict"), !is_same, "{field}: {step}");

        let mut reported = made().on_record("t1");
        reported.status.tenant_ref = Some(TenantIdentity::from(&reference));
        let world = seen(reported.seen(), Some(tenant().bound_to("tenant-t1", "d1")));
        let step = shown(&plan_database(&DatabaseWorld { observation: Observation::NotYet, ..world }, now()));
        assert_eq!(step == "Idle", is_same, "{field}: {step}");
    }
}

#[test]
fn a_reference_holds_only_for_its_uid() {
    for (number, is_same) in [("1", true), ("", false), ("10", false)] {
        let [tenant_uid, database_uid, instance_uid] = ["t", "d", "i"].map(|kind| format!("{kind}{number}"));
        let database = made().released("Delete", true);
        assert_eq!(database.is_assigned_to(&tenant_uid), is_same);
        assert_eq!(database.is_made_for(&tenant_uid), is_same);
        assert_eq!(database.release_of(&tenant_uid).is_some(), is_same);
        assert_eq!(tenant().names(&format!("tenant-{tenant_uid}")), is_same);
        assert_eq!(tenant().bound_to("tenant-t1", &database_uid).records(&database), is_same);

        let mut instance = instance();
        instance.metadata.uid = instance_uid;
        assert_eq!(database.is_on(&instance), is_same);
        assert_eq!(verified().verifies(&database, &instance), is_same);
        let mut confirmed = Database { confirmed_instance: Some("i1".into()), ..made() };
        confirmed.status.instance_uid = Some("former".into());
        assert_eq!(confirmed.is_on(&instance), is_same);

        let lease = Lease {
            metadata: metadata(Resource::Lease, "claim", "l1"),
            holder: database_uid.clone(),
            database: Some("tenant-t1".into()),
        };
        let mut graph = Graph::default();
        graph.put(Object::Database(made().into()));
        graph.put(Object::Lease(lease.clone().into()));
        assert_eq!(graph.holder(&lease).is_some(), is_same);
        assert_eq!(graph.restored_claim(&database).is_none(), is_same);
        graph.remove(&database.metadata.key(), &database_uid);
        assert_eq!(graph.databases().next().is_none(), is_same);
    }
}

#[test]
fn a_recreated_object_inherits_no_request() {
    let mut before = made();
    before.unrecorded.revoke = Some("1".into());
    before.requests.revoke = Some("1".into());
    for uid in ["d1", "recreated"] {
        let plain = Object::Database(with_uid(made(), uid).into());
        let mut after = plain.clone();
        after.inherit_requests(&Object::Database(before.clone().into()));
        assert_eq!(after != plain, uid == "d1");
    }
}

#[test]
fn a_hand_back_accepts_a_recreated_instance_only_with_the_recorded_server() {
    for (server, expected) in [(Some("7"), "i1"), (Some("8"), "former"), (None, "former")] {
        let mut database = to_hand_back();
        database.status.instance_uid = Some("former".into());
        database.status.identity =
            Some(ServerIdentity { system_identifier: "7".into(), database_oid: 22, role_oid: 11 });
        let mut world = seen(database.seen(), Some(recreated()));
        world.instance.as_mut().unwrap().status.system_identifier = server.map(str::to_owned);
        let step = plan_database(&world, now());
        let Operation::ReplaceStatus { status: Status::Database(status), .. } = &write(&step).operation
        else {
            panic!("{step:?}");
        };
        assert_eq!(status.instance_uid.as_deref(), Some(expected), "{server:?}");
    }
}

#[test]
fn a_hand_back_goes_only_from_the_released_tenant_to_one_without_another_database() {
    let step =
        |database: Database, tenant| write(&plan_database(&seen(database.seen(), Some(tenant)), now())).name;
    for (recorded, expected) in [("tenant-t1", StepName::BeginHandBack), ("other", StepName::EndHandBack)] {
        assert_eq!(step(to_hand_back(), recreated().bound_to(recorded, "restored")), expected);
    }
    for (in_spec, in_status, is_accepted) in [("t1", "t2", true), ("t1", "t1", false), ("t3", "t2", false)] {
        let mut database = to_hand_back().carrying(in_spec).on_record(in_status);
        database.status.hand_back_pending = Some(true);
        assert_eq!(
            step(database, recreated()) == StepName::ReopenDatabase,
            is_accepted,
            "{in_spec}, {in_status}"
        );
    }
}

#[test]
fn a_status_counts_as_restored_only_if_it_names_the_kept_database() {
    for (field, reference) in references() {
        let mut kept = made();
        kept.status.tenant_ref = Some(TenantIdentity::from(&reference));
        let mut graph = Graph::default();
        graph.put(Object::Database(kept.into()));
        assert_eq!(
            graph.has_restored_status(&recreated().bound_to("tenant-t1", "old")),
            field == "nothing",
            "{field}"
        );
    }

    let mut handed_back = made().carrying("t2");
    handed_back.status.hand_back_pending = Some(true);
    for recorded in ["tenant-t1", "other"] {
        let step =
            tenant_step(&world(recreated().bound_to(recorded, "old"), vec![handed_back.clone().seen()]));
        assert_eq!(step.ends_with("Bound/Conflict"), recorded == "other", "{step}");
    }
}

#[test]
fn a_binding_begins_again_if_either_frozen_name_differs() {
    for (database, role, begins) in
        [("orders", "orders", false), ("other", "orders", true), ("orders", "other", true)]
    {
        let mut tenant = tenant().binding();
        tenant.status.database = Some(database.into());
        tenant.status.login_role = Some(role.into());
        let step = tenant_step(&world(tenant, vec![made().seen()]));
        assert_eq!(step.starts_with("BeginBinding"), begins, "{database}, {role}: {step}");
    }
}
