//! The guards of the backend that need a real PostgreSQL server.

use std::time::Duration;

use super::*;
use crate::api::conditions::{DatabaseReason, InstanceReason};
use crate::controller::database::backend::actions::duplicates::ANSWER_WAIT;
use crate::controller::database::backend::pool::Priority;
use crate::controlplane::postgresql::{MAJORS, Options, PostgreSql};

fn start(major: u32) -> (PostgreSql, Bench) {
    let server = PostgreSql::start(major, Options { settings: String::new(), tls: false }).unwrap();
    let mut bench = Bench::new();
    let admin = json!({"username": server.administrator, "password": server.administrator_password});
    bench.api.put("secrets/admin", &json!({"stringData": admin}));
    let spec = json!({"adminCredentialRef": {"name": "admin", "usernameKey": "username", "passwordKey": "password"},
        "endpoint": {"host": "localhost", "hostaddr": "127.0.0.1", "port": server.port, "sslMode": "disable",
            "database": "postgres"}});
    bench.job.instance.spec = serde_json::from_value(spec).unwrap();
    (server, bench)
}

fn sql(server: &PostgreSql, statements: &str) -> String {
    let output = server.psql("postgres", statements);
    assert!(output.is_success(), "{statements}: {}", output.stderr);
    output.stdout.trim().to_owned()
}

async fn check(bench: &Bench) -> Report<Check> {
    let (listener, mut changes) = unbounded_channel();
    let request = DutyRequest {
        job: &bench.job,
        scope: Scope::Provision,
        guests: GuestList::default(),
        namesakes: Vec::new(),
        superseded: CancellationToken::new(),
        listener,
    };
    let result = bench.backend.fulfil(request).await;
    Report { result, changes: std::iter::from_fn(|| changes.try_recv().ok()).collect() }
}

/// Only before PostgreSQL 16 can the administrator give itself the ADMIN OPTION.
#[tokio::test]
#[ignore = "slow"]
async fn only_the_recorded_or_the_confirmed_server_is_used() {
    let (server, mut bench) = start(*MAJORS.start());
    let identifier = bench.backend.inspect(&bench.job.instance).await.result.result.unwrap().server;
    let own = identifier.as_str();
    sql(&server, "CREATE ROLE old ROLE administrator; COMMENT ON ROLE old IS 'covenant:old'");

    for (recorded, confirmed, is_used) in
        [("1", None, false), ("1", Some("1"), false), ("1", Some(own), true), (own, None, true)]
    {
        bench.job.instance.status.system_identifier = Some(recorded.into());
        bench.job.instance.confirmed_server = confirmed.map(str::to_owned);
        assert_eq!(
            bench.worker().connect_and_read_catalog().await.is_ok(),
            is_used,
            "{recorded}, {confirmed:?}"
        );
        let changes = bench.backend.inspect(&bench.job.instance).await.changes;
        assert_eq!(changes.len(), usize::from(recorded == own), "{recorded}, {confirmed:?}");
    }
}

/// A verified database whose owner has the password `one`, and whose twin has `two`.
async fn with_two_logins() -> (PostgreSql, Bench) {
    let (server, mut bench) = start(*MAJORS.end());
    sql(
        &server,
        "SET ROLE administrator; CREATE ROLE shop LOGIN PASSWORD 'one'; GRANT shop TO administrator;
         CREATE ROLE _shop LOGIN PASSWORD 'two' IN ROLE shop; GRANT _shop TO administrator; ALTER ROLE _shop SET role = shop;
         COMMENT ON ROLE shop IS 'covenant:d1'; COMMENT ON ROLE _shop IS 'covenant:d1'",
    );
    sql(&server, "CREATE DATABASE shop OWNER shop");
    sql(
        &server,
        "REVOKE ALL ON DATABASE shop FROM PUBLIC; COMMENT ON DATABASE shop IS 'covenant-tenant:team/shop'",
    );
    bench.backend.inspect(&bench.job.instance).await.result.result.unwrap();
    let evidence = Some(bench.worker().connect_and_read_catalog().await.unwrap().1.identity());
    let verified = merged(&database(), &json!({"status": {"attempt": {}, "identity": evidence}}));
    bench.api.put(DATABASE, &verified);
    bench.job.database = Database::of_object(&verified);
    (server, bench)
}

#[tokio::test]
#[ignore = "slow"]
async fn a_check_changes_nothing_while_the_credential_or_the_secret_cannot_be_read() {
    let (_server, bench) = with_two_logins().await;
    let evidence = bench.job.database.status.identity.clone();
    // The store was restored from before the switch to the twin, whose login the application has.
    bench.store("d1", &Credential { evidence, ..login("shop", "one") }).await;
    bench.api.put(SECRET, &json!({"stringData": {"username": "_shop", "password": "two"}}));

    for (part, expected) in [
        ("nothing", DatabaseReason::CredentialRefused),
        (CREDENTIAL, DatabaseReason::CredentialStoreFailed),
        (SECRET, DatabaseReason::Provisioning),
    ] {
        for code in [403, 503] {
            bench.api.fail(part, code);
            let Report { result, changes } = check(&bench).await;
            let tested = bench.backend.memory("d1").tested.clone();
            assert!(!tested.may_replace(duties::LoginDigest::of("shop", "one")), "{part}, {code}");
            assert!(changes.is_empty(), "{part}, {code}: {changes:?}");
            let is_reported =
                matches!(&result.observation, Observation::Failed { reason, .. } if *reason == expected);
            assert!(is_reported, "{part}, {code}: {:?}", result.observation);
        }
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn a_session_is_used_again_only_with_the_same_settings() {
    let (server, bench) = start(*MAJORS.end());
    sql(&server, &format!("CREATE ROLE other LOGIN PASSWORD '{}'", server.administrator_password));
    let changes: [fn(&mut Access); 8] = [
        |access| access.user = "other".into(),
        |access| access.password = Password::new("wrong".into()),
        |access| access.database = "template1".into(),
        |access| Arc::make_mut(&mut access.endpoint).host = "127.0.0.1".into(),
        |access| Arc::make_mut(&mut access.endpoint).address = None,
        |access| Arc::make_mut(&mut access.endpoint).port = 0,
        |access| Arc::make_mut(&mut access.endpoint).ssl_mode = SslMode::Require,
        |access| Arc::make_mut(&mut access.endpoint).authorities = Some(String::new()),
    ];

    let is_used_again = async |change: fn(&mut Access)| {
        let pool = Pool::default();
        let run = async |access: Access, sql: &str| {
            let mut connection = pool.connection_to_inspect(Arc::new(access)).await;
            connection.admin_session().await?.run(std::time::Duration::from_mins(1), "test", sql).await
        };
        let read = async || Access::read(&bench.api.client(), "own", &bench.job.instance).await.unwrap();
        run(read().await, "PREPARE known AS SELECT").await.unwrap();
        let mut edited = read().await;
        change(&mut edited);
        run(edited, "EXECUTE known").await.is_ok()
    };

    assert!(is_used_again(|_| ()).await);
    for (row, change) in changes.into_iter().enumerate() {
        assert!(!is_used_again(change).await, "row {row}");
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn a_verification_records_a_change_of_the_server_or_of_either_oid() {
    let (_server, bench) = with_two_logins().await;
    let worker = bench.worker();
    let (mut connection, catalog) = worker.connect_and_read_catalog().await.unwrap();
    for (recorded, writes) in [
        (catalog.identity(), 0),
        (ServerIdentity { system_identifier: "1".into(), ..catalog.identity() }, 1),
        (ServerIdentity { database_oid: 1, ..catalog.identity() }, 2),
        (ServerIdentity { role_oid: 1, ..catalog.identity() }, 3),
    ] {
        let mut stored =
            bench.store("d1", &Credential { evidence: Some(recorded), ..login("shop", "one") }).await;
        let result =
            worker.verify(&mut connection, &mut stored, &worker.ownership_in(&catalog), None, false).await;
        assert_eq!(bench.api.writes().len(), writes, "{result:?}");
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn a_login_in_the_secret_counts_only_if_it_is_the_owner_or_acts_as_its_twin() {
    let (server, mut bench) = with_two_logins().await;
    sql(&server, "CREATE ROLE member LOGIN PASSWORD 'two' IN ROLE shop; ALTER ROLE member SET role = shop");
    let delivered = merged(&tenant(), &json!({"status": {"binding": {"name": "main-shop-postgresql"}}}));
    bench.job.tenant = Some(Tenant::of_object(&delivered));
    let worker = bench.worker();

    for (user, change, counts) in [
        ("_shop", "SELECT", true),
        ("member", "SELECT", false),
        ("_shop", "ALTER ROLE _shop RESET role", false),
    ] {
        sql(&server, change);
        bench.api.put(SECRET, &json!({"stringData": {"username": user, "password": "two"}}));

        let failure = Stop::Failed(DatabaseReason::Provisioning, String::new());
        let check = worker.test_secret_after_failure(failure, false).await;
        assert_eq!(check.is_delivered_login_accepted, counts, "{user}, {change}");

        let (mut connection, _) = worker.connect_and_read_catalog().await.unwrap();
        let secret = worker.read_secret(&mut connection, Some(&login("shop", "one")), true).await;
        assert_eq!(secret.is_other_working, counts, "{user}, {change}");
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn the_reading_of_a_namesakes_server_is_void_once_its_instance_has_changed() {
    let (_server, bench) = start(*MAJORS.end());
    bench.backend.inspect(&bench.job.instance).await.result.result.unwrap();
    bench.add_unwanted_namesake(&json!({"spec": {"reclaimPolicy": "Retain"}}));
    let worker = bench.worker();

    for (metadata, is_void) in
        [(json!({}), false), (json!({"uid": "recreated"}), true), (json!({"generation": 2}), true)]
    {
        let mut state = state(None);
        let mut half = async || {
            worker
                .advance_duplicate_search(&mut worker.connect_and_read_catalog().await.unwrap().0, &mut state)
                .await
        };

        bench.api.put("postgresqlinstances/alias", &json!({"spec": {}}));
        assert_eq!(half().await.unwrap(), None);
        bench.api.put("postgresqlinstances/alias", &json!({"metadata": metadata, "spec": {}}));
        assert_eq!(matches!(half().await, Err(Stop::Outdated)), is_void, "{metadata}");
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn a_new_import_waits_in_a_long_queue_only_for_a_server_that_answers() {
    let (_server, mut bench) = start(*MAJORS.end());
    let original = bench.job.database.clone();
    let import = json!({"spec": {"source": "Import", "tenantRef": null}});
    bench.job.database = Database::of_object(&merged(&database(), &import));
    bench.backend.inspect(&bench.job.instance).await.result.result.unwrap();

    let outcome = async |name: &str, is_down: bool| {
        let mut instance = bench.job.instance.clone();
        instance.metadata.name = name.into();
        let mut info = bench.backend.inspect(&instance).await.result.result.unwrap();
        let pool = bench.backend.pool(&instance);
        // The last inspection alone must not reveal the duplicate.
        info.started_at = "before a restart".into();
        pool.record_inspection(&instance, None, &Ok(info), false);
        let connect = || pool.connection(&instance, "team", Priority::Ordinary);
        let busy = [connect().await.unwrap(), connect().await.unwrap()];
        if is_down {
            let down = Unusable::new(InstanceReason::ServerUnreachable, "down".into());
            pool.record_inspection(&instance, None, &Err(down), false);
        }

        let database = Database { instance: name.into(), ..original.clone() };
        let namesakes =
            [Namesake { database, instance: Some(instance.clone()), is_unwanted: false, server: None }];
        let worker = bench.worker();
        let mut comparison = Box::pin(worker.refuse_duplicate(&namesakes));

        if !is_down {
            let early = tokio::time::timeout(ANSWER_WAIT + Duration::from_secs(2), &mut comparison).await;
            assert!(early.is_err(), "{early:?}");
            drop(busy);
        }
        comparison.await
    };

    let (of_busy, of_down) = tokio::join!(outcome("busy", false), outcome("down", true));
    assert!(matches!(of_busy, Err(Stop::Failed(DatabaseReason::Conflict, _))), "{of_busy:?}");
    assert!(of_down.is_ok(), "{of_down:?}");
}

#[tokio::test]
#[ignore = "slow"]
async fn an_import_is_refused_with_the_working_login_of_another_role() {
    let (_server, mut bench) = with_two_logins().await;
    let import =
        json!({"spec": {"source": "Import", "credentialRef": {"mount": "kubernetes", "path": "given"}}});
    bench.job.database = Database::of_object(&merged(&database(), &import));
    for (user, password) in [("shop", "one"), ("_shop", "two")] {
        bench.api.put("secrets/given", &json!({"stringData": {"username": user, "password": password}}));
        let observation = check(&bench).await.result.observation;
        assert_eq!(observation.verification().is_some(), user == "shop", "{observation:?}");
    }
}
