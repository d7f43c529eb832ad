//! Tests of when the store schedules a backend call, and of which objects each result enqueues.

mod endings;
mod exposure;
mod identities;
mod imports;
mod inspection;

use serde_json::{Value, json};

use super::*;
use crate::api::conditions::{DatabaseReason, InstanceReason};
use crate::api::postgresql_database::ServerIdentity;
use crate::api::postgresql_instance::effective::SslMode;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::controller::database::backend::{Check, Inspection, Job, Unusable};
use crate::controller::database::binding::{GrantFacts, LoginResult, Observation, Verification};
use crate::controller::database::server::{Endpoint, MarkedRole, ServerInfo};
use crate::objects::{ObjectName, Tenant};
use crate::rules::Installation;

const MINUTE: Duration = Duration::from_mins(1);

/// A store with the Instance `main`, and the Tenant `team/shop` bound to the Database `orders`.
struct Fixture {
    store: Store,
    job: Job,
    tenant: Tenant,
    now: Instant,
}

fn object(resource: Resource, name: &str, spec: Value) -> Object {
    let metadata =
        json!({"namespace": "team", "name": name, "uid": name, "resourceVersion": "1", "generation": 1});
    Object::of_stored(resource, &json!({"metadata": metadata, "spec": spec}), &Installation::default())
        .unwrap()
}

fn tenant_key() -> ObjectKey {
    (Resource::Tenant, ObjectName::new("team", "shop"))
}

fn both() -> Affected {
    [Resource::Database.key("orders"), tenant_key()].into()
}

fn verified() -> Observation {
    let identity = Some(ServerIdentity { system_identifier: "7".into(), database_oid: 1, role_oid: 2 });
    let verification = Verification { identity, ..Verification::default() };
    Observation::Verified { generation: 1, instance_uid: "main".into(), verification }
}

fn delivered() -> Delivery {
    Delivery::Delivered {
        secret: "shop".into(),
        credential_url: None,
        answered: Requests::default(),
        login: None,
        has_earlier_endpoint: false,
    }
}

/// A server on which the database `orders` has this OID.
fn server_with(oid: i64) -> ServerInfo {
    ServerInfo {
        server: "7".into(),
        databases: [("orders".into(), oid)].into(),
        database_owners: [(oid, 2)].into(),
        ..ServerInfo::default()
    }
}

fn down() -> Unusable {
    Unusable::new(InstanceReason::ServerUnreachable, "down".into())
}

impl Fixture {
    fn new() -> Self {
        let mut store = Store::new(MINUTE);
        let bound = json!({"namespace": "team", "name": "shop", "uid": "shop"});
        let database = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders",
            "source": "Provision", "tenantRef": bound});
        store.apply(object(Resource::Instance, "main", json!({})));
        store.apply(object(Resource::Database, "orders", database));
        store.apply(object(Resource::Tenant, "shop", json!({"databaseRef": {"name": "orders"}})));
        let job = store.job(store.graph.databases().next().unwrap()).unwrap();
        let Some(Object::Tenant(tenant)) = store.graph.get(&tenant_key()).cloned() else {
            panic!("no Tenant")
        };
        Self { store, job, tenant: *tenant, now: Instant::now() }
    }

    /// Like `new`, but with the database verified and the Tenant's Secret written.
    fn ready() -> Self {
        let mut fixture = Self::new();
        fixture.inspect(5432, Ok(server_with(1)));
        fixture.observe(verified());
        fixture.deliver(fixture.epoch());
        fixture
    }

    fn inspect(&mut self, port: u16, result: Result<ServerInfo, Unusable>) -> Affected {
        let (host, address) = ("db".to_owned(), None);
        let endpoint = Some(Endpoint { host, address, port, ssl_mode: SslMode::Disable, authorities: None });
        self.store.record_inspection(
            &self.job.instance,
            Inspection { endpoint, result, is_full: false },
            self.now,
        )
    }

    fn observe(&mut self, observation: Observation) -> Affected {
        self.record(self.check_epoch(), observation.into())
    }

    fn record(&mut self, epoch: u64, check: Check) -> Affected {
        self.store.record_check(&self.job, GrantFacts::default(), epoch, check, self.now)
    }

    fn check_epoch(&self) -> u64 {
        self.store.check_epoch(&self.job.database)
    }

    fn epoch(&self) -> u64 {
        self.store.delivery_epoch(&self.job.database)
    }

    fn deliver(&mut self, epoch: u64) {
        self.store.record_delivery(
            &self.job.database,
            &DeliveryResult::new(&self.tenant, epoch, Some(delivered())),
        );
    }

    fn observation_after(&self, time: Duration) -> Observation {
        self.store.observation(&self.job.database, self.now + time)
    }

    fn observation(&self) -> Observation {
        self.observation_after(Duration::ZERO)
    }

    fn delivery(&self) -> Delivery {
        self.store.evidence(&self.tenant, &self.job.database, None).0
    }

    fn evidence(&self) -> ReadyEvidence {
        self.store.evidence(&self.tenant, &self.job.database, None).1
    }
}

#[test]
fn all_objects_are_enqueued_once_every_kind_is_listed() {
    let mut store = Fixture::new().store;
    for resource in [Resource::Instance, Resource::Instance, Resource::Database, Resource::Tenant] {
        assert!(store.listed(resource).is_empty());
        assert!(!store.has_synced());
    }
    assert_eq!(store.listed(Resource::Lease).len(), 3);
    assert!(store.has_synced());
    assert!(store.listed(Resource::Lease).is_empty());
}

#[test]
fn a_server_is_inspected_every_interval_and_after_an_edit() {
    let Fixture { store, job, now, .. } = Fixture::ready();
    assert!(matches!(store.inspection(&job.instance, now), InstanceObservation::Ready { .. }));
    assert_eq!(store.inspection(&job.instance, now + MINUTE), InstanceObservation::Due);
    let mut edited = job.instance;
    edited.metadata.generation += 1;
    assert_eq!(store.inspection(&edited, now), InstanceObservation::Due);
}

#[test]
fn a_database_is_due_only_on_a_usable_server() {
    let mut fixture = Fixture::new();
    assert_eq!(fixture.observation(), Observation::NotYet);
    assert_eq!(fixture.inspect(5432, Err(down())), both());
    assert_eq!(fixture.observation(), Observation::Unreachable { message: "down".into() });
    assert_eq!(fixture.inspect(5432, Err(down())), Affected::new());
    assert_eq!(fixture.inspect(5432, Ok(server_with(1))), both());
    assert_eq!(fixture.observation(), Observation::Due);
}

#[test]
fn routine_checks_take_turns_and_wait_for_a_slow_one() {
    let mut fixture = Fixture::ready();
    let first = fixture.job.clone();
    fixture.store.apply(object(Resource::Database, "second", json!({"instanceRef": {"name": "main"}})));
    fixture.job.database = fixture.store.graph.databases().last().unwrap().clone();
    fixture.observe(verified());
    let Fixture { mut store, now, .. } = fixture;
    let interval = 5 * MINUTE;

    assert!(store.start_routine_checks(interval, now + 4 * MINUTE).is_empty());

    let now = now + interval;
    assert_eq!(store.start_routine_checks(interval, now), [Resource::Database.key("orders")].into());
    assert_eq!(store.observation(&first.database, now), Observation::Due);
    store.begin_check(&first, GrantFacts::default());
    assert!(store.start_routine_checks(interval, now).is_empty());

    store.record_check(
        &first,
        GrantFacts::default(),
        store.check_epoch(&first.database),
        verified().into(),
        now,
    );
    assert_eq!(store.start_routine_checks(interval, now), [Resource::Database.key("second")].into());
    assert!(store.start_routine_checks(interval, now).is_empty());
}

#[test]
fn a_server_that_flaps_is_left_alone_for_a_minute() {
    let mut fixture = Fixture::ready();
    for pause in [RETRY, RETRY, MINUTE, MINUTE] {
        fixture.inspect(5432, Err(down()));
        fixture.observe(Observation::Unreachable { message: "closed".into() });
        fixture.now += pause;
        assert_eq!(fixture.store.servers["main"].schedule.next(), Some(fixture.now));
        fixture.inspect(5432, Ok(server_with(1)));
    }
}

#[test]
fn a_request_does_not_wait_for_the_routine_check() {
    let mut fixture = Fixture::ready();
    assert_eq!(fixture.observation(), verified());
    fixture.job.database.requests.rotate = Some("1".into());
    assert_eq!(fixture.observation(), Observation::Due);
}

#[test]
fn a_recreated_instance_makes_its_databases_due() {
    let mut fixture = Fixture::ready();
    fixture.job.instance.metadata.uid = "recreated".into();
    assert_eq!(fixture.inspect(5432, Ok(server_with(1))), both());
    assert_eq!(fixture.observation(), Observation::Due);
}

#[test]
fn a_check_is_repeated_if_the_instance_has_changed_meanwhile() {
    for (uid, generation, is_repeated) in [("recreated", 1, true), ("main", 2, true), ("main", 1, false)] {
        let mut fixture = Fixture::ready();
        let epoch = fixture.check_epoch();
        let metadata = json!({"name": "main", "uid": uid, "resourceVersion": "2", "generation": generation});
        let instance = json!({"metadata": metadata, "spec": {}});
        fixture
            .store
            .apply(Object::of_stored(Resource::Instance, &instance, &Installation::default()).unwrap());

        fixture.record(epoch, verified().into());
        assert_eq!(fixture.observation(), verified());
        assert_eq!(
            fixture.observation_after(schedule::FIRST_RETRY) == Observation::Due,
            is_repeated,
            "{uid}"
        );
    }
}

#[test]
fn an_inspection_enqueues_only_a_database_that_has_changed() {
    let mut fixture = Fixture::ready();
    assert_eq!(fixture.inspect(5432, Ok(server_with(1))), Affected::new());
    assert_eq!(fixture.inspect(5432, Ok(server_with(9))), [Resource::Database.key("orders")].into());
    assert_eq!(fixture.observation(), Observation::Due);
}

#[test]
fn an_inspection_detects_a_changed_owner() {
    let mut fixture = Fixture::ready();
    fixture.inspect(5432, Ok(ServerInfo { database_owners: [(1, 3)].into(), ..server_with(1) }));
    assert_eq!(fixture.observation(), Observation::Due);
}

#[test]
fn a_login_is_verified_when_the_server_has_restarted_or_its_role_is_gone() {
    let role = MarkedRole { name: "orders".into(), ..MarkedRole::default() };
    let before = ServerInfo { roles: vec![role], ..server_with(1) };
    for after in [ServerInfo { started_at: "later".into(), ..before.clone() }, server_with(1)] {
        let mut fixture = Fixture::ready();
        fixture.inspect(5432, Ok(before.clone()));
        assert_eq!(fixture.observation(), verified());
        fixture.inspect(5432, Ok(after));
        assert_eq!(fixture.observation(), Observation::Due);
    }
}

#[test]
fn a_new_endpoint_is_delivered_even_if_it_does_not_answer() {
    let mut fixture = Fixture::ready();
    assert_eq!(fixture.delivery(), delivered());
    assert_eq!(fixture.inspect(6543, Err(down())), both());
    assert_eq!(fixture.delivery(), Delivery::Due);
}

#[test]
fn a_failure_is_retried_with_backoff_and_reported_once() {
    let mut fixture = Fixture::ready();
    let lost = Observation::Failed { reason: DatabaseReason::DatabaseLost, message: "gone".into() };
    assert_eq!(fixture.observe(lost.clone()), [tenant_key()].into());
    for millis in [500, 1000, 2000, 4000, 8000, 8000] {
        assert_eq!(fixture.observation_after(Duration::from_millis(millis - 1)), lost);
        assert_eq!(fixture.observation_after(Duration::from_millis(millis)), Observation::Due);
        assert_eq!(fixture.observe(lost.clone()), Affected::new());
    }
}

#[test]
fn a_lost_connection_triggers_a_server_inspection() {
    let mut fixture = Fixture::ready();
    let affected = fixture.observe(Observation::Unreachable { message: "closed".into() });
    assert!(affected.contains(&Resource::Instance.key("main")));
    assert_eq!(fixture.store.inspection(&fixture.job.instance, fixture.now), InstanceObservation::Due);
}

#[test]
fn a_dropped_database_needs_no_server() {
    let mut fixture = Fixture::ready();
    fixture.observe(Observation::Dropped { kept_role: None, kept_database: false });
    fixture.inspect(5432, Err(down()));
    assert_eq!(fixture.observation(), Observation::Dropped { kept_role: None, kept_database: false });
}

#[test]
fn a_secret_that_changes_during_a_delivery_is_compared_again() {
    let mut fixture = Fixture::ready();
    let epoch = fixture.epoch();
    assert_eq!(fixture.store.invalidate_delivery("another"), Affected::new());
    assert_eq!(fixture.store.invalidate_delivery("shop"), [tenant_key()].into());
    fixture.deliver(epoch);
    assert_eq!(fixture.delivery(), Delivery::Due);
    fixture.deliver(fixture.epoch());
    assert_eq!(fixture.delivery(), delivered());
    fixture.tenant.metadata.generation += 1;
    assert_eq!(fixture.delivery(), Delivery::Due);
}

#[test]
fn a_check_that_cannot_look_keeps_the_answer_about_the_login() {
    let mut fixture = Fixture::ready();
    let failed = |reason| Observation::Failed { reason, message: "why".into() };
    fixture.observe(failed(DatabaseReason::DatabaseLost));
    fixture.observe(failed(DatabaseReason::CredentialStoreFailed));
    fixture.observe(Observation::Unreachable { message: "closed".into() });
    fixture.inspect(5432, Err(down()));
    assert_eq!(fixture.evidence().login, Some(LoginResult::Lost("why".into())));
}

#[test]
fn an_ended_login_counts_until_a_verified_one_is_delivered() {
    let mut fixture = Fixture::ready();
    let check =
        Check { has_ended_login: true, ..Observation::Unreachable { message: "closed".into() }.into() };
    fixture.record(fixture.check_epoch(), check);
    let before_the_login = fixture.epoch();
    fixture.deliver(before_the_login);
    assert!(fixture.evidence().is_login_ended);
    fixture.observe(verified());
    fixture.deliver(before_the_login);
    assert!(fixture.evidence().is_login_ended);
    fixture.deliver(fixture.epoch());
    assert!(!fixture.evidence().is_login_ended);
}

#[test]
fn an_outage_does_not_clear_a_refused_certificate() {
    let mut fixture = Fixture::ready();
    let refused =
        Unusable { is_certificate_refused: true, reason: InstanceReason::ConnectionNotSecure, ..down() };
    fixture.inspect(5432, Err(refused));
    fixture.inspect(5432, Err(down()));
    assert!(matches!(fixture.delivery(), Delivery::Failed { reason: TenantReason::ConnectionNotSecure, .. }));
    fixture.inspect(5432, Ok(server_with(1)));
    assert_eq!(fixture.delivery(), delivered());
}

#[test]
fn a_late_result_for_a_deleted_database_is_not_kept() {
    let mut fixture = Fixture::ready();
    fixture.store.remove(&Resource::Database.key("orders"), "orders");
    fixture.observe(verified());
    fixture.store.remove(&Resource::Instance.key("main"), "main");
    assert!(fixture.store.databases.is_empty());
    assert!(fixture.store.servers.is_empty());
}

#[test]
fn a_failed_write_is_held_back_until_its_backoff_ends() {
    let (Fixture { mut store, now, .. }, key) = (Fixture::new(), tenant_key());
    store.back_off(&key, Some(StepName::TakeClaim), now);
    let first = store.retry_after(&key, now).unwrap();
    assert_eq!(store.failed_write(&key, now), Some(StepName::TakeClaim));
    assert_eq!(store.failed_write(&key, now + first), None);
    store.back_off(&key, None, now);
    assert!(store.retry_after(&key, now).unwrap() > first);
    store.reset_backoff(&key);
    assert_eq!((store.failures(&key), store.retry_after(&key, now)), (0, None));
}
