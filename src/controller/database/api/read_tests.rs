//! A reconcile takes an object for gone only if the API server says so.

use std::sync::Arc;

use super::*;
use crate::cluster::fake_api::{self, CUSTOM_FAILURES, FakeApi};
use crate::cluster::fence::Fence;
use crate::controller::database::backend::PostgresBackend;
use crate::controller::database::credentials::CredentialStore;
use crate::controller::database::{DatabaseController, uninstall};

fn shared(server: &FakeApi) -> Shared {
    let store = CredentialStore::new(server.client());
    let backend = Arc::new(PostgresBackend::new(server.client(), "own", Fence::open(), store));
    Shared::new(DatabaseController::new(server.client(), "own", "test", backend), HashMap::new())
}

#[tokio::test]
async fn a_failed_read_evicts_nothing_and_stops_the_reconcile() {
    let object = fake_api::stored(&json!({"metadata": {"namespace": "team", "name": "shop"}, "spec": {}}));
    for resource in [Resource::Instance, Resource::Database, Resource::Tenant, Resource::Lease] {
        let server = FakeApi::default();
        let shared = shared(&server);
        let key = shared.apply(resource, &object).unwrap();
        let is_cached = || shared.store.lock().graph().get(&key).is_some();
        let passes = async |read: Read, crds: Crds| {
            Api::new(&shared).read(&read, &mut Context { crds, ..Context::default() }).await.is_ok()
        };

        for code in CUSTOM_FAILURES {
            server.fail("/", code);
            for crds in [Crds::NotRead, Crds::Unreadable, Crds::Installed, Crds::Deleted] {
                let is_uninstalled = code == 404 && crds == Crds::Deleted;
                for read in [Read::Object(key.clone()), Read::List(resource, "field", "value".into())] {
                    assert_eq!(passes(read, crds).await, is_uninstalled, "{resource:?}, {code}, {crds:?}");
                }
                assert!(!passes(Read::Namespace("team".into()), crds).await, "{code}");
                assert!(is_cached(), "{resource:?}, {code}, {crds:?}");
            }
        }

        server.fail("nothing", 503);
        assert!(passes(Read::Object(key.clone()), Crds::Installed).await);
        assert!(!is_cached());
    }
}

#[tokio::test]
async fn a_crd_that_cannot_be_read_is_neither_deleted_nor_installed() {
    let metadata =
        json!({"deletionTimestamp": "2026-12-24T18:00:00Z", "finalizers": [names::DATABASE_FINALIZER]});
    let server = FakeApi::with("postgresqldatabases/shop", &json!({"metadata": metadata}));
    let shared = shared(&server);
    let crds =
        Kind::POSTGRESQL.map(|kind| format!("customresourcedefinitions/{}.{}", kind.plural(), kind.group()));
    let removes_finalizer = async || {
        uninstall::finalize_if_uninstalled(&shared).await;
        !server.writes().is_empty()
    };
    for crd in &crds {
        server.put(crd, &json!({}));
    }

    for crd in &crds {
        for code in CUSTOM_FAILURES {
            server.fail(crd, code);
            assert!(Api::new(&shared).read_crds().await.is_err(), "{crd}, {code}");
            assert!(!removes_finalizer().await, "{crd}, {code}");
        }
    }

    server.remove(&crds[0]);
    assert!(removes_finalizer().await);
}
