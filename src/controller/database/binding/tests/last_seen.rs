//! Tests that a Tenant gives no advice about a fault that its last check could not look at.

use super::build::*;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_tenant::DeliveredSecret;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::api::stored_phrases::LAST_SEEN;
use crate::controller::database::binding::{
    self, Context, Delivery, Graph, LoginResult, Object, Observation, ReadyEvidence, Step, Verification,
};
use crate::objects::Tenant;

const OLD: &str = "the old advice";
const CAUSE: &str = "the new cause";

/// A Tenant with a Secret, whose status has `reason` and the old advice.
fn reporting(reason: &str) -> Tenant {
    let mut tenant = tenant().bound_to("tenant-t1", "d1").phase("Bound", reason);
    tenant.status.binding = Some(DeliveredSecret { name: "orders".into() });
    OLD.clone_into(&mut tenant.status.conditions[0].message);
    tenant
}

fn plan(tenant: &Tenant, login: Option<LoginResult>, observation: Observation) -> Step {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    graph.put(Object::Database(made().on_record("t1").into()));
    graph.put(Object::Tenant(tenant.clone().into()));
    let delivered = Delivery::Delivered {
        secret: "orders".into(),
        credential_url: None,
        answered: Requests::default(),
        login: None,
        has_earlier_endpoint: false,
    };
    let delivery = if observation.verification().is_some() { delivered } else { Delivery::Unknown };
    let evidence = ReadyEvidence { login, fits_spec: true, ..ReadyEvidence::default() };
    binding::tenant::plan(
        tenant,
        &graph,
        &Context { observation, delivery, ..Context::default() },
        &evidence,
        now(),
    )
}

fn guest() -> Tenant {
    let mut guest = reporting("DatabaseNotAccessible");
    guest.delivery.database = Some("library".into());
    guest
}

#[test]
fn the_cause_of_a_failed_check_replaces_older_advice_and_the_reason_stays() {
    let extended = |reason| Tenant { extensions: vec!["vector".into()], ..reporting(reason) };
    let missing = Verification { missing_extensions: Some(OLD.into()), ..Verification::default() };
    let faults = [
        (reporting("DatabaseLost"), Some(LoginResult::Lost(OLD.into()))),
        (reporting("CredentialRefused"), Some(LoginResult::Refused(OLD.into()))),
        (extended("ExtensionNotAvailable"), Some(LoginResult::Verified(missing.into()))),
        (extended("ExtensionPending"), Some(LoginResult::Accepted)),
        (guest(), Some(LoginResult::Accepted)),
        (reporting("SecretNameTaken"), None),
    ];
    let failed = |reason| Observation::Failed { reason, message: CAUSE.into() };

    for (tenant, found) in faults {
        for observation in [
            failed(DatabaseReason::CredentialLost),
            failed(DatabaseReason::CredentialStoreFailed),
            Observation::Unreachable { message: CAUSE.into() },
        ] {
            // After a restart, only the status knows of the fault.
            for login in [found.clone(), None] {
                let step = plan(&tenant, login, observation.clone());
                let message = message(&step);
                assert!(shown(&step).ends_with(&tenant.status.conditions[0].reason), "{}", shown(&step));
                assert!(message.starts_with(LAST_SEEN), "{message}");
                assert!(message.ends_with(CAUSE), "{message}");
                assert!(!message.contains(OLD), "{message}");
            }
        }
    }
}

#[test]
fn a_check_that_finds_the_fault_gives_its_advice() {
    let lost = Observation::Failed { reason: DatabaseReason::DatabaseLost, message: "restore it".into() };
    let step = plan(&reporting("DatabaseLost"), LoginResult::of(&lost), lost);
    assert_eq!(message(&step), "restore it");
}

#[test]
fn a_check_that_passes_leaves_no_earlier_cause() {
    let step = plan(&guest(), LoginResult::of(&verified()), verified());
    assert!(message(&step).contains("is not yet tested against"), "{}", message(&step));
}
