//! Binding a Tenant to a Database must survive a controller crash or a lost response at any of its writes.

use std::sync::Arc;

use covenant::api::names;
use harness::fault::{Fault, point};
use harness::lab::{
    DATABASE, GROUP, INSTANCE, Lab, TENANT, lab_with_available_orders, message, ready, ready_reason, uid,
};
use harness::{eventually, wait_until};
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::json;

use super::races::race_for_a_name;

/// Whether the Tenant requests a new Database or an existing one.
#[derive(Clone, Copy)]
enum Asks {
    New,
    Existing,
}

/// Starts a test environment and its controllers. For `Asks::Existing`, also creates the Available Database `orders`.
fn lab_for(id: &str, asks: Asks) -> Arc<Lab> {
    match asks {
        Asks::New => Arc::new(Lab::running(id)),
        Asks::Existing => lab_with_available_orders(id),
    }
}

fn create_shop(lab: &Lab, asks: Asks) {
    match asks {
        Asks::New => lab.tenant("shop"),
        Asks::Existing => lab.tenant_for("shop", "orders"),
    };
}

/// Injects a fault at the write named `at`, and restarts the controllers if the fault killed them. Asserts that the Tenant
/// still gets bound and that no object is duplicated.
fn assert_binding_survives(id: &str, asks: Asks, at: &'static str, fault: impl Fn(&Arc<Lab>) -> Fault) {
    let lab = lab_for(id, asks);
    let fault = fault(&lab);
    let kills = matches!(fault, Fault::KillBefore(_) | Fault::KillAfter(_));
    let rule = lab.proxy.inject_once(at, fault);
    create_shop(&lab, asks);
    wait_until("the fault is met", || lab.proxy.hits(rule) == 1);
    if kills {
        lab.until_killed();
        lab.start();
    }
    let tenant = lab.until_both_bound("shop");
    lab.assert_invariants();
    let finalizers = tenant["metadata"]["finalizers"].as_array().unwrap();
    assert_eq!(finalizers.iter().filter(|one| *one == names::TENANT_FINALIZER).count(), 1);
    assert_eq!(lab.all(DATABASE).len(), 1, "one Database");
    assert_eq!(lab.claims().len(), 2, "two claims");
    let before = lab.write_steps().len();
    lab.restart();
    lab.assert_invariants();
    assert_eq!(lab.write_steps().len(), before, "a restart writes nothing: {:?}", lab.write_steps());
}

/// Generates one test per entry. An entry gives the test's name, whether the Tenant requests a new or an existing Database,
/// the write to intercept, and the fault to inject.
macro_rules! survives {
    ($($name:ident: $asks:ident, $at:literal, $fault:expr;)+) => {
        $(#[test]
        #[ignore = "slow"]
        fn $name() {
            assert_binding_survives(&stringify!($name).replace('_', "-"), Asks::$asks, $at, $fault);
        })+
    };
}

#[test]
fn binding_survives_a_crash_after_the_database_is_created() {
    assert_binding_survives("killed-after-binding", Asks::New, "BindDatabase", Lab::kill_after_write);
}

survives! {
    killed_after_the_finalizer: New, "AddTenantFinalizer", Lab::kill_after_write;
    killed_after_binding_began: New, "BeginBinding", Lab::kill_after_write;
    killed_after_the_binding: Existing, "BindDatabase", Lab::kill_after_write;
    the_binding_never_arrives: Existing, "BindDatabase", |_| Fault::FailBefore;
    killed_after_the_binding_is_recorded: New, "RecordBinding", Lab::kill_after_write;
    the_answer_to_the_creation_is_lost: New, "BindDatabase", |_| Fault::LoseReply;
    the_completion_is_answered_with_500: New, "CompleteBinding", |_| Fault::Answer(500);
    killed_between_the_claims: New, "claim-database", Lab::kill_after_write;
}

#[test]
#[ignore = "slow"]
fn a_database_name_edited_just_before_binding_is_used() {
    let lab = lab_for("target-changed", Asks::New);
    lab.just_before("BeginBinding", |lab| {
        lab.patch(TENANT, "shop", &json!({"spec": {"provision": {"database": "other"}}})).unwrap();
    });
    create_shop(&lab, Asks::New);
    let tenant = lab.until_bound("shop");
    assert_eq!(tenant["status"]["database"], "other");
    let name = tenant["status"]["databaseRef"]["name"].as_str().unwrap();
    assert_eq!(lab.get(DATABASE, name)["spec"]["database"], "other");
    lab.assert_invariants();
}

/// Force-deletes the Tenant just before the controller marks it Bound, then waits until the Database is Released. If `again`
/// is true, a new Tenant with the same name is created right after the deletion. Also returns the deleted Tenant's UID.
fn force_delete_before_completion(id: &str, again: bool) -> (Arc<Lab>, String) {
    let lab = lab_for(id, Asks::Existing);
    lab.just_before("CompleteBinding", move |lab| {
        lab.force_delete(TENANT, "shop");
        if again {
            lab.tenant_for("shop", "orders");
        }
    });
    // A later read could already find the Tenant gone or replaced.
    let first = uid(&lab.tenant_for("shop", "orders"));
    lab.until_phase(DATABASE, "orders", "Released");
    lab.assert_invariants();
    (lab, first)
}

#[test]
#[ignore = "slow"]
fn a_tenant_force_deleted_during_binding_leaves_its_database_released() {
    let (lab, first) = force_delete_before_completion("tenant-gone", false);
    let database = lab.get(DATABASE, "orders");
    assert_eq!(database["spec"]["tenantRef"]["uid"], first);
    assert!(lab.find(TENANT, "shop").is_none());
}

#[test]
#[ignore = "slow"]
fn a_tenant_recreated_during_binding_does_not_inherit_the_database() {
    let (lab, first) = force_delete_before_completion("tenant-recreated", true);
    let second = lab.until_reason(TENANT, "shop", "NotAvailable");
    assert_ne!(uid(&second), first);
    assert!(second["status"]["databaseRef"].is_null());
    assert_eq!(lab.get(DATABASE, "orders")["spec"]["tenantRef"]["uid"], first);
}

#[test]
#[ignore = "slow"]
fn a_foreign_database_with_the_generated_name_is_a_conflict_and_is_kept() {
    let lab = Arc::new(Lab::new("name-taken"));
    lab.instance("main");
    let tenant = lab.tenant("shop");
    let name = format!("tenant-{}", uid(&tenant));
    let mut spec = Lab::database_spec("squatted");
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": uid(&tenant)});
    lab.create(DATABASE, &name, &spec);
    lab.start();
    let tenant = lab.until_reason(TENANT, "shop", "Conflict");
    assert!(message(&tenant).contains("spec.database"), "{}", message(&tenant));
    lab.assert_invariants();
    let squatter = lab.get(DATABASE, &name);
    assert_eq!(squatter["spec"]["database"], "squatted");
    assert!(squatter["metadata"]["deletionTimestamp"].is_null());
}

#[test]
#[ignore = "slow"]
fn a_tenant_whose_database_admission_denies_can_be_corrected() {
    let lab = lab_for("creation-denied", Asks::New);
    lab.proxy.on_writes(usize::MAX, Fault::Answer(403), |write| {
        matches!(point(write), "BindDatabase" | "BindDatabase-dry")
    });
    create_shop(&lab, Asks::New);
    let tenant = lab.until_reason(TENANT, "shop", "AdmissionDenied");
    assert_eq!(tenant["status"]["phase"], "Pending", "the spec must stay editable");
    lab.patch(TENANT, "shop", &json!({"spec": {"provision": {"loginRole": "shopkeeper"}}})).unwrap();
    lab.proxy.clear();
    let tenant = lab.until_bound("shop");
    assert_eq!(tenant["status"]["loginRole"], "shopkeeper");
    assert!(lab.has_sent("BindDatabase-dry"), "a retry must begin with a dry run: {:?}", lab.write_steps());
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_new_database_deleted_during_binding_is_replaced() {
    let lab = lab_for("database-deleted", Asks::New);
    lab.proxy.inject_once("CompleteBinding", lab.kill_before_write());
    create_shop(&lab, Asks::New);
    lab.until_killed();

    let name = lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap().to_owned();
    let first = uid(&lab.get(DATABASE, &name));
    lab.delete(DATABASE, &name);
    lab.start();

    lab.until_bound("shop");
    assert_ne!(
        uid(&lab.get(DATABASE, &name)),
        first,
        "it was never bound to the first one, so it gets another"
    );
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_tenant_is_bound_even_if_the_databases_status_cannot_be_written() {
    let lab = lab_for("record-forbidden", Asks::New);
    lab.proxy.inject_always("RecordBinding", Fault::Answer(403));
    create_shop(&lab, Asks::New);
    lab.until_bound("shop");
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn manual_binding_gets_finalizers_and_claims() {
    let lab = Arc::new(Lab::new("manual-binding"));
    lab.instance("main");
    let tenant = lab.tenant_for("shop", "orders");
    let mut spec = Lab::database_spec("orders");
    spec["tenantRef"] = json!({"namespace": lab.namespace, "name": "shop", "uid": uid(&tenant)});
    lab.create(DATABASE, "orders", &spec);
    lab.start();
    let tenant = lab.until_bound("shop");
    assert_eq!(tenant["metadata"]["finalizers"], json!([names::TENANT_FINALIZER]));
    let database = lab.get(DATABASE, "orders");
    assert_eq!(database["metadata"]["finalizers"], json!([names::DATABASE_FINALIZER]));
    assert_eq!(lab.claims().len(), 2);
    lab.assert_invariants();
}

#[test]
#[ignore = "slow"]
fn a_tenant_deleted_before_its_finalizer_is_added_gets_no_database() {
    let lab = lab_for("deleted-early", Asks::New);
    let hold = json!({"metadata": {"finalizers": ["example.com/hold"]}});
    // The Tenant will be terminating when the write arrives, so the API server rejects the new finalizer with 422.
    lab.just_before("AddTenantFinalizer", move |lab| {
        lab.patch(TENANT, "shop", &hold).unwrap();
        lab.delete(TENANT, "shop");
    });
    create_shop(&lab, Asks::New);
    lab.until(TENANT, "shop", "deleting", |tenant| !tenant["metadata"]["deletionTimestamp"].is_null());
    lab.assert_invariants();
    assert!(lab.all(DATABASE).is_empty());
    let off = json!({"metadata": {"finalizers": null}});
    lab.patch(TENANT, "shop", &off).unwrap();
    lab.until_gone(TENANT, "shop");
}

#[test]
#[ignore = "slow"]
fn two_tenants_race_for_one_name() {
    let lab = lab_for("name-race", Asks::New);
    race_for_a_name(&lab, [("shop", "shop"), ("store", "store")]);

    let outcome = |name: &str| ready(&lab.get(TENANT, name)).map(|(_, reason)| reason);
    let reasons = eventually("one wins and one loses", || {
        let mut reasons = vec![outcome("shop")?, outcome("store")?];
        reasons.sort();
        (reasons == ["BindingComplete", "Conflict"]).then_some(reasons)
    });
    assert_eq!(reasons.len(), 2);

    // The loser reports its Conflict while its Database still has a finalizer.
    wait_until("the loser's Database goes", || lab.all(DATABASE).len() == 1);
    lab.assert_invariants();
    assert_eq!(lab.all(DATABASE).len(), 1, "the loser's Database is gone");

    let loser = if outcome("shop").as_deref() == Some("Conflict") { "shop" } else { "store" };
    let tenant = lab.get(TENANT, loser);
    assert_eq!(tenant["status"]["phase"], "Pending");
    assert!(
        !message(&tenant).contains(if loser == "shop" { "store" } else { "shop" }),
        "{}",
        message(&tenant)
    );
}

#[test]
#[ignore = "slow"]
fn a_claim_whose_holder_is_gone_is_taken_over() {
    let lab = lab_for("stale-lease", Asks::New);
    create_shop(&lab, Asks::New);
    lab.until_bound("shop");

    // Remove the owner references from the Leases that reserve the database and role names. The Leases are then not
    // garbage-collected when their Database is deleted.
    for claim in lab.claims() {
        let name = claim["metadata"]["name"].as_str().unwrap();
        let orphan = json!({"metadata": {"ownerReferences": null}});
        lab.block_on(async {
            lab.leases().patch(name, &PatchParams::default(), &Patch::Merge(&orphan)).await.unwrap();
        });
    }

    let database = lab.all(DATABASE)[0]["metadata"]["name"].as_str().unwrap().to_owned();
    lab.kill();
    lab.force_delete(TENANT, "shop");
    lab.force_delete(DATABASE, &database);
    lab.start();

    lab.create(
        TENANT,
        "store",
        &json!({"provision": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop"}}),
    );
    let store = lab.until_bound("store");

    lab.assert_invariants();
    let holder = &store["status"]["databaseRef"]["uid"];
    assert!(lab.claims().iter().all(|claim| claim["spec"]["holderIdentity"] == *holder));
    assert_eq!(
        lab.get(INSTANCE, "main")["metadata"]["finalizers"],
        json!([format!("{GROUP}/instance-protection")])
    );
}

mod nightly {
    use super::*;

    survives! {
        killed_before_the_finalizer: New, "AddTenantFinalizer", Lab::kill_before_write;
        killed_after_binding_an_existing_one_began: Existing, "BeginBinding", Lab::kill_after_write;
        the_answer_to_the_binding_is_lost: Existing, "BindDatabase", |_| Fault::LoseReply;
        killed_after_the_completion: New, "CompleteBinding", Lab::kill_after_write;
        the_binding_is_answered_with_429: New, "BindDatabase", |_| Fault::Answer(429);
        killed_before_the_first_claim: New, "claim-database", Lab::kill_before_write;
        the_answer_to_the_first_claim_is_lost: New, "claim-database", |_| Fault::LoseReply;
        killed_after_the_claims: New, "claim-role", Lab::kill_after_write;
    }

    #[test]
    #[ignore = "slow"]
    fn a_label_added_during_binding_is_kept() {
        let lab = lab_for("labelled", Asks::New);
        lab.just_before("CompleteBinding", |lab| {
            lab.patch(TENANT, "shop", &json!({"metadata": {"labels": {"team": "a"}}})).unwrap();
        });
        create_shop(&lab, Asks::New);
        let tenant = lab.until_bound("shop");
        assert_eq!(tenant["metadata"]["labels"]["team"], "a");
        lab.assert_invariants();
    }

    #[test]
    #[ignore = "slow"]
    fn a_restart_over_many_bound_pairs_writes_nothing() {
        let lab = lab_for("restart-many", Asks::New);

        for number in 0..50 {
            lab.tenant(&format!("shop{number}"));
        }
        for number in 0..50 {
            lab.until_both_bound(&format!("shop{number}"));
        }
        lab.assert_invariants();

        let before = lab.write_steps();
        let writes = |at: &str| before.iter().filter(|step| *step == at).count();
        for at in ["AddTenantFinalizer", "BeginBinding", "BindDatabase", "RecordBinding", "CompleteBinding"] {
            assert_eq!(writes(at), 50, "{at}");
        }
        // Count the Leases that reserve database and role names, not the requests to create them. On a busy machine, both the
        // Tenant's and the Database's reconcile may try to create the same Lease.
        assert_eq!(lab.claims().len(), 100);

        lab.restart();
        lab.assert_invariants();
        assert_eq!(lab.write_steps(), before);
    }

    #[test]
    #[ignore = "slow"]
    fn a_claim_that_is_removed_by_hand_comes_back() {
        let lab = lab_for("lease-deleted", Asks::New);
        create_shop(&lab, Asks::New);
        lab.until_bound("shop");
        let lease = lab.claims()[0]["metadata"]["name"].as_str().unwrap().to_owned();
        lab.block_on(lab.leases().delete(&lease, &DeleteParams::default())).unwrap();
        wait_until("it is back", || lab.claims().len() == 2);
        lab.assert_invariants();
        assert_eq!(ready_reason(&lab.get(TENANT, "shop")), "BindingComplete");
    }
}
