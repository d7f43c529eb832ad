//! Checks that the ValidatingAdmissionPolicies are bound, deny requests, and have the expected structure. `tests/apiserver`
//! tests their behaviour.

use serde_json::{Value, json};

use crate::support::{Document, documents, list, strings, text};

const NAMES: [&str; 7] = [
    "covenant-contract-author",
    "covenant-database-bind",
    "covenant-database-policy",
    "covenant-database-reopen",
    "covenant-secrets",
    "covenant-tenant-delivery",
    "covenant-tenant-grants",
];

/// This policy has a test of its own, because it is about Pods and has a parameter.
const INJECTION: &str = "covenant-injection-must-be-installed";

fn policies(kind: &str) -> Vec<Document> {
    let mut found: Vec<_> =
        documents("policies").into_iter().filter(|document| document.kind() == kind).collect();
    // Skip `covenant-uninstall`, which warns instead of denying. `tests/node` tests it.
    found.retain(|document| !["covenant-uninstall", INJECTION].contains(&document.name()));
    found.sort_by(|one, other| one.name().cmp(other.name()));
    found
}

fn policy(name: &str) -> Value {
    policies("ValidatingAdmissionPolicy").into_iter().find(|document| document.name() == name).unwrap().value
}

#[test]
fn every_policy_is_bound_and_denies() {
    let bindings = policies("ValidatingAdmissionPolicyBinding");
    assert_eq!(bindings.iter().map(Document::name).collect::<Vec<_>>(), NAMES);
    for binding in bindings {
        assert_eq!(
            binding.value["spec"],
            json!({"policyName": binding.name(), "validationActions": ["Deny"]}),
            "{}",
            binding.name()
        );
    }
}

#[test]
fn every_policy_is_about_our_kinds_or_our_controller_alone_and_fails_closed() {
    let policies = policies("ValidatingAdmissionPolicy");
    assert_eq!(policies.iter().map(Document::name).collect::<Vec<_>>(), NAMES);

    for policy in policies {
        let spec = &policy.value["spec"];
        assert_eq!(text(spec, "/failurePolicy"), "Fail", "{}", policy.name());
        let constraints = &spec["matchConstraints"];
        assert_eq!(
            constraints.as_object().unwrap().keys().collect::<Vec<_>>(),
            ["matchPolicy", "resourceRules"]
        );

        let about: Vec<_> = list(constraints, "/resourceRules")
            .iter()
            .flat_map(|rule| {
                ["/apiGroups", "/apiVersions", "/resources"].map(|field| strings(rule, field).join(","))
            })
            .collect();
        if policy.name() == "covenant-secrets" {
            assert_eq!(about, ["", "v1", "secrets", "", "v1", "namespaces"]);
            let condition =
                "request.userInfo.username.matches('^system:serviceaccount:[^:]+:covenant-controller$')";
            assert_eq!(text(spec, "/matchConditions/0/expression"), condition, "only for the controller");
        } else if policy.name() == "covenant-contract-author" {
            assert_eq!(about, ["secrets.codepop.tech", "v1alpha1", "secretcontracts"]);
        } else if policy.name().starts_with("covenant-tenant-") {
            assert_eq!(about, ["database.ayatori.ddupan.top", "v1alpha1", "postgresqltenants"]);
        } else {
            assert_eq!(about, ["database.ayatori.ddupan.top", "v1alpha1", "postgresqldatabases"]);
        }

        for validation in list(spec, "/validations") {
            assert_eq!(
                text(validation, "/reason"),
                "Forbidden",
                "{}: kubectl prints Invalid badly",
                policy.name()
            );
            assert!(
                !text(validation, "/message").is_empty(),
                "{}: needs a message in case messageExpression fails",
                policy.name()
            );
            assert!(
                text(validation, "/expression").matches("authorizer.").count() <= 1,
                "several authorizer calls can exceed the cost limit of an expression"
            );
            assert!(
                !text(validation, "/messageExpression").contains("authorizer"),
                "a messageExpression cannot use the authorizer"
            );
        }
    }
}

#[test]
fn without_injection_the_pods_are_refused_that_its_webhook_would_get() {
    let find = |folder, kind: &str, name: &str| {
        documents(folder).into_iter().find(|it| it.kind() == kind && it.name() == name).unwrap().value
    };
    let webhook = &find("injection", "MutatingWebhookConfiguration", "covenant")["webhooks"][0];

    assert_eq!(
        find("policies", "ValidatingAdmissionPolicy", INJECTION)["spec"]["matchConstraints"],
        json!({"matchPolicy": webhook["matchPolicy"], "resourceRules": webhook["rules"],
            "objectSelector": webhook["objectSelector"], "namespaceSelector": webhook["namespaceSelector"]})
    );
}

#[test]
fn author_permission_is_checked_for_every_object_that_a_contract_can_name() {
    let policy = policy("covenant-contract-author");
    let validations = list(&policy, "/spec/validations");
    assert_eq!(validations.len(), 19, "Secret, ExternalSecret, sixteen workloads, and the sync guard");

    for (index, validation) in validations.iter().take(18).enumerate() {
        let expression = text(validation, "/expression");
        let verb = index.checked_sub(2).map_or_else(
            || "'get'".to_owned(),
            |workload| format!("variables.workloadsAsked[{workload}].verb"),
        );
        assert_eq!(expression.matches(&format!("check({verb}).allowed()")).count(), 1, "{expression}");
        assert_eq!(
            text(validation, "/messageExpression"),
            "variables.refusal",
            "the same complete text in each"
        );

        let (resource, name) = match index {
            0 => ("resource('secrets')", "variables.secretsAsked[0]".to_owned()),
            1 => ("resource('externalsecrets')", "variables.externalSecretsAsked[0]".to_owned()),
            _ => ("].resource)", format!("variables.workloadsAsked[{}].name", index - 2)),
        };
        assert!(expression.contains(resource), "{index}: {expression}");
        assert!(expression.contains(&name), "{index}: {expression}");
        assert!(expression.contains(".namespace(request.namespace)"), "{index}: {expression}");

        if let Some(workload) = index.checked_sub(2) {
            assert!(
                expression.starts_with(&format!("size(variables.workloadsAsked) <= {workload} ||")),
                "{expression}"
            );
        }
    }

    for variable in list(&policy, "/spec/variables") {
        assert!(
            !text(variable, "/expression").contains("authorizer"),
            "messages use the variables, and cannot use the authorizer"
        );
    }
}
