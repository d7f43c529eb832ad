//! Checks that an invalid object gets the same errors on create, PUT, merge patch, JSON patch and server-side apply, with
//! and without dry run.

use std::collections::BTreeSet;

use covenant::api::Kind;
use harness::claims;
use harness::rest::{APPLY, Answer, JSON, MERGE};
use serde_json::{Value, json};

use crate::cluster::{Cluster, collection, object, on_cluster};
use crate::faulty::{self, Faulty};
use crate::rig::Rig;
use crate::row::Outcome;

/// The errors in a response, as (field, message) pairs. If the response has no `details.causes`, the set holds one pair:
/// (status code, message).
type Causes = BTreeSet<(String, String)>;

fn errors(answer: &Answer) -> Causes {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let causes = answer.body["details"]["causes"].as_array().into_iter().flatten();
    let causes: Causes = causes.map(|cause| (text(&cause["field"]), text(&cause["message"]))).collect();
    if causes.is_empty() {
        Causes::from([(answer.code.to_string(), text(&answer.body["message"]))])
    } else {
        causes
    }
}

/// Errors in this field are ignored when creates and updates are compared. The field is immutable, so an update can get an
/// extra error for changing it.
const IMMUTABLE: &str = "spec.instanceRef";

/// Whether server-side apply failed to parse the object. The check skips such responses, because the API server uses a
/// different error format for them.
fn is_unreadable(answer: &Answer) -> bool {
    answer.body["message"].as_str().is_some_and(|text| text.contains("failed to create typed patch object"))
}

/// Builds a valid object with the same kind and name as `faulty`, to serve as the stored version in updates.
fn before(faulty: &Faulty) -> Value {
    let spec = match faulty.kind {
        Kind::SecretContract => json!({"secretRef": {"name": "web"}}),
        Kind::PostgreSQLInstance => claims::instance(json!({})),
        Kind::PostgreSQLDatabase => claims::database(json!({"database": "before", "loginRole": "before"})),
        Kind::PostgreSQLTenant => {
            claims::tenant(json!({"provision": {"database": "before", "loginRole": "before"}}))
        }
    };
    object(faulty.kind, "default", faulty.object["metadata"]["name"].as_str().unwrap(), &spec)
}

/// A merge patch that turns `old` into `new`.
fn merge_patch(old: &Value, new: &Value) -> Value {
    match (old, new) {
        (Value::Object(before), Value::Object(after)) => {
            let mut patch = serde_json::Map::new();
            for field in before.keys().filter(|field| !after.contains_key(*field)) {
                patch.insert(field.clone(), Value::Null);
            }
            for (field, value) in after {
                let former = before.get(field).unwrap_or(&Value::Null);
                patch.insert(
                    field.clone(),
                    if former.is_object() { merge_patch(former, value) } else { value.clone() },
                );
            }
            Value::Object(patch)
        }
        _ => new.clone(),
    }
}

/// Submits the invalid object with each kind of create, update and patch. Returns each method's name and the errors that it
/// got.
async fn ways(cluster: &Cluster, faulty: &Faulty) -> Vec<(String, Option<Causes>)> {
    let rest = &cluster.rest;
    let all = collection(faulty.kind, "default");
    let old = before(faulty);
    let name = old["metadata"]["name"].as_str().unwrap();
    let path = format!("{all}/{name}");
    let apply = "fieldManager=one&force=true";
    let mut ways = Vec::new();
    let mut note = |what: String, answer: &Answer| {
        ways.push((what, (!is_unreadable(answer)).then(|| errors(answer))));
    };
    for dry in ["", "dryRun=All&"] {
        let word = if dry.is_empty() { "" } else { ", dry run" };
        note(format!("create{word}"), &rest.post(&format!("{all}?{dry}"), &faulty.object).await);
        note(
            format!("apply anew{word}"),
            &rest.patch_as(APPLY, &format!("{path}?{dry}{apply}"), &faulty.object).await,
        );
    }
    let stored = rest.patch_as(APPLY, &format!("{path}?{apply}"), &old).await.success("a right object");
    for dry in ["", "dryRun=All&"] {
        let word = if dry.is_empty() { "" } else { ", dry run" };
        let mut put = stored.clone();
        put["spec"] = faulty.object["spec"].clone();
        let merge = json!({"spec": merge_patch(&stored["spec"], &faulty.object["spec"])});
        let json_patch = json!([{"op": "replace", "path": "/spec", "value": faulty.object["spec"]}]);
        note(format!("PUT{word}"), &rest.put(&format!("{path}?{dry}"), &put).await);
        note(format!("merge patch{word}"), &rest.patch_as(MERGE, &format!("{path}?{dry}"), &merge).await);
        note(format!("JSON patch{word}"), &rest.patch_as(JSON, &format!("{path}?{dry}"), &json_patch).await);
        // Skip server-side apply for an empty spec. Apply would turn the spec into null before validation, which gives a
        // different error.
        if faulty.object["spec"].as_object().is_some_and(|spec| !spec.is_empty()) {
            let answer = rest.patch_as(APPLY, &format!("{path}?{dry}{apply}"), &faulty.object).await;
            note(format!("apply{word}"), &answer);
        }
    }
    rest.delete(&path).await;
    ways
}

pub(super) fn check(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let (mut objects, mut compared, mut wrong) = (0, 0, Vec::new());
        for faulty in faulty::selection() {
            objects += 1;
            let ways = cluster.block_on(ways(cluster, &faulty));
            let Some(mut created) = ways[0].1.clone() else { continue };
            created.retain(|cause| cause.0 != IMMUTABLE);
            for (way, errors) in &ways[1..] {
                let Some(errors) = errors else { continue };
                compared += 1;
                let errors: Causes = errors.iter().filter(|cause| cause.0 != IMMUTABLE).cloned().collect();
                if errors != created {
                    let more: Vec<_> = errors.symmetric_difference(&created).collect();
                    wrong.push(format!("{} by {way}: {more:?}", faulty.what));
                }
            }
        }
        let figure = format!(
            "{objects} objects, {compared} other ways than creation; wrong: {} {:?}",
            wrong.len(),
            wrong.iter().take(6).collect::<Vec<_>>()
        );
        Outcome::of(wrong.is_empty() && compared >= 300, figure)
    })
}
