//! When another tool manages the certificate and `caBundle`, the controller still manages `failurePolicy`.

use harness::Finished as _;
use harness::certificates::tls::{authority, good};
use harness::certificates::{CertificateSetup, entries};
use serde_json::{Value, json};

#[test]
#[ignore = "slow"]
fn external_bundle_is_kept_and_canary_sets_failure_policy() {
    let setup = CertificateSetup::new();
    setup.apply_configuration();
    setup.start_controller(&["--leader-elect=false"]);
    assert!(!setup.is_strict(), "failurePolicy must stay Ignore until the webhook answers");

    // Set `caBundle` the way cert-manager's CA injector would.
    let ours = authority();
    let bundle = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, ours.cert_pem());
    let edit: Vec<Value> = (0..3)
        .map(|at| json!({"op": "add", "path": format!("/webhooks/{at}/clientConfig/caBundle"), "value": bundle}))
        .collect();
    let edit = Value::from(edit).to_string();
    let patch = ["patch", "validatingwebhookconfiguration", "covenant", "--type=json", "-p", &edit];
    setup.cluster.kubectl(&[&patch[..], &["--field-manager=injector"]].concat()).success();
    setup.put_pair(&good(&ours));
    setup.start_webhook(&[]);
    setup.until_strict();
    setup.create_faulty().failure();

    let configuration = setup.cluster.kubectl(&[
        "get",
        "validatingwebhookconfiguration",
        "covenant",
        "-o",
        "json",
        "--show-managed-fields",
    ]);
    let configuration: Value = serde_json::from_str(&configuration.success()).unwrap();
    let managers = configuration["metadata"]["managedFields"].as_array().unwrap();
    let mine = managers.iter().find(|manager| manager["manager"] == "covenant-controller").unwrap();
    let fields = mine["fieldsV1"].to_string();
    assert!(fields.contains("f:failurePolicy"), "{fields}");
    assert!(!fields.contains("f:caBundle"), "{fields}");
    assert!(entries(&configuration).iter().all(|(found, _)| *found == ours.cert_pem()));

    // Clear a `caBundle` and change a `failurePolicy`. The controller must revert only the policy.
    let edit = json!([{"op": "replace", "path": "/webhooks/2/clientConfig/caBundle", "value": ""},
        {"op": "replace", "path": "/webhooks/1/failurePolicy", "value": "Ignore"}]);
    let edit = edit.to_string();
    setup
        .cluster
        .kubectl(&["patch", "validatingwebhookconfiguration", "covenant", "--type=json", "-p", &edit])
        .success();
    setup.until_strict();
    assert_eq!(setup.entries()[2].0, "");
}
