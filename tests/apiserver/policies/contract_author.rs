//! Tests the admission policy `covenant-contract-author`. To create a contract, a user needs `get` permission on every
//! object that the contract references.

use harness::user::{User, grant};
use harness::{Finished, cluster, namespace};
use serde_json::{Value, json};

const POLICY: &str = "ValidatingAdmissionPolicy 'covenant-contract-author' with binding 'covenant-contract-author' denied request: ";

const KINDS: [&str; 5] = ["Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job"];

fn group(kind: &str) -> &'static str {
    if kind.ends_with("Job") { "batch" } else { "apps" }
}

fn resource(kind: &str) -> String {
    format!("{}s", kind.to_lowercase())
}

/// Returns the kind and name of 16 workloads, the maximum for one contract. Every supported kind occurs.
fn workloads() -> Vec<(&'static str, String)> {
    (0..16).map(|index| (KINDS[index % KINDS.len()], format!("workload-{index:02}"))).collect()
}

fn workload_refs(workloads: &[(&str, String)]) -> Value {
    workloads
        .iter()
        .map(|(kind, name)| json!({"apiVersion": format!("{}/v1", group(kind)), "kind": kind, "name": name}))
        .collect()
}

fn contract(namespace: &str, name: &str, spec: &Value) -> Value {
    json!({
        "apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": name, "namespace": namespace}, "spec": spec,
    })
}

/// A contract spec with the maximum number of references.
fn full_spec() -> Value {
    json!({
        "secretRef": {"name": "web"},
        "requiredKeys": [{"name": "token"}],
        "externalSecretRef": {"name": "web-source", "apiVersion": "external-secrets.io/v1"},
        "workloadRefs": workload_refs(&workloads()),
    })
}

fn contracts_rule() -> Value {
    json!({
        "apiGroups": ["secrets.codepop.tech"], "resources": ["secretcontracts"],
        "verbs": ["get", "create", "update", "patch", "delete"],
    })
}

fn get(group: &str, resource: &str, names: &[String]) -> Value {
    json!({"apiGroups": [group], "resources": [resource], "resourceNames": names, "verbs": ["get"]})
}

/// Returns the RBAC rules that a user needs to create a contract with `full_spec()`.
///
/// Pass `without` to leave out the `get` permission for one object: 0 for the Secret, 1 for the ExternalSecret, 2 or more
/// for a workload.
fn rules(without: Option<usize>) -> Value {
    let mut rules = vec![contracts_rule()];
    let mut objects = vec![
        ("", "secrets".to_owned(), "web".to_owned()),
        ("external-secrets.io", "externalsecrets".to_owned(), "web-source".to_owned()),
    ];
    objects.extend(workloads().into_iter().map(|(kind, name)| (group(kind), resource(kind), name)));
    for (index, (group, resource, name)) in objects.into_iter().enumerate() {
        if Some(index) != without {
            rules.push(get(group, &resource, &[name]));
        }
    }
    Value::Array(rules)
}

/// The exact error that `user` gets when the policy denies a contract with `full_spec()`.
fn full_refusal(user: &str, contract: &str) -> String {
    let mut asked =
        vec!["secrets \"web\"".to_owned(), "externalsecrets.external-secrets.io \"web-source\"".to_owned()];
    asked.extend(
        workloads().iter().map(|(kind, name)| format!("{}.{} \"{name}\"", resource(kind), group(kind))),
    );
    format!(
        "secretcontracts.secrets.codepop.tech \"{contract}\" is forbidden: {POLICY}user \"{user}\" must be allowed to get each of: {}",
        asked.join(", ")
    )
}

fn create_as_admin(contract: &Value) {
    cluster().kubectl_with_input(&["create", "-f", "-"], &contract.to_string()).success();
}

#[test]
#[ignore = "slow"]
fn largest_contract_is_allowed_with_get_on_each_object() {
    let namespace = namespace("author-all");
    let author = User::new("author-all").with_rules(&namespace, &rules(None));
    author.kubectl(&["create", "-f", "-"], &contract(&namespace, "mine", &full_spec()).to_string()).success();
    create_as_admin(&contract(&namespace, "admins", &full_spec()));

    // The author may also update the contract. This edit changes a required key and every workload reference, so the policy
    // rechecks the author's access to the Secret and to every workload.
    let mut spec = full_spec();
    spec["requiredKeys"][0]["minLength"] = json!(8);
    spec["workloadRefs"] = workload_refs(&workloads())
        .as_array()
        .unwrap()
        .iter()
        .map(|workload| {
            let mut workload = workload.clone();
            workload["consumption"] = json!("Volume");
            workload
        })
        .collect();
    author
        .kubectl(&["apply", "--server-side", "-f", "-"], &contract(&namespace, "mine", &spec).to_string())
        .success();
}

#[test]
fn one_missing_permission_is_denied_with_the_full_list() {
    let namespace = namespace("author-one");
    let names: Vec<String> = (0..18).map(|index| format!("author-without-{index}")).collect();
    let users: Vec<(&str, Value)> =
        names.iter().enumerate().map(|(index, name)| (name.as_str(), rules(Some(index)))).collect();
    grant(&namespace, &users);
    let object = contract(&namespace, "c", &full_spec()).to_string();
    for name in &names {
        let answer = User::new(name).kubectl(&["create", "--dry-run=server", "-f", "-"], &object).failure();
        let expected = full_refusal(name, "c");
        assert!(answer.trim_end().ends_with(&expected), "{name}:\n{answer}\nexpected:\n{expected}");
    }
}

#[test]
#[ignore = "slow"]
fn the_answer_is_the_same_whether_or_not_the_secret_exists() {
    let namespace = namespace("author-oracle");
    let author = User::new("author-oracle").with_rules(&namespace, &json!([contracts_rule()]));
    let spec = json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "token", "pattern": "^a"}]});
    let object = contract(&namespace, "c", &spec).to_string();
    let answer = || author.kubectl(&["create", "-f", "-"], &object).failure();

    let absent = answer();
    cluster()
        .kubectl(&[
            "create",
            "secret",
            "generic",
            "web",
            "--from-literal=token=abc",
            "--namespace",
            &namespace,
        ])
        .success();

    assert_eq!(answer(), absent);
    assert!(
        absent.trim_end().ends_with("user \"author-oracle\" must be allowed to get each of: secrets \"web\""),
        "{absent}"
    );
}

/// Applies a merge patch to the contract named `stored`, as `user`.
fn patch(user: &User, namespace: &str, edit: &Value) -> covenant::controlplane::Output {
    let edit = edit.to_string();
    let arguments = [
        "patch",
        "secretcontracts.secrets.codepop.tech",
        "stored",
        "--namespace",
        namespace,
        "--type=merge",
        "--patch",
        &edit,
    ];
    user.kubectl(&arguments, "")
}

#[test]
#[ignore = "slow"]
fn update_checks_only_the_changed_references() {
    let namespace = namespace("author-edit");
    let author = User::new("author-edit").with_rules(&namespace, &json!([contracts_rule()]));
    let stored = json!({
        "secretRef": {"name": "web"},
        "requiredKeys": [{"name": "token"}],
        "externalSecretRef": {"name": "web", "apiVersion": "external-secrets.io/v1"},
        "workloadRefs": workload_refs(&[("Deployment", "a".to_owned()), ("StatefulSet", "b".to_owned())]),
        "rotation": {"maxAge": "720h"},
    });
    create_as_admin(&contract(&namespace, "stored", &stored));
    let refused = |edit: &Value, asked: &str| {
        let answer = patch(&author, &namespace, edit).failure();
        let expected = format!("{POLICY}user \"author-edit\" must be allowed to get each of: {asked}");
        assert!(answer.trim_end().ends_with(&expected), "{edit}:\n{answer}");
    };
    let three =
        [("Deployment", "a".to_owned()), ("StatefulSet", "b".to_owned()), ("DaemonSet", "c".to_owned())];

    refused(&json!({"spec": {"secretRef": {"name": "other"}}}), "secrets \"other\"");
    refused(&json!({"spec": {"requiredKeys": [{"name": "token", "pattern": "^a"}]}}), "secrets \"web\"");
    refused(&json!({"spec": {"requiredKeys": null}}), "secrets \"web\"");
    refused(&json!({"spec": {"rotation": {"maxAge": "721h"}}}), "secrets \"web\"");
    refused(&json!({"spec": {"rotation": null}}), "secrets \"web\"");
    refused(&json!({"spec": {"secretRef": {"type": "Opaque"}}}), "secrets \"web\"");
    refused(
        &json!({"spec": {"requiredKeys": [{"name": "token", "forbiddenPattern": "^a"}]}}),
        "secrets \"web\"",
    );
    refused(&json!({"spec": {"requiredKeys": [{"name": "token", "minValidity": "1h"}]}}), "secrets \"web\"");
    refused(&json!({"spec": {"policy": {"requirePlausibleValues": true}}}), "secrets \"web\"");
    refused(
        &json!({"spec": {"externalSecretRef": {"name": "other"}}}),
        "externalsecrets.external-secrets.io \"other\"",
    );
    refused(&json!({"spec": {"workloadRefs": workload_refs(&three)}}), "daemonsets.apps \"c\"");
    refused(
        &json!({"spec": {"secretRef": {"name": "other"}, "workloadRefs": workload_refs(&three)}}),
        "secrets \"other\", daemonsets.apps \"c\"",
    );
    // Changing only the `containers` of a workload reference also requires `get` on that workload.
    let mut changed = workload_refs(&three[..2]);
    changed[1]["containers"] = json!(["app"]);
    refused(&json!({"spec": {"workloadRefs": changed}}), "statefulsets.apps \"b\"");

    for edit in [
        json!({"metadata": {"labels": {"team": "web"}, "finalizers": ["example.com/keep"]}}),
        json!({"metadata": {"finalizers": null}}),
        json!({"spec": {"policy": {"requireWorkloadReference": true}}}),
        json!({"spec": {"workloadRefs": workload_refs(&three[1..2])}}),
        json!({"spec": {"policy": null, "workloadRefs": null}}),
        json!({"spec": {"externalSecretRef": null}}),
    ] {
        patch(&author, &namespace, &edit).success();
    }
    author
        .kubectl(
            &[
                "delete",
                "secretcontracts.secrets.codepop.tech",
                "stored",
                "--wait=false",
                "--namespace",
                &namespace,
            ],
            "",
        )
        .success();
}

#[test]
#[ignore = "slow"]
fn status_update_needs_no_extra_permission() {
    let namespace = namespace("author-status");
    create_as_admin(&contract(&namespace, "stored", &full_spec()));
    let controller = User::new("author-status").with_rules(
        &namespace,
        &json!([{"apiGroups": ["secrets.codepop.tech"], "resources": ["secretcontracts", "secretcontracts/status"], "verbs": ["get", "patch"]}]),
    );

    let status = json!({"status": {"observedGeneration": 1}}).to_string();
    let arguments = [
        "patch",
        "secretcontracts.secrets.codepop.tech",
        "stored",
        "--namespace",
        &namespace,
        "--subresource=status",
        "--type=merge",
        "--patch",
        &status,
    ];
    controller.kubectl(&arguments, "").success();
}

/// Long names can push the denial message over the API server's length limit. The policy then falls back to a fixed message,
/// and must still deny the request.
#[test]
#[ignore = "slow"]
fn an_author_without_permission_is_denied_even_with_very_long_names() {
    let namespace = namespace("author-long");
    let author = User::new("author-long").with_rules(&namespace, &json!([contracts_rule()]));

    let long = |letter: usize| {
        let label = char::from(b'a' + u8::try_from(letter).unwrap()).to_string().repeat(63);
        [label.as_str(); 3].join(".")
    };
    let workloads: Vec<(&str, String)> =
        (0..16).map(|index| ("StatefulSet", format!("{}.{}", long(index), "z".repeat(61)))).collect();
    let spec = json!({
        "secretRef": {"name": long(16)},
        "externalSecretRef": {"name": long(17), "apiVersion": "external-secrets.io/v1"},
        "workloadRefs": workload_refs(&workloads),
    });

    let answer =
        author.kubectl(&["create", "-f", "-"], &contract(&namespace, "c", &spec).to_string()).failure();
    assert!(answer.contains(POLICY), "{answer}");
    let message = answer.split(POLICY).nth(1).unwrap().trim_end();
    let fixed = "the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names";
    assert!(
        message == fixed || message.starts_with("user \"author-long\" must be allowed to get each of: "),
        "{message}"
    );
}

#[test]
fn restarting_contract_needs_patch_on_each_workload() {
    let namespace = namespace("author-restarts");
    let user = |name: &str, patched: usize| {
        let names: Vec<_> = workloads().into_iter().take(patched).map(|(_, name)| name).collect();
        let mut rules = rules(None);
        rules
            .as_array_mut()
            .unwrap()
            .push(json!({"apiGroups": ["apps"], "verbs": ["patch"], "resourceNames": names,
            "resources": ["deployments", "statefulsets", "daemonsets"]}));
        User::new(name).with_rules(&namespace, &rules)
    };

    // The users need no `patch` permission on CronJobs or Jobs, because Covenant never restarts those kinds.
    let (most, all) = (user("patches-most", 15), user("patches-all", 16));
    let apply = |user: &User, spec: &Value| {
        user.kubectl(&["apply", "-f", "-"], &contract(&namespace, "web", spec).to_string())
    };

    let mut spec = full_spec();
    apply(&most, &spec).success();
    spec["rotation"] = json!({"restartOnChange": true});
    assert!(apply(&most, &spec).failure().contains("and to patch each workload"));
    apply(&all, &spec).success();

    spec["requiredKeys"] = json!([{"name": "other"}]);
    assert!(apply(&most, &spec).failure().contains("and to patch each workload"));
}

#[test]
#[ignore = "slow"]
fn injecting_contract_needs_patch_on_each_workload() {
    let namespace = namespace("author-injects");
    let user = |name: &str, groups: &[&str]| {
        let mut rules = rules(None);
        let patch = json!({"apiGroups": groups, "verbs": ["patch"], "resources": KINDS.map(resource)});
        rules.as_array_mut().unwrap().push(patch);
        User::new(name).with_rules(&namespace, &rules)
    };

    let reader = User::new("injects-nothing").with_rules(&namespace, &rules(None));
    let (most, all) = (user("injects-no-jobs", &["apps"]), user("injects-all", &["apps", "batch"]));
    let apply = |user: &User, spec: &Value| {
        user.kubectl(&["apply", "-f", "-"], &contract(&namespace, "web", spec).to_string())
    };
    let is_refused = |spec: &Value| {
        [&reader, &most]
            .iter()
            .all(|user| apply(user, spec).failure().contains("because injection.mode is or was EnvVars"))
    };

    let mut spec = full_spec();
    spec["injection"] = json!({"mode": "EnvVars"});
    assert!(is_refused(&spec), "creation");
    apply(&reader, &full_spec()).success();
    assert!(is_refused(&spec), "turning it on");
    apply(&all, &spec).success();
    spec["requiredKeys"] = json!([{"name": "token", "envName": "LD_PRELOAD"}]);
    assert!(is_refused(&spec), "a change");
    assert!(is_refused(&full_spec()), "turning it off");
}

#[test]
fn the_label_of_the_sync_guard_needs_update_on_the_secret() {
    const LABEL: &str = "secrets.codepop.tech/guard-syncs";
    let namespace = namespace("author-guard");
    let mut rules = rules(None);
    let reader = User::new("guard-reader").with_rules(&namespace, &rules);
    let rule_for_the_secret = &mut rules[1];
    rule_for_the_secret["verbs"] = json!(["get", "update"]);
    let writer = User::new("guard-writer").with_rules(&namespace, &rules);

    let mut labelled = contract(&namespace, "web", &full_spec());
    labelled["metadata"]["labels"] = json!({LABEL: "true"});
    let create = |user: &User| user.kubectl(&["create", "-f", "-"], &labelled.to_string());
    let patch = |user: &User, patch: Value| {
        user.kubectl(&["patch", "sctr/web", "-n", &namespace, "--type=merge", "-p", &patch.to_string()], "")
    };
    let refusal = "must be allowed to update secrets \"web\"";

    assert!(create(&reader).stderr.contains(refusal));
    create(&writer).success();

    // While the label is set, the spec decides which syncs are refused, so it is protected too.
    assert!(
        patch(&reader, json!({"spec": {"policy": {"requireExternalSecretReady": true}}}))
            .stderr
            .contains(refusal)
    );

    // A reader may set other labels and turn the guard off, but not turn it on again.
    patch(&reader, json!({"metadata": {"labels": {"team": "web"}}})).success();
    patch(&reader, json!({"metadata": {"labels": {LABEL: null}}})).success();
    assert!(patch(&reader, json!({"metadata": {"labels": {LABEL: "true"}}})).stderr.contains(refusal));
}
