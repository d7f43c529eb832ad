//! Tests the emergency procedure "Let writes through when the webhook is down" by running its commands from
//! docs/troubleshoot/installation.md.

use std::path::Path;
use std::time::Duration;

use harness::certificates::CertificateSetup;
use harness::installation::shipped;
use harness::{Finished as _, wait_until};
use serde_json::{Value, json};

/// Extracts the commands of the emergency procedure from docs/troubleshoot/installation.md.
fn commands() -> Vec<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/troubleshoot/installation.md");
    let text = std::fs::read_to_string(path).unwrap();
    let (_, section) = text.split_once("\n## Let writes through when the webhook is down\n").unwrap();
    let (_, block) = section.split_once("```sh\n").unwrap();
    block.split("```").next().unwrap().lines().map(str::to_owned).collect()
}

/// Runs one `kubectl` command line from the documentation. Panics if it fails.
fn run(setup: &CertificateSetup, command: &str) -> String {
    let words: Vec<&str> = command.split_whitespace().collect();
    let ["kubectl", arguments @ ..] = words.as_slice() else { panic!("no command of kubectl: {command}") };
    setup.cluster.kubectl(arguments).success()
}

/// Returns the webhook configuration of the self-managed overlay, with the port of this test's webhook.
fn overlay_configuration(setup: &CertificateSetup) -> String {
    let built = setup.cluster.kubectl(&["kustomize", &shipped("overlays/self-managed")]).success();
    let objects = serde_saphyr::from_multiple::<Value>(&built).unwrap();
    let is_it = |object: &&Value| object["kind"] == "ValidatingWebhookConfiguration";
    let mut configuration = objects.iter().find(is_it).expect("the overlay holds it").clone();
    for entry in configuration["webhooks"].as_array_mut().unwrap() {
        entry["clientConfig"]["service"]["port"] = json!(setup.port);
    }
    configuration.to_string()
}

fn contract(name: &str) -> String {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": name, "namespace": "default"}, "spec": {"secretRef": {"name": "s"}}})
    .to_string()
}

/// Asserts that the emergency procedure unblocks writes while the webhook is down, and that the controller does not undo it.
/// Then asserts that applying the overlay again restores validation.
#[test]
#[ignore = "slow"]
fn emergency_recipe_unblocks_writes_and_can_be_undone() {
    let setup = &CertificateSetup::with_registered_webhook();
    setup.start_controller(&["--certificates=self-managed", "--leader-elect=false"]);
    setup.until_strict();
    setup.kill("webhook");
    // The API server enforces the new `failurePolicy` a moment after it has stored it.
    wait_until("writes are blocked", || setup.create_faulty().stderr.contains("failed calling webhook"));
    let apply = |name: &str| setup.cluster.kubectl_with_input(&["apply", "-f", "-"], &contract(name));
    let stderr = apply("emergency").failure();
    assert!(stderr.contains("failed calling webhook"), "{stderr}");

    for command in commands() {
        run(setup, &command);
    }
    wait_until("a new contract passes", || apply("emergency").is_success());
    setup
        .cluster
        .kubectl(&[
            "patch",
            "sctr",
            "emergency",
            "--type=merge",
            "-p",
            "{\"spec\":{\"secretRef\":{\"name\":\"t\"}}}",
        ])
        .success();
    setup.cluster.kubectl(&["delete", "sctr", "emergency"]).success();
    // The running controller must not recreate the deleted webhook configuration.
    std::thread::sleep(Duration::from_secs(6));
    setup.cluster.kubectl(&["get", "validatingwebhookconfiguration", "covenant"]).failure();
    wait_until("the controller says so", || {
        let log = setup.log("controller");
        log.contains("ValidatingWebhookConfiguration \\\"covenant\\\" does not exist")
    });

    // Re-applying the configuration must not block writes while the webhook is still down.
    setup.cluster.kubectl_with_input(&["apply", "-f", "-"], &overlay_configuration(setup)).success();
    wait_until("the bundle is back", || setup.entries().iter().all(|(bundle, _)| !bundle.is_empty()));
    apply("emergency").success();
    assert!(!setup.is_strict(), "failurePolicy must stay Ignore until the webhook answers");
    setup.start_webhook(&[]);
    setup.until_strict();
    setup.create_faulty().failure();
    setup.cluster.kubectl(&["delete", "sctr", "emergency"]).success();
    setup.kill("webhook");
    setup.kill("controller");
    setup.cluster.kubectl(&["delete", "validatingwebhookconfiguration", "covenant"]).success();
}
