//! Measures how long it takes to restore many Tenants into a new cluster and hand them back, compared with creating them.
//!
//! `COVENANT_TEST_TENANTS` replaces the numbers of Tenants, such as `50` or `50,200`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use covenant::api::{Kind, names};
use covenant::controlplane::postgresql::{PostgreSql, newest};
use futures::{StreamExt as _, stream};
use harness::health::has_metric_line;
use harness::{Finished as _, postgresql};
use serde_json::{Value, json};

use super::contracts::secrets;
use super::provisioning::{SCRAPE_INTERVAL, create, register};
use super::security::{until_leading, with_controller_at};
use crate::cluster::{Cluster, collection, on_own_cluster};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row, Verdict};
use crate::waiting::poll_slowly;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "restore",
        id: "H4",
        class: Class::Medium,
        pass_line: "200 and 1,000 Tenants restored into a new cluster and handed back: all Ready in at most 3 times what their \
                    creation took, with the same passwords",
        check: all_sizes,
    }]
}

const NAMESPACE: &str = "many";
/// How many requests the restore sends at once. The creation has as many users.
const CLIENTS: usize = 16;
const MAX_RATIO: f64 = 3.0;
const TIMEOUT: Duration = Duration::from_mins(30);

/// The path of each collection with its objects, in the order in which Velero restores them.
type Backup = Vec<(String, Vec<Value>)>;

fn all_sizes(_: &Rig) -> Outcome {
    let sizes = std::env::var("COVENANT_TEST_TENANTS").unwrap_or_else(|_| "200,1000".to_owned());
    let outcomes = sizes.split(',').map(|size| measure(size.parse().expect("COVENANT_TEST_TENANTS")));
    let both = |first: Outcome, second: Outcome| Outcome {
        verdict: if first.verdict == Verdict::Pass { second.verdict } else { first.verdict },
        figure: format!("{}; {}", first.figure, second.figure),
    };
    outcomes.reduce(both).unwrap()
}

fn measure(count: usize) -> Outcome {
    let server = postgresql::start(newest(), "");
    let mut first = None;
    in_new_cluster(|cluster, port| {
        register(cluster, &server);
        let begun = Instant::now();
        create(cluster, NAMESPACE, count);
        until_all(port, "tenants", "Ready", count);
        first = Some((begun.elapsed(), back_up(cluster), passwords(cluster, &server)));
        Outcome::of(true, "created")
    });
    let (creation, backup, before) = first.unwrap();
    in_new_cluster(|cluster, port| {
        let begun = Instant::now();
        restore(cluster, &backup);
        until_all(port, "databases", "Released", count);
        let released = begun.elapsed();
        hand_back(cluster);
        until_all(port, "tenants", "Ready", count);
        let took = begun.elapsed();
        let (ratio, is_same) = (took.div_duration_f64(creation), passwords(cluster, &server) == before);
        let figure = format!(
            "{count} created in {creation:.1?}, restored in {took:.1?} (Released after {released:.1?}), {ratio:.2} times, {} passwords",
            if is_same { "same" } else { "changed" }
        );
        Outcome::of(ratio <= MAX_RATIO && is_same, figure)
    })
}

/// Runs `act` with an empty cluster and the metrics port of its controller.
fn in_new_cluster(act: impl FnOnce(&Cluster, u16) -> Outcome) -> Outcome {
    on_own_cluster(&[], |cluster| {
        cluster.namespace(NAMESPACE);
        let run = |port| {
            until_leading(port);
            act(cluster, port)
        };
        with_controller_at(cluster, "warn", run).0
    })
}

/// Waits until the controller's metrics count `count` objects in this phase.
fn until_all(port: u16, objects: &str, phase: &str, count: usize) {
    let wanted = format!("covenant_{objects}{{phase=\"{phase}\"}} {count}");
    poll_slowly(TIMEOUT, SCRAPE_INTERVAL, &wanted, || has_metric_line(port, &wanted));
}

fn list(cluster: &Cluster, path: &str) -> Vec<Value> {
    serde_json::from_value(cluster.block_on(cluster.rest.get(path)).success(path)["items"].take()).unwrap()
}

fn name(object: &Value) -> String {
    object["metadata"]["name"].as_str().unwrap().to_owned()
}

/// The data of the Tenants' Secrets, and the roles' verifiers. These are salted, so even the same password would change them.
fn passwords(cluster: &Cluster, server: &PostgreSql) -> (BTreeMap<String, Value>, String) {
    let secrets = list(cluster, &secrets(NAMESPACE));
    let verifiers =
        server.psql("postgres", "SELECT rolname, rolpassword FROM pg_authid ORDER BY 1").success();
    (secrets.iter().map(|secret| (name(secret), secret["data"].clone())).collect(), verifiers)
}

/// Reads the objects without what Velero drops: UIDs, owner references and the status.
fn back_up(cluster: &Cluster) -> Backup {
    let paths = [
        "/api/v1/namespaces".to_owned(),
        secrets(names::NAMESPACE),
        secrets(names::CREDENTIALS_NAMESPACE),
        secrets(NAMESPACE),
        format!("/apis/coordination.k8s.io/v1/namespaces/{}/leases", names::NAMESPACE),
        collection(Kind::PostgreSQLDatabase, ""),
        collection(Kind::PostgreSQLInstance, ""),
        collection(Kind::PostgreSQLTenant, NAMESPACE),
    ];
    let stripped = |mut object: Value| {
        let is_kept =
            |field: &str| ["name", "namespace", "labels", "annotations", "finalizers"].contains(&field);
        object["metadata"].as_object_mut().unwrap().retain(|field, _| is_kept(field));
        object.as_object_mut().unwrap().remove("status");
        object
    };
    paths.map(|path| (path.clone(), list(cluster, &path).into_iter().map(stripped).collect())).into()
}

fn restore(cluster: &Cluster, backup: &Backup) {
    for (path, objects) in backup {
        cluster.block_on(stream::iter(objects).for_each_concurrent(CLIENTS, async |object| {
            let answer = cluster.rest.post(path, object).await;
            // Velero skips what the new installation already has.
            if answer.code != 409 {
                answer.success(path);
            }
        }));
    }
}

fn hand_back(cluster: &Cluster) {
    let databases = collection(Kind::PostgreSQLDatabase, "");
    let edit = json!({"metadata": {"annotations": {names::HAND_BACK_ANNOTATION: "now"}}});
    cluster.block_on(stream::iter(list(cluster, &databases)).for_each_concurrent(
        CLIENTS,
        async |database| {
            cluster
                .rest
                .patch(&format!("{databases}/{}", name(&database)), &edit)
                .await
                .success("a hand-back");
        },
    ));
}
