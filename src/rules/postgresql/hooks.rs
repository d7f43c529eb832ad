//! Warns about a Tenant or Database that is marked as a hook of Argo CD or Helm. Both tools delete a hook before they run it
//! again, and deleting these objects releases or drops the database.

use serde_json::Value;

use crate::api::{Message, raw};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;

/// Each tool's annotation, with the problem and the remedy.
const HOOKS: [(&str, &str, &str); 2] = [
    (
        "argocd.argoproj.io/hook",
        "Argo CD deletes a hook to rerun it, which releases the database, or drops it with reclaimPolicy Delete",
        "remove the annotation; run schema migrations in an init container",
    ),
    (
        "helm.sh/hook",
        "Helm deletes a hook to rerun it, which releases the database, or drops it with reclaimPolicy Delete",
        "remove the annotation, and run schema migrations in an init container",
    ),
];

pub(super) fn validate(rule: RuleId, object: &Value, findings: &mut Findings) {
    for (annotation, problem, remedy) in HOOKS {
        // With `Skip`, Argo CD does not apply the object at all.
        let hook =
            raw::text(object.pointer("/metadata/annotations"), annotation).filter(|hook| *hook != "Skip");
        if let Some(hook) = hook {
            let field = FieldPath::dotted("metadata.annotations").entry(annotation);
            let detail = Message::new(problem, remedy);
            findings.push(Finding::invalid(rule, field, Shown::text(hook), detail).into_warning());
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::api::Kind;
    use crate::rules::{Installation, shape};

    #[test]
    fn hook_annotations_get_a_warning_and_no_error() {
        let tenant = json!({"provision": {"instanceRef": {"name": "main"}}});
        let database = json!({"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop", "source": "Provision"});
        for (kind, spec) in [(Kind::PostgreSQLTenant, tenant), (Kind::PostgreSQLDatabase, database)] {
            for (annotation, value, expected) in [
                ("argocd.argoproj.io/hook", "PreSync", Some(r#"]: "PreSync": Argo CD deletes a hook"#)),
                (
                    "helm.sh/hook",
                    "pre-install,pre-upgrade",
                    Some(r#"]: "pre-install,pre-upgrade": Helm deletes a hook"#),
                ),
                ("argocd.argoproj.io/hook", "Skip", None),
                ("argocd.argoproj.io/sync-wave", "-1", None),
            ] {
                let object = json!({"apiVersion": kind.api_version(), "kind": kind.as_str(), "spec": spec,
                    "metadata": {"name": "shop", "annotations": {annotation: value}}});

                let findings = shape(kind, &object, &Installation::default());
                let warnings: Vec<String> = findings.warnings().map(crate::rules::Finding::line).collect();

                assert!(!findings.has_errors());
                assert_eq!(warnings.len(), usize::from(expected.is_some()), "{warnings:?}");
                assert!(expected.is_none_or(|part| warnings[0].contains(part)), "{warnings:?}");
            }
        }
    }
}
