//! Tests how a real API server calls a webhook and handles its responses. Covenant's webhook relies on this behaviour, so it
//! is checked on each Kubernetes version under test.

use std::time::Duration;

use harness::probe::{Probe, Reply};
use harness::{Finished as _, cluster, namespace, wait_until};
use hyper::Version;
use serde_json::{Value, json};

/// How the webhook configuration addresses the test webhook.
enum Target {
    /// A `url` with this host.
    Url(&'static str),
    /// An ExternalName Service for localhost.
    Service,
}

/// A scripted test webhook, registered for ConfigMap creations in its own namespace.
struct TestWebhook {
    probe: Probe,
    namespace: String,
}

impl TestWebhook {
    fn new(
        prefix: &str,
        target: Target,
        script: impl Fn(&Value, usize) -> Reply + Send + Sync + 'static,
    ) -> Self {
        let namespace = namespace(prefix);
        let service_name = format!("probe.{namespace}.svc");
        let probe = Probe::start(&["localhost", &service_name], script);
        let port = probe.address.port();
        let mut client_config = match target {
            Target::Url(host) => json!({"url": format!("https://{host}:{port}/probe")}),
            Target::Service => {
                let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "probe", "namespace": namespace},
                    "spec": {"type": "ExternalName", "externalName": "localhost"}});
                cluster().create(&service);
                json!({"service": {"namespace": namespace, "name": "probe", "port": port, "path": "/probe"}})
            }
        };
        let bundle = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, &probe.ca_pem);
        client_config["caBundle"] = json!(bundle);
        let configuration = json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
            "metadata": {"name": namespace}, "webhooks": [{
                "name": "probe.covenant.test", "clientConfig": client_config, "failurePolicy": "Fail", "timeoutSeconds": 5,
                "sideEffects": "None", "admissionReviewVersions": ["v1"], "matchPolicy": "Equivalent",
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE"]}]}]});
        cluster().create(&configuration);
        let webhook = Self { probe, namespace };
        // The API server picks up a new configuration asynchronously.
        wait_until("the webhook is asked", || {
            webhook.create("first-of-all");
            !webhook.probe.calls().is_empty()
        });
        webhook
    }

    fn create(&self, name: &str) -> covenant::controlplane::Output {
        let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": self.namespace}});
        cluster().kubectl_with_input(&["create", "--dry-run=server", "-f", "-"], &object.to_string())
    }

    /// The admission requests that the test webhook received for the ConfigMap `name`.
    fn calls(&self, name: &str) -> Vec<harness::probe::Call> {
        self.probe.calls().into_iter().filter(|call| call.review["request"]["name"] == *name).collect()
    }
}

fn named(review: &Value) -> &str {
    review["request"]["name"].as_str().unwrap_or_default()
}

#[test]
#[ignore = "slow"]
fn service_is_called_over_http1_with_its_dns_name() {
    let webhook = TestWebhook::new("facts-service", Target::Service, |_, _| Reply::allow());
    webhook.create("one").success();
    let call = webhook.calls("one").remove(0);
    let name = format!("probe.{}.svc", webhook.namespace);
    assert_eq!(call.version, Version::HTTP_11);
    assert_eq!(call.server_name.as_deref(), Some(name.as_str()));
    assert!(call.host.starts_with(&name), "{}", call.host);
    assert!(call.user_agent.starts_with("kube-apiserver-admission"), "{}", call.user_agent);
    assert_eq!(call.target, "/probe?timeout=5s");
    assert_eq!(call.review["request"]["dryRun"], json!(true));
}

#[test]
#[ignore = "slow"]
fn loopback_url_is_called_over_http1_without_sni() {
    let webhook = TestWebhook::new("facts-loopback", Target::Url("127.0.0.1"), |_, _| Reply::allow());
    webhook.create("one").success();
    let call = webhook.calls("one").remove(0);
    assert_eq!(call.version, Version::HTTP_11);
    assert_eq!(call.server_name, None);
}

#[test]
#[ignore = "slow"]
fn denial_with_causes_is_printed_like_a_built_in_error() {
    let webhook = TestWebhook::new("facts-refusal", Target::Service, |review, _| {
        let name = named(review);
        Reply::review(
            json!({"allowed": false, "status": {"status": "Failure", "code": 422, "reason": "Invalid",
            "message": format!("Probe.covenant.test \"{name}\" is invalid: [spec.a: Required value, spec.b: Invalid value: 1: must be 2]"),
            "details": {"group": "covenant.test", "kind": "Probe", "name": name, "causes": [
                {"reason": "FieldValueRequired", "message": "Required value", "field": "spec.a"},
                {"reason": "FieldValueInvalid", "message": "Invalid value: 1: must be 2", "field": "spec.b"}]}}}),
        )
    });

    assert_eq!(
        webhook.create("web").failure(),
        "The Probe \"web\" is invalid: \n* spec.a: Required value\n* spec.b: Invalid value: 1: must be 2\n"
    );

    let two = ["one", "two"].map(|name| {
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": webhook.namespace}}).to_string()
    });
    let both =
        cluster().kubectl_with_input(&["create", "--dry-run=server", "-f", "-"], &two.join("\n")).failure();
    for name in ["one", "two"] {
        let message = format!(
            "Probe.covenant.test \"{name}\" is invalid: [spec.a: Required value, spec.b: Invalid value: 1: must be 2]"
        );
        assert!(both.contains(&message), "{both}");
    }
}

#[test]
#[ignore = "slow"]
fn a_refusal_without_a_code_becomes_a_bad_request() {
    let webhook = TestWebhook::new("facts-nocode", Target::Service, |_, _| {
        Reply::review(json!({"allowed": false, "status": {"message": "words"}}))
    });
    let printed = webhook.create("one").failure();
    assert!(printed.contains("denied the request: words"), "{printed}");
    assert!(!printed.contains("is invalid"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn response_with_wrong_uid_fails_the_call() {
    let webhook = TestWebhook::new("facts-uid", Target::Service, |_, _| {
        Reply::review(json!({"uid": "", "allowed": false}))
    });
    let printed = webhook.create("one").failure();
    assert!(printed.contains("expected response.uid="), "{printed}");
}

#[test]
#[ignore = "slow"]
fn too_many_requests_with_retry_after_is_tried_again() {
    let webhook = TestWebhook::new("facts-retry", Target::Service, |review, _| {
        static TRIES: std::sync::atomic::AtomicUsize = std::sync::atomic::AtomicUsize::new(0);
        match named(review) {
            "again" if TRIES.fetch_add(1, std::sync::atomic::Ordering::Relaxed) < 2 => {
                Reply::http(429, &[("retry-after", "1")], "later")
            }
            "once" => Reply::http(429, &[("retry-after", "soon")], "later"),
            "down" => Reply::http(503, &[], "later"),
            _ => Reply::allow(),
        }
    });

    webhook.create("again").success();
    assert_eq!(webhook.calls("again").len(), 3);

    webhook.create("once").failure();
    assert_eq!(webhook.calls("once").len(), 1, "only an integer is a Retry-After");

    let printed = webhook.create("down").failure();
    assert_eq!(webhook.calls("down").len(), 1);
    assert!(!printed.contains("later"), "the body of a 503 is lost: {printed}");
}

#[test]
#[ignore = "slow"]
fn a_slow_answer_ends_with_the_timeout() {
    let webhook = TestWebhook::new("facts-slow", Target::Service, |review, _| {
        let delay = if named(review) == "slow" { Duration::from_secs(8) } else { Duration::ZERO };
        Reply { delay, ..Reply::allow() }
    });
    let printed = webhook.create("slow").failure();
    assert!(printed.contains("context deadline exceeded"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn warnings_are_cut_and_dropped_beyond_their_limits() {
    let webhook = TestWebhook::new("facts-warnings", Target::Service, |review, _| {
        let warnings: Vec<String> = match named(review) {
            "many" => (0..40).map(|number| format!("{number:050}")).collect(),
            "long" => (0..3).map(|number| format!("{number}{}", "x".repeat(2_000))).collect(),
            "flood" => (0..20).map(|number| format!("{number:0250}")).collect(),
            "control" => vec!["a\nb".to_owned(), "kept".to_owned(), "kept".to_owned()],
            _ => Vec::new(),
        };
        Reply::review(json!({"allowed": true, "warnings": warnings}))
    });

    let warnings = |name: &str| -> Vec<String> {
        let output = webhook.create(name);
        assert!(output.is_success(), "{output:?}");
        output.stderr.lines().filter_map(|line| Some(line.strip_prefix("Warning: ")?.to_owned())).collect()
    };

    assert_eq!(warnings("many").len(), 40);
    let long = warnings("long");
    assert_eq!(long.len(), 3);
    assert!(long.iter().all(|line| line.len() <= 256), "{long:?}");

    let flood = warnings("flood");
    assert!(!flood.is_empty(), "every warning was dropped");
    assert!(flood.len() < 20, "no warning was dropped: {flood:?}");
    assert_eq!(
        warnings("control"),
        ["kept"],
        "a control character loses the warning, a repetition is shown once"
    );
}

#[test]
#[ignore = "slow"]
fn create_only_webhook_is_not_called_on_delete() {
    let webhook = TestWebhook::new("facts-scope", Target::Service, |_, _| Reply::allow());
    let namespace = webhook.namespace.clone();
    cluster().kubectl(&["create", "-n", &namespace, "configmap", "real"]).success();
    // Count only the calls for this name, because kube-controller-manager also creates a ConfigMap in every new namespace.
    assert_eq!(webhook.calls("real").len(), 1);
    cluster().kubectl(&["delete", "-n", &namespace, "configmap", "real"]).success();
    assert_eq!(webhook.calls("real").len(), 1);
}
