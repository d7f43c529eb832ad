//! Leads from the inputs that the store gives the Tenant's planner to the Ready condition of a bound Tenant.

use super::build::*;
use super::world::{TenantWorld, held, plan_tenant, world};
use crate::api::conditions::{ConditionStatus, DatabaseReason, READY, TenantReason};
use crate::api::postgresql_tenant::DeliveredSecret;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::controller::database::binding::{
    Act, Delivery, LoginResult, Observation, Operation, ReadyEvidence, Status, Step,
};
use crate::objects::Tenant;

/// The Ready condition in the stored status.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Stored {
    Ready,
    /// Ready, but for the generation before an edit.
    Edited,
    /// False with this reason.
    Not(&'static str),
}

/// The server's last answer to this process about the login.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Login {
    Unknown,
    Verified,
    Accepted,
    Refused,
    Lost,
}

/// What this process knows about the Secret.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Secret {
    Due,
    Delivered,
    /// The stored credential cannot be read, and all else in the Secret fits the spec.
    Fits,
    Unreadable,
    Untested,
    Unwritable,
    /// Like `Delivered`, but Covenant has ended the login.
    DeliveredButEnded,
    /// Like `Fits`, but Covenant has ended the login.
    FitsButEnded,
}

const UNDELIVERED: Stored = Stored::Not("BindingComplete");
const REFUSED: Stored = Stored::Not("CredentialRefused");
const LOST: Stored = Stored::Not("DatabaseLost");
const UNWRITTEN: Stored = Stored::Not("DeliveryFailed");

fn stored_tenant(stored: Stored) -> Tenant {
    let mut tenant = tenant().bound_to("tenant-t1", "d1");
    if let Stored::Not(reason) = stored {
        tenant = tenant.phase("Bound", reason);
    } else {
        tenant = tenant.phase("Ready", "Ready");
        tenant.status.conditions = vec![condition("Ready", ConditionStatus::True)];
    }
    if stored != UNDELIVERED {
        tenant.status.binding = Some(DeliveredSecret { name: "orders".to_owned() });
    }
    if stored == Stored::Edited {
        tenant.metadata.generation += 1;
    }
    tenant
}

/// The check that gives this answer.
fn check(login: Login) -> Observation {
    let failed = |reason| Observation::Failed { reason, message: "why".to_owned() };
    match login {
        Login::Unknown => Observation::NotYet,
        Login::Verified => verified(),
        Login::Accepted => failed(DatabaseReason::Provisioning),
        Login::Refused => failed(DatabaseReason::CredentialRefused),
        Login::Lost => failed(DatabaseReason::DatabaseLost),
    }
}

fn delivery(secret: Secret) -> Delivery {
    match secret {
        Secret::Due => Delivery::Due,
        Secret::Delivered | Secret::DeliveredButEnded => Delivery::Delivered {
            secret: "orders".to_owned(),
            credential_url: None,
            answered: Requests::default(),
            login: None,
            has_earlier_endpoint: false,
        },
        Secret::Fits | Secret::FitsButEnded | Secret::Unreadable => Delivery::Unknown,
        Secret::Untested => Delivery::Untested,
        Secret::Unwritable => {
            Delivery::Failed { reason: TenantReason::DeliveryFailed, message: "why".to_owned() }
        }
    }
}

/// What the Tenant is after the planner's step. `observation` is the newest check, which may have found nothing.
fn outcome(stored: Stored, login: Login, secret: Secret, observation: Observation) -> String {
    let evidence = ReadyEvidence {
        login: match login {
            Login::Accepted => Some(LoginResult::Accepted),
            _ => LoginResult::of(&check(login)),
        },
        is_login_ended: matches!(secret, Secret::DeliveredButEnded | Secret::FitsButEnded),
        fits_spec: matches!(secret, Secret::Fits | Secret::FitsButEnded),
        exposure: None,
    };
    let objects = world(stored_tenant(stored), vec![made().on_record("t1").seen()]);
    let world = TenantWorld { observation, delivery: delivery(secret), evidence, claims: held(), ..objects };
    let step = plan_tenant(&world, now());
    let status = match &step {
        Step::Act(Act::Deliver) => return "delivers first".to_owned(),
        Step::Idle | Step::Wait => &world.tenant.status,
        _ => match &write(&step).operation {
            Operation::ReplaceStatus { status: Status::Tenant(status), .. } => status,
            other => panic!("no status: {other:?}"),
        },
    };
    let ready = status.conditions.iter().find(|condition| condition.type_ == READY).unwrap();
    assert_eq!(ready.status == ConditionStatus::True, ready.reason == "Ready");
    if ready.observed_generation == Some(world.tenant.metadata.generation) {
        ready.reason.clone()
    } else {
        format!("{} before the edit", ready.reason)
    }
}

#[test]
fn the_stored_status_and_the_findings_decide_ready() {
    let table = [
        // A Tenant becomes Ready only with an answer about the login and a delivered Secret.
        (UNDELIVERED, Login::Verified, Secret::Due, "delivers first"),
        (UNDELIVERED, Login::Verified, Secret::Delivered, "Ready"),
        (UNDELIVERED, Login::Verified, Secret::Fits, "BindingComplete"),
        (UNDELIVERED, Login::Unknown, Secret::Delivered, "BindingComplete"),
        // A failure to look does not take Ready away.
        (Stored::Ready, Login::Unknown, Secret::Delivered, "Ready"),
        (Stored::Ready, Login::Unknown, Secret::Fits, "Ready"),
        (Stored::Ready, Login::Unknown, Secret::Unreadable, "Ready"),
        (Stored::Ready, Login::Accepted, Secret::Fits, "Ready"),
        // Evidence does.
        (Stored::Ready, Login::Refused, Secret::Delivered, "CredentialRefused"),
        (Stored::Ready, Login::Lost, Secret::Delivered, "DatabaseLost"),
        (Stored::Ready, Login::Verified, Secret::Unwritable, "DeliveryFailed"),
        (Stored::Ready, Login::Verified, Secret::Untested, "DeliveryPending"),
        (Stored::Ready, Login::Verified, Secret::DeliveredButEnded, "DeliveryPending"),
        (Stored::Ready, Login::Unknown, Secret::FitsButEnded, "DeliveryPending"),
        // Ready passes to a new generation only if the Secret was read.
        (Stored::Edited, Login::Verified, Secret::Delivered, "Ready"),
        (Stored::Edited, Login::Unknown, Secret::Fits, "Ready"),
        (Stored::Edited, Login::Verified, Secret::Unreadable, "Ready before the edit"),
        // Any accepted login clears a refusal.
        (REFUSED, Login::Unknown, Secret::Due, "delivers first"),
        (REFUSED, Login::Unknown, Secret::Delivered, "CredentialRefused"),
        (REFUSED, Login::Accepted, Secret::Delivered, "Ready"),
        (REFUSED, Login::Verified, Secret::Delivered, "Ready"),
        // A login also works in a database that has another owner, so only a whole check clears a loss.
        (LOST, Login::Unknown, Secret::Delivered, "DatabaseLost"),
        (LOST, Login::Accepted, Secret::Due, "DatabaseLost"),
        (LOST, Login::Accepted, Secret::Delivered, "DatabaseLost"),
        (LOST, Login::Verified, Secret::Delivered, "Ready"),
        // Only a delivery clears a failed one.
        (UNWRITTEN, Login::Verified, Secret::Fits, "DeliveryFailed"),
        (UNWRITTEN, Login::Unknown, Secret::Delivered, "DeliveryFailed"),
        (UNWRITTEN, Login::Verified, Secret::Delivered, "Ready"),
    ];

    for (stored, login, secret, expected) in table {
        assert_eq!(
            outcome(stored, login, secret, check(login)),
            expected,
            "{stored:?}, {login:?}, {secret:?}"
        );
    }
}

#[test]
fn ready_needs_evidence_on_both_the_login_and_the_secret_also_after_a_failed_look() {
    let logins = [Login::Unknown, Login::Verified, Login::Accepted, Login::Refused, Login::Lost];
    let secrets = [
        Secret::Delivered,
        Secret::Fits,
        Secret::Unreadable,
        Secret::Untested,
        Secret::Unwritable,
        Secret::DeliveredButEnded,
        Secret::FitsButEnded,
    ];

    for stored in [Stored::Ready, Stored::Edited, REFUSED, LOST, UNWRITTEN] {
        let was_ready = !matches!(stored, Stored::Not(_));
        for login in logins {
            let logs_in = match login {
                Login::Verified => true,
                Login::Accepted => stored != LOST,
                Login::Unknown => was_ready,
                Login::Refused | Login::Lost => false,
            };
            for secret in secrets {
                let is_whole = match secret {
                    Secret::Delivered => true,
                    Secret::Fits => was_ready,
                    Secret::Unreadable => stored == Stored::Ready,
                    _ => false,
                };
                for newest in [check(login), Observation::Unreachable { message: "down".to_owned() }] {
                    let case = format!("{stored:?}, {login:?}, {secret:?}, {newest:?}");
                    let found = outcome(stored, login, secret, newest);
                    assert_eq!(found == "Ready", logs_in && is_whole, "{case}: {found}");
                }
            }
        }
    }
}
