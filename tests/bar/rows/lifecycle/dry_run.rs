//! Checks that dry-run requests have no side effects: no object changes, no Event is created, and the webhook's metrics
//! label every review as a dry run.

use std::collections::BTreeMap;

use covenant::api::Kind;
use harness::rest::{APPLY, JSON, MERGE, Rest};
use harness::{claims, eventually};
use serde_json::{Value, json};

use crate::cluster::{Cluster, collection, object, on_cluster};
use crate::faulty;
use crate::rig::Rig;
use crate::row::Outcome;

/// Leases are ignored when looking for side effects, because leader election and the API server renew them all the time.
const IGNORED_RESOURCE: &str = "leases";

/// Lists every object in the cluster except Leases. Maps each object's resource, namespace and name to its resourceVersion.
async fn everything(rest: &Rest) -> BTreeMap<String, String> {
    let mut groups = vec!["/api/v1".to_owned()];
    let all = rest.get("/apis").await.success("the groups");
    for version in all["groups"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|group| group["versions"].as_array())
        .flatten()
    {
        groups.push(format!("/apis/{}", version["groupVersion"].as_str().unwrap_or_default()));
    }
    let mut found = BTreeMap::new();
    for group in groups {
        let resources = rest.get(&group).await.success("the resources");
        for resource in resources["resources"].as_array().into_iter().flatten() {
            let name = resource["name"].as_str().unwrap_or_default();
            let can_list =
                resource["verbs"].as_array().is_some_and(|verbs| verbs.iter().any(|verb| verb == "list"));
            if name.contains('/') || name == IGNORED_RESOURCE || !can_list {
                continue;
            }
            let list = rest.get(&format!("{group}/{name}")).await.success("a list");
            for object in list["items"].as_array().into_iter().flatten() {
                let metadata = &object["metadata"];
                let place = format!("{group}/{name} {} {}", metadata["namespace"], metadata["name"]);
                found.insert(place, metadata["resourceVersion"].to_string());
            }
        }
    }
    found
}

/// Builds one valid object of each Covenant kind.
fn valid_objects(name: &str) -> Vec<(Kind, Value)> {
    Kind::ALL
        .into_iter()
        .map(|kind| {
            // Database names must be unique on a PostgreSQL server, so derive each from the object's name and kind.
            let own = format!("{}_{}", name.replace('-', "_"), kind.as_str().to_lowercase());
            let spec = match kind {
                Kind::SecretContract => json!({"secretRef": {"name": "web"}}),
                Kind::PostgreSQLInstance => claims::instance(json!({})),
                Kind::PostgreSQLDatabase => claims::database(json!({"database": own, "loginRole": own})),
                Kind::PostgreSQLTenant => {
                    claims::tenant(json!({"provision": {"database": own, "loginRole": own}}))
                }
            };
            (kind, object(kind, "default", name, &spec))
        })
        .collect()
}

/// Sends every kind of create, update, patch and delete as a dry run, and counts the HTTP status codes in `codes`.
async fn dry_run_all(rest: &Rest, kind: Kind, stored: &Value, new: &Value, codes: &mut BTreeMap<u16, usize>) {
    let all = collection(kind, "default");
    let name = stored["metadata"]["name"].as_str().unwrap();
    let path = format!("{all}/{name}");
    let mut put = stored.clone();
    put["spec"] = new["spec"].clone();
    let spec = json!({"spec": new["spec"]});
    let replace = json!([{"op": "replace", "path": "/spec", "value": new["spec"]}]);
    let status = json!({"status": {"observedGeneration": 9}});
    let dry = "dryRun=All";
    for answer in [
        rest.post(&format!("{all}?{dry}"), new).await,
        rest.put(&format!("{path}?{dry}"), &put).await,
        rest.patch_as(MERGE, &format!("{path}?{dry}"), &spec).await,
        rest.patch_as(JSON, &format!("{path}?{dry}"), &replace).await,
        rest.patch_as(APPLY, &format!("{path}?{dry}&fieldManager=dry&force=true"), new).await,
        rest.patch_as(MERGE, &format!("{path}/status?{dry}"), &status).await,
        rest.delete(&format!("{path}?{dry}")).await,
        rest.delete(&format!("{all}?{dry}")).await,
    ] {
        *codes.entry(answer.code).or_default() += 1;
    }
}

/// Reads two counts from the webhook's metrics: the reviews that were not dry runs, and all reviews.
fn review_counts(cluster: &Cluster) -> (u64, u64) {
    let text = cluster.covenant.webhook_health("/metrics").expect("the webhook runs").body;
    let series: Vec<&str> =
        text.lines().filter(|line| line.starts_with("covenant_webhook_reviews_total{")).collect();
    let sum = |wanted: &str| -> u64 {
        let of = series.iter().filter(|line| line.contains(wanted));
        of.filter_map(|line| line.rsplit_once(' ')?.1.parse::<u64>().ok()).sum()
    };
    (sum("dry_run=\"false\""), sum(""))
}

pub(super) fn check(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let mut stored = Vec::new();
        for (kind, object) in valid_objects("rehearsed") {
            let answer = cluster.block_on(cluster.rest.post(&collection(kind, "default"), &object));
            stored.push((kind, answer.success("a right object")));
        }
        // Wait until the changes caused by the new objects have settled.
        let before = eventually("the store is at rest", || {
            let snapshot = cluster.block_on(everything(&cluster.rest));
            std::thread::sleep(std::time::Duration::from_secs(2));
            (snapshot == cluster.block_on(everything(&cluster.rest))).then_some(snapshot)
        });
        let (real, all) = review_counts(cluster);
        let mut codes = BTreeMap::new();
        for (kind, old) in &stored {
            let faulty = faulty::selection().into_iter().filter(|faulty| faulty.kind == *kind);
            let news = valid_objects("rehearsed-too")
                .into_iter()
                .filter(|(of, _)| of == kind)
                .map(|(_, object)| object);
            for new in news.chain(faulty.map(|faulty| faulty.named("rehearsed-too"))) {
                cluster.block_on(dry_run_all(&cluster.rest, *kind, old, &new, &mut codes));
            }
        }
        let after = cluster.block_on(everything(&cluster.rest));
        let (real_after, all_after) = review_counts(cluster);
        let changed: Vec<&String> =
            after.keys().chain(before.keys()).filter(|key| after.get(*key) != before.get(*key)).collect();
        let asked: usize = codes.values().sum();
        let passed: usize = codes.range(200..300).map(|(_, count)| *count).sum();
        let figure = format!(
            "{asked} rehearsals ({passed} passed, {} reviewed): {} objects in the store, {} changed {:?}, {} reviews counted as real",
            all_after - all,
            before.len(),
            changed.len(),
            changed.iter().take(3).collect::<Vec<_>>(),
            real_after - real
        );
        let holds =
            changed.is_empty() && real_after == real && passed >= 20 && asked >= 200 && all_after > all;
        Outcome::of(holds, figure)
    })
}
