//! `covenant status` and `covenant check --server` use the caller's cluster and permissions, and print the
//! same messages as the controller.

mod advice;
mod nightly;

use harness::audit::audit;
use harness::contracts::{apply, get, until};
use harness::controller::Controller;
use harness::program::covenant;
use harness::{Finished as _, assert_contains, cluster, namespace, wait_until};
use serde_json::{Value, json};

fn contract(namespace: &str) -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "web", "namespace": namespace},
        "spec": {"secretRef": {"name": "web"}, "requiredKeys": [{"name": "token"}, {"name": "url", "minLength": 40}],
            "workloadRefs": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}]}})
}

fn secret(namespace: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "web", "namespace": namespace}, "stringData": data})
}

/// The type, status, reason and message of each condition, sorted. Omits PodsCurrent, which `covenant check` cannot predict.
fn conditions(holder: &Value) -> Vec<Vec<String>> {
    let fields = ["type", "status", "reason", "message"];
    let words =
        |condition: &Value| fields.map(|field| condition[field].as_str().unwrap().to_owned()).to_vec();
    let mut all: Vec<_> = holder["conditions"].as_array().unwrap().iter().map(words).collect();
    all.retain(|condition| condition[0] != "PodsCurrent");
    all.sort();
    all
}

#[test]
fn status_and_check_agree_with_the_controller() {
    let namespace = &namespace("caller");
    let admin = cluster().kubeconfig();
    apply(&secret(namespace, json!({"url": "CANARY-7c1"})).to_string());
    let contract = contract(namespace);
    // Predict the status before the contract is applied.
    let before = covenant(admin, &["check", "--server", "-o", "json", "-"], &contract.to_string());
    assert_eq!((before.code, before.err.as_str()), (1, ""), "{}", before.out);

    apply(&contract.to_string());
    let target = ["status", "--namespace", namespace, "sctr/web"];
    let unseen = covenant(admin, &target, "");
    assert_eq!(unseen.code, 1);
    assert_contains(&unseen.out, &["has not been evaluated yet", " --wait 1m"]);

    let controller = Controller::ready_in(namespace);
    let object = ["secretcontracts", namespace, "web"];
    let stored = until(&object, "Ready", "False", "KeysInvalid");
    assert_eq!(conditions(&before.json()["results"][0]), conditions(&stored["status"]));
    let live = covenant(admin, &["check", "--server", "-o", "json", "-"], &stored.to_string()).json();
    assert_eq!(conditions(&live["results"][0]), conditions(&stored["status"]));

    let output = covenant(admin, &target, "");
    assert_eq!((output.code, output.err.as_str()), (1, ""));
    for part in [
        &format!("SecretContract {namespace}/web is not Ready: KeysInvalid\n"),
        "  KeysValid is False (KeysInvalid)\n    \"token\" is missing\n    \"url\" has fewer than 40 bytes\n    → correct the Secret",
        &format!(":\n      kubectl --namespace {namespace} edit secret web\n"),
        "  WorkloadsConfigured is False (WorkloadNotFound); it does not affect Ready\n",
    ] {
        assert!(output.out.contains(part), "{part:?} is not in {}", output.out);
    }
    let all = covenant(admin, &["status", "--namespace", namespace], "");
    // The ages of the Events differ between two runs.
    let report = output.out.split("  Events").next().unwrap();
    assert!(all.out.contains(report), "{}", all.out);

    // A Secret in the input takes precedence over the stored one.
    let long = "https://example.com/a-long-enough-address-of-forty";
    let repaired = secret(namespace, json!({"token": "t", "url": long}));
    let preview =
        covenant(admin, &["check", "--server", "-o", "json", "-"], &format!("{contract}\n{repaired}"));
    assert_eq!(
        (preview.code, &preview.json()["results"][0]["ready"]),
        (0, &json!("True")),
        "{}",
        preview.out
    );
    apply(&repaired.to_string());
    until(&object, "Ready", "True", "ContractSatisfied");
    let ready = covenant(admin, &target, "");
    assert_eq!(ready.code, 0, "{}", ready.out);
    let first = format!(
        "SecretContract {namespace}/web is Ready, but WorkloadsConfigured is False (WorkloadNotFound)\n"
    );
    assert!(ready.out.starts_with(&first), "{}", ready.out);
    wait_until("status shows the Event ContractSatisfied", || {
        covenant(admin, &target, "").out.contains("\n    Normal ContractSatisfied, ")
    });
    for run in [before, unseen, output, all, preview, ready] {
        run.assert_stdout_lacks("CANARY");
        assert!(!run.err.contains("CANARY"));
    }
    list_is_brief_for_ready_objects_and_wait_names_its_cause(namespace);
    assert_eq!(controller.stop(), Some(0));
}

/// Needs a running controller, and the Secret `web` in `namespace`.
fn list_is_brief_for_ready_objects_and_wait_names_its_cause(namespace: &str) {
    for (name, secret, status, reason) in [
        ("absent", "absent", "False", "SecretNotFound"),
        ("fine-1", "web", "True", "ContractSatisfied"),
        ("fine-2", "web", "True", "ContractSatisfied"),
    ] {
        let mut contract = contract(namespace);
        contract["metadata"]["name"] = json!(name);
        contract["spec"] = json!({"secretRef": {"name": secret}});
        apply(&contract.to_string());
        until(&["secretcontracts", namespace, name], "Ready", status, reason);
    }
    let list = covenant(cluster().kubeconfig(), &["status", "-n", namespace, "contracts"], "").out;
    let start = format!(
        "SecretContract {namespace}/fine-1 is Ready\nSecretContract {namespace}/fine-2 is Ready\n\n\
         SecretContract {namespace}/web is Ready, but "
    );
    assert!(list.starts_with(&start), "{list}");
    assert!(
        list.contains(&format!("\n\nSecretContract {namespace}/absent is not Ready: SecretNotFound\n")),
        "{list}"
    );
    assert!(list.ends_with("\n4 objects: 3 Ready, 1 not Ready\n"), "{list}");

    let waited =
        covenant(cluster().kubeconfig(), &["status", "-n", namespace, "contract/absent", "--wait=2s"], "");
    let waiting =
        format!("covenant: waiting: SecretContract {namespace}/absent is not Ready (SecretNotFound)\n");
    assert_eq!((waited.code, waited.err.matches(&waiting).count()), (1, 1), "{}", waited.err);
}

#[test]
fn check_uses_stored_objects_and_existing_claims() {
    let namespace = &namespace("claims");
    let admin = cluster().kubeconfig();
    let api = "database.ayatori.ddupan.top/v1alpha1";
    let instance = format!("main-{namespace}");
    let tenant = |name: &str, database: &str| {
        json!({"apiVersion": api, "kind": "PostgreSQLTenant", "metadata": {"name": name, "namespace": namespace},
            "spec": {"provision": {"instanceRef": {"name": instance}, "database": database, "loginRole": database}}})
    };
    apply(&tenant("first", "orders").to_string());

    let second =
        covenant(admin, &["check", "--server", "-o", "json", "-"], &tenant("second", "orders").to_string());
    let report = second.json();
    assert_eq!((second.code, &report["results"][0]["verdict"]), (1, &json!("Invalid")), "{}", second.err);
    let findings = report["results"][0]["findings"].to_string();
    assert!(findings.contains("is taken on this Instance by another Tenant or Database"), "{findings}");
    assert!(findings.contains("Ready cannot be known in advance"), "{findings}");

    // Checking a Tenant that is already stored must not report a name conflict with itself.
    let again =
        covenant(admin, &["check", "--server", "-o", "json", "-"], &tenant("first", "orders").to_string());
    let findings = again.json()["results"][0]["findings"].to_string();
    assert!(!findings.contains("is taken on this Instance"), "{findings}");
    assert!(findings.contains("in the cluster, but the controller has not evaluated it yet"), "{findings}");

    // Both Tenants get the note "Ready cannot be known in advance". The text output must print it only once.
    let both =
        [tenant("third", "third"), tenant("fourth", "fourth")].map(|tenant| tenant.to_string()).concat();
    let output = covenant(admin, &["check", "--server", "-"], &both);
    assert_eq!(output.out.matches("Ready cannot be known in advance").count(), 1, "{}", output.out);

    // If the stored object already has the same validation error, the check only warns, as the webhook does.
    let mut old = contract(namespace);
    old["spec"]["requiredKeys"] = json!([{"name": "a", "envName": "9A"}]);
    apply(&old.to_string());
    old["metadata"]["labels"] = json!({"new": "label"});
    let same = covenant(admin, &["check", "--server", "-o", "json", "-"], &old.to_string()).json();
    assert_eq!(same["results"][0]["verdict"], "Valid", "{same}");
    assert_eq!(same["summary"]["warnings"], 1, "{same}");

    cluster()
        .kubectl(&["delete", "postgresqltenants", "first", "--namespace", namespace, "--wait=false"])
        .success();
}

#[test]
#[ignore = "slow"]
fn missing_permissions_are_reported_and_nothing_is_written() {
    let namespace = &namespace("rights");
    cluster().kubectl(&["create", "serviceaccount", "nobody", "--namespace", namespace]).success();
    cluster().kubectl(&["create", "serviceaccount", "reader", "--namespace", namespace]).success();
    cluster()
        .kubectl(&[
            "create",
            "rolebinding",
            "reader",
            "--namespace",
            namespace,
            "--clusterrole",
            "covenant-contract-viewer",
            "--serviceaccount",
            &format!("{namespace}:reader"),
        ])
        .success();
    let user = format!("system:serviceaccount:{namespace}:reader");
    let request = json!({"namespace": namespace, "verb": "get", "group": "secrets.codepop.tech",
        "resource": "secretcontracts"});
    wait_until("the role applies", || cluster().allows(&user, &request));
    apply(&secret(namespace, json!({"token": "CANARY-7c1"})).to_string());
    apply(&contract(namespace).to_string());
    let nobody = &cluster().kubeconfig_of(namespace, "nobody");
    let reader = &cluster().kubeconfig_of(namespace, "reader");

    let refused = covenant(nobody, &["status", "--namespace", namespace, "sctr/web"], "");
    assert_eq!((refused.code, refused.out.as_str(), refused.err.lines().count()), (2, "", 1));
    assert_contains(&refused.err, &["you may not get secretcontracts.secrets.codepop.tech in namespace"]);
    assert!(refused.err.contains("covenant-contract-viewer"), "{}", refused.err);
    let all = covenant(nobody, &["status", "--namespace", namespace], "");
    assert_eq!((all.code, all.err.matches("you may not list ").count()), (2, 1), "{}{}", all.err, all.out);
    for arguments in [&["status", "-A"][..], &["status", "sctr", "-A"]] {
        let everywhere = covenant(reader, arguments, "");
        assert_eq!(everywhere.code, 2);
        assert_contains(&everywhere.err, &["across namespaces; in place of -A, name your namespace with -n"]);
    }
    let workload = covenant(reader, &["status", "deployment/web"], "");
    assert_eq!(workload.code, 2);
    assert_contains(&workload.err, &["covenant scan --server --all"]);
    let nowhere = ["status", "--namespace", "nowhere"];
    let absent = covenant(cluster().kubeconfig(), &nowhere, "");
    assert_eq!(absent.code, 2, "{}", absent.out);
    assert!(absent.err.starts_with("covenant: there is no namespace nowhere; "), "{}", absent.err);
    let blind = covenant(nobody, &nowhere, "");
    assert!(!blind.err.contains("there is no namespace"), "{}", blind.err);
    blind.assert_stderr_has("you may not list ");
    let output = covenant(reader, &["status", "--namespace", namespace, "sctr/web"], "");
    assert!(
        output.out.starts_with(&format!("SecretContract {namespace}/web ")),
        "{}{}",
        output.out,
        output.err
    );
    assert!(
        output
            .out
            .contains(&format!("  Events: not shown: you may not list events in namespace {namespace}\n")),
        "{}",
        output.out
    );

    let input = contract(namespace).to_string();
    let checked = covenant(reader, &["check", "--server", "-o", "json", "-"], &input);
    let entry = &checked.json()["results"][0];
    assert_eq!((&entry["verdict"], &entry["ready"]), (&json!("Valid"), &json!("Unknown")), "{}", checked.err);
    assert_eq!(entry["conditions"][0]["reason"], "AccessDenied", "{entry}");
    assert_eq!(checked.err, "");
    let blind = covenant(nobody, &["check", "--server", "-o", "json", "-"], &input);
    assert_eq!(
        blind.err,
        "covenant: the stored secretcontracts are not known: you may not read them; each is validated as a new object\n"
    );

    let version = |object: &[&str; 3]| get(object)["metadata"]["resourceVersion"].clone();
    assert_eq!(get(&["secretcontracts", namespace, "web"])["metadata"]["generation"], 1);
    assert!(version(&["secret", namespace, "web"]).is_string());
    let ours = |agent: &str| agent.starts_with("covenant/");
    let events = audit(cluster());
    let verbs: std::collections::BTreeSet<String> =
        events.iter().filter(|event| ours(&event.user_agent)).map(|event| event.verb.clone()).collect();
    assert!(verbs.contains("get"), "{verbs:?}");
    assert!(verbs.iter().all(|verb| verb == "get" || verb == "list"), "{verbs:?}");
}

#[test]
fn unreachable_cluster_is_a_one_line_error() {
    let folder = cluster().folder().join("nowhere");
    std::fs::create_dir_all(&folder).unwrap();
    let kubeconfig = folder.join("kubeconfig");
    let text = "apiVersion: v1\nkind: Config\ncurrent-context: x\nclusters: [{name: x, cluster: {server: 'http://127.0.0.1:1'}}]\n\
                contexts: [{name: x, context: {cluster: x, user: x}}]\nusers: [{name: x, user: {}}]\n";
    std::fs::write(&kubeconfig, text).unwrap();

    for arguments in [&["status"][..], &["check", "--server", "-"]] {
        let run = covenant(&kubeconfig, arguments, "{}");
        assert_eq!((run.code, run.out.as_str(), run.err.lines().count()), (2, "", 1), "{}", run.err);
        assert!(run.err.starts_with("covenant: the cluster does not answer: "), "{}", run.err);
    }

    // `--kubeconfig` and `--context` take precedence over the KUBECONFIG variable.
    let there = cluster().kubeconfig().to_str().unwrap();
    let output = covenant(&kubeconfig, &["status", "--kubeconfig", there, "--namespace", "default"], "");
    assert!(output.code < 2, "{}", output.err);
    assert!(!output.out.is_empty(), "{}", output.err);
    let other = covenant(&kubeconfig, &["status", "--kubeconfig", there, "--context", "gone"], "");
    assert_eq!((other.code, other.err.lines().count()), (2, 1));
    assert!(other.err.starts_with("covenant: --context gone: "), "{}", other.err);
}
