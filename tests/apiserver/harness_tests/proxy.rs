//! Tests `Proxy`, the proxy that injects faults between a client and the API server. The tests check what the client sees and
//! what the API server stores.

use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use covenant::cluster::client;
use harness::environment::Command;
use harness::fault::{Fault, Proxy, Request, point};
use harness::user::User;
use harness::{Finished as _, cluster, wait_until};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ListParams, PostParams};
use serde_json::json;
use tokio::task::block_in_place;

/// Starts a fault-injecting proxy for the test's cluster, with a service account that is cluster-admin.
pub(super) fn proxy(name: &str) -> Proxy {
    let account = json!({"name": "proxy", "namespace": "covenant-system"});
    cluster().create(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account}));
    let _ = User::new("system:serviceaccount:covenant-system:proxy").with_cluster_role("cluster-admin");
    Proxy::start(cluster(), "proxy", name)
}

pub(super) fn map(name: &str) -> ConfigMap {
    serde_json::from_value(json!({"metadata": {"name": name}, "data": {"a": "b"}})).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_write_fault_behaves_as_documented() {
    let (proxy, space) = (block_in_place(|| proxy("faults")), harness::namespace("proxy"));
    let maps: Api<ConfigMap> =
        Api::namespaced(client::connect(Some(&proxy.kubeconfig), "proxy").await.unwrap(), &space);
    let create = async |name: &str| maps.create(&PostParams::default(), &map(name)).await;
    let stored = async |name: &str| maps.get_opt(name).await.unwrap().is_some();
    let posts = |write: &Request| write.method == "POST" && write.resource() == ["configmaps"];

    let calls = Arc::new(AtomicUsize::new(0));
    let counted = calls.clone();
    let call: Arc<dyn Fn() + Send + Sync> = Arc::new(move || {
        counted.fetch_add(1, Ordering::Relaxed);
    });
    for (name, fault, arrives) in [
        ("before", Fault::FailBefore, false),
        ("lost", Fault::LoseReply, true),
        ("killed-before", Fault::KillBefore(call.clone()), false),
        ("killed-after", Fault::KillAfter(call.clone()), true),
    ] {
        let rule = proxy.on_writes(1, fault, posts);
        assert!(create(name).await.is_err(), "{name}");
        assert_eq!((proxy.hits(rule), stored(name).await), (1, arrives), "{name}");
        let again = create(name).await;
        assert_eq!(again.is_err(), arrives, "{name}: only once: {again:?}");
    }
    assert_eq!(calls.load(Ordering::Relaxed), 2);
    proxy.on_writes(1, Fault::Answer(429), posts);
    let Err(kube::Error::Api(status)) = create("refused").await else { panic!("not refused") };
    assert_eq!((status.code, status.reason.as_str()), (429, "TooManyRequests"));
    proxy.on_writes(1, Fault::Delay(std::time::Duration::from_millis(1)), posts);
    create("delayed").await.unwrap();
    proxy.on_writes(1, Fault::First(call), posts);
    create("first").await.unwrap();
    assert_eq!(calls.load(Ordering::Relaxed), 3);
    assert!(proxy.writes().iter().all(|write| write.starts_with("other POST /api/v1/namespaces/")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn read_faults_fire_the_given_number_of_times() {
    let (proxy, space) = (block_in_place(|| proxy("reads")), harness::namespace("proxy"));
    let maps: Api<ConfigMap> =
        Api::namespaced(client::connect(Some(&proxy.kubeconfig), "proxy").await.unwrap(), &space);
    maps.create(&PostParams::default(), &map("one")).await.unwrap();
    let writes = proxy.writes().len();

    let one = |read: &Request| read.resource() == ["configmaps", "one"];
    let rules = [proxy.on_reads(1, Fault::Answer(403), one), proxy.on_reads(1, Fault::FailBefore, one)];
    let Err(kube::Error::Api(status)) = maps.get("one").await else { panic!("it is read") };
    assert_eq!(status.code, 403);
    assert!(maps.get("one").await.is_err());
    maps.get("one").await.unwrap();
    maps.list(&ListParams::default()).await.unwrap();

    let lists = proxy.on_reads(1, Fault::Answer(500), |read| read.resource() == ["configmaps"]);
    assert!(maps.list(&ListParams::default()).await.is_err());

    assert_eq!([proxy.hits(rules[0]), proxy.hits(rules[1]), proxy.hits(lists)], [1, 1, 1]);
    assert_eq!(proxy.writes().len(), writes, "a read is no write");
    assert_eq!(proxy.requests()[0].body["data"]["a"], "b");
}

#[test]
#[ignore = "slow"]
fn watch_events_are_held_back_while_reads_stay_current() {
    let proxy = proxy("held");
    let space = harness::namespace("proxy");
    let kubectl_through = |arguments: &[&str]| {
        let mut command = Command::new(cluster().kubectl_binary());
        command.arg("--kubeconfig").arg(&proxy.kubeconfig).args(["-n", &space]).args(arguments);
        command
    };

    let seen = cluster().folder().join("proxy-watch.txt");
    let out = std::fs::File::create(&seen).unwrap();
    let mut watching = kubectl_through(&["get", "configmaps", "--watch", "-o", "name"])
        .stdout(out)
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let has = |name: &str| std::fs::read_to_string(Path::new(&seen)).unwrap().contains(name);

    cluster().kubectl(&["create", "configmap", "one", "-n", &space]).success();
    wait_until("an event comes", || has("configmap/one"));

    proxy.pause_watch("configmaps");
    cluster().kubectl(&["create", "configmap", "two", "-n", &space]).success();
    let read = kubectl_through(&["get", "configmap", "two", "-o", "name"]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&read.stdout), "configmap/two\n");
    assert!(!has("configmap/two"));

    proxy.resume_watch("configmaps");
    wait_until("the event comes after all", || has("configmap/two"));
    watching.kill().unwrap();
    watching.wait().unwrap();
}

#[test]
fn each_write_is_classified_as_its_step_of_binding() {
    let group = "/apis/database.ayatori.ddupan.top/v1alpha1";
    let tenant = format!("{group}/namespaces/team/postgresqltenants/shop");
    let database = format!("{group}/postgresqldatabases");
    let one = format!("{database}/one");
    let leases = "/apis/coordination.k8s.io/v1/namespaces/covenant-system/leases".to_owned();
    let finalizers = |list: &[&str]| json!({"metadata": {"finalizers": list}});
    let ours = "database.ayatori.ddupan.top/tenant-release";
    let phase = |phase: &str| json!({"status": {"phase": phase}});
    let claim = |kind: &str| json!({"metadata": {"labels": {"database.ayatori.ddupan.top/claim": kind}}});
    let bound = json!({"metadata": {"finalizers": [ours]}, "spec": {"tenantRef": {"uid": "u"}}});

    for (method, target, body, expected) in [
        ("PUT", tenant.clone(), finalizers(&["other/one", ours]), "AddTenantFinalizer"),
        ("PUT", tenant.clone(), finalizers(&["other/one"]), "RemoveTenantFinalizer"),
        ("PUT", format!("{tenant}/status"), phase("Binding"), "BeginBinding"),
        ("PUT", format!("{tenant}/status"), phase("Bound"), "CompleteBinding"),
        ("PUT", format!("{tenant}/status"), phase("Pending"), "tenant-status"),
        ("POST", database.clone(), bound.clone(), "BindDatabase"),
        ("POST", format!("{database}?&dryRun=All"), bound.clone(), "BindDatabase-dry"),
        ("PUT", one.clone(), bound, "BindDatabase"),
        ("PUT", one.clone(), finalizers(&[ours]), "database-finalizer"),
        ("PUT", one.clone(), finalizers(&[]), "database-finalizer-off"),
        ("PUT", format!("{one}/status"), phase("Bound"), "RecordBinding"),
        ("PUT", format!("{one}/status"), phase("Releasing"), "RecordRelease"),
        ("PUT", format!("{one}/status"), phase("Released"), "released"),
        ("DELETE", one, json!({}), "DeleteDatabase"),
        ("POST", leases.clone(), claim("database"), "claim-database"),
        ("POST", leases.clone(), claim("role"), "claim-role"),
        ("PUT", format!("{leases}/covenant-controller"), json!({}), "other"),
        ("POST", "/api/v1/namespaces/team/secrets".to_owned(), json!({}), "other"),
    ] {
        let write = Request { method: method.into(), target, body };
        assert_eq!(point(&write), expected, "{write}");
    }
}
