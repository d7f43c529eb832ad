//! A read that fails never counts as "not found".

use super::*;
use crate::controller::database::delivery;
use crate::controller::database::duties::DropVerdict;
use crate::controller::database::ownership::Inquiry;
use crate::controller::database::server::{MarkedRole, marker};

#[tokio::test]
async fn no_change_goes_ahead_without_the_objects_and_the_credential() {
    let bench = Bench::new();
    let worker = bench.worker();
    let stored = bench.store("d1", &login("shop", "one")).await;
    worker.check_current(Some(&stored)).await.unwrap();
    for code in CUSTOM_FAILURES {
        for part in [DATABASE, TENANT, CREDENTIAL] {
            bench.api.fail(part, code);
            assert!(worker.check_current(Some(&stored)).await.is_err(), "{part}, {code}");
            assert_eq!(worker.read_job().await.is_ok(), part == CREDENTIAL, "{part}, {code}");
        }
    }
}

#[tokio::test]
async fn a_guest_that_cannot_be_read_has_not_left() {
    let mut bench = Bench::new();
    let grants = json!({"spec": {"grants": [{"tenantRef": {"name": "guest"}, "access": "ReadOnly"}]}});
    bench.job.tenant = Some(Tenant::of_object(&merged(&tenant(), &grants)));
    let guest = json!({"metadata": {"uid": "t2"}, "spec": {"databaseRef": {"name": "guest"}}});
    bench.api.put("postgresqltenants/guest", &merged(&tenant(), &guest));
    let known = bench.worker().read_guests(&GuestList::default()).await.unwrap();
    for code in CUSTOM_FAILURES {
        for part in ["postgresqltenants/guest", "postgresqldatabases/guest"] {
            bench.api.fail(part, code);
            assert!(bench.worker().read_guests(&known).await.is_err(), "{part}, {code}");
        }
    }
}

#[tokio::test]
async fn a_new_database_is_dropped_only_if_its_object_and_its_credential_are_known_to_be_gone() {
    let bench = Bench::new();
    let is_dropped = async || matches!(bench.worker().was_dropped_meanwhile().await, Ok(true));
    assert!(!is_dropped().await, "the Database exists");

    for metadata in [json!({"uid": "recreated"}), json!({"deletionTimestamp": "2026-12-24T18:00:00Z"})] {
        bench.api.put(DATABASE, &merged(&database(), &json!({"metadata": metadata})));
        assert!(is_dropped().await, "{metadata}");
    }

    bench.api.remove(DATABASE);
    assert!(is_dropped().await, "the Database is gone");

    for (part, codes) in [(DATABASE, CUSTOM_FAILURES.as_slice()), (CREDENTIAL, FAILURES.as_slice())] {
        for code in codes {
            bench.api.fail(part, *code);
            assert!(!is_dropped().await, "{part}, {code}");
        }
    }

    bench.api.fail("nothing", 503);
    bench.store("d1", &login("shop", "one")).await;
    assert!(!is_dropped().await, "a retained database keeps its credential");
}

#[tokio::test]
async fn a_drop_waits_for_every_read_about_its_namesakes() {
    let bench = Bench::new();
    bench.add_unwanted_namesake(&json!({}));
    let verdict = async || {
        bench.worker().advance_duplicate_search(&mut bench.connection().await, &mut state(None)).await
    };
    assert_eq!(verdict().await.unwrap(), Some(DropVerdict::Allowed));

    for code in CUSTOM_FAILURES {
        for part in [
            "spec.database",
            "spec.loginRole",
            "status.databaseRef.uid",
            "postgresqltenants/importer",
            "postgresqlinstances/alias",
        ] {
            bench.api.fail(part, code);
            assert!(verdict().await.is_err(), "{part}, {code}");
        }
    }
}

#[tokio::test]
async fn a_predecessor_that_cannot_be_read_is_not_gone() {
    for has_credential in [false, true] {
        let bench = Bench::new();
        bench.api.put(DATABASE, &json!({"metadata": {"uid": "former"}}));
        if has_credential {
            bench.store("former", &login("shop", "one")).await;
        }

        let roles =
            ["former", "gone"].map(|uid| MarkedRole { comment: marker(uid), ..MarkedRole::default() });
        let server = ServerInfo { roles: roles.into(), ..ServerInfo::default() };
        bench.pool.record_inspection(&bench.job.instance, None, &Ok(server), false);
        let inquire = async |uid: &str| {
            let inquiry = Inquiry { uid: uid.into(), tries_login: false };
            bench.worker().read_predecessor(&mut bench.connection().await, inquiry).await
        };

        for code in FAILURES {
            for part in ["postgresqldatabases", "secrets/former"] {
                bench.api.fail(part, code);
                assert!(inquire("former").await.is_err(), "{part}, {code}");
            }
        }

        bench.api.fail("nothing", 503);
        assert_eq!(inquire("gone").await.unwrap().existing, None);
        assert_eq!(inquire("former").await.unwrap().existing.as_deref(), Some("orders"));
    }
}

#[tokio::test]
async fn a_take_over_does_not_go_on_without_the_credential_that_it_inherits() {
    let bench = Bench::new();
    bench.store("former", &login("shop", "one")).await;
    let mut ownership = bench.worker().ownership_in(&Catalog::default());
    ownership.inherits_from = Some("former".into());
    assert!(bench.worker().inherit_credential(&ownership).await.unwrap().is_some());
    for code in FAILURES {
        bench.api.fail("secrets/former", code);
        assert!(bench.worker().inherit_credential(&ownership).await.is_err(), "{code}");
    }
}

#[tokio::test]
async fn pods_and_secrets_that_cannot_be_read_are_not_absent() {
    let bench = Bench::new();
    let worker = bench.worker();
    let mut connection = bench.connection().await;
    assert!(worker.list_consumer_pods().await.unwrap().is_empty());
    assert_eq!(worker.read_secret(&mut connection, None, false).await.unread, None);
    worker.try_delivery(&mut connection, None).await.unwrap();
    for code in FAILURES {
        bench.api.fail("/namespaces/team/", code);
        assert!(worker.list_consumer_pods().await.is_err(), "{code}");
        assert!(worker.list_clients().await.is_err(), "{code}");
        let secret = worker.read_secret(&mut connection, Some(&login("shop", "one")), false).await;
        assert!(!secret.is_current, "{code}");
        assert!(secret.unread.unwrap().contains(&code.to_string()), "{code}");
        assert!(worker.try_delivery(&mut connection, None).await.is_err(), "{code}");
    }
}

#[tokio::test]
async fn a_delivery_calls_neither_an_unread_credential_lost_nor_an_unread_secret_gone() {
    let bench = Bench::new();
    let delivered = merged(&tenant(), &json!({"status": {"binding": {"name": "main-shop-postgresql"}}}));
    let tenant = Tenant::of_object(&delivered);
    let deliver = async || bench.backend.deliver(&tenant, &bench.job, true).await.result.outcome;
    assert!(format!("{:?}", deliver().await).contains("is gone, and no current password"));
    for code in FAILURES {
        bench.api.fail(SECRET, code);
        assert!(deliver().await.is_err(), "{code}");
        bench.api.fail(CREDENTIAL, code);
        assert!(format!("{:?}", deliver().await).contains("read its stored copy of the password"), "{code}");
    }
}

/// The Instance's admin Secret is missing, so its endpoint is not known.
#[tokio::test]
async fn a_delivered_secret_is_compared_with_the_spec_while_the_endpoint_is_unknown() {
    let bench = Bench::new();
    let credential = login("shop", "one");
    bench.store("d1", &credential).await;
    let delivered = merged(&tenant(), &json!({"status": {"binding": {"name": "main-shop-postgresql"}}}));
    let deliver = async |change: Value| {
        let tenant = Tenant::of_object(&merged(&delivered, &change));
        bench.backend.deliver(&tenant, &bench.job, true).await.result.outcome.unwrap()
    };

    let gone = format!("{:?}", deliver(json!({})).await);
    assert!(gone.contains("is gone, and the endpoint"), "{gone}");

    let secret = delivery::Delivery {
        namespace: "team",
        tenant: "shop",
        tenant_uid: "t1",
        former_tenant_uid: None,
        secret: "main-shop-postgresql",
        database_uid: "d1",
        endpoint: &access().endpoint,
        database: "shop",
        login_role: "shop",
        credential: &credential,
        spec: &bench.job.tenant.as_ref().unwrap().delivery,
    };
    delivery::sync(&bench.api.client(), &secret, true).await.unwrap();
    bench.api.put(SECRET, &bench.api.last_body());
    assert_eq!(deliver(json!({})).await, None, "the Secret fits the spec");

    let edited = format!("{:?}", deliver(json!({"spec": {"delivery": {"keys": {"URL": "${uri}"}}}})).await);
    assert!(edited.contains("differs from what the spec asks for, and the endpoint"), "{edited}");
}
