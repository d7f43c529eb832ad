//! Runs the corpus, the shared set of contract test cases, through the controller on a real API server. Each case gets its
//! own namespace.

use std::time::{Duration, Instant};

use futures::{StreamExt as _, stream};
use harness::controller::Controller;
use harness::corpus::{Case, Given, Outcome, Place};
use harness::operator::definition;
use harness::{PATIENCE, admin_client, cluster};
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, Patch, PatchParams, PostParams};
use kube::core::Status;
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

/// How many requests run concurrently.
const AT_ONCE: usize = 16;

#[test]
#[ignore = "slow"]
fn controller_status_matches_every_corpus_case() {
    let cluster = cluster();
    cluster.apply(&definition([true, true]));
    cluster.wait_for_definitions();
    let controller =
        Controller::start_as(cluster, "covenant-controller", "corpus", &["--leader-elect=false"]);
    controller.ready();

    let cases = cases_as_of_now();
    // An ExternalSecret's last refresh gets too old after a while. So those cases run in small batches, each with new times.
    let expiring = cases.partition_point(|case| case.facts.external_secret.is_some());
    let batches = (0..expiring).step_by(AT_ONCE).map(|first| first..expiring.min(first + AT_ONCE));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let wrong = runtime.block_on(async {
        let run = CorpusRun { client: admin_client(cluster).await };
        let mut wrong: Vec<String> = Vec::new();
        for batch in batches.chain(std::iter::once(expiring..cases.len())) {
            let cases = &cases_as_of_now()[batch];
            let applied = stream::iter(cases).map(|case| run.apply(case)).buffer_unordered(AT_ONCE);
            wrong.extend(applied.filter_map(std::future::ready).collect::<Vec<_>>().await);
            wrong.extend(run.until_all_are_as_expected(cases).await);
        }
        wrong
    });
    assert!(wrong.is_empty(), "{} cases:\n{}", wrong.len(), wrong.join("\n"));
    let log = controller.log();
    for case in &cases {
        assert!(
            !case.recognisable_values().iter().any(|value| log.contains(value)),
            "{}: in the log",
            case.name
        );
    }
    assert_eq!(controller.stop(), Some(0));
}

/// The controller's cases, first those with an ExternalSecret.
fn cases_as_of_now() -> Vec<Case> {
    let mut cases = Case::all(Some(covenant::process::clock::now()));
    cases.retain(|case| case.is_for(Place::Controller));
    cases.sort_by_key(|case| case.facts.external_secret.is_none());
    cases
}

struct CorpusRun {
    client: Client,
}

impl CorpusRun {
    fn api(&self, namespace: &str, manifest: &Value) -> Api<DynamicObject> {
        let kind = manifest["kind"].as_str().unwrap();
        let api_version = manifest["apiVersion"].as_str().unwrap();
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let resource = ApiResource {
            group: group.to_owned(),
            version: version.to_owned(),
            api_version: api_version.to_owned(),
            kind: kind.to_owned(),
            plural: format!("{}s", kind.to_lowercase()),
        };
        match namespace {
            "" => Api::all_with(self.client.clone(), &resource),
            namespace => Api::namespaced_with(self.client.clone(), namespace, &resource),
        }
    }

    /// Creates an object with its status, and leaves it terminating if it has a deletionTimestamp.
    async fn create(&self, namespace: &str, manifest: &Value) -> Result<DynamicObject, kube::Error> {
        let mut manifest = manifest.clone();
        let terminating = manifest["metadata"]["deletionTimestamp"].is_string();
        let status = manifest.as_object_mut().unwrap().remove("status");
        if let Some(metadata) = manifest["metadata"].as_object_mut() {
            for field in ["deletionTimestamp", "uid", "generation"] {
                metadata.remove(field);
            }
            if terminating {
                metadata.insert("finalizers".to_owned(), json!(["corpus.example.com/hold"]));
            }
        }
        let api = self.api(namespace, &manifest);
        let mut created =
            api.create(&PostParams::default(), &serde_json::from_value(manifest).unwrap()).await?;
        if let Some(status) = status {
            let patch = Patch::Merge(json!({"status": status}));
            created = api.patch_status(&created.name_any(), &PatchParams::default(), &patch).await?;
        }
        if terminating {
            api.delete(&created.name_any(), &DeleteParams::default()).await?;
        }
        Ok(created)
    }

    /// Creates a test case's objects, the contract last. Returns an error message if the API server does not accept or
    /// reject the contract as the case expects.
    async fn apply(&self, case: &Case) -> Option<String> {
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": case.name}});
        self.create("", &namespace).await.unwrap();
        let create = async |manifest: &Value| {
            self.create(&case.name, manifest).await.unwrap_or_else(|error| panic!("{}: {error}", case.name))
        };
        let mut uid = None;
        if let Some(manifest) = case.facts.external_secret.as_ref().and_then(Given::manifest) {
            let written = manifest["metadata"]["uid"].as_str().map(str::to_owned);
            uid = written.zip(create(manifest).await.uid());
        }
        if let Some(manifest) = case.facts.secret.as_ref().and_then(Given::manifest) {
            let mut manifest = manifest.clone();
            for owner in manifest["metadata"]["ownerReferences"].as_array_mut().into_iter().flatten() {
                if let Some((written, real)) = &uid
                    && owner["uid"] == *written
                {
                    owner["uid"] = json!(real);
                }
            }
            create(&manifest).await;
        }
        for manifest in case.facts.workloads.iter().filter_map(Given::manifest) {
            create(&complete(manifest)).await;
        }
        match (self.create(&case.name, &case.object).await, case.stored) {
            (Ok(_), true) => None,
            (Ok(_), false) => Some(format!("{}: is stored", case.name)),
            (Err(kube::Error::Api(status)), false) => schema_error_mismatch(case, &status),
            (Err(error), _) => Some(format!("{}: is not stored: {error}", case.name)),
        }
    }

    /// Waits until the contract of every accepted case has its expected status. On timeout, returns the mismatches.
    async fn until_all_are_as_expected(&self, cases: &[Case]) -> Vec<String> {
        let end = Instant::now() + PATIENCE;
        let any = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract"});
        let api = self.api("", &any);
        loop {
            let found = api.list(&kube::api::ListParams::default()).await.unwrap();
            let wrong: Vec<String> = cases
                .iter()
                .filter(|case| case.stored)
                .filter_map(|case| {
                    let is_it = |object: &&DynamicObject| object.namespace().as_deref() == Some(&case.name);
                    let Some(object) = found.iter().find(is_it) else {
                        return Some(format!("{}: is gone", case.name));
                    };
                    differences(case, object)
                })
                .collect();
            if wrong.is_empty() || Instant::now() >= end {
                return wrong;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
}

fn differences(case: &Case, object: &DynamicObject) -> Option<String> {
    let status = &object.data["status"];
    let expected = case.expected(false);
    let mut differences = Outcome::of_status(status).differences(&expected.clone().cut_as_in_a_status());
    for (field, count) in [
        ("missingKeyCount", expected.missing_keys.len()),
        ("violationCount", expected.violations.len()),
        ("workloadFindingCount", expected.workload_findings.len()),
    ] {
        if status[field] != count {
            differences.push(format!("{field} is {}, expected {count}", status[field]));
        }
    }
    let text = status.to_string();
    if case.recognisable_values().iter().any(|value| text.contains(value)) {
        differences.push("a value of the Secret is in the status".to_owned());
    }
    if status["observedGeneration"] != json!(object.metadata.generation) {
        differences.push(format!("observedGeneration is {}", status["observedGeneration"]));
    }
    (!differences.is_empty()).then(|| format!("{}:\n  {}", case.name, differences.join("\n  ")))
}

/// Compares the API server's validation errors with those that the case expects from the CRD schema. Returns a message if
/// they differ.
fn schema_error_mismatch(case: &Case, status: &Status) -> Option<String> {
    let causes: Vec<(String, String)> = status
        .details
        .iter()
        .flat_map(|details| &details.causes)
        .map(|cause| (cause.field.clone(), cause.message.clone()))
        .collect();
    let held = case.expect.faults.iter().filter(|fault| is_enforced_by_schema(&fault.rule));
    let wanted: Vec<_> =
        held.map(|fault| (fault.field.clone(), schema_message(&fault.message).to_owned())).collect();
    let missing: Vec<_> = wanted.iter().filter(|fault| !causes.contains(fault)).collect();
    let more: Vec<_> =
        causes.iter().filter(|cause| cause.0.starts_with("spec.") && !wanted.contains(cause)).collect();
    let differs = wanted.is_empty() || !missing.is_empty() || !more.is_empty();
    differs.then(|| format!("{}: not said: {missing:#?}; said: {causes:#?}", case.name))
}

/// Returns the API server's version of a message. Unlike Covenant, it does not list the values that a missing field may have.
fn schema_message(message: &str) -> &str {
    if message.starts_with("Required value: supported values: ") { "Required value" } else { message }
}

fn is_enforced_by_schema(rule: &str) -> bool {
    use covenant::rules::id::{Layer, RuleId};
    let of_contract = |id: &RuleId| id.identifier(covenant::api::Kind::SecretContract) == rule;
    RuleId::ALL.iter().find(|id| of_contract(id)).is_some_and(|id| id.layers().contains(&Layer::Schema))
}

/// Fills in the fields that the API server requires of a workload, but that test cases omit because Covenant ignores them.
fn complete(manifest: &Value) -> Value {
    let mut workload = manifest.clone();
    let labels = json!({"app": "corpus"});
    let mut spec = &mut workload["spec"];
    if manifest["kind"] == "CronJob" {
        spec["schedule"] = json!("@yearly");
        spec = &mut spec["jobTemplate"]["spec"];
    }
    if manifest["apiVersion"] == "batch/v1" {
        spec["suspend"] = json!(true);
        spec["template"]["spec"]["restartPolicy"] = json!("Never");
    } else {
        spec["selector"] = json!({"matchLabels": labels});
        spec["template"]["metadata"] = json!({"labels": labels});
    }
    if manifest["kind"] == "StatefulSet" {
        spec["serviceName"] = json!("corpus");
    }
    if manifest["kind"] == "StatefulSet" || manifest["kind"] == "Deployment" {
        spec["replicas"] = json!(0);
    }
    let pod = &mut spec["template"]["spec"];
    for list in ["containers", "initContainers"] {
        for container in pod[list].as_array_mut().into_iter().flatten() {
            container["image"] = json!("example.com/image");
        }
    }
    workload
}
