//! The backend acts only on the objects and logins that it has decided for. Each row differs in one field.

use super::*;
use crate::controller::database::backend::pool::Priority;
use crate::controller::database::backend::worker::stored_login::is_login_of;
use crate::controller::database::duties::LoginDigest;

/// Logins, each with whether it is that of `shop` with the password `one`.
const LOGINS: [(&str, &str, bool); 4] =
    [("shop", "one", true), ("_shop", "one", false), ("shop", "two", false), ("shopo", "ne", false)];

#[tokio::test]
async fn a_recreated_or_edited_object_stops_a_change() {
    for (key, object) in [(DATABASE, database()), (TENANT, tenant())] {
        for (metadata, passes) in [
            (json!({"resourceVersion": "2"}), true),
            (json!({"uid": "recreated"}), false),
            (json!({"generation": 2}), false),
        ] {
            let bench = Bench::new();
            bench.api.put(key, &merged(&object, &json!({"metadata": metadata})));
            assert_eq!(bench.worker().check_objects().await.is_ok(), passes, "{key}: {metadata}");
        }
    }
}

#[tokio::test]
async fn a_recreated_database_gets_no_record_of_its_predecessor() {
    for (metadata, writes) in [
        (json!({}), "PUT status, PUT orders"),
        (json!({"resourceVersion": "2"}), "PUT orders"),
        (json!({"uid": "recreated"}), ""),
    ] {
        let bench = Bench::new();
        bench.api.put(DATABASE, &merged(&database(), &json!({"metadata": metadata})));
        let _ = bench.worker().write_status(bench.job.database.status.clone()).await;
        bench.worker().record_credential_uid().await;
        assert_eq!(bench.api.writes().join(", "), writes, "{metadata}");
    }
}

#[tokio::test]
async fn any_change_of_the_credential_stops_a_change_of_logins() {
    let bench = Bench::new();
    let before = || login("shop", "one");
    let stored = bench.store("d1", &before()).await;

    for changed in [
        login("_shop", "one"),
        login("shop", "two"),
        Credential { next: Some(Password::new("two".into())), ..before() },
        Credential { rotation: Rotation { is_reset: true, ..Rotation::default() }, ..before() },
        Credential { evidence: None, ..before() },
        Credential { changed_at: "2026-12-24T18:00:00Z".parse().unwrap(), ..before() },
    ] {
        bench.store("d1", &changed).await;
        assert!(
            matches!(bench.worker().check_current(Some(&stored)).await, Err(Stop::Outdated)),
            "{changed:?}"
        );
    }
}

#[tokio::test]
async fn a_login_is_the_same_only_with_its_user_and_its_password() {
    let bench = Bench::new();
    let first = login("shop", "one");
    for (user, password, is_same) in LOGINS {
        let case = format!("{user}, {password}");
        bench.api.put(SECRET, &json!({"stringData": {"username": user, "password": password}}));
        let secret = bench.worker().read_secret(&mut bench.connection().await, Some(&first), false).await;
        assert_eq!(secret.is_current, is_same, "{case}");

        let mut state = state(Some(bench.store("d1", &first).await));
        state.results.has_logged_in = true;
        state.replace_stored(Ok(Some(bench.store("d1", &login(user, password)).await)));
        assert_eq!(state.results.has_logged_in, is_same, "{case}");

        let digest = LoginDigest::of(user, password);
        let mut tested = TestedLogins::default();
        tested.record_test(LoginDigest::of("shop", "one"));
        assert_eq!(tested.may_replace(digest), is_same, "{case}");
        tested.record_delivery(LoginDigest::of("shop", "one"), first.changed_at);
        assert_eq!(tested.first_seen(digest).is_some(), is_same, "{case}");
        assert_eq!(tested.is_unknown(digest), !is_same, "{case}");
    }
}

#[tokio::test]
async fn a_credential_must_name_the_owner_or_the_twin_that_covenant_has_made() {
    for (source, user, expected) in [
        ("Provision", "shop", true),
        ("Provision", "_shop", true),
        ("Provision", "shop2", false),
        ("Provision", "_other", false),
        ("Import", "shop", true),
        ("Import", "_shop", false),
    ] {
        let database = Database { source: source.into(), ..Bench::new().job.database };
        assert_eq!(is_login_of(&database, &login(user, "one")), expected, "{source}, {user}");
    }
}

#[tokio::test]
async fn a_namesake_is_found_by_either_name_and_is_wanted_by_either_side_of_its_binding() {
    let retained = |field: &str| json!({"spec": {"reclaimPolicy": "Retain", field: "other"}});
    let referrer = |uid: &str| json!({"status": {"databaseRef": {"name": "import", "uid": uid}}});
    for (change, importer, expected) in [
        (json!({}), json!({}), 0),
        (json!({}), json!({"metadata": {"uid": "t2"}}), 1),
        (json!({}), referrer("d2"), 1),
        (json!({}), referrer("other"), 0),
        (retained("database"), json!({}), 1),
        (retained("loginRole"), json!({}), 1),
    ] {
        let bench = Bench::new();
        bench.add_unwanted_namesake(&change);
        bench.api.put("postgresqltenants/importer", &merged(&tenant(), &importer));
        assert_eq!(bench.worker().list_namesakes().await.unwrap().len(), expected, "{change}, {importer}");

        let second = json!({"metadata": {"uid": "d3"}, "spec": {"instanceRef": {"name": "alias"}, "source": "Import"}});
        bench.api.put("postgresqldatabases/second", &merged(&database(), &second));
        assert_eq!(
            bench.worker().list_namesakes().await.unwrap().len(),
            expected + 1,
            "{change}, {importer}"
        );
    }
}

#[tokio::test]
async fn a_recreated_instance_gets_no_connection_to_the_former_server() {
    let Bench { pool, job: Job { mut instance, .. }, .. } = Bench::new();
    pool.record_inspection(&instance, Some(Arc::new(access())), &Ok(ServerInfo::default()), false);
    for uid in ["i1", "recreated"] {
        instance.metadata.uid = uid.into();
        assert_eq!(pool.connection(&instance, "team", Priority::Ordinary).await.is_ok(), uid == "i1");
        assert_eq!(pool.connection_after_outage(&instance, "team").await.is_some(), uid == "i1");
    }
}

#[test]
fn every_part_of_an_endpoint_counts_for_its_delivery() {
    let endpoint = || Endpoint::clone(&access().endpoint);
    assert!(endpoint().is_delivered_like(&endpoint()));
    for other in [
        Endpoint { host: "other".into(), ..endpoint() },
        Endpoint { address: None, ..endpoint() },
        Endpoint { port: 5433, ..endpoint() },
        Endpoint { ssl_mode: SslMode::Require, ..endpoint() },
    ] {
        assert!(!endpoint().is_delivered_like(&other), "{other:?}");
    }
}

#[tokio::test]
async fn a_removed_password_counts_only_for_its_database_and_until_the_server_restarts() {
    let Bench { pool, job, .. } = Bench::new();
    pool.record_cleared_owner("d1");
    assert!(!pool.has_cleared_owner("d2"));
    for started_at in ["", "later"] {
        let server = ServerInfo { started_at: started_at.into(), ..ServerInfo::default() };
        pool.record_inspection(&job.instance, None, &Ok(server), false);
        assert_eq!(pool.has_cleared_owner("d1"), started_at.is_empty());
    }
}
