//! Lists what the planners say about a pending drop, and checks that each message opens with the warning.

use std::collections::BTreeSet;

use super::build::*;
use crate::api::conditions::{Condition, ConditionStatus, DatabaseReason};
use crate::api::stored_phrases::DROP_PENDING;
use crate::controller::database::binding::claims::{ClaimKind, lease_name};
use crate::controller::database::binding::{
    self, Context, Crds, Graph, Lease, Object, Observation, Operation, Outcome, ReadyEvidence, Status, Step,
    StepName, Withdrawal,
};
use crate::controller::database::duties::{DROP_STARTED, DropBlocker, DropBlockers, Duties, Remains, Server};
use crate::controller::database::ownership::{Claimant, Evidence, decide};
use crate::controller::database::server::{Catalog, CatalogDatabase, CatalogRole, marker};
use crate::objects::{Database, Resource, Target, Tenant, tenant_database};

fn graph(database: &Database, tenant: Option<&Tenant>) -> Graph {
    let mut graph = Graph::default();
    graph.put(Object::Instance(instance().into()));
    graph.put(Object::Database(database.clone().into()));
    if let Some(tenant) = tenant {
        graph.put(Object::Tenant(tenant.clone().into()));
    }
    for kind in [ClaimKind::Database, ClaimKind::Role] {
        let name = lease_name(kind, "i1", "orders");
        let lease = Lease {
            metadata: metadata(Resource::Lease, &name, &name),
            holder: database.metadata.uid.clone(),
            database: Some(database.metadata.name.clone()),
        };
        graph.put(Object::Lease(lease.into()));
    }
    graph
}

/// The messages of all conditions that the step writes.
fn messages(step: &Step) -> Vec<String> {
    let conditions = match step.as_write().map(|write| &write.operation) {
        Some(Operation::ReplaceStatus { status: Status::Database(status), .. }) => &status.conditions,
        Some(Operation::ReplaceStatus { status: Status::Tenant(status), .. }) => &status.conditions,
        _ => return Vec::new(),
    };
    let says =
        |type_| Condition::find(conditions, type_).is_some_and(|it| it.message.starts_with(DROP_PENDING));
    assert_eq!(says("Ready"), says("DropPending"), "{conditions:#?}");
    conditions.iter().map(|condition| condition.message.clone()).collect()
}

/// Plans the Database, and returns it with the status that it then has.
fn reconciled(
    database: &Database,
    tenant: Option<&Tenant>,
    context: &Context,
    duties: &Duties,
) -> (Database, Step) {
    let server = match &context.observation {
        Observation::Due => Server::Due,
        Observation::NotYet => Server::NOT_INSPECTED,
        Observation::Unreachable { message } => Server::Unusable(message),
        _ => Server::Checked(duties),
    };
    let step = binding::database::plan(database, &graph(database, tenant), context, server, None, now());
    let mut updated = database.clone();
    if let Some(Operation::ReplaceStatus { status: Status::Database(status), .. }) =
        step.as_write().map(|write| &write.operation)
    {
        updated.status = (**status).clone();
    }
    (updated, step)
}

fn tenant_plan(tenant: &Tenant, database: &Database, context: &Context) -> Step {
    // The Tenant's own conditions about its server are not about the drop.
    let context = Context { observation: Observation::NotObserved, ..context.clone() };
    binding::tenant::plan(tenant, &graph(database, Some(tenant)), &context, &ReadyEvidence::default(), now())
}

/// The Tenant, created again: as it was, and with a `databaseRef`.
fn recreated() -> [Tenant; 2] {
    let again = Tenant { metadata: metadata(Resource::Tenant, "orders", "t2"), ..tenant() };
    [again.clone(), Tenant { target: Target::Existing { name: tenant_database("t1") }, ..again }]
}

fn bound(policy: ReclaimPolicy<'static>) -> Database {
    Database { reclaim_policy: policy, ..made().on_record("t1").attempted() }
}

fn started(mut database: Database) -> Database {
    database = database.phase("Deleting", "Dropping");
    let record = Condition { type_: DROP_STARTED.to_owned(), ..condition("Started", ConditionStatus::True) };
    database.status.conditions.push(record);
    database
}

fn blocked(message: &str) -> Context {
    let observation =
        Observation::Failed { reason: DatabaseReason::DropBlocked, message: message.to_owned() };
    Context { observation, crds: Crds::Installed, ..Context::default() }
}

fn contexts() -> Vec<Context> {
    let plain = Context { withdrawal: Withdrawal::Done, ..blocked("A superuser runs: SELECT 1;") };
    let seeing = |observation| Context { observation, ..plain.clone() };
    let refused = |step| Context {
        tried: Some(tried(step, Outcome::Refused { message: "a policy".to_owned() })),
        ..plain.clone()
    };
    vec![
        seeing(Observation::NotObserved),
        seeing(Observation::NotYet),
        seeing(Observation::Unreachable { message: "no answer".to_owned() }),
        refused(StepName::DeleteDatabase),
        refused(StepName::RecordRelease),
        refused(StepName::RemoveTenantFinalizer),
        Context { crds: Crds::Unreadable, ..plain.clone() },
        Context { withdrawal: Withdrawal::Unknown, ..plain.clone() },
        plain.clone(),
    ]
}

/// Every message from the deletion of the Tenant or of `bound` until the drop has finished.
fn messages_of_deletions(bound: &Database) -> BTreeSet<String> {
    let live = tenant().bound_to("tenant-t1", "d1");
    let terminating = live.clone().deleting();
    let released = bound.clone().released(bound.reclaim_policy.as_str(), true);
    let stages = [
        (bound.clone(), Some(&terminating)),
        (bound.clone().deleting(), Some(&live)),
        (released.clone(), Some(&terminating)),
        (released.clone().deleting(), Some(&terminating)),
        (released.clone(), None),
        (released.clone().deleting(), None),
        (started(released.deleting()), None),
    ];
    let mut all = BTreeSet::new();
    for (database, tenant) in &stages {
        for context in contexts() {
            let (updated, step) = reconciled(database, *tenant, &context, &Duties::default());
            all.extend(messages(&step));
            let readers = tenant.map_or_else(|| recreated().to_vec(), |tenant| vec![tenant.clone()]);
            for reader in readers {
                all.extend(messages(&tenant_plan(&reader, &updated, &context)));
            }
        }
    }
    all
}

#[test]
fn every_message_about_a_pending_drop_opens_with_the_warning() {
    let all = messages_of_deletions(&bound(ReclaimPolicy::Delete));
    let is_wrong = |message: &&String| {
        !message.starts_with(DROP_PENDING)
            || message.matches(DROP_PENDING).count() > 1
            || ["is released", "was kept", "hand it back"].iter().any(|promise| message.contains(promise))
    };
    let wrong: Vec<_> = all.iter().filter(is_wrong).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");

    for part in [
        "its Secret is removed first",
        "needed to delete the tenant was refused",
        "CustomResourceDefinitions",
        "the drop begins once it is gone",
        "deleting this PostgreSQLDatabase was refused",
        "may be using it",
        "will not get another",
        "has not been contacted",
        "no connection to the server yet",
        "dropped for good once this is solved: no answer",
        "The drop has started",
        "deletes the data for good. A superuser runs: SELECT 1;",
        "which keeps the data and any valid password",
        "and starts empty.",
        "so it cannot be bound",
    ] {
        assert!(all.iter().any(|message| message.contains(part)), "{part:?} is not among {all:#?}");
    }
}

#[test]
fn a_deletion_that_keeps_the_data_has_no_warning() {
    let abandoned = Database { is_abandoned: true, ..bound(ReclaimPolicy::Delete) };
    for database in [bound(ReclaimPolicy::Retain), abandoned] {
        let all = messages_of_deletions(&database);
        assert!(!all.is_empty(), "{all:#?}");
        assert!(all.iter().all(|message| !message.contains(DROP_PENDING)), "{all:#?}");
    }
}

fn dropping() -> Database {
    started(bound(ReclaimPolicy::Delete).released("Delete", true).deleting())
}

#[test]
fn the_warning_ends_with_the_data() {
    let mut duties = Duties::default();
    duties.is_data_gone = true;
    let context = blocked("Left: the role.");
    let (database, step) = reconciled(&dropping(), None, &context, &duties);
    let mut all = messages(&step);
    all.extend(recreated().iter().flat_map(|tenant| messages(&tenant_plan(tenant, &database, &context))));
    assert_eq!(all.len(), 4);
    assert!(
        all.iter().all(|message| !message.contains(DROP_PENDING) && !message.contains("keeps")),
        "{all:#?}"
    );
}

#[test]
fn the_statement_fits_after_the_warning_with_the_longest_names() {
    let name = |letter: &str| letter.repeat(63);
    let role = CatalogRole { comment: Some(marker("7")), ..CatalogRole::default() };
    let closed =
        CatalogDatabase { owner: name("o"), owner_comment: Some(marker("7")), ..CatalogDatabase::default() };
    let catalog =
        Catalog { role: Some(role.clone()), twin: Some(role), database: Some(closed), ..Catalog::default() };
    let [database, owner] = ["d", "o"].map(name);
    let claimant = Claimant { uid: "7", database: &database, owner: &owner, ..Claimant::default() };
    let remains = Remains::of(&decide(&Evidence { claimant, catalog: &catalog, predecessors: &[] }));
    assert!(remains.is_database_closed);

    let mut database = dropping();
    database.metadata.name = tenant_database(&"0".repeat(36));
    for blocker in [
        DropBlocker::NotAMember(name("o")),
        DropBlocker::PrivilegedRole(name("o")),
        DropBlocker::Sessions { roles: ["a", "b", "c", "e"].map(name).into(), has_superuser: true },
        DropBlocker::PreparedTransaction { database: name("d"), gid: "g".repeat(199) },
        DropBlocker::Subscription(name("s")),
        DropBlocker::OwnedDatabase(name("x")),
    ] {
        let (_, report) = remains.report(&DropBlockers { user: name("u"), all: vec![blocker] }, "");
        let (_, statement) = report.split_once(" run: ").unwrap();
        let context = blocked(&report);

        let (database, step) = reconciled(&database, None, &context, &Duties::default());
        for message in [message(&step), message(&tenant_plan(&recreated()[0], &database, &context))] {
            assert!(message.starts_with(DROP_PENDING), "{message}");
            assert!(message.contains(statement), "{message}");
        }
    }
}

#[test]
fn another_team_reads_the_same_in_every_state() {
    let context = blocked("A superuser runs: SELECT 1;");
    let (dropping, _) = reconciled(&dropping(), None, &context, &Duties::default());
    let kept = bound(ReclaimPolicy::Retain).released("Retain", true).phase("Released", "Released");
    for mut stranger in recreated() {
        "sales".clone_into(&mut stranger.metadata.namespace);
        let read = |database: &Database| message(&tenant_plan(&stranger, database, &context));
        let first = read(&dropping);
        assert!(first.contains(", tell the platform team at once."), "{first}");
        assert_eq!(read(&kept), first);
        assert_eq!(read(&bound(ReclaimPolicy::Delete)), first);
    }
}
