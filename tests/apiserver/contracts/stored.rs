//! An invalid contract can be stored if the webhook was down or another CRD version allowed it. The controller must report
//! the error in that contract's status, and keep reconciling the other contracts.

use harness::contracts::{contract, secret, simple, until};
use harness::controller::Controller;
use harness::{Finished as _, cluster, wait_until};
use serde_json::{Value, json};

/// The invalid contracts. Each has a name, a spec, and the expected Ready condition: status, reason and part of the message.
fn cases() -> Vec<(&'static str, Value, [&'static str; 3])> {
    let spec = |more: Value| {
        let mut spec = json!({"secretRef": {"name": "web"}});
        for (field, value) in more.as_object().unwrap() {
            spec[field] = value.clone();
        }
        spec
    };
    let keys: Vec<Value> = (0..10_000).map(|number| json!({"name": format!("K{number}")})).collect();
    let workloads: Vec<Value> = (0..2_000)
        .map(|number| json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": format!("web-{number}")}))
        .collect();
    let invalid = |text: &'static str| ["False", "InvalidSpec", text];
    let later = |text: &'static str| ["Unknown", "NotSupported", text];
    vec![
        (
            "pattern",
            spec(json!({"requiredKeys": [{"name": "A", "pattern": "a("}]})),
            invalid("spec.requiredKeys[0].pattern"),
        ),
        (
            "format",
            spec(json!({"requiredKeys": [{"name": "A", "format": "XML"}]})),
            later("spec.requiredKeys[0].format"),
        ),
        ("mode", spec(json!({"injection": {"mode": "Sidecar"}})), later("spec.injection.mode")),
        (
            "workload-kind",
            spec(json!({"workloadRefs": [{"apiVersion": "apps/v1", "kind": "Rollout", "name": "web"}]})),
            later("spec.workloadRefs[0].kind"),
        ),
        ("days", spec(json!({"rotation": {"maxAge": "30d"}})), invalid("spec.rotation.maxAge")),
        ("many-keys", spec(json!({"requiredKeys": keys})), invalid("spec.requiredKeys: Too many: 10000")),
        (
            "many-workloads",
            spec(json!({"workloadRefs": workloads})),
            invalid("spec.workloadRefs: Too many: 2000"),
        ),
        ("types", json!({"secretRef": "web", "requiredKeys": {"name": "A"}}), invalid("spec.secretRef")),
        ("no-secret", json!({"requiredKeys": [null, 5, "A"]}), invalid("spec.secretRef")),
        ("text", json!("web"), invalid("spec")),
        ("nothing", Value::Null, invalid("spec")),
        (
            "both",
            spec(json!({"requiredKeys": [{"name": "A", "format": "XML", "minLength": 5, "maxLength": 3}]})),
            invalid("spec.requiredKeys[0].maxLength"),
        ),
        ("deep", spec(json!({"unknown": deep(90)})), invalid("spec.unknown")),
    ]
}

fn deep(levels: usize) -> Value {
    (0..levels).fold(json!(1), |inner, _| json!([inner]))
}

#[test]
#[ignore = "slow"]
fn invalid_stored_contracts_are_reported_and_do_not_block_others() {
    let cluster = cluster();
    let run = |arguments: &[&str], input: Option<&str>| {
        cluster.kubectl_with_input(arguments, input.unwrap_or_default()).success()
    };
    let open = |properties| json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": properties});
    // Keep `spec.injection.mode` in the permissive schema, because the CRD lists it in `selectableFields`.
    let injection = open(json!({"mode": {"type": "string"}}));
    let spec = json!({"x-kubernetes-preserve-unknown-fields": true, "properties": {"injection": injection}});
    let loose = json!([{"op": "replace", "path": "/spec/versions/0/schema/openAPIV3Schema",
        "value": open(json!({"spec": spec, "status": open(json!({}))}))}]);
    let definition = "secretcontracts.secrets.codepop.tech";
    let strict = cluster.get("crd", "", definition);
    run(&["patch", "crd", definition, "--type=json", "-p", &loose.to_string()], None);

    let object = |text: String| serde_json::from_str::<Value>(&text).unwrap();
    let mut items = vec![object(secret("default", "web", &json!({"PASSWORD": "long enough"})))];
    items.extend(cases().iter().map(|(name, spec, _)| object(contract("default", name, spec))));
    items.push(object(contract("default", "good", &simple("web"))));
    let all = json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string();
    // The API server uses the old schema until it has loaded the permissive one. It would store `deep` without its unknown
    // field.
    let probe = object(contract("default", "probe", &json!({"secretRef": {"name": "web"}, "unknown": 1})));
    wait_until("the loose definition is in force", || cluster.dry_run(&probe).body["spec"]["unknown"] == 1);
    run(&["create", "--validate=false", "-f", "-"], Some(&all));
    let controller =
        Controller::start_with(cluster, cluster.kubeconfig(), "stored", &["--leader-elect=false"]);
    controller.ready();
    let expect = |name: &str, [status, reason, text]: [&str; 3]| {
        let found = until(&["sctr", "default", name], "Ready", status, reason);
        let conditions = found["status"]["conditions"].as_array().unwrap();
        let ready = conditions.iter().find(|condition| condition["type"] == "Ready").unwrap();
        assert!(ready["message"].as_str().unwrap().contains(text), "{name}: {ready}");
    };
    expect("good", ["True", "ContractSatisfied", "satisfied"]);
    for (name, _, expected) in cases() {
        expect(name, expected);
    }
    // With the strict CRD restored, a fixed contract becomes Ready.
    let schema = &strict["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
    let back = json!([{"op": "replace", "path": "/spec/versions/0/schema/openAPIV3Schema", "value": schema}]);
    run(&["patch", "crd", definition, "--type=json", "-p", &back.to_string()], None);
    let fixed = contract("default", "pattern", &simple("web"));
    wait_until("a contract is mended", || {
        let output = cluster.kubectl_with_input(&["replace", "-f", "-"], &fixed);
        output.stderr.is_empty()
    });
    expect("pattern", ["True", "ContractSatisfied", "satisfied"]);
    assert_eq!(controller.stop(), Some(0));
}
