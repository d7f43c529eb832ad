//! Tests the admission policy `covenant-secrets`. RBAC lets the controller write any Secret, and this policy restricts it to
//! the Secrets that Covenant manages.

use covenant::controller::database::delivery::{DeliveryError, check_guard};
use harness::fault::Fault;
use harness::user::User;
use harness::world::fixtures::credential;
use harness::{Finished as _, cluster, wait_until};
use serde_json::{Value, json};

use super::{SECRET, Team};

const CONTROLLER: &str = "system:serviceaccount:covenant-system:covenant-controller";

fn secret(namespace: &str, name: &str, type_: &str, owner: Option<&str>) -> Value {
    let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": namespace},
        "type": type_, "stringData": {"a": "b"}});
    if let Some(uid) = owner {
        secret["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant", "name": "orders", "uid": uid,
        }]);
    }
    secret
}

#[test]
fn the_controller_writes_its_own_secrets_and_no_others() {
    let team = Team::new("policy");
    let controller = User::new(CONTROLLER);
    let namespace = team.namespace.as_str();
    let refused = |arguments: &[&str], input: &str| {
        let answer = controller.kubectl(arguments, input).failure();
        assert!(answer.contains("ValidatingAdmissionPolicy 'covenant-secrets'"), "{arguments:?}: {answer}");
    };
    let create = ["create", "-f", "-"];
    let ours = "servicebinding.io/postgresql";
    refused(&create, &secret(namespace, "opaque", "Opaque", Some(&team.tenant_uid)).to_string());
    refused(&create, &secret(namespace, "unowned", ours, None).to_string());
    refused(&create, &secret("covenant-system", "admin", "Opaque", None).to_string());
    refused(&create, &secret("kube-system", "other", "Opaque", None).to_string());

    cluster().kubectl_with_input(&create, &secret(namespace, "theirs", "Opaque", None).to_string()).success();
    let patch = |namespace, name| {
        [
            "patch",
            "secret",
            name,
            "--namespace",
            namespace,
            "--type=merge",
            "--patch",
            r#"{"data": {"a": "eA=="}}"#,
        ]
    };
    refused(&patch(namespace, "theirs"), "");
    refused(&["delete", "secret", "theirs", "--namespace", namespace], "");
    refused(&["create", "namespace", "another"], "");

    // The controller may update a Secret that it delivered. If the Secret loses its owner reference, the controller may
    // still delete it, but may no longer update it.
    team.deliver(&credential("first")).unwrap();
    controller.kubectl(&patch(namespace, SECRET), "").success();
    team.edit(&json!({"metadata": {"ownerReferences": null}}));
    refused(&patch(namespace, SECRET), "");
    controller.kubectl(&["delete", "secret", SECRET, "--namespace", namespace], "").success();

    // The controller may update the webhook's CA Secret, which it needs for self-managed certificates, but may not delete
    // it.
    let certificate = secret("covenant-system", "covenant-webhook-ca", "Opaque", None);
    cluster().kubectl_with_input(&["apply", "-f", "-"], &certificate.to_string()).success();
    controller.kubectl(&patch("covenant-system", "covenant-webhook-ca"), "").success();
    refused(&["delete", "secret", "covenant-webhook-ca", "--namespace", "covenant-system"], "");
    cluster()
        .kubectl(&["delete", "secret", "covenant-webhook-ca", "--namespace", "covenant-system"])
        .success();
}

/// The policy matches the controller by its service account's name. A controller that runs under another name must notice
/// that it is not restricted.
#[test]
fn controller_detects_that_the_policy_does_not_cover_it() {
    let team = Team::new("unguarded");
    assert_eq!(team.runtime.block_on(check_guard(&team.client)), Ok(()));
    let client = team.account("renamed");
    let name = format!("system:serviceaccount:{}:renamed", team.namespace);
    let _ = User::new(&name).with_cluster_role("covenant-controller");
    let error = team.runtime.block_on(check_guard(&client)).unwrap_err();
    assert!(error.to_string().contains("covenant-secrets is not in force"), "{error}");
    assert!(
        !cluster().kubectl(&["get", "namespaces", "-o", "name"]).success().contains("covenant-forbidden")
    );
}

/// An unrelated admission policy must not break the controller's check that the policy `covenant-secrets` is active. The
/// check sends a forbidden request and expects a denial. If both policies deny the request, the error may name only the
/// unrelated one.
#[test]
#[ignore = "slow"]
fn another_policy_on_namespaces_does_not_stop_delivery() {
    let team = Team::new("neighbour");
    let client = team.account("neighbour");
    let account = format!("system:serviceaccount:{}:neighbour", team.namespace);
    let user = User::new(&account).with_cluster_role("covenant-controller");

    let object = |kind: &str, spec: Value| {
        json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind,
            "metadata": {"name": "namespaces-need-owner"}, "spec": spec})
    };
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["namespaces"]});
    let policy = json!({
        "matchConstraints": {"resourceRules": [rule]},
        "matchConditions": [{"name": "this-test", "expression": format!("request.userInfo.username == '{account}'")}],
        "validations": [{"expression": "object.metadata.?labels.?owner.hasValue()"}],
    });
    let binding = json!({"policyName": "namespaces-need-owner", "validationActions": ["Deny"]});

    let items =
        [object("ValidatingAdmissionPolicy", policy), object("ValidatingAdmissionPolicyBinding", binding)];
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string();
    cluster().kubectl_with_input(&["create", "-f", "-"], &list).success();
    wait_until("the other policy is in force", || {
        let output = user.kubectl(&["create", "namespace", "unowned", "--dry-run=server"], "");
        output.stderr.contains("namespaces-need-owner")
    });

    assert_eq!(team.runtime.block_on(check_guard(&client)), Ok(()));
    cluster().kubectl_with_input(&["delete", "-f", "-"], &list).success();
}

#[test]
#[ignore = "slow"]
fn a_webhook_on_namespaces_does_not_stop_delivery_and_an_outage_is_retried() {
    let team = Team::new("webhook");
    let check = |code, message: &str| {
        team.proxy
            .on_writes(1, Fault::Say(code, message.to_owned()), |write| write.target.contains("dryRun"));
        team.runtime.block_on(check_guard(&team.client))
    };
    assert_eq!(check(400, r#"admission webhook "labels.example.com" denied the request: no owner"#), Ok(()));
    assert_eq!(
        check(500, r#"Internal error occurred: failed calling webhook "labels.example.com": EOF"#),
        Ok(())
    );
    assert!(matches!(check(500, "etcdserver: leader changed"), Err(DeliveryError::Unavailable(_))));
}
