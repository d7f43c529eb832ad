//! Tests that a contract's status tracks changes to its Secret, without unnecessary writes.

use std::cell::Cell;

use covenant::process::clock;
use harness::contracts::{
    apply, before_a_deadline, condition, contract, get, secret, simple, status_writes, until,
};
use harness::controller::Controller;
use harness::{ClusterGuard, Finished as _, cluster, eventually, namespace, wait_until};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

#[test]
fn conditions_follow_a_secret_that_is_made_changed_and_deleted() {
    let namespace = &namespace("follow");
    let controller = Controller::ready_in(namespace);
    apply(&contract(namespace, "web", &simple("web")));
    let object = ["secretcontract", namespace.as_str(), "web"];
    let found = until(&object, "SecretExists", "False", "SecretNotFound");
    assert_eq!(condition(&found, "KeysValid"), Some(("Unknown".into(), "SecretNotFound".into())));
    assert_eq!(condition(&found, "Ready"), Some(("False".into(), "SecretNotFound".into())));
    assert_eq!(found["status"]["conditions"].as_array().unwrap().len(), 6);
    assert!(found["status"]["observedSecret"].is_null());

    apply(&secret(namespace, "web", &json!({"PASSWORD": "short"})));
    let found = until(&object, "KeysValid", "False", "KeysInvalid");
    let violation = &found["status"]["violations"][0];
    assert_eq!((&violation["key"], &violation["rule"]), (&json!("PASSWORD"), &json!("minLength")));
    assert_eq!(found["status"]["violationCount"], 1);

    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    let found = until(&object, "Ready", "True", "ContractSatisfied");
    let stored = get(&["secret", namespace, "web"]);
    for field in ["uid", "resourceVersion"] {
        assert_eq!(found["status"]["observedSecret"][field], stored["metadata"][field], "{field}");
    }
    eventually("an Event tells that it is ready", || {
        let events = get(&["events", namespace, ""]);
        let reported =
            events["items"].as_array()?.iter().find(|event| event["reason"] == "ContractSatisfied")?;
        (reported["type"] == "Normal").then_some(())
    });

    cluster().kubectl(&["delete", "secret", "web", "-n", namespace]).success();
    until(&object, "SecretExists", "False", "SecretNotFound");
    cluster().kubectl(&["delete", "secretcontract", "web", "-n", namespace]).success();
    wait_until("the contract is no longer counted", || {
        controller.metric("covenant_contracts{ready=\"False\"}") == 0.0
    });
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn replacing_an_immutable_secret_emits_an_event() {
    let namespace = &namespace("replaced");
    let controller = Controller::ready_in(namespace);
    apply(&contract(namespace, "web", &simple("web")));
    let object = ["secretcontract", namespace.as_str(), "web"];

    let reported = || {
        let events = get(&["events", namespace, ""]);
        let events = events["items"].as_array().unwrap();
        let of_it = events.iter().filter(|event| event["reason"] == "ImmutableSecretReplaced");
        of_it.map(|event| event["series"]["count"].as_u64().unwrap_or(1)).sum::<u64>()
    };
    let make = |immutable: bool| {
        let mut made: Value =
            serde_json::from_str(&secret(namespace, "web", &json!({"PASSWORD": "long enough"}))).unwrap();
        made["immutable"] = json!(immutable);
        apply(&made.to_string());
        until(&object, "Ready", "True", "ContractSatisfied");
    };

    // Each round creates the Secret and deletes it again. Creating it causes an ImmutableSecretReplaced Event only if the
    // previous round's Secret was immutable. `expected` is the total number of these Events.
    for (immutable, expected) in [(false, 0), (true, 0), (true, 1), (false, 2)] {
        make(immutable);
        wait_until("the Event ImmutableSecretReplaced", || reported() >= expected);
        cluster().kubectl(&["delete", "secret", "web", "-n", namespace]).success();
        until(&object, "SecretExists", "False", "SecretNotFound");
    }

    assert_eq!(reported(), 2, "replacing a mutable Secret must cause no Event");
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn second_reconcile_and_restart_write_nothing() {
    let namespace = &namespace("restart");
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    let names: Vec<String> = (0..10).map(|number| format!("web-{number}")).collect();
    for name in &names {
        apply(&contract(namespace, name, &simple("web")));
    }
    let controller = Controller::alone(namespace);
    let versions = || -> Vec<Value> {
        let list = get(&["secretcontracts", namespace, ""]);
        list["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|item| item["metadata"]["resourceVersion"].clone())
            .collect()
    };
    for name in &names {
        until(&["secretcontract", namespace, name], "Ready", "True", "ContractSatisfied");
    }
    let before = versions();
    assert_eq!(controller.stop(), Some(0));

    let controller = Controller::alone(namespace);
    // Wait for ten reconciles, one per contract. The count can be higher, because two different watches enqueue each
    // contract at startup.
    wait_until("every contract was looked at again", || controller.passes() >= 10.0);
    // Make changes that do not affect any contract's result. They must not cause status writes.
    let passes = controller.passes();
    cluster().kubectl(&["label", "secretcontracts", "--all", "-n", namespace, "team=a"]).success();
    cluster().kubectl(&["label", "secretcontracts", "--all", "-n", namespace, "team-"]).success();
    cluster().kubectl(&["create", "secret", "generic", "other", "-n", namespace]).success();
    let after = versions();
    // A write that waits for the rate limit would come within this time.
    std::thread::sleep(std::time::Duration::from_secs(2));
    assert_ne!(before, after, "the test's labels must change the resource versions");
    let writes = status_writes(namespace);
    assert_eq!(
        writes.len(),
        10,
        "one write each: {:?}",
        writes.iter().map(|write| &write.request_uri).collect::<Vec<_>>()
    );
    let settled = controller.passes();
    assert!(settled - passes <= 10.0, "a label or an unrelated Secret has caused reconciles");
    assert_eq!(versions(), after);
    assert_eq!(controller.stop(), Some(0));
    assert_eq!(status_writes(namespace).len(), 10);
}

#[test]
#[ignore = "slow"]
fn invalid_contract_is_reported_and_does_not_block_others() {
    let namespace = &namespace("faulty");
    let controller = Controller::ready_in(namespace);
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    let faulty = json!({
        "secretRef": {"name": "web"},
        "requiredKeys": [
            {"name": "A", "envName": "1A"}, {"name": "B", "pattern": "("}, {"name": "C", "minLength": 5, "maxLength": 3}
        ],
        "policy": {"requireRotationPolicy": true}
    });
    apply(&contract(namespace, "faulty", &faulty));
    apply(&contract(namespace, "good", &simple("web")));
    until(&["secretcontract", namespace, "good"], "Ready", "True", "ContractSatisfied");
    let object = ["secretcontract", namespace.as_str(), "faulty"];
    let found = until(&object, "Ready", "False", "InvalidSpec");
    assert_eq!(condition(&found, "KeysValid"), Some(("Unknown".into(), "InvalidSpec".into())));
    let conditions = found["status"]["conditions"].as_array().unwrap();
    let message = conditions.iter().find(|condition| condition["type"] == "Ready").unwrap()["message"]
        .as_str()
        .unwrap();
    for field in [
        "spec.requiredKeys[0].envName: Invalid value: \"1A\"",
        "spec.requiredKeys[1].pattern: Invalid value: \"(\"",
        "spec.requiredKeys[2].maxLength: Invalid value: 3",
        "spec.rotation.maxAge: Required value",
    ] {
        assert!(message.contains(field), "{field} is not in {message}");
    }

    // Changing the Secret must not update the invalid contract's status. Only fixing its spec does.
    let version = found["metadata"]["resourceVersion"].clone();
    apply(&secret(namespace, "web", &json!({"PASSWORD": "longer than before"})));
    let good = ["secretcontract", namespace.as_str(), "good"];
    let changed = get(&["secret", namespace, "web"])["metadata"]["resourceVersion"].clone();
    wait_until("the other contract follows", || {
        get(&good)["status"]["observedSecret"]["resourceVersion"] == changed
    });
    assert_eq!(get(&object)["metadata"]["resourceVersion"], version);
    apply(&contract(namespace, "faulty", &simple("web")));
    let found = until(&object, "Ready", "True", "ContractSatisfied");
    assert_eq!(found["status"]["observedGeneration"], 2);
    assert!(
        found["status"]["conditions"]
            .as_array()
            .unwrap()
            .iter()
            .all(|condition| condition["observedGeneration"] == 2)
    );
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn status_writes_are_rate_limited_and_converge() {
    let namespace = &namespace("toggle");
    let controller = Controller::ready_in(namespace);
    apply(&contract(namespace, "web", &simple("web")));
    let object = ["secretcontract", namespace.as_str(), "web"];

    for round in 0..20 {
        let value = if round % 2 == 0 { "bad" } else { "good enough" };
        apply(&secret(namespace, "web", &json!({"PASSWORD": value})));
        // The first changes each cause a write, right after the one before. The others come in a burst.
        if round < 3 {
            let ready = if value == "bad" { "False" } else { "True" };
            wait_until("the status follows the Secret", || {
                harness::lab::ready(&get(&object)).is_some_and(|(status, _)| status == ready)
            });
        }
    }
    until(&object, "Ready", "True", "ContractSatisfied");

    wait_until("the audit log has three writes", || status_writes(namespace).len() >= 3);
    let writes: Vec<Timestamp> = status_writes(namespace)
        .iter()
        .map(|write| write.request_received_timestamp.parse().unwrap())
        .collect();
    for pair in writes.windows(2) {
        let apart = pair[1].duration_since(pair[0]);
        // The controller waits one second between status writes. Allow 50 ms of tolerance.
        assert!(apart >= SignedDuration::from_millis(950), "two writes {apart} apart");
    }
    assert_eq!(controller.stop(), Some(0));
}

#[test]
fn forbidden_secret_makes_the_status_unknown() {
    let namespace = &namespace("denied");
    let account = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "limited", "namespace": "covenant-system"}});
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "limited"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "covenant-controller"},
        "subjects": [{"kind": "ServiceAccount", "name": "limited", "namespace": "covenant-system"}]
    });
    apply(&account.to_string());
    apply(&binding.to_string());

    let arguments = ["--leader-elect=false", "--watch-namespace", namespace.as_str()];
    let controller = Controller::start_as(cluster(), "limited", namespace, &arguments);
    apply(&secret(namespace, "web", &json!({"PASSWORD": "long enough"})));
    apply(&contract(namespace, "web", &simple("web")));

    let found = until(&["secretcontract", namespace, "web"], "Ready", "Unknown", "AccessDenied");
    assert_eq!(condition(&found, "SecretExists"), Some(("Unknown".into(), "AccessDenied".into())));

    // The status comes from a direct read, which can be refused before the watch of Secrets has tried to list them.
    let refused = format!("[-]secrets-{namespace} failed: cannot list secrets: ");
    let readiness = eventually(&refused, || {
        let response = controller.http("/readyz");
        response.body.contains(&refused).then_some(response)
    });
    assert_eq!(readiness.code, 503);
    assert!(readiness.body.contains(&format!("[+]secretcontracts-{namespace} ok")), "{}", readiness.body);
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn controller_waits_for_a_missing_crd() {
    let own = ClusterGuard::empty();
    let cluster = own.as_static();
    let kubeconfig = cluster.kubeconfig().to_owned();
    let controller = Controller::start_with(cluster, &kubeconfig, "early", &["--leader-elect=false"]);
    let reason = "secretcontracts failed: the API server does not serve secretcontracts; install the \
                  CustomResourceDefinitions of version ";
    wait_until("it says what is missing", || controller.http("/readyz").body.contains(reason));
    cluster.apply_folder("crds");
    cluster.wait_for_definitions();
    cluster.apply_text(&contract("default", "web", &simple("web")));
    cluster.wait_for("sctr", "default", "web", |found| condition(found, "SecretExists").is_some());
    controller.ready();
    assert_eq!(controller.stop(), Some(0));
}

#[test]
#[ignore = "slow"]
fn min_validity_fails_when_the_time_comes_although_nothing_changes() {
    let namespace = &namespace("min-validity");
    let controller = Controller::ready_in(namespace);
    let spec =
        json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "ca.crt", "minValidity": "1h"}]});
    apply(&contract(namespace, "web", &spec));
    let object = ["secretcontract", namespace.as_str(), "web"];

    let satisfied_until = Cell::new(Timestamp::MIN);
    let issue = |deadline: Timestamp| {
        // A certificate's times have no fractions of a second.
        satisfied_until.set(deadline - SignedDuration::from_secs(1));
        let mut parameters = rcgen::CertificateParams::default();
        parameters.not_after = std::time::SystemTime::from(deadline + SignedDuration::from_hours(1)).into();
        let certificate = parameters.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap();
        apply(&secret(namespace, "web", &json!({"ca.crt": certificate.pem()})));
    };

    before_a_deadline("the contract is satisfied", issue, || {
        let found = get(&object);
        let is_satisfied = condition(&found, "Ready") == Some(("True".into(), "ContractSatisfied".into()));
        let version = &get(&["secret", namespace, "web"])["metadata"]["resourceVersion"];
        // Only a controller that was too late to see this certificate gets another one.
        if found["status"]["observedSecret"]["resourceVersion"] == *version
            && clock::now() < satisfied_until.get()
        {
            assert!(is_satisfied, "{:#}", found["status"]);
        }
        is_satisfied
    });

    let found = until(&object, "Ready", "False", "KeysInvalid");
    assert_eq!(found["status"]["violations"][0]["reason"], "ValidityTooShort");
    assert_eq!(controller.stop(), Some(0));
}
