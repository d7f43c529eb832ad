//! Tests of the Instance planner.

use super::build::*;
use super::world::plan_instance;
use crate::api::conditions::{ConditionStatus, InstanceReason};
use crate::api::names;
use crate::controller::database::binding::{
    self, Crds, Graph, InstanceObservation, Object, Operation, Status, Step,
};
use crate::objects::{Instance, Tenant};

fn protected() -> Instance {
    let mut instance = instance();
    instance.metadata.finalizers.push(names::INSTANCE_FINALIZER.to_owned());
    instance
}

/// Plans the step for a terminating Instance, given the names of the Databases on it and an optional Tenant.
fn deleting(databases: &[&str], tenant: Option<Tenant>) -> Step {
    let mut instance = protected();
    instance.metadata.is_deleting = true;
    let mut graph = Graph::default();
    for name in databases {
        let mut database = legacy();
        (*name).clone_into(&mut database.metadata.name);
        graph.put(Object::Database(database.into()));
    }
    if let Some(tenant) = tenant {
        graph.put(Object::Tenant(tenant.into()));
    }
    plan_instance(&instance, &graph, &InstanceObservation::NotObserved, Crds::Installed, now())
}

fn observed(instance: Instance, observation: InstanceObservation) -> Step {
    plan_instance(&instance, &Graph::default(), &observation, Crds::NotRead, now())
}

#[test]
fn an_instance_stays_while_something_refers_to_it() {
    for (databases, waiting) in [(&["a"][..], None), (&[], Some(tenant())), (&["a", "c"], Some(tenant()))] {
        assert_eq!(shown(&deleting(databases, waiting)), "ReportStatus Deleting/DeletionBlocked");
    }
    let text = message(&deleting(&["a", "c"], Some(tenant())));
    assert!(
        text.contains(
            "2 PostgreSQLDatabases (\"a\", \"c\") and 1 unbound PostgreSQLTenant (\"team/orders\")"
        ),
        "{text}"
    );
    assert_eq!(shown(&deleting(&[], None)), "RemoveInstanceFinalizer");
}

#[test]
fn a_lost_or_deleting_tenant_does_not_block() {
    for tenant in
        [tenant().deleting(), tenant().phase("Lost", "DatabaseLost"), tenant().bound_to("tenant-t1", "d1")]
    {
        assert_eq!(shown(&deleting(&[], Some(tenant))), "RemoveInstanceFinalizer");
    }
}

#[test]
fn instance_gets_its_finalizer_and_then_its_status() {
    assert_eq!(shown(&observed(instance(), InstanceObservation::NotObserved)), "AddInstanceFinalizer");
    assert_eq!(
        shown(&observed(protected(), InstanceObservation::NotObserved)),
        "ReportStatus Pending/ServerNotObserved"
    );

    let ready = |generation| InstanceObservation::Ready {
        generation,
        version: "17.2".to_owned(),
        system_identifier: "7".to_owned(),
        extensions: Vec::new(),
        note: None,
    };
    assert_eq!(shown(&observed(protected(), ready(1))), "ReportStatus Ready/Ready");
    assert_eq!(shown(&observed(protected(), ready(0))), "ReportStatus Pending/ServerNotObserved");
    let invalid = Instance { spec_errors: Some("spec.endpoint.host: bad".to_owned()), ..protected() };
    assert_eq!(shown(&observed(invalid, ready(1))), "ReportStatus Pending/InvalidSpec");
}

#[test]
fn changed_server_is_not_trusted_until_confirmed() {
    let known = |confirmed: Option<&str>| {
        let mut instance = protected();
        instance.status.system_identifier = Some("7001".to_owned());
        Instance { confirmed_server: confirmed.map(str::to_owned), ..instance }
    };
    let found = |identifier: &str| InstanceObservation::Ready {
        generation: 1,
        version: "17.2".to_owned(),
        system_identifier: identifier.to_owned(),
        extensions: Vec::new(),
        note: None,
    };

    assert_eq!(shown(&observed(known(None), found("7001"))), "ReportStatus Ready/Ready");
    let changed = observed(known(None), found("7002"));
    assert_eq!(shown(&changed), "ReportStatus Pending/InstanceIdentityChanged");
    let text = message(&changed);
    assert!(text.contains(&format!("main {}=7002", names::CONFIRMED_SERVER_ANNOTATION)), "{text}");

    assert_eq!(
        shown(&observed(known(Some("7003")), found("7002"))),
        "ReportStatus Pending/InstanceIdentityChanged"
    );
    assert_eq!(shown(&observed(known(Some("7002")), found("7002"))), "ReportStatus Ready/Ready");

    // InstanceIdentityChanged stays until the controller reaches the original PostgreSQL server again, or a replacement that
    // an administrator has confirmed.
    let stored = |confirmed| {
        let mut instance = known(confirmed);
        instance.status.observed_generation = Some(1);
        instance.status.phase = Some("Pending".to_owned());
        instance.status.conditions = vec![condition("InstanceIdentityChanged", ConditionStatus::False)];
        instance
    };

    for silent in [
        InstanceObservation::NotObserved,
        InstanceObservation::Failed { reason: InstanceReason::ServerUnreachable, message: "no".to_owned() },
    ] {
        assert_eq!(shown(&observed(stored(Some("7002")), silent)), "Idle");
    }
    assert_eq!(shown(&observed(stored(None), found("7001"))), "ReportStatus Ready/Ready");
    assert_eq!(shown(&observed(stored(Some("7002")), found("7002"))), "ReportStatus Ready/Ready");
}

#[test]
fn version_and_identifier_are_sanitized_to_fit_the_crd() {
    let observation = InstanceObservation::Ready {
        generation: 1,
        version: format!("17\u{1b}[2J\n{}", "x".repeat(500)),
        system_identifier: format!("70;rm -rf ~\n{}", "1".repeat(500)),
        extensions: Vec::new(),
        note: None,
    };

    let step = observed(protected(), observation);
    let Operation::ReplaceStatus { status: Status::Instance(status), .. } = &write(&step).operation else {
        panic!()
    };

    let version = status.postgresql_version.as_deref().unwrap();
    assert!(version.len() <= 128, "{version}");
    assert!(!version.contains(char::is_control), "{version}");
    let identifier = status.system_identifier.as_deref().unwrap();
    assert_eq!(identifier.len(), 64, "{identifier}");
    assert!(identifier.starts_with("70rmrf11"), "{identifier}");
}

#[test]
fn only_a_routine_inspection_of_a_waiting_instance_does_not_read_the_crds() {
    let mut instance = protected();
    instance.metadata.is_deleting = true;
    let mut graph = Graph::default();
    graph.put(Object::Database(legacy().into()));
    let plan = |instance: &Instance, graph: &Graph, is_routine| {
        let due = InstanceObservation::Due;
        shown(&binding::instance::plan(instance, graph, &due, Crds::NotRead, is_routine, now()))
    };
    assert_eq!(plan(&instance, &graph, true), "Act(ReadCrds)", "the deletion has just begun");

    instance.status.phase = Some("Deleting".to_owned());
    instance.status.conditions = vec![condition("DeletionBlocked", ConditionStatus::False)];
    assert_eq!(plan(&instance, &graph, true), "Act(Inspect)");
    assert_eq!(plan(&instance, &graph, false), "Act(ReadCrds)");
    assert_eq!(plan(&instance, &Graph::default(), true), "Act(ReadCrds)", "its last Database is gone");
}
