//! The planners' steps when one record names another object, or when the CRDs cannot be read.

use serde_json::json;

use super::build::*;
use super::databases::seen;
use super::world::*;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::grants::Access;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::controller::database::binding::claims::{ClaimKind, ClaimState, Lease, lease_name};
use crate::controller::database::binding::observation::SharedDatabase;
use crate::controller::database::binding::{
    self, Context, Crds, Delivery, Graph, Object, Observation, Operation, ReadyEvidence, Status, Step,
    Verification, Withdrawal,
};
use crate::objects::{Database, ObjectName, Resource, Tenant};

/// A graph in which the first Database holds its Leases.
fn graph(tenants: &[&Tenant], databases: &[&Database]) -> Graph {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    for &tenant in tenants {
        graph.put(Object::Tenant(tenant.clone().into()));
    }
    for &database in databases {
        graph.put(Object::Database(database.clone().into()));
    }
    for kind in [ClaimKind::Database, ClaimKind::Role] {
        let name = lease_name(kind, "i1", "orders");
        let holder = databases[0].metadata.clone();
        let lease = Lease {
            metadata: metadata(Resource::Lease, &name, &name),
            holder: holder.uid,
            database: Some(holder.name),
        };
        graph.put(Object::Lease(lease.into()));
    }
    graph
}

fn tenant_status(step: &Step) -> &PostgreSQLTenantStatus {
    match &write(step).operation {
        Operation::ReplaceStatus { status: Status::Tenant(status), .. } => status,
        other => panic!("{other:?}"),
    }
}

#[test]
fn no_policy_is_recorded_and_nothing_is_dropped_while_the_crds_cannot_be_read() {
    for crds in [Crds::Installed, Crds::Unreadable] {
        let is_read = crds == Crds::Installed;
        let context =
            Context { crds, withdrawal: Withdrawal::Done, observation: verified(), ..Context::default() };
        let database =
            Database { reclaim_policy: ReclaimPolicy::Delete, ..made().attempted().on_record("t1") };
        let mut tenant = tenant().bound_to("tenant-t1", "d1").deleting();
        let objects = graph(&[&tenant], &[&database]);
        let step = binding::tenant::plan(&tenant, &objects, &context, &ReadyEvidence::default(), now());
        assert_eq!(shown(&step).starts_with("RecordRelease"), is_read, "{step:?}");

        tenant.metadata.finalizers = vec!["foreign".into()];
        let step = database_step(&database, &graph(&[&tenant], &[&database]), &context, now());
        assert_eq!(shown(&step).starts_with("RecordRelease"), is_read, "{step:?}");

        let deleted = database.released("Delete", true).deleting().phase("Deleting", "Dropping");
        let step = shown(&database_step(&deleted, &graph(&[], &[&deleted]), &context, now()));
        assert_eq!(
            step,
            if is_read { "Act(Fulfil(Drop(Deletion)))" } else { "ReportStatus Deleting/DeletionBlocked" }
        );
    }
}

#[test]
fn an_unused_database_is_deleted_only_if_it_was_made_for_this_tenant() {
    for (name, is_deleted) in [("tenant-t1", true), ("tenant-t0", false)] {
        let mut database = made();
        database.metadata.name = name.into();
        let losing = world(tenant().binding(), vec![database.clone().seen()]);
        let step = tenant_step(&TenantWorld { claims: [rival(), rival()], ..losing });
        assert_eq!(step == "DeleteDatabase", is_deleted, "{name}: {step}");

        let kept =
            Database { metadata: metadata(Resource::Database, "tenant-t9", "d9"), ..made().carrying("t9") };
        let duplicate = database.clone().phase("Bound", "Conflict");
        assert_eq!(graph(&[], &[&kept]).is_superseded(&duplicate, &tenant()), is_deleted, "{name}");

        for source in ["Provision", "Import"] {
            let left = Database { source: source.into(), ..database.clone().released("Retain", false) };
            let step = tenant_step(&world(tenant().binding().deleting(), vec![left.seen()]));
            assert_eq!(
                step == "DeleteDatabase",
                is_deleted && source == "Provision",
                "{name}, {source}: {step}"
            );
        }
    }
}

#[test]
fn a_database_is_available_only_on_the_instance_that_it_records() {
    for recorded in ["i1", "former"] {
        let mut database = Database { confirmed_instance: Some("i1".into()), ..available() };
        database.status.instance_uid = Some(recorded.into());
        let asking = world(tenant_for_legacy().binding(), vec![database.clone().seen()]);
        let step = tenant_step(&TenantWorld { claims: held(), observation: verified(), ..asking });
        assert_eq!(step.ends_with("BindDatabase"), recorded == "i1", "{step}");

        let unchecked = DatabaseWorld { observation: Observation::NotYet, ..seen(database.seen(), None) };
        let step = shown(&plan_database(&unchecked, now()));
        assert_eq!(step.contains("Pending"), recorded != "i1", "{step}");
    }
}

#[test]
fn leases_of_a_former_instance_need_the_confirmation_of_this_one() {
    for confirmed in ["i1", "other"] {
        let database = Database { confirmed_instance: Some(confirmed.into()), ..legacy() };
        let world = DatabaseWorld { extra_claims: vec!["former"], ..seen(database.seen(), None) };
        let step = shown(&plan_database(&world, now()));
        assert_eq!(step.ends_with("InstanceIdentityChanged"), confirmed != "i1", "{step}");
    }
}

#[test]
fn a_recreated_database_has_neither_the_leases_nor_the_tenant_of_its_predecessor() {
    for uid in ["d1", "recreated"] {
        let database = with_uid(made(), uid);
        let claims = graph(&[], &[&made()]).database_claims(&database).unwrap();
        assert_eq!(claims[0].state == ClaimState::Held, uid == "d1");
        let step = plan_tenant(&world(tenant().bound_to("tenant-t1", "d1"), vec![database.seen()]), now());
        assert_eq!(tenant_status(&step).reclaim_policy.is_some(), uid == "d1");
    }
}

fn guest() -> Tenant {
    let mut guest = tenant().bound_to("tenant-t1", "d1");
    guest.delivery.database = Some("shared".into());
    guest
}

#[test]
fn a_guest_is_ready_only_after_a_login_to_the_database_that_it_names() {
    for name in ["shared", "other"] {
        let shared_database = Some(SharedDatabase { name: name.into(), refusal: None });
        let verification = Verification { shared_database, ..Verification::default() };
        let step = tenant_step(&TenantWorld {
            claims: held(),
            observation: Observation::Verified { generation: 1, instance_uid: "i1".into(), verification },
            delivery: Delivery::Delivered {
                secret: "orders".into(),
                credential_url: None,
                answered: Requests::default(),
                login: None,
                has_earlier_endpoint: false,
            },
            ..world(guest(), vec![made().on_record("t1").phase("Bound", "Bound").seen()])
        });

        assert_eq!(step.ends_with("/Ready"), name == "shared", "{step}");
    }
}

#[test]
fn a_guest_reports_only_a_grant_to_its_own_role_in_the_database_that_it_names() {
    let own = ["main", "shared", "team", "orders", "orders"];
    for differing in [None, Some(0), Some(1), Some(2), Some(3), Some(4)] {
        let mut fields = own;
        if let Some(index) = differing {
            fields[index] = "other";
        }
        let [instance, database, namespace, name, role] = fields;
        let mut owner = Tenant { metadata: metadata(Resource::Tenant, "owner", "t9"), ..tenant_for_legacy() };
        owner.grants = [(ObjectName::new("team", "orders"), Access::ReadOnly)].into();
        let entries = json!([{"tenantRef": {"namespace": namespace, "name": name}, "role": role,
            "access": "ReadOnly", "state": "Active", "reason": "Granted"}]);
        owner.status.grants = serde_json::from_value(entries).unwrap();
        let mut host = Database {
            instance: instance.into(),
            database: database.into(),
            tenant_ref: Some(owner.identity()),
            ..legacy()
        };
        host.status.identity =
            Some(ServerIdentity { system_identifier: "7".into(), database_oid: 22, role_oid: 11 });

        let objects = graph(&[&guest(), &owner], &[&made().on_record("t1"), &host]);
        let context = Context { observation: verified(), delivery: Delivery::NotYet, ..Context::default() };
        let step = binding::tenant::plan(&guest(), &objects, &context, &ReadyEvidence::default(), now());
        assert_eq!(tenant_status(&step).granted_access.is_some(), fields == own, "{fields:?}");
    }
}
