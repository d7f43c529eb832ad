//! Tests that the released wrappers of the planners still plan.
#![expect(deprecated, reason = "that is what is tested")]

use super::build::*;
use crate::controller::database::binding::{
    Context, Crds, Graph, InstanceObservation, Object, plan_database, plan_instance, plan_tenant,
};

#[test]
fn each_wrapper_plans_the_first_step_of_its_kind() {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    let context = Context::default();
    let step = plan_instance(&instance(), &graph, &InstanceObservation::NotObserved, Crds::NotRead, now());
    assert_eq!(shown(&step), "AddInstanceFinalizer");
    let step = plan_database(&legacy(), &graph, &context, now());
    assert_eq!(shown(&step), "ReportStatus Pending/ServerNotObserved");
    assert_eq!(shown(&plan_tenant(&tenant(), &graph, &context, now())), "AddTenantFinalizer");
}
