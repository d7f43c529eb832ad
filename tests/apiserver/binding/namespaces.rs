//! A namespace is deleted with its Tenants.

use std::sync::Arc;
use std::time::Duration;

use covenant::api::names;
use serde_json::json;

use super::lab::{DATABASE, Lab, Narrowing, TENANT, ready};
use crate::fault::Fault;
use crate::support::eventually;

#[test]
fn a_namespace_is_deleted_with_all_its_tenants() {
    let lab = Arc::new(Lab::running("d13"));
    lab.another_namespace("d13-going");
    for number in 0..5 {
        lab.tenant(&format!("d13-going/shop{number}"));
    }
    for number in 0..5 {
        lab.until_bound(&format!("d13-going/shop{number}"));
    }
    lab.delete_namespace("d13-going");
    lab.until_namespace_gone("d13-going");
    eventually("every Database is released", || {
        let databases = lab.all(DATABASE);
        databases.iter().all(|database| database["status"]["phase"] == "Released").then_some(())
    });
    assert_eq!(lab.all(DATABASE).len(), 5);
    lab.check();
}

/// How many Events the controllers have tried to record in a namespace. One that goes takes none, and keeps none.
fn events_sent(lab: &Lab, namespace: &str) -> usize {
    let path = format!("/namespaces/{namespace}/events");
    lab.rig.writes().iter().filter(|write| write.contains(&path)).count()
}

#[test]
#[ignore = "slow"]
fn a_namespace_is_deleted_while_the_controller_is_down() {
    let lab = Arc::new(Lab::running("d14"));
    lab.another_namespace("d14-going");
    lab.tenant("d14-going/bound");
    lab.until_bound("d14-going/bound");
    eventually("the binding is told", || (events_sent(&lab, "d14-going") > 0).then_some(()));
    lab.quiet();
    lab.kill();
    lab.tenant("d14-going/new");
    let (events, steps) = (events_sent(&lab, "d14-going"), lab.steps().len());
    lab.delete_namespace("d14-going");
    lab.start();
    lab.until_namespace_gone("d14-going");
    lab.until_reason(DATABASE, lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap(), "Released");
    lab.check();
    assert_eq!(lab.all(DATABASE).len(), 1, "nothing is begun in a namespace that goes: {:?}", lab.steps());
    assert_eq!(lab.steps()[steps..], ["RecordRelease", "RemoveTenantFinalizer", "released"]);
    assert_eq!(events_sent(&lab, "d14-going"), events, "and nothing is shouted into it");
}

#[test]
#[ignore = "slow"]
fn a_namespace_is_deleted_while_the_webhook_is_down() {
    let lab = Arc::new(Lab::running("d15"));
    lab.another_namespace("d15-going");
    lab.tenant("d15-going/shop");
    lab.until_bound("d15-going/shop");
    lab.quiet();
    let away = lab.admission_away(Narrowing::None);
    lab.delete_namespace("d15-going");
    let tried = |at: &str| lab.steps().iter().filter(|step| *step == at).count();
    // Were it asked about every write, nothing would end.
    eventually("RemoveTenantFinalizer is refused again and again", || {
        (tried("RemoveTenantFinalizer") > 2).then_some(())
    });
    let shop = lab.get(TENANT, "d15-going/shop");
    assert_eq!(shop["metadata"]["finalizers"], json!([names::TENANT_FINALIZER]));
    away.asks(Narrowing::Shipped);
    lab.until_namespace_gone("d15-going");
    lab.until_reason(DATABASE, lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap(), "Released");
    let spec = json!({"provision": {"instanceRef": {"name": "main"}}});
    let Err(kube::Error::Api(status)) = lab.would_create(TENANT, "late", &spec) else { panic!("it is back") };
    assert_eq!(status.code, 500, "it is away all the while: {status:?}");
    lab.check();
}

#[test]
#[ignore = "slow"]
fn a_namespace_is_gone_before_its_tenants() {
    let lab = Arc::new(Lab::running("d21"));
    lab.another_namespace("d21-going");
    lab.tenant("d21-going/bound");
    lab.until_bound("d21-going/bound");
    eventually("the binding is told", || (events_sent(&lab, "d21-going") > 0).then_some(()));
    lab.quiet();
    let (events, steps) = (events_sent(&lab, "d21-going"), lab.steps());
    lab.rig.hold("postgresqltenants");
    lab.tenant("d21-going/new");
    lab.delete_namespace("d21-going");
    let asked = lab.rig.on_reads(usize::MAX, Fault::Delay(Duration::ZERO), |read| {
        read.target.ends_with("/namespaces/d21-going")
    });
    lab.rig.release("postgresqltenants");
    // The API server lets a namespace go some seconds before the namespace's controller begins with what is in it.
    eventually("it is asked whether the namespace goes", || (lab.rig.hits(asked) > 0).then_some(()));
    let new = lab.get(TENANT, "d21-going/new");
    assert!(new["metadata"]["deletionTimestamp"].is_null(), "it does not go yet");
    assert!(
        new["status"]["phase"].is_null() && new["metadata"]["finalizers"].is_null(),
        "nothing is begun: {new:#}"
    );
    assert_eq!(ready(&lab.get(TENANT, "d21-going/bound")).unwrap().1, "BindingComplete");
    lab.until_namespace_gone("d21-going");
    lab.until_reason(DATABASE, lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap(), "Released");
    lab.check();
    assert_eq!(
        lab.steps()[steps.len()..],
        ["RecordRelease", "RemoveTenantFinalizer", "released"],
        "no word of the other one"
    );
    assert_eq!(events_sent(&lab, "d21-going"), events, "and none is shouted into the namespace");
}
