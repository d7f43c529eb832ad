//! The table of what is decided for each request, in each state of the server and the stored credential.

use super::*;
use crate::api::postgresql_database::effective::ReclaimPolicy;

#[derive(Clone, Copy, Debug)]
enum Request {
    Revoke,
    RotateDatabase,
    RotateTenant,
    MaxOverlap,
    Delete,
    Abandon,
}

impl Request {
    const ALL: [Self; 6] = [
        Self::Revoke,
        Self::RotateDatabase,
        Self::RotateTenant,
        Self::MaxOverlap,
        Self::Delete,
        Self::Abandon,
    ];

    const fn duty(self) -> Duty {
        match self {
            Self::Revoke => Duty::Revoke,
            Self::RotateDatabase => Duty::SetPassword,
            Self::RotateTenant => Duty::Switch,
            Self::MaxOverlap => Duty::Retire,
            Self::Delete | Self::Abandon => Duty::Drop,
        }
    }

    fn make(self, case: &mut Case) {
        let value = Some("1".to_owned());
        match (self, &mut case.tenant) {
            (Self::Revoke, _) => case.database.requests.revoke = value,
            (Self::RotateDatabase, _) => case.database.requests.rotate = value,
            (Self::RotateTenant, None) => {}
            (Self::RotateTenant, Some(tenant)) => {
                tenant.requests.rotate = value;
                tenant.rotation.get_or_insert_default();
            }
            (Self::MaxOverlap, _) => case.overdue(),
            (Self::Delete | Self::Abandon, _) => {
                release(&mut case.database, "Delete");
                case.database.reclaim_policy = ReclaimPolicy::Delete;
                case.database.metadata.is_deleting = true;
                case.database.is_abandoned = matches!(self, Self::Abandon);
                (case.tenant, case.scope) = (None, Scope::Drop(DropCause::Deletion));
            }
        }
    }
}

/// A cell of the table: `runs`, `done`, or what blocks the duty.
fn cell(duties: &Duties, duty: Duty) -> &'static str {
    match (duties.state(duty), duties.cause(duty)) {
        (State::Done, _) => "done",
        (State::Runnable(_), _) => "runs",
        (State::Blocked(_), None | Some(Cause::After(_))) => "no cause",
        (_, Some(Cause::Failed(reason, _))) => reason.as_str(),
        (_, Some(Cause::Waiting(waiting))) => waiting.reason.as_str(),
        (_, Some(Cause::Grant(obstacle))) => obstacle.reason.as_str(),
        (_, Some(Cause::Server(_))) => "server",
        (_, Some(Cause::NoAttempt)) => "attempt",
        (_, Some(Cause::Binding(_))) => "binding",
        (_, Some(Cause::Abandoned(_))) => "abandoned",
        (_, Some(Cause::Spared(_))) => "spared",
    }
}

fn close_all(case: &mut Case) {
    for role in [&mut case.catalog.role, &mut case.catalog.twin].into_iter().flatten() {
        role.can_login = false;
    }
}

fn refuse_login(case: &mut Case) {
    case.results.has_logged_in = false;
    let refused = Cause::Failed(DatabaseReason::CredentialRefused, "refused".to_owned());
    case.results.failures.push((Duty::Provision, refused));
}

fn restrict(case: &mut Case) {
    if case.scope == Scope::Provision {
        case.scope = Scope::Access;
    }
}

fn released(case: &mut Case) {
    restrict(case);
    case.tenant = None;
    if case.database.status.release.is_none() {
        release(&mut case.database, "Retain");
    }
}

type Row = (&'static str, fn(&mut Case), [&'static str; Request::ALL.len()]);

const LOST: &str = "DatabaseLost";
const STORE: &str = "CredentialStoreFailed";

/// The columns are `revoke`, `rotate` on the Database, `rotate` on the Tenant, `maxOverlap`, deletion, and `abandon`.
const TABLE: [Row; 13] = [
    ("healthy", |_| {}, ["runs", "runs", "runs", "runs", "runs", "abandoned"]),
    ("released", released, ["runs", "runs", "done", "runs", "runs", "abandoned"]),
    ("contested", restrict, ["runs", "binding", "RotationBlocked", "runs", "runs", "abandoned"]),
    ("login refused", refuse_login, ["runs", "runs", "CredentialRefused", "runs", "runs", "abandoned"]),
    ("locked out", close_all, ["runs", "runs", "runs", "runs", "runs", "abandoned"]),
    (
        "credential lost",
        |case| case.store = Store::Lost,
        ["runs", "runs", "CredentialLost", "runs", "runs", "abandoned"],
    ),
    ("store down", |case| case.store = Store::Down, ["runs", STORE, STORE, "runs", "runs", "abandoned"]),
    (
        "database dropped",
        |case| case.catalog.database = None,
        ["runs", LOST, LOST, "runs", "runs", "abandoned"],
    ),
    (
        "another owner",
        |case| "other".clone_into(&mut case.catalog.database.as_mut().unwrap().owner),
        ["runs", LOST, LOST, "runs", "runs", "abandoned"],
    ),
    (
        "interrupted drop",
        |case| case.catalog.database.as_mut().unwrap().is_half_dropped = true,
        ["runs", LOST, LOST, "runs", "runs", "abandoned"],
    ),
    (
        "marker removed",
        |case| case.catalog.role.as_mut().unwrap().comment = None,
        ["Conflict", "Conflict", "Conflict", "runs", "ConflictOnDelete", "abandoned"],
    ),
    ("all gone", |case| case.catalog = Catalog::default(), [LOST, LOST, LOST, LOST, "runs", "abandoned"]),
    (
        "imported",
        |case| "Import".clone_into(&mut case.database.source),
        ["done", "done", "done", "done", "runs", "abandoned"],
    ),
];

#[test]
fn each_request_runs_or_has_a_cause_in_each_state_of_the_server() {
    for (state, change, expected) in TABLE {
        let decided = Request::ALL.map(|request| {
            let mut case = Case::new().verified();
            request.make(&mut case);
            change(&mut case);
            cell(&case.duties(), request.duty())
        });
        assert_eq!(decided, expected, "{state}");
    }
}

#[test]
fn nothing_is_closed_replaced_or_dropped_without_a_request() {
    for (state, change, _) in TABLE {
        let mut case = Case::new().verified();
        change(&mut case);
        assert_eq!(case.next(), None, "{state}");
    }
}
